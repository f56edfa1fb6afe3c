//! The mark of an update that has kept changes from outside Pulumi.
//!
//! Such outputs can contradict the inputs, which otherwise indicates a failure. After a real failure, the mark also
//! lists the kept values that the outputs hide, so that the retry does not remove them.

use denobridge_sdk_gen::{PropertyPath, PropertyStep};
use serde_json::json;

use super::{META, StateError, parse_metadata, set_meta_field};
use crate::property_value::{PropertyMap, PropertyValue};

const FIELD: &str = "keptChanges";

/// Adds the mark. Each path must consist of names.
pub(crate) fn write(outputs: &mut PropertyMap, paths: &[PropertyPath], is_secret: bool) -> Result<(), StateError> {
    let name = |step: &PropertyStep| match step {
        PropertyStep::Name(name) => Some(name.to_string()),
        PropertyStep::Index(_) => None,
    };
    let names = Vec::from_iter(paths.iter().map(|path| Vec::from_iter(path.steps().iter().map_while(name))));
    set_meta_field(outputs, FIELD, json!(names))?;

    // A path can have the key of a secret map.
    if let Some(meta) = outputs.get_mut(META).filter(|_| is_secret) {
        *meta = PropertyValue::into_secret(meta.clone());
    }
    Ok(())
}

/// Returns the paths of the mark, or `None` if the outputs have none.
pub(crate) fn read(outputs: &PropertyMap) -> Result<Option<Vec<PropertyPath>>, StateError> {
    let mut meta = parse_metadata(outputs, META)?.unwrap_or_default();
    let Some(paths) = meta.remove(FIELD) else { return Ok(None) };

    let paths: Vec<Vec<String>> = serde_json::from_value(paths)
        .map_err(|_| StateError::Meta("the `keptChanges` field must be a list of lists of strings"))?;
    let to_path = |names: Vec<String>| names.into_iter().map(|name| PropertyStep::Name(name.into())).collect();
    Ok(Some(paths.into_iter().map(to_path).collect()))
}
