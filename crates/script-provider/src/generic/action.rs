//! `denobridge_action`: runs a script operation that stores no state.

use async_trait::async_trait;
use denobridge_core::Diagnostics;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedAction, Progress};

use super::{schema, script};
use crate::client::ScriptMethod;
use crate::lifecycle::action;

/// The generic action.
pub(crate) struct ScriptAction;

#[async_trait]
impl ErasedAction for ScriptAction {
    fn schema(&self) -> Schema {
        schema::action()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        script::validate(context, config)
    }

    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics {
        match script::of_object(context, ScriptMethod::Invoke, &config) {
            Ok(script) => action::invoke(context, &script, &config, progress).await.unwrap_or_else(Into::into),
            Err(error) => error.into(),
        }
    }
}
