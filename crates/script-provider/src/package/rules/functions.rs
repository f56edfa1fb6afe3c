//! Batches and caches calls to the default and equality functions of a schema.
//!
//! A rule that needs a result records the call and continues without it. The caller sends the recorded calls to the script
//! and applies the rule again, until none is missing.

use std::cell::RefCell;
use std::collections::BTreeMap;

use denobridge_core::cty::{Path, Value};
use serde_json::json;

use crate::client::protocol::CallRequest;
use crate::client::values;

/// The results of completed function calls, and the calls that are still pending.
#[derive(Default)]
pub(in crate::package) struct FunctionCache {
    results: BTreeMap<String, Value>,
    missing: RefCell<BTreeMap<String, CallRequest>>,
}

impl FunctionCache {
    /// Returns `true` if an equality function accepts two values.
    pub(super) fn is_equal(&self, name: &str, left: &Value, right: &Value) -> bool {
        let call =
            CallRequest { function: name.to_owned(), arguments: vec![values::to_json(left), values::to_json(right)] };
        self.get_or_enqueue(json!(call).to_string(), call).and_then(Value::as_bool) == Some(true)
    }

    /// Returns the result of a default function, if available. The function is called separately for each position.
    pub(super) fn generate_default(&self, name: &str, position: &Path) -> Option<&Value> {
        self.get_or_enqueue(position.to_string(), CallRequest { function: name.to_owned(), arguments: Vec::new() })
    }

    fn get_or_enqueue(&self, key: String, call: CallRequest) -> Option<&Value> {
        let result = self.results.get(&key);
        if result.is_none() {
            self.missing.borrow_mut().insert(key, call);
        }
        result
    }

    /// Returns the calls whose results are missing.
    pub(crate) fn pending_calls(&self) -> Vec<CallRequest> {
        self.missing.borrow().values().cloned().collect()
    }

    /// Stores the results of the [missing](Self::missing) calls, in the same order.
    pub(crate) fn store_results(&mut self, results: &[Value]) {
        let keys = self.missing.take().into_keys();
        self.results.extend(keys.zip(results.iter().cloned()));
    }
}
