//! `denobridge new`: creates a package or a script, or updates a project's copy of the script library.

#[cfg(test)]
mod agent_rules;
pub(super) mod library;
mod openapi;
mod package;
mod script;
#[cfg(test)]
mod tests;
mod usage;

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use denobridge_core::hinted::Hint;
use denobridge_deno::library::VENDOR_DIR as LIBRARY_FOLDER;
use denobridge_script_package::ProviderError;
use denobridge_script_package::folder::FolderError;
use thiserror::Error;

use super::{block_on, print_result};

/// Arguments of `denobridge new`.
#[derive(Debug, Args)]
pub(super) struct NewArgs {
    #[command(subcommand)]
    kind: NewCommand,
    /// The folder to write to.
    #[arg(long, global = true, value_name = "FOLDER", default_value = ".")]
    dir: PathBuf,
    /// Import the library as `@denobridge/script-sdk` instead of by path. The library is not downloaded from JSR.
    #[arg(long, global = true)]
    jsr: bool,
}

#[derive(Debug, Subcommand)]
enum NewCommand {
    /// Create a typed package with a test, a Terraform configuration and a Pulumi program.
    Package {
        /// The name of the package and its folder.
        name: String,
        /// Start from a resource of a REST API.
        #[arg(long)]
        rest: bool,
        #[command(flatten)]
        openapi: openapi::OpenApiArgs,
    },
    /// Create a resource script and its test.
    Resource(ScriptArgs),
    /// Create a data source script and its test.
    Datasource(ScriptArgs),
    /// Create an ephemeral resource script and its test.
    Ephemeral(ScriptArgs),
    /// Create an action script and its test.
    Action(ScriptArgs),
    /// Create a provider function script and its test.
    Function(ScriptArgs),
    /// Create or update the copy of the script library in denobridge-sdk/, which editors and `deno test` use. Keeps an edited copy.
    Sdk,
}

#[derive(Debug, Args)]
struct ScriptArgs {
    /// The script name. Creates NAME.ts and NAME_test.ts.
    name: String,
}

/// Why `denobridge new` failed.
#[derive(Debug, Error)]
pub(super) enum NewError {
    #[error("invalid script name {0:?}")]
    ScriptName(String),
    #[error("invalid package name {0:?}")]
    PackageName(String),
    #[error("the package name {0:?} belongs to a built-in provider")]
    ReservedName(String),
    #[error("{} already exists", .0.display())]
    Exists(PathBuf),
    #[error("failed to write {}: {reason}", path.display())]
    Write { path: PathBuf, reason: io::Error },
    #[error("failed to add the library to {}: {reason}", path.display())]
    ImportMap { path: PathBuf, reason: String },
    #[error("some of your edits conflict with the new document")]
    Conflicts,
    #[error("failed to find Deno, which formats the scripts: {0}")]
    Deno(#[from] Box<denobridge_deno::FindError>),
    #[error(transparent)]
    OpenApi(#[from] denobridge_openapi::Error),
    #[error(transparent)]
    Manifest(#[from] FolderError),
    #[error(transparent)]
    Config(#[from] ProviderError),
}

impl Hint for NewError {
    fn hint(&self) -> Option<String> {
        let hint = match self {
            Self::ScriptName(_) => "start with a letter and use only letters, digits, - and _",
            Self::PackageName(_) => "start with a letter and use only a-z, digits and single dashes",
            Self::ReservedName(_) => "choose another name",
            Self::Exists(_) => "choose another name, or another folder with --dir",
            Self::ImportMap { .. } => "correct the file, then run `denobridge new sdk`",
            Self::Conflicts => "copy the changes that you want from each .conflict file, then delete it",
            Self::Deno(error) => return error.hint(),
            Self::OpenApi(error) => return error.hint(),
            Self::Write { .. } | Self::Manifest(_) | Self::Config(_) => return None,
        };
        Some(hint.to_owned())
    }
}

/// Writes the files and prints the next steps.
pub(super) fn run(arguments: &NewArgs) -> ExitCode {
    if let NewCommand::Package { name, openapi, .. } = &arguments.kind
        && let Some(location) = &openapi.document
    {
        return block_on(async { print_result(openapi::create(name, &arguments.dir, location, openapi).await) });
    }

    print_result(create(arguments))
}

fn create(NewArgs { kind, dir, jsr }: &NewArgs) -> Result<String, NewError> {
    let (starter, script) = match kind {
        NewCommand::Package { name, rest, .. } => return package::create(name, dir, *rest),
        NewCommand::Sdk => return library::update(dir),
        NewCommand::Resource(script) => (script::RESOURCE, script),
        NewCommand::Datasource(script) => (script::DATA_SOURCE, script),
        NewCommand::Ephemeral(script) => (script::EPHEMERAL, script),
        NewCommand::Action(script) => (script::ACTION, script),
        NewCommand::Function(script) => (script::FUNCTION, script),
    };
    starter.create(&script.name, dir, *jsr)
}

/// Fails if any of the paths exists, so that a command writes nothing unless it can write everything.
fn ensure_absent(paths: impl IntoIterator<Item = PathBuf>) -> Result<(), NewError> {
    for path in paths {
        if path.symlink_metadata().is_ok() {
            return Err(NewError::Exists(path));
        }
    }
    Ok(())
}

/// Writes a file that must not exist, and returns the line that reports it.
fn write_new_file(path: &Path, text: &str) -> Result<String, NewError> {
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir).map_err(write_error(path))?;
    }

    let mut file = File::create_new(path).map_err(write_error(path))?;
    file.write_all(text.as_bytes()).map_err(write_error(path))?;
    Ok(format!("wrote {}\n", path.display()))
}

fn write_error(path: &Path) -> impl FnOnce(io::Error) -> NewError {
    move |reason| NewError::Write { path: path.to_owned(), reason }
}
