//! Handles the `GenerateResourceConfig` RPC.

use denobridge_core::provider::{GenerateResourceConfigRequest, GenerateResourceConfigResponse};
use denobridge_core::{Call, Diagnostics};

use super::{Server, decode, finalize_state};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;

pub(in crate::server) async fn generate(
    server: &Server,
    call: &Call,
    request: GenerateResourceConfigRequest,
) -> GenerateResourceConfigResponse {
    match try_generate(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => GenerateResourceConfigResponse { diagnostics, ..Default::default() },
    }
}

async fn try_generate(
    server: &Server,
    call: &Call,
    request: GenerateResourceConfigRequest,
) -> Result<GenerateResourceConfigResponse, Diagnostics> {
    let type_name = &request.type_name;
    let entry = server.resource(type_name)?;
    let state = decode(entry, &request.state, "state", type_name)?;

    let operation = HandlerLabel { verb: "generate configuration for", component: type_name };
    let secrets = Secrets::of(&entry.schema.block, &state);
    let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());

    let handler = |call| async { entry.resource.generate_config(&context(call), state).await };
    let outcome = server
        .run_handler(call, operation, &secrets, handler)
        .await
        .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;

    let mut diagnostics = outcome.diagnostics;
    let config = outcome.state.map(|config| finalize_state(entry, operation, &config, &mut diagnostics));
    if config.is_none() && !diagnostics.has_errors() {
        diagnostics.push(operation.internal_error("The provider returned neither a configuration nor an error."));
    }

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    Ok(GenerateResourceConfigResponse { config: config.unwrap_or_default(), diagnostics })
}
