//! Lets `init` find a locked version on a machine that has only a later one.
//!
//! `init` fails unless one of its sources lists the locked version, even if the data folder already has that package.

use std::path::{Path, PathBuf};

use denobridge_registry::{EXECUTABLE_PREFIX, Platform, ProviderSearch};
use denobridge_script_provider::generic::PROVIDER_NAME;

use crate::cli::hosts::lock_file::LockedProvider;
use crate::cli::hosts::terraform::{find_executable, package_dir, provider_dir};
use crate::cli::hosts::{BinaryKind, HostError, SystemEnv, sorted_entries, terraform_env, write_error};
use crate::cli::plugin_files::{copy_program, provider_path};

/// The package that `init` finds for the locked version.
pub(super) enum LockedPackage {
    /// This build.
    Current,
    /// This build, which was just copied to the given file.
    Added(PathBuf),
    /// Another build, or the package of a remote source.
    Other,
    /// No source has the version.
    Missing,
    /// No source has the version, and adding it would replace the Go provider in the plugin cache.
    Cached,
}

/// Adds the locked version to the mirror in which `denobridge install` put this build, if no source has that version.
///
/// No package is replaced or hidden, so other projects keep the providers that they run.
pub(super) fn add_locked_version(
    system: &SystemEnv,
    search: &ProviderSearch,
    locked: &LockedProvider,
) -> Result<LockedPackage, HostError> {
    let Some(mirrors) = search.local_sources(&locked.address, &terraform_env(system)) else {
        return Ok(LockedPackage::Other);
    };

    let program = system.current_exe()?;
    let identify = |dir: &Path| BinaryKind::identify(&find_executable(dir)?, program).ok().flatten();
    let is_current = |dir: &Path| identify(dir) == Some(BinaryKind::Current);

    // `init` uses the first mirror that has the version.
    if let Some(mirror) = mirrors.iter().find(|mirror| has_version(mirror, locked)) {
        let package = package_dir(mirror, locked);
        return Ok(if is_current(&package) { LockedPackage::Current } else { LockedPackage::Other });
    }

    // `init` would replace the Go provider in the plugin cache, to which other projects link.
    let cached = search.plugin_cache().and_then(|cache| identify(&package_dir(cache, locked)));
    if cached == Some(BinaryKind::ThirdParty) {
        return Ok(LockedPackage::Cached);
    }

    let platform = Platform::current().to_string();
    let has_this_build = |dir: &PathBuf| sorted_entries(dir).iter().any(|version| is_current(&version.join(&platform)));
    let mut dirs = mirrors.iter().map(|mirror| provider_dir(mirror, &locked.address));
    let Some(dir) = dirs.find(has_this_build) else { return Ok(LockedPackage::Missing) };

    let file = provider_path(&dir, PROVIDER_NAME, &locked.version.to_string());
    copy_program(program, &file).map_err(write_error(&file))?;
    Ok(LockedPackage::Added(file))
}

/// Returns `true` if `mirror` has the locked version for this platform, unpacked or as an archive.
fn has_version(mirror: &Path, locked: &LockedProvider) -> bool {
    let archive = format!("{EXECUTABLE_PREFIX}{PROVIDER_NAME}_{}_{}.zip", locked.version, Platform::current());

    find_executable(&package_dir(mirror, locked)).is_some()
        || provider_dir(mirror, &locked.address).join(archive).exists()
}
