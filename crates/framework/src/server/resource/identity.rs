//! Identity validation and UpgradeResourceIdentity.

use denobridge_core::cty::{Value, json};
use denobridge_core::planning::rules;
use denobridge_core::provider::{UpgradeResourceIdentityRequest, UpgradeResourceIdentityResponse};
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};

use super::{ResourceEntry, Server};
use crate::context::Context;
use crate::erased::UpgradeIdentity;
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::panics;
use crate::server::catalog::IdentityEntry;

/// Decodes the request's identity, if it is declared and set.
pub(super) fn decode_identity(
    entry: &ResourceEntry,
    identity: Option<&DynamicValue>,
    type_name: &str,
) -> Result<Option<Value>, Diagnostic> {
    let Some(schema) = &entry.identity else { return Ok(None) };
    let Some(identity) = identity else { return Ok(None) };

    let identity = crate::server::decode(identity, &schema.ty, "identity", type_name)?;
    Ok(if identity.is_null() { None } else { Some(identity) })
}

/// Derives and validates the identity of a state. Like the Go framework, omits a partly unknown identity, because
/// OpenTofu cannot store it.
pub(super) fn derive_identity(
    entry: &ResourceEntry,
    operation: HandlerLabel<'_>,
    context: &Context,
    state: &Value,
) -> Result<Option<Value>, Diagnostics> {
    let Some(schema) = &entry.identity else { return Ok(None) };
    if state.is_null() {
        return Ok(None);
    }

    let derived = panics::catch(|| entry.resource.identity(context, state));
    let derived = derived.map_err(|panic| operation.internal_error(panic))?;
    let identity = derived.unwrap_or_else(|| from_state(schema, state));

    // An object that is being taken over has no identity yet.
    if identity.is_null() {
        return Ok(None);
    }

    let violations = rules::identity_result(&schema.schema, &identity, !state.is_wholly_known());
    if !violations.is_empty() {
        return Err(violations.into_iter().map(|violation| operation.violation_error(violation)).collect());
    }

    Ok(Some(identity).filter(Value::is_wholly_known))
}

/// Whether an identity has a value, and every attribute that an import requires.
pub(super) fn is_complete(entry: &ResourceEntry, identity: &Value) -> bool {
    let Some(declared) = &entry.identity else { return false };

    let mut required = declared.schema.attributes.iter().filter(|attribute| attribute.required_for_import);
    let lacks_required = required.any(|attribute| identity.attribute(&attribute.name).is_none_or(Value::is_null));

    !lacks_required && !identity.children().all(Value::is_null)
}

/// Turns the errors about an identity into warnings, so that they block neither a refresh nor a destroy.
pub(super) fn as_warnings(diagnostics: Diagnostics, type_name: &str) -> Diagnostics {
    let summary = format!("Failed to determine the identity of {type_name}");
    diagnostics.into_iter().map(|error| Diagnostic::warning(&summary, error.to_string())).collect()
}

/// Copies the state attributes that have the same names as the identity attributes.
fn from_state(identity: &IdentityEntry, state: &Value) -> Value {
    let attributes = identity.schema.attributes.iter().map(|attribute| {
        let value = state.attribute(&attribute.name).cloned().unwrap_or_else(|| Value::null(attribute.ty.clone()));
        (attribute.name.clone(), value.without_marks_deep())
    });
    Value::object(attributes)
}

pub(in crate::server) async fn upgrade(
    server: &Server,
    call: &Call,
    request: UpgradeResourceIdentityRequest,
) -> UpgradeResourceIdentityResponse {
    let type_name = &request.type_name;
    let operation = HandlerLabel { verb: "upgrade the identity of", component: type_name };

    let errors = match try_upgrade(server, call, operation, &request).await {
        Ok(identity) => {
            return UpgradeResourceIdentityResponse { upgraded_identity: identity.into(), ..Default::default() };
        }
        Err(errors) => server.finalize_diagnostics(operation, &Secrets::default(), errors),
    };

    let current = server.resource(type_name).ok().and_then(|entry| entry.identity.as_ref());
    match current {
        // The next read derives the identity from the state.
        Some(current) if request.version < current.schema.version => UpgradeResourceIdentityResponse {
            upgraded_identity: Value::null(current.ty.clone()).into(),
            diagnostics: as_warnings(errors, type_name),
        },
        _ => UpgradeResourceIdentityResponse { diagnostics: errors, ..Default::default() },
    }
}

async fn try_upgrade(
    server: &Server,
    call: &Call,
    operation: HandlerLabel<'_>,
    request: &UpgradeResourceIdentityRequest,
) -> Result<Value, Diagnostics> {
    let type_name = &request.type_name;
    let entry = server.resource(type_name)?;
    let Some(schema) = &entry.identity else {
        let detail = format!("Resource type {type_name} has no identity schema.");
        return Err(Diagnostic::error("Resource identity is not supported", detail).into());
    };

    let stored = super::upgrade::parse_json(&request.raw_identity, &format!("the stored identity of {type_name}"))?;

    let current = schema.schema.version;
    if request.version > current {
        let detail = format!(
            "The identity of {type_name} has schema version {}, but this provider only supports versions up to \
             {current}. Upgrade the provider.",
            request.version
        );
        return Err(Diagnostic::error("Identity was written by a newer provider version", detail).into());
    }

    let identity = if request.version == current {
        // The current version needs no upgrade. Only drop undeclared attributes and set missing ones to null.
        let stored = super::conform_json(stored, &schema.ty);
        json::from_json(&stored, &schema.ty).map_err(|error| {
            Diagnostic::error(
                format!("Failed to read the stored identity of {type_name}"),
                format!("The value does not match the schema: {error}."),
            )
        })?
    } else {
        let upgrade = UpgradeIdentity { version: request.version, identity: stored };
        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async { entry.resource.upgrade_identity(&context(call), upgrade).await };
        server.run_handler(call, operation, &Secrets::default(), handler).await??
    };

    let violations = rules::identity_result(&schema.schema, &identity, false);
    if !violations.is_empty() {
        return Err(violations.into_iter().map(|violation| operation.violation_error(violation)).collect());
    }

    Ok(identity)
}
