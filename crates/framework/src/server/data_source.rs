//! Data source RPCs.

use denobridge_core::cty::Value;
use denobridge_core::planning::{mark_sensitive, rules};
use denobridge_core::provider::*;
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue, Severity};

use super::{Server, check_deferral_allowed, decode, presence, timeouts};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::plan::normalize_to_request;

const KIND: &str = "data source";

pub(super) async fn validate(
    server: &Server,
    call: &Call,
    request: ValidateDataResourceConfigRequest,
) -> ValidateDataResourceConfigResponse {
    let type_name = &request.type_name;
    let diagnostics = async {
        let entry = server.find_component(|catalog| &catalog.data_sources, KIND, type_name)?;
        let config = decode(&request.config, &entry.ty, "configuration", type_name)?;

        let schema = (&entry.schema.block, &entry.rules);
        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async { entry.component.validate(&context(call), &config).await };
        Ok::<_, Diagnostic>(server.validate_config(call, type_name, schema, &config, handler).await)
    };

    ValidateDataResourceConfigResponse { diagnostics: diagnostics.await.unwrap_or_else(Into::into) }
}

pub(super) async fn read(server: &Server, call: &Call, request: ReadDataSourceRequest) -> ReadDataSourceResponse {
    match try_read(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => ReadDataSourceResponse { diagnostics, ..Default::default() },
    }
}

async fn try_read(
    server: &Server,
    call: &Call,
    request: ReadDataSourceRequest,
) -> Result<ReadDataSourceResponse, Diagnostics> {
    let type_name = &request.type_name;
    let client = request.client_capabilities;
    let entry = server.find_component(|catalog| &catalog.data_sources, KIND, type_name)?;
    let block = &entry.schema.block;
    let config = entry.decode_config(&request.config, type_name)?;

    // A deferred provider may lack settings, so defer before checking that it is configured.
    if let Some(deferred) = server.deferral_reason(client) {
        let state = DynamicValue::from(Value::unknown(entry.ty.clone()));
        return Ok(ReadDataSourceResponse { state, deferred: Some(deferred), ..Default::default() });
    }
    server.ensure_configured(type_name, entry.capability.as_ref())?;

    let meta = server.decode_provider_meta(&request.provider_meta)?;
    let operation = HandlerLabel { verb: "read", component: type_name };
    let mut secrets = Secrets::of(block, &config);
    let context = |call| {
        server
            .context(call, type_name)
            .with_client_capabilities(client)
            .with_provider_meta(meta)
            .with_capability(entry.capability.clone())
    };

    let timeout = timeouts::operation_timeout(&entry.rules, &config, "read");
    let handler = |call| async { entry.component.read(&context(call), config.clone()).await };
    let outcome = server
        .run_with_timeout(timeout, call, operation, &secrets, handler)
        .await
        .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;

    let mut diagnostics = outcome.diagnostics;
    diagnostics.extend(check_deferral_allowed(operation, client, outcome.deferred));

    let state = match outcome.state {
        Some(state) => {
            secrets.add(block, &state);

            // Keep the configured spelling of semantically equal values.
            let state = normalize_to_request(&entry.rules, &state, &config);

            // A deferred or failed read may be incomplete, so only validate a finished one.
            if outcome.deferred.is_none() && !diagnostics.has_errors() {
                let violations = rules::data_result(block, &state);
                diagnostics.extend(violations.into_iter().map(|violation| operation.violation_error(violation)));
                diagnostics.extend(presence::check(&entry.rules, &state, operation, Severity::Warning));
            }
            mark_sensitive(block, &state)
        }
        // The result of a deferred read stays unknown until a later run.
        None if outcome.deferred.is_some() => Value::unknown(entry.ty.clone()),
        None => {
            if !diagnostics.has_errors() {
                diagnostics.push(operation.internal_error("The provider returned neither a result nor an error."));
            }
            Value::null(entry.ty.clone())
        }
    };

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    // Omit an invalid result, because the host might fail to decode it.
    let state = if diagnostics.has_errors() { DynamicValue::Absent } else { state.into() };
    Ok(ReadDataSourceResponse { state, diagnostics, deferred: outcome.deferred })
}
