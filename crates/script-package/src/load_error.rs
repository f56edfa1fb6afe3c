//! Separates the load errors that the scripts cause from those of the machine, which need another fix.

use std::fmt;
use std::io::{self, Write as _};
use std::path::Path;

use denobridge_core::hinted::Hinted;
use denobridge_deno::install::CACHE_VARIABLE;

use super::folder::{self, FolderError};

/// The fix for [`LoadError::Absent`].
pub(super) const ABSENT_HINT: &str = "if it moved, run `denobridge dev PATH` with its new path. If it was deleted, \
                                      restore it until its resources are destroyed";

/// The reason why a package did not load.
pub(super) enum LoadError {
    /// The package was moved or deleted.
    Absent(Hinted),
    /// The scripts or their manifest are missing, invalid or changed.
    Scripts(Hinted),
    /// Deno, the cache or a setting is at fault.
    Machine(Hinted),
}

impl LoadError {
    pub(super) fn scripts(reason: impl fmt::Display) -> Self {
        Self::Scripts(Hinted::new(reason.to_string()))
    }

    /// Fails if the package at `path` was moved or deleted.
    pub(super) fn ensure_present(path: &Path) -> Result<(), Self> {
        if !folder::is_absent(path) {
            return Ok(());
        }

        let message = format!("the package was moved or deleted: {} has no scripts", path.display());
        Err(Self::Absent(Hinted::new(message)))
    }

    pub(super) fn machine(reason: impl fmt::Display) -> Self {
        Self::Machine(Hinted::new(reason.to_string()))
    }

    /// Classifies the error of a remote package, which cannot load without a writable `cache`.
    pub(super) fn of_remote(error: FolderError, cache: &Path) -> Self {
        match probe(cache) {
            // Deno exits before it loads any script if a pinned module has changed.
            Ok(()) => Self::scripts(error),
            Err(cause) => {
                let hint = format!(
                    "the cache in {} is not writable ({cause}); free some space, or set {CACHE_VARIABLE} to a \
                     writable folder",
                    cache.display()
                );
                Self::Machine(Hinted::new(error.to_string()).or_hint(hint))
            }
        }
    }
}

impl From<FolderError> for LoadError {
    fn from(error: FolderError) -> Self {
        match error {
            FolderError::Unasked { reason } => Self::machine(reason),
            FolderError::Edition { problem } => Self::Scripts(Hinted::from_rendered(&problem)),
            other => Self::scripts(other),
        }
    }
}

impl fmt::Display for LoadError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Absent(reason) | Self::Scripts(reason) | Self::Machine(reason)) = self;
        write!(out, "{reason}")
    }
}

/// Writes a temporary file in `dir`. A full disk may still accept an empty one.
fn probe(dir: &Path) -> io::Result<()> {
    std::fs::create_dir_all(dir)?;
    tempfile::tempfile_in(dir)?.write_all(&[0; 4096])
}
