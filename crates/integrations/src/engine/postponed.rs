//! The checks of a plan that only its apply can decide.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::review::Finding;

/// A check that needs an unknown value. It is undecided, unless its provider sends the event again during the apply.
#[derive(Clone)]
pub(crate) struct PostponedCheck {
    /// The source address of the resource's provider.
    pub(crate) provider: Arc<str>,
    /// The finding and the error summary that report the check as undecided.
    pub(crate) finding: Finding,
    pub(crate) summary: String,
}

/// The postponed checks of one plan.
#[derive(Default)]
pub(crate) struct PostponedChecks(Mutex<Vec<PostponedCheck>>);

impl PostponedChecks {
    pub(crate) fn add(&self, check: PostponedCheck) {
        self.0.lock().push(check);
    }

    pub(crate) fn take(&self) -> Vec<PostponedCheck> {
        std::mem::take(&mut *self.0.lock())
    }
}
