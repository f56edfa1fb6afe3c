//! Identity validation and UpgradeResourceIdentity.

use denobridge_core::cty::{Value, json};
use denobridge_core::planning::rules;
use denobridge_core::provider::{UpgradeResourceIdentityRequest, UpgradeResourceIdentityResponse};
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};

use super::{ResourceEntry, Server};
use crate::context::Context;
use crate::erased::UpgradeIdentity;
use crate::mask::Secrets;
use crate::panic_guard::{HandlerLabel, catch_handler_panic};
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

/// Constraints on an identity.
#[derive(Clone, Copy)]
pub(super) struct IdentityConstraints<'r> {
    /// The existing identity, which must not change.
    pub before: Option<&'r Value>,
    /// Whether the identity belongs to a planned state, in which case it may be unknown or differ from `before`.
    pub planned: bool,
}

/// Derives and validates the identity of a state. An invalid identity is reported and omitted.
pub(super) async fn derive_identity(
    entry: &ResourceEntry,
    operation: HandlerLabel<'_>,
    context: &Context,
    state: &Value,
    constraints: IdentityConstraints<'_>,
    diagnostics: &mut Diagnostics,
) -> Option<Value> {
    let schema = entry.identity.as_ref()?;
    if state.is_null() {
        return None;
    }

    let result = catch_handler_panic(operation, async { entry.resource.identity(context, state) }).await;
    let identity = match result {
        Ok(Some(identity)) => identity,
        // By default, the identity copies the state attributes with the same names.
        Ok(None) => from_state(schema, state),
        Err(panic) => {
            diagnostics.push(panic);
            return None;
        }
    };

    // An object that is being taken over has no identity yet. A stored one could never change.
    if constraints.before.is_none() && identity.is_null() {
        return None;
    }

    let violations = rules::identity_result(&schema.schema, &identity, constraints.planned);
    if !violations.is_empty() {
        diagnostics.extend(violations.into_iter().map(|violation| operation.violation_error(violation)));
        return None;
    }

    // The identity may change in a plan, because the host may decide to replace the object.
    if !constraints.planned && constraints.before.is_some_and(|before| *before != identity) {
        diagnostics.push(operation.internal_error(
            "The provider changed the identity of an existing object. Resource identities are immutable. If the \
             identity has a new attribute, the provider must raise `IDENTITY_VERSION` and set it in `upgrade_identity`.",
        ));
        return None;
    }

    Some(identity)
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

    match try_upgrade(server, call, operation, &request).await {
        Ok(identity) => UpgradeResourceIdentityResponse { upgraded_identity: identity.into(), ..Default::default() },
        Err(diagnostics) => UpgradeResourceIdentityResponse {
            diagnostics: server.finalize_diagnostics(operation, &Secrets::default(), diagnostics),
            ..Default::default()
        },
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
