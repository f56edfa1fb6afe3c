//! A plan, and the results of an apply and of a read.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::PropertyPath;

use super::prior_state::PriorState;
use crate::property_value::PropertyMap;

/// A provider's plan for one resource, validated against the protocol rules.
#[derive(Clone, Debug)]
pub(crate) struct ResourcePlan {
    pub(crate) prior: PriorState,
    pub(crate) config: Value,
    pub(crate) planned: Value,
    pub(crate) action: Action,
    /// The subset of the provider's `requires_replace` paths that force a replacement.
    pub(crate) requires_replace: Vec<Path>,
    /// The program's original `timeouts`, if `customTimeouts` was merged into it.
    pub(crate) timeouts: Option<Value>,
    pub(crate) private: Bytes,
    /// The planned identity, which may be partly unknown.
    pub(crate) identity: Option<Value>,
    pub(crate) legacy: bool,
    pub(crate) resend: Resend,
    pub(crate) kept: Option<KeptChanges>,
}

/// The outside changes that an update leaves as they are.
#[derive(Clone, Debug)]
pub(crate) struct KeptChanges {
    pub(crate) paths: KeptPaths,
    /// The state before the update, without the changes.
    pub(crate) stored: Value,
    /// The state that the update would have without the changes.
    pub(crate) planned: Value,
}

/// The paths of the outside changes that an update leaves.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeptPaths {
    /// The state gets the server's values here, so the next update repairs them.
    pub(crate) recorded: Vec<PropertyPath>,
    /// The state keeps its old values here, so no later update undoes them.
    pub(crate) hidden: Vec<PropertyPath>,
}

impl KeptPaths {
    pub(crate) fn is_empty(&self) -> bool {
        self.recorded.is_empty() && self.hidden.is_empty()
    }

    /// Returns these paths together with those of `ignoreChanges`.
    pub(crate) fn with_ignored(&self, ignored: &[PropertyPath]) -> Vec<PropertyPath> {
        [ignored, &self.recorded, &self.hidden].concat()
    }
}

/// The part of a plan that results from an earlier failure.
#[derive(Clone, Debug, Default)]
pub(crate) struct Resend {
    /// The attributes that the failure has recorded.
    pub(crate) recorded: BTreeSet<String>,
    /// The stored values of the attributes that the plan's prior state lacks.
    pub(crate) stored: Vec<(Arc<str>, Value)>,
}

impl ResourcePlan {
    /// Returns the prior state with the stored values of the attributes that the plan sends again.
    pub(crate) fn stored_prior(&self) -> PriorState {
        self.with_stored_values(self.prior.clone())
    }

    /// Restores the stored values that `state`, the result of a failed update, has not changed.
    pub(crate) fn with_stored_values(&self, mut state: PriorState) -> PriorState {
        for (name, stored) in &self.resend.stored {
            if is_same_attribute(name, &state.value, &self.prior.value) {
                state.value = state.value.with_attribute(Arc::clone(name), stored.clone());
            }
        }
        state
    }

    /// Returns the Terraform names of the attributes that the plan sends again.
    pub(crate) fn resent_attributes(&self) -> impl Iterator<Item = &str> {
        self.resend.stored.iter().map(|(name, _)| &**name)
    }
}

pub(crate) fn is_same_attribute(name: &str, one: &Value, other: &Value) -> bool {
    one.attribute(name).zip(other.attribute(name)).is_none_or(|(one, other)| same_value(one, other))
}

#[derive(Clone, Debug)]
pub(crate) struct AppliedResource {
    pub(crate) id: String,
    pub(crate) outputs: PropertyMap,
    /// An error message for each output that had to be omitted.
    pub(crate) output_errors: Vec<String>,
}

/// An object that Read has found, and its inputs.
pub(crate) struct ReadResult {
    pub(crate) applied: AppliedResource,
    pub(crate) inputs: PropertyMap,
}
