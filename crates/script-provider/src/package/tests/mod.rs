//! Typed packages driven as Terraform core drives them, with real scripts in Deno. The host holds every answer to core's rules.

mod accounts;
mod component_kinds;
mod configuration;
mod contents;
mod defaults;
mod deprecations;
mod editions;
mod field_names;
mod incomplete_reads;
mod kept_values;
mod keyword_table;
mod keywords;
mod library_validation;
mod lifecycle;
mod move_state;
mod names;
mod optional_methods;
mod planning;
mod recovery;
mod redaction;
mod renames;
mod resets;
mod rest_promises;
mod shared_cases;
mod state_upgrade;
mod timeouts;

use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::{Diagnostics, Provider, Severity};
use denobridge_framework::host::{Host, HostOptions, Plan, ResourceHost, ResourceState};
use serde_json::{Value as Json, json};

use super::{PackageScript, ProviderError, ScriptPackage, provider};
use crate::client::ownership::FixedState;
use crate::generic::{GenericOptions, Runtime};
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_test_support::deno;

/// A package with one script that plays what a test wants.
struct PackageFixture {
    dir: tempfile::TempDir,
    host: Host,
}

pub(super) fn package(scripts: Vec<PackageScript>) -> ScriptPackage {
    ScriptPackage {
        name: "infra".to_owned(),
        version: "1.0.0".to_owned(),
        description: None,
        config: None,
        config_file: Some("/dev/null".to_owned()),
        scripts,
    }
}

pub(super) fn script(file: &str, location: &str, requested: &[String], description: Json) -> PackageScript {
    PackageScript {
        file: file.to_owned(),
        location: location.to_owned(),
        description: serde_json::from_value(description).unwrap(),
        asks: requested.to_vec(),
    }
}

pub(super) fn build_provider(package: &ScriptPackage) -> Result<Arc<dyn Provider>, ProviderError> {
    let runtime = Runtime::with_watcher(Watcher::new(WatcherProgram::None));
    provider(package, GenericOptions { runtime, deno: Some(deno()) })
}

impl PackageFixture {
    /// The script says that of itself, and everything that it asks for is granted.
    async fn new(description: Json) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let requested = Self::requested_permissions(&dir);
        let package = Self::package(&dir, &requested, description);
        Self::with_package(dir, &package, &json!({ "permissions": { "all": true } })).await
    }

    /// Like [`Self::new`], in a run that adopts the existing objects of `types`.
    async fn adopting(description: Json, types: &str) -> Self {
        Self::with_state(description, types, FixedState::new(Ok(Vec::new()))).await
    }

    /// Like [`Self::adopting`], under a host that has `state`.
    async fn with_state(description: Json, types: &str, state: Arc<FixedState>) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let package = Self::package(&dir, &Self::requested_permissions(&dir), description);

        let runtime =
            Runtime::with_watcher(Watcher::new(WatcherProgram::None)).with_adopted_types(types).with_host_state(state);
        let provider = provider(&package, GenericOptions { runtime, deno: Some(deno()) }).unwrap();
        let fixture = Self::with_provider(dir, provider).await;

        assert!(!fixture.configure(&json!({ "permissions": { "all": true } })).await.has_errors());
        fixture
    }

    fn requested_permissions(dir: &tempfile::TempDir) -> Vec<String> {
        let dir = dir.path().to_str().unwrap();
        vec![format!("read={dir}"), format!("write={dir}")]
    }

    fn package(dir: &tempfile::TempDir, requested: &[String], description: Json) -> ScriptPackage {
        let path = dir.path().join("played.ts");
        package(vec![script("bucket.ts", path.to_str().unwrap(), requested, description)])
    }

    async fn with_package(dir: tempfile::TempDir, package: &ScriptPackage, config: &Json) -> Self {
        let fixture = Self::unconfigured(dir, package).await;
        let diagnostics = fixture.configure(config).await;
        assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
        fixture
    }

    async fn unconfigured(dir: tempfile::TempDir, package: &ScriptPackage) -> Self {
        Self::with_provider(dir, build_provider(package).unwrap()).await
    }

    async fn with_provider(dir: tempfile::TempDir, provider: Arc<dyn Provider>) -> Self {
        std::fs::write(dir.path().join("played.ts"), include_str!("../../generic/tests/testdata/played.ts")).unwrap();
        let host = Host::start(provider, HostOptions::default()).await.unwrap();
        Self { dir, host }
    }

    async fn configure(&self, config: &Json) -> Diagnostics {
        let mut config = config.clone();
        config["deno"]["deno_binary_path"] = json!(deno());
        self.host.configure(&value(&config)).await.report.diagnostics
    }

    fn resource(&self) -> ResourceHost<'_> {
        self.host.resource("infra_bucket", "r").unwrap()
    }

    fn script_path(&self) -> PathBuf {
        self.dir.path().join("played.ts")
    }

    /// What the script answers from now on.
    fn set_responses(&self, responses: &Json) {
        std::fs::write(self.dir.path().join("answers.json"), responses.to_string()).unwrap();
    }

    /// The calls since the last time, as "method params".
    fn take_calls(&self) -> Vec<String> {
        let file = self.dir.path().join("calls.jsonl");
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        let _ = std::fs::remove_file(file);
        let calls = text.lines().map(|line| serde_json::from_str::<Json>(line).unwrap());
        calls.map(|call| format!("{} {}", call["method"].as_str().unwrap(), call["params"])).collect()
    }

    fn config(&self, given: &Json) -> Value {
        self.resource().config(&value(given)).unwrap_or_else(|problems| panic!("{problems:#?}"))
    }

    async fn plan(&self, config: &Value, prior: Option<&ResourceState>) -> (Option<Plan>, Diagnostics) {
        let step = self.resource().plan(config, prior).await;
        (step.value, step.report.diagnostics)
    }

    async fn plan_ok(&self, config: &Value, prior: Option<&ResourceState>) -> Plan {
        let (plan, diagnostics) = self.plan(config, prior).await;
        assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
        plan.unwrap()
    }

    /// Plans and applies.
    async fn apply(&self, config: &Value, prior: Option<&ResourceState>) -> (Option<ResourceState>, Diagnostics) {
        let plan = self.plan_ok(config, prior).await;
        let step = self.resource().apply(&plan, config).await;
        (step.value, step.report.diagnostics)
    }

    async fn apply_ok(&self, given: &Json, prior: Option<&ResourceState>) -> ResourceState {
        let (state, diagnostics) = self.apply(&self.config(given), prior).await;
        assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
        state.unwrap()
    }

    async fn refresh(&self, state: &ResourceState) -> (Option<ResourceState>, Diagnostics) {
        let step = self.resource().refresh(state).await;
        (step.value, step.report.diagnostics)
    }

    /// Diagnostics as text that is the same on every machine.
    fn render_diagnostics(&self, diagnostics: &Diagnostics) -> String {
        let text = diagnostics.iter().map(|diagnostic| {
            let severity = match diagnostic.severity {
                Severity::Error => "error",
                Severity::Warning => "warning",
            };
            format!("{severity} at [{}]: {}\n{}", diagnostic.attribute, diagnostic.summary, diagnostic.detail)
        });
        text.collect::<Vec<_>>().join("\n---\n").replace(self.dir.path().to_str().unwrap(), "FOLDER")
    }
}

/// A value as a user writes it: objects and tuples.
fn value(json: &Json) -> Value {
    match json {
        Json::Array(items) => Value::tuple(items.iter().map(value)),
        Json::Object(fields) => Value::object(fields.iter().map(|(name, item)| (name.as_str(), value(item)))),
        Json::String(text) => Value::string(text),
        Json::Bool(value) => Value::bool(*value),
        Json::Null => Value::null(Type::Dynamic),
        Json::Number(number) => Value::number(number.to_string().parse::<denobridge_core::cty::Number>().unwrap()),
    }
}

/// A state as JSON; attributes that are null are left out.
fn state_json(state: &ResourceState) -> Json {
    let entries = state.value.as_entries().unwrap().iter().filter(|(_, value)| !value.is_null());
    entries.map(|(name, value)| (name.to_string(), crate::client::values::to_json(value))).collect()
}
