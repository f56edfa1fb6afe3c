//! Errors that prevent generating a package.

use std::io;
use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hint;

use crate::SETTINGS_FILE;
use crate::format::FORMAT;

/// An error that stops the generation.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("failed to read {location}: {reason}")]
    Read { location: String, reason: String },
    #[error("{location} is not a Swagger 2.0 or OpenAPI 3.0, 3.1 or 3.2 document: {reason}")]
    Format { location: String, reason: String },
    #[error("{} relies on the generator's earlier rules, so nothing was written. The current rules differ:\n{changes}", dir.display())]
    EarlierRules { dir: PathBuf, changes: String, steps: String },
    #[error("{} has the unsupported format {format}", path.display())]
    SettingsFormat { path: PathBuf, format: serde_json::Value },
    #[error("invalid pattern: {0}")]
    Pattern(#[from] globset::Error),
    #[error("no resource matches {pattern:?}")]
    NoMatch { pattern: String, available: String },
    #[error("found no resource in the document\n\n{skipped}")]
    NoResources { skipped: String },
    #[error("{} already exists, and was not generated", .0.display())]
    Exists(PathBuf),
    #[error("{} has unresolved conflicts", .0.display())]
    Unresolved(PathBuf),
    #[error("failed to format the scripts with Deno: {0}")]
    Formatter(String),
    #[error("failed to update {}: {source}", path.display())]
    Io { path: PathBuf, source: io::Error },
}

impl Hint for Error {
    fn hint(&self) -> Option<String> {
        Some(match self {
            Self::NoMatch { available, .. } => format!("the document has these resources: {available}"),
            Self::NoResources { .. } => format!(
                "a resource needs operations that create and delete one object. \
                 To name them yourself, write {SETTINGS_FILE} in the package's folder"
            ),
            Self::EarlierRules { steps, .. } => steps.clone(),
            Self::SettingsFormat { format, .. } if format.as_u64() > Some(FORMAT) => {
                "a later version of denobridge wrote that file; upgrade denobridge".to_owned()
            }
            Self::SettingsFormat { .. } => {
                format!("the only format is {FORMAT}. Remove `format` to see whether regenerating changes any plans")
            }
            Self::Exists(_) => "move it, or choose another name".to_owned(),
            Self::Unresolved(_) => {
                "copy the changes that you want into the original file, then delete this one".to_owned()
            }
            Self::Read { .. } | Self::Format { .. } | Self::Pattern(_) | Self::Formatter(_) | Self::Io { .. } => {
                return None;
            }
        })
    }
}

impl Error {
    pub(crate) fn io(path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { path: path.to_owned(), source }
    }
}
