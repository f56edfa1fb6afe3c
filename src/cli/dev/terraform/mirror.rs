//! Writes the provider to a filesystem mirror.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_archive::writing;
use denobridge_build::{BuildError, ensure_no_conflicts};
use denobridge_package_support::sidecar::Sidecar;
use denobridge_process::files::{relative, write_if_changed};
use denobridge_registry::Platform;
use denobridge_script_package::{DevPackage, marker};

use super::Installation;
use super::launcher::{self, Layout};
use crate::cli::hosts::lock_file::LockedProvider;
use crate::cli::hosts::terraform::{package_dir, package_hash};
use crate::cli::hosts::{HostError, sorted_entries};
use crate::cli::plugin_files::{SharedCopies, provider_path};

/// Ignores the files that this module writes, but not the archives of releases in the same folder.
const GITIGNORE: &str = "/.gitignore\n/schemas.json\n/*/\n";

/// A mirror to install into.
pub(super) struct Mirror {
    pub root: PathBuf,
    /// The provider's folder for each of its addresses.
    pub dirs: Vec<PathBuf>,
    pub content: Content,
}

/// The form of an installed provider.
pub(super) enum Content {
    /// The launcher, which starts the executable in each checkout's marker.
    Launcher,
    /// A copy of denobridge that serves this package. It needs no marker.
    Executable(DevPackage),
}

impl Mirror {
    /// A mirror that gets the launcher under each of the provider's addresses.
    pub(super) fn with_launcher(installation: &Installation<'_>, root: PathBuf) -> Self {
        let dirs = installation.address.mirror_dirs(&root);
        Self { root, dirs, content: Content::Launcher }
    }

    /// A mirror that gets a copy of denobridge under each of the provider's addresses.
    pub(super) fn with_executable(installation: &Installation<'_>, root: PathBuf) -> Self {
        let mut package = installation.dev_package(&root.join(installation.address.qualified()));

        // Terragrunt copies a unit without its package, which only an absolute path then finds.
        let keeps_absolute_path = installation.has_fixed_source()
            || (installation.options.path.is_absolute() && installation.is_terragrunt_unit());

        // Relative paths give the installation the same checksum in every checkout.
        let project = installation.project();
        if !keeps_absolute_path
            && root.starts_with(project)
            && let Some(source) = relative(&package.source, project)
            && let Some(snapshot) = relative(&package.snapshot, project)
        {
            package.source = source.into();
            package.snapshot = snapshot.into();
        }

        Self { content: Content::Executable(package), ..Self::with_launcher(installation, root) }
    }

    /// Returns `true` if the installation is valid in every checkout.
    pub(super) fn is_portable(&self) -> bool {
        match &self.content {
            Content::Launcher => true,
            Content::Executable(package) => package.source.is_relative(),
        }
    }

    /// Returns `true` if the unpacked provider in `dir` selects the same scripts and permissions as this mirror will.
    pub(super) fn matches(&self, dir: &Path, name: &str) -> bool {
        match &self.content {
            Content::Launcher => marker::has_launcher(dir, name),
            Content::Executable(package) => {
                DevPackage::from_dir(dir, name).is_ok_and(|installed| installed.as_ref() == Some(package))
            }
        }
    }

    pub(super) fn write(
        &self,
        installation: &Installation<'_>,
        versions: &BTreeSet<String>,
        layout: Layout,
        copies: &mut SharedCopies<'_>,
    ) -> Result<(), BuildError> {
        let name = installation.name();

        // If `denobridge build` installed an archive of the same version, Terraform could select either package.
        ensure_no_conflicts(self.dirs.iter().filter_map(|dir| release_archive(dir, name, installation.version)))?;

        for dir in &self.dirs {
            for version in versions.iter().filter(|version| release_archive(dir, name, version).is_none()) {
                let result = match &self.content {
                    Content::Launcher => launcher::install(dir, name, version, layout),
                    Content::Executable(package) => write_executable(package, dir, version, copies),
                };
                result.map_err(writing(dir))?;
            }

            let gitignore = dir.join(".gitignore");
            if dir.starts_with(installation.project()) && !gitignore.exists() {
                fs::write(&gitignore, GITIGNORE).map_err(writing(&gitignore))?;
            }
        }

        if matches!(self.content, Content::Executable(_)) {
            installation.update_snapshot(&self.root.join(installation.address.qualified()));
        }
        Ok(())
    }

    /// Returns the checksum of the installed provider.
    pub(super) fn checksum(&self, locked: &LockedProvider, name: &str) -> Result<String, HostError> {
        match self.content {
            Content::Launcher => Ok(launcher::checksum(name)),
            Content::Executable(_) => package_hash(&package_dir(&self.root, locked)),
        }
    }
}

/// Writes a complete provider in place of the launcher. `dir` ends in the provider's address.
fn write_executable(package: &DevPackage, dir: &Path, version: &str, copies: &mut SharedCopies<'_>) -> io::Result<()> {
    let name = &package.name;
    launcher::remove(dir, name, version)?;

    let executable = provider_path(dir, name, version);
    copies.install(&executable)?;
    write_if_changed(&executable.with_file_name(Sidecar::file_name(name)), &package.to_sidecar_json()?)?;
    Ok(())
}

/// Returns the archive of a release for this platform, if it exists. `dir` ends in the provider's address.
fn release_archive(dir: &Path, name: &str, version: &str) -> Option<PathBuf> {
    let archive = launcher::archive_path(dir, name, version, &Platform::current());
    (archive.exists() && !marker::is_launcher_archive(&archive, name)).then_some(archive)
}

/// Returns `true` if `denobridge dev` wrote the unpacked provider in `dir`.
pub(super) fn is_from_dev(dir: &Path, name: &str) -> bool {
    marker::has_launcher(dir, name) || is_complete_provider(dir, name)
}

/// Returns `true` if `dir` holds a copy of denobridge that `denobridge dev` wrote.
pub(super) fn is_complete_provider(dir: &Path, name: &str) -> bool {
    matches!(DevPackage::from_dir(dir, name), Ok(Some(_)))
}

/// Returns `true` if `dir`, which ends in the provider's address, has a release with this version.
pub(super) fn has_release(dir: &Path, name: &str, version: &str) -> bool {
    let unpacked = dir.join(version).join(Platform::current().to_string());
    release_archive(dir, name, version).is_some() || (unpacked.exists() && !is_from_dev(&unpacked, name))
}

/// Lists the unpacked providers for this platform. `dir` ends in the provider's address.
pub(super) fn unpacked_providers(dir: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let platform = Platform::current().to_string();
    sorted_entries(dir).into_iter().map(move |version| version.join(&platform)).filter(|dir| dir.is_dir())
}
