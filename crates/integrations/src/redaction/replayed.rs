//! Applies an integration's `values` and `attributes` settings to an event that is already serialized.

use denobridge_core::cty::Path;
use serde_json::Value as Json;

use super::allowlist::Allowlist;
use super::report::STATE_FIELDS;
use super::{View, path_text};
use crate::configuration::ValueMode;

/// Removes the values that `view` hides, and lists them as redacted.
pub(crate) fn restrict_event(event: &mut Json, view: &View<'_>) {
    let attributes = if view.values == ValueMode::None { Some(&[][..]) } else { view.attributes };
    let allowed = Allowlist::new(attributes);

    for field in STATE_FIELDS {
        restrict_state(event, field, &allowed);
    }

    for pointer in ["/resource/id", "/resource/identity"] {
        if !view.shows_id()
            && let Some(value) = event.pointer_mut(pointer)
        {
            *value = Json::Null;
        }
    }
}

fn restrict_state(event: &mut Json, field: &str, allowed: &Allowlist<'_>) {
    let Some(Json::Object(state)) = event.get_mut(field) else { return };

    let mut removed = Vec::new();
    state.retain(|name, value| {
        restrict_value(value, &allowed.for_attribute(name), &Path::root().attribute(name.as_str()), &mut removed)
    });

    // A hidden attribute is listed as a whole, since the paths within it reveal its keys.
    for list in ["unknown", "redacted"] {
        let Some(paths) = path_list(event, list, field) else { continue };
        paths.retain(|path| {
            let name = path.as_str().and_then(|path| path.split(['.', '[']).next()).unwrap_or_default();
            let is_listed_whole = list == "redacted" && path == name;
            if is_listed_whole || !allowed.for_attribute(name).is_hidden() {
                return true;
            }

            removed.push(name.into());
            false
        });
    }

    let Some(redacted) = path_list(event, "redacted", field) else { return };
    for path in removed {
        if !redacted.contains(&path) {
            redacted.push(path);
        }
    }
}

fn path_list<'e>(event: &'e mut Json, list: &str, field: &str) -> Option<&'e mut Vec<Json>> {
    event.get_mut(list)?.get_mut(field)?.as_array_mut()
}

/// Removes the hidden parts of `value`. Returns `false` if all of it is hidden.
fn restrict_value(value: &mut Json, allowed: &Allowlist<'_>, path: &Path, removed: &mut Vec<Json>) -> bool {
    if allowed.is_fully_visible() {
        return true;
    }

    let is_primitive = matches!(value, Json::Bool(_) | Json::Number(_) | Json::String(_));
    if is_primitive || allowed.is_hidden() {
        removed.push(path_text(path).into());
        return false;
    }

    match value {
        // An event has no schema, so any nested object may be a map.
        Json::Object(fields) => fields.retain(|key, field| {
            restrict_value(field, &allowed.for_key(key), &path.clone().attribute(key.as_str()), removed)
        }),
        Json::Array(items) => {
            for (index, item) in (0..).zip(items) {
                if !restrict_value(item, allowed, &path.clone().index(index), removed) {
                    *item = Json::Null;
                }
            }
        }
        _ => {}
    }
    true
}
