//! Signal handling and shutdown triggers other than the `Shutdown` RPC.

use std::time::Duration;

use denobridge_process::signals::Signals;
use tokio_util::sync::CancellationToken;

use super::connection::ConnectionCounter;

/// How often to check that the host is still running.
#[cfg(unix)]
const HOST_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How often to check that the host is still connected, after SIGTERM.
#[cfg(unix)]
const DISCONNECT_CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Ignores Ctrl-C. The terminal sends the signal to both the host and the plugin, and the host is responsible for
/// stopping the running calls.
pub(super) fn ignore_interrupts() {
    let Ok(mut interrupts) = Signals::interrupts() else { return };
    tokio::spawn(async move {
        loop {
            interrupts.next().await;
        }
    });
}

pub(super) fn cancel_on_interrupt(shutdown: CancellationToken) {
    let Ok(mut interrupts) = Signals::interrupts() else { return };
    tokio::spawn(async move {
        interrupts.next().await;
        shutdown.cancel();
    });
}

/// Cancels `shutdown` after a request to terminate, once the host has no open connection.
///
/// Some CI systems send SIGTERM to the whole process group. The host then stops the running calls as for Ctrl-C, and
/// still needs their responses. Without `host`, the request takes effect at once.
pub(super) fn cancel_on_termination(shutdown: CancellationToken, host: Option<ConnectionCounter>) {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};

        let Ok(mut terminations) = signal(SignalKind::terminate()) else { return };
        tokio::spawn(async move {
            terminations.recv().await;

            while host.as_ref().is_some_and(|connections| !connections.is_empty()) {
                tokio::time::sleep(DISCONNECT_CHECK_INTERVAL).await;
            }
            shutdown.cancel();
        });
    }

    #[cfg(not(unix))]
    let _ = (shutdown, host);
}

/// Cancels `shutdown` when the host dies: the parent process has changed and no connection is open. Both conditions are
/// needed, because a wrapper can start the plugin and exit.
pub(super) fn cancel_on_host_exit(shutdown: CancellationToken, connections: ConnectionCounter) {
    #[cfg(unix)]
    tokio::spawn(async move {
        let host = rustix::process::getppid();
        let mut interval = tokio::time::interval(HOST_CHECK_INTERVAL);
        interval.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);

        loop {
            tokio::select! {
                () = shutdown.cancelled() => return,
                _ = interval.tick() => {}
            }

            if rustix::process::getppid() != host && connections.is_empty() {
                shutdown.cancel();
            }
        }
    });

    #[cfg(not(unix))]
    let _ = (shutdown, connections);
}

/// The shutdown timeout for calls and connections. Hosts kill the plugin after two seconds.
pub(super) const DRAIN_TIMEOUT: Duration = Duration::from_millis(1_500);
