//! Configurations that are written as JSON.

use serde_json::json;

use super::*;

#[derive(Model)]
struct Server {
    #[tf(required)]
    size: i64,
    labels: Option<std::collections::BTreeMap<String, String>>,
    #[tf(blocks = "set")]
    disk: Vec<Disk>,
}

#[derive(Model)]
struct Disk {
    path: Option<String>,
}

#[tokio::test]
async fn converges_json() {
    let host = start_host(provider(EchoResource::<Server>(|model| model))).await;
    host.configure_json(&json!({})).await.expect_ok();
    let resource = host.resource("test_thing", "one").unwrap();

    let written = json!({"size": "5", "labels": {"a": 1}, "disk": [{"path": null}]});
    let created = resource.converge_json(&written, None).await.expect_some();
    assert_eq!(to_json(&created.state.value), json!({"size": 5, "labels": {"a": "1"}, "disk": [{"path": null}]}));
    assert_eq!(resource.config_json(&written).unwrap(), created.state.value);

    let updated = resource.converge_json(&json!({"size": 6}), Some(&created.state)).await.expect_some();
    assert_eq!(updated.action, Action::Update);
}

#[tokio::test]
async fn rejects_invalid_json() {
    let host = start_host(provider(EchoResource::<Server>(|model| model))).await;
    let resource = host.resource("test_thing", "one").unwrap();

    host.configure_json(&json!({"regoin": "eu"})).await.expect_error("regoin");
    resource.converge_json(&json!({}), None).await.expect_error("\"size\" is required");
    resource.converge_json(&json!([]), None).await.expect_error("expected an object");

    let too_deep = (0..=denobridge_core::limits::MAX_DEPTH).fold(json!(1), |inner, _| Json::Array(vec![inner]));
    resource.converge_json(&too_deep, None).await.expect_error("Invalid JSON configuration");
}

#[derive(Model)]
struct Module {
    team: Option<String>,
}

/// Accepts only the modules of one team.
struct TeamDisks;

#[resource]
impl Resource for TeamDisks {
    type Model = Disk;

    async fn create(&self, context: &Context, request: CreateRequest<'_, Self>) -> Outcome<Disk> {
        let team = context.meta::<Module>()?.and_then(|module| module.team);
        if team.as_deref() == Some("core") { Ok(request.plan) } else { Err("unknown team".into()) }
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Disk>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

#[tokio::test]
async fn sends_provider_meta_from_json() {
    let host = start_host(provider(TeamDisks).meta::<Module>()).await;
    let in_module = host.with_provider_meta_json(&json!({"team": "core"})).unwrap();

    let written = json!({});
    in_module.resource("test_thing", "one").unwrap().converge_json(&written, None).await.expect_some();
    host.resource("test_thing", "two").unwrap().converge_json(&written, None).await.expect_error("unknown team");

    let misspelled = host.with_provider_meta_json(&json!({"tame": "core"})).err().unwrap();
    assert!(misspelled.iter().any(|diagnostic| diagnostic.to_string().contains("tame")));
}
