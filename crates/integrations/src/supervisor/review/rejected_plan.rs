//! Renames a rejected plan file so that it is not applied by accident.

use std::fs;
use std::io::ErrorKind;

use denobridge_core::Diagnostic;

use crate::saved_plan::PlanCommand;

/// Renames a plan file whose resources were not accepted, and returns a notice for the user.
///
/// Terraform itself rejects a plan during which a provider reported a denial. It knows nothing of a later review, so a plain
/// `terraform apply FILE` would accept this file.
pub(super) fn quarantine_plan(command: &PlanCommand) -> Option<Diagnostic> {
    const REJECTED_SUFFIX: &str = ".refused";

    let file = command.file();
    let mut target = command.path().into_os_string();
    target.push(REJECTED_SUFFIX);

    let summary = match fs::rename(command.path(), target) {
        Ok(()) => format!("renamed the rejected plan to {file}{REJECTED_SUFFIX}"),
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        Err(error) => format!("failed to rename the rejected plan {file}: {error}"),
    };
    Some(Diagnostic::warning(summary, ""))
}
