//! The recording layer's `Provider` methods. Each converts its request and response to protocol 6 and collects secret
//! marks.

use async_trait::async_trait;
use denobridge_core::provider::*;
use denobridge_core::{Call, CallError, Provider};
use prost::Message as _;

use super::layer::{CachedSchema, CallTarget, Recording, collect_marked, register_secrets};
use crate::proto::tfplugin6 as pb;
use crate::wire6::{self, ComponentKind, host};

/// Encodes a message if its conversion succeeded.
fn encode_message<M: prost::Message>(message: Result<M, CallError>) -> Option<Vec<u8>> {
    message.ok().map(|message| message.encode_to_vec())
}

/// Expands to a closure that converts a diagnostics-only response to its protobuf message.
macro_rules! diagnostics {
    ($method:ident) => {
        |response, _| pb::$method::Response { diagnostics: wire6::diagnostics(response.diagnostics) }
    };
}

/// Implements `Layer` for `Recording` from a table of RPCs.
///
/// Each component RPC lists the component's kind, the request field that holds the type name, the request fields that
/// may carry marks, and the closures that convert the request and the response to protobuf.
macro_rules! record {
    (
        components { $($method:ident $procedure:literal ($request:ident) -> $response:ident,
            $kind:ident $name:ident [$($value:ident)*], $encode_request:expr, $convert_response:expr;)* }
        provider { $($provider_method:ident $provider_procedure:literal
            ($provider_request:ident) -> $provider_response:ident, $encode_provider_request:expr;)* }
    ) => {
        #[async_trait]
        impl Layer for Recording {
            fn inner(&self) -> &dyn Provider {
                &*self.inner
            }

            $(
                async fn $method(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    let cached = self.load_schema(call).await;
                    let mut pending = self.begin(call, $procedure, &request.$name);
                    let target =
                        cached.and_then(|cached| self.find_target(cached, ComponentKind::$kind, &request.$name));
                    $(collect_marked(&request.$value, &mut pending.marked);)*

                    let encode_request: fn($request, &CallTarget<'_>) -> Option<Vec<u8>> = $encode_request;
                    pending.request = target.as_ref().and_then(|target| encode_request(request.clone(), target));

                    let result = self.inner.$method(call, request).await;

                    let convert: fn($response, &CallTarget<'_>) -> pb::$method::Response = $convert_response;
                    let message = |response: &$response| {
                        let target = target.as_ref()?;
                        Some(convert(response.clone(), target).encode_to_vec())
                    };
                    self.end(cached, pending, result.as_ref().map(|response| vec![message(response)]));
                    result
                }
            )*

            $(
                async fn $provider_method(
                    &self,
                    call: &Call,
                    request: $provider_request,
                ) -> Result<$provider_response, CallError> {
                    let cached = self.load_schema(call).await;
                    let mut pending = self.begin(call, $provider_procedure, "");
                    collect_marked(&request.config, &mut pending.marked);

                    let encode_request: fn($provider_request, &CachedSchema) -> Option<Vec<u8>> =
                        $encode_provider_request;
                    pending.request = cached.and_then(|cached| encode_request(request.clone(), cached));

                    let result = self.inner.$provider_method(call, request).await;

                    let message = |response: &$provider_response| {
                        let diagnostics = wire6::diagnostics(response.diagnostics.clone());
                        Some(pb::$provider_method::Response { diagnostics }.encode_to_vec())
                    };
                    self.end(cached, pending, result.as_ref().map(|response| vec![message(response)]));
                    result
                }
            )*

            async fn get_provider_schema(
                &self,
                call: &Call,
                request: GetProviderSchemaRequest,
            ) -> Result<GetProviderSchemaResponse, CallError> {
                let result = self.inner.get_provider_schema(call, request).await;
                if let Ok(response) = &result {
                    self.schema.get_or_init(async || self.record_schema(response.clone())).await;
                }
                result
            }

            async fn call_function(
                &self,
                call: &Call,
                request: CallFunctionRequest,
            ) -> Result<CallFunctionResponse, CallError> {
                let schema = self.load_schema(call).await;
                let mut pending = self.begin(call, "CallFunction", &request.name);
                for argument in &request.arguments {
                    register_secrets(argument, &self.recorder);
                }

                let signature = schema.and_then(|cached| cached.response.schema.functions.get(&request.name));
                pending.request =
                    signature.and_then(|signature| encode_message(host::call_function(request.clone(), signature)));

                let result = self.inner.call_function(call, request).await;

                let encode = |response: &CallFunctionResponse| {
                    register_secrets(&response.result, &self.recorder);
                    let returns = &signature?.returns;
                    Some(wire6::call_function(response.clone(), returns).encode_to_vec())
                };
                self.end(schema, pending, result.as_ref().map(|response| vec![encode(response)]));
                result
            }

            async fn list_resource(
                &self,
                call: &Call,
                request: ListResourceRequest,
            ) -> Result<ListResourceResponse, CallError> {
                let schema = self.load_schema(call).await.cloned();
                let mut pending = self.begin(call, "ListResource", &request.type_name);
                collect_marked(&request.config, &mut pending.marked);

                let find_target = |kind| self.find_target(schema.as_ref()?, kind, &request.type_name);
                pending.request = find_target(ComponentKind::ListResource)
                    .and_then(|target| encode_message(host::list_resource(request.clone(), &target.types)));

                // The events contain objects of the managed resource with the same name, so they use its types.
                let resource = find_target(ComponentKind::Resource).map(|target| target.types.component);
                let encode = move |event: &ListResourceEvent| {
                    let resource = resource.as_ref()?;
                    Some(wire6::encode_list_event(event.clone(), resource).encode_to_vec())
                };

                // A successful call is recorded when its stream ends. A failed call has no stream, so record it now.
                match self.inner.list_resource(call, request).await {
                    Ok(response) => {
                        let events = self.record_stream(response.events, schema, pending, encode);
                        Ok(ListResourceResponse { events })
                    }
                    Err(error) => {
                        self.end(schema.as_ref(), pending, Err(&error));
                        Err(error)
                    }
                }
            }

            async fn invoke_action(
                &self,
                call: &Call,
                request: InvokeActionRequest,
            ) -> Result<InvokeActionResponse, CallError> {
                let schema = self.load_schema(call).await.cloned();
                let mut pending = self.begin(call, "InvokeAction", &request.type_name);
                collect_marked(&request.config, &mut pending.marked);

                pending.request = schema
                    .as_ref()
                    .and_then(|schema| self.find_target(schema, ComponentKind::Action, &request.type_name))
                    .and_then(|target| encode_message(host::invoke_action(request.clone(), &target.types)));

                let encode =
                    |event: &InvokeActionEvent| Some(wire6::invoke_action_event(event.clone()).encode_to_vec());

                // A successful call is recorded when its stream ends. A failed call has no stream, so record it now.
                match self.inner.invoke_action(call, request).await {
                    Ok(response) => {
                        let events = self.record_stream(response.events, schema, pending, encode);
                        Ok(InvokeActionResponse { events })
                    }
                    Err(error) => {
                        self.end(schema.as_ref(), pending, Err(&error));
                        Err(error)
                    }
                }
            }
        }
    };
}

record! {
    components {
    validate_resource_config "ValidateResourceConfig" (ValidateResourceConfigRequest) -> ValidateResourceConfigResponse,
        Resource type_name [config],
        |request, target| encode_message(host::validate_resource_config(request, &target.types)),
        diagnostics!(validate_resource_config);
    upgrade_resource_state "UpgradeResourceState" (UpgradeResourceStateRequest) -> UpgradeResourceStateResponse,
        Resource type_name [],
        |request, _| encode_message(Ok(host::upgrade_resource_state(request))),
        |response, target| wire6::upgrade_resource_state(response, target.component());
    upgrade_resource_identity "UpgradeResourceIdentity" (UpgradeResourceIdentityRequest) -> UpgradeResourceIdentityResponse,
        Resource type_name [],
        |request, _| encode_message(Ok(host::upgrade_resource_identity(request))),
        |response, target| wire6::upgrade_resource_identity(response, target.component());
    read_resource "ReadResource" (ReadResourceRequest) -> ReadResourceResponse,
        Resource type_name [current_state],
        |request, target| encode_message(host::read_resource(request, &target.types)),
        |response, target| wire6::read_resource(response, target.component());
    plan_resource_change "PlanResourceChange" (PlanResourceChangeRequest) -> PlanResourceChangeResponse,
        Resource type_name [prior_state proposed_new_state config],
        |request, target| encode_message(host::plan_resource_change(request, &target.types)),
        |response, target| wire6::plan_resource_change(response, target.component());
    apply_resource_change "ApplyResourceChange" (ApplyResourceChangeRequest) -> ApplyResourceChangeResponse,
        Resource type_name [prior_state planned_state config],
        |request, target| encode_message(host::apply_resource_change(request, &target.types)),
        |response, target| wire6::apply_resource_change(response, target.component());
    import_resource_state "ImportResourceState" (ImportResourceStateRequest) -> ImportResourceStateResponse,
        Resource type_name [],
        |request, target| encode_message(host::import_resource_state(request, &target.types)),
        |response, target| wire6::import_resource_state(response, |name| {
            target.known.components.find(&target.known.response.schema, ComponentKind::Resource, name)
        });
    generate_resource_config "GenerateResourceConfig" (GenerateResourceConfigRequest) -> GenerateResourceConfigResponse,
        Resource type_name [state],
        |request, target| encode_message(host::generate_resource_config(request, &target.types)),
        |response, target| wire6::generate_resource_config(response, target.component());
    move_resource_state "MoveResourceState" (MoveResourceStateRequest) -> MoveResourceStateResponse,
        Resource target_type_name [],
        |request, _| encode_message(Ok(host::move_resource_state(request))),
        |response, target| wire6::move_resource_state(response, target.component());
    validate_data_resource_config "ValidateDataResourceConfig"
        (ValidateDataResourceConfigRequest) -> ValidateDataResourceConfigResponse,
        DataSource type_name [config],
        |request, target| encode_message(host::validate_data_resource_config(request, &target.types)),
        diagnostics!(validate_data_resource_config);
    read_data_source "ReadDataSource" (ReadDataSourceRequest) -> ReadDataSourceResponse,
        DataSource type_name [config],
        |request, target| encode_message(host::read_data_source(request, &target.types)),
        |response, target| wire6::read_data_source(response, target.component());
    validate_ephemeral_resource_config "ValidateEphemeralResourceConfig"
        (ValidateEphemeralResourceConfigRequest) -> ValidateEphemeralResourceConfigResponse,
        EphemeralResource type_name [config],
        |request, target| encode_message(host::validate_ephemeral_resource_config(request, &target.types)),
        diagnostics!(validate_ephemeral_resource_config);
    open_ephemeral_resource "OpenEphemeralResource" (OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse,
        EphemeralResource type_name [config],
        |request, target| encode_message(host::open_ephemeral_resource(request, &target.types)),
        |response, target| wire6::open_ephemeral_resource(response, target.component());
    renew_ephemeral_resource "RenewEphemeralResource" (RenewEphemeralResourceRequest) -> RenewEphemeralResourceResponse,
        EphemeralResource type_name [],
        |request, _| encode_message(Ok(host::renew_ephemeral_resource(request))),
        |response, target| wire6::renew_ephemeral_resource(response, target.component());
    close_ephemeral_resource "CloseEphemeralResource" (CloseEphemeralResourceRequest) -> CloseEphemeralResourceResponse,
        EphemeralResource type_name [],
        |request, _| encode_message(Ok(host::close_ephemeral_resource(request))),
        diagnostics!(close_ephemeral_resource);
    validate_list_resource_config "ValidateListResourceConfig"
        (ValidateListResourceConfigRequest) -> ValidateListResourceConfigResponse,
        ListResource type_name [config],
        |request, target| encode_message(host::validate_list_resource_config(request, &target.types)),
        diagnostics!(validate_list_resource_config);
    validate_action_config "ValidateActionConfig" (ValidateActionConfigRequest) -> ValidateActionConfigResponse,
        Action type_name [config],
        |request, target| encode_message(host::validate_action_config(request, &target.types)),
        diagnostics!(validate_action_config);
    plan_action "PlanAction" (PlanActionRequest) -> PlanActionResponse,
        Action type_name [config],
        |request, target| encode_message(host::plan_action(request, &target.types)),
        |response, _| response.into();

    }
    provider {
    validate_provider_config "ValidateProviderConfig" (ValidateProviderConfigRequest) -> ValidateProviderConfigResponse,
        |request, cached| encode_message(host::validate_provider_config(&request, &cached.response.schema.provider.implied_type()));
    configure_provider "ConfigureProvider" (ConfigureProviderRequest) -> ConfigureProviderResponse,
        |request, cached| encode_message(host::configure_provider(request, &cached.response.schema.provider.implied_type()));
    }
}
