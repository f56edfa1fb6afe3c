//! Installs a Terraform provider that runs a package's scripts from their source folder.

mod installed;
mod launcher;
mod lock_files;
mod markers;
mod mirror;
mod next_steps;
mod selection;
#[cfg(test)]
#[cfg(unix)]
mod tests;

use std::path::{Path, PathBuf};

use denobridge_archive::writing;
use denobridge_build::{BuildError, PackageOptions, SourceAddress, installable_version};
use denobridge_core::hinted::Hinted;
use denobridge_process::files::{relative, without_dots};
use denobridge_script_package::folder::{SkippedFiles, is_absent};
use denobridge_script_package::{DevPackage, ScriptPackage};

use self::installed::Installed;
use self::launcher::Layout;
use self::lock_files::LockFiles;
use self::mirror::unpacked_providers;
use self::selection::Selection;
use super::checkout::Checkout;
use crate::cli::format_warning;
use crate::cli::hosts::SystemEnv;
use crate::cli::plugin_files::SharedCopies;

/// The mirror that the tools search in the folder in which they start.
const PROJECT_MIRROR: &str = "terraform.d/plugins";

/// The file with the last valid schema of each script.
const SNAPSHOT_FILE: &str = "schemas.json";

/// Installs the provider for the project in the working folder of `system`. Returns the report.
pub(super) fn install(
    system: &SystemEnv,
    options: &PackageOptions,
    package: &ScriptPackage,
    mirror: Option<&Path>,
) -> Result<String, BuildError> {
    let installation = Installation::new(system, options, package)?;
    let executable = system.program.clone().map_or_else(std::env::current_exe, Ok).map_err(BuildError::CurrentExe)?;
    let mut copies = SharedCopies::of(&executable);

    let installed = Installed::find(&installation);
    let selection = Selection::new(&installation, &installed, mirror);
    let mut notes = installation.write(&selection, &mut copies)?;

    if mirror.is_none() {
        notes += &installation.update_other_projects(&installed, &mut copies)?;
    }
    if selection.launcher_layout == Layout::Archive {
        notes += &installed.prepare_for_archive(&selection.mirrors);
    }
    notes.extend(selection.warnings.iter().map(|warning| format_warning(&Hinted::new(warning))));

    let locations: Vec<String> = selection.mirrors.iter().map(|mirror| installation.display(&mirror.root)).collect();
    Ok(format!(
        "Installed {source} {version} in {locations}. Every run loads the current scripts from {path}.\n\n  \
         terraform {{\n    required_providers {{\n      {name} = {{ source = \"{source}\" }}\n    }}\n  }}\n\n\
         {notes}{next_steps}",
        next_steps = next_steps::describe(&installation, &selection, mirror),
        source = installation.address.recommended(),
        version = installation.version,
        locations = locations.join(" and "),
        path = options.path.display(),
        name = package.name,
    ))
}

/// The provider that this command installs.
struct Installation<'a> {
    system: &'a SystemEnv,
    options: &'a PackageOptions,
    package: &'a ScriptPackage,
    address: SourceAddress,
    version: &'a str,
    /// The absolute path of the package.
    source: PathBuf,
    checkout: Checkout,
}

impl<'a> Installation<'a> {
    fn new(system: &'a SystemEnv, options: &'a PackageOptions, package: &'a ScriptPackage) -> Result<Self, BuildError> {
        let address = SourceAddress::parse(options.address.as_deref(), &package.name)?;
        let source = without_dots(&system.working_dir.join(&options.path));

        // An absolute path does not show that the package and the project belong together.
        let related = if options.path.is_relative() { &source } else { &system.working_dir };
        let checkout = Checkout::find(system, related);

        Ok(Self { system, options, package, address, version: installable_version(&package.version), source, checkout })
    }

    fn project(&self) -> &Path {
        &self.system.working_dir
    }

    fn name(&self) -> &str {
        &self.package.name
    }

    fn is_terragrunt_unit(&self) -> bool {
        self.project().join("terragrunt.hcl").exists()
    }

    /// Returns `true` if the package has the same location for every checkout.
    fn has_fixed_source(&self) -> bool {
        self.options.path.is_absolute() && !self.checkout.tracks(&self.source)
    }

    /// Returns lines for the report.
    fn write(&self, selection: &Selection, copies: &mut SharedCopies<'_>) -> Result<String, BuildError> {
        // Earlier installations must be examined before they are overwritten.
        let lock_files = LockFiles::read(self, &selection.mirrors);

        for mirror in &selection.mirrors {
            // Every version runs the current scripts, so a lock file stays valid when the package's version changes.
            let mut versions = lock_files.versions(mirror);
            versions.insert(self.version.to_owned());

            mirror.write(self, &versions, selection.launcher_layout, copies)?;
        }
        if selection.needs_marker {
            markers::write(self, copies)?;
        }

        for dir in &selection.obsolete_copies {
            std::fs::remove_dir_all(dir).map_err(writing(dir))?;
        }
        Ok(lock_files.record_checksums())
    }

    /// Repeats the installation in each root module whose own mirror has this package, and would hide the new one.
    fn update_other_projects(
        &self,
        installed: &Installed<'_>,
        copies: &mut SharedCopies<'_>,
    ) -> Result<String, BuildError> {
        let mut report = String::new();

        for dir in self.checkout.dirs.iter().filter(|dir| *dir != self.project()) {
            let Some(options) = self.earlier_options(dir) else { continue };
            let system = SystemEnv { working_dir: dir.clone(), ..self.system.clone() };

            let other = Installation::new(&system, &options, self.package)?;
            let notes = other.write(&Selection::new(&other, installed, None), copies)?;

            report += &format!("Updated the installation in {}.\n", self.display(dir));
            report.extend(notes.lines().map(|line| format!("  {line}\n")));
        }
        Ok(report)
    }

    /// Returns the options with which `dev` installed this package in the mirror of the project in `dir`, if it did.
    fn earlier_options(&self, dir: &Path) -> Option<PackageOptions> {
        let mut installed = unpacked_providers(&dir.join(PROJECT_MIRROR).join(self.address.qualified()));
        let earlier = installed.find_map(|provider| DevPackage::from_dir(&provider, self.name()).ok()?)?;

        let source = without_dots(&dir.join(&earlier.source));
        let has_moved = is_absent(&source) && markers::namesakes(self).is_empty();
        if source != self.source && !has_moved {
            return None;
        }

        let path = if earlier.source.is_relative() { relative(&self.source, dir)?.into() } else { self.source.clone() };
        let PackageOptions { version, address, .. } = self.options;
        Some(PackageOptions { path, allow: earlier.allow, version: version.clone(), address: address.clone() })
    }

    /// Describes the package with absolute paths, for an installation that keeps its snapshot in `dir`.
    fn dev_package(&self, dir: &Path) -> DevPackage {
        DevPackage {
            address: self.address.qualified(),
            name: self.name().to_owned(),
            source: self.source.clone(),
            allow: self.options.allow.clone(),
            snapshot: dir.join(SNAPSHOT_FILE),
        }
    }

    fn update_snapshot(&self, dir: &Path) {
        self.dev_package(dir).update_snapshot(self.package, &SkippedFiles::new());
    }

    /// Formats a path, relative to the project if it is inside.
    fn display(&self, path: &Path) -> String {
        path.strip_prefix(self.project()).unwrap_or(path).display().to_string()
    }
}
