//! Enforces the timeouts of resources and data sources.

use std::pin::pin;
use std::time::{Duration, Instant};

use denobridge_core::cty::Value;
use denobridge_core::{Call, Diagnostic};
use tokio::time::timeout;

use super::Server;
use crate::mask::Secrets;
use crate::model::{FieldRules, parse_duration};
use crate::panic_guard::HandlerLabel;

/// How long a cancelled handler has to return, for example with the state of a partly created object.
pub(super) const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// Returns the timeout that `object` configures for `operation`, falling back to the component's default.
pub(super) fn operation_timeout(rules: &FieldRules, object: &Value, operation: &str) -> Option<Duration> {
    rules
        .timeouts_field()
        .and_then(|name| object.attribute(name))
        .and_then(|timeouts| timeouts.attribute(operation))
        .and_then(Value::as_str)
        .and_then(parse_duration)
        .or(rules.default_timeout)
}

impl Server {
    /// Like [`Server::run_handler`], but cancels the call once `limit` elapses. The handler is dropped if it does not
    /// return within the grace period.
    pub(super) async fn run_with_timeout<T, F: Future<Output = T>>(
        &self,
        limit: Option<Duration>,
        call: &Call,
        operation: HandlerLabel<'_>,
        secrets: &Secrets,
        handler: impl FnOnce(Call) -> F,
    ) -> Result<T, Diagnostic> {
        // The handler sees the earlier of the operation's deadline and the caller's deadline.
        let cancellation = call.cancellation().child_token();
        let operation_deadline = limit.and_then(|limit| Instant::now().checked_add(limit));
        let deadline = operation_deadline.into_iter().chain(call.deadline()).min();
        let call = call.clone().with_cancellation(cancellation.clone()).with_deadline(deadline);

        let mut work = pin!(self.run_handler(&call, operation, secrets, handler));
        let Some(limit) = limit else { return work.await };
        if let Ok(result) = timeout(limit, &mut work).await {
            return result;
        }

        // The operation timed out. Cancel the handler, but give it time to return a partial result.
        cancellation.cancel();
        if let Ok(result) = timeout(GRACE_PERIOD, work).await {
            return result;
        }

        let consequence = match operation.verb {
            // The consequence for a create depends on whether it recorded its object.
            "create" | "read" => "",
            _ => " The server may still complete it.",
        };
        let detail = format!("The operation timed out after {}.{consequence}", humantime::format_duration(limit));
        Err(Diagnostic::error(operation.failure_summary(), detail))
    }
}
