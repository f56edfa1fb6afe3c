//! State upgrades of framework resources whose nested objects were renamed, removed or retyped.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_framework::prelude::*;
use denobridge_pulumi::plugin;
use denobridge_pulumi::proto::pulumirpc::ConfigureRequest;
use serde_json::{Value as Json, json};

use crate::support::{TestServer, json_to_struct, secret, without_meta};

type Labels = Option<BTreeMap<String, String>>;

#[derive(Model)]
struct OldDisk {
    size: Option<String>,
    storage_class: Option<String>,
    line_1: Option<String>,
    values: Option<Vec<i64>>,
    labels: Labels,
}

#[derive(Model)]
struct OldVolume {
    id: Option<String>,
    disk: Option<OldDisk>,
    boot_disk: Option<OldDisk>,
    placement: Labels,
    extra: Value,
}

#[derive(Model)]
struct Disk {
    size: Option<i64>,
    storage_class: Option<String>,
    line_1: Option<String>,
    values: Option<Vec<i64>>,
    labels: Labels,
}

#[derive(Model)]
struct Placement {
    zone: Option<String>,
}

#[derive(Model)]
struct Volume {
    disk: Option<Disk>,
    placement: Option<Placement>,
    labels: Labels,
    note: Option<String>,
}

struct Volumes(Upgrades);

#[resource]
impl Resource for Volumes {
    type Model = Volume;
    const VERSION: i64 = 1;

    fn upgrades(&self) -> Upgrades {
        self.0.clone()
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Volume> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Volume>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

/// Refreshes the outputs of version 0, and returns the new outputs.
async fn upgrade(upgrades: Upgrades, mut outputs: Json) -> Json {
    let provider = ProviderBuilder::new("demo").add_resource("demo_thing", Volumes(upgrades)).build().unwrap();
    let mut server = TestServer::serve(Arc::new(plugin("demo", "1.2.3").source(Arc::new(provider)))).await;
    let request =
        ConfigureRequest { args: Some(json_to_struct(json!({}))), accept_secrets: true, ..ConfigureRequest::default() };
    server.client.configure(request).await.unwrap();

    outputs["__meta"] = r#"{"form":1,"schemaVersion":0,"numbers":{"/boot_disk/serial_no":"9007199254740993"}}"#.into();
    let response = server.read("t", Some(json_to_struct(outputs)), Some(json!({"note": "old"}))).await;
    without_meta(&response.properties.unwrap())
}

fn json_step(step: impl Fn(Json) -> Json + Send + Sync + 'static) -> Upgrades {
    Upgrades::default().json_step(0, move |old| Ok(step(old)))
}

fn labels() -> Json {
    json!({"costCentre": "a", "on_call": "b", "Team": "c", "zone": "d"})
}

fn disk() -> Json {
    json!({"storageClass": "fast", "line1": "a", "valuesValue": [], "labels": labels()})
}

#[tokio::test]
async fn old_model_reads_renamed_and_retyped_objects() {
    let upgrades = Upgrades::default().step(0, |old: OldVolume| {
        assert_eq!(old.id.as_deref(), Some("t"));
        assert_eq!(old.extra.attribute("freeForm"), Some(&Value::bool(true)));

        let OldDisk { size, storage_class, line_1, values, labels } = old.disk.or(old.boot_disk).unwrap();
        let disk = Disk { size: None, storage_class, line_1, values, labels };
        Ok(Volume { disk: Some(disk), placement: None, labels: old.placement, note: size })
    });

    for (name, size) in [("disk", "20GB"), ("disk", "007"), ("bootDisk", "1")] {
        let mut outputs = json!({"id": "t", name: disk(), "placement": labels(), "extra": {"freeForm": true}});
        outputs[name]["size"] = size.into();

        let expected = json!({"disk": disk(), "labels": labels(), "note": size});
        assert_eq!(upgrade(upgrades.clone(), outputs).await, expected);
    }
}

#[tokio::test]
async fn json_step_reads_both_spellings() {
    for (property, attribute) in [("disk", "disk"), ("bootDisk", "boot_disk")] {
        for field in ["storage_class", "storageClass"] {
            let step = json_step(move |old| json!({"note": old[attribute][field], "labels": old[attribute]["labels"]}));
            let outputs = json!({property: {"size": "20GB", "storageClass": "fast", "labels": labels()}});

            assert_eq!(upgrade(step, outputs).await, json!({"note": "fast", "labels": labels()}));
        }
    }
}

#[tokio::test]
async fn json_step_moves_objects_and_maps() {
    let step = json_step(|old| json!({"disk": old["boot_disk"], "labels": old["placement"]}));

    for map in [labels(), json!({"costCentre": "a"}), json!({})] {
        let outputs = json!({"bootDisk": disk(), "placement": map});
        assert_eq!(upgrade(step.clone(), outputs).await, json!({"disk": disk(), "labels": map}));
    }
}

#[tokio::test]
async fn json_step_receives_exact_values() {
    let step = json_step(
        |old| json!({"note": json!([old["disk"]["size"], old["boot_disk"]["serial_no"], old["tags"]]).to_string()}),
    );
    let outputs =
        json!({"disk": {"size": "007"}, "bootDisk": {"serialNo": 9_007_199_254_740_992.0}, "tags": {"aB": "c"}});

    assert_eq!(upgrade(step, outputs).await["note"], r#"["007",9007199254740993,{"aB":"c"}]"#);
}

#[tokio::test]
async fn json_step_may_reject_extra_keys() {
    for field in ["storage_class", "storageClass"] {
        let step = Upgrades::default().json_step(0, move |old| {
            let disk = old["disk"].as_object().unwrap();
            if disk.keys().any(|key| key != "size" && key != field) {
                return Err("unknown field".into());
            }
            Ok(json!({"note": disk[field]}))
        });

        let outputs = json!({"disk": {"size": "20GB", "storageClass": "fast"}});
        assert_eq!(upgrade(step, outputs).await, json!({"note": "fast"}));
    }
}

#[tokio::test]
async fn declared_map_has_no_aliases() {
    let step = json_step(|old| json!({"note": old["labels"]["cost_centre"].as_str().unwrap_or("none")}));

    assert_eq!(upgrade(step, json!({"labels": {"costCentre": "a"}})).await, json!({"note": "none"}));
}

#[tokio::test]
async fn moved_secrets_stay_secret() {
    let canary = secret(json!("canary"));
    let moves = [
        (json!({"disk": secret(json!([{"storageClass": "canary"}]))}), "/disk/0/storage_class"),
        (json!({"disk": {"storageClass": canary}}), "/disk/storage_class"),
        (json!({"note": [canary]}), "/note/0"),
        (json!({"token": canary}), "/token"),
    ];

    for (mut outputs, pointer) in moves {
        outputs["zone"] = "public".into();

        for convert in [str::to_owned, str::to_uppercase] {
            let step = json_step(move |old| {
                let text = convert(old.pointer(pointer).and_then(Json::as_str).unwrap_or_default());
                json!({"note": text, "labels": {text: "public"}, "placement": {"zone": old["zone"]}})
            });
            let upgraded = upgrade(step, outputs.clone()).await;

            assert_eq!(upgraded["note"], secret(json!(convert("canary"))), "{pointer}");
            assert_eq!(upgraded["labels"], secret(json!({convert("canary"): "public"})), "{pointer}");
            assert_eq!(upgraded["placement"], json!({"zone": "public"}), "{pointer}");
        }
    }
}

#[tokio::test]
async fn extracted_part_of_a_secret_stays_secret() {
    let step = json_step(|old| json!({"note": old["note"], "placement": {"zone": "canary"}}));
    let upgraded = upgrade(step, json!({"note": secret(json!("user:canary"))})).await;

    assert_eq!(upgraded["placement"], secret(json!({"zone": "canary"})));
}

#[tokio::test]
async fn untouched_secret_marks_no_other_output() {
    let step = json_step(|old| json!({"note": old["note"], "placement": {"zone": "default"}}));
    let upgraded = upgrade(step, json!({"note": secret(json!("canary"))})).await;

    assert_eq!(upgraded, json!({"note": secret(json!("canary")), "placement": {"zone": "default"}}));
}
