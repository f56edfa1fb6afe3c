//! Resolves the denobridge provider of a Terraform or OpenTofu project.
//!
//! The tools prefer `TF_REATTACH_PROVIDERS`, then `dev_overrides`. Otherwise they run the locked version from the data
//! folder, if it matches the lock file. Mirrors and the plugin cache matter only to `init`.

use std::path::{Path, PathBuf};

use denobridge_core::hcl;
pub(in crate::cli) use denobridge_hosts::plugins::terraform::{data_dir, user_mirror_dir};
use denobridge_package_support::identity::{GO_PROVIDER_NAMESPACE, LOCAL_NAMESPACE, LOCAL_REGISTRY_HOST};
use denobridge_process::user_file;
use denobridge_registry::{EXECUTABLE_PREFIX, PackageHash, Platform, ProviderAddress, ProviderSearch};
use denobridge_script_provider::generic::PROVIDER_NAME;

use super::lock_file::{LockFile, LockedProvider};
use super::{
    HostError, PluginStatus, ResolvedPlugin, SystemEnv, Tool, file_name, read_error, sorted_entries, terraform_env,
};
use crate::cli::plugin_files::{OPENTOFU_REGISTRY, TERRAFORM_REGISTRY};

/// The address that only a local installation can provide.
pub(in crate::cli) fn local_address() -> ProviderAddress {
    provider_address(LOCAL_REGISTRY_HOST, LOCAL_NAMESPACE)
}

/// The Go provider's address in the tool's default registry.
pub(in crate::cli) fn go_provider_address(tool: Tool) -> ProviderAddress {
    let hostname = if tool == Tool::OpenTofu { OPENTOFU_REGISTRY } else { TERRAFORM_REGISTRY };
    provider_address(hostname, GO_PROVIDER_NAMESPACE)
}

fn provider_address(hostname: &str, namespace: &str) -> ProviderAddress {
    ProviderAddress {
        hostname: hostname.to_owned(),
        namespace: namespace.to_owned(),
        provider_type: PROVIDER_NAME.to_owned(),
    }
}

/// The folder of a provider's versions in a mirror or in the data folder.
pub(in crate::cli) fn provider_dir(root: &Path, address: &ProviderAddress) -> PathBuf {
    root.join(&address.hostname).join(&address.namespace).join(&address.provider_type)
}

/// The folder of the locked package for this platform.
pub(in crate::cli) fn package_dir(root: &Path, locked: &LockedProvider) -> PathBuf {
    provider_dir(root, &locked.address).join(locked.version.to_string()).join(Platform::current().to_string())
}

/// Reads the tool's CLI configuration.
pub(in crate::cli) fn load_provider_search(system: &SystemEnv, tool: Tool) -> Result<ProviderSearch, HostError> {
    let env = terraform_env(system);
    let search =
        if tool == Tool::OpenTofu { ProviderSearch::of_opentofu(&env) } else { ProviderSearch::of_terraform(&env) };
    search.map_err(|error| HostError::Configuration(error.into()))
}

/// The fix for a `provider_installation` block that hides a mirror, or `None` if the tool searches the mirror.
pub(in crate::cli) fn hidden_mirror_hint(
    search: &ProviderSearch,
    mirror: &Path,
    address: &ProviderAddress,
) -> Option<String> {
    let file = search.installation_file()?;
    if search.searches(mirror, address) {
        return None;
    }

    let pattern = if address.hostname == LOCAL_REGISTRY_HOST {
        format!("{LOCAL_REGISTRY_HOST}/*/*")
    } else {
        address.to_string()
    };

    Some(format!(
        "The provider_installation block in {file} does not search this folder. Add the following method to the block, \
         and add the same pattern to `exclude` in its other methods:\n  \
         filesystem_mirror {{\n    path    = {}\n    include = [\"{pattern}\"]\n  }}",
        hcl::quote_for_cli_config(&mirror.to_string_lossy())
    ))
}

/// The file that the tools start from a package folder.
pub(in crate::cli) fn find_executable(dir: &Path) -> Option<PathBuf> {
    let prefix = format!("{EXECUTABLE_PREFIX}{PROVIDER_NAME}");
    sorted_entries(dir).into_iter().find(|file| {
        let suffix = file_name(file).strip_prefix(&prefix);
        suffix.is_some_and(|suffix| suffix.is_empty() || suffix.starts_with(['_', '.'])) && !file.is_dir()
    })
}

/// The `h1:` checksum of an unpacked package.
pub(in crate::cli) fn package_hash(dir: &Path) -> Result<String, HostError> {
    Ok(PackageHash::of_folder(dir).map_err(read_error(dir))?.to_string())
}

/// The project in the working folder.
pub(in crate::cli) struct Project<'a> {
    system: &'a SystemEnv,
    tool: Tool,
    pub search: ProviderSearch,
    /// The text of the root module, in lowercase.
    configuration: String,
}

impl<'a> Project<'a> {
    /// Reads the root module and the CLI configuration.
    pub(crate) fn open(system: &'a SystemEnv, tool: Tool) -> Result<Self, HostError> {
        let mut configuration = String::new();
        for file in sorted_entries(&system.working_dir) {
            let name = file_name(&file).trim_end_matches(".json");
            let is_configuration = name.ends_with(".tf") || (tool == Tool::OpenTofu && name.ends_with(".tofu"));
            if is_configuration && let Ok(text) = user_file::read_text(&file) {
                configuration.push_str(&text);
            }
        }

        let search = load_provider_search(system, tool)?;
        Ok(Self { system, tool, search, configuration: configuration.to_lowercase() })
    }

    /// The folder that `init` fills, usually `.terraform`.
    pub(crate) fn data_dir(&self) -> PathBuf {
        data_dir(self.system)
    }

    /// Reads the lock file.
    pub(crate) fn lock_file(&self) -> Result<LockFile, HostError> {
        LockFile::read(&self.system.working_dir, PROVIDER_NAME)
    }

    /// The locked denobridge providers. An entry from the other tool's registry applies only if the configuration
    /// specifies that hostname.
    pub(crate) fn locked_providers(&self) -> Result<Vec<LockedProvider>, HostError> {
        let other_registry = if self.tool == Tool::OpenTofu { TERRAFORM_REGISTRY } else { OPENTOFU_REGISTRY };

        let mut providers = self.lock_file()?.providers;
        providers.retain(|locked| {
            locked.address.hostname != other_registry || self.references_source(&locked.address.to_string())
        });
        Ok(providers)
    }

    fn references_source(&self, source: &str) -> bool {
        self.configuration.contains(&format!("\"{source}\""))
    }

    /// Resolves the locked providers, and those that the root module requires but the lock file does not list yet.
    pub(crate) fn resolve_providers(&self) -> Result<Vec<ResolvedPlugin>, HostError> {
        let locked = self.locked_providers()?;
        let mut addresses: Vec<_> = locked.iter().map(|provider| provider.address.clone()).collect();

        // Add the providers that the configuration references. A source without a hostname uses the tool's registry.
        let go_address = go_provider_address(self.tool);
        let short_source = format!("{}/{}", go_address.namespace, go_address.provider_type);
        if self.references_source(&short_source) {
            addresses.push(go_address);
        }

        for address in [local_address(), go_provider_address(Tool::Terraform), go_provider_address(Tool::OpenTofu)] {
            if self.references_source(&address.to_string()) {
                addresses.push(address);
            }
        }
        addresses.sort();
        addresses.dedup();

        let mut plugins = Vec::new();
        for address in &addresses {
            let lock_entry = locked.iter().find(|provider| provider.address == *address);
            plugins.push(self.resolve_provider(address, lock_entry)?);
        }
        Ok(plugins)
    }

    /// Resolves one provider.
    pub(crate) fn resolve_provider(
        &self,
        address: &ProviderAddress,
        locked: Option<&LockedProvider>,
    ) -> Result<ResolvedPlugin, HostError> {
        let plugin = match locked {
            Some(locked) => format!("{address} {}", locked.version),
            None => address.to_string(),
        };

        let (outcome, overridden_by) = if self.is_attached(address) {
            (PluginStatus::Attaches, Some("TF_REATTACH_PROVIDERS".to_owned()))
        } else if let Some(dir) = self.search.dev_override(address) {
            let setting = format!("dev_overrides in {}", self.search.installation_file().unwrap_or_default());
            (PluginStatus::from_file(find_executable(dir), self.system)?, Some(setting))
        } else if let Some(locked) = locked {
            (self.check_installed(locked)?, None)
        } else {
            (PluginStatus::NotInstalled, None)
        };

        Ok(ResolvedPlugin { plugin, outcome, overridden_by })
    }

    fn is_attached(&self, address: &ProviderAddress) -> bool {
        let Some(value) = self.system.var("TF_REATTACH_PROVIDERS") else { return false };
        let providers = value.to_string_lossy().to_lowercase();

        let sources = [address.to_string(), format!("{}/{}", address.namespace, address.provider_type)];
        sources.iter().any(|source| providers.contains(&format!("\"{source}\"")))
    }

    fn check_installed(&self, locked: &LockedProvider) -> Result<PluginStatus, HostError> {
        let package = package_dir(&self.data_dir().join("providers"), locked);
        let outcome = PluginStatus::from_file(find_executable(&package), self.system)?;
        if outcome == PluginStatus::NotInstalled || locked.hashes.is_empty() {
            return Ok(outcome);
        }

        let hash = package_hash(&package)?;
        if !locked.hashes.contains(&hash) {
            return Ok(PluginStatus::ChecksumMismatch);
        }
        Ok(outcome)
    }
}
