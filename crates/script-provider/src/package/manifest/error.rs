//! Errors from loading a package.

use std::path::PathBuf;

use denobridge_core::hinted::HintLine;
use thiserror::Error;

use super::MANIFEST;

/// An error loading a package from a directory or URL.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum FolderError {
    /// A file or directory cannot be read.
    #[error("failed to read {}: {reason}", path.display())]
    Unreadable {
        /// The unreadable path.
        path: PathBuf,
        /// The cause.
        reason: String,
    },
    /// The manifest is invalid.
    #[error("{place}{}: {problem}", member.as_ref().map(|member| format!(", `{member}`")).unwrap_or_default())]
    Manifest {
        /// The manifest's path or URL.
        place: String,
        /// The invalid field, or `None` for the whole file.
        member: Option<String>,
        /// The cause.
        problem: String,
    },
    /// The package needs an upgrade step.
    #[error("{problem}")]
    Edition {
        /// The cause, with the step as its hint.
        problem: String,
    },
    /// A glob pattern in `scripts` is invalid.
    #[error("invalid `scripts` pattern {pattern:?} in {MANIFEST}: {problem}")]
    Pattern {
        /// The pattern as written.
        pattern: String,
        /// The cause.
        problem: String,
    },
    /// An entry in `scripts` matches no file.
    #[error("`scripts` entry {named:?} in {MANIFEST} does not match any file in {}", folder.display())]
    NoSuchScript {
        /// The directory that was searched.
        folder: PathBuf,
        /// The entry as written.
        named: String,
    },
    /// `permissions` refers to a file that is not one of the package's scripts.
    #[error("`permissions` in {MANIFEST} refers to unknown script {file:?}; expected one of: {}", scripts.join(", "))]
    PermissionsForNothing {
        /// The entry as written.
        file: String,
        /// The package's scripts.
        scripts: Vec<String>,
    },
    /// The directory contains too many source files.
    #[error(
        "{} contains more than {most} source files\n{hint}",
        folder.display(),
        hint = HintLine(format_args!("check the path, or list the scripts under `scripts` in {MANIFEST}"))
    )]
    TooMany {
        /// The directory that was searched.
        folder: PathBuf,
        /// The maximum number of files.
        most: usize,
    },
    /// No script declares a schema.
    #[error(
        "no script in {place} declares a schema{}\n{hint}",
        others.join(""),
        hint = HintLine("pass schemas to a provider class from @denobridge/script-sdk, or implement the `schema` \
                         method")
    )]
    Nothing {
        /// The location that was searched.
        place: String,
        /// One line for each skipped file.
        others: Vec<String>,
    },
    /// Scripts failed to load, or explicitly listed scripts declare no schema.
    #[error("{}", problems.join("\n"))]
    Scripts {
        /// One message for each script.
        problems: Vec<String>,
    },
    /// A remote package is unavailable or has changed.
    #[error("{url}: {reason}")]
    Elsewhere {
        /// The package's URL.
        url: String,
        /// The cause.
        reason: String,
    },
    /// No schema could be collected.
    #[error("{reason}")]
    Unasked {
        /// The cause.
        reason: String,
    },
    /// The package has no valid name.
    #[error("{problem}\n{hint}", hint = HintLine(format_args!("set `name` in {MANIFEST}, or pass --provider-name")))]
    NoName {
        /// The reason why the name is invalid.
        problem: String,
    },
}
