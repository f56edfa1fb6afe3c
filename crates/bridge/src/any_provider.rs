//! The empty package that the plugin serves under the Go plugin's names until it is parameterized.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::provider::{
    GetProviderSchemaRequest, GetProviderSchemaResponse, StopProviderRequest, StopProviderResponse,
};
use denobridge_core::schema::ProviderSchema;
use denobridge_core::{Call, CallError, Provider};
use denobridge_pulumi::{Conventions, PackageError, ServedPackage};
use denobridge_sdk_gen::{BridgedOptions, Package, generate_bridged, unparameterized};

use super::PluginIdentity;

/// A provider with an empty schema.
pub struct AnyProvider;

impl AnyProvider {
    /// Returns the Go plugin's unparameterized package. The version in its schema has a `v` prefix.
    ///
    /// # Errors
    /// Fails if the empty schema cannot be generated, which no input should cause.
    pub fn package(plugin: &PluginIdentity) -> Result<ServedPackage, PackageError> {
        let PluginIdentity { name, version } = plugin.clone();
        let unavailable =
            |error| PackageError::Unavailable(format!("failed to generate the schema of the package {name}: {error}"));

        let options = BridgedOptions::new(&name, &version);
        let empty = generate_bridged(&ProviderSchema::default(), &options).map_err(unavailable)?;
        let schema = unparameterized(&name, &format!("v{version}")).map_err(unavailable)?;

        Ok(ServedPackage {
            provider: Arc::new(Self),
            package: Package { schema, names: empty.names },
            name,
            version,
            conventions: Conventions::GoBridge,
            takes_over: Vec::new(),
        })
    }
}

#[async_trait]
impl Provider for AnyProvider {
    async fn get_provider_schema(
        &self,
        _: &Call,
        _: GetProviderSchemaRequest,
    ) -> Result<GetProviderSchemaResponse, CallError> {
        Ok(GetProviderSchemaResponse::default())
    }

    async fn stop_provider(&self, _: &Call, _: StopProviderRequest) -> Result<StopProviderResponse, CallError> {
        Ok(StopProviderResponse::default())
    }
}
