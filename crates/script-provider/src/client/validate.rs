//! Calls `validate`, in which a script's schema library decides whether a value is valid.

use denobridge_core::Diagnostic;
use denobridge_core::excerpt::{MAX_MESSAGE_LENGTH, shorten};
use denobridge_framework::Context;
use schemars::JsonSchema;
use serde::Deserialize;

use super::protocol::ValidateRequest;
use super::{Scope, Script};

/// The result of a validation.
#[derive(Debug, Deserialize, JsonSchema)]
pub(crate) struct Verdict {
    /// The errors that no unknown value can resolve.
    pub issues: Vec<Issue>,
    /// The values that the script could not validate. The JSON Schema applies to them.
    #[serde(default)]
    pub unchecked: Vec<Unchecked>,
}

/// An invalid value.
#[derive(Debug, Deserialize, JsonSchema)]
pub(crate) struct Issue {
    /// The path inside `props`. The path of a write-only prop starts with `writeOnly`.
    pub path: Vec<String>,
    /// The reason why the value is invalid.
    pub message: String,
}

/// A value that was not validated.
#[derive(Debug, Deserialize, JsonSchema)]
pub(crate) struct Unchecked {
    /// The path, as in an issue.
    pub path: Vec<String>,
    /// Whether the value's fields and elements were validated.
    #[serde(default)]
    pub shallow: bool,
}

impl Issue {
    /// Returns `true` if the issue is about the value at `path`, or one of its parents or children.
    pub(crate) fn overlaps(&self, path: &[String]) -> bool {
        self.path.starts_with(path) || path.starts_with(&self.path)
    }
}

impl Verdict {
    /// Returns `true` if the script neither accepted nor rejected the value at `path`.
    pub(crate) fn is_undecided(&self, path: &[String]) -> bool {
        let covers = |value: &Unchecked| if value.shallow { value.path == path } else { path.starts_with(&value.path) };
        self.unchecked.iter().any(covers) && !self.issues.iter().any(|issue| issue.overlaps(path))
    }
}

impl Script {
    /// Calls `validate`.
    pub(crate) async fn validate(
        &self,
        context: &Context,
        request: &ValidateRequest,
        scope: Scope,
    ) -> Result<Verdict, Diagnostic> {
        let call = self.call(context, request, scope);
        let response = call.send().await.map_err(|error| call.error_diagnostic(&error))?;
        let mut verdict = Verdict::deserialize(&response)
            .map_err(|_| call.contract_violation("did not return a valid list of `issues` from \"validate\"."))?;

        for issue in &mut verdict.issues {
            issue.message = shorten(&call.redact(&issue.message), MAX_MESSAGE_LENGTH);
        }
        Ok(verdict)
    }
}
