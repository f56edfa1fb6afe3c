//! Holds a Pulumi replacement's events until the values of its new object are available.
//!
//! `ignoreChanges` hides the program's values from Diff, although the new object gets them. The engine sends them in
//! a second Check, before it deletes or creates anything.

use std::collections::HashMap;

use denobridge_core::cty::Path;
use denobridge_core::provider::PlanResourceChangeRequest;
use parking_lot::Mutex;

/// A replacement that Diff planned without events.
pub(super) struct DeferredReplacement {
    /// The plan request of the Diff, which describes the old object.
    pub(super) request: PlanResourceChangeRequest,
    pub(super) requires_replace: Vec<Path>,
}

/// The deferred replacements, by URN.
#[derive(Default)]
pub(super) struct DeferredReplacements(Mutex<HashMap<String, DeferredReplacement>>);

impl DeferredReplacements {
    pub(super) fn insert(&self, urn: &str, replacement: DeferredReplacement) {
        self.0.lock().insert(urn.to_owned(), replacement);
    }

    pub(super) fn take(&self, urn: &str) -> Option<DeferredReplacement> {
        self.0.lock().remove(urn)
    }
}
