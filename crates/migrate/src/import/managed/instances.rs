//! Tells apart objects that have the same ID under different provider instances, such as two Vault servers.
//!
//! Two instances can also reach the same server, so their names and settings decide nothing. Instead, the selected
//! instance reads the ID, and the result is compared with the stored object.

use denobridge_core::cty::Value;
use denobridge_pulumi::conversion::{Converter, ImportKey};

use super::ManagedObject;
use crate::import::text_attribute;

/// Returns `true` if the selected provider instance has a different object with the ID of `stored`. The objects are
/// assumed to be the same unless their attributes show otherwise.
pub(super) async fn has_namesake(converter: &Converter, stored: &ManagedObject) -> bool {
    let Ok(resource) = converter.resource_type(&stored.type_name) else { return false };
    let Some(id) = text_attribute(&stored.value, "id") else { return false };
    let Ok(Some(remote)) = resource.import(&ImportKey::Id(id.to_owned())).await else { return false };

    let mut input_matches = Vec::new();
    let mut output_matches = Vec::new();
    for field in resource.names().fields().filter(|field| &*field.terraform != "id") {
        let Some(is_equal) = has_equal_text(&stored.value, &remote.value, &field.terraform) else { continue };
        if field.is_input() {
            input_matches.push(is_equal);
        } else {
            output_matches.push(is_equal);
        }
    }

    // Prefer the outputs, since an ARN or a UID still matches after the inputs have drifted. One equal output shows
    // that the objects are the same. Without outputs to compare, any unequal input counts as a different object.
    if output_matches.is_empty() { input_matches.contains(&false) } else { !output_matches.contains(&true) }
}

/// Compares a string attribute of two objects. Returns `None` unless both objects have the attribute.
fn has_equal_text(stored: &Value, remote: &Value, attribute: &str) -> Option<bool> {
    Some(text_attribute(stored, attribute)? == text_attribute(remote, attribute)?)
}
