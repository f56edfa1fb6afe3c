//! A test layer that encodes every request and response value.
//!
//! In-process calls pass values with their marks, which can hide a dependency on data that Terraform's protocol does
//! not carry. This layer passes only the wire encoding, in both directions.

use std::sync::Arc;

use async_trait::async_trait;
use tokio_util::sync::CancellationToken;

use super::{
    ApplyResourceChangeRequest, ApplyResourceChangeResponse, CallFunctionRequest, CallFunctionResponse,
    ConfigureProviderRequest, ConfigureProviderResponse, ImportResourceStateRequest, ImportResourceStateResponse,
    Layer, OpenEphemeralResourceRequest, OpenEphemeralResourceResponse, PlanResourceChangeRequest,
    PlanResourceChangeResponse, Provider, ReadDataSourceRequest, ReadDataSourceResponse, ReadResourceRequest,
    ReadResourceResponse, UpgradeResourceStateRequest, UpgradeResourceStateResponse, ValidateProviderConfigRequest,
    ValidateProviderConfigResponse, ValidateResourceConfigRequest, ValidateResourceConfigResponse,
};
use crate::call::{Call, CallError};
use crate::cty::Type;
use crate::dynamic_value::DynamicValue;
use crate::schema::{Schema, SchemaCatalog, SchemaKind};

/// Test middleware that passes values in their wire encoding.
pub struct Reencode {
    inner: Arc<dyn Provider>,
}

impl Reencode {
    /// Creates a layer that wraps `inner`.
    #[must_use]
    pub fn new(inner: Arc<dyn Provider>) -> Self {
        Self { inner }
    }

    async fn schema(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        // The schema request is shared, so one caller must not cancel it.
        let call = call.clone().with_cancellation(CancellationToken::new());
        self.inner.schema_catalog(&call).await
    }

    async fn resource_type(&self, call: &Call, type_name: &str) -> Result<Option<Type>, CallError> {
        let catalog = self.schema(call).await?;
        let schema = catalog.get(SchemaKind::Resource, type_name)?;
        Ok(schema.map(Schema::implied_type))
    }
}

/// Replaces a decoded `value` with its MessagePack encoding.
///
/// `ty` is `None` for an undeclared component. The value is then left unchanged, so that the provider reports the
/// error.
fn encode(value: &mut DynamicValue, ty: Option<&Type>) -> Result<(), CallError> {
    let Some(ty) = ty else { return Ok(()) };
    if !matches!(value, DynamicValue::Value(_)) {
        return Ok(());
    }

    let bytes = value
        .to_msgpack(ty)
        .map_err(|error| CallError::Internal { message: format!("a value does not match its schema: {error}") })?;
    *value = DynamicValue::MessagePack(bytes);
    Ok(())
}

#[async_trait]
impl Layer for Reencode {
    fn inner(&self) -> &dyn Provider {
        &*self.inner
    }

    async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
        self.inner.schema_catalog(call).await
    }

    async fn validate_provider_config(
        &self,
        call: &Call,
        mut request: ValidateProviderConfigRequest,
    ) -> Result<ValidateProviderConfigResponse, CallError> {
        let ty = self.schema(call).await?.provider().implied_type();
        encode(&mut request.config, Some(&ty))?;
        self.inner.validate_provider_config(call, request).await
    }

    async fn configure_provider(
        &self,
        call: &Call,
        mut request: ConfigureProviderRequest,
    ) -> Result<ConfigureProviderResponse, CallError> {
        let ty = self.schema(call).await?.provider().implied_type();
        encode(&mut request.config, Some(&ty))?;
        self.inner.configure_provider(call, request).await
    }

    async fn validate_resource_config(
        &self,
        call: &Call,
        mut request: ValidateResourceConfigRequest,
    ) -> Result<ValidateResourceConfigResponse, CallError> {
        let ty = self.resource_type(call, &request.type_name).await?;
        encode(&mut request.config, ty.as_ref())?;
        self.inner.validate_resource_config(call, request).await
    }

    async fn upgrade_resource_state(
        &self,
        call: &Call,
        request: UpgradeResourceStateRequest,
    ) -> Result<UpgradeResourceStateResponse, CallError> {
        let ty = self.resource_type(call, &request.type_name).await?;
        let mut response = self.inner.upgrade_resource_state(call, request).await?;
        encode(&mut response.upgraded_state, ty.as_ref())?;
        Ok(response)
    }

    async fn read_resource(
        &self,
        call: &Call,
        mut request: ReadResourceRequest,
    ) -> Result<ReadResourceResponse, CallError> {
        let ty = self.resource_type(call, &request.type_name).await?;
        encode(&mut request.current_state, ty.as_ref())?;

        let mut response = self.inner.read_resource(call, request).await?;
        encode(&mut response.new_state, ty.as_ref())?;
        Ok(response)
    }

    async fn plan_resource_change(
        &self,
        call: &Call,
        mut request: PlanResourceChangeRequest,
    ) -> Result<PlanResourceChangeResponse, CallError> {
        let ty = self.resource_type(call, &request.type_name).await?;
        encode(&mut request.prior_state, ty.as_ref())?;
        encode(&mut request.proposed_new_state, ty.as_ref())?;
        encode(&mut request.config, ty.as_ref())?;

        let mut response = self.inner.plan_resource_change(call, request).await?;
        encode(&mut response.planned_state, ty.as_ref())?;
        Ok(response)
    }

    async fn apply_resource_change(
        &self,
        call: &Call,
        mut request: ApplyResourceChangeRequest,
    ) -> Result<ApplyResourceChangeResponse, CallError> {
        let ty = self.resource_type(call, &request.type_name).await?;
        encode(&mut request.prior_state, ty.as_ref())?;
        encode(&mut request.planned_state, ty.as_ref())?;
        encode(&mut request.config, ty.as_ref())?;

        let mut response = self.inner.apply_resource_change(call, request).await?;
        encode(&mut response.new_state, ty.as_ref())?;
        Ok(response)
    }

    async fn import_resource_state(
        &self,
        call: &Call,
        request: ImportResourceStateRequest,
    ) -> Result<ImportResourceStateResponse, CallError> {
        let mut response = self.inner.import_resource_state(call, request).await?;
        for imported in &mut response.imported_resources {
            let ty = self.resource_type(call, &imported.type_name).await?;
            encode(&mut imported.state, ty.as_ref())?;
        }
        Ok(response)
    }

    async fn read_data_source(
        &self,
        call: &Call,
        mut request: ReadDataSourceRequest,
    ) -> Result<ReadDataSourceResponse, CallError> {
        let schema = self.schema(call).await?;
        let ty = schema.get(SchemaKind::DataSource, &request.type_name)?.map(Schema::implied_type);
        encode(&mut request.config, ty.as_ref())?;

        let mut response = self.inner.read_data_source(call, request).await?;
        encode(&mut response.state, ty.as_ref())?;
        Ok(response)
    }

    async fn open_ephemeral_resource(
        &self,
        call: &Call,
        mut request: OpenEphemeralResourceRequest,
    ) -> Result<OpenEphemeralResourceResponse, CallError> {
        let schema = self.schema(call).await?;
        let ty = schema.get(SchemaKind::EphemeralResource, &request.type_name)?.map(Schema::implied_type);
        encode(&mut request.config, ty.as_ref())?;

        let mut response = self.inner.open_ephemeral_resource(call, request).await?;
        encode(&mut response.result, ty.as_ref())?;
        Ok(response)
    }

    async fn call_function(
        &self,
        call: &Call,
        mut request: CallFunctionRequest,
    ) -> Result<CallFunctionResponse, CallError> {
        let schema = self.schema(call).await?;
        let signature = schema.functions().get(&request.name);

        if let Some(signature) = signature {
            let parameters = signature.parameters.iter().chain(signature.variadic.iter().cycle());
            for (argument, parameter) in request.arguments.iter_mut().zip(parameters) {
                encode(argument, Some(&parameter.ty))?;
            }
        }

        let mut response = self.inner.call_function(call, request).await?;
        encode(&mut response.result, signature.map(|signature| &signature.returns))?;
        Ok(response)
    }
}
