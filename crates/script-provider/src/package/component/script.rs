//! Prepares a package's script for a call.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_deno::Permissions;
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_framework::Context;

use crate::client::sensitive_fields::SensitiveFields;
use crate::client::{ResourceType, Script, ScriptMethod, ScriptRunner};

/// A script of a package, without the provider's configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::package) struct DeclaredScript {
    /// The script's path in the package.
    pub file: String,
    /// The script's absolute path or URL. It is never stored in the state.
    pub location: String,
    /// The Deno configuration file for the script.
    pub config_file: Option<String>,
    /// The fields to redact from the trace log.
    pub sensitive_fields: Arc<SensitiveFields>,
    /// The methods and options that the schema declares.
    pub lifecycle: Option<Lifecycle>,
    /// The names of the resource, if the script is one.
    pub resource_type: Option<Arc<ResourceType>>,
}

/// The provider data of a configured package.
pub(in crate::package) struct PackageData {
    pub scripts: Arc<ScriptRunner>,
    /// The effective permissions of each file.
    pub permissions: BTreeMap<String, Permissions>,
    /// The settings that select the account.
    pub account: Vec<super::resource::AccountSetting>,
    /// The settings that select the server of each file.
    pub servers: BTreeMap<String, Vec<super::resource::AccountSetting>>,
}

/// Returns `true` if the provider is not configured, or if a setting that affects scripts is unknown.
pub(super) fn has_unknown_settings(context: &Context) -> bool {
    context.provider_data::<PackageData>().is_none_or(|data| data.scripts.has_unknown_settings())
}

impl DeclaredScript {
    /// Returns the script with the provider's settings and grants. A failure is reported as one of `method`.
    pub(crate) fn configured(&self, context: &Context, method: ScriptMethod) -> Result<Script, Diagnostic> {
        let data = context.provider_data::<PackageData>().ok_or_else(|| method.unconfigured_error())?;
        let permissions = data.permissions.get(&self.file).cloned().unwrap_or_default();

        Ok(self.with_runner(Arc::clone(&data.scripts), permissions))
    }

    /// Returns the script without any permission.
    pub(crate) fn unconfigured(&self, runner: Arc<ScriptRunner>) -> Script {
        self.with_runner(runner, Permissions::default())
    }

    fn with_runner(&self, runner: Arc<ScriptRunner>, permissions: Permissions) -> Script {
        let spec = runner.spec(&self.location, self.config_file.clone(), permissions);
        let sensitive_fields = Arc::clone(&self.sensitive_fields);

        Script {
            declared: self.lifecycle,
            sensitive_fields,
            resource_type: self.resource_type.clone(),
            ..Script::new(runner, spec)
        }
    }
}
