//! The state store.

use std::collections::BTreeMap;

use async_trait::async_trait;
use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::ErasedStateStore;
use parking_lot::Mutex;

use super::component_schema;
use super::components::{get_behavior, run_behavior};

/// Stores states in memory and applies the configured `does` to each request.
#[derive(Default)]
pub(super) struct MemoryStateStore {
    config: Mutex<Option<Value>>,
    states: Mutex<BTreeMap<String, Bytes>>,
}

impl MemoryStateStore {
    fn run_behavior(&self, context: &Context) -> Diagnostics {
        let config = self.config.lock().clone();
        let Some(config) = config else { return Diagnostic::error("not configured", "").into() };
        let word = get_behavior(&config).trim_start_matches("later ").to_owned();
        run_behavior(context, &config.with_attribute("does", Value::string(word)))
    }

    fn check_behavior<T>(&self, context: &Context, result: T) -> Result<T, Diagnostics> {
        let diagnostics = self.run_behavior(context);
        if diagnostics.has_errors() { Err(diagnostics) } else { Ok(result) }
    }
}

#[async_trait]
impl ErasedStateStore for MemoryStateStore {
    fn schema(&self) -> Schema {
        component_schema(Vec::new())
    }

    async fn validate(&self, _: &Context, config: &Value) -> Diagnostics {
        if get_behavior(config) == "panic in validation" {
            panic!("deliberate")
        }
        Diagnostics::new()
    }

    async fn configure(&self, context: &Context, config: Value) -> Diagnostics {
        *self.config.lock() = Some(config.clone());
        run_behavior(context, &config)
    }

    async fn read(&self, context: &Context, state_id: &str) -> Result<Option<Bytes>, Diagnostics> {
        let state = self.states.lock().get(state_id).cloned();
        self.check_behavior(context, state)
    }

    async fn write(&self, context: &Context, state_id: &str, state: Bytes) -> Diagnostics {
        self.states.lock().insert(state_id.to_owned(), state);
        self.run_behavior(context)
    }

    async fn lock(&self, context: &Context, state_id: &str, operation: &str) -> Result<String, Diagnostics> {
        self.check_behavior(context, format!("{state_id} for {operation}"))
    }

    async fn unlock(&self, context: &Context, _: &str, _: &str) -> Diagnostics {
        self.run_behavior(context)
    }

    async fn list(&self, context: &Context) -> Result<Vec<String>, Diagnostics> {
        let names = self.states.lock().keys().cloned().collect();
        self.check_behavior(context, names)
    }

    async fn delete(&self, context: &Context, state_id: &str) -> Diagnostics {
        self.states.lock().remove(state_id);
        self.run_behavior(context)
    }
}
