//! Describes the arguments that the provider cannot read or does not accept.

use denobridge_pulumi::conversion::{IgnoredArgument, MissingSecret, Verification};

use crate::hcl_writer::format_traversal;
use crate::terraform::lifecycle::Lifecycle;

pub(super) fn lifecycle(verification: &Verification) -> Lifecycle {
    let mut lifecycle = Lifecycle::default();
    for argument in &verification.ignored {
        // A replacement would create the new object from a value that nothing has confirmed.
        lifecycle.prevent_destroy |= argument.has_placeholder || argument.is_secret;

        if !lifecycle.ignore_changes.contains(&argument.path) {
            lifecycle.ignore_changes.push(argument.path.clone());
        }
    }
    lifecycle
}

/// Returns the lines that explain the [`lifecycle`], for the code and the report.
pub(crate) fn comments(verification: &Verification) -> Vec<String> {
    let mut lines: Vec<_> = verification.ignored.iter().map(describe).collect();
    lines.dedup();

    if verification.ignored.iter().any(|argument| argument.has_placeholder) {
        lines.push("Set the real value, then stop ignoring it and remove the protection against deletion.".to_owned());
    }
    lines
}

/// Returns the secrets that the first update writes, once the user has supplied them.
pub(crate) fn written_secrets(verification: &Verification) -> impl Iterator<Item = &MissingSecret> {
    verification.missing_secrets.iter().filter(|secret| !secret.is_ignored)
}

fn describe(argument: &IgnoredArgument) -> String {
    let path = format_traversal(&argument.path);
    if argument.has_placeholder {
        format!("The provider cannot read `{path}`, so it has a placeholder and is ignored.")
    } else if argument.is_secret {
        format!("The provider cannot read a secret in `{path}`. It is ignored, so that it does not replace the object.")
    } else {
        format!("The provider rejects a value that it read in `{path}`, so that value is omitted and ignored.")
    }
}
