//! Runs field validators.

use denobridge_core::cty::{Path, PathStep};
use denobridge_core::{Diagnostic, Diagnostics};

use super::ModelError;

/// Collects validation errors and tracks the current attribute path.
#[derive(Debug, Default)]
pub struct Checks {
    path: Path,
    diagnostics: Diagnostics,
}

impl Checks {
    /// Runs `check` with `step` appended to the current path.
    pub fn at(&mut self, step: PathStep, check: impl FnOnce(&mut Self)) {
        self.path.push(step);
        check(self);
        self.path.pop();
    }

    /// Rejects the value at the current path.
    pub fn refuse(&mut self, reason: &str) {
        let detail = format!("\"{}\" {reason}.", self.path);
        self.diagnostics.push(Diagnostic::error("Invalid value", detail).at(self.path.clone()));
    }

    /// Reports a conversion error at or below the current path.
    pub fn unfit(&mut self, mut error: ModelError) {
        for step in self.path.steps().iter().rev() {
            error = error.within(step.clone());
        }
        self.diagnostics.push(error.to_diagnostic());
    }

    /// Returns the collected diagnostics.
    #[must_use]
    pub fn into_diagnostics(self) -> Diagnostics {
        self.diagnostics
    }
}
