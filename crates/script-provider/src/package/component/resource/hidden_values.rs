//! Stores the values that the server or a default function added inside dynamic attributes.

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_framework::PrivateData;

use crate::client::values;
use crate::lifecycle::{ExtraFields, PRIVATE};
use crate::package::component::layout::AttributeLayout;

/// Returns the fields of a stored object, including the hidden values in its private data.
pub(super) fn load_fields(layout: &AttributeLayout, object: &Value, private: &PrivateData) -> Value {
    let fields = layout.to_fields(object);
    if object.is_null() {
        return fields;
    }
    PRIVATE.hidden_values.load_or_default(private).apply_to(&fields)
}

/// Stores the values that `full` adds to `visible`.
pub(super) fn store(private: &mut PrivateData, visible: &Value, full: &Value) -> Result<(), Diagnostic> {
    let (hidden_values, _) = ExtraFields::diff(visible, &values::to_json(full));
    hidden_values.store(private, &PRIVATE.hidden_values)
}
