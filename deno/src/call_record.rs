//! The facts that a call leaves besides its result.

use parking_lot::Mutex;

use crate::object_id::ReportedId;

/// Collects facts about one call, whether or not the call succeeds.
#[derive(Default)]
pub struct CallRecord {
    /// Receives the ID from `reportId`. Only a `create` has one.
    pub reported_id: Option<ReportedId>,
    stderr: Mutex<Option<String>>,
}

impl CallRecord {
    /// Returns an excerpt of the call's stderr output, if the script responded with an error or with diagnostics.
    pub fn stderr_excerpt(&self) -> Option<String> {
        self.stderr.lock().clone()
    }

    pub(crate) fn set_stderr_excerpt(&self, excerpt: Option<String>) {
        *self.stderr.lock() = excerpt;
    }
}
