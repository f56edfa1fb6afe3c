//! Stream helpers shared by the client and the server.

use denobridge_core::Diagnostic;
use denobridge_core::provider::InvokeActionEvent;
use futures::stream::{self, BoxStream};
use futures::{Stream, StreamExt as _};

/// Ends an action's stream after its first `Completed` event. If the stream has no such event, appends a `Completed`
/// event that carries the `unfinished` diagnostic.
pub(crate) fn until_completed(
    events: impl Stream<Item = InvokeActionEvent> + Send + 'static,
    unfinished: Diagnostic,
) -> BoxStream<'static, InvokeActionEvent> {
    events
        .chain(stream::iter([InvokeActionEvent::Completed(unfinished.into())]))
        .scan(false, |completed, event| {
            if *completed {
                return std::future::ready(None);
            }

            *completed = matches!(event, InvokeActionEvent::Completed(_));
            std::future::ready(Some(event))
        })
        .boxed()
}
