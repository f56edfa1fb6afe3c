//! Adapts provider streams for gRPC responses.

use std::panic::AssertUnwindSafe;

use denobridge_core::provider::InvokeActionEvent;
use denobridge_core::{Diagnostic, Diagnostics};
use futures::StreamExt as _;
use futures::stream::BoxStream;
use tokio_util::sync::DropGuard;

use super::super::panic;
use super::CallFailure;
use crate::proto::tfplugin6 as pb;
use crate::{streams, wire6};

/// Wraps a provider's stream so that a panic becomes its last item, and dropping the stream cancels the call.
pub(super) fn guard_stream<T: Send + 'static>(
    events: BoxStream<'static, T>,
    guard: DropGuard,
) -> BoxStream<'static, Result<T, Diagnostics>> {
    // Unwind safety holds because the stream is never used after a panic.
    AssertUnwindSafe(panic::scope_stream(events))
        .catch_unwind()
        .map(move |event| {
            // Capture the guard so that it lives as long as the stream.
            let _cancels_when_dropped = &guard;
            event.map_err(|payload| {
                let message = panic::panic_message(&*payload).to_owned();
                CallFailure::Panic(message).into()
            })
        })
        .boxed()
}

/// Ends an action's stream at its completion event, adding one if the provider sends none.
pub(super) fn until_completed(
    events: BoxStream<'static, Result<InvokeActionEvent, Diagnostics>>,
) -> BoxStream<'static, pb::invoke_action::Event> {
    let unfinished = Diagnostic::error(
        "Action ended without a result",
        "The provider closed the event stream without reporting whether the action succeeded. This is a bug in the \
         provider.",
    );

    let events = events.map(|event| event.unwrap_or_else(InvokeActionEvent::Completed));
    streams::until_completed(events, unfinished).map(wire6::invoke_action_event).boxed()
}
