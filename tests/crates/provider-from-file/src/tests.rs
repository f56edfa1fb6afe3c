use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value, json};
use denobridge_core::provider::*;
use denobridge_core::{Call, DynamicValue, Provider};
use serde_json::{Value as Json, json};

use crate::cloud::FakeCloud;
use crate::{parse_provider_file, provider_from_spec};

/// The project's folder.
fn project_root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

fn provider_from_json(text: &str, cloud: FakeCloud) -> anyhow::Result<impl Provider + use<>> {
    provider_from_spec("x", parse_provider_file(text)?, Arc::new(cloud))
}

#[test]
fn documented_example_loads() {
    let page = std::fs::read_to_string(project_root().join("tests/providers/README.md")).unwrap();
    let (_, rest) = page.split_once("```json\n").unwrap();
    let (example, _) = rest.split_once("```").unwrap();
    provider_from_json(example, FakeCloud::default()).unwrap();
}

#[test]
fn regression_provider_files_load() {
    let mut seen = 0;
    for dir in std::fs::read_dir(project_root().join("tests/reports")).unwrap().flatten() {
        let Ok(files) = std::fs::read_dir(dir.path()) else { continue };
        for file in files.flatten().map(|file| file.path()) {
            let name = file.file_name().unwrap().to_string_lossy().into_owned();
            if !name.starts_with("provider") || !name.ends_with(".json") {
                continue;
            }
            let text = std::fs::read_to_string(&file).unwrap();
            if let Err(error) = provider_from_json(&text, FakeCloud::default()) {
                panic!("{}: {error:#}", file.display());
            }
            seen += 1;
        }
    }
    assert!(seen > 0);
}

#[test]
fn reports_invalid_fields_with_location() {
    let problem = |text: &str| format!("{:#}", provider_from_json(text, FakeCloud::default()).err().unwrap());
    let wrong = "{\n  \"resources\": {\"x_a\": {\"schema\": {\"attributes\": {\"a\": {\"typ\": \"string\"}}}}}\n}";
    assert!(problem(wrong).starts_with("unknown field `typ`, expected one of `type`, "), "{}", problem(wrong));
    assert!(problem(wrong).contains("at line 2 column 61"), "{}", problem(wrong));
    let wrong = r#"{"resources": {"x_a": {"schema": {"attributes": {"a": {"type": "strin"}}}}}}"#;
    assert_eq!(
        problem(wrong),
        "x_a: attribute a: \"strin\" is no type: invalid type: unknown primitive type \"strin\""
    );
    let wrong = r#"{"resources": {"x_a": {"schema": {"attributes": {"a": {"type": "string", "value": "null"}}}}}}"#;
    assert_eq!(problem(wrong), "x_a: attribute a: it has a `value`, so it must be `computed`");
}

/// A host of one resource, `x_a`.
struct TestHost<P> {
    provider: P,
    ty: Type,
}

impl<P: Provider> TestHost<P> {
    async fn new(provider: P) -> Self {
        let response = provider.get_provider_schema(&Call::new(), Default::default()).await.unwrap();
        Self { ty: response.schema.resources["x_a"].implied_type(), provider }
    }

    fn encode(&self, json: &Json) -> DynamicValue {
        json::from_json(json, &self.ty).unwrap().into()
    }

    async fn plan(&self, prior: &Json, config: &Json, proposed: &Json) -> PlanResourceChangeResponse {
        let request = PlanResourceChangeRequest {
            type_name: "x_a".into(),
            prior_state: self.encode(prior),
            proposed_new_state: self.encode(proposed),
            config: self.encode(config),
            ..Default::default()
        };
        self.provider.plan_resource_change(&Call::new(), request).await.unwrap()
    }

    async fn apply(&self, prior: &Json, config: &Json, planned: DynamicValue) -> ApplyResourceChangeResponse {
        let request = ApplyResourceChangeRequest {
            type_name: "x_a".into(),
            prior_state: self.encode(prior),
            planned_state: planned,
            config: self.encode(config),
            ..Default::default()
        };
        self.provider.apply_resource_change(&Call::new(), request).await.unwrap()
    }

    fn decode(&self, value: &DynamicValue) -> Json {
        json::to_json(&value.decode(&self.ty).unwrap(), &self.ty).unwrap()
    }
}

const PROVIDER_JSON: &str = r#"{"resources": {"x_a": {"schema": {"attributes": {
    "id": {"type": "string", "computed": true, "keep": true, "value": {"text": "a-{name}"}},
    "name": {"type": "string", "required": true, "replace": true},
    "known": {"type": "string", "computed": true, "planned": true, "value": {"copy": "name"}},
    "calls": {"type": "number", "computed": true, "value": {"counter": "{name}"}}},
    "blocks": {"disk": {"nesting": "set", "schema": {"attributes": {
        "a": {"type": "string"}, "made": {"type": "string", "computed": true, "value": {"text": "{a}/{name}"}}}}}}},
    "read": [{"when": {"file": "drift"}, "set": {"calls": {"constant": 40}}}],
    "create": [{"when": {"attributes": {"name": "half"}},
                "diagnostics": [{"severity": "error", "summary": "Half", "path": [{"attribute": "name"}]}]}]}}}"#;

#[tokio::test]
async fn stores_objects_in_cloud() {
    let dir = tempfile::tempdir().unwrap();
    let host = TestHost::new(provider_from_json(PROVIDER_JSON, FakeCloud::new(Some(dir.path().into()))).unwrap()).await;
    let config = json!({"name": "n", "disk": [{"a": "1"}]});
    let planned = host.plan(&Json::Null, &config, &config).await.planned_state;
    let plan = planned.decode(&host.ty).unwrap();
    assert_eq!(plan.attribute("known"), Some(&Value::string("n")));
    assert!(!plan.attribute("id").unwrap().is_known());
    let created = host.apply(&Json::Null, &config, planned.clone()).await;
    let state = json!({"calls": 1, "disk": [{"a": "1", "made": "1/n"}], "id": "a-n", "known": "n", "name": "n"});
    assert_eq!(host.decode(&created.new_state), state);
    // Creating a duplicate key fails.
    let again = host.apply(&Json::Null, &config, planned).await;
    assert_eq!(again.diagnostics.errors().next().unwrap().summary, "The object exists already");

    std::fs::write(dir.path().join("drift"), "").unwrap();
    let read = |state: DynamicValue| async {
        let request = ReadResourceRequest { type_name: "x_a".into(), current_state: state, ..Default::default() };
        host.provider.read_resource(&Call::new(), request).await.unwrap().new_state
    };
    assert_eq!(host.decode(&read(created.new_state.clone()).await)["calls"], 40);
    let import = ImportResourceStateRequest { type_name: "x_a".into(), id: "a-n".into(), ..Default::default() };
    let imported = host.provider.import_resource_state(&Call::new(), import).await.unwrap();
    assert_eq!(host.decode(&imported.imported_resources[0].state), state);

    let gone = host.apply(&state, &Json::Null, DynamicValue::Absent).await;
    assert!(gone.new_state.is_null() && gone.diagnostics.is_empty());
    assert!(read(created.new_state).await.is_null());
}

#[tokio::test]
async fn failed_create_can_leave_object() {
    let host = TestHost::new(provider_from_json(PROVIDER_JSON, FakeCloud::default()).unwrap()).await;
    let config = json!({"name": "half", "disk": []});
    let planned = host.plan(&Json::Null, &config, &config).await.planned_state;
    let created = host.apply(&Json::Null, &config, planned).await;
    let error = created.diagnostics.errors().next().unwrap();
    assert_eq!((error.summary.as_str(), error.attribute.to_string()), ("Half", "name".to_owned()));
    assert_eq!(host.decode(&created.new_state)["id"], "a-half");
}

#[tokio::test]
async fn upgrade_rejects_unexpected_state() {
    let text = r#"{"resources": {"x_a": {"version": 1, "schema": {"attributes": {"new": {"type": "string"}}},
        "upgrades": {"0": {"expect": {"old": "v"}, "rename": {"old": "new"}}}}}}"#;
    let host = TestHost::new(provider_from_json(text, FakeCloud::default()).unwrap()).await;
    let upgrade = |stored: &'static [u8]| {
        let raw_state = RawState { json: stored.into(), ..Default::default() };
        let request = UpgradeResourceStateRequest { type_name: "x_a".into(), version: 0, raw_state };
        let provider = &host.provider;
        async move { provider.upgrade_resource_state(&Call::new(), request).await.unwrap() }
    };
    let upgraded = upgrade(br#"{"old":"v"}"#).await;
    assert_eq!(host.decode(&upgraded.upgraded_state), json!({"new": "v"}));
    let refused = upgrade(br#"{"old":"w"}"#).await;
    let error = refused.diagnostics.errors().next().unwrap();
    assert_eq!(error.detail, "Version 0 wrote {\"old\":\"v\"}, but {\"old\":\"w\"} was sent.");
}
