//! Detects repeated plan requests that an earlier event already covers.

use std::sync::Arc;

use denobridge_core::DynamicValue;
use parking_lot::Mutex;

/// The plan requests that are expected to repeat.
#[derive(Default)]
pub(super) struct RepeatTracker(Mutex<Vec<ExpectedPlan>>);

struct ExpectedPlan {
    type_name: Arc<str>,
    /// The Pulumi URN.
    subject: Option<Arc<str>>,
    config: DynamicValue,
    kind: RepeatKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RepeatKind {
    /// The second half of a replacement: the same configuration without a prior state.
    Creation,
    /// Pulumi's preview of an update, which repeats the diff.
    Preview,
}

impl RepeatTracker {
    /// Records that the host will request another plan for this configuration.
    pub(super) fn expect(&self, kind: RepeatKind, type_name: &Arc<str>, subject: Option<&str>, config: &DynamicValue) {
        let expected = ExpectedPlan {
            type_name: Arc::clone(type_name),
            subject: subject.map(Into::into),
            config: config.clone(),
            kind,
        };
        self.0.lock().push(expected);
    }

    /// Returns `true` if this plan request was expected as a repeat, and stops expecting it.
    pub(super) fn take(&self, kind: RepeatKind, type_name: &str, subject: Option<&str>, config: &DynamicValue) -> bool {
        let mut plans = self.0.lock();
        let Some(index) = plans.iter().position(|plan| {
            plan.kind == kind
                && *plan.type_name == *type_name
                && plan.subject.as_deref() == subject
                && plan.config == *config
        }) else {
            return false;
        };

        plans.swap_remove(index);
        true
    }
}
