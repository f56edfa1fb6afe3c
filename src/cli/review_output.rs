//! The output formats that `run` and `integrations review` share.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use denobridge_integrations::review::Review;
use thiserror::Error;

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(super) enum Format {
    Text,
    Json,
    Sarif,
    Junit,
    Github,
    Markdown,
}

impl Format {
    fn render(self, review: &Review) -> String {
        match self {
            Self::Text => review.to_text(),
            Self::Json => review.to_json(),
            Self::Sarif => review.to_sarif(),
            Self::Junit => review.to_junit(),
            Self::Github => review.to_github(),
            Self::Markdown => review.to_markdown(),
        }
    }
}

#[derive(Debug, Error)]
pub(super) enum OutputError {
    #[error("failed to write the review: {0}")]
    Stdout(io::Error),
    #[error("failed to write the review to {}: {reason}", path.display())]
    File { path: PathBuf, reason: io::Error },
}

/// The destination of a review.
pub(super) enum Output<'a> {
    Stdout,
    File(&'a Path, File),
}

impl<'a> Output<'a> {
    /// Creates or empties the file at `path`. Without a path, selects stdout.
    pub(super) fn open(path: Option<&'a Path>) -> Result<Self, OutputError> {
        let Some(path) = path else { return Ok(Self::Stdout) };

        let file = File::create(path).map_err(|reason| OutputError::File { path: path.to_owned(), reason })?;
        Ok(Self::File(path, file))
    }

    pub(super) fn write(self, review: &Review, format: Format) -> Result<(), OutputError> {
        let text = format.render(review);

        match self {
            Self::Stdout => io::stdout().write_all(text.as_bytes()).map_err(OutputError::Stdout),
            Self::File(path, mut file) => {
                file.write_all(text.as_bytes()).map_err(|reason| OutputError::File { path: path.to_owned(), reason })
            }
        }
    }
}
