use denobridge_core::planning::Action::{Create, Replace};
use denobridge_framework::host::{Host, Plan, ResourceState, Step};
use denobridge_framework::prelude::*;
use serde_json::{Value as Json, json};

use crate::{apply_steps, config, provider, start_host};

#[derive(Model)]
struct Settings {
    url: Option<String>,
    token: Tf<String>,
}

#[derive(Model)]
struct Volume {
    name: Option<String>,
    #[tf(requires_replace)]
    zone: Option<String>,
}

struct Volumes;

#[resource]
impl Resource for Volumes {
    type Model = Volume;

    async fn modify_plan(&self, _: &Context, request: &mut ModifyPlanRequest<'_, Volume>) -> Result<(), Failure> {
        let name = request.plan()?.and_then(|volume| volume.name);
        if name.as_deref() == Some("reserved") { Err("the name is reserved".into()) } else { Ok(()) }
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Volume> {
        Ok(request.plan)
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Volume>, Failure> {
        context.data::<String>()?;
        Ok(Some(request.state))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Volume> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn configured_host() -> Host {
    let configure = async |request: ConfigureRequest<Settings>| Ok(request.config.token.require()?.clone());
    let host = start_host(provider(Volumes).configured_by(configure)).await;
    host.configure(&config(&json!({"token": "t"}))).await.expect_ok();
    host
}

async fn plan(host: &Host, written: Json, prior: Option<&ResourceState>) -> Step<Option<Plan>> {
    let resource = host.resource("test_thing", "one").unwrap();
    resource.plan(&resource.config(&config(&written)).unwrap(), prior).await
}

#[tokio::test]
async fn unknown_setting_fails_only_handlers_that_need_it() {
    let host = configured_host().await;
    let state = apply_steps(&host, &[(json!({}), Create)]).await;
    let resource = host.resource("test_thing", "one").unwrap();

    for (settings, name) in [(json!({"url": "?", "token": "t"}), "url"), (json!({"token": "?"}), "token")] {
        host.configure(&config(&settings)).await.expect_ok();

        assert_eq!(plan(&host, json!({}), None).await.expect_some().action, Create);
        resource.refresh(&state).await.expect_error(&format!("unknown until apply: \"{name}\"."));
    }

    host.configure(&config(&json!({"url": "?"}))).await.expect_ok();
    host.configure(&config(&json!({"url": "a"}))).await.expect_error("the value is null");
}

#[tokio::test]
async fn plan_hook_of_new_object_waits_for_apply() {
    let host = configured_host().await;
    let resource = host.resource("test_thing", "one").unwrap();

    let planned = plan(&host, json!({"name": "?"}), None).await.expect_some();
    let reserved = resource.config(&config(&json!({"name": "reserved"}))).unwrap();
    resource.apply(&planned, &reserved).await.expect_error("the name is reserved");

    let state = apply_steps(&host, &[(json!({}), Create)]).await;
    assert_eq!(plan(&host, json!({"zone": "?"}), Some(&state)).await.expect_some().action, Replace);
}

#[tokio::test]
async fn plan_hook_of_update_names_the_remedy() {
    let host = configured_host().await;
    let state = apply_steps(&host, &[(json!({}), Create)]).await;

    plan(&host, json!({"name": "?"}), Some(&state)).await.expect_error("Declare the field as `Tf<T>`");
}
