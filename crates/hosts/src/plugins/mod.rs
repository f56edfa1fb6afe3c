//! How Terraform, OpenTofu and Pulumi select a plugin executable.

mod binary;
pub mod pulumi;
pub mod pulumi_requirements;
mod resolution;
mod system_env;
pub mod terraform;

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hint;
use thiserror::Error;

pub use binary::BinaryKind;
pub use resolution::{PluginStatus, ResolvedPlugin};
pub use system_env::SystemEnv;

/// A failure to read or change a tool's files.
#[derive(Debug, Error)]
pub enum HostError {
    /// The home folder is unknown. Holds the environment variable that would locate the plugin folder.
    #[error("failed to determine the plugin folder: the home folder is unknown")]
    NoHome(&'static str),
    #[error("failed to locate the denobridge executable")]
    NoProgram,
    #[error("failed to read {path}: {reason}")]
    Read { path: PathBuf, reason: String },
    #[error("failed to write {path}: {reason}")]
    Write {
        /// The path.
        path: PathBuf,
        reason: io::Error,
    },
    /// A package named `denobridge` hides the other denobridge packages in this Pulumi project file.
    #[error("`pulumi install` skips the other denobridge packages in {0}, because one package is named `denobridge`")]
    HiddenPackages(PathBuf),
    /// Terraform's CLI configuration is invalid.
    #[error(transparent)]
    Configuration(Box<dyn std::error::Error + Send + Sync>),
}

impl Hint for HostError {
    fn hint(&self) -> Option<String> {
        match self {
            Self::NoHome(variable) => Some(format!("set {variable}")),
            Self::HiddenPackages(_) => Some(
                "under `packages`, rename the key `denobridge` to `denobridge-generic`; programs are not affected"
                    .into(),
            ),
            Self::NoProgram | Self::Read { .. } | Self::Write { .. } | Self::Configuration(_) => None,
        }
    }
}

/// Converts a failure to read or parse `path`.
pub fn read_error<E: Display>(path: &Path) -> impl Fn(E) -> HostError {
    move |reason| HostError::Read { path: path.to_owned(), reason: reason.to_string() }
}

/// Converts a failure to change `path`.
pub fn write_error(path: &Path) -> impl Fn(io::Error) -> HostError {
    move |reason| HostError::Write { path: path.to_owned(), reason }
}

/// The sorted entries of a folder. A missing or unreadable folder has none.
pub fn sorted_entries(dir: &Path) -> Vec<PathBuf> {
    let Ok(entries) = dir.read_dir() else { return Vec::new() };

    let mut paths: Vec<_> = entries.filter_map(Result::ok).map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

/// The last component of a path, or an empty string if that is not valid Unicode.
pub fn file_name(path: &Path) -> &str {
    path.file_name().and_then(|name| name.to_str()).unwrap_or_default()
}

/// Removes a file, link or folder if it exists. Links are not followed.
pub fn remove_path(path: &Path) -> Result<(), HostError> {
    let removed = match path.symlink_metadata() {
        Ok(metadata) if metadata.is_file() => std::fs::remove_file(path),
        Ok(_) => std::fs::remove_dir_all(path),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    };
    removed.map_err(write_error(path))
}
