//! Converts panics in component handlers to diagnostics.

use std::any::Any;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::task::Poll;

use denobridge_core::Diagnostic;

use crate::panics;

/// Names a running handler in diagnostics, as in "Failed to create example_thing".
#[derive(Clone, Copy, Debug)]
pub(crate) struct HandlerLabel<'n> {
    /// The operation as a verb, such as `create`.
    pub verb: &'static str,
    /// The component's type name.
    pub component: &'n str,
}

impl HandlerLabel<'_> {
    /// Reports a result that violates a protocol rule.
    pub(crate) fn violation_error(&self, violation: denobridge_core::planning::rules::Violation) -> Diagnostic {
        let path = violation.path.clone();
        self.internal_error(format_args!("The provider returned an invalid result: {violation}.")).at(path)
    }

    /// The default summary for a failure.
    pub(crate) fn failure_summary(&self) -> String {
        format!("Failed to {} {}", self.verb, self.component)
    }

    /// Reports a provider bug in this handler.
    pub(crate) fn internal_error(&self, message: impl std::fmt::Display) -> Diagnostic {
        Diagnostic::error(
            self.failure_summary(),
            format!("{message}\n\nThis is a bug in the provider. Report it to the provider developers."),
        )
    }
}

/// Runs a handler and converts a panic to a diagnostic.
pub(crate) async fn catch_handler_panic<T>(
    operation: HandlerLabel<'_>,
    handler: impl Future<Output = T>,
) -> Result<T, Diagnostic> {
    let mut handler = pin!(handler);
    poll_fn(|context| match panics::catch(|| handler.as_mut().poll(context)) {
        Ok(poll) => poll.map(Ok),
        Err(panic) => Poll::Ready(Err(operation.internal_error(panic))),
    })
    .await
}

pub(crate) fn panic_message(panic: &(dyn Any + Send)) -> &str {
    panic
        .downcast_ref::<&'static str>()
        .copied()
        .or_else(|| panic.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("no message")
}
