//! Runs Pulumi offline, independent of the user's own settings.

use std::path::Path;
use std::process::Command;

use crate::process;

/// Gives a Pulumi command its own home directory, and a local backend in the existing directory `state`.
pub fn isolate(command: &mut Command, home: &Path, state: &Path) {
    process::remove_env_vars(command, &["PULUMI_"]);
    command.env("PULUMI_HOME", home).env("PULUMI_BACKEND_URL", format!("file://{}", state.display()));
    command.env("PULUMI_CONFIG_PASSPHRASE", "demo");
    // Everything is installed, so disable downloads and update checks.
    command.env("PULUMI_SKIP_UPDATE_CHECK", "1").env("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", "1");
    command.env("PULUMI_DISABLE_REGISTRY_RESOLVE", "1");
}
