//! Installs the wrappers that `denobridge run` uses for one apply, in that command's private folder.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_core::well_known::DEFAULT_VERSION;
use denobridge_integrations::WrapRequest;
use denobridge_integrations::run_state::{CommandDir, HostProcess};
use denobridge_package_support::sidecar::Sidecar;
use denobridge_process::files::link_executable;
use denobridge_registry::{EXECUTABLE_PREFIX, JoinedConfig, find_executable, verified_package};

use super::WrappedProvider;

/// The CLI configuration of the apply.
const ACTIVE_CONFIG: &str = "cli.tfrc";

/// The same configuration without the wrappers.
const USER_CONFIG: &str = "user.tfrc";

/// Installs the wrappers, and returns the CLI configuration that selects them.
pub(crate) fn install(request: &WrapRequest) -> Result<PathBuf, Box<dyn Error>> {
    let dir = request.command_dir.path();
    let default_host = if request.is_opentofu { "registry.opentofu.org" } else { "registry.terraform.io" };

    let user_config = JoinedConfig::read(&request.cli_config_files)?;
    let mut config = user_config.clone();

    for address in &request.providers {
        // The tool does not verify an overridden provider, so that check happens here.
        let package = match user_config.dev_override(address, default_host) {
            Some(dir) => request.root_module.join(dir),
            None => verified_package(address, &request.root_module, &request.data_dir)?,
        };

        let wrapper_dir = dir.join("wrappers").join(address.replace(':', "_"));
        install_wrapper(address, &package, &wrapper_dir)?;
        config.add_dev_override(address, &wrapper_dir.to_string_lossy());
    }

    write_private(&dir.join(USER_CONFIG), &user_config)?;
    write_private(&dir.join(ACTIVE_CONFIG), &config)?;
    Ok(dir.join(ACTIVE_CONFIG))
}

fn install_wrapper(address: &str, package: &Path, dir: &Path) -> Result<(), Box<dyn Error>> {
    let name = address.rsplit('/').next().unwrap_or_default();
    let program = find_executable(package, name)?;
    let program = program.ok_or_else(|| format!("{} has no provider executable", package.display()))?;

    let wrapped = WrappedProvider { address: address.to_owned(), version: DEFAULT_VERSION.to_owned(), program };
    let link = dir.join(format!("{EXECUTABLE_PREFIX}{name}{}", std::env::consts::EXE_SUFFIX));

    fs::create_dir_all(dir)?;
    fs::write(dir.join(Sidecar::file_name(name)), wrapped.sidecar())?;
    Ok(link_executable(&std::env::current_exe()?, &link)?)
}

/// Writes a file that only the user can read, because a configuration holds tokens.
fn write_private(path: &Path, config: &JoinedConfig) -> Result<(), Box<dyn Error>> {
    let file = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(path))?;
    fs::write(&file, config.to_hcl())?;
    file.persist(path)?;
    Ok(())
}

/// Removes the overrides once the apply has read them. A `terraform` that a provisioner starts would inherit them.
pub(crate) fn restore_user_config() {
    let is_apply = || HostProcess::of_process().arguments().iter().any(|word| word == "apply");

    if let Some(dir) = CommandDir::from_env().filter(|_| is_apply()) {
        // The file is missing if the command wraps no provider, or if another wrapper has started first.
        let _ = fs::rename(dir.path().join(USER_CONFIG), dir.path().join(ACTIVE_CONFIG));
    }
}
