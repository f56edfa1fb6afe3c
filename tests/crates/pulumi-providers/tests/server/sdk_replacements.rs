//! The order of replacements, and their effect on dependents and on the new object.

use denobridge_core::cty::Value;
use serde_json::json;

use crate::sdk_engine::Stored;
use crate::sdk_provider::SdkProvider;

#[tokio::test]
async fn the_old_object_is_deleted_first_unless_the_name_is_generated() {
    let sdk = SdkProvider::default();
    let stored = sdk.deployed("t", json!({"name": "t-0123abc", "zone": "west"})).await;
    for (inputs, expected) in [
        (json!({"zone": "east"}), false),
        (json!({"zone": "east", "name": "t-0123abc"}), true),
        // This provider can rename an object, so a name is not what distinguishes two objects.
        (json!({"zone": "east", "name": "other"}), true),
    ] {
        assert_eq!(sdk.run().await.register(&stored, &inputs).await.delete_before_replace, expected, "{inputs}");
    }
}

#[tokio::test]
async fn only_dependents_on_changing_outputs_are_deleted_first() {
    let sdk = SdkProvider::default();
    let parent = sdk.deployed("parent", json!({"name": "app", "zone": "west"})).await;
    let mut run = sdk.run().await;
    run.register(&parent, &json!({"name": "app", "zone": "east"})).await;
    for (name, zone, deleted) in [
        ("child", "id-1", true),
        ("grandchild", "in/id-2", true),
        ("named", "app-orders", false),
        ("named-after-child", "child", false),
        ("hashed", "9f86d0", false),
    ] {
        let dependent = sdk.deployed(name, json!({"name": name, "zone": zone})).await;
        assert_eq!(run.probe_deletes(&dependent).await, deleted, "{name}");
    }
    assert!(run.0.logged("replaceWith").await.urn.ends_with("::hashed"));

    // The forecast does not apply to the next replacement.
    let later = sdk.deployed("later", json!({"name": "later", "zone": "west"})).await;
    run.check(&Stored::new("next", json!({})), &json!({})).await;
    assert!(!run.probe_deletes(&later).await);
}

#[tokio::test]
async fn a_kept_dependent_that_vanishes_with_its_parent_is_created_again() {
    let sdk = SdkProvider::default();
    let child = sdk.deployed("child", json!({"name": "child", "zone": "app"})).await;
    let mut run = sdk.run().await;
    assert!(!run.probe_deletes(&child).await);
    sdk.server().objects.clear();
    assert_eq!(run.register(&child, &child.inputs).await.replaces, ["id"]);
}

#[tokio::test]
async fn creating_first_does_not_delete_the_same_object() {
    for zone in ["west", "east"] {
        let sdk = SdkProvider::default();
        let old = sdk.deployed("t", json!({"name": "a", "zone": "west"})).await;
        let mut run = sdk.run().await;
        run.create(&Stored::new("t", json!({"name": "a", "zone": zone})), 0.0).await.unwrap();
        run.delete(&old).await.unwrap();
        assert_eq!(sdk.get("a", "zone"), zone);
    }
}

#[tokio::test]
async fn a_new_object_that_the_deletion_changes_is_restored() {
    let sdk = SdkProvider::default();
    let old = sdk.deployed("t", json!({"name": "a", "owner": "me"})).await;
    let mut run = sdk.run().await;
    run.create(&Stored::new("t", json!({"name": "b", "owner": "me"})), 0.0).await.unwrap();
    sdk.server().side_effect = Some(|objects| {
        objects.values_mut().for_each(|object| *object = object.clone().with_attribute("owner", Value::string("")));
    });
    run.delete(&old).await.unwrap();
    assert_eq!((sdk.names(), sdk.get("b", "owner")), (vec!["b".to_owned()], "me".to_owned()));
}

#[tokio::test]
async fn a_new_object_that_the_deletion_removes_fails_this_update_and_the_next() {
    let sdk = SdkProvider::default();
    let old = sdk.deployed("t", json!({"name": "a"})).await;
    let mut run = sdk.run().await;
    let new = run.create(&Stored::new("t", json!({"name": "b"})), 0.0).await.unwrap();
    sdk.server().side_effect = Some(|objects| objects.clear());
    assert!(run.delete(&old).await.unwrap_err().message().contains("deleteBeforeReplace: true"));
    let mut run = sdk.run().await;
    run.register(&new, &new.inputs).await;
    assert!(run.delete(&old).await.unwrap_err().message().contains("pulumi up --refresh"));
}
