//! Handles Ctrl-C and SIGTERM.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use denobridge_process::signals::Signals;
use denobridge_script_provider::generic::Runtime;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::printer::Printer;

/// Wrappers such as `timeout` deliver one signal twice. Signals within this interval count as one.
const DEBOUNCE: Duration = Duration::from_secs(1);

/// The two stages of interrupting a command.
#[derive(Clone, Default)]
pub(crate) struct InterruptHandler {
    /// Cancelled by the first signal: stop and clean up.
    pub stop: CancellationToken,
    /// Cancelled by the second signal: stop cleaning up.
    pub abort: CancellationToken,
    /// Whether [`Self::listen`] has been called.
    is_listening: Arc<AtomicBool>,
}

impl InterruptHandler {
    /// Awaits `work`. A signal before [`Self::listen`] drops it and returns `None`, so that its temporary files go too.
    pub(crate) async fn cancel_setup<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let Ok(mut signals) = Signals::interrupts_and_termination() else { return Some(work.await) };
        let mut work = std::pin::pin!(work);

        tokio::select! {
            result = &mut work => Some(result),
            () = signals.next() => if self.is_listening.load(Ordering::Relaxed) { Some(work.await) } else { None },
        }
    }

    /// Handles signals until the returned handle is dropped. The second signal stops the scripts of `runtime`.
    pub(crate) fn listen(&self, printer: &Arc<Printer>, runtime: &Runtime) -> AbortOnDropHandle<std::io::Result<()>> {
        let Self { stop, abort, .. } = self.clone();
        let printer = Arc::clone(printer);
        let runtime = runtime.clone();

        let signals = Signals::interrupts_and_termination();
        self.is_listening.store(true, Ordering::Relaxed);

        AbortOnDropHandle::new(tokio::spawn(async move {
            signals?.next().await;
            printer.note("interrupted: waiting for the current call to finish");
            stop.cancel();

            tokio::time::sleep(DEBOUNCE).await;

            // A new listener does not receive the signals that arrived in the meantime.
            Signals::interrupts_and_termination()?.next().await;
            printer.note("interrupted again: cancelling the cleanup");
            abort.cancel();

            // A cancelled call that changes an object waits for as long as its script runs.
            runtime.shutdown().await;
            Ok(())
        }))
    }
}
