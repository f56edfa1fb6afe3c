//! The embedded provider driven as Terraform core drives it, with real scripts in Deno. The host holds every answer to core's
//! rules, so a test here also fails when an answer is one that core would refuse.

pub(crate) mod captured_log;
mod components;
mod diagnostics;
mod example;
mod keys;
mod lifecycle;
mod optional_methods;
mod planning;
mod recovery;
mod redaction;
mod reported_id;
mod responses;
mod settings;
mod unknown_settings;
mod write_only;

use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::Layered;
use denobridge_core::provider::reencode::Reencode;
use denobridge_core::{Diagnostics, Provider, Severity};
use denobridge_framework::host::{Host, HostOptions, Plan, ResourceHost, ResourceState};
use serde_json::{Value as Json, json};

use super::{ACTION, DATA_SOURCE, EPHEMERAL_RESOURCE, FUNCTION, GenericOptions, RESOURCE, Runtime, provider};
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_test_support::deno;

/// A provider with one script that plays what a test wants.
struct ProviderFixture {
    dir: tempfile::TempDir,
    host: Host,
}

impl ProviderFixture {
    async fn new() -> Self {
        Self::with_config(&json!({})).await
    }

    /// With more of the provider's configuration than where Deno is.
    async fn with_config(config: &Json) -> Self {
        Self::with_host(start_host(HostOptions::default()).await, config).await
    }

    /// With every value encoded and decoded again on its way, as it is between processes.
    async fn with_reencoding() -> Self {
        let provider = Arc::new(Layered(Reencode::new(generic_provider())));
        Self::with_host(Host::start(provider, HostOptions::default()).await.unwrap(), &json!({})).await
    }

    async fn with_host(host: Host, config: &Json) -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("played.ts"), include_str!("testdata/played.ts")).unwrap();
        let mut config = config.clone();
        config["deno_binary_path"] = json!(deno());
        let step = host.configure(&value(&config)).await;
        assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
        Self { dir, host }
    }

    fn resource(&self) -> ResourceHost<'_> {
        self.host.resource(RESOURCE, "r").unwrap()
    }

    fn script_path(&self) -> PathBuf {
        self.dir.path().join("played.ts")
    }

    /// What the script answers from now on.
    fn set_responses(&self, responses: &Json) {
        std::fs::write(self.dir.path().join("answers.json"), responses.to_string()).unwrap();
    }

    /// The calls since the last time, with the process that each was made to.
    fn take_raw_calls(&self) -> Vec<Json> {
        let file = self.dir.path().join("calls.jsonl");
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        let _ = std::fs::remove_file(file);
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// The calls since the last time, as "method params".
    fn take_calls(&self) -> Vec<String> {
        let calls = self.take_raw_calls().into_iter();
        calls.map(|call| format!("{} {}", call["method"].as_str().unwrap(), call["params"])).collect()
    }

    /// The methods called since the last time.
    fn take_methods(&self) -> Vec<String> {
        self.take_calls().iter().map(|call| call.split(' ').next().unwrap().to_owned()).collect()
    }

    /// A configuration of the resource: this script, allowed to do what it needs, and `more`.
    fn config(&self, more: &[(&str, Value)]) -> Value {
        self.resource().config(&self.raw_config(more)).unwrap()
    }

    /// The same as a user writes it, for any kind of component.
    fn raw_config(&self, more: &[(&str, Value)]) -> Value {
        let dir = self.dir.path().to_str().unwrap();
        let allow = [format!("read={dir}"), format!("write={dir}")];
        let permissions = value(&json!({ "allow": allow }));
        let path = Value::string(self.script_path().to_str().unwrap());
        let config = Value::object([("path", path), ("permissions", permissions)]);
        more.iter().fold(config, |config, (name, value)| config.with_attribute(*name, value.clone()))
    }

    fn config_with_props(&self, props: &Json) -> Value {
        self.config(&[("props", value(props))])
    }

    async fn plan(&self, config: &Value, prior: Option<&ResourceState>) -> (Option<Plan>, Diagnostics) {
        let step = self.resource().plan(config, prior).await;
        (step.value, step.report.diagnostics)
    }

    async fn plan_ok(&self, config: &Value, prior: Option<&ResourceState>) -> Plan {
        let (plan, diagnostics) = self.plan(config, prior).await;
        plan.unwrap_or_else(|| panic!("{diagnostics:#?}"))
    }

    /// Plans and applies.
    async fn apply(&self, config: &Value, prior: Option<&ResourceState>) -> (Option<ResourceState>, Diagnostics) {
        let plan = self.plan_ok(config, prior).await;
        let step = self.resource().apply(&plan, config).await;
        (step.value, step.report.diagnostics)
    }

    async fn apply_ok(&self, config: &Value, prior: Option<&ResourceState>) -> ResourceState {
        let (state, diagnostics) = self.apply(config, prior).await;
        assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
        state.unwrap()
    }

    async fn refresh(&self, state: &ResourceState) -> (Option<ResourceState>, Diagnostics) {
        let step = self.resource().refresh(state).await;
        (step.value, step.report.diagnostics)
    }

    async fn destroy(&self, state: &ResourceState) -> (Option<ResourceState>, Diagnostics) {
        let step = self.resource().destroy(state).await;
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
        let text = text.collect::<Vec<_>>().join("\n---\n");
        text.replace(self.dir.path().to_str().unwrap(), "FOLDER")
    }
}

async fn start_host(options: HostOptions) -> Host {
    Host::start(generic_provider(), options).await.unwrap()
}

fn generic_provider() -> Arc<dyn Provider> {
    let runtime = Runtime::with_watcher(Watcher::new(WatcherProgram::None));
    provider(GenericOptions { runtime, deno: Some(deno()) }).unwrap()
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

/// An attribute of a state.
fn attribute<'s>(state: &'s ResourceState, name: &str) -> &'s Value {
    state.value.attribute(name).unwrap()
}
