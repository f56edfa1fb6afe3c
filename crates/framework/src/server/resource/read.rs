//! Handles the `ReadResource` RPC.

use denobridge_core::cty::Value;
use denobridge_core::provider::{ReadResourceRequest, ReadResourceResponse};
use denobridge_core::{Call, Diagnostics, DynamicValue};

use super::identity_change::FixedIdentity;
use super::{Server, decode, decode_private, finalize_state, identity};
use crate::erased::Read;
use crate::instances::{Instance, Phase};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::plan::normalize_to_request;
use crate::private::IMPORTED_KEY;
use crate::server::timeouts;

pub(in crate::server) async fn read(
    server: &Server,
    call: &Call,
    request: ReadResourceRequest,
) -> ReadResourceResponse {
    // Always return the private state and identity, because the host erases them otherwise.
    let new_state = request.current_state.clone();
    let private = request.private.clone();
    let new_identity = request.current_identity.clone();

    match try_read(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => {
            ReadResourceResponse { new_state, private, new_identity, diagnostics, ..Default::default() }
        }
    }
}

async fn try_read(
    server: &Server,
    call: &Call,
    request: ReadResourceRequest,
) -> Result<ReadResourceResponse, Diagnostics> {
    let type_name = &request.type_name;
    let client = request.client_capabilities;
    let entry = server.resource(type_name)?;

    let current = decode(entry, &request.current_state, "state", type_name)?;
    let mut private = decode_private(&request.private);
    let current_identity = identity::decode_identity(entry, request.current_identity.as_ref(), type_name)?;

    let unchanged = |deferred| ReadResourceResponse {
        new_state: current.clone().into(),
        private: request.private.clone(),
        new_identity: request.current_identity.clone(),
        deferred,
        ..Default::default()
    };

    // Skip the handler if there is no object to read, or if the provider defers all of its resources.
    if current.is_null() {
        return Ok(unchanged(None));
    }
    if let Some(deferred) = server.deferral_reason(client) {
        return Ok(unchanged(Some(deferred)));
    }

    server.ensure_configured(type_name, entry.capability.as_ref())?;

    let meta = server.decode_provider_meta(&request.provider_meta)?;
    let operation = HandlerLabel { verb: "read", component: type_name };
    let mut secrets = Secrets::of(&entry.schema.block, &current);
    let context = |call| {
        server
            .context(call, type_name)
            .with_client_capabilities(client)
            .with_provider_meta(meta.clone())
            .with_identity(current_identity.clone())
            .with_capability(entry.capability.clone())
    };

    // Operations on the same object run one at a time.
    let instance = Instance::of(type_name, current_identity.as_ref(), &current);
    let _guard = server.0.locks.acquire(instance.as_ref()).await;

    // The resource can also defer just this read.
    if client.deferral_allowed {
        let defer = |call| async { entry.resource.defer(&context(call), Some(&current)).await };
        let deferred = server
            .run_handler(call, operation, &secrets, defer)
            .await
            .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;
        if deferred.is_some() {
            return Ok(unchanged(deferred));
        }
    }

    let is_first_read = private.contains(IMPORTED_KEY);
    private.remove(IMPORTED_KEY);

    let read = Read { state: current.clone(), private: &mut private };
    let handler = |call| async { entry.resource.read(&context(call), read).await };
    let timeout = timeouts::operation_timeout(&entry.rules.fields, &current, "read");
    let outcome = match server.run_with_timeout(timeout, call, operation, &secrets, handler).await {
        Ok(outcome) => outcome,
        Err(error) => {
            let diagnostics = server.finalize_diagnostics(operation, &secrets, error.into());
            server.0.lifecycle.finish(call, type_name, instance.as_ref(), "read", Phase::Created, &diagnostics);
            return Err(diagnostics);
        }
    };

    let mut diagnostics = outcome.diagnostics;
    let mut new_identity = request.current_identity.clone();
    let mut phase = Phase::Created;
    let new_state = match outcome.state.filter(|state| !state.is_null()) {
        Some(state) => {
            secrets.add(&entry.schema.block, &state);

            // Keep the stored form of semantically equal values, which Terraform would otherwise report as drift.
            let state = normalize_to_request(&entry.rules.fields, &state, &current);

            let context = context(call.clone());
            let derive = |state| identity::derive_identity(entry, operation, &context, state);
            match derive(&state) {
                Ok(Some(identity)) => {
                    // A state from an older host or release has no identity, but its object can drift too.
                    let before = current_identity.clone().or_else(|| derive(&current).unwrap_or_default());
                    let context = context.clone().with_identity(before);

                    if !is_first_read && let Some(fixed) = FixedIdentity::of(entry, operation, &context, &private) {
                        let warning = fixed.record_drift(&identity, &mut private);
                        diagnostics.extend(warning.filter(|_| current_identity.is_some()));
                    }

                    new_identity = Some(identity.into());
                }
                Ok(None) => {}
                Err(errors) => diagnostics.extend(identity::as_warnings(errors, type_name)),
            }

            finalize_state(entry, operation, &state, &mut diagnostics)
        }
        // A failed read does not mean that the object was deleted.
        None if diagnostics.has_errors() => DynamicValue::from(current),
        // The object no longer exists. A null state makes Terraform remove it from the state.
        None => {
            phase = Phase::Deleted;
            DynamicValue::from(Value::null(entry.ty.clone()))
        }
    };

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    server.0.lifecycle.finish(call, type_name, instance.as_ref(), "read", phase, &diagnostics);
    Ok(ReadResourceResponse { new_state, private: private.encode(), diagnostics, deferred: None, new_identity })
}
