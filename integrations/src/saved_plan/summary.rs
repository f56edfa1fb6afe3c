//! The part of a saved plan that an integration receives at `plan-stage-complete`.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::SavedPlan;
use crate::configuration::Integration;
use crate::protocol::{Action, Counts, PlannedChange, StageEvent};

impl SavedPlan {
    /// The plan's providers that are in an integration's scope.
    pub(crate) fn providers_in_scope(&self, integration: &Integration) -> BTreeSet<Arc<str>> {
        self.providers.iter().filter(|provider| integration.is_for(provider)).cloned().collect()
    }

    /// Replaces the counts and changes of `event` with those of the providers in `scope`.
    pub(crate) fn summarize(&self, scope: &BTreeSet<Arc<str>>, event: StageEvent) -> StageEvent {
        let mut counts = Counts { read: event.counts.unwrap_or_default().read, ..Counts::default() };
        let mut changes = Vec::new();
        for change in self.changes.iter().filter(|change| scope.contains(&change.resource.provider)) {
            let Some(action) = change.action else { continue };
            counts.add(action);
            if action != Action::NoOp {
                changes.push(PlannedChange { address: change.address(), action });
            }
        }
        StageEvent { counts: Some(counts), summary: Some(counts.summary(false)), changes: Some(changes), ..event }
    }
}
