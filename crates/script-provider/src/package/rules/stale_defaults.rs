//! Finds the constant defaults that differ between two versions of a props schema.

use denobridge_core::cty::{Path, Value};

use super::SchemaNode;

/// Returns the omitted props of `value` that have a default in `loaded`, and another one in `running` if it is given.
pub(in crate::package) fn find_stale_defaults(
    loaded: &SchemaNode<'_>,
    running: Option<&SchemaNode<'_>>,
    value: &Value,
) -> Vec<Path> {
    if value.is_null() {
        let Some(default) = loaded.default_value() else { return Vec::new() };

        // A default that only the loaded schema has is a fix that `denobridge check` is trying.
        if running.is_none_or(|running| running.default_value().is_some_and(|other| other != default)) {
            return vec![loaded.path.clone()];
        }
        return find_stale_defaults(loaded, running, &default);
    }

    if value.as_entries().is_none() && value.as_elements().is_none() {
        return Vec::new();
    }

    let loaded = loaded.for_value(value);
    let running = running.map(|running| running.for_value(value));

    let mut paths = Vec::new();
    for key in loaded.keys(&[value]) {
        let child = key.get_or_null(value);
        let running = running.as_ref().map(|running| running.child(&key, &[value]));
        paths.extend(find_stale_defaults(&loaded.child(&key, &[value]), running.as_ref(), child));
    }
    paths
}
