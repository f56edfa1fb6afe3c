//! `denobridge dev`: installs a provider that runs a package's scripts from their source folder.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::Call;
use denobridge_process::files::{relative, write_if_changed};
use denobridge_registry::Platform;
use denobridge_release::writing;

use super::mirror::{SourceAddress, ensure_no_conflicts, installable_version};
use super::{BuildError, PackageArgs, StderrLogger, load_package, load_schema};
use crate::cli::hosts::HostError;
use crate::cli::hosts::lock_file::LockFile;
use crate::cli::hosts::terraform::{package_dir, package_hash, provider_dir};
use crate::cli::plugin_files::{copy_packaged_deno, copy_program, provider_path};
use crate::cli::print_result;
use crate::script_package::folder::SkippedFiles;
use crate::script_package::{Collector, CollectorOptions, DevPackage, told_permissions};
use crate::sidecar::Sidecar;

const DEFAULT_MIRROR: &str = "terraform.d/plugins";

/// Arguments of `denobridge dev`.
#[derive(Debug, Args)]
pub(crate) struct DevArgs {
    #[command(flatten)]
    package: PackageArgs,
    /// The filesystem mirror to install into. Terraform and OpenTofu search the default location automatically.
    #[arg(long, value_name = "FOLDER", default_value = DEFAULT_MIRROR)]
    mirror: PathBuf,
}

/// Installs the provider and prints the next steps.
pub(crate) async fn run(arguments: DevArgs) -> ExitCode {
    print_result(install(&arguments, Path::new("")).await)
}

/// Installs the package at `path` into the default mirror of the project in `dir`.
pub(in crate::cli) async fn install_in_project(path: &Path, dir: &Path) -> Result<(), String> {
    let package = PackageArgs { path: path.to_owned(), version: None, address: None, allow: Vec::new() };
    let arguments = DevArgs { package, mirror: DEFAULT_MIRROR.into() };
    install(&arguments, dir).await.map(drop).map_err(|error| error.to_string())
}

async fn install(arguments: &DevArgs, project: &Path) -> Result<String, BuildError> {
    let package = &arguments.package;
    let call = Call::new().with_log(Arc::new(StderrLogger));
    let opened = load_package(&call, package, Collector::new(CollectorOptions::from_environment()?)).await?;
    load_schema(&call, &opened).await?;

    let name = &opened.package.name;
    let version = installable_version(&opened.package.version);
    let address = SourceAddress::parse(package.address.as_deref(), name)?;
    let mirror = project.join(&arguments.mirror);
    let dirs = address.mirror_dirs(&mirror);
    let archive = format!("terraform-provider-{name}_{version}_{}.zip", Platform::current());
    ensure_no_conflicts(dirs.iter().map(|dir| dir.join(&archive)))?;

    let absolute = |path: &Path| std::path::absolute(path).map_err(writing(path));
    let live = DevPackage {
        address: address.qualified(),
        name: name.clone(),
        source: absolute(&package.path)?,
        allow: package.allow.clone(),
        snapshot: absolute(&mirror.join(address.qualified()).join("schemas.json"))?,
    };
    live.update_snapshot(&opened.package, &SkippedFiles::new());

    let has_relative_arguments = package.path.is_relative() && arguments.mirror.is_relative();
    let portable =
        if has_relative_arguments { relative_to_project(&live, &absolute(&project.join("."))?) } else { None };
    let is_portable = portable.is_some();
    let stored = portable.unwrap_or(live);

    let executable = std::env::current_exe().map_err(BuildError::CurrentExe)?;
    for dir in &dirs {
        let provider = provider_path(dir, name, version);
        copy_program(&executable, &provider).map_err(writing(&provider))?;

        let sidecar = provider.with_file_name(Sidecar::file_name(name));
        stored.to_sidecar_json().and_then(|json| write_if_changed(&sidecar, &json)).map_err(writing(&sidecar))?;
    }
    let deno_report = copy_packaged_deno();

    let installation = Installation { mirror: &mirror, dirs: &dirs, name, version, is_portable };
    let lock_report = installation
        .update_lock_file(project)
        .unwrap_or_else(|error| format!("warning: {error}\nhint: fix the lock file, and run this command again\n"));

    let permissions = told_permissions(&opened.package).map(|text| format!("\n{text}\n")).unwrap_or_default();
    Ok(format!(
        "{deno_report}Installed {source} {version} in {mirror}. Every run loads the current scripts from {path}.\n\n  \
         terraform {{\n    required_providers {{\n      {name} = {{ source = \"{source}\" }}\n    }}\n  }}\n\n\
         {lock_report}Next, run `terraform init` or `tofu init`.\n{permissions}",
        source = address.recommended(),
        mirror = mirror.display(),
        path = package.path.display(),
    ))
}

/// The package with paths that are valid in every checkout, or `None` if the mirror is outside `project`.
fn relative_to_project(package: &DevPackage, project: &Path) -> Option<DevPackage> {
    let source = relative(&package.source, project)?;
    let snapshot = relative(&package.snapshot, project).filter(|path| path.starts_with("./"))?;

    Some(DevPackage { source: source.into(), snapshot: snapshot.into(), ..package.clone() })
}

/// A provider that this command has installed.
struct Installation<'a> {
    mirror: &'a Path,
    /// The provider's folder in the mirror, for each of its addresses.
    dirs: &'a [PathBuf],
    name: &'a str,
    version: &'a str,
    /// Whether the installation contains no path of this checkout.
    is_portable: bool,
}

impl Installation<'_> {
    /// Records the installation's checksum in the provider's entries in the lock file. Returns lines for the report.
    fn update_lock_file(&self, project: &Path) -> Result<String, HostError> {
        let mut report = String::new();

        for locked in LockFile::read(project, self.name)?.providers {
            let address = &locked.address;
            if !self.dirs.contains(&provider_dir(self.mirror, address)) {
                continue;
            }
            if locked.version.to_string() != self.version {
                report += &format!(
                    "warning: .terraform.lock.hcl selects version {} of {address}\n\
                     hint: to use version {}, delete that entry\n",
                    locked.version, self.version
                );
                continue;
            }

            // Other checksums belong to the executables of colleagues. With absolute paths, they would also let this
            // project run the scripts of another checkout.
            let mut hashes: BTreeSet<String> = locked.hashes.iter().cloned().collect();
            hashes.retain(|hash| self.is_portable || !hash.starts_with("h1:"));
            hashes.insert(package_hash(&package_dir(self.mirror, &locked))?);

            let hashes = Vec::from_iter(hashes);
            if hashes != locked.hashes {
                LockFile::read(project, self.name)?.set_hashes(address, &hashes)?;
                let action = if self.is_portable { "Added a checksum for" } else { "Replaced the checksum of" };
                report += &format!("{action} {address} in .terraform.lock.hcl.\n");
            }
        }
        Ok(report)
    }
}
