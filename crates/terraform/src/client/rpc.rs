//! The `Provider` methods, each implemented as one RPC.

use async_trait::async_trait;
use denobridge_core::call::LogLevel;
use denobridge_core::provider::{
    ApplyResourceChangeRequest, ApplyResourceChangeResponse, CallFunctionRequest, CallFunctionResponse,
    CloseEphemeralResourceRequest, CloseEphemeralResourceResponse, ConfigureProviderRequest, ConfigureProviderResponse,
    ConfigureStateStoreRequest, ConfigureStateStoreResponse, DeleteStateRequest, DeleteStateResponse,
    GenerateResourceConfigRequest, GenerateResourceConfigResponse, GetMetadataRequest, GetMetadataResponse,
    GetProviderSchemaRequest, GetProviderSchemaResponse, GetStatesRequest, GetStatesResponse,
    ImportResourceStateRequest, ImportResourceStateResponse, InvokeActionEvent, InvokeActionRequest,
    InvokeActionResponse, ListResourceEvent, ListResourceRequest, ListResourceResponse, LockStateRequest,
    LockStateResponse, MoveResourceStateRequest, MoveResourceStateResponse, OpenEphemeralResourceRequest,
    OpenEphemeralResourceResponse, PlanActionRequest, PlanActionResponse, PlanResourceChangeRequest,
    PlanResourceChangeResponse, Provider, ReadDataSourceRequest, ReadDataSourceResponse, ReadResourceRequest,
    ReadResourceResponse, ReadStateBytesRequest, ReadStateBytesResponse, RenewEphemeralResourceRequest,
    RenewEphemeralResourceResponse, StopProviderRequest, StopProviderResponse, UnlockStateRequest, UnlockStateResponse,
    UpgradeResourceIdentityRequest, UpgradeResourceIdentityResponse, UpgradeResourceStateRequest,
    UpgradeResourceStateResponse, ValidateActionConfigRequest, ValidateActionConfigResponse,
    ValidateDataResourceConfigRequest, ValidateDataResourceConfigResponse, ValidateEphemeralResourceConfigRequest,
    ValidateEphemeralResourceConfigResponse, ValidateListResourceConfigRequest, ValidateListResourceConfigResponse,
    ValidateProviderConfigRequest, ValidateProviderConfigResponse, ValidateResourceConfigRequest,
    ValidateResourceConfigResponse, ValidateStateStoreConfigRequest, ValidateStateStoreConfigResponse,
    WriteStateBytesRequest, WriteStateBytesResponse,
};
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Diagnostic, Diagnostics};
use futures::StreamExt as _;
use tonic::Status;

use super::ExternalProvider;
use crate::streams::until_completed;
use crate::wire6::{ComponentKind, host};

/// Sends an RPC after encoding the request's values with the schema of the component that the request names.
macro_rules! call_for_type {
    ($self:ident, $call:ident, $request:ident, $kind:ident, $procedure:ident, $name:literal) => {{
        let types = $self.types($call, ComponentKind::$kind, &$request.type_name).await?;
        let request = host::$procedure($request, &types)?;
        Ok($self.await_response($call, $name, $self.transport.$procedure(request)).await?.into())
    }};
}

/// Sends an RPC whose request can be encoded without a schema.
macro_rules! call_provider {
    ($self:ident, $call:ident, $request:ident, $procedure:ident, $name:literal) => {
        Ok($self.await_response($call, $name, $self.transport.$procedure(host::$procedure($request))).await?.into())
    };
}

#[async_trait]
impl Provider for ExternalProvider {
    async fn get_metadata(&self, call: &Call, _: GetMetadataRequest) -> Result<GetMetadataResponse, CallError> {
        Ok(self.await_response(call, "GetMetadata", self.transport.get_metadata()).await?.into())
    }

    async fn get_provider_schema(
        &self,
        call: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        Ok(self.load_schema(call).await?.catalog.complete()?)
    }

    async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        Ok(self.load_schema(call).await?.catalog.clone())
    }

    async fn validate_provider_config(
        &self,
        call: &Call,
        request: ValidateProviderConfigRequest,
    ) -> Result<ValidateProviderConfigResponse, CallError> {
        let schema = self.load_schema(call).await?;
        let request = host::validate_provider_config(&request, &schema.provider)?;

        let rpc = self.transport.validate_provider_config(request);
        let response = self.await_response(call, "ValidateProviderConfig", rpc).await?;
        Ok(response.into())
    }

    async fn configure_provider(
        &self,
        call: &Call,
        request: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        let schema = self.load_schema(call).await?;
        let request = host::configure_provider(request, &schema.provider)?;

        let rpc = self.transport.configure_provider(request);
        let response = self.await_response(call, "ConfigureProvider", rpc).await?;
        Ok(response.into())
    }

    async fn stop_provider(&self, _: &Call, _: StopProviderRequest) -> Result<StopProviderResponse, CallError> {
        self.stop().await
    }

    async fn validate_resource_config(
        &self,
        call: &Call,
        request: ValidateResourceConfigRequest,
    ) -> Result<ValidateResourceConfigResponse, CallError> {
        call_for_type!(self, call, request, Resource, validate_resource_config, "ValidateResourceConfig")
    }

    async fn read_resource(
        &self,
        call: &Call,
        request: ReadResourceRequest,
    ) -> Result<ReadResourceResponse, CallError> {
        call_for_type!(self, call, request, Resource, read_resource, "ReadResource")
    }

    async fn plan_resource_change(
        &self,
        call: &Call,
        request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        call_for_type!(self, call, request, Resource, plan_resource_change, "PlanResourceChange")
    }

    async fn apply_resource_change(
        &self,
        call: &Call,
        request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        call_for_type!(self, call, request, Resource, apply_resource_change, "ApplyResourceChange")
    }

    async fn import_resource_state(
        &self,
        call: &Call,
        request: ImportResourceStateRequest,
    ) -> Result<ImportResourceStateResponse, CallError> {
        call_for_type!(self, call, request, Resource, import_resource_state, "ImportResourceState")
    }

    async fn generate_resource_config(
        &self,
        call: &Call,
        request: GenerateResourceConfigRequest,
    ) -> Result<GenerateResourceConfigResponse, CallError> {
        call_for_type!(self, call, request, Resource, generate_resource_config, "GenerateResourceConfig")
    }

    async fn validate_data_resource_config(
        &self,
        call: &Call,
        request: ValidateDataResourceConfigRequest,
    ) -> Result<ValidateDataResourceConfigResponse, CallError> {
        call_for_type!(self, call, request, DataSource, validate_data_resource_config, "ValidateDataResourceConfig")
    }

    async fn read_data_source(
        &self,
        call: &Call,
        request: ReadDataSourceRequest,
    ) -> Result<ReadDataSourceResponse, CallError> {
        call_for_type!(self, call, request, DataSource, read_data_source, "ReadDataSource")
    }

    async fn validate_ephemeral_resource_config(
        &self,
        call: &Call,
        request: ValidateEphemeralResourceConfigRequest,
    ) -> Result<ValidateEphemeralResourceConfigResponse, CallError> {
        call_for_type!(
            self,
            call,
            request,
            EphemeralResource,
            validate_ephemeral_resource_config,
            "ValidateEphemeralResourceConfig"
        )
    }

    async fn open_ephemeral_resource(
        &self,
        call: &Call,
        request: OpenEphemeralResourceRequest,
    ) -> Result<OpenEphemeralResourceResponse, CallError> {
        call_for_type!(self, call, request, EphemeralResource, open_ephemeral_resource, "OpenEphemeralResource")
    }

    async fn validate_list_resource_config(
        &self,
        call: &Call,
        request: ValidateListResourceConfigRequest,
    ) -> Result<ValidateListResourceConfigResponse, CallError> {
        call_for_type!(self, call, request, ListResource, validate_list_resource_config, "ValidateListResourceConfig")
    }

    async fn validate_action_config(
        &self,
        call: &Call,
        request: ValidateActionConfigRequest,
    ) -> Result<ValidateActionConfigResponse, CallError> {
        call_for_type!(self, call, request, Action, validate_action_config, "ValidateActionConfig")
    }

    async fn plan_action(&self, call: &Call, request: PlanActionRequest) -> Result<PlanActionResponse, CallError> {
        call_for_type!(self, call, request, Action, plan_action, "PlanAction")
    }

    async fn validate_state_store_config(
        &self,
        call: &Call,
        request: ValidateStateStoreConfigRequest,
    ) -> Result<ValidateStateStoreConfigResponse, CallError> {
        call_for_type!(self, call, request, StateStore, validate_state_store_config, "ValidateStateStoreConfig")
    }

    async fn configure_state_store(
        &self,
        call: &Call,
        request: ConfigureStateStoreRequest,
    ) -> Result<ConfigureStateStoreResponse, CallError> {
        call_for_type!(self, call, request, StateStore, configure_state_store, "ConfigureStateStore")
    }

    async fn upgrade_resource_state(
        &self,
        call: &Call,
        request: UpgradeResourceStateRequest,
    ) -> Result<UpgradeResourceStateResponse, CallError> {
        call_provider!(self, call, request, upgrade_resource_state, "UpgradeResourceState")
    }

    async fn upgrade_resource_identity(
        &self,
        call: &Call,
        request: UpgradeResourceIdentityRequest,
    ) -> Result<UpgradeResourceIdentityResponse, CallError> {
        call_provider!(self, call, request, upgrade_resource_identity, "UpgradeResourceIdentity")
    }

    async fn move_resource_state(
        &self,
        call: &Call,
        request: MoveResourceStateRequest,
    ) -> Result<MoveResourceStateResponse, CallError> {
        call_provider!(self, call, request, move_resource_state, "MoveResourceState")
    }

    async fn renew_ephemeral_resource(
        &self,
        call: &Call,
        request: RenewEphemeralResourceRequest,
    ) -> Result<RenewEphemeralResourceResponse, CallError> {
        call_provider!(self, call, request, renew_ephemeral_resource, "RenewEphemeralResource")
    }

    async fn close_ephemeral_resource(
        &self,
        call: &Call,
        request: CloseEphemeralResourceRequest,
    ) -> Result<CloseEphemeralResourceResponse, CallError> {
        call_provider!(self, call, request, close_ephemeral_resource, "CloseEphemeralResource")
    }

    async fn lock_state(&self, call: &Call, request: LockStateRequest) -> Result<LockStateResponse, CallError> {
        call_provider!(self, call, request, lock_state, "LockState")
    }

    async fn unlock_state(&self, call: &Call, request: UnlockStateRequest) -> Result<UnlockStateResponse, CallError> {
        call_provider!(self, call, request, unlock_state, "UnlockState")
    }

    async fn delete_state(&self, call: &Call, request: DeleteStateRequest) -> Result<DeleteStateResponse, CallError> {
        call_provider!(self, call, request, delete_state, "DeleteState")
    }

    async fn get_states(&self, call: &Call, request: GetStatesRequest) -> Result<GetStatesResponse, CallError> {
        let request = host::get_states(&request);
        let response = self.await_response(call, "GetStates", self.transport.get_states(request)).await?;
        Ok(response.into())
    }

    async fn call_function(
        &self,
        call: &Call,
        request: CallFunctionRequest,
    ) -> Result<CallFunctionResponse, CallError> {
        let loaded = self.load_schema(call).await?;
        let signature = loaded.catalog.functions().get(&request.name).ok_or_else(|| CallError::Internal {
            message: format!("{} has no function {:?}", self.name, request.name),
        })?;

        let request = host::call_function(request, signature)?;
        let response = self.await_response(call, "CallFunction", self.transport.call_function(request)).await?;
        Ok(response.into())
    }

    async fn list_resource(
        &self,
        call: &Call,
        request: ListResourceRequest,
    ) -> Result<ListResourceResponse, CallError> {
        let types = self.types(call, ComponentKind::ListResource, &request.type_name).await?;
        let request = host::list_resource(request, &types)?;
        let events = self.await_response(call, "ListResource", self.transport.list_resource(request)).await?;

        let events = events.map(|event| match event {
            Ok(event) => host::decode_list_event(event),
            Err(status) => {
                let diagnostics = stream_error("List", &status);
                ListResourceEvent { diagnostics, ..ListResourceEvent::default() }
            }
        });
        Ok(ListResourceResponse { events: events.boxed() })
    }

    async fn invoke_action(
        &self,
        call: &Call,
        request: InvokeActionRequest,
    ) -> Result<InvokeActionResponse, CallError> {
        let types = self.types(call, ComponentKind::Action, &request.type_name).await?;
        let request = host::invoke_action(request, &types)?;
        let events = self.await_response(call, "InvokeAction", self.transport.invoke_action(request)).await?;

        let events = events.filter_map(|event| {
            std::future::ready(match event {
                Ok(event) => host::invoke_action_event(event),
                Err(status) => Some(InvokeActionEvent::Completed(stream_error("Action", &status))),
            })
        });

        let unfinished = Diagnostic::error(
            "Action ended without a result",
            "The provider closed the event stream without reporting whether the action succeeded.",
        );
        Ok(InvokeActionResponse { events: until_completed(events, unfinished) })
    }

    async fn read_state_bytes(
        &self,
        call: &Call,
        request: ReadStateBytesRequest,
    ) -> Result<ReadStateBytesResponse, CallError> {
        let request = host::read_state_bytes(request);
        let chunks = self.await_response(call, "ReadStateBytes", self.transport.read_state_bytes(request)).await?;

        let call = call.clone();
        let log_warning = move |warning: &Diagnostic| call.log(LogLevel::Warn, "state_store", &warning.to_string());
        let chunks = chunks.map(move |chunk| match chunk {
            Ok(chunk) => host::decode_state_chunk(chunk, &log_warning),
            Err(status) => Err(stream_error("State", &status)),
        });
        Ok(ReadStateBytesResponse { chunks: chunks.boxed() })
    }

    async fn write_state_bytes(
        &self,
        call: &Call,
        request: WriteStateBytesRequest,
    ) -> Result<WriteStateBytesResponse, CallError> {
        let chunks = host::encode_state_chunks(request);
        let response = self.await_response(call, "WriteStateBytes", self.transport.write_state_bytes(chunks)).await?;
        Ok(response.into())
    }
}

fn stream_error(kind: &str, status: &Status) -> Diagnostics {
    let detail =
        format!("The connection to the provider closed with gRPC status {:?}: {}", status.code(), status.message());
    Diagnostic::error(format!("{kind} stream interrupted"), detail).into()
}
