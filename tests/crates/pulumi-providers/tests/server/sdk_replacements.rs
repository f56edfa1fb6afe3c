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
    }

    plugin.preview_create(&parent).await;
    let warning = plugin.0.wait_for_log(r#""lookalike", "named", "named-after-child" and "hashed" may be lost"#).await;
    assert!(warning.message.contains("when \"parent\" is deleted"), "{warning:?}");
    assert_eq!((warning.severity(), &warning.urn), (LogSeverity::Warning, &parent.urn));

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
    plugin.delete(&parent).await.unwrap();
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
async fn writes_only_to_named_missing_dependents() {
    let sdk = SdkProvider::default();
    sdk.backend().id_for = Some(|_| "constant".to_owned());
    let parent = sdk.deploy("parent", json!({"name": "app", "zone": "west"})).await;
    let deploy = async |name| sdk.deploy(name, json!({"name": name, "zone": "app", "owner": "me"})).await;
    let lost = deploy("lost").await;
    let drifted = deploy("drifted").await;
    let unrelated = deploy("unrelated").await;
    sdk.set("drifted", "owner", Value::string("operator"));
    sdk.backend().objects.remove("unrelated");

    let mut plugin = sdk.start_instance().await;
    let mut peer = sdk.start_peer_instance(&plugin).await;
    plugin.register(&parent, &json!({"name": "app", "zone": "east"})).await;
    assert!(!plugin.would_delete_dependent(&lost).await);
    assert!(!peer.would_delete_dependent(&drifted).await);
    sdk.backend().side_effect = Some(|objects| drop(objects.remove("lost")));
    plugin.delete(&parent).await.unwrap();

    assert_eq!(plugin.register(&lost, &lost.inputs).await.replaces, ["id"]);
    assert_eq!(peer.register(&drifted, &drifted.inputs).await.changes(), DiffChanges::DiffNone);
    assert_eq!(plugin.register(&unrelated, &unrelated.inputs).await.changes(), DiffChanges::DiffNone);
    let warnings = plugin.finish().await;
    assert!(matches!(&warnings[..], [only] if only.starts_with(r#""lost" and "drifted" may be lost"#)), "{warnings:?}");
}

#[tokio::test]
async fn read_cancels_replacement_of_outdated_state() {
    // The first name is the program's, so its replacement would delete first. The second is auto-generated.
    for name in [json!("t-0123abc"), json!(null)] {
        let sdk = SdkProvider::default();
        let mut stored = sdk.deploy("t", json!({"name": "t-0123abc"})).await;
        stored.inputs["zone"] = "west".into();
        sdk.set("t-0123abc", "zone", Value::string("west"));

        let diff = sdk.start_instance().await.register(&stored, &json!({"name": name, "zone": "west"})).await;
        assert_eq!(diff.changes(), DiffChanges::DiffNone, "{name}");
    }
}

#[tokio::test]
async fn update_follows_plan_from_read() {
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", json!({"name": "a", "zone": "west"})).await;
    sdk.set("a", "zone", Value::string("east"));
    let inputs = json!({"name": "a", "zone": "east"});
    let mut plugin = sdk.start_instance().await;

    let diff = plugin.register(&stored, &inputs).await;
    assert_eq!((diff.changes(), diff.replaces.len()), (DiffChanges::DiffSome, 0));

    assert_eq!(plugin.update(&stored, &inputs).await.unwrap().output("zone"), "east");
    assert_eq!(sdk.backend().applies, 1);
}

#[tokio::test]
async fn unreadable_object_is_not_deleted_first() {
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", json!({"name": "a", "zone": "west"})).await;
    sdk.backend().unreadable = true;
    let mut plugin = sdk.start_instance().await;

    let error = plugin.try_diff(&stored, json!({"name": "a", "zone": "east"}), &[]).await.unwrap_err();
    assert!(error.message().contains("pulumi up --replace"), "{error}");
    assert_eq!(plugin.register(&stored, &json!({"name": "b", "zone": "east"})).await.replaces, ["zone"]);
}

#[tokio::test]
async fn names_cause_that_program_did_not_change() {
    let sdk = SdkProvider::default();
    let mut stored = sdk.deploy("t", json!({"name": "a", "zone": "west"})).await;
    stored.inputs = json!({"name": "a"});
    let mut plugin = sdk.start_instance().await;

    assert_eq!(plugin.register(&stored, &stored.inputs).await.replaces, ["zone"]);
    plugin.0.wait_for_log("because of `zone`, which the program did not change").await;
}

#[tokio::test]
async fn go_bridge_order_creates_first_and_replaces_dependents() {
    let sdk = SdkProvider::default();
    sdk.backend().options.replacement_order = Some(ReplacementOrder::GoBridge);
    let parent = sdk.deploy("parent", json!({"name": "app", "zone": "west"})).await;
    let child = sdk.deploy("child", json!({"name": "child", "zone": "app"})).await;
    let mut plugin = sdk.start_instance().await;

    assert!(!plugin.register(&parent, &json!({"name": "app", "zone": "east"})).await.delete_before_replace);
    assert!(plugin.would_delete_dependent(&child).await);
    assert_eq!(sdk.backend().reads, 0);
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

#[tokio::test]
async fn interrupted_replacement_returns_new_object() {
    let sdk = SdkProvider::default();
    let old = sdk.deploy("t", json!({"name": "a", "zone": "west"})).await;
    let new = StoredResource::new("t", json!({"name": "b", "zone": "east"}));
    let mut plugin = sdk.start_instance().await;
    plugin.register(&old, &new.inputs).await;

    let gate = sdk.backend().gate.clone().try_lock_owned().unwrap();
    let mut engine = plugin.0.client.clone();
    let interrupt = async {
        while sdk.backend().applies < 2 {
            tokio::task::yield_now().await;
        }
        engine.cancel(()).await.unwrap();
        drop(gate);
    };

    let (created, ()) = tokio::join!(plugin.create(&new, 0.0), interrupt);
    assert_eq!(created.unwrap().output("name"), "b");
}
