//! The properties in which a failed update may have written a secret.
//!
//! The engine keeps the old inputs after a failure. Without this record, the next read would return the new secret in
//! plaintext.

use serde_json::json;

use super::{META, StateError, parse_metadata, set_meta_field};
use crate::property_value::{PropertyMap, PropertyValue};

const FIELD: &str = "unconfirmedSecrets";

/// Records the `inputs` that contain a secret and differ from the `outputs`.
pub(crate) fn write(outputs: &mut PropertyMap, inputs: &PropertyMap) -> Result<(), StateError> {
    let is_attempted = |(name, input): &(&String, &PropertyValue)| {
        let stored = outputs.get(*name).map(PropertyValue::without_secrets);
        input.contains_secret() && stored != Some(input.without_secrets())
    };
    let names: Vec<_> = inputs.iter().filter(is_attempted).map(|(name, _)| name).collect();
    if names.is_empty() {
        return Ok(());
    }

    let names = json!(names);
    set_meta_field(outputs, FIELD, names)
}

/// Returns the Pulumi names of the recorded properties.
pub(crate) fn read(outputs: &PropertyMap) -> Result<Vec<String>, StateError> {
    let mut meta = parse_metadata(outputs, META)?.unwrap_or_default();
    let Some(names) = meta.remove(FIELD) else { return Ok(Vec::new()) };

    serde_json::from_value(names)
        .map_err(|_| StateError::Meta("the `unconfirmedSecrets` field must be a list of strings"))
}
