//! The order of replacements, and their effect on dependents.

use denobridge_core::cty::Value;
use denobridge_pulumi::ReplacementOrder;
use denobridge_pulumi::proto::pulumirpc::LogSeverity;
use denobridge_pulumi::proto::pulumirpc::diff_response::DiffChanges;
use serde_json::json;

use crate::sdk_engine::StoredResource;
use crate::sdk_provider::SdkProvider;
use crate::support::UNKNOWN_SENTINEL;

#[tokio::test]
async fn deletes_first_only_for_unchanged_name() {
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", json!({"name": "t-0123abc", "zone": "west"})).await;
    for (inputs, expected) in [
        (json!({"zone": "east"}), false),
        (json!({"zone": "east", "name": "t-0123abc"}), true),
        (json!({"zone": "east", "name": "other"}), false),
        (json!({"zone": "east", "name": UNKNOWN_SENTINEL}), false),
    ] {
        let mut plugin = sdk.start_instance().await;
        assert_eq!(plugin.register(&stored, &inputs).await.delete_before_replace, expected, "{inputs}");
        if expected {
            assert_eq!(plugin.0.wait_for_log("has the same `name`").await.severity(), LogSeverity::Info);
        }
    }
}

#[tokio::test]
async fn terraform_order_deletes_first_unless_auto_named() {
    let sdk = SdkProvider::default();
    sdk.backend().options.replacement_order = Some(ReplacementOrder::Terraform);
    let stored = sdk.deploy("t", json!({"name": "t-0123abc", "zone": "west"})).await;
    for (inputs, expected) in [(json!({"zone": "east"}), false), (json!({"zone": "east", "name": "other"}), true)] {
        assert_eq!(
            sdk.start_instance().await.register(&stored, &inputs).await.delete_before_replace,
            expected,
            "{inputs}"
        );
    }
}

#[tokio::test]
async fn delete_first_hint_requires_old_object() {
    for deleted in [false, true] {
        let sdk = SdkProvider::default();
        let old = sdk.deploy("t", json!({"name": "a", "zone": "west"})).await;
        let new = StoredResource::new("t", json!({"name": "b", "zone": "east"}));
        let mut plugin = sdk.start_instance().await;
        plugin.register(&old, &new.inputs).await;
        if deleted {
            plugin.delete(&old).await.unwrap();
        }
        sdk.backend().fail_after = Some(&[]);
        let error = plugin.create(&new, 0.0).await.unwrap_err();
        assert_eq!(error.message().contains("`deleteBeforeReplace: true`"), !deleted, "{error}");
    }
}

#[tokio::test]
async fn deletes_only_confirmed_dependents_first() {
    let sdk = SdkProvider::default();
    let parent = sdk.deploy("parent", json!({"name": "app", "zone": "west"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.register(&parent, &json!({"name": "app", "zone": "east"})).await;
    for (name, zone, deleted) in [
        ("child", "id-1", true),
        ("grandchild", "id-2", true),
        ("in-zone", "west", true),
        ("lookalike", "west-logs", false),
        ("named", "app", false),
        ("named-after-child", "child", false),
        ("hashed", "9f86d0", false),
    ] {
        let dependent = sdk.deploy(name, json!({"name": name, "zone": zone})).await;
        assert_eq!(plugin.would_delete_dependent(&dependent).await, deleted, "{name}");
        if !deleted {
            let warning = plugin.0.wait_for_log(&format!("{name:?} may be lost")).await;
            assert!(warning.message.contains("when \"parent\" is deleted"), "{warning:?}");
            assert_eq!((warning.severity(), &warning.urn), (LogSeverity::Warning, &dependent.urn));
        }
    }

    // The forecast does not apply to the next replacement.
    let later = sdk.deploy("later", json!({"name": "later", "zone": "west"})).await;
    plugin.check(&StoredResource::new("next", json!({})), &json!({})).await;
    assert!(!plugin.would_delete_dependent(&later).await);
}

#[tokio::test]
async fn keeps_unrelated_resource_after_replacement_starts() {
    let sdk = SdkProvider::default();
    let parent = sdk.deploy("parent", json!({"name": "a", "zone": "west"})).await;
    let unrelated = sdk.deploy("unrelated", json!({"name": "unrelated", "zone": "west"})).await;
    let new = StoredResource::new("parent", json!({"name": "b", "zone": "east"}));
    let mut plugin = sdk.start_instance().await;
    plugin.register(&parent, &new.inputs).await;
    plugin.create(&new, 0.0).await.unwrap();
    assert!(!plugin.would_delete_dependent(&unrelated).await);
}

#[tokio::test]
async fn keeps_dependent_during_parallel_diff() {
    // With PULUMI_PARALLEL_DIFF, the engine probes dependents whose own Diff is still running.
    let sdk = SdkProvider::default();
    let child = sdk.deploy("child", json!({"name": "child", "zone": "app"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.check(&child, &child.inputs).await;
    assert!(!plugin.would_delete_dependent(&child).await);
}

#[tokio::test]
async fn explicit_order_causes_no_warning() {
    let sdk = SdkProvider::default();
    let parent = sdk.deploy("parent", json!({"name": "a", "zone": "west"})).await;
    let child = sdk.deploy("child", json!({"name": "child", "zone": "a-logs"})).await;
    let mut plugin = sdk.start_instance().await;
    assert!(!plugin.register(&parent, &json!({"name": "b", "zone": "east"})).await.delete_before_replace);
    assert!(!plugin.would_delete_dependent(&child).await);
    plugin.0.wait_for_log("\"child\" may be lost").await;
    assert!(plugin.0.log.lock().unwrap().iter().all(|line| line.severity() != LogSeverity::Warning));
}

#[tokio::test]
async fn recreates_deleted_dependent_under_alias() {
    let sdk = SdkProvider::default();
    let child = sdk.deploy("child", json!({"name": "child", "zone": "app"})).await;
    let mut plugin = sdk.start_instance().await;
    assert!(!plugin.would_delete_dependent(&child).await);
    sdk.backend().objects.clear();
    assert_eq!(plugin.register(&child.with_alias("other"), &child.inputs).await.replaces, ["id"]);
}

#[tokio::test]
async fn finds_deleted_dependent_by_name() {
    let sdk = SdkProvider::default();
    let parent = sdk.deploy("parent", json!({"name": "app", "zone": "west"})).await;
    let child = sdk.deploy("child", json!({"name": "child", "owner": "app"})).await;
    let lookalike = sdk.deploy("lookalike", json!({"name": "lookalike", "owner": "app", "zone": "north"})).await;
    sdk.set("lookalike", "zone", Value::string("drifted"));
    let mut plugin = sdk.start_instance().await;
    plugin.register(&parent, &json!({"name": "app", "zone": "east"})).await;
    sdk.backend().side_effect = Some(|objects| drop(objects.remove("child")));
    plugin.delete(&parent).await.unwrap();
    assert_eq!(plugin.register(&child, &child.inputs).await.replaces, ["id"]);
    assert_eq!(plugin.register(&lookalike, &lookalike.inputs).await.changes(), DiffChanges::DiffNone);
}

#[tokio::test]
async fn rechecks_unreadable_dependent_without_blocking() {
    let sdk = SdkProvider::default();
    let child = sdk.deploy("child", json!({"name": "child", "zone": "app"})).await;
    let mut plugin = sdk.start_instance().await;
    assert!(!plugin.would_delete_dependent(&child).await);
    sdk.backend().objects.clear();
    sdk.backend().unreadable = true;
    assert_eq!(plugin.register(&child, &child.inputs).await.changes(), DiffChanges::DiffNone);
    plugin.0.wait_for_log("could not check whether \"child\"").await;
    sdk.backend().unreadable = false;
    assert_eq!(plugin.register(&child, &child.inputs).await.replaces, ["id"]);
}

#[tokio::test]
async fn explicit_default_skips_refresh() {
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", json!({"name": "a"})).await;
    sdk.backend().unreadable = true;
    let diff = sdk.start_instance().await.register(&stored, &json!({"name": "a", "inherit": true})).await;
    assert_eq!(diff.changes(), DiffChanges::DiffNone);
}
