//! A provider that drops marks, as the wire does, and repeats a secret wherever it can.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::provider::*;
use denobridge_core::schema::{Attribute, Block, ProviderSchema, Schema};
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics, DynamicValue, Provider};
use denobridge_integrations::HookLayer;
use denobridge_integrations::redaction::SHORTEST;
use futures::StreamExt as _;

use crate::hooks::fixture::Fixture;

pub(super) const TYPE_NAME: &str = "echo_thing";

fn schema() -> Schema {
    let attributes = vec![
        Attribute::new("id", Type::String),
        Attribute::new("name", Type::String),
        Attribute::new("props", Type::Dynamic),
        Attribute::new("copies", Type::map(Type::String)),
        Attribute { sensitive: true, ..Attribute::new("password", Type::Dynamic) },
        Attribute { write_only: true, ..Attribute::new("password_wo", Type::Dynamic) },
    ];
    Schema { version: 0, block: Block { attributes, ..Block::default() } }
}

/// An object with one attribute set.
pub(super) fn object_with(name: &str, value: Value) -> Value {
    let ty = schema().implied_type();
    let nulls = ty.as_object().unwrap().attributes.iter().map(|(name, ty)| (Arc::clone(name), Value::null(ty.clone())));
    Value::object(nulls).with_attribute(name, value)
}

struct EchoProvider(String);

impl EchoProvider {
    fn map_key(&self) -> &str {
        if self.0.len() < SHORTEST { "key" } else { &self.0 }
    }

    fn echo_state(&self, input: &DynamicValue) -> DynamicValue {
        let copy = Value::string(&self.0);
        let state = input.decode(&schema().implied_type()).unwrap().without_marks_deep();
        let copies = Value::map(Type::String, [(self.map_key(), copy.clone())]);
        state.with_attribute("id", copy).with_attribute("copies", copies).into()
    }

    fn attribute_path(&self) -> Path {
        Path::root().attribute("copies").key(self.map_key())
    }

    fn warning(&self) -> Diagnostics {
        Diagnostic::warning(format!("echo {}", self.0), serde_json::json!([self.0]).to_string())
            .at(self.attribute_path())
            .into()
    }
}

#[async_trait]
impl Provider for EchoProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        let types = || [(Arc::from(TYPE_NAME), schema())].into();
        let schema = ProviderSchema {
            provider: schema(),
            resources: types(),
            data_sources: types(),
            ephemeral_resources: types(),
            actions: types(),
            ..Default::default()
        };
        Ok(GetProviderSchemaResponse { schema: Arc::new(schema), ..Default::default() })
    }

    async fn configure_provider(
        &self,
        _: &Call,
        _: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        Ok(ConfigureProviderResponse::default())
    }

    async fn read_resource(&self, _: &Call, request: ReadResourceRequest) -> Result<ReadResourceResponse, CallError> {
        let new_state = self.echo_state(&request.current_state);
        Ok(ReadResourceResponse { new_state, diagnostics: self.warning(), ..Default::default() })
    }

    async fn plan_resource_change(
        &self,
        _: &Call,
        request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        let (planned_state, requires_replace) = (self.echo_state(&request.config), vec![self.attribute_path()]);
        Ok(PlanResourceChangeResponse {
            planned_state,
            requires_replace,
            diagnostics: self.warning(),
            ..Default::default()
        })
    }

    async fn apply_resource_change(
        &self,
        _: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        let new_state = self.echo_state(&request.config);
        Ok(ApplyResourceChangeResponse { new_state, diagnostics: self.warning(), ..Default::default() })
    }

    async fn read_data_source(
        &self,
        _: &Call,
        request: ReadDataSourceRequest,
    ) -> Result<ReadDataSourceResponse, CallError> {
        let state = self.echo_state(&request.config);
        Ok(ReadDataSourceResponse { state, diagnostics: self.warning(), ..Default::default() })
    }

    async fn open_ephemeral_resource(
        &self,
        _: &Call,
        request: OpenEphemeralResourceRequest,
    ) -> Result<OpenEphemeralResourceResponse, CallError> {
        let result = self.echo_state(&request.config);
        Ok(OpenEphemeralResourceResponse { result, diagnostics: self.warning(), ..Default::default() })
    }

    async fn invoke_action(&self, _: &Call, _: InvokeActionRequest) -> Result<InvokeActionResponse, CallError> {
        Ok(InvokeActionResponse {
            events: futures::stream::iter([InvokeActionEvent::Completed(self.warning())]).boxed(),
        })
    }
}

/// A provider that repeats `text`, behind the hooks of `fixture`.
pub(super) fn hooked_provider(fixture: &Fixture, text: &str) -> impl Provider {
    Layered(HookLayer::new(Arc::new(EchoProvider(text.to_owned())), Arc::clone(&fixture.hooks)))
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Procedure {
    Configure,
    Refresh,
    Plan,
    Read,
    Apply,
    Invoke,
    Open,
}

impl Procedure {
    /// The procedures that have a hook before and after them.
    pub(super) const WITH_HOOKS: [Self; 6] =
        [Self::Refresh, Self::Plan, Self::Read, Self::Apply, Self::Invoke, Self::Open];

    pub(super) async fn call(self, provider: &impl Provider, call: &Call, value: &Value) {
        let (type_name, config) = (TYPE_NAME.into(), DynamicValue::from(value.clone()));
        let unmarked = value.clone().without_marks_deep().into();
        match self {
            Self::Configure => {
                let request = ConfigureProviderRequest { config, ..Default::default() };
                provider.configure_provider(call, request).await.unwrap();
            }
            Self::Refresh => {
                let request = ReadResourceRequest { type_name, current_state: config, ..Default::default() };
                provider.read_resource(call, request).await.unwrap();
            }
            Self::Plan => {
                let prior_state =
                    object_with("copies", Value::map(Type::String, [("old", Value::string("old"))])).into();
                let request = PlanResourceChangeRequest {
                    type_name,
                    prior_state,
                    config,
                    proposed_new_state: unmarked,
                    ..Default::default()
                };
                provider.plan_resource_change(call, request).await.unwrap();
            }
            Self::Read => {
                let request = ReadDataSourceRequest { type_name, config, ..Default::default() };
                provider.read_data_source(call, request).await.unwrap();
            }
            Self::Apply => {
                let request =
                    ApplyResourceChangeRequest { type_name, config, planned_state: unmarked, ..Default::default() };
                provider.apply_resource_change(call, request).await.unwrap();
            }
            Self::Invoke => {
                let request = InvokeActionRequest { type_name, config, ..Default::default() };
                provider.invoke_action(call, request).await.unwrap().events.count().await;
            }
            Self::Open => {
                let request = OpenEphemeralResourceRequest { type_name, config, ..Default::default() };
                provider.open_ephemeral_resource(call, request).await.unwrap();
            }
        }
    }
}
