//! `denobridge_datasource`: reads data with a script.

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedDataSource, ReadResult};
use serde_json::json;

use super::schema;
use crate::client::call::{ScriptCall, props_json};
use crate::client::diagnostics::ScriptMethod;
use crate::lifecycle::unknown_settings;

/// The generic data source.
pub(crate) struct ScriptDataSource;

#[async_trait]
impl ErasedDataSource for ScriptDataSource {
    fn schema(&self) -> Schema {
        schema::data_source()
    }

    async fn validate(&self, context: &Context, config: &Value) -> Diagnostics {
        crate::client::call::validate(context, config)
    }

    async fn read(&self, context: &Context, config: Value) -> ReadResult {
        read(context, config).await.unwrap_or_else(ReadResult::failed)
    }
}

async fn read(context: &Context, config: Value) -> Result<ReadResult, Diagnostic> {
    let call = ScriptCall::new(context, ScriptMethod::ReadData, &config, &[])?;
    if call.depends_on_unknown_settings().await {
        // Terraform rejects unknown values in the result of a data source.
        if !context.client_capabilities().deferral_allowed {
            return Err(unknown_settings::data_source_error());
        }
        return Ok(ReadResult { deferred: Some(Deferred::ProviderConfigUnknown), ..ReadResult::default() });
    }

    let (response, diagnostics) = call.request(&json!({ "props": props_json(&config) })).await?;
    if diagnostics.has_errors() {
        return Ok(ReadResult::failed(diagnostics));
    }

    let state = call.merge_results(&response, config)?;
    Ok(ReadResult { state: Some(state), deferred: None, diagnostics })
}
