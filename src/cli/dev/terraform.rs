//! Installs a Terraform provider that runs a package's scripts from their source folder.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hinted;
use denobridge_packager::{BuildError, PackageOptions, SourceAddress, ensure_no_conflicts, installable_version};
use denobridge_process::files::{relative, write_if_changed};
use denobridge_registry::{Platform, ProviderAddress};
use denobridge_release::writing;

use crate::cli::format_warning;
use crate::cli::hosts::lock_file::{LockFile, LockedProvider};
use crate::cli::hosts::terraform::{
    data_dir, hidden_mirror_hint, load_provider_search, package_dir, package_hash, provider_dir,
};
use crate::cli::hosts::{HostError, SystemEnv, Tool};
use crate::cli::plugin_files::{OPENTOFU_REGISTRY, SharedCopies, TERRAFORM_REGISTRY, provider_path};
use crate::script_package::DevPackage;
use crate::script_package::folder::{LoadedPackage, SkippedFiles};
use crate::sidecar::Sidecar;

/// Installs the provider in a mirror of the project in the folder `project`. Returns the report.
pub(super) fn install(
    package: &PackageOptions,
    opened: &LoadedPackage,
    mirror_path: &Path,
    project: &Path,
) -> Result<String, BuildError> {
    let name = &opened.package.name;
    let version = installable_version(&opened.package.version);
    let address = SourceAddress::parse(package.address.as_deref(), name)?;
    let mirror = project.join(mirror_path);
    let dirs = address.mirror_dirs(&mirror);

    // If `denobridge build` installed an archive of the same version, Terraform could select either package.
    let archive = format!("terraform-provider-{name}_{version}_{}.zip", Platform::current());
    ensure_no_conflicts(dirs.iter().map(|dir| dir.join(&archive)))?;

    let absolute = |path: &Path| std::path::absolute(path).map_err(writing(path));
    let mut dev_package = DevPackage {
        address: address.qualified(),
        name: name.clone(),
        source: absolute(&package.path)?,
        allow: package.allow.clone(),
        snapshot: absolute(&mirror.join(address.qualified()).join("schemas.json"))?,
    };
    dev_package.update_snapshot(&opened.package, &SkippedFiles::new());

    // If the user passed relative paths, store them relative to the project so that they work in every checkout.
    if package.path.is_relative() && mirror_path.is_relative() {
        let project_dir = absolute(&project.join("."))?;
        if let Some(portable) = relative_to_project(&dev_package, &project_dir) {
            dev_package = portable;
        }
    }

    let installation = Installation {
        project,
        mirror: &mirror,
        dirs: &dirs,
        name,
        version,
        sidecar: dev_package.to_sidecar_json().map_err(writing(&mirror))?,
        is_portable: dev_package.source.is_relative(),
    };

    // The mirror's previous installation must be examined before it is overwritten.
    let superseded = installation.superseded_hashes();
    installation.write()?;

    // The provider is already installed, so a failure to update the lock file is only a warning.
    let lock_report =
        superseded.and_then(|superseded| installation.update_lock_file(&superseded)).unwrap_or_else(|error| {
            format_warning(&Hinted::new(error.to_string()).or_hint("fix that file, and run this command again"))
        });

    let mirror_report = hidden_mirror_report(&address, &absolute(&mirror)?, project);

    Ok(format!(
        "Installed {source} {version} in {mirror}. Every run loads the current scripts from {path}.\n\n  \
         terraform {{\n    required_providers {{\n      {name} = {{ source = \"{source}\" }}\n    }}\n  }}\n\n\
         {lock_report}{mirror_report}Next, run `terraform init` or `tofu init`.\n",
        source = address.recommended(),
        mirror = mirror.display(),
        path = package.path.display(),
    ))
}

/// Returns a warning for each CLI configuration whose `provider_installation` block hides the mirror.
fn hidden_mirror_report(source: &SourceAddress, mirror: &Path, project: &Path) -> String {
    let mut system = SystemEnv::current();
    system.working_dir.push(project);

    let hint_for = |tool: Tool, default_host: &str| {
        let recommended = source.recommended();
        let has_host = recommended.split('/').count() == 3;
        let qualified = if has_host { recommended } else { format!("{default_host}/{recommended}") };

        // The tools report an invalid configuration themselves.
        let search = load_provider_search(&system, tool).ok()?;
        hidden_mirror_hint(&search, mirror, &ProviderAddress::parse(&qualified).ok()?)
    };

    // OpenTofu usually reads the same file as Terraform.
    let hints = [hint_for(Tool::Terraform, TERRAFORM_REGISTRY), hint_for(Tool::OpenTofu, OPENTOFU_REGISTRY)];
    let hints: BTreeSet<String> = hints.into_iter().flatten().collect();
    hints.into_iter().map(|hint| format_warning(&Hinted::new(hint))).collect()
}

/// The package with paths that are valid in every checkout, or `None` if the mirror is outside `project`.
fn relative_to_project(package: &DevPackage, project: &Path) -> Option<DevPackage> {
    let source = relative(&package.source, project)?;
    let snapshot = relative(&package.snapshot, project).filter(|path| path.starts_with("./"))?;

    Some(DevPackage { source: source.into(), snapshot: snapshot.into(), ..package.clone() })
}

/// The provider that this command installs.
struct Installation<'a> {
    project: &'a Path,
    mirror: &'a Path,
    /// The provider's folder in the mirror, for each of its addresses.
    dirs: &'a [PathBuf],
    name: &'a str,
    version: &'a str,
    /// The content of the sidecar file, which selects the scripts.
    sidecar: Vec<u8>,
    /// Whether the installation stores only relative paths, and so is valid in every checkout of the project.
    is_portable: bool,
}

impl Installation<'_> {
    fn write(&self) -> Result<(), BuildError> {
        let executable = std::env::current_exe().map_err(BuildError::CurrentExe)?;
        let mut copies = SharedCopies::of(&executable);

        for dir in self.dirs {
            let provider = provider_path(dir, self.name, self.version);
            copies.install(&provider).map_err(writing(&provider))?;

            let sidecar = provider.with_file_name(Sidecar::file_name(self.name));
            write_if_changed(&sidecar, &self.sidecar).map_err(writing(&sidecar))?;
        }
        Ok(())
    }

    /// The entries in the lock file that have one of the provider's addresses.
    fn locked_providers(&self) -> Result<Vec<LockedProvider>, HostError> {
        let mut providers = LockFile::read(self.project, self.name)?.providers;
        providers.retain(|locked| self.dirs.contains(&provider_dir(self.mirror, &locked.address)));
        Ok(providers)
    }

    /// Returns the folders in which Terraform and OpenTofu can find a locked package: the mirror, the project's data
    /// folder and the plugin caches.
    fn package_sources(&self) -> Result<BTreeSet<PathBuf>, HostError> {
        let mut system = SystemEnv::current();
        system.working_dir.push(self.project);

        let mut sources = BTreeSet::from([self.mirror.to_owned(), data_dir(&system).join("providers")]);
        for tool in [Tool::Terraform, Tool::OpenTofu] {
            let search = load_provider_search(&system, tool)?;
            if let Some(cache) = search.plugin_cache() {
                sources.insert(cache.to_owned());
            }
        }
        Ok(sources)
    }

    /// Returns the checksums of this provider's outdated packages on this machine.
    ///
    /// A package is outdated if its sidecar differs from the new sidecar, such as in its scripts or permissions.
    fn superseded_hashes(&self) -> Result<BTreeSet<String>, HostError> {
        let mut hashes = BTreeSet::new();

        for locked in self.locked_providers()? {
            for source in self.package_sources()? {
                let dir = package_dir(&source, &locked);
                let sidecar = std::fs::read(dir.join(Sidecar::file_name(self.name))).ok();
                if sidecar.as_ref() == Some(&self.sidecar) {
                    continue;
                }

                // The tools cannot use a package that is missing or unreadable.
                if let Ok(hash) = package_hash(&dir) {
                    hashes.insert(hash);
                }
            }
        }
        Ok(hashes)
    }

    /// Records the installation's checksum in the provider's entries in the lock file. Returns lines for the report.
    fn update_lock_file(&self, superseded: &BTreeSet<String>) -> Result<String, HostError> {
        let mut report = String::new();

        for locked in self.locked_providers()? {
            let address = &locked.address;
            if locked.version.to_string() != self.version {
                let message = format!(".terraform.lock.hcl selects version {} of {address}", locked.version);
                let hint = format!("to use version {}, delete that entry", self.version);
                report += &format_warning(&Hinted::new(message).or_hint(hint));
                continue;
            }

            // Keep the checksums that other machines recorded, unless the installation uses absolute paths. In that
            // case, those checksums would let this project run the scripts of another checkout.
            let mut hashes: BTreeSet<String> = locked.hashes.iter().cloned().collect();
            hashes.retain(|hash| !superseded.contains(hash));
            hashes.retain(|hash| self.is_portable || !hash.starts_with("h1:"));
            hashes.insert(package_hash(&package_dir(self.mirror, &locked))?);

            let keeps_all = locked.hashes.iter().all(|hash| hashes.contains(hash));
            let hashes = Vec::from_iter(hashes);
            if hashes != locked.hashes {
                LockFile::read(self.project, self.name)?.set_hashes(address, &hashes)?;
                let action = if keeps_all { "Added a checksum for" } else { "Replaced the checksum of" };
                report += &format!("{action} {address} in .terraform.lock.hcl.\n");
            }
        }
        Ok(report)
    }
}
