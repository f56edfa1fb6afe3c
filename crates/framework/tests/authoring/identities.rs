use std::sync::Arc;

use denobridge_core::planning::Action::{Create, NoOp, Replace, Update};
use denobridge_framework::host::{Host, ResourceState};
use denobridge_framework::prelude::*;
use parking_lot::Mutex;
use serde_json::json;

use crate::{apply_steps, config, provider, start_host, to_json};

#[derive(Model)]
struct Team {
    #[tf(required)]
    name: String,
    #[tf(requires_replace)]
    zone: Option<String>,
    note: Option<String>,
    /// Unknown in the plan of every update.
    #[tf(computed)]
    owner: Tf<String>,
}

#[derive(Model)]
struct Slug {
    #[tf(required)]
    slug: String,
    zone: Option<String>,
}

/// The name of the server's only team.
type RemoteName = Arc<Mutex<String>>;

struct Teams<const IS_MUTABLE: bool>(RemoteName);

#[resource]
impl<const IS_MUTABLE: bool> Resource for Teams<IS_MUTABLE> {
    type Model = Team;
    type Identity = Slug;

    const IDENTITY_VERSION: i64 = 1;
    const MUTABLE_IDENTITY: bool = IS_MUTABLE;

    fn identity(&self, _: &Context, team: &Team) -> Option<Slug> {
        assert_ne!(team.name, "panic");

        let owner = team.owner.require().cloned().unwrap_or_default();
        Some(Slug { slug: format!("{owner}/{}", team.name), zone: team.zone.clone() })
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Team> {
        self.0.lock().clone_from(&request.plan.name);

        if request.plan.note.as_deref() == Some("fail") {
            return Err(Failure::from("rejected").with_partial_state(Team { owner: "acme".into(), ..request.plan }));
        }

        let owner = if request.plan.note.as_deref() == Some("transfer") { "other" } else { "acme" };
        Ok(Team { owner: owner.into(), ..request.plan })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Team>, Failure> {
        Ok(Some(Team { name: self.0.lock().clone(), ..request.state }))
    }

    async fn update(&self, context: &Context, request: UpdateRequest<'_, Self>) -> Outcome<Team> {
        self.create(context, request.into()).await
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }

    async fn import(&self, _: &Context, _: ImportRequest<'_, Self>) -> Result<Team, Failure> {
        Ok(Team { name: String::new(), zone: None, note: None, owner: "acme".into() })
    }
}

async fn create_red_team<const IS_MUTABLE: bool>() -> (Host, ResourceState, RemoteName) {
    let remote = RemoteName::default();
    let host = start_host(provider(Teams::<IS_MUTABLE>(Arc::clone(&remote)))).await;
    let state = apply_steps(&host, &[(json!({"name": "red"}), Create)]).await;

    (host, state, remote)
}

fn slug(state: &ResourceState) -> serde_json::Value {
    to_json(state.identity.as_ref().unwrap())["slug"].clone()
}

#[tokio::test]
async fn rename_fails_before_any_write() {
    let (host, state, remote) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let renamed = team.config_json(&json!({"name": "blue"})).unwrap();
    team.plan(&renamed, Some(&state)).await.expect_error("MUTABLE_IDENTITY");

    let unknown = team.config(&config(&json!({"name": "?"}))).unwrap();
    let plan = team.plan(&unknown, Some(&state)).await.expect_some();
    team.apply(&plan, &renamed).await.expect_error("MUTABLE_IDENTITY");

    assert_eq!(*remote.lock(), "red");
}

#[tokio::test]
async fn other_updates_and_replacements_are_quiet() {
    let (host, state, _) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    for (written, action) in
        [(json!({"name": "red", "note": "a"}), Update), (json!({"name": "blue", "zone": "a"}), Replace)]
    {
        let step = team.converge_json(&written, Some(&state)).await;
        assert!(step.report.diagnostics.is_empty());
        assert_eq!(step.expect_some().action, action);
    }
}

#[tokio::test]
async fn host_without_identities_can_rename() {
    let (host, state, _) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let state = ResourceState { identity: None, ..state };
    let renamed = team.config_json(&json!({"name": "blue"})).unwrap();
    assert_eq!(team.plan(&renamed, Some(&state)).await.expect_some().action, Update);
}

#[tokio::test]
async fn mutable_identity_follows_renames() {
    let (host, state, remote) = create_red_team::<true>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let renamed = team.converge_json(&json!({"name": "blue"}), Some(&state)).await.expect_some();
    assert_eq!(slug(&renamed.state), "acme/blue");

    *remote.lock() = "green".to_owned();
    let refreshed = team.refresh(&renamed.state).await;
    assert!(refreshed.report.diagnostics.is_empty());
    assert_eq!(slug(&refreshed.expect_some()), "acme/green");
}

#[tokio::test]
async fn first_read_fixes_an_imported_identity() {
    let (host, state, _) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let step = team.import("1").await;
    assert!(step.report.diagnostics.is_empty());

    let imported = step.expect_some();
    assert_eq!(imported, state);
    team.converge_json(&json!({"name": "blue"}), Some(&imported)).await.expect_error("MUTABLE_IDENTITY");
}

#[tokio::test]
async fn update_reverts_a_remote_rename() {
    let (host, state, remote) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    *remote.lock() = "blue".to_owned();
    let step = team.refresh(&state).await;
    assert_eq!(step.report.diagnostics.len(), 1);

    let drifted = step.expect_some();
    assert_eq!(slug(&drifted), "acme/blue");

    let reverted = team.converge_json(&json!({"name": "red"}), Some(&drifted)).await.expect_some();
    assert_eq!(reverted.state, state);
}

#[tokio::test]
async fn drift_allows_only_former_names() {
    let (host, mut state, remote) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    for name in ["blue", "green"] {
        *remote.lock() = name.to_owned();
        state = team.refresh(&state).await.expect_some();
    }

    for former in ["red", "blue"] {
        let reverted = team.config_json(&json!({"name": former})).unwrap();
        assert_eq!(team.plan(&reverted, Some(&state)).await.expect_some().action, Update);
    }

    team.converge_json(&json!({"name": "pink"}), Some(&state)).await.expect_error("cannot change");
    assert_eq!(*remote.lock(), "green");
}

#[tokio::test]
async fn reverts_drift_without_a_stored_identity() {
    let (host, state, remote) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    *remote.lock() = "blue".to_owned();
    let step = team.refresh(&ResourceState { identity: None, ..state }).await;
    assert!(step.report.diagnostics.is_empty());

    let reverted = team.converge_json(&json!({"name": "red"}), Some(&step.expect_some())).await.expect_some();
    assert_eq!(slug(&reverted.state), "acme/red");
}

#[tokio::test]
async fn completed_identity_stays_fixed() {
    let (host, state, _) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let incomplete = ResourceState { value: state.value.with_attribute("zone", Value::string("a")), ..state };
    let step = team.refresh(&incomplete).await;
    assert!(step.report.diagnostics.is_empty());

    let completed = step.expect_some();
    team.converge_json(&json!({"name": "blue", "zone": "a"}), Some(&completed)).await.expect_error("cannot change");
}

#[tokio::test]
async fn failed_create_has_a_fixed_identity() {
    let (host, ..) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let step = team.converge_json(&json!({"name": "red", "note": "fail"}), None).await;
    let unfinished = ResourceState { tainted: false, ..step.expect_error("rejected").unwrap().state };
    assert_eq!(slug(&unfinished), "acme/red");

    team.converge_json(&json!({"name": "blue"}), Some(&unfinished)).await.expect_error("cannot change");
    team.converge_json(&json!({"name": "red"}), Some(&unfinished)).await.expect_some();
}

/// After a rename, 0.6.0 stored the new name with the old identity.
#[tokio::test]
async fn recovers_from_an_outdated_identity() {
    let (host, state, remote) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    *remote.lock() = "blue".to_owned();
    let stuck = ResourceState { value: state.value.with_attribute("name", Value::string("blue")), ..state };
    let refreshed = team.refresh(&stuck).await.expect_some();

    let edited = team.config_json(&json!({"name": "blue", "note": "a"})).unwrap();
    assert_eq!(team.plan(&edited, Some(&stuck)).await.report.diagnostics.len(), 1);
    assert!(team.plan(&edited, Some(&refreshed)).await.report.diagnostics.is_empty());

    for prior in [&stuck, &refreshed] {
        for (name, note, action) in [("blue", None, NoOp), ("blue", Some("a"), Update), ("red", None, Update)] {
            *remote.lock() = "blue".to_owned();

            let converged = team.converge_json(&json!({"name": name, "note": note}), Some(prior)).await.expect_some();
            assert_eq!(converged.action, action);
            assert_eq!(slug(&converged.state), format!("acme/{name}"));
        }

        team.destroy(prior).await.expect_none();
    }
}

#[tokio::test]
async fn stores_an_unplanned_identity() {
    let (host, state, _) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let step = team.converge_json(&json!({"name": "red", "note": "transfer"}), Some(&state)).await;
    let stored = step.expect_error("MUTABLE_IDENTITY").unwrap().state;
    assert_eq!(slug(&stored), "other/red");
}

#[tokio::test]
async fn broken_identity_blocks_no_refresh() {
    let (host, state, remote) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    *remote.lock() = "panic".to_owned();
    let refreshed = team.refresh(&ResourceState { identity: None, ..state }).await.expect_some();

    // Terraform plans the configuration before it plans a destroy.
    let written = team.config_json(&json!({"name": "panic"})).unwrap();
    assert_eq!(team.plan(&written, Some(&refreshed)).await.expect_some().action, NoOp);
}

#[tokio::test]
async fn read_replaces_an_identity_without_an_upgrade() {
    let (host, state, _) = create_red_team::<false>().await;
    let team = host.resource("test_thing", "one").unwrap();

    let mut stored = team.store(&state).unwrap();
    stored.identity = Some(json!({"name": "red"}));
    stored.identity_schema_version = 0;

    let loaded = team.load(&stored).await.expect_some();
    assert_eq!(team.refresh(&loaded).await.expect_some(), state);
}
