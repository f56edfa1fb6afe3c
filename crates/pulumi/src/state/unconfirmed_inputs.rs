//! The attributes that a failed update may have written, although no read can show that.

use std::collections::BTreeSet;

use serde_json::json;

use super::{META, StateError, parse_metadata, set_meta_field};
use crate::property_value::PropertyMap;

const FIELD: &str = "unconfirmedInputs";

/// Records the Terraform names of top-level attributes.
pub(crate) fn write(outputs: &mut PropertyMap, names: &BTreeSet<String>) -> Result<(), StateError> {
    if names.is_empty() { Ok(()) } else { set_meta_field(outputs, FIELD, json!(names)) }
}

pub(crate) fn read(outputs: &PropertyMap) -> Result<BTreeSet<String>, StateError> {
    let mut meta = parse_metadata(outputs, META)?.unwrap_or_default();
    let Some(names) = meta.remove(FIELD) else { return Ok(BTreeSet::new()) };

    serde_json::from_value(names)
        .map_err(|_| StateError::Meta("the `unconfirmedInputs` field must be a list of strings"))
}
