//! A deletion never undoes its replacement, and never writes to another resource.

use std::time::Duration;

use denobridge_core::cty::Value;
use serde_json::json;

use crate::sdk_engine::{PluginInstance, StoredResource};
use crate::sdk_provider::SdkProvider;

/// The instance that creates, and the one that deletes. They differ after a provider upgrade.
async fn start_instances(sdk: &SdkProvider, upgraded: bool) -> (PluginInstance, PluginInstance) {
    let new = sdk.start_instance().await;
    let old = if upgraded { sdk.start_peer_instance(&new).await } else { PluginInstance(new.0.clone()) };
    (new, old)
}

fn provider_with_ids(id_for: fn(&str) -> String) -> SdkProvider {
    let sdk = SdkProvider::default();
    sdk.backend().id_for = Some(id_for);
    sdk
}

#[tokio::test]
async fn keeps_shared_object_across_urns_and_instances() {
    for (name, upgraded) in [("t", false), ("shifted", false), ("t", true), ("shifted", true)] {
        let sdk = provider_with_ids(str::to_owned);
        let old = sdk.deploy("t", json!({"name": "a", "zone": "west"})).await;
        let new = StoredResource::new(name, json!({"name": "a", "zone": "east"}));
        let (mut creates, mut deletes) = start_instances(&sdk, upgraded).await;

        if new.urn == old.urn {
            creates.register(&old, &new.inputs).await;
        }
        creates.create(&new, 0.0).await.unwrap();
        deletes.delete(&old).await.unwrap();

        assert_eq!((sdk.object_names(), sdk.backend().applies), (vec!["a".to_owned()], 2), "{name} {upgraded}");
    }
}

#[tokio::test]
async fn forced_replacement_of_same_object_fails_once() {
    for upgraded in [false, true] {
        let sdk = provider_with_ids(str::to_owned);
        let old = sdk.deploy("t", json!({"name": "a"})).await;
        let (mut creates, mut deletes) = start_instances(&sdk, upgraded).await;

        let new = creates.create(&old, 0.0).await.unwrap();
        let error = deletes.delete(&old).await.unwrap_err();
        assert!(error.message().contains("`deleteBeforeReplace: true`"), "{error}");

        let mut retry = sdk.start_instance().await;
        retry.register(&new, &new.inputs).await;
        retry.delete(&old).await.unwrap();
        assert_eq!(sdk.object_names(), ["a"]);
    }
}

#[tokio::test]
async fn reads_stay_linear_with_one_id() {
    const COUNT: usize = 60;
    // Half of the resources are removed, renamed, or renamed and edited.
    for new_owner in [None, Some("old"), Some("new")] {
        let sdk = provider_with_ids(|_| "constant".to_owned());
        let resource = |prefix, index: usize, owner| {
            StoredResource::new(&format!("{prefix}{index}"), json!({"name": index.to_string(), "owner": owner}))
        };
        let mut first = sdk.start_instance().await;
        let mut stored = Vec::new();
        for index in 0..COUNT {
            stored.push(first.create(&resource("key", index, "old"), 0.0).await.unwrap());
        }

        let mut plugin = sdk.start_instance().await;
        let (removed, unchanged) = stored.split_at(COUNT / 2);
        for (index, old) in unchanged.iter().enumerate() {
            plugin.register(old, &old.inputs).await;
            if let Some(owner) = new_owner {
                plugin.create(&resource("renamed", index, owner), 0.0).await.unwrap();
            }
        }
        for old in removed {
            plugin.delete(old).await.unwrap();
        }

        let reads = sdk.backend().reads;
        assert!(reads <= 2 * COUNT, "{reads} reads for {new_owner:?}");
        assert_eq!(sdk.object_names().len(), if new_owner.is_some() { COUNT } else { COUNT / 2 });
    }
}

#[tokio::test]
async fn restores_new_resources_with_same_id() {
    let sdk = provider_with_ids(|_| "constant".to_owned());
    let old = sdk.deploy("old", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    for name in ["b", "c", "d"] {
        plugin.create(&StoredResource::new(name, json!({"name": name})), 0.0).await.unwrap();
    }

    sdk.backend().side_effect = Some(|objects| objects.clear());
    plugin.delete(&old).await.unwrap();

    assert_eq!(sdk.object_names(), ["b", "c", "d"]);
}

#[tokio::test]
async fn only_warns_about_unchanged_resource() {
    let sdk = provider_with_ids(|_| "constant".to_owned());
    let old = sdk.deploy("old", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    for name in ["other", "another"] {
        let other = sdk.deploy(name, json!({"name": name})).await;
        plugin.register(&other, &other.inputs).await;
    }

    sdk.backend().side_effect = Some(|objects| objects.clear());
    plugin.delete(&old).await.unwrap();

    assert!(sdk.object_names().is_empty());
    plugin.0.wait_for_log("the object of \"other\" was removed").await;
}

#[tokio::test]
async fn keeps_object_shared_with_unchanged_resource() {
    let sdk = SdkProvider::default();
    let old = sdk.deploy("old", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.register(&old.with_alias("imported"), &old.inputs).await;
    plugin.delete(&old).await.unwrap();
    assert_eq!(sdk.object_names(), ["a"]);
}

#[tokio::test]
async fn leaves_unreachable_object_on_old_server() {
    let (old_server, new_server) = (SdkProvider::default(), SdkProvider::default());
    let stored = old_server.deploy("t", json!({"name": "a"})).await;
    new_server.backend().options.refresh_before_update = true;
    let mut new = new_server.start_instance().await;
    assert_eq!(new.register(&stored, &stored.inputs).await.replaces, ["id"]);
    old_server.start_peer_instance(&new).await.delete(&stored).await.unwrap();
    assert_eq!(old_server.object_names(), ["a"]);
}

#[tokio::test]
async fn unrelated_objects_are_not_read() {
    let sdk = SdkProvider::default();
    let old = sdk.deploy("old", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.create(&StoredResource::new("new", json!({"name": "b"})), 0.0).await.unwrap();
    plugin.delete(&old).await.unwrap();
    assert_eq!((sdk.object_names(), sdk.backend().reads), (vec!["b".to_owned()], 0));
}

#[tokio::test]
async fn restores_replacement_across_alias_and_upgrade() {
    for upgraded in [false, true] {
        let sdk = SdkProvider::default();
        let old = sdk.deploy("t", json!({"name": "a", "owner": "me", "zone": "west"})).await;
        let new = StoredResource::new("renamed", json!({"name": "b", "owner": "me", "zone": "east"}));
        let (mut creates, mut deletes) = start_instances(&sdk, upgraded).await;
        creates.register(&old.with_alias("renamed"), &new.inputs).await;
        creates.create(&new, 0.0).await.unwrap();
        sdk.backend().side_effect = Some(|objects| {
            objects.values_mut().for_each(|object| *object = object.clone().with_attribute("owner", Value::string("")));
        });
        deletes.delete(&old).await.unwrap();
        assert_eq!((sdk.object_names(), sdk.get("b", "owner")), (vec!["b".to_owned()], "me".to_owned()));
        creates.0.wait_for_log("also modified the object of \"renamed\"").await;
    }
}

#[tokio::test]
async fn recreates_removed_replacement() {
    let sdk = provider_with_ids(str::to_owned);
    let old = sdk.deploy("t", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.create(&StoredResource::new("t", json!({"name": "b"})), 0.0).await.unwrap();
    sdk.backend().side_effect = Some(|objects| objects.clear());
    plugin.delete(&old).await.unwrap();
    assert_eq!(sdk.object_names(), ["b"]);
}

#[tokio::test]
async fn fails_if_restored_object_has_new_outputs() {
    let sdk = SdkProvider::default();
    let old = sdk.deploy("t", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.create(&StoredResource::new("t", json!({"name": "b"})), 0.0).await.unwrap();

    sdk.backend().side_effect = Some(|objects| objects.clear());
    let error = plugin.delete(&old).await.unwrap_err();

    assert!(error.message().contains("applying \"t\" again changed"), "{error}");
    assert!(error.message().contains("pulumi up --refresh"), "{error}");
    assert_eq!(sdk.object_names(), ["b"]);
}

#[tokio::test]
async fn similar_objects_are_not_restored() {
    let sdk = SdkProvider::default();
    let inputs = |name: &str| json!({"name": name, "owner": "group", "hosts": ["user"]});
    let old = sdk.deploy("old", inputs("label")).await;
    let mut plugin = sdk.start_instance().await;
    plugin.create(&StoredResource::new("similar", inputs("similar")), 0.0).await.unwrap();

    sdk.backend().side_effect = Some(|objects| objects.clear());
    plugin.delete(&old).await.unwrap();

    assert_eq!((sdk.object_names().len(), sdk.backend().reads), (0, 0));
}

#[tokio::test]
async fn retry_fails_while_replacement_is_missing() {
    let sdk = SdkProvider::default();
    let old = sdk.deploy("t", json!({"name": "a"})).await;
    let new = sdk.deploy("t", json!({"name": "b"})).await;
    sdk.backend().objects.remove("b");
    let mut plugin = sdk.start_instance().await;
    plugin.register(&new, &new.inputs).await;
    assert!(plugin.delete(&old).await.unwrap_err().message().contains("pulumi up --refresh"));
    assert_eq!(sdk.object_names(), ["a"]);
}

#[tokio::test]
async fn unreadable_replacement_allows_unrelated_deletion() {
    let sdk = SdkProvider::default();
    let old = sdk.deploy("t", json!({"name": "a"})).await;
    let mut plugin = sdk.start_instance().await;
    plugin.create(&StoredResource::new("t", json!({"name": "b"})), 0.0).await.unwrap();
    sdk.backend().unreadable = true;
    plugin.delete(&old).await.unwrap();
    assert_eq!(sdk.object_names(), ["b"]);
}

#[tokio::test]
async fn waits_for_concurrent_create() {
    let sdk = provider_with_ids(str::to_owned);
    let old = sdk.deploy("second", json!({"name": "a"})).await;
    let gate = sdk.backend().gate.clone().try_lock_owned().unwrap();
    let (mut creates, mut deletes) = start_instances(&sdk, false).await;
    let new = StoredResource::new("first", old.inputs.clone());
    let open_gate = async {
        while sdk.backend().applies < 2 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let delete = deletes.delete(&old);
        tokio::pin!(delete);
        assert!(tokio::time::timeout(Duration::from_millis(100), &mut delete).await.is_err());
        drop(gate);
        delete.await.unwrap();
    };
    tokio::join!(creates.create(&new, 0.0), open_gate).0.unwrap();
    assert_eq!(sdk.object_names(), ["a"]);
}
