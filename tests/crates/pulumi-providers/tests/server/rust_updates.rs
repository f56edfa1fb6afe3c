//! Previews, failed updates and IDs of a provider that is written with the framework.

use std::sync::Arc;
use std::sync::atomic::{AtomicI32, Ordering};

use denobridge_framework::Edition;
use denobridge_framework::prelude::*;
use denobridge_pulumi::plugin;
use denobridge_pulumi::proto::pulumirpc::{ConfigureRequest, ErrorResourceInitFailed, UpdateRequest as UpdateCall};
use serde_json::{Value as Json, json};

use crate::support::{TestServer, UNKNOWN_SENTINEL, error_detail, json_to_struct, secret, urn, without_meta};

#[derive(Model)]
struct Machine {
    #[tf(required, requires_replace)]
    name: String,
    #[tf(optional)]
    size: Option<i32>,
    #[tf(optional, nested = "set")]
    disks: Option<Vec<Disk>>,
}

#[derive(Model)]
struct Disk {
    #[tf(required)]
    path: String,
    #[tf(default = true)]
    write: bool,
    #[tf(optional)]
    cache: Option<bool>,
    #[tf(optional, requires_replace)]
    kind: Option<String>,
}

#[derive(Model)]
struct MachineIdentity {
    #[tf(required)]
    name: String,
}

/// Holds the size on the server, or zero for none. Every update waits until it is cancelled.
struct Machines(Arc<AtomicI32>);

#[resource]
impl Resource for Machines {
    type Model = Machine;
    type Identity = MachineIdentity;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Machine> {
        Ok(request.plan)
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Machine>, Failure> {
        let size = self.0.load(Ordering::SeqCst);
        Ok(Some(Machine { size: (size > 0).then_some(size), ..request.state }))
    }

    async fn update(&self, context: &Context, _: UpdateRequest<'_, Self>) -> Outcome<Machine> {
        context.call().cancellation().cancelled().await;
        Err(Failure::new("Cancelled", "The server is still resizing the machine.").into())
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn start(size: Arc<AtomicI32>) -> TestServer {
    let provider =
        ProviderBuilder::new("demo").add_resource("demo_thing", Machines(size)).edition(Edition::V3).build().unwrap();
    let source = plugin("demo", "1.2.3").source(Arc::new(provider));

    let mut server = TestServer::serve(Arc::new(source)).await;
    let request = ConfigureRequest { args: Some(json_to_struct(json!({}))), ..ConfigureRequest::default() };
    server.client.configure(request).await.unwrap();
    server
}

/// Returns the paths in the detailed diff of an edit of the disks.
async fn diff_disks(server: &mut TestServer, old: Json, new: Json) -> Vec<String> {
    let old = json!({"name": "web", "disks": old});
    let new = json!({"name": "web", "disks": new});
    let stored = server.create(old.clone()).await.unwrap().properties.unwrap();

    server.check(new.clone()).await;
    server.diff(&stored, old, new, &[]).await.detailed_diff.into_keys().collect()
}

#[tokio::test]
async fn diff_lists_unset_fields_of_set_elements() {
    let mut server = start(Arc::default()).await;

    for field in ["write", "cache"] {
        let old = json!([{"path": "a", field: false}]);
        let paths = diff_disks(&mut server, old, json!([{"path": "a"}, {"path": "b"}])).await;
        assert_eq!(paths, [format!("disks[0].{field}"), "disks[1]".to_owned()]);
    }
}

#[tokio::test]
async fn warns_only_of_possible_replacements() {
    for (second_kind, is_possible) in [("ssd", false), ("hdd", true)] {
        let disks =
            |first: &str, second: &str| json!([{"path": first, "kind": "ssd"}, {"path": second, "kind": second_kind}]);
        let mut server = start(Arc::default()).await;
        diff_disks(&mut server, disks("a", "b"), disks(UNKNOWN_SENTINEL, UNKNOWN_SENTINEL)).await;

        let warning = "may require a replacement";
        if is_possible {
            server.wait_for_log(warning).await;
        } else {
            assert!(!server.log.lock().unwrap().iter().any(|line| line.message.contains(warning)));
        }
    }
}

#[tokio::test]
async fn timed_out_update_is_read_again() {
    let size = Arc::new(AtomicI32::new(1));
    let mut server = start(Arc::clone(&size)).await;
    let old = json!({"name": "web", "size": 1});
    let new = json!({"name": "web", "size": 2});
    let olds = server.create(old.clone()).await.unwrap().properties;

    let news = Some(json_to_struct(new.clone()));
    let mut request = UpdateCall { id: "t".to_owned(), urn: urn("t"), olds, news, timeout: 0.2, ..Default::default() };
    let status = server.client.update(request.clone()).await.unwrap_err();
    let stored = error_detail::<ErrorResourceInitFailed>(&status).properties.unwrap();
    assert_eq!(without_meta(&stored), old);

    // The server finishes the change later, so reverting the program is a change.
    size.store(2, Ordering::SeqCst);
    assert_eq!(server.diff(&stored, old.clone(), old, &[]).await.diffs, ["size"]);

    // A retry has nothing left to send, and would time out if it called `update`.
    request.olds = Some(stored);
    request.timeout = 5.0;
    let updated = server.client.update(request).await.unwrap().into_inner();
    assert_eq!(without_meta(&updated.properties.unwrap()), new);
}

#[tokio::test]
async fn secret_of_a_failed_update_stays_secret() {
    let size = Arc::new(AtomicI32::new(1));
    let mut server = start(Arc::clone(&size)).await;
    let old = json!({"name": "web", "size": 1});
    let olds = server.create(old.clone()).await.unwrap().properties;

    let news = Some(json_to_struct(json!({"name": "web", "size": secret(json!(2))})));
    let request = UpdateCall { id: "web".to_owned(), urn: urn("t"), olds, news, timeout: 0.2, ..Default::default() };
    let status = server.client.update(request).await.unwrap_err();
    let stored = error_detail::<ErrorResourceInitFailed>(&status).properties;

    size.store(2, Ordering::SeqCst);
    let refreshed = server.read("web", stored, Some(old)).await;
    assert_eq!(without_meta(&refreshed.properties.unwrap())["size"], secret(json!(2)));
    assert_eq!(without_meta(&refreshed.inputs.unwrap())["size"], secret(json!(2)));
}

#[tokio::test]
async fn id_comes_from_identity() {
    for (name, id) in
        [(json!("web"), "web"), (json!("{web}"), r#"{"identity":{"name":"{web}"}}"#), (secret(json!("web")), "t")]
    {
        let mut server = start(Arc::default()).await;
        assert_eq!(server.create(json!({"name": name})).await.unwrap().id, id);
    }
}

#[tokio::test]
async fn lookups_accept_identity_ids() {
    let mut server = start(Arc::default()).await;
    let inputs = json!({"name": "web"});
    let created = server.create(inputs.clone()).await.unwrap();

    for arguments in [None, Some(json_to_struct(json!({"size": 1})))] {
        let found = server.read(&created.id, arguments, None).await;
        assert_eq!(without_meta(&found.properties.unwrap()), inputs);
    }

    // An object from an earlier version keeps its ID.
    assert_eq!(server.read("t", created.properties, Some(inputs)).await.id, "t");
}
