//! Builds a provider from components.

use std::any::Any;
use std::fmt::Display;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::hinted::HintLine;
use denobridge_core::provider::{ClientCapabilities, Deferred};
use denobridge_core::schema::Schema;
use denobridge_core::{Call, Diagnostics, Provider};
use thiserror::Error;

use crate::edition::Edition;
use crate::erased::{
    ErasedAction, ErasedCapability, ErasedDataSource, ErasedEphemeralResource, ErasedFunction, ErasedListResource,
    ErasedResource, ErasedStateStore,
};
use crate::hub::{Component, Hub, Registration};
use crate::instances::Lifecycle;
use crate::model::FieldRules;
use crate::schema::SchemaProblem;
#[doc(hidden)]
pub use crate::server::OnDemandType;
use crate::server::{OnDemandComponents, Server};

/// Shared data from the configure function, such as an API client. `None` until the provider is configured.
pub type ProviderData = Option<Arc<dyn Any + Send + Sync>>;

pub(crate) type ValidateFn = Box<dyn Fn(&Value) -> Diagnostics + Send + Sync>;

pub(crate) type DeferFn = Box<dyn Fn(&Value) -> Option<Deferred> + Send + Sync>;

pub(crate) type ConfigureFn =
    Box<dyn Fn(ConfigureContext) -> Pin<Box<dyn Future<Output = Configured> + Send>> + Send + Sync>;

/// The behaviour of the model that declares the provider configuration.
#[derive(Clone)]
pub(crate) struct ConfigModel {
    pub rules: FieldRules,
    pub check: fn(&Value) -> Diagnostics,
}

/// The request for [`ProviderBuilder::configure`].
#[derive(Clone, Debug)]
pub struct ConfigureContext {
    /// Cancellation, deadline and log.
    pub call: Call,
    /// The provider configuration. It may contain unknown values during planning.
    pub config: Value,
    /// The client's Terraform version.
    pub terraform_version: String,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// The result of configuring a provider.
#[derive(Clone, Default)]
pub struct Configured {
    /// The data that [`crate::Context::provider_data`] returns.
    pub data: ProviderData,
    /// Errors and warnings, in the order they occurred.
    pub diagnostics: Diagnostics,
}

/// An error from [`ProviderBuilder::build`].
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum BuildError {
    /// Two components of a kind have the same name.
    #[error("provider {provider}: duplicate {kind} name {name}")]
    Duplicate {
        /// The provider's name.
        provider: String,
        /// The kind of component.
        kind: &'static str,
        /// The duplicate name.
        name: String,
    },
    /// A provider setting is declared twice.
    #[error("provider {provider}: both {} and {} declare the setting {setting}", owners[0], owners[1])]
    SettingClash {
        /// The provider's name.
        provider: String,
        /// The setting.
        setting: String,
        /// The provider or capabilities that declare the setting.
        owners: [String; 2],
    },
    /// A component refers to an unregistered capability.
    #[error("provider {provider}: {component} refers to the unregistered capability {capability}")]
    UnknownCapability {
        /// The provider's name.
        provider: String,
        /// The component's kind and name, such as `resource example_thing`.
        component: String,
        /// The capability.
        capability: String,
    },
    /// A component is invalid.
    #[error("provider {provider}: {component}: {reason}")]
    Component {
        /// The provider's name.
        provider: String,
        /// The component's kind and name, such as `resource example_thing`.
        component: String,
        /// The cause.
        reason: String,
    },
    /// The provider declares no edition, and has fields whose plans depend on it.
    #[error(
        "provider {provider} must declare its edition. Since denobridge 0.10, an update plans these computed fields \
         inside sets as unknown, which could replace the resources that use them:{}\n{hint}",
        bullet_list(.fields),
        hint = HintLine("add `use_state_for_unknown` to each field that never changes. Otherwise, call \
                         `.edition(Edition::V3)` on the `Plugin`, or on the `ProviderBuilder` if you build it directly.")
    )]
    Edition {
        /// The provider's name.
        provider: String,
        /// The paths of the fields.
        fields: Vec<String>,
    },
    /// A schema would be rejected by Terraform or would crash it.
    #[error("provider {provider} has {} in its schemas:{}", format_error_count(.problems), bullet_list(.problems))]
    Schema {
        /// The provider's name.
        provider: String,
        /// All schema errors in all components.
        problems: Vec<SchemaProblem>,
    },
}

fn format_error_count(problems: &[SchemaProblem]) -> String {
    if problems.len() == 1 { "1 error".to_owned() } else { format!("{} errors", problems.len()) }
}

fn bullet_list(items: &[impl Display]) -> String {
    items.iter().map(|item| format!("\n  - {item}")).collect()
}

/// Builds a provider from its configuration and components, which may be created at run time.
///
/// An invalid component that is added directly fails [`ProviderBuilder::build`]. A [`Hub`] accepts components until the
/// schema is first served, and its invalid components are skipped with a warning.
pub struct ProviderBuilder {
    pub(crate) name: String,
    pub(crate) config_schema: Schema,
    pub(crate) config_model: Option<ConfigModel>,
    pub(crate) meta_schema: Option<Schema>,
    pub(crate) validate: Option<ValidateFn>,
    pub(crate) configure: Option<ConfigureFn>,
    pub(crate) defer: Option<DeferFn>,
    pub(crate) components: Vec<(Arc<str>, Registration)>,
    pub(crate) on_demand: OnDemandComponents,
    pub(crate) hub: Option<Arc<Hub>>,
    /// The module within which components are discovered; empty for all.
    pub(crate) discover: Option<&'static str>,
    pub(crate) lifecycle: Arc<Lifecycle>,
    pub(crate) edition: Option<Edition>,
}

macro_rules! adders {
    ($($(#[$doc:meta])* $method:ident($component:ident);)*) => {
        $(
            $(#[$doc])*
            #[must_use]
            pub fn $method(self, name: impl Into<Arc<str>>, component: Box<dyn $component>) -> Self {
                self.component(name, component)
            }
        )*
    };
}

impl ProviderBuilder {
    /// Creates a builder with no configuration or components. `name` appears in diagnostics.
    #[must_use]
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            config_schema: Schema::default(),
            config_model: None,
            meta_schema: None,
            validate: None,
            configure: None,
            defer: None,
            components: Vec::new(),
            on_demand: OnDemandComponents::default(),
            hub: None,
            discover: None,
            lifecycle: Arc::default(),
            edition: None,
        }
    }

    /// Sets the provider configuration schema. Capabilities add their settings to it.
    #[must_use]
    pub fn config_schema(mut self, schema: Schema) -> Self {
        self.config_schema = schema;
        self
    }

    /// Sets the schema of `provider_meta` blocks. See [`crate::Context::provider_meta`].
    #[must_use]
    pub fn meta_schema(mut self, schema: Schema) -> Self {
        self.meta_schema = Some(schema);
        self
    }

    /// Sets a validator for the provider configuration. It runs after schema validation and before `configure`, even if
    /// the provider is never configured. Values may be unknown. It must have no side effects.
    #[must_use]
    pub fn validate<F>(mut self, validate: F) -> Self
    where
        F: Fn(&Value) -> Diagnostics + Send + Sync + 'static,
    {
        self.validate = Some(Box::new(validate));
        self
    }

    /// Sets the function that creates the provider data from the configuration. Reconfiguring replaces the data for new
    /// calls only. The Terraform protocol server rejects reconfiguration except in debug mode.
    #[must_use]
    pub fn configure<F, R>(mut self, configure: F) -> Self
    where
        F: Fn(ConfigureContext) -> R + Send + Sync + 'static,
        R: Future<Output = Configured> + Send + 'static,
    {
        self.configure = Some(Box::new(move |context| Box::pin(configure(context))));
        self
    }

    /// Defers all operations while `defer` returns a reason for the provider configuration. Their handlers are then
    /// skipped. Configuring fails if the client does not allow deferral.
    #[must_use]
    pub fn defer_while<F>(mut self, defer: F) -> Self
    where
        F: Fn(&Value) -> Option<Deferred> + Send + Sync + 'static,
    {
        self.defer = Some(Box::new(defer));
        self
    }

    adders! {
        /// Adds an untyped managed resource with a full type name, such as `example_thing`.
        resource(ErasedResource);
        /// Adds an untyped data source with its full type name.
        data_source(ErasedDataSource);
        /// Adds a function, called as `provider::example::name`.
        function(ErasedFunction);
        /// Adds an untyped ephemeral resource with its full type name.
        ephemeral_resource(ErasedEphemeralResource);
        /// Adds an untyped action with its full type name.
        action(ErasedAction);
        /// Adds an untyped list resource. The name must match its managed resource.
        list_resource(ErasedListResource);
        /// Adds an untyped state store with its full type name.
        state_store(ErasedStateStore);
        /// Adds an untyped capability. Diagnostics and [`ProviderBuilder::component_of`] refer to it by name.
        capability(ErasedCapability);
    }

    /// Adds a component of any kind.
    #[must_use]
    pub fn component(mut self, name: impl Into<Arc<str>>, component: impl Into<Component>) -> Self {
        self.components.push((name.into(), Registration { component: component.into(), capability: None }));
        self
    }

    /// Adds a component of any kind that belongs to a capability.
    #[must_use]
    pub fn component_of(
        mut self,
        capability: impl Into<Arc<str>>,
        name: impl Into<Arc<str>>,
        component: impl Into<Component>,
    ) -> Self {
        let capability = Some(capability.into());
        self.components.push((name.into(), Registration { component: component.into(), capability }));
        self
    }

    /// Adds components that are built and validated only when a request needs them. They have no capability and give
    /// no value guarantees.
    #[doc(hidden)]
    #[must_use]
    pub fn on_demand(mut self, declared: OnDemandType) -> Self {
        self.on_demand.add(declared);
        self
    }

    /// Serves the components of a hub, such as [`Hub::process`], including those registered later.
    #[must_use]
    pub fn hub(mut self, hub: Arc<Hub>) -> Self {
        self.hub = Some(hub);
        self
    }

    /// Registers all marked components in the builder's hub, creating one if needed. Invalid components are skipped
    /// with a warning. See [`crate::discovery`].
    #[must_use]
    pub fn discover(self) -> Self {
        self.discover_in("")
    }

    /// Registers the marked components of one module or crate: `discover_in(module_path!())`.
    #[must_use]
    pub fn discover_in(mut self, module: &'static str) -> Self {
        self.discover = Some(module);
        self
    }

    /// Records object lifecycle events in `lifecycle`.
    #[must_use]
    pub fn lifecycle(mut self, lifecycle: Arc<Lifecycle>) -> Self {
        self.lifecycle = lifecycle;
        self
    }

    /// Accepts that an update plans the computed fields inside sets as unknown. Without this call, such a field needs
    /// `use_state_for_unknown`. `Plugin::edition` makes the call for a provider that a plugin builds.
    #[must_use]
    pub fn edition(mut self, edition: Edition) -> Self {
        self.edition = Some(edition);
        self
    }

    /// Validates all components and builds the provider.
    ///
    /// # Errors
    /// Fails if components conflict, schemas are invalid, or the provider needs an [edition](Self::edition). All schema
    /// errors are reported together.
    pub fn build(self) -> Result<impl Provider + use<>, BuildError> {
        Server::new(self)
    }
}
