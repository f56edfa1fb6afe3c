//! Failed, interrupted and timed-out operations of a bridged provider.

use std::time::Duration;

use denobridge_core::cty::Value;
use serde_json::json;

use crate::sdk_engine::StoredResource;
use crate::sdk_provider::SdkProvider;
use crate::support::{HANG_TIMEOUT, STOP_GRACE_PERIOD, json_to_struct, secret, struct_to_json};

#[tokio::test]
async fn retry_completes_failed_update() {
    for (written, unreadable) in [(&[][..], false), (&[], true), (&["name"], false), (&["name"], true)] {
        let sdk = SdkProvider::default();
        let old = sdk.deploy("t", json!({"name": "a", "owner": "old", "password": "old"})).await;
        let desired = json!({"name": "b", "owner": "new", "password": secret(json!("canary"))});
        sdk.backend().fail_after = Some(written);
        sdk.backend().unreadable = unreadable;
        let failed = old.after_failure(&sdk.start_instance().await.update(&old, &desired).await.unwrap_err());
        assert_eq!(failed.output("owner"), "old");
        assert!(!struct_to_json(&failed.outputs).to_string().contains("canary"));

        sdk.backend().unreadable = false;
        let mut plugin = sdk.start_instance().await;
        let diff = plugin.register(&failed, &desired).await;
        assert_eq!(diff.diffs, ["name", "owner", "password"][written.len()..]);
        let done = plugin.update(&failed, &desired).await.unwrap();
        assert_eq!((sdk.object_names(), sdk.get("b", "owner")), (vec!["b".to_owned()], "new".to_owned()));
        assert!(!done.output("__meta").to_string().contains("unconfirmed"));
    }
}

#[tokio::test]
async fn destroy_after_failed_rename_keeps_other_object() {
    for unreadable in [false, true] {
        let sdk = SdkProvider::default();
        sdk.deploy("other", json!({"name": "theirs"})).await;
        let mine = sdk.deploy("t", json!({"name": "mine"})).await;
        sdk.backend().fail_after = Some(&[]);
        sdk.backend().unreadable = unreadable;
        let failed = mine
            .after_failure(&sdk.start_instance().await.update(&mine, &json!({"name": "theirs"})).await.unwrap_err());
        sdk.backend().unreadable = false;
        sdk.start_instance().await.delete(&failed).await.unwrap();
        assert_eq!(sdk.object_names(), ["theirs"]);
    }
}

#[tokio::test]
async fn detects_unmarked_failed_update() {
    let sdk = SdkProvider::default();
    sdk.deploy("other", json!({"name": "theirs"})).await;
    let mine = sdk.deploy("t", json!({"name": "mine", "password": "old"})).await;
    let desired = json!({"name": "theirs", "password": "new", "owner": "added"});
    let planned = SdkProvider::default().deploy("t", desired.clone()).await;
    let failed = StoredResource { outputs: planned.outputs, ..mine };
    let mut plugin = sdk.start_instance().await;
    assert_eq!(plugin.register(&failed, &desired).await.diffs, ["name", "owner", "password"]);
    assert!(plugin.0.wait_for_log("has outdated values for").await.message.contains("`name`"));
    assert_eq!(sdk.start_instance().await.read(&failed, "id").await.output("name"), "mine");
    sdk.start_instance().await.delete(&failed).await.unwrap();
    assert_eq!(sdk.object_names(), ["theirs"]);
}

#[tokio::test]
async fn refreshes_unmarked_failed_create() {
    let sdk = SdkProvider::default();
    let stored = sdk.deploy("t", json!({"name": "a", "owner": "wanted"})).await;
    sdk.set("a", "owner", Value::string(""));
    let mut plugin = sdk.start_instance().await;
    assert!(plugin.register(&stored, &stored.inputs).await.replaces.is_empty());
    sdk.backend().unreadable = true;
    assert!(plugin.update(&stored, &stored.inputs).await.unwrap_err().message().contains("Unreachable"));
    sdk.backend().unreadable = false;
    plugin.update(&stored, &stored.inputs).await.unwrap();
    assert_eq!(sdk.get("a", "owner"), "wanted");
}

#[tokio::test]
async fn failed_create_stays_tainted_until_replaced() {
    let sdk = SdkProvider::default();
    let new = StoredResource::new("t", json!({"name": "a"}));
    sdk.backend().fail_after = Some(&[]);
    let failed = new.after_failure(&sdk.start_instance().await.create(&new, 0.0).await.unwrap_err());
    let refreshed = sdk.start_instance().await.read(&failed, "id-1").await;
    let retried = failed.after_failure(&sdk.start_instance().await.update(&failed, &new.inputs).await.unwrap_err());
    for stored in [&failed, &refreshed, &retried] {
        let diff = sdk.start_instance().await.register(stored, &new.inputs).await;
        assert_eq!((diff.replaces, diff.delete_before_replace), (vec!["id".to_owned()], true));
    }
    let mut edited = struct_to_json(&failed.outputs);
    edited["__meta"] = "{}".into();
    let cleared = StoredResource { outputs: json_to_struct(edited), ..new.clone() };
    assert!(sdk.start_instance().await.register(&cleared, &new.inputs).await.replaces.is_empty());
    sdk.backend().unreadable = true;
    sdk.start_instance().await.delete(&failed).await.unwrap();
    assert!(sdk.object_names().is_empty());
}

#[tokio::test]
async fn undecodable_response_keeps_object_untainted() {
    let sdk = SdkProvider::default();
    let new = StoredResource::new("t", json!({"name": "a"}));
    sdk.backend().garbled = true;
    let stored = new.after_failure(&sdk.start_instance().await.create(&new, 0.0).await.unwrap_err());
    assert_eq!(stored.output("thingId"), "id-1");
    assert!(sdk.start_instance().await.register(&stored, &new.inputs).await.replaces.is_empty());
}

#[tokio::test]
async fn timeout_waits_for_create_without_cancelling() {
    let sdk = SdkProvider::default();
    let gate = sdk.backend().gate.clone().try_lock_owned().unwrap();
    let mut plugin = sdk.start_instance().await;
    let log = plugin.0.log.clone();
    tokio::spawn(async move {
        let warned = || log.lock().unwrap().iter().any(|line| line.message.contains("customTimeouts.create"));
        let started = std::time::Instant::now();
        while !warned() && started.elapsed() < HANG_TIMEOUT {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        // A native provider's call would be abandoned after this period.
        tokio::time::sleep(STOP_GRACE_PERIOD * 2).await;
        drop(gate);
    });
    let stored = plugin.create(&StoredResource::new("t", json!({"name": "a"})), 0.1).await.unwrap();
    assert_eq!((stored.output("thingId"), sdk.backend().cancelled), (json!("id-1"), false));
    plugin.0.wait_for_log("customTimeouts.create").await;
}

#[tokio::test]
async fn ctrl_c_cancels_create_and_awaits_result() {
    let sdk = SdkProvider::default();
    let gate = sdk.backend().gate.clone().try_lock_owned().unwrap();
    let mut plugin = sdk.start_instance().await;
    let mut client = plugin.0.client.clone();
    let create = tokio::spawn(async move {
        plugin.create(&StoredResource::new("t", json!({"name": "a"})), 0.0).await.map(|it| (it, plugin))
    });
    while sdk.backend().applies == 0 && !create.is_finished() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    client.cancel(()).await.unwrap();
    tokio::time::sleep(STOP_GRACE_PERIOD * 2).await;
    drop(gate);
    assert_eq!(create.await.unwrap().unwrap().0.output("thingId"), "id-1");
    assert!(sdk.backend().cancelled);
}
