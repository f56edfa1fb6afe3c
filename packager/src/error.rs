//! The errors of a build.

use denobridge_core::hinted::HintLine;
use denobridge_deno::FindError;
use denobridge_framework::documentation;
use denobridge_serve::script_package::folder::FolderError;
use denobridge_serve::script_package::staging::{self, StagingError};
use denobridge_serve::script_package::{CollectError, ProviderError};
use thiserror::Error;

/// An error from `denobridge build` or `denobridge dev`.
#[derive(Debug, Error)]
pub enum BuildError {
    /// The package's folder is invalid.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The scripts' schemas could not be collected.
    #[error(transparent)]
    Collect(#[from] CollectError),
    /// The scripts do not define a valid provider.
    #[error(transparent)]
    Typed(#[from] ProviderError),
    /// The release could not be assembled.
    #[error(transparent)]
    Staging(#[from] StagingError),
    /// No suitable Deno is available.
    #[error("{0}")]
    Deno(#[from] FindError),
    /// An option has an invalid value.
    #[error("invalid value {given:?} for --{option}: {problem}")]
    Argument {
        /// The option's name, without dashes.
        option: &'static str,
        /// The rejected value.
        given: String,
        /// The reason why the value is invalid.
        problem: String,
    },
    /// The archives could not be written or signed.
    #[error(transparent)]
    Release(#[from] denobridge_release::Error),
    /// The Pulumi package could not be generated.
    #[error("failed to generate the Pulumi package: {0}")]
    Pulumi(String),
    /// These mirror paths already hold the version.
    #[error(
        "`denobridge build` and `denobridge dev` cannot install the same version into one mirror\n{hint}",
        hint = HintLine(format_args!("pass another --version, or remove {}", .0.join(" and ")))
    )]
    MirrorConflict(Vec<String>),
    /// The provider returned no schema.
    #[error("failed to get the provider schema: {0}")]
    Schema(String),
    /// The documentation could not be written.
    #[error("failed to write the documentation: {0}")]
    Documentation(#[from] documentation::Error),
    /// The path of the running executable is unknown.
    #[error("failed to locate the denobridge executable: {0}")]
    CurrentExe(std::io::Error),
}

/// Returns a function that wraps an error in a [`BuildError`] whose message starts with "failed to {task}".
pub(crate) fn failed_to<E: ToString>(task: impl Into<String>) -> impl FnOnce(E) -> BuildError {
    move |error| staging::failed_to(task)(error).into()
}
