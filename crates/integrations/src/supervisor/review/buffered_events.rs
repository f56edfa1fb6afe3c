//! The plan events that providers send during a checked Pulumi preview.
//!
//! A provider's event has the schema's types and the secrets, but only the engine knows the action. An event is therefore
//! held until the preview ends, and delivered if the engine agrees with it.

use std::collections::{HashMap, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use crate::Hook;
use crate::protocol::Action;
use crate::saved_plan::InstanceChange;
use crate::supervisor::wire::HookRequest;

/// The buffered plan events, keyed by URN.
#[derive(Default)]
pub(super) struct BufferedEvents(HashMap<String, Vec<HookRequest>>);

/// Hashes of the plan events from the checked preview, used to recognize those events when `pulumi up` repeats them.
#[derive(Default)]
pub(super) struct PreviewedEvents(HashSet<u64>);

impl BufferedEvents {
    /// Buffers an event. An event without a URN is discarded, because the review of the saved plan replaces it.
    pub(super) fn add(&mut self, request: HookRequest) {
        if let Some(urn) = request.urn() {
            self.0.entry(urn.to_owned()).or_default().push(request);
        }
    }

    /// Takes the provider's events for `change`. Returns an empty list if the provider planned a different change.
    pub(super) fn take(&mut self, change: &InstanceChange, previewed: &mut PreviewedEvents) -> Vec<HookRequest> {
        // A deletion can share its URN with a current resource, so it must not take that resource's events.
        let mut requests = match change.resource.urn.as_deref() {
            Some(urn) if change.action != Some(Action::Delete) => self.0.remove(urn).unwrap_or_default(),
            _ => Vec::new(),
        };

        // Record even the plans that are discarded below, so that they are recognized when `pulumi up` repeats them.
        let post_plans: Vec<_> = requests.iter().filter(|request| request.hook == Hook::PostPlan).collect();
        for request in &post_plans {
            previewed.insert(request);
        }

        // The provider reports a creation after a replacement if the new object has other inputs than the diff had, such
        // as a new auto-generated name. Only the engine's step then describes the whole change.
        let is_replacement = change.action == Some(Action::Replace);
        if is_replacement && post_plans.last().is_some_and(|request| request.action == Some(Action::Create)) {
            return Vec::new();
        }

        // Keep only the last pair of events whose action matches the engine's.
        if !post_plans.is_empty() {
            let matching_number =
                post_plans.iter().rfind(|request| request.action == change.action).map(|request| request.number);
            requests.retain(|request| Some(request.number) == matching_number);
        }

        for request in &requests {
            previewed.insert(request);
        }

        // The provider sent `pre-plan` before it knew of the replacement.
        if is_replacement {
            for params in requests.iter_mut().flat_map(|request| &mut request.messages) {
                change.forget_inherited_values(params);
            }
        }
        requests
    }
}

impl PreviewedEvents {
    fn insert(&mut self, request: &HookRequest) {
        self.0.insert(fingerprint(request));
    }

    pub(super) fn contains(&self, request: &HookRequest) -> bool {
        self.0.contains(&fingerprint(request))
    }
}

fn fingerprint(request: &HookRequest) -> u64 {
    let mut hasher = DefaultHasher::new();
    request.hook.hash(&mut hasher);
    request.action.hash(&mut hasher);

    for params in &request.messages {
        params["resource"]["urn"].hash(&mut hasher);
        for name in ["prior_state", "proposed_state", "planned_state"] {
            params[name].hash(&mut hasher);
        }
    }

    hasher.finish()
}
