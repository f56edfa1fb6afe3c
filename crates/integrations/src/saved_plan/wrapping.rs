//! Wraps providers for one apply, so that they send events once the unknown values are known.
//!
//! The wrappers are `dev_overrides` in a private CLI configuration. A shim can replace that file, so the tool itself
//! must confirm that it loads the file.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use super::PlanCommand;
use crate::configuration::names_provider;
use crate::process::Launcher;
use crate::run_state::CommandDir;
use crate::startup_probe::Startup;

/// Selects the CLI configuration of Terraform and OpenTofu.
pub(crate) const CLI_CONFIG_VARIABLE: &str = "TF_CLI_CONFIG_FILE";

/// Lists the running providers that the tool uses in place of any executable.
const REATTACH_VARIABLE: &str = "TF_REATTACH_PROVIDERS";

/// The providers to wrap, and the places in which the tool finds them.
pub struct WrapRequest {
    /// The source addresses of the providers.
    pub providers: BTreeSet<Arc<str>>,
    /// The CLI configuration files that the tool loads, in order.
    pub cli_config_files: Vec<PathBuf>,
    /// Whether the tool is OpenTofu, which has another default registry.
    pub is_opentofu: bool,
    /// The directory of the configuration and its lock file.
    pub root_module: PathBuf,
    /// The directory in which `init` has installed the providers.
    pub data_dir: PathBuf,
    /// The command's private folder.
    pub command_dir: CommandDir,
}

impl PlanCommand {
    /// Wraps `providers`. Returns the CLI configuration for the apply, or the reason why it would not use the wrappers.
    pub(crate) async fn wrap_providers(
        &self,
        providers: &BTreeSet<Arc<str>>,
        dir: &CommandDir,
        launcher: Arc<dyn Launcher>,
    ) -> Result<PathBuf, String> {
        if self.reattaches_any(providers) {
            return Err(format!("{REATTACH_VARIABLE} replaces the provider"));
        }

        let Startup { cli_config_files, is_opentofu, .. } = self.probe_startup().await?;
        let request = WrapRequest {
            providers: providers.clone(),
            cli_config_files,
            is_opentofu,
            root_module: self.root_module_dir(),
            data_dir: self.data_dir(),
            command_dir: dir.clone(),
        };

        // Verifying a provider reads its whole executable.
        let wrapping = tokio::task::spawn_blocking(move || launcher.wrap_providers(&request));
        let cli_config = wrapping.await.map_err(|error| error.to_string())??;

        let wrapped = self.with_variable(CLI_CONFIG_VARIABLE, cli_config.as_os_str());
        if !wrapped.probe_startup().await?.cli_config_files.contains(&cli_config) {
            return Err(format!("a shim replaces {CLI_CONFIG_VARIABLE}"));
        }
        Ok(cli_config)
    }

    fn reattaches_any(&self, providers: &BTreeSet<Arc<str>>) -> bool {
        let text = self.variable(REATTACH_VARIABLE).unwrap_or_default();
        let reattached: serde_json::Map<_, _> = serde_json::from_str(&text).unwrap_or_default();
        reattached.keys().any(|source| providers.iter().any(|provider| names_provider(source, provider)))
    }
}
