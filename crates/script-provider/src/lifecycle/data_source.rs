//! Reads a data source.

use denobridge_core::Diagnostic;
use denobridge_core::cty::Value;
use denobridge_core::provider::Deferred;
use denobridge_framework::Context;
use denobridge_framework::erased::ReadResult;

use super::object::props_json;
use super::unknown_settings;
use crate::client::protocol::ReadDataRequest;
use crate::client::{Scope, Script};

/// Returns `config` with the script's `result` and `sensitive_result`.
pub(crate) async fn read(context: &Context, script: &Script, config: Value) -> Result<ReadResult, Diagnostic> {
    if script.depends_on_unknown_settings(context).await {
        // Terraform rejects unknown values in the result of a data source.
        if !context.client_capabilities().deferral_allowed {
            return Err(unknown_settings::data_source_error());
        }
        return Ok(ReadResult { deferred: Some(Deferred::ProviderConfigUnknown), ..ReadResult::default() });
    }

    let request = ReadDataRequest { props: props_json(&config) };
    let call = script.call(context, &request, Scope::of(&config));

    let (response, diagnostics) = call.request().await?;
    if diagnostics.has_errors() {
        return Ok(ReadResult::failed(diagnostics));
    }

    let state = call.merge_results(&response, config)?;
    Ok(ReadResult { state: Some(state), deferred: None, diagnostics })
}
