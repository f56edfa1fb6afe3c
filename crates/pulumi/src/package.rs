//! Pulumi packages and the sources that supply them.

use std::collections::HashMap;
use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::cty::Type;
use denobridge_core::provider::catalog_of;
use denobridge_core::schema::{Schema, SchemaCatalog};
use denobridge_core::{Call, Provider};
use denobridge_sdk_gen::{ComponentNames, Package};
use parking_lot::{Mutex, RwLock};

use crate::conventions::Conventions;
pub use crate::errors::PackageError;
use crate::last_config::LastConfig;
use crate::options::LifecycleOptions;
use crate::secrets::copies::SecretInputs;
use crate::secrets::schema_names::SecretNames;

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

impl ServedPackage {
    /// Returns `true` if the package can take over the generic script resource. Such a package converts stored state
    /// itself, as scripts do.
    pub(crate) fn is_script_package(&self) -> bool {
        !self.takes_over.is_empty()
    }

    /// Generates the package schema. The text is not retained, because it is large and the engine requests it once.
    pub(crate) fn generate_schema(&self) -> Result<String, PackageError> {
        self.package.schema.generate().map_err(|error| self.unavailable_error("generate the schema", error))
    }

    fn secret_names(&self) -> Result<SecretNames, PackageError> {
        let text = self.generate_schema()?;
        let schema = serde_json::from_str(&text).map_err(|error| self.unavailable_error("parse the schema", error))?;
        Ok(SecretNames::from_schema(&schema))
    }

    pub(crate) fn unavailable_error(&self, action: &str, reason: impl Display) -> PackageError {
        PackageError::Unavailable(format!("failed to {action} for package {}: {reason}", self.name))
    }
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

/// Resolves parameters to packages.
#[async_trait]
pub trait PackageSource: Send + Sync {
    /// Returns the package for a parameter. Each provider instance calls this separately and has its own configuration,
    /// so return a new provider each time.
    ///
    /// # Errors
    /// The package cannot be resolved. The message is displayed verbatim.
    async fn resolve(&self, call: &Call, parameter: Parameter) -> Result<ServedPackage, PackageError>;

    /// Returns the options of the package that [`resolve`](Self::resolve) has returned for the same parameter.
    fn lifecycle_options(&self, _parameter: &Parameter) -> LifecycleOptions {
        LifecycleOptions::default()
    }
}

/// A package with its provider's schema catalog.
pub(crate) struct LoadedPackage {
    pub(crate) served: ServedPackage,
    pub(crate) schema: SchemaCatalog,
    pub(crate) options: LifecycleOptions,
    /// The provider is unconfigured because its configuration has unknown values.
    pub(crate) settings_unknown: AtomicBool,
    /// The secrets in the provider's settings, which it may copy to outputs.
    pub(crate) secret_settings: RwLock<SecretInputs>,
    /// The provider's most recent configuration. Only set for bridged providers.
    pub(crate) last_configuration: LastConfig,
    /// The properties to redact from recordings. Empty unless the run is recorded.
    secret_names: SecretNames,
    /// The implied type of each resource schema that has been used, by token.
    state_types: Mutex<HashMap<Arc<str>, Type>>,
}

impl LoadedPackage {
    /// Loads the provider's schema catalog. Types are decoded lazily unless the run is recorded, because redaction
    /// needs the secret properties of the whole package.
    pub(crate) async fn load(call: &Call, mut served: ServedPackage, is_recorded: bool) -> Result<Self, PackageError> {
        let schema = catalog_of(call, &*served.provider)
            .await
            .map_err(|reason| served.unavailable_error("load the provider schema", reason))?;
        let secret_names = if is_recorded { served.secret_names()? } else { SecretNames::default() };

        let last_configuration = LastConfig::default();
        if served.conventions == Conventions::GoBridge {
            served.provider = last_configuration.wrap(served.provider);
        }

        Ok(Self {
            served,
            schema,
            options: LifecycleOptions::default(),
            settings_unknown: AtomicBool::new(false),
            secret_settings: RwLock::default(),
            last_configuration,
            secret_names,
            state_types: Mutex::default(),
        })
    }

    /// Returns the properties that the package schema marks as secret.
    pub(crate) fn secret_names(&self) -> &SecretNames {
        &self.secret_names
    }

    /// Looks up a component by token. The first lookup decodes its schema and builds its name tables.
    pub(crate) fn component(&self, token: &str) -> Result<Option<Arc<ComponentNames>>, PackageError> {
        let component = self
            .served
            .package
            .names
            .try_component(token)
            .map_err(|error| self.served.unavailable_error(&format!("load `{token}`"), error))?;
        Ok(component.cloned())
    }

    /// Returns the implied type of a resource's schema. The type is cached, because deriving it walks the whole schema.
    pub(crate) fn state_type(&self, token: &Arc<str>, schema: &Schema) -> Type {
        let mut types = self.state_types.lock();
        types.entry(Arc::clone(token)).or_insert_with(|| schema.implied_type()).clone()
    }

    /// Returns the schema of a component, or `None` for a function, which has a signature instead.
    pub(crate) fn component_schema(&self, component: &ComponentNames) -> Result<Option<&Schema>, PackageError> {
        let Some(kind) = component.kind.schema_kind() else { return Ok(None) };
        self.schema
            .get(kind, &component.type_name)
            .map_err(|error| self.served.unavailable_error(&format!("load `{}`", component.token), error))
    }
}
