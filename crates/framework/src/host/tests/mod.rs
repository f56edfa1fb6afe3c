//! Tests the host's requests, validation and state handling against a fake provider.

use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::call::{Call, CallError};
use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use denobridge_core::planning::Action;
use denobridge_core::planning::rules::{Rule, Violation};
use denobridge_core::provider::*;
use denobridge_core::schema::{Attribute, Block, ProviderSchema, Schema};

use super::*;

mod apply;
mod components;
mod lifecycle;
mod mutating_provider;
mod plan;
mod state;

/// Modifies valid responses.
type ResponseMutator<Request, Response> = Box<dyn Fn(&Request, Response) -> Response + Send + Sync>;

/// A provider of one resource, `fake_thing`, that behaves well unless a case puts something else in place.
struct FakeProvider {
    plan: ResponseMutator<PlanResourceChangeRequest, PlanResourceChangeResponse>,
    apply: ResponseMutator<ApplyResourceChangeRequest, ApplyResourceChangeResponse>,
    read: ResponseMutator<ReadResourceRequest, ReadResourceResponse>,
    import: ImportResourceStateResponse,
    plan_destroy: bool,
    /// The requests in order, each with what tells it from others of its kind.
    requests: Arc<Mutex<Vec<String>>>,
}

impl Default for FakeProvider {
    fn default() -> Self {
        Self {
            plan: Box::new(|_, response| response),
            apply: Box::new(|_, response| response),
            read: Box::new(|_, response| response),
            import: ImportResourceStateResponse::default(),
            plan_destroy: false,
            requests: Arc::default(),
        }
    }
}

fn schema() -> Schema {
    let attribute =
        |name: &str, optional, computed| Attribute { optional, computed, ..Attribute::new(name, Type::String) };
    let attributes = vec![
        attribute("name", true, false),
        attribute("id", false, true),
        Attribute { sensitive: true, ..attribute("pin", true, false) },
        Attribute { write_only: true, ..attribute("key", true, false) },
    ];
    Schema { version: 2, block: Block { attributes, ..Block::default() } }
}

fn thing_value(name: &str, id: Value) -> Value {
    let null = || Value::null(Type::String);
    Value::object([("name", Value::string(name)), ("id", id), ("pin", null()), ("key", null())])
}

fn config(name: &str) -> Value {
    thing_value(name, Value::null(Type::String))
}

fn state(name: &str, id: &str) -> ResourceState {
    ResourceState {
        value: thing_value(name, Value::string(id)),
        private: Bytes::from_static(b"p"),
        identity: None,
        tainted: false,
    }
}

fn decode_thing(value: &denobridge_core::DynamicValue) -> Value {
    value.decode(&schema().implied_type()).unwrap()
}

fn format_name(value: &denobridge_core::DynamicValue) -> String {
    let value = decode_thing(value);
    if value.is_null() { "nothing".to_owned() } else { format!("{:?}", value.attribute("name").unwrap()) }
}

fn error_diagnostics(summary: &str) -> Diagnostics {
    Diagnostic::error(summary, "").into()
}

impl FakeProvider {
    fn record_call(&self, text: String) {
        self.requests.lock().unwrap().push(text);
    }
}

#[async_trait]
impl Provider for FakeProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        let schema = ProviderSchema { resources: [("fake_thing".into(), schema())].into(), ..Default::default() };
        Ok(GetProviderSchemaResponse {
            schema: Arc::new(schema),
            server_capabilities: ServerCapabilities { plan_destroy: self.plan_destroy, ..Default::default() },
            diagnostics: Diagnostics::new(),
        })
    }

    async fn validate_resource_config(
        &self,
        _: &Call,
        request: ValidateResourceConfigRequest,
    ) -> Result<ValidateResourceConfigResponse, CallError> {
        self.record_call(format!("validate {}", format_name(&request.config)));
        Ok(ValidateResourceConfigResponse::default())
    }

    async fn plan_resource_change(
        &self,
        _: &Call,
        request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        self.record_call(format!("plan {} to {}", format_name(&request.prior_state), format_name(&request.config)));
        let proposed = decode_thing(&request.proposed_new_state);
        let planned = match proposed.attribute("id") {
            _ if proposed.is_null() => proposed,
            Some(id) if id.is_null() => proposed.with_attribute("id", Value::unknown(Type::String)),
            _ => proposed,
        };
        let planned = denobridge_core::planning::write_only_nulled(&schema().block, &planned);
        let response = PlanResourceChangeResponse {
            planned_state: planned.into(),
            planned_private: Bytes::from([&request.prior_private[..], b"+"].concat()),
            ..Default::default()
        };
        Ok((self.plan)(&request, response))
    }

    async fn apply_resource_change(
        &self,
        _: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        let private = String::from_utf8_lossy(&request.planned_private).into_owned();
        self.record_call(format!(
            "apply {} to {} with {private:?}",
            format_name(&request.prior_state),
            format_name(&request.planned_state)
        ));
        let planned = decode_thing(&request.planned_state);
        let new_state = match planned.attribute("id") {
            Some(id) if !id.is_known() => planned.with_attribute("id", Value::string("1")),
            _ => planned,
        };
        let response = ApplyResourceChangeResponse {
            new_state: new_state.into(),
            private: Bytes::from_static(b"stored"),
            ..Default::default()
        };
        Ok((self.apply)(&request, response))
    }

    async fn read_resource(&self, _: &Call, request: ReadResourceRequest) -> Result<ReadResourceResponse, CallError> {
        self.record_call(format!("read {}", format_name(&request.current_state)));
        let response = ReadResourceResponse {
            new_state: request.current_state.clone(),
            private: request.private.clone(),
            ..Default::default()
        };
        Ok((self.read)(&request, response))
    }

    async fn import_resource_state(
        &self,
        _: &Call,
        request: ImportResourceStateRequest,
    ) -> Result<ImportResourceStateResponse, CallError> {
        self.record_call(format!("import {}", request.id));
        Ok(self.import.clone())
    }

    async fn upgrade_resource_state(
        &self,
        _: &Call,
        request: UpgradeResourceStateRequest,
    ) -> Result<UpgradeResourceStateResponse, CallError> {
        self.record_call(format!("upgrade from {}", request.version));
        let upgraded_state = denobridge_core::DynamicValue::Json(request.raw_state.json);
        Ok(UpgradeResourceStateResponse { upgraded_state, diagnostics: Diagnostics::new() })
    }
}

async fn with_host<T>(fake: FakeProvider, case: impl AsyncFnOnce(ResourceHost<'_>) -> T) -> (T, Vec<String>) {
    let requests = Arc::clone(&fake.requests);
    let host = Host::start(Arc::new(fake), HostOptions::default()).await.unwrap();
    let result = case(host.resource("fake_thing", "x").unwrap()).await;
    let requests = requests.lock().unwrap().clone();
    (result, requests)
}

fn violated_rules(report: &Report) -> Vec<Rule> {
    report.violations.iter().map(|violation| violation.rule).collect()
}

/// A provider that replaces whenever the name changes.
fn replacing_provider() -> FakeProvider {
    FakeProvider {
        plan: Box::new(|_, response| PlanResourceChangeResponse {
            requires_replace: vec![Path::root().attribute("name")],
            ..response
        }),
        ..FakeProvider::default()
    }
}
