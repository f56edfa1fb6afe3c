//! Makes the lock files of a checkout's root modules accept the installed provider.
//!
//! Hidden folders are skipped. Without a version constraint, a first `init` locks the highest installed version, which
//! can come from another project. That is harmless, because every version of the launcher runs the current scripts.

use std::collections::BTreeSet;
use std::path::Path;

use denobridge_core::hinted::Hinted;
use denobridge_package_support::identity::LOCAL_REGISTRY_HOST;
use denobridge_script_package::marker;

use super::installed::configured_caches;
use super::mirror::{Content, Mirror, has_release};
use super::{Installation, PROJECT_MIRROR};
use crate::cli::format_warning;
use crate::cli::hosts::HostError;
use crate::cli::hosts::lock_file::{LOCK_FILE_NAME, LockFile, LockedProvider};
use crate::cli::hosts::terraform::{data_dir, package_dir, package_hash, provider_dir};

/// The provider's entries in the lock files of a checkout.
pub(super) struct LockFiles<'a> {
    installation: &'a Installation<'a>,
    entries: Vec<Entry<'a>>,
    warnings: Vec<Hinted>,
}

struct Entry<'a> {
    /// The root module.
    dir: &'a Path,
    locked: LockedProvider,
    /// The mirrors from which `init` can install the provider for that module.
    mirrors: Vec<&'a Mirror>,
    /// The checksums of installations on this machine that select other scripts or permissions.
    superseded: BTreeSet<String>,
}

impl<'a> LockFiles<'a> {
    pub(super) fn read(installation: &'a Installation<'a>, mirrors: &'a [Mirror]) -> Self {
        let mut lock_files = Self { installation, entries: Vec::new(), warnings: Vec::new() };

        for dir in installation.checkout.dirs_with(LOCK_FILE_NAME) {
            match LockFile::read(dir, installation.name()) {
                Ok(file) => file.providers.into_iter().for_each(|locked| lock_files.add(dir, locked, mirrors)),
                Err(error) if dir == installation.project() => lock_files.warnings.push(file_warning(&error)),
                // That module may not use the package, and `init` reports the error there.
                Err(_) => {}
            }
        }
        lock_files
    }

    fn add(&mut self, dir: &'a Path, locked: LockedProvider, mirrors: &'a [Mirror]) {
        let installation = self.installation;
        let address = &locked.address;
        let is_project = dir == installation.project();

        // A copy of the executable serves only the modules below the project, through `-chdir`.
        let serves = |mirror: &&Mirror| {
            mirror.dirs.contains(&provider_dir(&mirror.root, address))
                && (matches!(mirror.content, Content::Launcher) || dir.starts_with(installation.project()))
        };
        let mirrors: Vec<&Mirror> = mirrors.iter().filter(serves).collect();
        let Some(first) = mirrors.first() else { return };

        // The scripts must never stand in for a release that a module has locked.
        let version = locked.version.to_string();
        let is_local_address = installation.options.address.is_none() || address.hostname == LOCAL_REGISTRY_HOST;
        let own_mirror = dir.join(PROJECT_MIRROR);
        let mut roots = mirrors.iter().map(|mirror| &mirror.root).chain([&own_mirror]);
        let may_be_release = !is_local_address
            || roots.any(|root| has_release(&provider_dir(root, address), installation.name(), &version));

        if !is_project {
            if !may_be_release {
                self.entries.push(Entry { dir, locked, mirrors, superseded: BTreeSet::new() });
            }
            return;
        }

        if may_be_release && version != installation.version {
            let message = format!("{LOCK_FILE_NAME} selects version {version} of {address}");
            let hint = format!("to use version {}, delete that entry", installation.version);
            self.warnings.push(Hinted::new(message).or_hint(hint));
            return;
        }

        let superseded = superseded_hashes(installation, first, &locked);
        self.entries.push(Entry { dir, locked, mirrors, superseded });
    }

    /// Returns the locked versions that `mirror` serves.
    pub(super) fn versions(&self, mirror: &Mirror) -> BTreeSet<String> {
        let served = self.entries.iter().filter(|entry| entry.mirrors.iter().any(|other| other.root == mirror.root));
        served.map(|entry| entry.locked.version.to_string()).collect()
    }

    /// Records the checksums of the installed provider. Returns lines for the report.
    pub(super) fn record_checksums(&self) -> String {
        let mut report: String = self.warnings.iter().map(format_warning).collect();

        // The provider is already installed, so a failure is only a warning.
        for entry in &self.entries {
            report += &entry.record(self.installation).unwrap_or_else(|error| format_warning(&file_warning(&error)));
        }
        report
    }
}

impl Entry<'_> {
    fn record(&self, installation: &Installation<'_>) -> Result<String, HostError> {
        let Self { dir, locked, mirrors, superseded } = self;
        let is_project = *dir == installation.project();

        let checksum = |mirror: &&Mirror| mirror.checksum(locked, installation.name());
        let mut installed = mirrors.iter().map(checksum).collect::<Result<Vec<_>, _>>()?;

        // Keep the checksums that other machines recorded, unless the installation uses absolute paths. In that case,
        // those checksums would let this project run the scripts of another checkout.
        let keeps_others = !is_project || mirrors.iter().all(|mirror| mirror.is_portable());
        let previous: BTreeSet<String> = locked.hashes.iter().cloned().collect();

        let mut hashes = &previous - superseded;
        hashes.retain(|hash| keeps_others || !hash.starts_with("h1:") || installed.contains(hash));

        // In the project, the first mirror hides the others. A needless checksum would invalidate saved plans.
        if is_project {
            installed.truncate(1);
        }
        hashes.extend(installed);

        if hashes == previous {
            return Ok(String::new());
        }

        let action = if hashes.is_superset(&previous) { "Added a checksum for" } else { "Replaced the checksum of" };
        LockFile::read(dir, installation.name())?.set_hashes(&locked.address, &Vec::from_iter(hashes))?;

        Ok(format!("{action} {} in {}.\n", locked.address, installation.display(&dir.join(LOCK_FILE_NAME))))
    }
}

/// Returns the checksums of the installations on this machine that `init` could reuse instead of the one in `mirror`.
fn superseded_hashes(installation: &Installation<'_>, mirror: &Mirror, locked: &LockedProvider) -> BTreeSet<String> {
    let name = installation.name();

    let mut sources = configured_caches(installation.system);
    sources.extend([data_dir(installation.system).join("providers"), mirror.root.clone()]);

    // A launcher is never outdated, and the tools cannot use a package that is missing or unreadable.
    sources
        .iter()
        .map(|source| package_dir(source, locked))
        .filter(|dir| !marker::has_launcher(dir, name) && !mirror.matches(dir, name))
        .filter_map(|dir| package_hash(&dir).ok())
        .collect()
}

fn file_warning(error: &HostError) -> Hinted {
    Hinted::new(error.to_string()).or_hint("fix that file, and run this command again")
}
