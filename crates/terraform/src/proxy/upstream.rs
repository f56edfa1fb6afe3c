//! The innermost provider of the proxy, which forwards the host's original requests.

use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use denobridge_core::provider::{
    ApplyResourceChangeRequest, ApplyResourceChangeResponse, ConfigureProviderRequest, ConfigureProviderResponse,
    ImportResourceStateRequest, ImportResourceStateResponse, InvokeActionRequest, InvokeActionResponse, Layer,
    OpenEphemeralResourceRequest, OpenEphemeralResourceResponse, PlanResourceChangeRequest, PlanResourceChangeResponse,
    ReadDataSourceRequest, ReadDataSourceResponse, ReadResourceRequest, ReadResourceResponse,
};
use denobridge_core::schema::SchemaCatalog;
use denobridge_core::{Call, CallError, Provider};
use tonic::transport::Channel;

use super::call::ProxiedCall;
use crate::client::ExternalProvider;
use crate::launch::ProviderProcess;
use crate::proto::tfplugin6 as pb;

/// Forwards calls that carry a [`ProxiedCall`] unchanged. Layers can also make their own calls, for example for the
/// schema.
#[derive(Clone)]
pub(super) struct UpstreamProvider {
    client: Arc<ExternalProvider>,
    channel: Channel,
}

impl UpstreamProvider {
    pub(super) fn new(
        name: String,
        protocol: u32,
        channel: Channel,
        process: ProviderProcess,
        stop_grace: Duration,
    ) -> Self {
        let client = ExternalProvider::new(name, protocol, channel.clone(), Some(process), stop_grace);
        Self { client: Arc::new(client), channel }
    }

    pub(super) fn client(&self) -> &ExternalProvider {
        &self.client
    }

    pub(super) fn channel(&self) -> &Channel {
        &self.channel
    }
}

macro_rules! forward_methods {
    ($($procedure:ident $name:literal ($request:ident) -> $response:ident;)*) => {
        #[async_trait]
        impl Layer for UpstreamProvider {
            fn inner(&self) -> &dyn Provider {
                &*self.client
            }

            async fn schema_catalog(&self, call: &Call) -> Result<SchemaCatalog, CallError> {
                self.client.schema_catalog(call).await
            }

            $(
                async fn $procedure(&self, call: &Call, request: $request) -> Result<$response, CallError> {
                    let Some(proxied) = call.extension::<ProxiedCall>() else {
                        return self.client.$procedure(call, request).await;
                    };

                    let count_diagnostics = |response: &pb::$procedure::Response| response.diagnostics.len();
                    let response = proxied.forward_unary(self, $name, count_diagnostics).await?;
                    Ok(response.into())
                }
            )*

            async fn invoke_action(
                &self,
                call: &Call,
                request: InvokeActionRequest,
            ) -> Result<InvokeActionResponse, CallError> {
                match call.extension::<ProxiedCall>() {
                    Some(proxied) => Ok(InvokeActionResponse { events: proxied.forward_stream(self).await? }),
                    None => self.client.invoke_action(call, request).await,
                }
            }
        }
    };
}

forward_methods! {
    configure_provider "ConfigureProvider" (ConfigureProviderRequest) -> ConfigureProviderResponse;
    read_resource "ReadResource" (ReadResourceRequest) -> ReadResourceResponse;
    plan_resource_change "PlanResourceChange" (PlanResourceChangeRequest) -> PlanResourceChangeResponse;
    apply_resource_change "ApplyResourceChange" (ApplyResourceChangeRequest) -> ApplyResourceChangeResponse;
    import_resource_state "ImportResourceState" (ImportResourceStateRequest) -> ImportResourceStateResponse;
    read_data_source "ReadDataSource" (ReadDataSourceRequest) -> ReadDataSourceResponse;
    open_ephemeral_resource "OpenEphemeralResource" (OpenEphemeralResourceRequest) -> OpenEphemeralResourceResponse;
}
