//! Ephemeral resource RPCs.

use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::planning::{mark_sensitive, rules};
use denobridge_core::provider::*;
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue, Severity};

use super::{Server, check_deferral_allowed, decode, presence};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::plan::normalize_to_request;
use crate::private::PrivateData;

const KIND: &str = "ephemeral resource";

pub(super) async fn validate(
    server: &Server,
    call: &Call,
    request: ValidateEphemeralResourceConfigRequest,
) -> ValidateEphemeralResourceConfigResponse {
    let type_name = &request.type_name;
    let diagnostics = async {
        let entry = server.find_component(|catalog| &catalog.ephemeral_resources, KIND, type_name)?;
        let config = decode(&request.config, &entry.ty, "configuration", type_name)?;

        let schema = (&entry.schema.block, &entry.rules);
        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async { entry.component.validate(&context(call), &config).await };
        Ok::<_, Diagnostic>(server.validate_config(call, type_name, schema, &config, handler).await)
    };

    ValidateEphemeralResourceConfigResponse { diagnostics: diagnostics.await.unwrap_or_else(Into::into) }
}

pub(super) async fn open(
    server: &Server,
    call: &Call,
    request: OpenEphemeralResourceRequest,
) -> OpenEphemeralResourceResponse {
    match try_open(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => OpenEphemeralResourceResponse { diagnostics, ..Default::default() },
    }
}

async fn try_open(
    server: &Server,
    call: &Call,
    request: OpenEphemeralResourceRequest,
) -> Result<OpenEphemeralResourceResponse, Diagnostics> {
    let type_name = &request.type_name;
    let client = request.client_capabilities;
    let entry = server.find_component(|catalog| &catalog.ephemeral_resources, KIND, type_name)?;
    let block = &entry.schema.block;
    let config = entry.decode_config(&request.config, type_name)?;

    // A deferred provider may lack settings, so defer before checking that it is configured.
    if let Some(deferred) = server.deferral_reason(client) {
        let result = DynamicValue::from(Value::unknown(entry.ty.clone()));
        return Ok(OpenEphemeralResourceResponse { result, deferred: Some(deferred), ..Default::default() });
    }
    server.ensure_configured(type_name, entry.capability.as_ref())?;

    let operation = HandlerLabel { verb: "open", component: type_name };
    let mut secrets = Secrets::of(block, &config);
    let context = |call| {
        server.context(call, type_name).with_client_capabilities(client).with_capability(entry.capability.clone())
    };

    let mut private = PrivateData::default();
    let opened = server
        .run_handler(call, operation, &secrets, |call| async {
            entry.component.open(&context(call), config.clone(), &mut private).await
        })
        .await
        .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;

    let mut diagnostics = opened.diagnostics;
    diagnostics.extend(check_deferral_allowed(operation, client, opened.deferred));

    let result = match opened.result {
        Some(result) => {
            secrets.add(block, &result);

            // The result must preserve configured values, so restore those that are only semantically equal.
            let result = normalize_to_request(&entry.rules, &result, &config);
            if !diagnostics.has_errors() {
                // Validate against the configuration without defaults, since the result may omit them.
                let config = decode(&request.config, &entry.ty, "configuration", type_name)?;
                let violations = rules::ephemeral_result(block, &config, &result);
                diagnostics.extend(violations.into_iter().map(|violation| operation.violation_error(violation)));
                diagnostics.extend(presence::check(&entry.rules, &result, operation, Severity::Warning));
            }
            mark_sensitive(block, &result)
        }
        // The result of a deferred open stays unknown until a later run.
        None if opened.deferred.is_some() => Value::unknown(entry.ty.clone()),
        None => {
            if !diagnostics.has_errors() {
                diagnostics.push(operation.internal_error("The provider returned neither a result nor an error."));
            }
            Value::null(entry.ty.clone())
        }
    };

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    // Omit an invalid result, because the host might fail to decode it.
    let result = if diagnostics.has_errors() { DynamicValue::Absent } else { result.into() };
    Ok(OpenEphemeralResourceResponse {
        diagnostics,
        renew_at: opened.renew_at,
        result,
        private: private.encode(),
        deferred: opened.deferred,
    })
}

pub(super) async fn renew(
    server: &Server,
    call: &Call,
    request: RenewEphemeralResourceRequest,
) -> RenewEphemeralResourceResponse {
    // Always return the private state, because closing requires it.
    let private = request.private.clone();
    match try_renew(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => RenewEphemeralResourceResponse { diagnostics, renew_at: None, private },
    }
}

async fn try_renew(
    server: &Server,
    call: &Call,
    request: RenewEphemeralResourceRequest,
) -> Result<RenewEphemeralResourceResponse, Diagnostics> {
    let type_name = &request.type_name;
    let entry = server.find_component(|catalog| &catalog.ephemeral_resources, KIND, type_name)?;
    let mut private = decode_private(&request.private, type_name)?;

    let operation = HandlerLabel { verb: "renew", component: type_name };
    let secrets = Secrets::default();
    let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());

    let renewed = server
        .run_handler(call, operation, &secrets, |call| async {
            entry.component.renew(&context(call), &mut private).await
        })
        .await
        .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;

    let diagnostics = server.finalize_diagnostics(operation, &secrets, renewed.diagnostics);
    let private: Bytes = private.encode();
    Ok(RenewEphemeralResourceResponse { diagnostics, renew_at: renewed.renew_at, private })
}

pub(super) async fn close(
    server: &Server,
    call: &Call,
    request: CloseEphemeralResourceRequest,
) -> CloseEphemeralResourceResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "close", component: type_name };
    let secrets = Secrets::default();

    let closed = async {
        let entry = server.find_component(|catalog| &catalog.ephemeral_resources, KIND, type_name)?;
        let private = decode_private(&request.private, type_name)?;

        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async { entry.component.close(&context(call), &private).await };
        server.run_handler(call, operation, &secrets, handler).await
    };

    let diagnostics = closed.await.unwrap_or_else(Into::into);
    CloseEphemeralResourceResponse { diagnostics: server.finalize_diagnostics(operation, &secrets, diagnostics) }
}

fn decode_private(bytes: &Bytes, type_name: &str) -> Result<PrivateData, Diagnostic> {
    PrivateData::decode(bytes).map_err(|error| {
        Diagnostic::error(format!("Failed to read the private state of {type_name}"), format!("{error}."))
    })
}
