//! Restores the inputs that a provider masked during an apply.
//!
//! A provider does not know Terraform's marks, so it masks every value that contains a secret. The saved plan shows
//! which of those values are unmarked inputs.

use std::sync::Arc;

use denobridge_core::cty::{Path, Value, ValueKind};
use denobridge_core::mask::MASK;
use serde_json::Value as Json;

use super::InstanceChange;
use super::matching::is_compatible;
use crate::redaction::{KnownSecrets, path_text};

/// Replaces each masked string in an event's params with the planned one, if all matching `changes` agree on it and
/// would show it to an integration.
pub(crate) fn restore_inputs(params: &mut Json, changes: &[Arc<InstanceChange>], secrets: &KnownSecrets) {
    let Some(first) = changes.first() else { return };

    for (position, (name, _)) in first.states().into_iter().enumerate() {
        if params["redacted"][name].as_array().is_none_or(Vec::is_empty) {
            continue;
        }

        let secrets = if name == "prior_state" { secrets.clone() } else { secrets.for_new_state() };
        let is_visible = |path: &Path, text: &str| {
            changes.iter().all(|change| !change.scoped_secrets(&secrets).hides_at(path, text))
        };
        let candidates: Vec<_> = changes.iter().map(|change| change.states()[position].1).collect();

        let mut restored = Vec::new();
        if let Some(state) = params.get_mut(name) {
            restore(state, &candidates, &is_visible, &Path::root(), &mut restored);
        }

        // A plan cannot tell a map from an object in a dynamic value, so the notation of a path can differ.
        if let Some(paths) = params["redacted"][name].as_array_mut() {
            paths.retain(|path| {
                let listed = path.as_str().unwrap_or_default();
                !restored.iter().any(|other| steps(other).eq(steps(listed)))
            });
        }
    }
}

/// `candidates` are the planned values that `sent` can stand for.
fn restore(
    sent: &mut Json,
    candidates: &[&Value],
    is_visible: &dyn Fn(&Path, &str) -> bool,
    path: &Path,
    restored: &mut Vec<String>,
) {
    if candidates.is_empty() || candidates.iter().any(|value| !value.marks().is_empty() || !value.is_known()) {
        return;
    }

    match sent {
        Json::String(text) if text == MASK => {
            let Some(planned) = candidates[0].as_str() else { return };
            if candidates.iter().all(|value| value.as_str() == Some(planned)) && is_visible(path, planned) {
                planned.clone_into(text);
                restored.push(path_text(path));
            }
        }
        Json::Array(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                let elements: Vec<_> = candidates.iter().flat_map(|value| find_elements(value, index, item)).collect();
                let position = i64::try_from(index).unwrap_or(i64::MAX);
                restore(item, &elements, is_visible, &path.clone().index(position), restored);
            }
        }
        Json::Object(fields) => {
            for (name, field) in fields {
                let entries: Option<Vec<_>> =
                    candidates.iter().map(|value| value.as_entries()?.get(name.as_str())).collect();
                restore(field, &entries.unwrap_or_default(), is_visible, &path.clone().attribute(&**name), restored);
            }
        }
        _ => {}
    }
}

/// Returns the elements of `collection` that the `item` at `index` can stand for. A set can be in another order.
fn find_elements<'v>(collection: &'v Value, index: usize, item: &Json) -> Vec<&'v Value> {
    match collection.kind() {
        ValueKind::List(_, elements) => Vec::from_iter(elements.get(index)),
        _ => collection.children().filter(|element| is_compatible(item, element)).collect(),
    }
}

fn steps(path: &str) -> impl Iterator<Item = &str> {
    path.split(['.', '[', ']', '"']).filter(|step| !step.is_empty())
}
