//! Handles the `ImportResourceState` RPC.

use denobridge_core::cty::Value;
use denobridge_core::provider::{ImportResourceStateRequest, ImportResourceStateResponse, ImportedResource};
use denobridge_core::{Call, Diagnostic, Diagnostics};

use super::{Server, finalize_state, identity};
use crate::erased::{Import, ImportIdentity, ImportTarget};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::private::{IMPORTED_KEY, PrivateData};

pub(in crate::server) async fn import(
    server: &Server,
    call: &Call,
    request: ImportResourceStateRequest,
) -> ImportResourceStateResponse {
    match try_import(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => ImportResourceStateResponse { diagnostics, ..Default::default() },
    }
}

async fn try_import(
    server: &Server,
    call: &Call,
    request: ImportResourceStateRequest,
) -> Result<ImportResourceStateResponse, Diagnostics> {
    let type_name = &request.type_name;
    let client = request.client_capabilities;
    let entry = server.resource(type_name)?;

    // The ID takes precedence if the request has both an ID and an identity.
    let by_identity = request.identity.is_some() && request.id.is_empty();
    if by_identity && entry.identity.is_none() {
        let detail = format!("Resource type {type_name} has no identity schema. Import by ID instead.");
        return Err(Diagnostic::error("Import by identity is not supported", detail).into());
    }
    let requested_identity = identity::decode_identity(entry, request.identity.as_ref(), type_name)?;

    let operation = HandlerLabel { verb: "import", component: type_name };
    let context = |call| {
        server
            .context(call, type_name)
            .with_client_capabilities(client)
            .with_identity(requested_identity.clone())
            .with_capability(entry.capability.clone())
    };
    let finalize = |panic: Diagnostic| server.finalize_diagnostics(operation, &Secrets::default(), panic.into());

    // The whole provider may be deferred. Otherwise, the resource can defer this import.
    let mut deferred = server.deferral_reason(client);
    if deferred.is_none() && client.deferral_allowed {
        let defer = |call| async { entry.resource.defer(&context(call), None).await };
        deferred = server.run_handler(call, operation, &Secrets::default(), defer).await.map_err(finalize)?;
    }
    if deferred.is_some() {
        // A deferred import returns a placeholder object whose state is unknown.
        let unknown = ImportedResource {
            type_name: request.type_name.clone(),
            state: Value::unknown(entry.ty.clone()).into(),
            identity: request.identity.clone(),
            ..ImportedResource::default()
        };
        return Ok(ImportResourceStateResponse { imported_resources: vec![unknown], deferred, ..Default::default() });
    }

    server.ensure_configured(type_name, entry.capability.as_ref())?;

    let mut private = PrivateData::default();
    let outcome = match &requested_identity {
        Some(identity) if by_identity => {
            let identity = check_required_attributes(entry, identity, type_name)?;
            let import = ImportIdentity { identity, private: &mut private };
            let handler = |call| async { entry.resource.import_by_identity(&context(call), import).await };
            server.run_handler(call, operation, &Secrets::default(), handler).await
        }
        _ => {
            let import = Import { target: ImportTarget::Id(&request.id), private: &mut private };
            let handler = |call| async { entry.resource.import(&context(call), import).await };
            server.run_handler(call, operation, &Secrets::default(), handler).await
        }
    };
    let outcome = outcome.map_err(finalize)?;

    let mut diagnostics = outcome.diagnostics;
    let mut secrets = Secrets::default();
    let imported_resources = match outcome.state.filter(|state| !state.is_null()) {
        // A failed import must not add an object to state, even if the handler returned one.
        _ if diagnostics.has_errors() => Vec::new(),
        Some(state) => {
            secrets.add(&entry.schema.block, &state);

            // Ignore errors in the identity: after an import by ID, it may be incomplete until the following read.
            let context = context(call.clone());
            let mut identity = identity::derive_identity(entry, operation, &context, &state).unwrap_or_default();

            // If the imported state yields no complete identity, use the one that the user requested.
            if by_identity && identity.as_ref().is_none_or(|identity| identity.children().any(Value::is_null)) {
                identity = requested_identity;
            }

            if identity.is_some() {
                private.set_flag(IMPORTED_KEY);
            }

            vec![ImportedResource {
                type_name: request.type_name.clone(),
                state: finalize_state(entry, operation, &state, &mut diagnostics),
                private: private.encode(),
                identity: identity.map(Into::into),
            }]
        }
        None => {
            diagnostics.push(operation.internal_error("The provider returned neither an object nor an error."));
            Vec::new()
        }
    };

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    Ok(ImportResourceStateResponse { imported_resources, diagnostics, deferred: None })
}

/// Checks that the identity has all attributes that are required for import.
fn check_required_attributes(
    entry: &super::ResourceEntry,
    identity: &Value,
    type_name: &str,
) -> Result<Value, Diagnostics> {
    let Some(identity_entry) = &entry.identity else { return Ok(identity.clone()) };

    let mut missing = Diagnostics::new();
    for attribute in &identity_entry.schema.attributes {
        if attribute.required_for_import && identity.attribute(&attribute.name).is_none_or(Value::is_null) {
            let detail = format!("Importing {type_name} by identity requires the attribute \"{}\".", attribute.name);
            missing.push(Diagnostic::error("Missing identity attribute", detail));
        }
    }

    if missing.is_empty() { Ok(identity.clone()) } else { Err(missing) }
}
