//! Decides what the state records of the outside changes that an update has kept.
//!
//! The next update undoes each value that the state has and the program lacks. The state therefore only records the
//! server's value where the program sets one, and an update in place can repair it. Elsewhere, it keeps its old value.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::same_value;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep};

use super::EngineRequest;
use super::recovery::CurrentState;
use crate::changes::value_at;
use crate::errors::RequestError;
use crate::inputs::ignore_changes::with_ignored_drift;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::resource::{AppliedResource, KeptChanges, KeptPaths, PriorState, ResourceEdit, ResourcePlan};
use crate::state::kept_changes;
use crate::translate::outputs;

impl KeptChanges {
    /// Returns `state` with the old values at the hidden paths.
    pub(crate) fn hide(&self, state: &Value, fields: &ObjectNames) -> Value {
        // The result of an apply must be stored in any case.
        let restore = |state: &Value, source: &Value, paths: &[PropertyPath]| {
            with_ignored_drift(state, source, &PropertyMap::new(), paths, fields).unwrap_or_else(|_| state.clone())
        };
        let state = restore(&self.restore_computed_maps(state, fields), &self.stored, &self.paths.hidden);

        // An empty map would differ from an unset one.
        let [actual, planned] = [&state, &self.planned].map(|state| outputs::root(state, fields));
        let is_leftover = |steps: &&[PropertyStep]| {
            value_at(&planned, steps).is_none() && value_at(&actual, steps).is_some_and(is_hollow)
        };
        let leftovers = self.paths.hidden.iter().filter_map(|path| {
            let mut parents = (1..path.steps().len()).map(|length| &path.steps()[..length]);
            Some(parents.find(is_leftover)?.iter().cloned().collect())
        });
        restore(&state, &self.planned, &Vec::from_iter(leftovers))
    }

    /// Restores each hidden map entry that the provider has copied to a computed map, such as `tags_all`.
    fn restore_computed_maps(&self, actual: &Value, fields: &ObjectNames) -> Value {
        let entry = |state: &Value, map: &str, key: &str| state.attribute(map)?.as_entries()?.get(key).cloned();
        let mut state = actual.clone();

        for field in fields.fields().filter(|field| field.computed) {
            let name = &field.terraform;
            let Type::Map(element) = &field.ty else { continue };
            let Some(map) = actual.attribute(name) else { continue };
            let Some(mut entries) = map.as_entries().cloned() else { continue };

            for path in &self.paths.hidden {
                let [PropertyStep::Name(property), PropertyStep::Name(key)] = path.steps() else { continue };
                let original = fields.by_pulumi(property).and_then(|input| entry(actual, &input.terraform, key));
                if !original.zip(entries.get(key)).is_some_and(|(original, copy)| same_value(&original, copy)) {
                    continue;
                }

                match entry(&self.stored, name, key) {
                    Some(value) => entries.insert(Arc::clone(key), value),
                    None => entries.remove(key),
                };
            }

            let restored = Value::map(Type::clone(element), entries).with_marks(map.marks());
            state = state.with_attribute(Arc::clone(name), restored);
        }
        state
    }
}

/// Returns `true` for an object that contains nothing but other such objects.
fn is_hollow(value: &PropertyValue) -> bool {
    matches!(value.plain(), PropertyValue::Object(entries) if entries.values().all(is_hollow))
}

impl EngineRequest {
    /// Encodes the `state` that `plan` has left.
    pub(super) fn encode_result(
        &self,
        plan: &ResourcePlan,
        state: &PriorState,
        has_failed: bool,
    ) -> Result<AppliedResource, RequestError> {
        let Some(kept) = &plan.kept else { return self.encode_state(state) };

        let value = kept.hide(&state.value, self.fields());
        let mut applied = self.encode_state(&PriorState { value, ..state.clone() })?;

        if has_failed {
            let properties = outputs::root(&plan.prior.value, self.fields());
            let is_secret = |path: &PropertyPath| {
                path.first_property().and_then(|name| properties.get(name)).is_some_and(PropertyValue::contains_secret)
            };
            kept_changes::write(&mut applied.outputs, &kept.paths.hidden, kept.paths.hidden.iter().any(is_secret))?;
        } else if !kept.paths.recorded.is_empty() {
            kept_changes::write(&mut applied.outputs, &[], false)?;
        }
        Ok(applied)
    }

    /// Removes the changes that a failed update was keeping from the read that follows it.
    pub(crate) fn without_kept_changes(
        &self,
        current: CurrentState,
        stored: &PriorState,
        edit: &ResourceEdit<'_>,
    ) -> Result<CurrentState, RequestError> {
        let hidden = kept_changes::read(edit.outputs)?.unwrap_or_default();

        match current {
            CurrentState::Refreshed(state) if !hidden.is_empty() => {
                let stored = stored.value.clone();
                let paths = KeptPaths { hidden, recorded: Vec::new() };
                let kept = KeptChanges { paths, planned: stored.clone(), stored };
                Ok(CurrentState::Refreshed(PriorState { value: kept.hide(&state.value, self.fields()), ..state }))
            }
            other => Ok(other),
        }
    }
}
