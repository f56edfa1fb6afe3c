//! The IDs that scripts give to objects.

use std::sync::Arc;

use denobridge_core::cty::Number;
use parking_lot::Mutex;
use serde_json::Value;

/// An ID as it is stored: a non-empty string, or a number with all its digits and no exponent.
pub fn parse(id: &Value) -> Option<String> {
    match id {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        Value::Number(number) => number.as_str().parse::<Number>().ok().map(|number| number.to_string()),
        _ => None,
    }
}

/// Receives the `reportId` notifications of one call, and outlives the call however it ends. Clones share the ID.
#[derive(Clone, Default)]
pub struct ReportedId(Arc<Mutex<Option<String>>>);

impl ReportedId {
    pub(super) fn set(&self, id: String) {
        *self.0.lock() = Some(id);
    }

    /// The last ID that the script reported.
    pub fn get(&self) -> Option<String> {
        self.0.lock().clone()
    }
}
