use denobridge_core::planning::Action::{Create, Update};
use denobridge_framework::host::Host;
use denobridge_framework::prelude::*;
use serde_json::json;

use crate::{apply_steps, config, provider, start_host};

#[derive(Model)]
struct Settings {
    owner: Option<String>,
}

#[derive(Model)]
struct Upload {
    #[tf(computed)]
    owner: Tf<String>,
    #[tf(computed)]
    revision: Tf<i32>,
}

/// Plans `owner` from the provider's settings.
struct Uploads {
    marks_revision: bool,
}

#[resource]
impl Resource for Uploads {
    type Model = Upload;

    async fn modify_plan(&self, context: &Context, request: &mut ModifyPlanRequest<'_, Upload>) -> Result<(), Failure> {
        request.set("owner", context.data::<String>()?.to_string())?;
        if self.marks_revision && request.has_changes() {
            request.unknown("revision")?;
        }
        Ok(())
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Upload> {
        Ok(Upload { revision: Tf::Known(1), ..request.plan })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Upload>, Failure> {
        Ok(Some(request.state))
    }

    async fn update(&self, _: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Upload> {
        Ok(Upload { revision: Tf::Known(2), ..request.plan })
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn host_with(owner: &str, marks_revision: bool) -> Host {
    let configure = async |request: ConfigureRequest<Settings>| Ok(request.config.owner.unwrap_or_default());
    let host = start_host(provider(Uploads { marks_revision }).configured_by(configure)).await;
    host.configure(&config(&json!({"owner": owner}))).await.expect_ok();
    host
}

#[tokio::test]
async fn update_from_a_hook_names_the_fix() {
    let state = apply_steps(&host_with("a", false).await, &[(json!({}), Create)]).await;

    let host = host_with("b", false).await;
    let step = host.resource("test_thing", "one").unwrap().converge_json(&json!({}), Some(&state)).await;
    assert_eq!(step.value.as_ref().unwrap().state.value.attribute("revision"), Some(&Value::number(2)));
    step.expect_error("`request.unknown(\"revision\")`");

    let host = host_with("b", true).await;
    let step = host.resource("test_thing", "one").unwrap().converge_json(&json!({}), Some(&state)).await;
    assert_eq!(step.expect_some().action, Update);
}

#[tokio::test]
async fn hook_of_a_create_waits_for_unknown_settings() {
    let state = apply_steps(&host_with("a", true).await, &[(json!({}), Create)]).await;

    let host = host_with("?", true).await;
    let resource = host.resource("test_thing", "one").unwrap();
    let written = resource.config(&config(&json!({}))).unwrap();

    assert_eq!(resource.plan(&written, None).await.expect_some().action, Create);
    resource.plan(&written, Some(&state)).await.expect_error("Unknown provider setting");
}
