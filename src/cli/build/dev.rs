//! `denobridge dev`: installs a provider that runs a package's scripts from their source folder.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::Call;
use denobridge_registry::Platform;
use denobridge_release::writing;

use super::mirror::{Address, installable_version, reject_conflicts};
use super::{BuildError, Console, PackageArguments, open, schema};
use crate::cli::placement::{place, provider_path};
use crate::cli::print_outcome;
use crate::script_package::folder::SkippedFiles;
use crate::script_package::{Collector, CollectorOptions, LivePackage, told_permissions};
use crate::sidecar::Sidecar;

const DEFAULT_MIRROR: &str = "terraform.d/plugins";

/// Arguments of `denobridge dev`.
#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    package: PackageArguments,
    /// The filesystem mirror to install into. Terraform and OpenTofu search the default location automatically.
    #[arg(long, value_name = "FOLDER", default_value = DEFAULT_MIRROR)]
    mirror: PathBuf,
}

/// Installs the provider and prints the next steps.
pub(crate) async fn run(arguments: Arguments) -> ExitCode {
    print_outcome(install(&arguments).await)
}

/// Installs the package at `path` into the default mirror of the project in `folder`.
pub(in crate::cli) async fn install_for(path: &Path, folder: &Path) -> Result<(), String> {
    let package = PackageArguments { path: path.to_owned(), version: None, address: None, allow: Vec::new() };
    install(&Arguments { package, mirror: folder.join(DEFAULT_MIRROR) })
        .await
        .map(drop)
        .map_err(|error| error.to_string())
}

async fn install(Arguments { package, mirror }: &Arguments) -> Result<String, BuildError> {
    let call = Call::new().with_log(Arc::new(Console));
    let opened = open(&call, package, Collector::new(CollectorOptions::from_environment()?)).await?;
    schema(&call, &opened).await?;
    let (name, version) = (&opened.package.name, installable_version(&opened.package.version));
    let address = Address::parse(package.address.as_deref(), name)?;
    let folders = address.folders(mirror);
    let platform = Platform::current().to_string();
    let archive = format!("terraform-provider-{name}_{version}_{platform}.zip");
    reject_conflicts(folders.iter().map(|folder| folder.join(&archive)))?;

    let absolute = |path: &Path| std::path::absolute(path).map_err(writing(path));
    let live = LivePackage {
        address: address.qualified(),
        name: name.clone(),
        source: absolute(&package.path)?,
        allow: package.allow.clone(),
        snapshot: absolute(&mirror.join(address.qualified()).join("schemas.json"))?,
    };
    let executable = std::env::current_exe().map_err(BuildError::CurrentExe)?;
    for folder in folders {
        let provider = provider_path(&folder, name, version);
        // With a link, upgrading denobridge would invalidate the checksum in the lock file.
        place(&executable, &provider, true).map_err(writing(&provider))?;
        let sidecar = provider.with_file_name(Sidecar::file_name(name));
        live.sidecar().and_then(|content| std::fs::write(&sidecar, content)).map_err(writing(&sidecar))?;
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
