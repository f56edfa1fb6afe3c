//! Tracks in-flight calls, to determine whether a stop request interrupts any work.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use denobridge_core::Call;
use tokio_util::sync::CancellationToken;

/// The in-flight provider calls that have hooks.
#[derive(Clone, Default)]
pub(crate) struct InFlightCalls(Arc<InFlightState>);

#[derive(Default)]
struct InFlightState {
    active: AtomicUsize,
    is_interrupted: AtomicBool,
}

pub(crate) struct CallGuard {
    state: Arc<InFlightState>,
    cancellation: CancellationToken,
}

impl InFlightCalls {
    /// Starts tracking a call.
    pub(crate) fn track(&self, call: &Call) -> CallGuard {
        self.0.active.fetch_add(1, Ordering::SeqCst);
        CallGuard { state: Arc::clone(&self.0), cancellation: call.cancellation().clone() }
    }

    pub(crate) fn mark_interrupted(&self) {
        self.0.is_interrupted.store(true, Ordering::SeqCst);
    }

    /// Marks the work as interrupted if a call is in flight.
    pub(crate) fn interrupt_if_busy(&self) {
        if self.0.active.load(Ordering::SeqCst) > 0 {
            self.mark_interrupted();
        }
    }

    /// Returns `true` if any work was interrupted.
    pub(crate) fn is_interrupted(&self) -> bool {
        self.0.is_interrupted.load(Ordering::SeqCst)
    }
}

impl Drop for CallGuard {
    fn drop(&mut self) {
        // A cancelled call may finish before the stop request arrives.
        if self.cancellation.is_cancelled() {
            self.state.is_interrupted.store(true, Ordering::SeqCst);
        }
        self.state.active.fetch_sub(1, Ordering::SeqCst);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stop_interrupts_only_in_flight_calls() {
        let work = InFlightCalls::default();
        drop(work.track(&Call::new()));
        work.interrupt_if_busy();
        assert!(!work.is_interrupted());
        let _under_way = work.track(&Call::new());
        work.interrupt_if_busy();
        assert!(work.is_interrupted());
    }

    #[test]
    fn cancelled_call_counts_as_interrupted() {
        let (work, cancellation) = (InFlightCalls::default(), CancellationToken::new());
        let active = work.track(&Call::new().with_cancellation(cancellation.clone()));
        cancellation.cancel();
        drop(active);
        work.interrupt_if_busy();
        assert!(work.is_interrupted());
    }
}
