//! The generic provider: Terraform components that run any Deno script by its path.
//!
//! Scripts use JSON-RPC over stdio. denobridge extends the Go provider's contract with optional request fields:
//! - `read` receives the stored `state` and `sensitiveState`.
//! - `modifyPlan` receives `unknownPaths` if `nextProps` has unknown values, which are sent as null. Each path is
//!   `"nextProps"` followed by field names (strings) and indexes (numbers). If the props are entirely unknown,
//!   `nextProps` is `{}` and the only path is `["nextProps"]`.
//!
//! `modifyPlan` may also return `plannedState`, so that dependent resources can be planned. `create` or `update` must
//! then return that state. `health` may declare missing methods and the option `alwaysPlan`.

mod action;
mod data_source;
mod ephemeral;
mod function;
mod import_id;
mod list;
mod remote_options;
pub(crate) mod resource;
mod schema;
mod script;

#[cfg(test)]
pub(crate) mod tests;

use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::{Diagnostics, Provider};
use denobridge_framework::provider::Configured;
use denobridge_framework::{BuildError, ConfigureContext, ProviderBuilder};

use crate::client::UnconfiguredRunner;
use crate::client::settings::{self, version_conflict_warning};

pub use crate::client::ownership::HostState;
pub use crate::client::runtime::{HintProvider, Runtime};
pub use crate::client::traffic;
pub use resource::ScriptResource;

// A package's provider has the same settings.
pub(crate) use schema::{permission_attributes as permissions_schema, provider as provider_schema};

/// The provider's name, which prefixes all its type names.
pub const PROVIDER_NAME: &str = denobridge_core::well_known::PLUGIN_NAME;
/// Terraform's name of the resource, and of the list resource that finds its objects.
pub const RESOURCE: &str = crate::client::resource_type::GENERIC_RESOURCE;
/// Terraform's name of the data source.
pub const DATA_SOURCE: &str = "denobridge_datasource";
/// Terraform's name of the ephemeral resource.
pub const EPHEMERAL_RESOURCE: &str = "denobridge_ephemeral_resource";
/// The function's name in Terraform.
pub const FUNCTION: &str = "call";
/// Terraform's name of the action.
pub const ACTION: &str = "denobridge_action";
/// The variable that lists the resource types whose existing objects to adopt.
pub const ADOPT_VARIABLE: &str = crate::lifecycle::recovery::ADOPT_VARIABLE;
/// The summary of the error for a create whose object `find` has found.
pub const OBJECT_EXISTS_SUMMARY: &str = crate::lifecycle::recovery::EXISTS_SUMMARY;
/// The provider setting that specifies an integrations file.
pub const INTEGRATIONS_SETTING: &str = "integrations";

/// Process-level options of the generic provider.
#[derive(Clone, Default)]
pub struct GenericOptions {
    /// Owns the script processes. Keep a clone to shut them down.
    pub runtime: Runtime,
    /// The Deno executable for functions, which have no provider configuration. Defaults to the environment's.
    pub deno: Option<PathBuf>,
}

/// Builds the generic provider.
///
/// # Errors
/// Only on a bug in denobridge, because the components are fixed.
pub fn provider(options: GenericOptions) -> Result<Arc<dyn Provider>, BuildError> {
    let GenericOptions { runtime, deno } = options;
    let functions = function::ScriptFunction(UnconfiguredRunner::new(runtime.clone(), deno));

    let provider = ProviderBuilder::new(PROVIDER_NAME)
        .config_schema(schema::provider())
        .validate(|config| match settings::Settings::from_config(config) {
            Ok(_) => Diagnostics::new(),
            Err(error) => error.into(),
        })
        .configure(move |context| {
            let runtime = runtime.clone();
            async move { configure(&runtime, &context).await }
        })
        .resource(RESOURCE, Box::new(resource::ScriptResource))
        .data_source(DATA_SOURCE, Box::new(data_source::ScriptDataSource))
        .ephemeral_resource(EPHEMERAL_RESOURCE, Box::new(ephemeral::ScriptEphemeralResource))
        .list_resource(RESOURCE, Box::new(list::ScriptListResource))
        .function(FUNCTION, Box::new(functions))
        .action(ACTION, Box::new(action::ScriptAction))
        .build()?;
    Ok(Arc::new(provider))
}

async fn configure(runtime: &Runtime, context: &ConfigureContext) -> Configured {
    let settings = match settings::Settings::from_config(&context.config) {
        Ok(settings) => settings,
        Err(diagnostic) => return Configured { data: None, diagnostics: diagnostic.into() },
    };

    let scripts = runtime.create_runner(settings, context.call.log_sink());
    let diagnostics = version_conflict_warning(&context.config).await.into_iter().collect();
    Configured { data: Some(Arc::new(scripts)), diagnostics }
}
