//! The private data of a typed resource.

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_framework::PrivateData;
use serde::Serialize;

use crate::client::values;
use crate::lifecycle::ExtraFields;
use crate::package::component::layout::{AttributeLayout, OmittedProps};
use crate::package::rules::{KeptRecord, ResetRecord};

/// The private data key that lists the top-level props whose values the server chose.
const OMITTED_PROPS_KEY: &str = "left_out_props";
/// The private data key for the values that the server or a default function added inside dynamic attributes.
pub(super) const HIDDEN_VALUES_KEY: &str = "hidden_props";
/// The private data key for the [`ResetRecord`].
pub(super) const RESET_RECORD_KEY: &str = "configured_resets";
/// The private data key for the [`KeptRecord`].
pub(super) const KEPT_RECORD_KEY: &str = "configured_computed";
/// The private data key that tells the apply that its plan contains resets. It never reaches the state.
const PLANNED_RESETS_KEY: &str = "planned_resets";

pub(super) fn load_omitted_props(private: &PrivateData) -> OmittedProps {
    // If the entry is unreadable, all props count as configured.
    private.get(OMITTED_PROPS_KEY).ok().flatten().unwrap_or_default()
}

pub(super) fn store_omitted_props(private: &mut PrivateData, omitted: &OmittedProps) -> Result<(), Diagnostic> {
    private.remove(OMITTED_PROPS_KEY);
    if omitted.is_empty() {
        return Ok(());
    }
    store(private, OMITTED_PROPS_KEY, omitted)
}

pub(super) fn load_reset_record(private: &PrivateData) -> ResetRecord {
    private.get(RESET_RECORD_KEY).ok().flatten().unwrap_or_default()
}

pub(super) fn store_reset_record(private: &mut PrivateData, record: &ResetRecord) -> Result<(), Diagnostic> {
    private.remove(RESET_RECORD_KEY);
    if record.is_empty() {
        return Ok(());
    }
    store(private, RESET_RECORD_KEY, record)
}

pub(super) fn load_kept_record(private: &PrivateData) -> KeptRecord {
    private.get(KEPT_RECORD_KEY).ok().flatten().unwrap_or_default()
}

pub(super) fn store_kept_record(private: &mut PrivateData, record: &KeptRecord) -> Result<(), Diagnostic> {
    private.remove(KEPT_RECORD_KEY);
    if record.is_empty() {
        return Ok(());
    }
    store(private, KEPT_RECORD_KEY, record)
}

pub(super) fn mark_planned_resets(private: &mut PrivateData) -> Result<(), Diagnostic> {
    store(private, PLANNED_RESETS_KEY, &true)
}

/// Removes the mark of [`mark_planned_resets`], and returns `true` if it was set.
pub(super) fn take_planned_resets(private: &mut PrivateData) -> bool {
    let is_marked = private.contains(PLANNED_RESETS_KEY);
    private.remove(PLANNED_RESETS_KEY);
    is_marked
}

pub(super) fn store(private: &mut PrivateData, key: &str, value: &impl Serialize) -> Result<(), Diagnostic> {
    private.set(key, value).map_err(|error| Diagnostic::error("Failed to store private data", error.to_string()))
}

/// Returns the fields of a stored object, including the hidden values in its private data.
pub(super) fn load_fields(layout: &AttributeLayout, object: &Value, private: &PrivateData) -> Value {
    let fields = layout.to_fields(object);
    if object.is_null() {
        return fields;
    }
    ExtraFields::load(private, HIDDEN_VALUES_KEY).apply_to(&fields)
}

pub(super) fn store_hidden_values(private: &mut PrivateData, visible: &Value, full: &Value) -> Result<(), Diagnostic> {
    let (hidden_values, _) = ExtraFields::diff(visible, &values::to_json(full));
    hidden_values.store(private, HIDDEN_VALUES_KEY)
}
