//! Pulumi packages and the sources that supply them.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock, RwLock};

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::provider::{GetProviderSchemaRequest, ServerCapabilities};
use denobridge_core::schema::{ProviderSchema, Schema};
use denobridge_core::{Call, Provider};
use denobridge_sdk_gen::{ComponentKind, ComponentNames, Package};
use thiserror::Error;

use crate::configured::LastConfiguration;
use crate::conventions::Conventions;
use crate::lifecycle::SecretInputs;
use crate::recording::SecretNames;

/// Selects the package that a plugin serves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Parameter {
    /// No parameter: the plugin's base package.
    None,
    /// Command-line arguments (`pulumi package add PLUGIN -- ARGS`).
    Arguments(Vec<String>),
    /// The parameter embedded in a generated SDK.
    Value {
        /// The expected package name. The engine requires an exact match.
        name: String,
        /// The package or plugin version. Treat it as a hint, because the engine can send either.
        version: String,
        /// The parameter itself.
        value: Bytes,
    },
}

/// A provider as a Pulumi package.
#[derive(Clone)]
pub struct ServedPackage {
    /// The provider implementation.
    pub provider: Arc<dyn Provider>,
    /// Schema and names.
    pub package: Package,
    /// Name of the package, the first part of its tokens.
    pub name: String,
    /// The package version as MAJOR.MINOR.PATCH, without a leading `v`.
    pub version: String,
    /// The state and validation conventions.
    pub conventions: Conventions,
    /// Resource types in other packages that can be moved to this package.
    pub takes_over: Vec<FormerType>,
}

/// A resource type in another package that uses the [native state format](Conventions::Own). A program can move such a
/// resource to this package with an alias. The provider converts the state as for a Terraform `moved` block.
#[derive(Clone, Debug)]
pub struct FormerType {
    /// The Terraform source address of the type's provider.
    pub provider_address: String,
    /// The names of the type and its properties.
    pub names: Arc<ComponentNames>,
}

/// An error resolving a package.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum PackageError {
    /// The parameter is invalid. The message describes the expected value.
    #[error("{0}")]
    InvalidParameter(String),
    /// The package could not be found or loaded, or its schema could not be generated.
    #[error("{0}")]
    Unavailable(String),
}

/// Resolves parameters to packages.
#[async_trait]
pub trait PackageSource: Send + Sync {
    /// Returns the package for a parameter. Each provider instance calls this separately and has its own configuration,
    /// so return a new provider each time.
    ///
    /// # Errors
    /// The package cannot be resolved. The message is displayed verbatim.
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError>;
}

/// A package with its provider schema loaded.
pub(crate) struct LoadedPackage {
    pub(crate) served: ServedPackage,
    pub(crate) schema: Arc<ProviderSchema>,
    pub(crate) capabilities: ServerCapabilities,
    /// The provider is unconfigured because its configuration has unknown values.
    pub(crate) settings_unknown: AtomicBool,
    /// The secrets in the provider's settings, which it may copy to outputs.
    pub(crate) secret_settings: RwLock<SecretInputs>,
    /// Only used for bridged providers.
    pub(crate) last_configuration: LastConfiguration,
    /// The properties to redact from recordings, computed on first use.
    secret_names: OnceLock<SecretNames>,
}

impl LoadedPackage {
    pub(crate) async fn load(call: &Call, mut served: ServedPackage) -> Result<Self, PackageError> {
        let failed = |reason: String| {
            PackageError::Unavailable(format!(
                "failed to load the provider schema for package {}: {reason}",
                served.name
            ))
        };
        let response = served.provider.get_provider_schema(call, GetProviderSchemaRequest {}).await;
        let response = response.map_err(|error| failed(error.to_string()))?;
        if let Some(error) = response.diagnostics.errors().next() {
            return Err(failed(format!("{}: {}", error.summary, error.detail)));
        }
        let last_configuration = LastConfiguration::default();
        if served.conventions == Conventions::GoBridge {
            served.provider = last_configuration.of(served.provider);
        }
        let (schema, capabilities) = (response.schema, response.server_capabilities);
        let settings_unknown = AtomicBool::new(false);
        let secret_names = OnceLock::new();
        Ok(Self {
            served,
            schema,
            capabilities,
            settings_unknown,
            secret_settings: RwLock::default(),
            last_configuration,
            secret_names,
        })
    }

    /// The properties that the package schema marks as secret.
    pub(crate) fn secret_names(&self) -> &SecretNames {
        self.secret_names.get_or_init(|| SecretNames::of(&self.served.package.schema.to_value()))
    }

    /// The schema of a component; none for functions, which have a signature.
    pub(crate) fn schema_of(&self, component: &ComponentNames) -> Option<&Schema> {
        let of_kind = match component.kind {
            ComponentKind::Resource => &self.schema.resources,
            ComponentKind::DataSource => &self.schema.data_sources,
            ComponentKind::EphemeralResource => &self.schema.ephemeral_resources,
            ComponentKind::Action => &self.schema.actions,
            ComponentKind::ListResource => &self.schema.list_resources,
            ComponentKind::Function => return None,
        };
        of_kind.get(&component.type_name)
    }
}
