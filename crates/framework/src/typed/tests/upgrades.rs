//! Identities, older versions, and objects of other resources.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use serde_json::json;

use crate::erased::MoveSource;
use crate::host::{Host, HostOptions, MoveOrigin, ResourceState, StoredState};
use crate::prelude::*;

#[derive(Model)]
struct Disk {
    #[tf(computed, keep)]
    id: Tf<String>,
    #[tf(required, replace)]
    region: Tf<String>,
    #[tf(required)]
    sizes: Tf<Vec<i64>>,
}

#[derive(Model)]
struct DiskIdentity {
    #[tf(required)]
    id: Tf<String>,
    region: Tf<String>,
}

/// Version 0: one size, as text.
#[derive(Model)]
struct DiskV0 {
    #[tf(computed)]
    id: Tf<String>,
    region: Option<String>,
    size: Option<String>,
}

/// Version 1: one size.
#[derive(Model)]
struct DiskV1 {
    #[tf(computed)]
    id: Tf<String>,
    region: Option<String>,
    size: Option<i64>,
}

struct DiskResource;

fn upgrade_v0(old: DiskV0) -> Result<DiskV1, Failure> {
    let size = old.size.map(|size| size.parse()).transpose()?;
    Ok(DiskV1 { id: old.id, region: old.region, size })
}

fn upgrade_v1(old: DiskV1) -> Disk {
    Disk { id: old.id, region: old.region.into(), sizes: old.size.map(|size| vec![size]).into() }
}

#[resource]
impl Resource for DiskResource {
    type Model = Disk;
    type Identity = DiskIdentity;

    const VERSION: i64 = 2;
    const IDENTITY_VERSION: i64 = 1;

    fn upgrades(&self) -> Upgrades {
        Upgrades::default().step(0, upgrade_v0).step(1, |old| Ok(upgrade_v1(old)))
    }

    fn moves(&self) -> Moves<Disk> {
        Moves::default().from_model(MoveSource::of_type("old_disk"), |old| Ok(upgrade_v1(old)))
    }

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Disk> {
        Ok(Disk { id: "d-1".into(), ..request.plan })
    }

    async fn read(&self, context: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Disk>, Failure> {
        // What was imported knows its identity and no more.
        let region = if request.state.region.is_null() { "eu".into() } else { request.state.region };
        let known = context.identity().and_then(|identity| identity.attribute("id")).cloned();
        if request.state.id.known().is_some_and(|id| id == "told") && known != Some(Value::string("told")) {
            return Err(Failure::new("No identity", "The context does not know it."));
        }
        let sizes = if request.state.sizes.is_null() { vec![1].into() } else { request.state.sizes };
        Ok(Some(Disk { region, sizes, ..request.state }))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }
}

async fn start_disk_host() -> Host {
    let provider = ProviderBuilder::new("test").add_resource("test_disk", DiskResource).build().unwrap();
    Host::start(Arc::new(provider), HostOptions::default()).await.unwrap()
}

fn disk_value(id: &str, sizes: &[i64]) -> Value {
    let disk = Disk { id: id.into(), region: "eu".into(), sizes: sizes.to_vec().into() };
    disk.to_value()
}

#[tokio::test]
async fn imports_by_identity() {
    let host = start_disk_host().await;
    let disks = host.resource("test_disk", "one").unwrap();
    let schema = disks.identity_schema().unwrap();
    let needed: Vec<bool> = schema.attributes.iter().map(|attribute| attribute.required_for_import).collect();
    assert_eq!((schema.version, needed), (1, vec![true, false]));
    let identity = Value::object([("id", Value::string("d-7")), ("region", Value::string("eu"))]);
    let imported = disks.import_by_identity(&identity).await.expect_some();
    assert_eq!(imported.value, disk_value("d-7", &[1]));
    assert_eq!(imported.identity, Some(identity));
    disks.import_by_identity(&Value::object([("region", Value::string("eu"))])).await.expect_error("\"id\"");
}

#[tokio::test]
async fn context_includes_identity() {
    let host = start_disk_host().await;
    let disks = host.resource("test_disk", "one").unwrap();
    let config = Value::object([
        ("region", Value::string("eu")),
        ("sizes", disk_value("", &[1]).attribute("sizes").unwrap().clone()),
    ]);
    let mut state = disks.converge(&config, None).await.expect_some().state;
    state.value = state.value.with_attribute("id", Value::string("told"));
    state.identity = Some(Value::object([("id", Value::string("told")), ("region", Value::string("eu"))]));
    assert_eq!(disks.refresh(&state).await.expect_some().identity, state.identity);
}

#[tokio::test]
async fn chains_state_upgrades() {
    let host = start_disk_host().await;
    let disks = host.resource("test_disk", "one").unwrap();
    let config = Value::object([
        ("region", Value::string("eu")),
        ("sizes", disk_value("", &[1]).attribute("sizes").unwrap().clone()),
    ]);
    let state = disks.converge(&config, None).await.expect_some().state;
    let mut stored = disks.store(&state).unwrap();
    stored.schema_version = 0;
    stored.attributes = json!({ "id": "d-1", "region": "eu", "size": "12", "gone": true });
    assert_eq!(disks.load(&stored).await.expect_some().value, disk_value("d-1", &[12]));
    stored.schema_version = 1;
    stored.attributes = json!({ "id": "d-1", "region": "eu", "size": 13 });
    assert_eq!(disks.load(&stored).await.expect_some().value, disk_value("d-1", &[13]));
    stored.schema_version = 0;
    stored.attributes = json!({ "id": "d-1", "region": "eu", "size": "big" });
    disks.load(&stored).await.expect_error("invalid digit");
    stored.attributes = json!({ "id": "d-1", "region": "eu", "size": ["big"] });
    disks.load(&stored).await.expect_error("Failed to read state with schema version 0");
}

#[tokio::test]
async fn moves_state_from_another_type() {
    let host = start_disk_host().await;
    let disks = host.resource("test_disk", "one").unwrap();
    let source = MoveOrigin {
        provider_address: "registry.terraform.io/acme/old".to_owned(),
        type_name: "old_disk".to_owned(),
        attributes: json!({ "id": "d-3", "region": "eu", "size": 5 }),
        ..MoveOrigin::default()
    };
    let moved = disks.move_from(&source).await.expect_some();
    assert_eq!(moved.value, disk_value("d-3", &[5]));
    let other = MoveOrigin { type_name: "other".to_owned(), ..source };
    disks.move_from(&other).await.expect_error("test_disk does not support moves from other");
}

#[tokio::test]
async fn default_identity_upgrade_matches_by_name() {
    let host = start_disk_host().await;
    let disks = host.resource("test_disk", "one").unwrap();
    let mut stored = StoredState {
        type_name: "test_disk".to_owned(),
        schema_version: 2,
        attributes: json!({ "id": "d-1", "region": "eu", "sizes": [1] }),
        private: String::new(),
        identity: Some(json!({ "id": "d-1", "gone": true })),
        identity_schema_version: 0,
        tainted: false,
    };
    let identity = Value::object([("id", Value::string("d-1")), ("region", Value::null(Type::String))]);
    assert_eq!(disks.load(&stored).await.expect_some().identity, Some(identity));
    stored.identity = Some(json!({ "id": ["d-1"] }));
    let step = disks.load(&stored).await;
    assert!(
        step.report.diagnostics.iter().any(|warning| warning.detail.contains("Unable to upgrade resource identity"))
    );
    assert_eq!(step.expect_some().identity, None);
}

/// Writes configurations and upgrades identities by code of its own.
struct LabelResource;

#[derive(Model)]
struct Label {
    #[tf(required)]
    text: Tf<String>,
    colour: Tf<String>,
    #[tf(computed)]
    id: Tf<String>,
}

#[derive(Model)]
struct LabelIdentity {
    #[tf(required)]
    id: Tf<String>,
}

#[resource]
impl Resource for LabelResource {
    type Model = Label;
    type Identity = LabelIdentity;

    const VERSION: i64 = 1;
    const IDENTITY_VERSION: i64 = 3;

    async fn create(&self, _: &Context, request: CreateRequest<'_, Self>) -> Outcome<Label> {
        Ok(Label { id: "l-1".into(), ..request.plan })
    }

    async fn read(&self, _: &Context, request: ReadRequest<'_, Self>) -> Result<Option<Label>, Failure> {
        Ok(Some(request.state))
    }

    async fn delete(&self, _: &Context, _: DeleteRequest<'_, Self>) -> Result<(), Failure> {
        Ok(())
    }

    async fn upgrade_identity(
        &self,
        _: &Context,
        version: i64,
        identity: serde_json::Value,
    ) -> Result<LabelIdentity, Failure> {
        let number = identity["number"].as_i64().ok_or_else(|| Failure::new("No number", "It has no number."))?;
        Ok(LabelIdentity { id: format!("l-{number} of version {version}").into() })
    }

    async fn generate_config(&self, _: &Context, state: Label) -> Result<Label, Failure> {
        match state.text.require()?.as_str() {
            "secret" => Err(Failure::new("Not to be written", "It is a secret.")),
            // White is what a label is without a colour.
            _ if state.colour.known().is_some_and(|colour| colour == "white") => {
                Ok(Label { colour: Tf::Null, id: Tf::Null, ..state })
            }
            _ => Ok(Label { id: Tf::Null, ..state }),
        }
    }
}

async fn start_label_host() -> Host {
    let provider = ProviderBuilder::new("test").add_resource("test_label", LabelResource).build().unwrap();
    Host::start(Arc::new(provider), HostOptions::default()).await.unwrap()
}

fn label_state(text: &str, colour: Option<&str>) -> ResourceState {
    let label = Label { text: text.into(), colour: colour.map(str::to_owned).into(), id: "l-1".into() };
    ResourceState { value: label.to_value(), private: bytes::Bytes::new(), identity: None, tainted: false }
}

#[tokio::test]
async fn uses_custom_config_generation() {
    let host = start_label_host().await;
    let labels = host.resource("test_label", "one").unwrap();
    let written = |config: &Value| (config.attribute("colour").cloned(), config.attribute("id").cloned());
    let null = || Some(Value::null(Type::String));
    let white = labels.generate_config(&label_state("a", Some("white"))).await.expect_some();
    assert_eq!(written(&white), (null(), null()));
    let red = labels.generate_config(&label_state("a", Some("red"))).await.expect_some();
    assert_eq!(written(&red), (Some(Value::string("red")), null()));
    assert_eq!(labels.generate_config(&label_state("secret", None)).await.expect_error("It is a secret."), None);

    // Without `generate_config`, Terraform generates the configuration.
    let host = self::start_disk_host().await;
    let disks = host.resource("test_disk", "one").unwrap();
    let state = ResourceState { value: disk_value("d-1", &[1]), ..label_state("", None) };
    disks.generate_config(&state).await.expect_error("does not support GenerateResourceConfig");
}

#[tokio::test]
async fn uses_custom_identity_upgrade() {
    let host = start_label_host().await;
    let labels = host.resource("test_label", "one").unwrap();
    let mut stored = labels.store(&label_state("a", None)).unwrap();
    stored.identity = Some(json!({ "number": 7 }));
    stored.identity_schema_version = 2;
    let identity = Value::object([("id", Value::string("l-7 of version 2"))]);
    assert_eq!(labels.load(&stored).await.expect_some().identity, Some(identity));
    stored.identity = Some(json!({ "id": "l-7" }));
    let step = labels.load(&stored).await;
    assert!(step.report.diagnostics.iter().any(|warning| warning.detail.contains("It has no number.")));
    assert_eq!(step.expect_some().identity, None);
}

#[tokio::test]
async fn default_state_upgrade_matches_by_name() {
    let host = start_label_host().await;
    let labels = host.resource("test_label", "one").unwrap();
    let mut stored = labels.store(&label_state("a", None)).unwrap();
    stored.schema_version = 0;
    stored.attributes = json!({ "text": "a", "id": "l-1", "gone": [1] });
    assert_eq!(labels.load(&stored).await.expect_some().value, label_state("a", None).value);
    stored.attributes = json!({ "text": ["a"] });
    labels.load(&stored).await.expect_error("is incompatible with version 1");
}
