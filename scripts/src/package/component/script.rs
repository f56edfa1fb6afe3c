//! Builds the context and input with which a generic component runs a package's script.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::empty_block;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;

use crate::client::ScriptRunner;
use crate::client::sensitive_fields::SensitiveFields;
use denobridge_deno::Permissions;
use denobridge_deno::lifecycle::Lifecycle;

/// A script of a package.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::package) struct Script {
    /// The script's path in the package.
    pub file: String,
    /// The script's absolute path or URL.
    pub location: String,
    /// The Deno configuration file for the script.
    pub config_file: Option<String>,
    /// The fields to redact from the trace log.
    pub sensitive_fields: Arc<SensitiveFields>,
    /// The methods and options that the schema declares.
    pub lifecycle: Option<Lifecycle>,
}

/// The provider data of a configured package.
pub(in crate::package) struct PackageData {
    pub scripts: Arc<ScriptRunner>,
    /// The effective permissions of each file.
    pub permissions: BTreeMap<String, Permissions>,
}

/// Returns `true` if the provider is not configured, or if a setting that affects scripts is unknown.
pub(super) fn has_unknown_settings(context: &Context) -> bool {
    context.provider_data::<PackageData>().is_none_or(|data| data.scripts.has_unknown_settings())
}

impl Script {
    /// Adapts a context for the generic component.
    pub(crate) fn script_context(&self, context: &Context) -> Context {
        let data = context.provider_data::<PackageData>();
        let context = context
            .clone()
            .with_extension(Arc::clone(&self.sensitive_fields))
            .with_provider_data(data.map(|data| Arc::clone(&data.scripts) as _));

        match self.lifecycle {
            Some(lifecycle) => context.with_extension(Arc::new(lifecycle)),
            None => context,
        }
    }

    /// Builds the generic component's input from the script's run settings and `members`.
    pub(crate) fn build_input<'m>(
        &self,
        context: &Context,
        schema: &Schema,
        members: impl IntoIterator<Item = (&'m str, Value)>,
    ) -> Value {
        let config_file = match &self.config_file {
            Some(path) => Value::string(path),
            None => Value::null(Type::String),
        };
        let data = context.provider_data::<PackageData>();
        let permissions = data.and_then(|data| data.permissions.get(&self.file).cloned()).unwrap_or_default();

        // The package supplies the location on every call, so it is never stored in the state.
        let mut input = empty_block(&schema.block)
            .with_attribute("path", Value::string(&self.location))
            .with_attribute("config_file", config_file)
            .with_attribute("permissions", permissions_value(&permissions));

        for (name, value) in members {
            input = input.with_attribute(name, value);
        }
        input
    }
}

fn permissions_value(permissions: &Permissions) -> Value {
    let list = |entries: &[String]| Value::list(Type::String, entries.iter().map(Value::string));
    Value::object([
        ("all", Value::bool(permissions.all)),
        ("allow", list(&permissions.allow)),
        ("deny", list(&permissions.deny)),
    ])
}
