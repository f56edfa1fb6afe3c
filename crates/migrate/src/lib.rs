//! Moves resources between Terraform state and Pulumi stacks, without changing infrastructure.
//!
//! This crate is internal: its API can change in any release.
//!
//! [`to_pulumi()`] and [`to_terraform()`] take the same steps:
//!
//! 1. Read both states through the tools' own commands (`terraform`, `pulumi`).
//! 2. Convert each resource with [`denobridge_pulumi::conversion`], and print a `report`.
//! 3. Generate `code` for the resources that the destination does not declare.
//! 4. Plan or preview that code against a scratch copy of the future state, and stop if this `rehearsal` shows changes.
//! 5. Back up the destination, check that it has not changed, and add all resources in one write.
//! 6. Print the commands that release the resources in the source.
//!
//! Steps 3 to 6 require [`Options::write`]. Each can be repeated, so an interrupted run can simply be started again.
//! Dropping the future of a migration stops the command that it is running.
//!
//! `denobridge import` finds unmanaged objects, and shares the code generation and write steps.

mod address;
mod command;
mod console;
mod credentials;
mod document_references;
mod free_form;
mod hcl_generator;
mod hcl_writer;
mod import;
mod invisible;
mod names;
mod package;
mod partial;
mod portability;
mod program;
mod pulumi;
mod rehearsal;
mod report;
mod rollback;
mod secret_copies;
mod terraform;
mod text_layout;
mod to_pulumi;
mod to_terraform;
mod toposort;
mod work_dir;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use denobridge_core::hinted::HintLine;
use denobridge_pulumi::conversion::ConversionError;
use denobridge_pulumi::{Parameter, ServedPackage};
use thiserror::Error;

pub use import::{ImportOptions, import};
pub use terraform::Flavor;
pub use to_pulumi::to_pulumi;
pub use to_terraform::to_terraform;

/// The settings of a migration. All paths are absolute.
#[derive(Clone, Debug)]
pub struct Options {
    /// The folder of the Terraform root module.
    pub terraform_folder: PathBuf,
    /// The tool that manages the Terraform state.
    pub flavor: Flavor,
    /// The folder of the Pulumi project.
    pub pulumi_folder: PathBuf,
    /// The Pulumi stack. Defaults to the selected one.
    pub stack: Option<String>,
    /// Limits the migration to these source resources.
    pub targets: Vec<String>,
    /// A JSON file that maps Terraform addresses to Pulumi names or URNs.
    pub names: Option<PathBuf>,
    /// Arguments for `pulumi package add denobridge` that replace the detected ones, by package name.
    pub packages: BTreeMap<String, Vec<String>>,
    /// Whether to change the destination.
    pub write: bool,
    /// Whether to write even if some resources cannot move.
    pub partial: bool,
    /// Whether to run plans and previews.
    pub verify: bool,
    /// The settings that a migration cannot infer.
    pub overrides: Overrides,
}

/// Settings that the user must choose explicitly, since a migration cannot infer them.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    /// Whether to write the state even if the rehearsal fails or shows changes.
    pub accept_changes: bool,
    /// Whether to move resources with behavior that the destination cannot reproduce.
    pub accept_losses: bool,
    /// The files to pass to Terraform with `-var-file`. The paths are absolute.
    pub variable_files: Vec<PathBuf>,
    /// The files and folders whose values stay readable although Git does not publish them. The paths are absolute.
    pub readable: Vec<PathBuf>,
}

/// The services of the denobridge executable that a migration needs.
#[async_trait]
pub trait Host: Sync {
    /// Loads a package as the Pulumi plugin would if it ran in `dir`.
    async fn load(&self, parameter: Parameter, dir: &Path) -> Result<ServedPackage>;

    /// Returns the arguments for `pulumi package add denobridge` that select the provider which the Terraform project
    /// in `dir` has locked for `address`. Returns `None` if the lock file does not list the provider.
    fn locked_package(&self, dir: &Path, address: &str) -> Result<Option<Vec<String>>>;

    /// Fails if the denobridge plugin for Pulumi is not installed.
    fn require_plugin(&self) -> Result<()>;

    /// Installs a script package as a provider for the Terraform project in `dir`.
    async fn install_scripts(&self, scripts: &Path, dir: &Path) -> Result<()>;

    /// Returns the errors that providers have logged while they listed a type.
    fn logged_list_errors(&self, _type_name: &str) -> Vec<String> {
        Vec::new()
    }
}

/// A failed migration, or the reason why one resource cannot move.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{message}")]
pub struct Error {
    message: String,
    /// The URN or address of each resource that failed a plan or preview, with the reason.
    resources: Vec<(String, String)>,
}

/// The result of a migration step.
pub type Result<T> = std::result::Result<T, Error>;

impl Error {
    /// Creates an error with this message.
    pub fn new(message: impl Display) -> Self {
        Self { message: message.to_string(), resources: Vec::new() }
    }

    fn io<E: Display>(action: &str, path: &Path) -> impl Fn(E) -> Self {
        move |reason| Self::new(format!("failed to {action} {}: {reason}", path.display()))
    }

    /// Creates an error for invalid JSON. Omits the parser's message, which may quote a secret.
    fn invalid_json(what: &str, error: &serde_json::Error) -> Self {
        let problem = if error.is_eof() { "is truncated" } else { "has an unknown format" };
        Self::new(format!("{what} {problem} (line {}, column {})", error.line(), error.column()))
    }

    fn hint(self, hint: impl Display) -> Self {
        Self { message: format!("{self}\n{}", HintLine(hint)), ..self }
    }

    fn with_resources(self, resources: impl IntoIterator<Item = (String, String)>) -> Self {
        Self { resources: resources.into_iter().collect(), ..self }
    }
}

impl From<ConversionError> for Error {
    fn from(error: ConversionError) -> Self {
        Self::new(error)
    }
}
