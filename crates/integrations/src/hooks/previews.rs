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
    previewed: Option<BTreeSet<String>>,
    /// The plans of the current walk.
    current: BTreeSet<String>,
}

/// Hashes a plan's URN, type, prior state and configuration. Returns `None` if a value cannot be encoded.
pub(super) fn hash_plan(urn: &str, ty: &Type, request: &PlanResourceChangeRequest) -> Option<String> {
    let mut hasher = DefaultHasher::new();
    urn.hash(&mut hasher);
    request.type_name.hash(&mut hasher);
    request.prior_state.to_msgpack(ty).ok()?.hash(&mut hasher);
    request.config.to_msgpack(ty).ok()?.hash(&mut hasher);

    Some(format!("{:016x}", hasher.finish()))
}

impl PreviewTracker {
    /// Starts a walk and loads the plans of earlier walks.
    pub(super) fn begin_walk(&self, run: &RunFolder, provider: &str) {
        *self.0.lock() = PlanHashes { previewed: run.previewed(provider), current: BTreeSet::new() };
    }

    /// Records an approved plan.
    pub(super) fn record(&self, plan: String) {
        self.0.lock().current.insert(plan);
    }

    /// Returns `true` if this walk already approved the plan. Pulumi requests the same diff during and after a refresh.
    pub(super) fn is_approved_in_walk(&self, plan: &String) -> bool {
        self.0.lock().current.contains(plan)
    }

    /// Saves the plans of a finished plan or preview.
    pub(super) fn end_walk(&self, run: &RunFolder, provider: &str) {
        let mut hashes = self.0.lock();
        let plans = std::mem::take(&mut hashes.current);
        run.set_previewed(provider, &plans);
    }

    /// Returns `true` if a plan or preview finished before this walk. The implicit plan stage of an update without a
    /// preview does not count.
    pub(super) fn has_earlier_preview(&self) -> bool {
        self.0.lock().previewed.is_some()
    }

    /// Returns `true` if an earlier preview contained the plan with this hash.
    pub(super) fn was_previewed(&self, plan: Option<&String>) -> bool {
        let Some(plan) = plan else { return false };
        self.0.lock().previewed.as_ref().is_some_and(|plans| plans.contains(plan))
    }
}
