//! Ctrl-C and SIGTERM.

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::printer::Printer;

/// Wrappers such as `timeout` deliver one signal twice. Signals within this interval count as one.
const DEBOUNCE: Duration = Duration::from_secs(1);

/// The two stages of interrupting a command.
#[derive(Clone, Default)]
pub struct Interrupts {
    /// Cancelled by the first signal: stop and clean up.
    pub stop: CancellationToken,
    /// Cancelled by the second signal: stop cleaning up.
    pub abort: CancellationToken,
}

impl Interrupts {
    /// Handles signals until the returned handle is dropped.
    pub fn listen(&self, printer: &Arc<Printer>) -> AbortOnDropHandle<std::io::Result<()>> {
        let (Self { stop, abort }, printer) = (self.clone(), Arc::clone(printer));
        AbortOnDropHandle::new(tokio::spawn(async move {
            signal().await?;
            printer.note("interrupted: waiting for the current call to finish");
            stop.cancel();
            tokio::time::sleep(DEBOUNCE).await;
            signal().await?;
            printer.note("interrupted again: cancelling the cleanup");
            abort.cancel();
            Ok(())
        }))
    }
}

async fn signal() -> std::io::Result<()> {
    #[cfg(unix)]
    {
        let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
        tokio::select! {
            interrupted = tokio::signal::ctrl_c() => interrupted,
            _ = terminate.recv() => Ok(()),
        }
    }
    #[cfg(not(unix))]
    tokio::signal::ctrl_c().await
}
