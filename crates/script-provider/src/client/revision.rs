//! Counts writes, so that a script can share one response among the reads between two writes.
//!
//! A script cannot count them itself: deleting a parent runs another script, in another process.

use std::sync::atomic::{AtomicU64, Ordering};

static REVISION: AtomicU64 = AtomicU64::new(0);

/// Returns a value that changes whenever a write starts or ends.
pub(crate) fn current() -> String {
    REVISION.load(Ordering::SeqCst).to_string()
}

/// A call that may change objects. Dropping it marks the end of the call.
pub(crate) struct Write;

impl Write {
    pub(crate) fn start() -> Self {
        REVISION.fetch_add(1, Ordering::SeqCst);
        Self
    }
}

impl Drop for Write {
    fn drop(&mut self) {
        REVISION.fetch_add(1, Ordering::SeqCst);
    }
}
