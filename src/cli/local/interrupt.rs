//! Handles Ctrl-C and SIGTERM.

use std::sync::Arc;
use std::time::Duration;

use denobridge_process::signals::Signals;
use denobridge_scripts::generic::Runtime;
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
}

impl InterruptHandler {
    /// Handles signals until the returned handle is dropped. The second signal stops the scripts of `runtime`.
    pub(crate) fn listen(&self, printer: &Arc<Printer>, runtime: &Runtime) -> AbortOnDropHandle<std::io::Result<()>> {
        let Self { stop, abort } = self.clone();
        let printer = Arc::clone(printer);
        let runtime = runtime.clone();

        AbortOnDropHandle::new(tokio::spawn(async move {
            Signals::interrupts_and_termination()?.next().await;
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
