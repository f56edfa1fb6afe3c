//! `denobridge dev`: installs a provider that runs a package's scripts from their source folder.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::Call;
use denobridge_registry::Platform;
use denobridge_release::writing;

use super::mirror::{SourceAddress, ensure_no_conflicts, installable_version};
use super::{BuildError, PackageArgs, StderrLogger, load_package, load_schema};
use crate::cli::link::{link_or_copy, provider_path};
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
    print_result(install(&arguments).await)
}

/// Installs the package at `path` into the default mirror of the project in `dir`.
pub(in crate::cli) async fn install_in_project(path: &Path, dir: &Path) -> Result<(), String> {
    let package = PackageArgs { path: path.to_owned(), version: None, address: None, allow: Vec::new() };
    install(&DevArgs { package, mirror: dir.join(DEFAULT_MIRROR) }).await.map(drop).map_err(|error| error.to_string())
}

async fn install(DevArgs { package, mirror }: &DevArgs) -> Result<String, BuildError> {
    let call = Call::new().with_log(Arc::new(StderrLogger));
    let opened = load_package(&call, package, Collector::new(CollectorOptions::from_environment()?)).await?;
    load_schema(&call, &opened).await?;
    let (name, version) = (&opened.package.name, installable_version(&opened.package.version));
    let address = SourceAddress::parse(package.address.as_deref(), name)?;
    let dirs = address.mirror_dirs(mirror);
    let platform = Platform::current().to_string();
    let archive = format!("terraform-provider-{name}_{version}_{platform}.zip");
    ensure_no_conflicts(dirs.iter().map(|dir| dir.join(&archive)))?;

    let absolute = |path: &Path| std::path::absolute(path).map_err(writing(path));
    let live = DevPackage {
        address: address.qualified(),
        name: name.clone(),
        source: absolute(&package.path)?,
        allow: package.allow.clone(),
        snapshot: absolute(&mirror.join(address.qualified()).join("schemas.json"))?,
    };
    let executable = std::env::current_exe().map_err(BuildError::CurrentExe)?;
    for dir in dirs {
        let provider = provider_path(&dir, name, version);
        // With a link, upgrading denobridge would invalidate the checksum in the lock file.
        link_or_copy(&executable, &provider, true).map_err(writing(&provider))?;
        let sidecar = provider.with_file_name(Sidecar::file_name(name));
        live.to_sidecar_json().and_then(|content| std::fs::write(&sidecar, content)).map_err(writing(&sidecar))?;
    }
    live.update_snapshot(&opened.package, &SkippedFiles::new());

    let permissions = told_permissions(&opened.package).map(|text| format!("\n{text}\n")).unwrap_or_default();
    Ok(format!(
        "Installed {source} {version} in {mirror}. Every run loads the current scripts from {path}.\n\n  \
         terraform {{\n    required_providers {{\n      {name} = {{ source = \"{source}\" }}\n    }}\n  }}\n\n\
         Next, run `terraform init` or `tofu init`. If .terraform.lock.hcl already lists {source}, delete that entry first.\n\
         {permissions}",
        source = address.recommended(),
        mirror = mirror.display(),
        path = package.path.display(),
    ))
}
