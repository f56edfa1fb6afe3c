//! Enforces limits on the metadata that integrations add to the report.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Map, Value as Json};

/// The longest key, in bytes.
const MAX_KEY_BYTES: usize = 64;
const MAX_DEPTH: usize = 8;
/// The maximum size per result, in bytes of JSON.
const MAX_RESULT_BYTES: usize = 16 << 10;
/// The maximum total per integration and process, in bytes of JSON.
const MAX_TOTAL_BYTES: usize = 1 << 20;

/// The bytes that each integration has used.
#[derive(Default)]
pub(super) struct MetadataBudget(Mutex<HashMap<Arc<str>, usize>>);

impl MetadataBudget {
    /// Returns either the accepted metadata or the reason it was rejected.
    pub(super) fn accept<'m>(
        &self,
        integration: &Arc<str>,
        metadata: Option<&'m Map<String, Json>>,
    ) -> (Option<&'m Map<String, Json>>, Option<String>) {
        let Some(metadata) = metadata.filter(|metadata| !metadata.is_empty()) else { return (None, None) };

        match self.check(integration, metadata) {
            Ok(()) => (Some(metadata), None),
            Err(reason) => (None, Some(format!("omitting metadata from the report: {reason}"))),
        }
    }

    fn check(&self, integration: &Arc<str>, metadata: &Map<String, Json>) -> Result<(), String> {
        if let Some(key) = metadata.keys().find(|key| !is_valid_key(key)) {
            let key: String = key.chars().take(MAX_KEY_BYTES).collect();
            return Err(format!(
                "invalid key {key:?}: expected 1 to {MAX_KEY_BYTES} characters from a-z, 0-9, \"_\", \".\" and \"-\""
            ));
        }

        // The metadata object itself counts as the first level.
        if metadata.values().any(|value| exceeds_depth(value, MAX_DEPTH - 1)) {
            return Err(format!("values are nested more than {MAX_DEPTH} levels deep"));
        }

        let size = serde_json::to_string(metadata).map_or(usize::MAX, |text| text.len());
        if size > MAX_RESULT_BYTES {
            return Err(format!(
                "the metadata size ({size} bytes) exceeds the limit of {MAX_RESULT_BYTES} bytes per result"
            ));
        }

        // Each integration has its own budget for the run. Rejected metadata does not count against it.
        let mut totals = self.0.lock();
        let total = totals.entry(Arc::clone(integration)).or_default();
        if *total + size > MAX_TOTAL_BYTES {
            return Err(format!("the total metadata size would exceed the limit of {MAX_TOTAL_BYTES} bytes per run"));
        }

        *total += size;
        Ok(())
    }
}

fn is_valid_key(key: &str) -> bool {
    (1..=MAX_KEY_BYTES).contains(&key.len())
        && key.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'.' | b'-'))
}

/// Returns `true` if `value` nests deeper than `levels`. Recursion is safe, since the JSON parser limits the depth.
fn exceeds_depth(value: &Json, levels: usize) -> bool {
    let Some(remaining) = levels.checked_sub(1) else {
        return value.is_array() || value.is_object();
    };

    match value {
        Json::Array(items) => items.iter().any(|item| exceeds_depth(item, remaining)),
        Json::Object(fields) => fields.values().any(|field| exceeds_depth(field, remaining)),
        _ => false,
    }
}
