//! A stub provider and a test host that wraps it with integrations.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use denobridge_core::call::{PulumiMethod, PulumiStep};
use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::provider::*;
use denobridge_core::schema::{Attribute, Block, ProviderSchema, Schema};
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, DynamicValue, Provider, Severity};
use denobridge_integrations::configuration::{Configuration, FailMode};
use denobridge_integrations::process::Limits;
use denobridge_integrations::protocol::{HostKind, ShutdownReason};
use denobridge_integrations::run_state::{HostProcess, RunFolder};
use denobridge_integrations::{Engine, EngineOptions, HookLayer, Hooks, HooksOptions};
use serde_json::Value as Json;

use crate::support::{FakeIntegration, TestLauncher};

pub(super) const PROVIDER_ADDRESS: &str = "registry.terraform.io/acme/store";

/// Keeps things in memory of nobody: it answers as a provider does, and remembers what it was asked.
#[derive(Default)]
pub(super) struct StubProvider {
    pub requests: Mutex<Vec<&'static str>>,
    pub plans: Mutex<Vec<PlanResourceChangeRequest>>,
    /// Fails applies with this.
    pub broken: bool,
}

pub(super) fn schema() -> Arc<ProviderSchema> {
    let attribute = |name: &str, change: fn(&mut Attribute)| {
        let mut attribute = Attribute::new(name, Type::String);
        change(&mut attribute);
        attribute
    };
    let attributes = vec![
        attribute("id", |attribute| attribute.computed = true),
        attribute("name", |attribute| attribute.required = true),
        attribute("place", |attribute| attribute.optional = true),
        attribute("token", |attribute| (attribute.optional, attribute.sensitive) = (true, true)),
    ];
    let schema = Schema { version: 0, block: Block { attributes, ..Block::default() } };
    let named = |name: &str| [(Arc::from(name), schema.clone())].into();
    Arc::new(ProviderSchema {
        resources: named("store_thing"),
        data_sources: named("store_thing"),
        actions: named("store_count"),
        ..ProviderSchema::default()
    })
}

pub(super) fn resource_type() -> Type {
    schema().resources["store_thing"].implied_type()
}

pub(super) fn resource_value(id: Value, name: &str, location: &str) -> Value {
    let token = Value::string("hunter2-hunter2");
    Value::object([("id", id), ("name", Value::string(name)), ("place", Value::string(location)), ("token", token)])
}

impl StubProvider {
    pub(super) fn record_call(&self, procedure: &'static str) {
        self.requests.lock().unwrap().push(procedure);
    }
}

#[async_trait]
impl Provider for StubProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        Ok(GetProviderSchemaResponse { schema: schema(), ..Default::default() })
    }

    async fn configure_provider(
        &self,
        _: &Call,
        _: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        self.record_call("configure");
        Ok(ConfigureProviderResponse::default())
    }

    async fn validate_resource_config(
        &self,
        _: &Call,
        _: ValidateResourceConfigRequest,
    ) -> Result<ValidateResourceConfigResponse, CallError> {
        Ok(ValidateResourceConfigResponse::default())
    }

    async fn read_resource(&self, _: &Call, request: ReadResourceRequest) -> Result<ReadResourceResponse, CallError> {
        self.record_call("read");
        let state = request.current_state.decode(&resource_type()).unwrap();
        // Somebody has moved it.
        let new_state = state.with_attribute("place", Value::string("attic")).into();
        Ok(ReadResourceResponse { new_state, ..Default::default() })
    }

    async fn import_resource_state(
        &self,
        _: &Call,
        request: ImportResourceStateRequest,
    ) -> Result<ImportResourceStateResponse, CallError> {
        let state = resource_value(Value::string(&request.id), "found", "cellar").into();
        let imported_resources = vec![ImportedResource { type_name: request.type_name, state, ..Default::default() }];
        Ok(ImportResourceStateResponse { imported_resources, ..Default::default() })
    }

    async fn plan_resource_change(
        &self,
        _: &Call,
        request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        self.record_call("plan");
        self.plans.lock().unwrap().push(request.clone());
        let prior = request.prior_state.decode(&resource_type()).unwrap();
        let proposed = request.proposed_new_state.decode(&resource_type()).unwrap();
        let planned =
            if prior.is_null() { proposed.with_attribute("id", Value::unknown(Type::String)) } else { proposed };
        let requires_replace = vec![Path::root().attribute("name")];
        Ok(PlanResourceChangeResponse { planned_state: planned.into(), requires_replace, ..Default::default() })
    }

    async fn apply_resource_change(
        &self,
        _: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        self.record_call("apply");
        if self.broken {
            let diagnostics = Diagnostic::error("disk full", "for hunter2-hunter2").into();
            return Ok(ApplyResourceChangeResponse { diagnostics, ..Default::default() });
        }
        let planned = request.planned_state.decode(&resource_type()).unwrap();
        let new = if planned.is_null() { planned } else { planned.with_attribute("id", Value::string("id-1")) };
        Ok(ApplyResourceChangeResponse { new_state: new.into(), ..Default::default() })
    }

    async fn read_data_source(
        &self,
        _: &Call,
        request: ReadDataSourceRequest,
    ) -> Result<ReadDataSourceResponse, CallError> {
        self.record_call("read data source");
        Ok(ReadDataSourceResponse { state: request.config, ..Default::default() })
    }

    async fn invoke_action(&self, _: &Call, _: InvokeActionRequest) -> Result<InvokeActionResponse, CallError> {
        self.record_call("invoke");
        let events = [InvokeActionEvent::Progress("counting".into()), InvokeActionEvent::Completed(Diagnostics::new())];
        Ok(InvokeActionResponse { events: Box::pin(futures::stream::iter(events)) })
    }
}

/// What an engine needs that has these integrations.
pub(super) fn engine_options(fakes: &[&FakeIntegration], dir: &tempfile::TempDir) -> EngineOptions {
    EngineOptions {
        configuration: Configuration {
            integrations: fakes.iter().map(|fake| Arc::new(fake.integration.clone())).collect(),
            report: Some(dir.path().join("report")),
            ..Configuration::default()
        },
        launcher: Arc::new(TestLauncher),
        limits: fakes.first().map_or_else(Limits::default, |fake| fake.limits.clone()),
        version: "0.1.0".into(),
        run: RunFolder::at(dir.path().join("run"), "run-1").unwrap(),
    }
}

/// Waits until `fake` has received a call to `method`.
pub(super) async fn wait_for_call(fake: &FakeIntegration, method: &str) {
    let is_called = || {
        std::fs::read_to_string(fake.record_path()).is_ok_and(|text| text.contains(&format!(r#""method":"{method}""#)))
    };
    crate::support::wait_until(method, is_called).await;
}

/// Lets a `held` fake respond.
pub(super) fn release_response(fake: &FakeIntegration) {
    std::fs::write(fake.integration.directory.join("release"), "").unwrap();
}

/// The ConfigureProvider error after the fake integration rejects a plan.
pub(super) const REJECTED_PLAN_ERROR: &str = "error [fake] apply: blocked because this integration rejected the plan | over budget\n\n\
    If Terraform also reports \"Invalid provider configuration\", this error is the cause.";

/// A host with a provider about which integrations are asked.
pub(super) struct Fixture {
    pub store: Arc<StubProvider>,
    pub hooks: Arc<Hooks>,
    pub provider: denobridge_core::provider::Layered<HookLayer>,
    pub dir: Arc<tempfile::TempDir>,
}

impl Fixture {
    pub(super) fn new(fakes: &[&FakeIntegration]) -> Self {
        Self::in_dir(fakes, StubProvider::default(), Arc::new(tempfile::tempdir().unwrap()))
    }

    /// A process of the run of that folder.
    pub(super) fn in_dir(fakes: &[&FakeIntegration], store: StubProvider, dir: Arc<tempfile::TempDir>) -> Self {
        Self::for_host(fakes, store, dir, HostKind::Terraform)
    }

    pub(super) fn for_host(
        fakes: &[&FakeIntegration],
        store: StubProvider,
        dir: Arc<tempfile::TempDir>,
        kind: HostKind,
    ) -> Self {
        let engine = Engine::new(engine_options(fakes, &dir));
        Self::with_engine(engine, PROVIDER_ADDRESS, store, dir, kind)
    }

    /// The provider of this address with an engine that there is already.
    pub(super) fn with_engine(
        engine: Arc<Engine>,
        address: &str,
        store: StubProvider,
        dir: Arc<tempfile::TempDir>,
        kind: HostKind,
    ) -> Self {
        let hooks = Arc::new(Hooks::new(
            engine,
            HooksOptions {
                provider: address.into(),
                alias_hint: None,
                kind,
                host: HostProcess::of_process(),
                directory: dir.path().to_owned(),
            },
        ));
        let store = Arc::new(store);
        let provider = denobridge_core::provider::Layered(HookLayer::new(Arc::clone(&store) as _, Arc::clone(&hooks)));
        Self { store, hooks, provider, dir }
    }

    pub(super) async fn configure(&self, applies: bool) -> Diagnostics {
        let client_capabilities = ClientCapabilities { deferral_allowed: applies, ..Default::default() };
        let request = ConfigureProviderRequest { client_capabilities, ..Default::default() };
        self.provider.configure_provider(&Call::new(), request).await.unwrap().diagnostics
    }

    pub(super) async fn plan(&self, prior: Option<Value>, proposed: Option<Value>) -> PlanResourceChangeResponse {
        self.plan_with_call(&Call::new(), prior, proposed).await
    }

    /// A plan of a change of what there is, as part of a step of Pulumi's.
    pub(super) async fn pulumi_plan(&self, method: PulumiMethod, preview: bool, proposed: Value) {
        self.plan_with_call(&pulumi_call(method, preview), Some(existing_state("a")), Some(proposed)).await;
    }

    pub(super) async fn plan_with_call(
        &self,
        call: &Call,
        prior: Option<Value>,
        proposed: Option<Value>,
    ) -> PlanResourceChangeResponse {
        let proposed = value_or_null(proposed);
        let request = PlanResourceChangeRequest {
            type_name: "store_thing".into(),
            prior_state: value_or_null(prior),
            config: proposed.clone(),
            proposed_new_state: proposed,
            ..Default::default()
        };
        self.provider.plan_resource_change(call, request).await.unwrap()
    }

    pub(super) async fn apply(&self, prior: Option<Value>, planned: Option<Value>) -> ApplyResourceChangeResponse {
        self.apply_with_call(&Call::new(), prior, planned).await
    }

    pub(super) async fn apply_with_call(
        &self,
        call: &Call,
        prior: Option<Value>,
        planned: Option<Value>,
    ) -> ApplyResourceChangeResponse {
        let planned = value_or_null(planned);
        let request = ApplyResourceChangeRequest {
            type_name: "store_thing".into(),
            prior_state: value_or_null(prior),
            config: planned.clone(),
            planned_state: planned,
            ..Default::default()
        };
        self.provider.apply_resource_change(call, request).await.unwrap()
    }

    pub(super) async fn read(&self, state: Value) -> ReadResourceResponse {
        let request =
            ReadResourceRequest { type_name: "store_thing".into(), current_state: state.into(), ..Default::default() };
        self.provider.read_resource(&Call::new(), request).await.unwrap()
    }

    pub(super) async fn finish(&self) {
        self.hooks.finish().await;
        self.hooks.engine().shutdown(ShutdownReason::Complete).await;
    }

    pub(super) fn read_report(&self) -> Vec<Json> {
        let text = std::fs::read_to_string(self.dir.path().join("report/run-1.jsonl")).unwrap();
        text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }
}

fn value_or_null(value: Option<Value>) -> DynamicValue {
    value.unwrap_or_else(|| Value::null(resource_type())).into()
}

pub(super) fn existing_state(name: &str) -> Value {
    resource_value(Value::string("id-1"), name, "hall")
}

pub(super) fn new(name: &str) -> Value {
    resource_value(Value::null(Type::String), name, "hall")
}

pub(super) fn hard_integration(on: Json) -> FakeIntegration {
    let mut fake = FakeIntegration::new(on);
    fake.integration.fail_mode = FailMode::Hard;
    fake
}

/// `SEVERITY summary | detail` of each.
pub(super) fn format_diagnostics(diagnostics: &Diagnostics) -> Vec<String> {
    let word = |severity| if severity == Severity::Error { "error" } else { "warning" };
    diagnostics
        .iter()
        .map(|diagnostic| format!("{} {} | {}", word(diagnostic.severity), diagnostic.summary, diagnostic.detail))
        .collect()
}

/// Hook, and action where there is one, of everything that was asked between the beginning and the end.
pub(super) fn received_hooks(fake: &FakeIntegration) -> Vec<String> {
    let events = fake.received_messages().into_iter().filter(|line| line["params"].get("run").is_some());
    let events = events.filter(|line| line["method"] != "initialize");
    let event = |line: Json| match line["params"]["action"].as_str() {
        Some(action) => format!("{} {action}", line["method"].as_str().unwrap()),
        None => line["method"].as_str().unwrap().to_owned(),
    };
    events.map(event).collect()
}

pub(super) fn pulumi_call(method: PulumiMethod, preview: bool) -> Call {
    named_pulumi_call("web", method, preview)
}

pub(super) fn named_pulumi_call(name: &str, method: PulumiMethod, preview: bool) -> Call {
    let urn = format!("urn:pulumi:dev::shop::store:index:Thing::{name}");
    let call = Call::new().with_subject(urn).with_preview(preview);
    // The verb is deliberately wrong: it must not affect which hooks run.
    call.with_extension(Arc::new(method)).with_extension(Arc::new(PulumiStep { verb: "read" }))
}
