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
    /// The registry hostname that the tool assumes for addresses without one.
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

        if let Some(dir) = environment.path_variable("TF_PLUGIN_CACHE_DIR") {
            configuration.plugin_cache = Some(dir);
        }

        Ok(Self { configuration, default_host: "registry.terraform.io" })
    }

    /// Returns the file that contains a `provider_installation` block, which disables the implied local mirrors.
    #[must_use]
    pub fn installation_file(&self) -> Option<&str> {
        self.configuration.installation.as_ref().map(|installation| installation.file.as_str())
    }

    /// Returns the plugin cache that projects share.
    #[must_use]
    pub fn plugin_cache(&self) -> Option<&Path> {
        self.configuration.plugin_cache.as_deref()
    }

    /// Returns the `dev_overrides` folder of a provider.
    #[must_use]
    pub fn dev_override(&self, address: &ProviderAddress) -> Option<&Path> {
        let overrides = &self.configuration.dev_overrides;
        if let Some(dir) = overrides.get(address) {
            return Some(dir);
        }

        let shorthand = self.resolve_shorthand(address)?;
        overrides.get(&shorthand).map(PathBuf::as_path)
    }

    /// Returns `true` if the tool searches `implied_mirror`, one of its implied local mirrors, for a provider.
    #[must_use]
    pub fn searches(&self, implied_mirror: &Path, address: &ProviderAddress) -> bool {
        let Some(installation) = &self.configuration.installation else { return true };
        let shorthand = self.resolve_shorthand(address);
        let aliases = [address, shorthand.as_ref().unwrap_or(address)];

        installation.methods.iter().any(|method| {
            let MethodKind::FilesystemMirror { dir } = &method.kind else { return false };
            if without_dots(dir) != without_dots(implied_mirror) {
                return false;
            }

            method.applies_to_aliases(&aliases)
        })
    }

    /// Returns the filesystem mirrors that the tool searches for a provider, in order, or `None` if it also uses a
    /// remote source.
    #[must_use]
    pub fn local_sources(&self, address: &ProviderAddress, environment: &Environment) -> Option<Vec<PathBuf>> {
        let Some(installation) = &self.configuration.installation else {
            // An implied mirror that has the provider hides its registry.
            let mirrors = locate::implied_mirrors(environment);
            let hides_registry = mirrors.iter().any(|mirror| mirror.join(address.to_string()).is_dir());
            return hides_registry.then_some(mirrors);
        };
        let shorthand = self.resolve_shorthand(address);
        let aliases = [address, shorthand.as_ref().unwrap_or(address)];

        let mut mirrors = Vec::new();
        for method in &installation.methods {
            if method.applies_to_aliases(&aliases) {
                let MethodKind::FilesystemMirror { dir } = &method.kind else { return None };
                mirrors.push(dir.clone());
            }
        }
        Some(mirrors)
    }

    /// Returns the address under which the parsed configuration lists a provider that the file writes as
    /// `NAMESPACE/TYPE`.
    ///
    /// The parser always completes such an address with OpenTofu's registry, even when reading Terraform's
    /// configuration.
    fn resolve_shorthand(&self, address: &ProviderAddress) -> Option<ProviderAddress> {
        let file = self.installation_file()?;
        let text = user_file::read_text(file).ok()?.to_lowercase();

        // The parsed configuration does not record which addresses were abbreviated, so search the text for
        // `"NAMESPACE/`.
        let shorthand_prefix = format!("\"{}/", address.namespace);
        if address.hostname != self.default_host || !text.contains(&shorthand_prefix) {
            return None;
        }

        Some(ProviderAddress { hostname: DEFAULT_HOST.to_owned(), ..address.clone() })
    }
}

fn terraform_config_files(environment: &Environment) -> Vec<PathBuf> {
    if let Some(file) = locate::config_paths(environment).explicit {
        return vec![file];
    }

    let (base, file_name, dir_name) = if cfg!(windows) {
        (environment.path_variable("APPDATA"), "terraform.rc", "terraform.d")
    } else {
        (environment.home(), ".terraformrc", ".terraform.d")
    };
    let Some(base) = base else { return Vec::new() };

    let mut files = Vec::from_iter(Some(base.join(file_name)).filter(|file| file.exists()));
    files.extend(list_config_files(&base.join(dir_name)));
    files
}
