//! `denobridge_action`: runs a script operation that stores no state.

use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedAction, Progress};
use serde_json::json;

use super::schema;
use crate::client::call::{ScriptCall, props_json};
use crate::client::diagnostics::ScriptMethod;

/// The generic action.
pub(crate) struct ScriptAction;

#[async_trait]
impl ErasedAction for ScriptAction {
    fn schema(&self) -> Schema {
        schema::action()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        crate::client::call::validate(context, config)
    }

    async fn invoke(&self, context: &Context, config: Value, progress: &Progress) -> Diagnostics {
        invoke(context, config, progress).await.unwrap_or_else(Into::into)
    }
}

async fn invoke(context: &Context, config: Value, progress: &Progress) -> Result<Diagnostics, Diagnostic> {
    let progress = progress.clone();
    // Some scripts add a trailing newline, but hosts add their own.
    let on_progress = Arc::new(move |message: String| progress.report(message.trim_end()));

    let call = ScriptCall::new(context, ScriptMethod::Invoke, &config, &[])?.with_progress(on_progress);
    let (response, mut diagnostics) = call.request(&json!({ "props": props_json(&config) })).await?;
    call.check_done(&response, &mut diagnostics)?;
    Ok(diagnostics)
}
