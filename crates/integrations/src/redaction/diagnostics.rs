//! Redacts provider diagnostics.

use denobridge_core::{Diagnostics, Severity, excerpt};

use super::KnownSecrets;
use super::paths::scrubbed_path;
use crate::protocol::{DiagnosticMessage, DiagnosticSeverity};

/// Converts diagnostics to their redacted protocol form, without the output that they quote.
#[must_use]
pub fn diagnostics(diagnostics: &Diagnostics, known: &KnownSecrets) -> Vec<DiagnosticMessage> {
    diagnostics
        .iter()
        .map(|diagnostic| DiagnosticMessage {
            severity: match diagnostic.severity {
                Severity::Error => DiagnosticSeverity::Error,
                Severity::Warning => DiagnosticSeverity::Warning,
            },
            summary: known.scrub(&diagnostic.summary).into_owned(),
            detail: known.scrub(&excerpt::remove(&diagnostic.detail)).into_owned(),
            attribute: scrubbed_path(&diagnostic.attribute, known),
        })
        .collect()
}
