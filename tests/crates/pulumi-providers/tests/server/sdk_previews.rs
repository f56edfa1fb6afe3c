//! The paths that a preview lists, and the inputs that Check and import return.

use denobridge_core::cty::{Type, Value};
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use serde_json::{Value as Json, json};

use crate::sdk_engine::StoredResource;
use crate::sdk_provider::SdkProvider;
use crate::support::UNKNOWN_SENTINEL;

/// The detailed diff between two programs.
async fn preview_diff(mut old: Json, mut new: Json) -> Vec<String> {
    (old["name"], new["name"]) = ("a".into(), "a".into());
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", old).await;
    let diff = sdk.start_instance().await.register(&stored, &new).await.detailed_diff;
    diff.iter()
        .map(|(path, it)| format!("{:?} {path}{}", it.kind(), if it.input_diff { " (inputs)" } else { "" }))
        .collect()
}

#[tokio::test]
async fn list_edits_are_minimal() {
    let hosts = |letters: &str| json!({"hosts": letters.chars().collect::<Vec<_>>()});
    assert_eq!(preview_diff(hosts("abcd"), hosts("xabcd")).await, ["Add hosts[0]"]);
    assert_eq!(preview_diff(hosts("abcd"), hosts("acd")).await, ["Delete hosts[1]"]);
    assert_eq!(preview_diff(hosts("abcd"), hosts("axcd")).await, ["Update hosts[1]"]);
    assert_eq!(preview_diff(hosts("xyz"), hosts("wxz")).await, ["Add hosts[0]", "Delete hosts[1]"]);
    assert_eq!(preview_diff(hosts("abcd"), hosts("bcda")).await, ["Delete hosts[0]", "Add hosts[3]"]);
}

#[tokio::test]
async fn nested_set_lists_only_removed_element() {
    let verbs = |verbs: &[&str]| json!({"spec": {"verbs": verbs}});
    assert_eq!(
        preview_diff(verbs(&["list", "get", "delete"]), verbs(&["get", "delete"])).await,
        ["Delete spec.verbs[2]"]
    );
}

#[tokio::test]
async fn normalized_and_unknown_elements_keep_changes() {
    let rules =
        |protocols: &[&str]| json!({"rules": protocols.iter().map(|it| json!({"protocol": it})).collect::<Json>()});
    assert_eq!(
        preview_diff(rules(&["TCP", "UDP"]), rules(&["UDP", "ICMP"])).await,
        ["Delete rules[0]", "Add rules[1]"]
    );
    let changed = preview_diff(rules(&["tcp", "udp"]), rules(&[UNKNOWN_SENTINEL, "udp", "icmp"])).await;
    assert_eq!(changed, ["Update rules[0].protocol", "Add rules[2]"]);
    let noted = json!({"rules": [{"protocol": "tcp", "note": "n"}]});
    assert_eq!(preview_diff(noted, rules(&["tcp", "udp"])).await, ["Delete rules[0].note", "Add rules[1]"]);
}

#[tokio::test]
async fn omits_unset_attributes() {
    let program = |stage: &str| json!({"tags": {"stage": stage}, "spec": {"verbs": ["get"]}});
    assert_eq!(
        preview_diff(program("one"), program("two")).await,
        ["Update tags.stage", "Update tagsAll.stage (inputs)"]
    );
}

#[tokio::test]
async fn replacement_lists_removed_computed_attribute() {
    let paths = preview_diff(json!({"zoneId": "z-1"}), json!({"zone": "east"})).await;
    assert_eq!(paths, ["AddReplace zone", "Delete zoneId (inputs)"]);
}

#[tokio::test]
async fn unknown_blocks_are_valid_changes() {
    let old = json!({"rules": [{"protocol": "tcp"}]});
    assert_eq!(preview_diff(old.clone(), json!({"rules": UNKNOWN_SENTINEL})).await, ["Update rules (inputs)"]);
    assert_eq!(preview_diff(old, json!({"rules": [UNKNOWN_SENTINEL]})).await, ["Update rules[0]"]);
    assert_eq!(preview_diff(json!({"spec": {}}), json!({"spec": UNKNOWN_SENTINEL})).await, ["Update spec"]);
}

#[tokio::test]
async fn unknown_block_count_warns_of_replacement() {
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.register(&stored, &json!({"name": "a", "rules": UNKNOWN_SENTINEL})).await;
    assert!(plugin.0.wait_for_log("may require a replacement").await.message.starts_with("`rules`"));
}

#[tokio::test]
async fn types_unknowns_inside_dynamic_values() {
    let manifest = |host: &str| json!({"manifest": {"host": host, "mode": "fast"}});
    assert_eq!(preview_diff(manifest("a"), manifest(UNKNOWN_SENTINEL)).await, ["Update manifest.host"]);
    assert_eq!(preview_diff(manifest("a"), json!({"manifest": {"host": UNKNOWN_SENTINEL}})).await, ["Update manifest"]);
}

#[tokio::test]
async fn ignores_key_of_unset_map() {
    let sdk = SdkProvider::default();
    let tagged = sdk.deploy("t", json!({"name": "a", "tags": {"Owner": "ops"}})).await;
    let stored = StoredResource { inputs: json!({"name": "a"}), ..tagged };
    let diff = sdk.start_instance().await.diff(&stored, stored.inputs.clone(), &["tags.Owner"]).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
}

#[tokio::test]
async fn existing_resource_is_not_auto_named() {
    let sdk = SdkProvider::default();
    let stored = StoredResource { inputs: json!({}), ..sdk.deploy("t", json!({"name": "chosen-by-provider"})).await };
    assert_eq!(sdk.start_instance().await.check(&stored, &json!({})).await, json!({}));
}

#[tokio::test]
async fn import_keeps_needed_zeros_and_drops_conflicts() {
    let sdk = SdkProvider::default();
    let inputs = json!({"name": "a", "inherit": false, "zone": "west", "spec": {}});
    sdk.deploy("t", inputs.clone()).await;
    sdk.set("a", "zone_id", Value::string("z-1"));
    assert_eq!(sdk.start_instance().await.read(&StoredResource::new("t", json!({})), "a").await.inputs, inputs);
}

#[tokio::test]
async fn import_lists_unreadable_inputs() {
    let sdk = SdkProvider::default();
    sdk.deploy("t", json!({"name": "a"})).await;
    sdk.set("a", "inherit", Value::null(Type::Bool));
    let mut plugin = sdk.start_instance().await;
    assert_eq!(plugin.read(&StoredResource::new("t", json!({})), "a").await.inputs, json!({"name": "a"}));
    plugin.0.wait_for_log("cannot read back these inputs: `inherit`").await;
}
