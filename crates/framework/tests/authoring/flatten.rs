//! Models that share fields with `flatten`.

use denobridge_framework::model::{CaseInsensitive, Timeouts};
use serde_json::json;

use super::*;

#[derive(Model)]
struct Location {
    #[tf(default = "eu", requires_replace)]
    region: String,
    #[tf(validate = validators::length(1..=3))]
    zone: Option<String>,
}

#[derive(Model)]
struct Common {
    #[tf(computed, use_state_for_unknown)]
    id: Tf<String>,
    #[tf(flatten)]
    location: Location,
    owner: Option<CaseInsensitive>,
    #[tf(blocks = "single")]
    timeouts: Option<Timeouts>,
}

#[derive(Model)]
struct Disk {
    #[tf(flatten)]
    location: Location,
    size: Option<i64>,
}

#[derive(Model)]
struct Server {
    #[tf(conflicts_with = ["zone"])]
    host: Option<String>,
    #[tf(flatten)]
    common: Common,
    backup: Option<Disk>,
    #[tf(blocks = "list")]
    disk: Vec<Disk>,
}

async fn start_server_host() -> Host {
    start_host(provider(EchoResource::<Server>(|mut server| {
        server.common.id = "one".to_owned().into();
        server
    })))
    .await
}

#[test]
fn schema_keeps_declaration_order() {
    let block = Server::schema(0).block;
    let attributes: Vec<&str> = block.attributes.iter().map(|attribute| &*attribute.name).collect();
    let blocks: Vec<&str> = block.blocks.iter().map(|nested| &*nested.name).collect();

    assert_eq!(attributes, ["host", "id", "region", "zone", "owner", "backup"]);
    assert_eq!(blocks, ["timeouts", "disk"]);
}

#[tokio::test]
async fn keeps_defaults_and_plan_options() {
    let host = start_server_host().await;
    let steps = [
        (json!({"owner": "ann", "disk": [{}]}), Action::Create),
        (json!({"owner": "ANN", "region": "eu", "disk": [{"region": "eu"}]}), Action::NoOp),
        (json!({"disk": [{"size": 1}], "timeouts": {"create": "1m"}}), Action::Update),
        (json!({"region": "us", "disk": [{}]}), Action::Replace),
        (json!({"region": "us", "disk": [{"region": "us"}], "backup": {}}), Action::Replace),
    ];
    let state = apply_steps(&host, &steps).await;
    assert_eq!(to_json(&state.value)["backup"], json!({"region": "eu", "zone": null, "size": null}));

    let resource = host.resource("test_thing", "one").unwrap();
    let edited = json!({"region": "us", "disk": [{"region": "us"}], "backup": {"size": 2}});
    let plan = resource.plan(&resource.config_json(&edited).unwrap(), Some(&state)).await.expect_some();
    assert_eq!(plan.action, Action::Update);
    assert_eq!(plan.after.attribute("id"), Some(&Value::string("one")));
}

#[tokio::test]
async fn keeps_validators_and_relations() {
    let host = start_server_host().await;
    let resource = host.resource("test_thing", "one").unwrap();

    for (written, error) in [
        (json!({"zone": "long"}), "\"zone\" must"),
        (json!({"disk": [{"zone": "long"}]}), "\"disk[0].zone\" must"),
        (json!({"backup": {"zone": "long"}}), "\"backup.zone\" must"),
        (json!({"host": "a", "zone": "b"}), "\"host\" cannot be set together with \"zone\""),
    ] {
        resource.converge_json(&written, None).await.expect_error(error);
    }
}
