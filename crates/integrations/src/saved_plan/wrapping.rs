//! Wraps providers for one apply, so that they send events once the unknown values are known.
//!
//! The wrappers are `dev_overrides` in a private CLI configuration. A shim can replace that file, and the environment can
//! reattach a provider, so the tool itself must confirm that it uses them.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use super::PlanCommand;
use crate::process::Launcher;
use crate::run_state::CommandDir;

/// Selects the CLI configuration of Terraform and OpenTofu.
pub(crate) const CLI_CONFIG_VARIABLE: &str = "TF_CLI_CONFIG_FILE";

/// Precedes each CLI configuration file in the tool's log.
const LOADING_PREFIX: &str = "Loading CLI configuration from ";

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

/// What the tool reports when it starts.
struct Startup {
    cli_config_files: Vec<PathBuf>,
    is_opentofu: bool,
}

impl PlanCommand {
    /// Wraps `providers`. Returns the CLI configuration for the apply, or the reason why it would not use the wrappers.
    pub(crate) async fn wrap_providers(
        &self,
        providers: &BTreeSet<Arc<str>>,
        dir: &CommandDir,
        launcher: Arc<dyn Launcher>,
    ) -> Result<PathBuf, String> {
        let Startup { cli_config_files, is_opentofu } = self.probe_startup().await?;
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

        // A wrapper registers in the command's folder when it starts.
        wrapped.start_providers().await?;
        let participants = dir.participants();
        match providers.iter().find(|provider| !participants.iter().any(|address| **address == ***provider)) {
            Some(provider) => Err(format!("{} did not start the wrapper of {provider}", self.program_name())),
            None => Ok(cli_config),
        }
    }

    async fn probe_startup(&self) -> Result<Startup, String> {
        let (log, dir) = self.startup_log().await?;

        // A shim may run the tool several times, and the last run is the apply.
        let start = log.rfind(" CLI args: ").ok_or("a shim hides the tool's log, which names its CLI configuration")?;
        let files = log[start..].lines().filter_map(|line| line.split_once(LOADING_PREFIX));

        Ok(Startup {
            cli_config_files: files.map(|(_, file)| dir.join(file)).collect(),
            is_opentofu: log.contains("OpenTofu version:"),
        })
    }
}
