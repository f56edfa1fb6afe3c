//! Blocks the apply until all hard integrations have responded to the plan.

use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;

use crate::configuration::{FailMode, Integration};
use crate::run_state::{PendingVerdict, Verdict};

/// Tracks the hard integrations that have not yet responded to the plan.
pub(super) struct ApplyGate {
    /// The verdict that applies if an integration never responds.
    pub verdict: Verdict,
    file: Mutex<Option<PendingVerdict>>,
    /// The number of outstanding responses.
    open: AtomicUsize,
}

impl ApplyGate {
    /// Creates a gate that waits for the given number of responses. `marker` blocks the apply until they arrive.
    pub(super) fn new(verdict: Verdict, marker: Option<PendingVerdict>, expected_responses: usize) -> Self {
        Self { verdict, file: Mutex::new(marker), open: AtomicUsize::new(expected_responses) }
    }

    /// Records one integration's response, and releases the gate after the last one.
    ///
    /// If the response is a denial, the caller must first save it to the run directory.
    fn record_response(&self) {
        if self.open.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.release();
        }
    }

    pub(super) fn is_pending(&self) -> bool {
        self.open.load(Ordering::Acquire) > 0
    }

    /// Removes the marker file that blocks the apply. The caller must first save any denial to the run directory.
    pub(super) fn release(&self) {
        if let Some(file) = self.file.lock().take() {
            file.answered();
        }
    }
}

/// Counts the response of `integration` if it is hard. Soft integrations are not awaited.
pub(super) fn record_hard_response(gate: Option<&ApplyGate>, integration: &Integration) {
    if let Some(gate) = gate
        && integration.fail_mode == FailMode::Hard
    {
        gate.record_response();
    }
}
