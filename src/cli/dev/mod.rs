//! `denobridge dev`: sets up a project to run a package's scripts from their source folder.

pub(super) mod checkout;
mod import_map;
mod library;
mod node_link;
mod permissions;
mod projects;
mod pulumi;
mod pulumi_entry;
mod sdk_record;
mod terraform;

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::Args;
use denobridge_build::{BuildError, PackageOptions, load_package, load_schema};
use denobridge_core::Call;
use denobridge_core::hinted::{Hint, Hinted};
use denobridge_process::files::{relative, without_dots};
use denobridge_script_package::folder::LoadedPackage;
use denobridge_script_package::{Collector, CollectorOptions};
use thiserror::Error;

use self::library::LibraryUse;
use self::projects::Projects;
use super::build::{PackageArgs, StderrLogger, print_warning};
use super::hosts::{SystemEnv, Tool, tool_parser};
use super::plugin_files::copy_packaged_deno;
use super::print_result;

/// Arguments of `denobridge dev`.
#[derive(Debug, Args)]
pub(crate) struct DevArgs {
    #[command(flatten)]
    package: PackageArgs,
    /// The filesystem mirror to install into. Defaults to your user's plugin folder, and to terraform.d/plugins if the
    /// project needs it.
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

/// Installs the package at `path` for the Terraform project in `dir`.
pub(super) async fn install_in_project(path: &Path, dir: &Path) -> Result<(), String> {
    let mut package = PackageOptions { path: path.to_owned(), version: None, address: None, allow: Vec::new() };
    let opened = load(&package).await.map_err(|error| error.to_string())?;

    let mut system = SystemEnv::current();
    let source = without_dots(&system.working_dir.join(path));
    system.working_dir = without_dots(&system.working_dir.join(dir));

    if path.is_relative() {
        package.path = relative(&source, &system.working_dir).map_or(source, PathBuf::from);
    }

    terraform::install(&system, &package, &opened.package, None).map_err(|error| error.to_string())?;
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

    // Ignored edits can explain why the package fails to load. A first copy waits until the package has proved valid.
    super::library_copy::warn_about_edits(&package.path);
    let library = if no_library { None } else { LibraryUse::scan(&package.path) };
    library.iter().flat_map(LibraryUse::refresh).for_each(print_or_warn);

    let opened = load(&package).await?;
    if let Some(library) = &library {
        print_or_warn(library.add());
    }
    print_report(&copy_packaged_deno());

    if projects.terraform {
        print_report(&terraform::install(&system, &package, &opened.package, mirror.as_deref())?);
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
