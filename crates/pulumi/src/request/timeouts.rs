//! Merges `customTimeouts` into the unset fields of a resource's `timeouts`.
//!
//! Otherwise a provider's default timeout can expire long before the user's. The merged value applies to one plan and
//! its apply. It is excluded from previews and state, where the next plan would treat it as a change.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{AttributeType, Block, Nesting};

/// The conventional name of the block or attribute.
const TIMEOUTS: &str = "timeouts";

/// The fallback field for operations without their own timeout.
const DEFAULT_FIELD: &str = "default";

/// The key under which SDKv2 stores timeouts in private data.
const SDK_TIMEOUTS_KEY: &str = "e2bfb730-ecaa-11e6-8f88-34363bc7c4c0";

/// The `customTimeouts` value of one operation.
pub(crate) struct CustomTimeout {
    /// The operation name, such as `create`.
    pub(crate) verb: &'static str,
    pub(crate) limit: Option<Duration>,
}

impl CustomTimeout {
    /// Adds this operation's timeout to private data. SDKv2 reads a deletion's timeout from there, not from the state.
    pub(super) fn add_to_private_data(&self, private: &Bytes) -> Bytes {
        if let Some(limit) = self.limit
            && let Ok(nanoseconds) = i64::try_from(limit.as_nanos())
            && let Ok(mut json) = serde_json::from_slice::<serde_json::Value>(private)
            && let Some(serde_json::Value::Object(timeouts)) = json.get_mut(SDK_TIMEOUTS_KEY)
        {
            timeouts.insert(self.verb.to_owned(), nanoseconds.into());
            return json.to_string().into();
        }

        private.clone()
    }

    /// Adds this operation's timeout to a configuration or state. Returns `None` if there is nothing to add.
    pub(crate) fn add_to(&self, block: &Block, value: &Value) -> Option<Value> {
        let limit = self.limit?;
        if value.is_null() {
            return None;
        }

        // The schema must declare a timeout for this operation, or else a default timeout.
        let Type::Object(object) = timeouts_type(block)? else { return None };
        let fields = &object.attributes;
        let name = [self.verb, DEFAULT_FIELD].into_iter().find(|name| fields.get(*name) == Some(&Type::String))?;

        // Never override a timeout that the program sets, or that an unknown block may set.
        let timeouts = match value.attribute(TIMEOUTS).filter(|timeouts| !timeouts.is_null()) {
            Some(timeouts) if !timeouts.is_known() => return None,
            Some(timeouts) => timeouts.clone(),
            None => Value::object(fields.iter().map(|(name, ty)| (Arc::clone(name), Value::null(ty.clone())))),
        };
        if timeouts.attribute(name).is_some_and(|timeout| !timeout.is_null()) {
            return None;
        }

        let timeouts = timeouts.with_attribute(name, Value::string(format_go_duration(limit)));
        Some(value.clone().with_attribute(TIMEOUTS, timeouts))
    }
}

/// Returns the program's original `timeouts` if a value was merged into it.
pub(super) fn original_timeouts(is_merged: bool, value: &Value) -> Option<Value> {
    if is_merged { value.attribute(TIMEOUTS).cloned() } else { None }
}

/// Restores the program's original `timeouts` in a state.
pub(super) fn restore_timeouts(value: Value, original: Option<&Value>) -> Value {
    match original {
        Some(original) if value.attribute(TIMEOUTS).is_some() => value.with_attribute(TIMEOUTS, original.clone()),
        _ => value,
    }
}

/// Returns the type of `timeouts`, if it is a single block or an object attribute.
fn timeouts_type(block: &Block) -> Option<Type> {
    if let Some(nested) = block.nested_block(TIMEOUTS) {
        if nested.nesting != Nesting::Single {
            return None;
        }
        return Some(nested.block.implied_type());
    }

    let attribute = block.attribute(TIMEOUTS)?;
    if !attribute.optional && !attribute.required {
        return None;
    }

    match &attribute.ty {
        AttributeType::Nested(nested) if nested.nesting == Nesting::Single => Some(attribute.implied_type()),
        AttributeType::Plain(ty @ Type::Object(_)) => Some(ty.without_optional()),
        _ => None,
    }
}

/// Formats a duration for Go's `time.ParseDuration`.
fn format_go_duration(limit: Duration) -> String {
    let milliseconds = limit.as_millis().max(1);
    if milliseconds.is_multiple_of(1000) { format!("{}s", milliseconds / 1000) } else { format!("{milliseconds}ms") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_go_durations() {
        assert_eq!(format_go_duration(Duration::from_secs(5400)), "5400s");
        assert_eq!(format_go_duration(Duration::from_millis(1500)), "1500ms");
        assert_eq!(format_go_duration(Duration::from_micros(10)), "1ms");
    }
}
