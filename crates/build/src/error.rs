//! The errors of a build.

use denobridge_core::hinted::HintLine;
use denobridge_deno::FindError;
use denobridge_framework::documentation;
use denobridge_script_package::folder::FolderError;
use denobridge_script_package::staging::{self, StagingError};
use denobridge_script_package::{CollectError, ProviderError};
use thiserror::Error;

/// An error from `denobridge build` or `denobridge dev`.
#[derive(Debug, Error)]
pub enum BuildError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Collect(#[from] CollectError),
    #[error(transparent)]
    Typed(#[from] ProviderError),
    #[error("{0}")]
    Declaration(String),
    #[error(transparent)]
    Staging(#[from] StagingError),
    #[error("{0}")]
    Deno(#[from] FindError),
    #[error("invalid value {given:?} for --{option}: {problem}")]
    Argument {
        /// The option's name, without dashes.
        option: &'static str,
        given: String,
        problem: String,
    },
    #[error(transparent)]
    Release(#[from] denobridge_archive::Error),
    #[error("failed to generate the Pulumi package: {0}")]
    Pulumi(String),
    #[error(
        "`denobridge build` and `denobridge dev` cannot install the same version into one mirror\n{hint}",
        hint = HintLine(format_args!("pass another --version, or remove {}", .0.join(" and ")))
    )]
    MirrorConflict(Vec<String>),
    #[error("failed to get the provider schema: {0}")]
    Schema(String),
    #[error("failed to write the documentation: {0}")]
    Documentation(#[from] documentation::Error),
    #[error("failed to locate the denobridge executable: {0}")]
    CurrentExe(std::io::Error),
}

/// Returns a function that wraps an error in a [`BuildError`] whose message starts with "failed to {task}".
pub(crate) fn failed_to<E: ToString>(task: impl Into<String>) -> impl FnOnce(E) -> BuildError {
    move |error| staging::failed_to(task)(error).into()
}
