//! Relates the events of an apply to the saved plan, so that they get its addresses and sensitivity marks.

use denobridge_core::cty::{Path, PathStep, Value, ValueKind, json};
use denobridge_core::mask::MASK;
use serde_json::Value as Json;

use super::InstanceChange;
use crate::protocol::Action;
use crate::redaction::{KnownSecrets, path_text};

impl InstanceChange {
    /// Returns `true` if a provider's event with these params could be about this change. `applied` is the action being
    /// applied.
    pub(crate) fn matches(&self, applied: Option<Action>, params: &Json) -> bool {
        let action_matches = match (self.action, applied) {
            (_, None) | (Some(Action::Replace), Some(Action::Create | Action::Delete)) => true,
            (planned, applied) => planned == applied,
        };

        action_matches && self.states().iter().all(|(name, value)| is_compatible(&params[name], value))
    }

    pub(crate) fn has_sensitive_values(&self) -> bool {
        !self.prior.marks_deep().union(self.planned.marks_deep()).is_empty()
    }

    /// Removes every position that the plan marks as sensitive from an event's params, and lists it under `redacted`.
    pub(crate) fn redact(&self, params: &mut Json, secrets: &KnownSecrets) {
        // The provider never sees the plan's sensitivity marks, so the event may still hold copies of short secrets.
        let known = self.scoped_secrets(secrets);

        if let Some(diagnostics) = params.get_mut("diagnostics").and_then(Json::as_array_mut) {
            for (name, text) in diagnostics.iter_mut().filter_map(Json::as_object_mut).flatten() {
                if matches!(name.as_str(), "summary" | "detail") {
                    *text = known.scrub_json(text.take());
                }
            }
        }

        // Redact `new_state` with the prior state's marks too, since a failed change returns the prior state.
        for (name, value) in self.states().into_iter().chain([("new_state", &self.prior)]) {
            let Some(state) = params.get_mut(name) else { continue };

            let mut removed = Vec::new();
            redact_marked(state, value, &Path::root(), &mut removed);
            let known = if name == "prior_state" { known.clone() } else { known.for_new_state() };
            redact_copies(state, &known, &Path::root(), &mut removed);

            if removed.iter().any(|path| path == "id") {
                params["resource"]["id"] = Json::Null;
            }
            if !removed.is_empty() {
                // Remove the identity too, because it repeats attribute values.
                params["resource"]["identity"] = Json::Null;
            }

            if let Some(redacted_paths) = params["redacted"][name].as_array_mut() {
                removed.retain(|path| !redacted_paths.contains(path));
                redacted_paths.extend(removed);
            }
        }
    }

    /// Lists the values that an event's `proposed_state` inherited from the old object as unknown, and removes them.
    pub(crate) fn forget_inherited_values(&self, params: &mut Json) {
        let Some(state) = params.get_mut("proposed_state") else { return };

        let mut removed = Vec::new();
        remove_unset(state, &self.proposed, &Path::root(), &mut removed);

        if let Some(unknown_paths) = params["unknown"]["proposed_state"].as_array_mut() {
            unknown_paths.extend(removed);
        }
    }

    /// Returns the states that an event can have, each with its counterpart in the plan.
    pub(super) fn states(&self) -> [(&'static str, &Value); 5] {
        [
            ("prior_state", &self.prior),
            ("proposed_state", &self.proposed),
            ("planned_state", &self.planned),
            ("new_state", &self.planned),
            ("config", &self.planned),
        ]
    }
}

/// Returns `true` if the value in an event agrees with the plan. Redacted, null and unknown parts match anything.
pub(super) fn is_compatible(sent: &Json, planned: &Value) -> bool {
    match (sent, planned.kind()) {
        (Json::String(text), _) if text.contains(MASK) => true,
        (Json::String(text), ValueKind::String(other)) => **text == **other,
        (Json::Number(_), ValueKind::Number(_)) | (Json::Bool(_), ValueKind::Bool(_)) => {
            json::from_json(sent, &planned.ty()).is_ok_and(|sent| sent.kind() == planned.kind())
        }
        (Json::Array(items), ValueKind::List(_, others)) => {
            items.iter().zip(others.iter()).all(|(item, other)| is_compatible(item, other))
        }
        (Json::Object(fields), ValueKind::Object(planned_fields) | ValueKind::Map(_, planned_fields)) => {
            fields.iter().all(|(name, field)| match planned_fields.get(name.as_str()) {
                Some(planned_field) => is_compatible(field, planned_field),
                None => true,
            })
        }
        _ => true,
    }
}

/// Removes the fields of `sent` that have a value although they are null or unknown in `inputs`.
fn remove_unset(sent: &mut Json, inputs: &Value, path: &Path, removed: &mut Vec<Json>) {
    match sent {
        Json::Array(items) => {
            let elements = inputs.as_elements().unwrap_or_default();
            for (index, item) in items.iter_mut().enumerate() {
                // The elements of a set can be in another order.
                let mut candidates = elements.get(index).into_iter().chain(elements);
                let Some(element) = candidates.find(|element| is_compatible(item, element)) else { continue };

                let position = i64::try_from(index).unwrap_or(i64::MAX);
                remove_unset(item, element, &path.clone().index(position), removed);
            }
        }
        Json::Object(fields) => fields.retain(|name, field| {
            let Some(input) = inputs.as_entries().and_then(|entries| entries.get(name.as_str())) else { return true };
            let field_path = path.clone().attribute(name.as_str());

            // A preview has no value for a secret either, but marks it.
            let is_unset = input.is_null() || (!input.is_known() && input.marks().is_empty());
            if is_unset && !field.is_null() {
                removed.push(path_text(&field_path).into());
                return false;
            }

            remove_unset(field, input, &field_path, removed);
            true
        }),
        _ => {}
    }
}

/// Removes the parts of `sent` that are marked in `planned`. Returns `true` if the whole value was removed.
fn redact_marked(sent: &mut Json, planned: &Value, path: &Path, removed: &mut Vec<Json>) -> bool {
    if !planned.marks().is_empty() && !sent.is_null() {
        *sent = Json::Null;
        removed.push(path_text(path).into());
        return true;
    }

    // A redacted list element stays as null to preserve the indexes, while a redacted field is dropped.
    match (sent, planned.kind()) {
        (Json::Array(items), ValueKind::List(_, planned_items) | ValueKind::Tuple(planned_items)) => {
            for (index, (item, planned_item)) in (0..).zip(items.iter_mut().zip(planned_items.iter())) {
                redact_marked(item, planned_item, &path.clone().index(index), removed);
            }
        }
        (Json::Object(fields), kind @ (ValueKind::Object(planned_fields) | ValueKind::Map(_, planned_fields))) => {
            let step = if matches!(kind, ValueKind::Map(..)) { PathStep::Key } else { PathStep::Attribute };
            fields.retain(|name, field| {
                let Some((name, planned_field)) = planned_fields.get_key_value(name.as_str()) else { return true };
                let field_path = path.clone().then(step(name.clone()));
                !redact_marked(field, planned_field, &field_path, removed)
            });
        }
        _ => {}
    }

    false
}

/// Replaces the strings in `sent` that repeat a known secret.
fn redact_copies(sent: &mut Json, known: &KnownSecrets, path: &Path, replaced: &mut Vec<Json>) {
    match sent {
        Json::String(text) if known.hides_at(path, text) => {
            *sent = MASK.into();
            replaced.push(path_text(path).into());
        }
        Json::Array(items) => {
            for (index, item) in (0..).zip(items) {
                redact_copies(item, known, &path.clone().index(index), replaced);
            }
        }
        Json::Object(fields) => {
            for (name, field) in fields {
                redact_copies(field, known, &path.clone().attribute(name.as_str()), replaced);
            }
        }
        _ => {}
    }
}
