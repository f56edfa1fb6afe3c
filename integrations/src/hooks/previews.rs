//! Tracks previewed plans to avoid duplicate events when Pulumi replans a resource to create it. A plan still counts as new
//! if the update had no preview, adds a resource, or resolves values that were unknown in the preview.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use denobridge_core::cty::Type;
use denobridge_core::provider::PlanResourceChangeRequest;
use parking_lot::Mutex;

use crate::run_state::RunFolder;

/// One provider's previews, from this process and earlier ones.
#[derive(Default)]
pub(super) struct PreviewTracker(Mutex<PlanHashes>);

#[derive(Default)]
struct PlanHashes {
    /// The plans of a preview that finished before the provider was configured, if there was one.
    before: Option<BTreeSet<String>>,
    /// The plans of the current walk.
    now: BTreeSet<String>,
}

/// Hashes a plan's URN, type, prior state and configuration. Returns `None` if a value cannot be encoded.
pub(super) fn hash_plan(urn: &str, ty: &Type, request: &PlanResourceChangeRequest) -> Option<String> {
    let mut hasher = DefaultHasher::new();
    (urn, &request.type_name).hash(&mut hasher);
    for value in [&request.prior_state, &request.config] {
        value.to_msgpack(ty).ok()?.hash(&mut hasher);
    }
    Some(format!("{:016x}", hasher.finish()))
}

impl PreviewTracker {
    /// Starts a walk and loads the plans of earlier walks.
    pub(super) fn begin_walk(&self, run: &RunFolder, provider: &str) {
        *self.0.lock() = PlanHashes { before: run.previewed(provider), now: BTreeSet::new() };
    }

    /// Records an approved plan.
    pub(super) fn record(&self, plan: String) {
        self.0.lock().now.insert(plan);
    }

    /// Whether this walk already approved the plan. Pulumi requests the same diff during and after a refresh.
    pub(super) fn is_approved_in_walk(&self, plan: &String) -> bool {
        self.0.lock().now.contains(plan)
    }

    /// Saves the plans of a finished plan or preview.
    pub(super) fn end_walk(&self, run: &RunFolder, provider: &str) {
        run.set_previewed(provider, &std::mem::take(&mut self.0.lock().now));
    }

    /// Whether a plan or preview finished before this walk. The implicit plan stage of an update without a preview does not
    /// count.
    pub(super) fn has_earlier_preview(&self) -> bool {
        self.0.lock().before.is_some()
    }

    /// Whether this was planned in the preview.
    pub(super) fn was_previewed(&self, plan: Option<&String>) -> bool {
        self.0.lock().before.as_ref().zip(plan).is_some_and(|(before, plan)| before.contains(plan))
    }
}
