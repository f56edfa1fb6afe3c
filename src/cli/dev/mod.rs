//! `denobridge dev`: sets up a project to run a package's scripts from their source folder.

mod import_map;
mod library;
mod permissions;
mod projects;
mod pulumi;
mod pulumi_entry;
mod terraform;

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_core::Call;
use denobridge_core::hinted::{Hint, Hinted};
use denobridge_packager::{BuildError, PackageOptions, load_package, load_schema};
use thiserror::Error;

use self::projects::Projects;
use super::build::{PackageArgs, StderrLogger, print_warning};
use super::hosts::{SystemEnv, Tool, tool_parser};
use super::plugin_files::copy_packaged_deno;
use super::print_result;
use crate::script_package::folder::LoadedPackage;
use crate::script_package::{Collector, CollectorOptions};

const DEFAULT_MIRROR: &str = "terraform.d/plugins";

/// Arguments of `denobridge dev`.
#[derive(Debug, Args)]
pub(crate) struct DevArgs {
    #[command(flatten)]
    package: PackageArgs,
    /// The filesystem mirror to install into. Defaults to terraform.d/plugins, which Terraform and OpenTofu search
    /// automatically.
    #[arg(long, value_name = "FOLDER")]
    mirror: Option<PathBuf>,
    /// Set up only this tool. Defaults to each tool that has a project in the current folder.
    #[arg(long, value_name = "TOOL", value_parser = tool_parser(&Tool::ALL))]
    only: Option<Tool>,
    /// Do not write the script library or its import map.
    #[arg(long)]
    no_library: bool,
}

/// Why `denobridge dev` failed.
#[derive(Debug, Error)]
enum DevError {
    #[error(transparent)]
    Package(#[from] BuildError),
    #[error("{}", .0.message)]
    Pulumi(Hinted),
    #[error("--mirror, --address and --version do not apply to Pulumi")]
    TerraformOption,
}

impl Hint for DevError {
    fn hint(&self) -> Option<String> {
        match self {
            Self::Package(_) => None,
            Self::Pulumi(error) => error.hint.clone(),
            Self::TerraformOption => Some("remove those options, or --only".to_owned()),
        }
    }
}

/// Sets up the project and prints the next steps.
pub(crate) async fn run(arguments: DevArgs) -> ExitCode {
    print_result(set_up(arguments).await.map(|()| String::new()))
}

/// Installs the package at `path` into the default mirror of the Terraform project in `dir`.
pub(super) async fn install_in_project(path: &Path, dir: &Path) -> Result<(), String> {
    let package = PackageOptions { path: path.to_owned(), version: None, address: None, allow: Vec::new() };
    let opened = load(&package).await.map_err(|error| error.to_string())?;

    terraform::install(&package, &opened, Path::new(DEFAULT_MIRROR), dir).map_err(|error| error.to_string())?;
    copy_packaged_deno();
    Ok(())
}

async fn set_up(arguments: DevArgs) -> Result<(), DevError> {
    let DevArgs { package, mirror, only, no_library } = arguments;
    let package = package.into_options();
    let system = SystemEnv::current();

    let has_terraform_option = mirror.is_some() || package.address.is_some() || package.version.is_some();
    let projects = match only {
        Some(Tool::Pulumi) if has_terraform_option => return Err(DevError::TerraformOption),
        Some(tool) => Projects::only(tool),
        None => Projects::detect(&system, &package.path, has_terraform_option),
    };

    // Scripts that import the copy need it to load. A first copy waits until the package has proved valid.
    if !no_library {
        print_or_warn(library::refresh(&package.path));
    }
    let opened = load(&package).await?;
    if !no_library {
        print_or_warn(library::add(&package.path));
    }
    print_report(&copy_packaged_deno());

    if projects.terraform {
        let mirror = mirror.as_deref().unwrap_or(Path::new(DEFAULT_MIRROR));
        print_report(&terraform::install(&package, &opened, mirror, Path::new(""))?);
    }
    if projects.terraform && projects.pulumi {
        print_report("\n");
    }

    let mut pulumi_packages = Vec::new();
    if projects.pulumi {
        match pulumi::set_up(&system, &package, &opened.package.name).await {
            Ok(packages) => pulumi_packages = packages,
            // A Terraform pipeline must not depend on the tools of a Pulumi project in the same folder.
            Err(error) if projects.terraform => print_warning(error.context("Pulumi is not set up")),
            Err(error) => return Err(DevError::Pulumi(error)),
        }
    }

    let terraform_package = projects.terraform.then_some(&opened.package);
    print_report(&permissions::notice(terraform_package, &pulumi_packages));
    Ok(())
}

/// Loads the package and validates its schema.
async fn load(package: &PackageOptions) -> Result<LoadedPackage, BuildError> {
    let call = Call::new().with_log(Arc::new(StderrLogger));
    let collector = Collector::new(CollectorOptions::from_environment()?);
    let opened = load_package(&call, package, collector, print_warning).await?;

    load_schema(&call, &opened).await?;
    Ok(opened)
}

/// Prints progress. A closed pipe, as after `| head`, must not interrupt the remaining steps.
fn print_report(text: &str) {
    let _ = std::io::stdout().write_all(text.as_bytes());
}

/// Reports a step that the tools do not depend on.
fn print_or_warn(outcome: Result<String, Hinted>) {
    match outcome {
        Ok(report) => print_report(&report),
        Err(warning) => print_warning(warning),
    }
}
