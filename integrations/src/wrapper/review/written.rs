//! Plan files that are written during a run.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use denobridge_core::Diagnostic;

use crate::saved_plan::PlanCommand;

/// The output file of a `plan -out` command in a script.
pub(super) struct Written {
    host: Arc<str>,
    path: PathBuf,
    /// When an older file at the same path was modified. A failed command leaves that file in place.
    previous: Option<SystemTime>,
}

impl Written {
    /// Records that `host` is about to write `path`.
    pub(super) fn expect(host: Arc<str>, path: PathBuf) -> Self {
        Self { host, previous: modified(&path), path }
    }

    /// Returns the host if `file` is its output, or a copy of it.
    pub(super) fn author_of(&self, file: &Path) -> Option<&Arc<str>> {
        let is_output = modified(&self.path) != self.previous && fs::read(&self.path).ok()? == fs::read(file).ok()?;
        is_output.then_some(&self.host)
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    path.metadata().and_then(|metadata| metadata.modified()).ok()
}

/// Renames a plan file whose resources were not accepted, and returns a notice for the user.
///
/// Terraform itself rejects a plan during which a provider reported a denial. It knows nothing of a later review, so a plain
/// `terraform apply FILE` would accept this file.
pub(super) fn set_aside(command: &PlanCommand) -> Option<Diagnostic> {
    const SUFFIX: &str = ".refused";
    let (file, mut target) = (command.file(), command.path().into_os_string());
    target.push(SUFFIX);
    let summary = match fs::rename(command.path(), target) {
        Ok(()) => format!("renamed the rejected plan to {file}{SUFFIX}"),
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        Err(error) => format!("failed to rename the rejected plan {file}: {error}"),
    };
    Some(Diagnostic::warning(summary, ""))
}
