//! The internal error type for value traversals.

use super::{Path, PathStep};

/// An error with its path in reverse order. The path is built while unwinding, so successful traversals do not pay for
/// it.
#[derive(Debug)]
pub(super) struct TraversalError {
    steps: Vec<PathStep>,
    /// The error message. Never includes a value.
    pub(super) message: String,
}

impl TraversalError {
    pub(super) fn new(message: impl Into<String>) -> Self {
        Self { steps: Vec::new(), message: message.into() }
    }

    /// Prepends a step to the path.
    pub(super) fn with_parent(mut self, step: PathStep) -> Self {
        self.steps.push(step);
        self
    }

    /// Prepends an index step to the path.
    pub(super) fn at_index(self, index: usize) -> Self {
        self.with_parent(PathStep::Index(i64::try_from(index).unwrap_or(i64::MAX)))
    }

    /// Returns the path and message.
    pub(super) fn into_parts(self) -> (Path, String) {
        (self.steps.into_iter().rev().collect(), self.message)
    }
}

/// Returns the error for a value that is nested deeper than [`crate::limits::MAX_DEPTH`].
pub(super) fn depth_limit_error() -> TraversalError {
    TraversalError::new(format!("nested more than {} levels deep", crate::limits::MAX_DEPTH))
}
