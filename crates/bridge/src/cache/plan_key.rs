//! Derives a cache key for the output of `providers schema -json`.
//!
//! A stale schema could expose a sensitive attribute. There is therefore no key unless denobridge can tell which provider
//! executables the tool starts.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use denobridge_hosts::terraform_backend::data_dir;
use denobridge_hosts::tool::is_terraform;
use denobridge_package_support::identity::VERSION;
use denobridge_package_support::paths::is_native_executable;
use denobridge_package_support::sidecar::provider_name;
use denobridge_registry::{EXECUTABLE_PREFIX, Environment, FileStamp};

use super::key::{CacheKey, CacheKeyInputs, digest};

/// Selects the version of each installed provider.
const LOCK_FILE: &str = ".terraform.lock.hcl";

/// The depth of an executable in the providers folder: `HOST/NAMESPACE/NAME/VERSION/PLATFORM/FILE`.
const EXECUTABLE_DEPTH: usize = 6;

/// The inputs that decide the schemas of a root module.
pub(super) struct PlanKeyInputs {
    /// The path of Terraform or OpenTofu.
    pub tool: PathBuf,
    pub root_module: PathBuf,
    /// The tool's environment.
    pub environment: Environment,
}

impl PlanKeyInputs {
    /// Returns the key for the current state of the file system, or `None` if the schemas must not be cached.
    pub(super) fn key(&self) -> Option<CacheKey> {
        // A wrapper or shim can change the environment, and with it the providers.
        let tool = self.tool.canonicalize().ok()?;
        if !is_native_executable(&tool) || !is_terraform(&tool) {
            return None;
        }

        if self.environment.variable("TF_REATTACH_PROVIDERS").is_some() || may_have_dev_overrides(&self.environment) {
            return None;
        }

        let root = self.root_module.canonicalize().ok()?;
        let lock_file = fs::read_to_string(root.join(LOCK_FILE)).ok()?;
        let providers = self.provider_keys(&root)?;

        let module = digest(&root.as_os_str())?;
        let tool_stamp = FileStamp::of(&tool.metadata().ok()?);
        let context = digest(&(VERSION, tool.as_os_str(), tool_stamp, lock_file, providers))?;
        Some(CacheKey { provider: module, name: format!("{module}-{context}") })
    }

    /// Returns the key of every installed provider, or `None` if any of them must not be cached.
    fn provider_keys(&self, root: &Path) -> Option<Vec<String>> {
        // Providers run in the root module, whatever the tool's own directory is.
        let variables = self.environment.variables().map(|(name, value)| (name.to_owned(), value.to_owned()));
        let environment = Environment::new(variables, root);
        let providers_dir = data_dir(root, |name| environment.variable(name)).join("providers");

        let mut keys = Vec::new();
        for program in find_executables(providers_dir)? {
            // Like a script package, the generic provider can take its schema from other files.
            if provider_name(program.file_name()?)? == "denobridge" {
                return None;
            }

            // The same executable can be installed under several addresses.
            let location = digest(&program.as_os_str())?;
            let inputs = CacheKeyInputs { program, checksums: Vec::new(), environment: environment.clone() };
            keys.push(format!("{location}-{}", inputs.key()?.name));
        }

        if keys.is_empty() { None } else { Some(keys) }
    }
}

/// Lists the provider executables that `init` installed. Returns `None` if a folder is unreadable.
fn find_executables(providers_dir: PathBuf) -> Option<BTreeSet<PathBuf>> {
    let mut paths = BTreeSet::from([providers_dir]);
    for _ in 0..EXECUTABLE_DEPTH {
        let mut children = BTreeSet::new();
        for dir in paths.iter().filter(|path| path.is_dir()) {
            for entry in fs::read_dir(dir).ok()? {
                children.insert(entry.ok()?.path());
            }
        }
        paths = children;
    }

    paths.retain(|path| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(EXECUTABLE_PREFIX)));
    Some(paths)
}

/// Returns `true` unless every CLI configuration that either tool may read lacks `dev_overrides`.
fn may_have_dev_overrides(environment: &Environment) -> bool {
    let Some(files) = cli_config_files(environment) else { return true };

    files.iter().any(|file| match fs::read(file) {
        Ok(contents) => String::from_utf8_lossy(&contents).contains("dev_overrides"),
        Err(error) => error.kind() != ErrorKind::NotFound,
    })
}

/// Lists the CLI configuration files of both tools. Returns `None` if their location is unknown.
fn cli_config_files(environment: &Environment) -> Option<Vec<PathBuf>> {
    let path = |name: &str| environment.variable(name).map(|path| environment.resolve(path));

    // An explicitly specified file replaces all others.
    if let Some(file) = path("TF_CLI_CONFIG_FILE").or_else(|| path("TERRAFORM_CONFIG")) {
        return Some(vec![file]);
    }

    let (base, [terraform_file, tofu_file, dir]) = if cfg!(windows) {
        (path("APPDATA")?, ["terraform.rc", "tofu.rc", "terraform.d"])
    } else {
        (environment.home()?, [".terraformrc", ".tofurc", ".terraform.d"])
    };
    let mut files = vec![base.join(terraform_file), base.join(tofu_file)];
    let mut dirs = vec![base.join(dir)];

    if let Some(xdg_dir) = path("XDG_CONFIG_HOME") {
        files.push(xdg_dir.join("opentofu/tofurc"));
        dirs.push(xdg_dir.join("opentofu"));
    }

    let entries = dirs.iter().flat_map(fs::read_dir).flatten().flatten();
    let configs = entries.filter(|entry| entry.file_name().to_string_lossy().contains(".tfrc"));
    files.extend(configs.map(|entry| entry.path()));
    Some(files)
}
