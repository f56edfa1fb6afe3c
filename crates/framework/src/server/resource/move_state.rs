//! MoveResourceState: converts state from another resource type.

use denobridge_core::provider::{MoveResourceStateRequest, MoveResourceStateResponse};
use denobridge_core::{Call, Diagnostic, Diagnostics};

use super::upgrade::parse_json;
use super::{Server, finalize_state, identity};
use crate::erased::Move;
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::private::PrivateData;

pub(in crate::server) async fn move_state(
    server: &Server,
    call: &Call,
    request: MoveResourceStateRequest,
) -> MoveResourceStateResponse {
    match try_move(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => MoveResourceStateResponse { diagnostics, ..Default::default() },
    }
}

async fn try_move(
    server: &Server,
    call: &Call,
    request: MoveResourceStateRequest,
) -> Result<MoveResourceStateResponse, Diagnostics> {
    let type_name = &request.target_type_name;
    let entry = server.resource(type_name)?;

    let source = &request.source_type_name;
    let address = &request.source_provider_address;
    let version = request.source_schema_version;
    let is_listed = entry.move_sources.iter().any(|supported| supported.matches(source, address, version));
    if !is_listed && !entry.resource.accepts_move_from(source) {
        let detail = format!(
            "Resource type {type_name} does not support moves from {source} (schema version {version}, provider \
             {address})."
        );
        return Err(Diagnostic::error("Unable to move resource state", detail).into());
    }

    let state = parse_json(&request.source_state, &format!("the stored state of {source}"))?;
    let identity = if request.source_identity.json.is_empty() {
        None
    } else {
        Some(parse_json(&request.source_identity, &format!("the stored identity of {source}"))?)
    };

    // The source's schema is not available, so use the target's schema to find the secrets to redact.
    let mut secrets = Secrets::default();
    secrets.add_stored(&entry.schema.block, &state);

    let mut private = PrivateData::default();
    let operation = HandlerLabel { verb: "move", component: type_name };
    let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
    let outcome = {
        let request = Move {
            provider_address: address,
            type_name: source,
            schema_version: version,
            state,
            identity,
            source_private: request.source_private.clone(),
            private: &mut private,
        };
        let handler = |call| async { entry.resource.take_over(&context(call), request).await };
        server.run_handler(call, operation, &secrets, handler).await
    };
    let outcome = outcome.map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;

    let mut diagnostics = outcome.diagnostics;
    let mut target_state = Default::default();
    let mut target_identity = None;
    match outcome.state.filter(|state| !state.is_null()) {
        // A failed move returns no state, even if the handler produced one.
        _ if diagnostics.has_errors() => {}
        Some(state) => {
            secrets.add(&entry.schema.block, &state);
            target_state = finalize_state(entry, operation, &state, &mut diagnostics);

            // The source's identity follows the source's schema, so the new identity need not match it.
            let context = context(call.clone());
            match identity::derive_identity(entry, operation, &context, &state) {
                Ok(identity) => target_identity = identity,
                Err(errors) => diagnostics.extend(errors),
            }
        }
        None => diagnostics.push(operation.internal_error("The provider returned neither an object nor an error.")),
    }

    Ok(MoveResourceStateResponse {
        target_state,
        diagnostics: server.finalize_diagnostics(operation, &secrets, diagnostics),
        target_private: private.encode(),
        target_identity: target_identity.map(Into::into),
    })
}
