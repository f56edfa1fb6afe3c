//! The private data of a typed resource.

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_framework::PrivateData;

use crate::scripted::{Additions, values};
use crate::typed::component::layout::{Layout, LeftOut};

/// The top-level props whose values the server chose.
const LEFT_OUT: &str = "left_out_props";
/// Values that the server or a default function added inside dynamic attributes.
const HIDDEN: &str = "hidden_props";

pub(super) fn left_out(private: &PrivateData) -> LeftOut {
    // If the entry is unreadable, all props count as configured.
    private.get(LEFT_OUT).ok().flatten().unwrap_or_default()
}

pub(super) fn store_left_out(private: &mut PrivateData, left_out: &LeftOut) -> Result<(), Diagnostic> {
    private.remove(LEFT_OUT);
    if left_out.is_empty() {
        return Ok(());
    }
    private
        .set(LEFT_OUT, left_out)
        .map_err(|error| Diagnostic::error("Failed to store private data", error.to_string()))
}

/// The fields of a stored object, including those that its attributes cannot show.
pub(super) fn full_fields(layout: &Layout, object: &Value, private: &PrivateData) -> Value {
    let fields = layout.fields(object);
    if object.is_null() { fields } else { Additions::load(private, HIDDEN).added_to(&fields) }
}

pub(super) fn store_hidden(private: &mut PrivateData, visible: &Value, full: &Value) -> Result<(), Diagnostic> {
    Additions::between(visible, &values::to_json(full)).0.store(private, HIDDEN)
}
