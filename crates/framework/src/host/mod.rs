//! An in-process host that drives any [`Provider`] like Terraform Core and validates every response. Use it to test
//! providers without Terraform. `denobridge try` is built on it.
//!
//! ```text
//! Host::start ─► configure ─► resource("type") ─► config ─► plan ─► apply ─► refresh ─► plan … ─► destroy
//!                          │                   ├► load (stored state), import, move_from   └► store
//!                          │                   └► converge (`terraform apply`, then check for an empty plan)
//!                          ├► data_source("type") ─► config ─► read
//!                          ├► ephemeral_resource("type") ─► config ─► open ─► renew … ─► close
//!                          ├► action("type") ─► config ─► plan ─► invoke
//!                          ├► list_resource("type") ─► config ─► list
//!                          ├► state_store("type") ─► config ─► configure ─► lock, write, read, unlock …
//!                          └► function("name") ─► call
//! ```
//!
//! Every method returns a [`Step`] with a result and a [`Report`] of diagnostics and rule violations. Violations also
//! appear as errors, so `report.failed()` covers both. Tests use assertions such as [`Step::expect_ok`]. An
//! [`Observer`] receives each request and response.
//!
//! ```
//! use std::sync::Arc;
//! use denobridge_core::cty::{Type, Value};
//! use denobridge_core::schema::FunctionSignature;
//! use denobridge_framework::ProviderBuilder;
//! use denobridge_framework::erased::function;
//! use denobridge_framework::host::{Host, HostOptions};
//!
//! # #[tokio::main(flavor = "current_thread")] async fn main() {
//! let signature = FunctionSignature {
//!     parameters: Vec::new(),
//!     variadic: None,
//!     returns: Type::Number,
//!     summary: "The answer".to_owned(),
//!     description: "".into(),
//!     deprecation: None,
//! };
//! let provider = ProviderBuilder::new("example")
//!     .function("answer", function(signature, |_| Ok(Value::number(42))))
//!     .build()
//!     .unwrap();
//! let host = Host::start(Arc::new(provider), HostOptions::default()).await.unwrap();
//! let answer = host.function("answer").unwrap().call(&[]).await.expect_some();
//! assert_eq!(answer, Value::number(42));
//! # }
//! ```
//!
//! Like Terraform Core, the host validates before each plan, computes the proposed new state, plans a replacement again
//! as a create, and plans again before apply. It keeps the state from a failed apply and taints a failed create. It
//! also checks that validation is deterministic, that read-only attributes are not configured, and that identities
//! never change.

mod action;
mod apply;
mod component;
mod data_source;
mod determinism;
mod ephemeral_resource;
mod exchange;
mod function;
mod generate_config;
mod import;
mod json;
mod list_resource;
mod move_state;
mod observer;
mod plan;
mod provider;
mod refresh;
mod report;
mod resource;
mod state;
mod state_store;
#[cfg(test)]
mod tests;
mod warnings;

use std::sync::Arc;

use denobridge_core::call::Call;
use denobridge_core::cty::Value;
use denobridge_core::diagnostics::{Diagnostic, Diagnostics};
use denobridge_core::planning::ConfigProblem;
use denobridge_core::provider::{ClientCapabilities, GetProviderSchemaRequest, Provider, ServerCapabilities};
use denobridge_core::schema::ProviderSchema;

use component::ComponentHost;
use determinism::ResultHistory;
pub(crate) use warnings::AuthorWarnings;

pub use action::ActionHost;
pub use data_source::DataSourceHost;
pub use ephemeral_resource::{EphemeralResourceHost, OpenResource};
pub use function::FunctionHost;
pub use list_resource::{ListResourceHost, ListedObject};
pub use move_state::MoveOrigin;
pub use observer::{Exchange, NoopObserver, Observer};
pub use plan::Plan;
pub use report::{Report, Step};
pub use resource::{ConvergeResult, ResourceHost};
pub use state::{ResourceState, StateError, StoredState};
pub use state_store::{OpenStateStore, StateStoreHost};

/// Options for [`Host::start`].
#[derive(Clone)]
pub struct HostOptions {
    /// The Terraform version to report to the provider.
    pub terraform_version: String,
    /// The cancellation token, deadline and log for every request.
    pub call: Call,
    /// Receives every exchange.
    pub observer: Arc<dyn Observer>,
}

impl Default for HostOptions {
    fn default() -> Self {
        Self { terraform_version: "1.14.0".to_owned(), call: Call::new(), observer: Arc::new(NoopObserver) }
    }
}

/// Drives a provider in-process. Cheap to clone.
#[derive(Clone)]
pub struct Host {
    provider: Arc<dyn Provider>,
    schema: Arc<ProviderSchema>,
    server: ServerCapabilities,
    options: HostOptions,
    /// The calling module's `provider_meta` block, if any.
    meta: Option<Value>,
    memory: Arc<ResultHistory>,
    modifier_warnings: Diagnostics,
    import_warnings: Diagnostics,
}

impl Host {
    /// Fetches the provider's schema and creates a host.
    ///
    /// # Errors
    /// Returns the provider's diagnostics if the schema request fails.
    pub async fn start(provider: Arc<dyn Provider>, options: HostOptions) -> Result<Self, Diagnostics> {
        let warnings = Arc::new(AuthorWarnings::default());
        let call = options.call.clone().with_extension(Arc::clone(&warnings));

        let response = match provider.get_provider_schema(&call, GetProviderSchemaRequest {}).await {
            Ok(response) => response,
            Err(error) => return Err(exchange::no_response_error("GetProviderSchema", &error).into()),
        };
        if response.diagnostics.has_errors() {
            return Err(response.diagnostics);
        }

        Ok(Self {
            provider,
            schema: response.schema,
            server: response.server_capabilities,
            options,
            meta: None,
            memory: Arc::default(),
            modifier_warnings: warnings.report(),
            import_warnings: warnings.report_imports(),
        })
    }

    /// Returns a host that uses another [`Call`], for example after the previous one was cancelled.
    #[must_use]
    pub fn with_call(&self, call: Call) -> Self {
        let mut host = self.clone();
        host.options.call = call;
        host
    }

    /// Returns the warnings about plan modifiers that have no effect. [`Host::start`] also prints them.
    /// They are never part of a [`Report`].
    #[must_use]
    pub fn edition_warnings(&self) -> &Diagnostics {
        &self.modifier_warnings
    }

    /// Returns the warnings about models that a default import method cannot build. [`Host::start`] also prints them.
    #[must_use]
    pub fn import_warnings(&self) -> &Diagnostics {
        &self.import_warnings
    }

    /// The provider's schema.
    #[must_use]
    pub fn schema(&self) -> &Arc<ProviderSchema> {
        &self.schema
    }

    /// Returns a host for a managed resource. `name` identifies the instance in messages.
    ///
    /// # Errors
    /// Fails if the provider has no such resource type.
    pub fn resource(&self, type_name: &str, name: &str) -> Result<ResourceHost<'_>, Diagnostic> {
        let subject = format!("{type_name}.{name}");
        let component = ComponentHost::find(self, "resource type", &self.schema.resources, type_name, subject)?;
        let identity = self.schema.identities.get(type_name);
        Ok(ResourceHost { component, identity })
    }

    /// Returns a host for a data source. `name` identifies the instance in messages.
    ///
    /// # Errors
    /// Fails if the provider has no such data source.
    pub fn data_source(&self, type_name: &str, name: &str) -> Result<DataSourceHost<'_>, Diagnostic> {
        let subject = format!("data.{type_name}.{name}");
        let component = ComponentHost::find(self, "data source", &self.schema.data_sources, type_name, subject)?;
        Ok(DataSourceHost { component })
    }

    /// Returns a host for an ephemeral resource. `name` identifies the instance in messages.
    ///
    /// # Errors
    /// Fails if the provider has no such ephemeral resource.
    pub fn ephemeral_resource(&self, type_name: &str, name: &str) -> Result<EphemeralResourceHost<'_>, Diagnostic> {
        let subject = format!("ephemeral.{type_name}.{name}");
        let schemas = &self.schema.ephemeral_resources;
        let component = ComponentHost::find(self, "ephemeral resource", schemas, type_name, subject)?;
        Ok(EphemeralResourceHost { component })
    }

    /// Returns a host for an action. `name` identifies the instance in messages.
    ///
    /// # Errors
    /// Fails if the provider has no such action.
    pub fn action(&self, type_name: &str, name: &str) -> Result<ActionHost<'_>, Diagnostic> {
        let subject = format!("action.{type_name}.{name}");
        let component = ComponentHost::find(self, "action", &self.schema.actions, type_name, subject)?;
        Ok(ActionHost { component })
    }

    /// Returns a host for a list resource. `name` identifies the instance in messages.
    ///
    /// # Errors
    /// Fails if the provider has no such list resource, or no matching managed resource with an identity.
    pub fn list_resource(&self, type_name: &str, name: &str) -> Result<ListResourceHost<'_>, Diagnostic> {
        let subject = format!("list.{type_name}.{name}");
        let component = ComponentHost::find(self, "list resource", &self.schema.list_resources, type_name, subject)?;
        ListResourceHost::new(component)
    }

    /// Returns a host for a state store.
    ///
    /// # Errors
    /// Fails if the provider has no such state store.
    pub fn state_store(&self, type_name: &str) -> Result<StateStoreHost<'_>, Diagnostic> {
        let subject = format!("state store {type_name}");
        let component = ComponentHost::find(self, "state store", &self.schema.state_stores, type_name, subject)?;
        Ok(StateStoreHost { component })
    }

    /// Returns a host for a function.
    ///
    /// # Errors
    /// Fails if the provider has no such function.
    pub fn function(&self, name: &str) -> Result<FunctionHost<'_>, Diagnostic> {
        let Some((name, signature)) = self.schema.functions.get_key_value(name) else {
            return Err(component::unknown_component_error("function", name));
        };
        Ok(FunctionHost { host: self, name: Arc::clone(name), signature })
    }
}

/// The capabilities that this host announces. Deferral is disabled, because the host never retries a deferred change.
const CLIENT_CAPABILITIES: ClientCapabilities = ClientCapabilities {
    deferral_allowed: false,
    write_only_attributes_allowed: true,
    store_planned_private: true,
    computed_blocks_allowed: true,
};

fn config_diagnostic(subject: &str, problem: ConfigProblem) -> Diagnostic {
    Diagnostic::error(problem.summary, format!("{subject}: {problem}.")).at(problem.path)
}
