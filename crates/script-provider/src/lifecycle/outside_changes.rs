//! Plans an object whose configuration is unchanged. With `alwaysPlan`, its script may still ask for a change.

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::HintLine;
use denobridge_core::{Diagnostic, Severity};
use denobridge_framework::PlanEdit;
use serde_json::Value as Json;

use super::object::STATE_ATTRIBUTES;
use crate::client::attribute;
use crate::client::diagnostics::append_note;
use crate::client::values;

/// Returns `true` if `planned`, the `plannedState` of a response, has an output that differs from the stored one.
pub(crate) fn changes_state(planned: &Json, stored: &Value) -> bool {
    let Json::Object(outputs) = planned else { return !is_same_output(planned, stored) };
    outputs.iter().any(|(name, output)| !is_same_output(output, attribute(stored, name)))
}

/// Compares a whole output. A null field equals a missing one, because a typed object stores all of its fields.
fn is_same_output(planned: &Json, stored: &Value) -> bool {
    if values::equals_json(stored, planned) {
        return true;
    }

    match (planned, stored.as_entries(), stored.as_elements()) {
        (Json::Object(fields), Some(entries), _) => {
            let is_removed = entries.iter().any(|(name, value)| !value.is_null() && !fields.contains_key(&**name));
            !is_removed && !changes_state(planned, stored)
        }
        (Json::Array(items), _, Some(elements)) => {
            items.len() == elements.len()
                && items.iter().zip(elements).all(|(item, element)| is_same_output(item, element))
        }
        _ => false,
    }
}

/// Plans an update, after which the outputs may differ.
pub(crate) fn require_update(plan: &mut PlanEdit) {
    for name in STATE_ATTRIBUTES {
        plan.set(name, Value::unknown(Type::Dynamic));
    }
}

/// Adds the way to destroy a resource to an error of the check for outside changes.
///
/// Terraform plans every configured resource before a destroy, and does not tell the provider why. The error therefore
/// blocks the destroy too, for example once the folder that the script watches is gone.
pub(crate) fn with_destroy_hint(mut diagnostic: Diagnostic) -> Diagnostic {
    if diagnostic.severity == Severity::Error {
        let hint = HintLine("fix the cause, or destroy the resource. Under Terraform, that needs `-refresh=false`");
        let detail = append_note(&diagnostic.detail, "denobridge cannot tell whether the resource needs a change.");
        diagnostic.detail = format!("{detail}\n{hint}");
    }
    diagnostic
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn compares_each_planned_output_as_a_whole() {
        let stored = json!({ "files": { "a": "1", "b": "2" }, "rules": [{ "port": 1, "note": null }], "url": "u" });
        let changes = |planned| changes_state(&planned, &values::from_json(&stored).unwrap());

        assert!(!changes(json!({ "files": { "b": "2", "a": "1" } })));
        assert!(!changes(json!({ "rules": [{ "port": 1 }], "other": null })));

        assert!(changes(json!({ "files": { "a": "1" } })));
        assert!(changes(json!({ "files": { "a": "1", "b": "2", "c": "3" } })));
        assert!(changes(json!({ "rules": [] })));
        assert!(changes(json!({ "url": null })));
    }
}
