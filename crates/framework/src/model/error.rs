//! Errors from converting values to Rust types.

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, PathStep, Type, Value};
use thiserror::Error;

/// An error from converting a value to a model.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{}{}", format_path_prefix(.steps), self.reason())]
pub struct ModelError {
    /// The attribute path, innermost step first. Steps are added as the error propagates, so a successful conversion
    /// never builds a path.
    steps: Vec<PathStep>,
    problem: ModelProblem,
    /// A custom message to display instead of the message of `problem`.
    reason: Option<Box<str>>,
}

/// The cause of a conversion error. Never includes a value.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum ModelProblem {
    /// The value is null, which the Rust type cannot represent.
    #[error("the value is null")]
    Null,
    /// The value is unknown, which the Rust type cannot represent.
    #[error("the value is unknown")]
    Unknown,
    /// The value has a different type.
    #[error("expected {wanted}, found {found}")]
    Type {
        /// The expected type.
        wanted: Type,
        /// The actual type.
        found: Type,
    },
    /// The object has no such attribute.
    #[error("the attribute is missing")]
    Missing,
    /// The number has a fraction.
    #[error("an integer is required")]
    NotWhole,
    /// The number is out of range.
    #[error("the number must be between {least} and {most}")]
    OutOfRange {
        /// The minimum.
        least: String,
        /// The maximum.
        most: String,
    },
}

impl ModelError {
    /// Creates an error with an empty path.
    #[must_use]
    pub fn new(problem: ModelProblem) -> Self {
        Self { steps: Vec::new(), problem, reason: None }
    }

    /// Creates an error for a string that has the right type but an invalid content.
    pub(super) fn invalid_string(reason: String) -> Self {
        Self::new(ModelProblem::Type { wanted: Type::String, found: Type::String }).with_reason(reason)
    }

    pub(super) fn with_reason(self, reason: String) -> Self {
        Self { reason: Some(reason.into()), ..self }
    }

    fn reason(&self) -> String {
        match &self.reason {
            Some(reason) => reason.to_string(),
            None => self.problem.to_string(),
        }
    }

    /// Creates an error for a `value` that is null, unknown or not of type `wanted`.
    #[must_use]
    pub fn mismatch(value: &Value, wanted: Type) -> Self {
        Self::new(if value.is_null() {
            ModelProblem::Null
        } else if value.is_known() {
            ModelProblem::Type { wanted, found: value.ty() }
        } else {
            ModelProblem::Unknown
        })
    }

    /// Prepends a step to the error's path.
    #[must_use]
    pub fn within(mut self, step: PathStep) -> Self {
        self.steps.push(step);
        self
    }

    /// Returns the attribute path.
    #[must_use]
    pub fn path(&self) -> Path {
        self.steps.iter().rev().cloned().collect()
    }

    /// Returns the cause.
    #[must_use]
    pub fn problem(&self) -> &ModelProblem {
        &self.problem
    }

    /// Converts the error to a diagnostic.
    #[must_use]
    pub fn to_diagnostic(&self) -> Diagnostic {
        Diagnostic::error("Value conversion error", format!("{self}.")).at(self.path())
    }
}

fn format_path_prefix(steps: &[PathStep]) -> String {
    if steps.is_empty() {
        return String::new();
    }
    format!("\"{}\": ", steps.iter().rev().cloned().collect::<Path>())
}
