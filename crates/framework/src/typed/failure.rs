//! Handler errors.

use std::error::Error;

use denobridge_core::cty::Path;
use denobridge_core::{Diagnostic, Diagnostics};

use crate::model::{ModelError, ModelProblem};

/// An error from a handler. The `?` operator converts any error to a `Failure`, including
/// `anyhow::Error` and `Box<dyn Error + Send + Sync>`. The diagnostic's summary then names the
/// operation and component, and its detail contains the error chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The diagnostics to report. The server replaces an empty summary with one that names the operation.
    diagnostics: Diagnostics,
    cause: Cause,
}

/// Identifies the failures that can disappear during apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    UnknownValue,
    UnknownSetting,
    Other,
}

/// The result of a create or update: the new state, or an error with optional partial state.
pub type Outcome<M> = Result<M, Incomplete<M>>;

/// An error with optional partial state. If a failed create returns a state, Terraform stores the object as tainted and
/// replaces it in the next apply.
#[derive(Clone, Debug)]
pub struct Incomplete<M> {
    /// The partial state, or `None` if nothing changed.
    pub state: Option<M>,
    /// The error.
    pub failure: Failure,
}

impl Failure {
    /// Creates an error from a one-line summary and a detail that explains the cause and the fix.
    #[must_use]
    pub fn new(summary: impl Into<String>, detail: impl Into<String>) -> Self {
        Self::of(Diagnostic::error(summary, detail).into())
    }

    /// Attaches the error to an attribute path.
    #[must_use]
    pub fn at(self, attribute: Path) -> Self {
        let diagnostics = self.diagnostics.into_iter().map(|diagnostic| diagnostic.at(attribute.clone())).collect();
        Self { diagnostics, ..self }
    }

    /// Creates a failure from diagnostics.
    #[must_use]
    pub fn of(diagnostics: Diagnostics) -> Self {
        Self { diagnostics, cause: Cause::Other }
    }

    pub(super) fn is_unknown_value(&self) -> bool {
        self.cause == Cause::UnknownValue
    }

    /// Creates the error for provider data that depends on an unknown setting.
    pub(crate) fn unknown_setting(detail: String) -> Self {
        Self { cause: Cause::UnknownSetting, ..Self::new("Unknown provider setting", detail) }
    }

    pub(super) fn is_unknown_setting(&self) -> bool {
        self.cause == Cause::UnknownSetting
    }

    /// Attaches the partial state that a failed create or update left behind. An unknown value in it is stored
    /// as null, or as the prior value after an update.
    #[must_use]
    pub fn with_partial_state<M>(self, state: M) -> Incomplete<M> {
        Incomplete { state: Some(state), failure: self }
    }

    /// Returns the diagnostics. The server fills in empty summaries from the operation.
    #[must_use]
    pub fn into_diagnostics(self) -> Diagnostics {
        self.diagnostics
    }
}

impl From<Failure> for Diagnostics {
    fn from(failure: Failure) -> Self {
        failure.into_diagnostics()
    }
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let lines: Vec<String> = self.diagnostics.iter().map(ToString::to_string).collect();
        f.write_str(&lines.join("\n"))
    }
}

impl<E: Into<Box<dyn Error + Send + Sync>>> From<E> for Failure {
    fn from(error: E) -> Self {
        let error = error.into();
        let diagnostic = if let Some(error) = error.downcast_ref::<ModelError>() {
            error.to_diagnostic()
        } else if let Some(diagnostic) = error.downcast_ref::<Diagnostic>() {
            diagnostic.clone()
        } else {
            Diagnostic::error("", format_error_chain(&*error))
        };

        let cause = if is_caused_by_unknown_value(&*error) { Cause::UnknownValue } else { Cause::Other };
        Self { diagnostics: diagnostic.into(), cause }
    }
}

fn is_caused_by_unknown_value(error: &(dyn Error + 'static)) -> bool {
    match error.downcast_ref::<ModelError>() {
        Some(error) => *error.problem() == ModelProblem::Unknown,
        None => error.source().is_some_and(is_caused_by_unknown_value),
    }
}

impl<M> From<Failure> for Incomplete<M> {
    fn from(failure: Failure) -> Self {
        Self { state: None, failure }
    }
}

impl<M, E: Into<Box<dyn Error + Send + Sync>>> From<E> for Incomplete<M> {
    fn from(error: E) -> Self {
        Failure::from(error).into()
    }
}

/// Formats an error chain with one cause per line, skipping causes that the text already includes.
pub(super) fn format_error_chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        let message = cause.to_string();
        if !text.contains(&message) {
            text.push_str("\nCaused by: ");
            text.push_str(&message);
        }
        next = cause.source();
    }
    text
}
