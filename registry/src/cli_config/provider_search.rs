//! A read-only view of the CLI configuration settings that decide which provider executable a tool runs.

use std::path::{Path, PathBuf};

use denobridge_process::files::without_dots;
use denobridge_process::user_file;

use super::{CliConfig, ConfigurationError, MethodKind, list_config_files, locate};
use crate::address::{DEFAULT_HOST, ProviderAddress};
use crate::environment::Environment;

/// The places in which Terraform or OpenTofu looks for providers.
#[derive(Debug)]
pub struct ProviderSearch {
    configuration: CliConfig,
    /// The registry of addresses without a hostname.
    default_host: &'static str,
}

impl ProviderSearch {
    /// Reads the configuration that OpenTofu uses.
    ///
    /// # Errors
    /// Fails if a configuration file is unreadable or invalid.
    pub fn of_opentofu(environment: &Environment) -> Result<Self, ConfigurationError> {
        Ok(Self { configuration: CliConfig::load(environment)?, default_host: DEFAULT_HOST })
    }

    /// Reads the configuration that Terraform uses, which excludes OpenTofu's files.
    ///
    /// # Errors
    /// Fails if a configuration file is unreadable or invalid.
    pub fn of_terraform(environment: &Environment) -> Result<Self, ConfigurationError> {
        let mut configuration = CliConfig::default();
        for file in terraform_config_files(environment) {
            configuration.merge_file(&file, environment)?;
        }
        configuration.plugin_cache = environment.path_variable("TF_PLUGIN_CACHE_DIR").or(configuration.plugin_cache);
        Ok(Self { configuration, default_host: "registry.terraform.io" })
    }

    /// The file that contains a `provider_installation` block, which disables the implied local mirrors.
    #[must_use]
    pub fn installation_file(&self) -> Option<&str> {
        self.configuration.installation.as_ref().map(|installation| installation.file.as_str())
    }

    /// The plugin cache that projects share.
    #[must_use]
    pub fn plugin_cache(&self) -> Option<&Path> {
        self.configuration.plugin_cache.as_deref()
    }

    /// The `dev_overrides` folder of a provider.
    #[must_use]
    pub fn dev_override(&self, address: &ProviderAddress) -> Option<&Path> {
        let overrides = &self.configuration.dev_overrides;
        overrides.get(address).or_else(|| overrides.get(&self.resolve_shorthand(address)?)).map(PathBuf::as_path)
    }

    /// Whether the tool searches `implied_mirror`, one of its implied local mirrors, for a provider.
    #[must_use]
    pub fn searches(&self, implied_mirror: &Path, address: &ProviderAddress) -> bool {
        let Some(installation) = &self.configuration.installation else { return true };
        let shortened = self.resolve_shorthand(address);
        installation.methods.iter().any(|method| {
            matches!(&method.kind, MethodKind::FilesystemMirror { dir } if without_dots(dir) == without_dots(implied_mirror))
                && (method.applies_to(address) || shortened.as_ref().is_some_and(|address| method.applies_to(address)))
        })
    }

    /// The parser completes `NAMESPACE/TYPE` with OpenTofu's registry. If the file spells `address` that way, returns the
    /// parser's result.
    fn resolve_shorthand(&self, address: &ProviderAddress) -> Option<ProviderAddress> {
        let text = user_file::read_text(self.installation_file()?).ok()?.to_lowercase();
        let is_short = address.hostname == self.default_host && text.contains(&format!("\"{}/", address.namespace));
        is_short.then(|| ProviderAddress { hostname: DEFAULT_HOST.to_owned(), ..address.clone() })
    }
}

fn terraform_config_files(environment: &Environment) -> Vec<PathBuf> {
    if let Some(named) = locate::config_paths(environment).explicit {
        return vec![named];
    }
    let (base, file, dir) = match cfg!(windows) {
        true => (environment.path_variable("APPDATA"), "terraform.rc", "terraform.d"),
        false => (environment.home(), ".terraformrc", ".terraform.d"),
    };
    base.into_iter().flat_map(|base| [vec![base.join(file)], list_config_files(&base.join(dir))]).flatten().collect()
}
