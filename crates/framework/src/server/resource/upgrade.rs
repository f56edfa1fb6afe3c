//! Handles the `UpgradeResourceState` RPC.
//!
//! The host calls it for every stored object, so state that already has the current version takes a fast path.

use denobridge_core::cty::{Type, json};
use denobridge_core::provider::{RawState, UpgradeResourceStateRequest, UpgradeResourceStateResponse};
use denobridge_core::state_decoder::StateDecoder;
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};
use serde_json::Value as Json;

use super::{ResourceEntry, Server, finalize_state};
use crate::erased::{Outcome, Upgrade, UpgradeStep};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::stored_state::add_missing_fields;

pub(in crate::server) async fn upgrade(
    server: &Server,
    call: &Call,
    request: UpgradeResourceStateRequest,
) -> UpgradeResourceStateResponse {
    match try_upgrade(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => UpgradeResourceStateResponse { diagnostics, ..Default::default() },
    }
}

async fn try_upgrade(
    server: &Server,
    call: &Call,
    request: UpgradeResourceStateRequest,
) -> Result<UpgradeResourceStateResponse, Diagnostics> {
    let type_name = &request.type_name;
    let entry = server.resource(type_name)?;
    let stored = parse_json(&request.raw_state, &format!("the stored state of {type_name}"))?;

    let operation = HandlerLabel { verb: "upgrade the state of", component: type_name };
    let mut secrets = Secrets::default();
    secrets.add_stored(&entry.schema.block, &stored);

    let current = entry.schema.version;

    // A resource that tolerates invalid state also upgrades current-version state that no longer matches its schema.
    let needs_repair = || {
        entry.resource.tolerates_invalid_state()
            && decode_current_state(entry, stored.clone(), type_name).state.is_none()
    };
    let outcome = if request.version > current {
        let detail = format!(
            "The state of {type_name} has schema version {}, but this provider only supports versions up to \
             {current}. Upgrade the provider.",
            request.version
        );
        Outcome::failed(Diagnostic::error("State was written by a newer provider version", detail))
    } else if request.version == current && !entry.resource.needs_upgrade(call, &stored) && !needs_repair() {
        decode_current_state(entry, stored, type_name)
    } else {
        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async {
            // Prefer the chain of upgrade steps, if it covers every version in between.
            if let Some(steps) = entry.upgrades.steps_between(request.version, current)
                && !steps.is_empty()
            {
                let stored = decode_with_old_schema(entry, &call, request.version).unwrap_or(stored);
                return apply_steps(entry, steps, stored, type_name);
            }

            let upgrade = Upgrade { version: request.version, state: stored };
            entry.resource.upgrade(&context(call), upgrade).await
        };

        server
            .run_handler(call, operation, &secrets, handler)
            .await
            .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?
    };

    let mut diagnostics = outcome.diagnostics;
    let upgraded_state = match outcome.state {
        Some(state) => {
            secrets.add(&entry.schema.block, &state);
            finalize_state(entry, operation, &state, &mut diagnostics)
        }
        None if diagnostics.has_errors() => DynamicValue::Absent,
        None => return Err(operation.internal_error("The provider returned neither a state nor an error.").into()),
    };

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    Ok(UpgradeResourceStateResponse { upgraded_state, diagnostics })
}

/// Returns the state as the old model of `version` describes it, if the host stores objects under its own names.
fn decode_with_old_schema(entry: &ResourceEntry, call: &Call, version: i64) -> Option<Json> {
    let decoder = call.extension::<StateDecoder>()?;
    let raw = decoder.0(&entry.upgrades.schema(version)?)?;
    json::parse(&raw).ok()
}

fn apply_steps(entry: &ResourceEntry, steps: Vec<UpgradeStep>, stored: Json, type_name: &str) -> Outcome {
    match steps.into_iter().try_fold(stored, |state, step| step(state)) {
        Ok(state) => decode_current_state(entry, state, type_name),
        Err(diagnostics) => Outcome::failed(diagnostics),
    }
}

/// Parses stored JSON. `label` names the data in errors, as in "the stored state of example_thing".
pub(super) fn parse_json(raw: &RawState, label: &str) -> Result<Json, Diagnostic> {
    let unreadable = |reason: String| Diagnostic::error(format!("Failed to read {label}"), reason);

    if raw.json.is_empty() {
        let reason = if raw.flatmap.is_empty() {
            "The stored data is empty."
        } else {
            "The data uses the flatmap format from before Terraform 0.12. Apply once with Terraform 0.12 or later \
             and the provider version that wrote it."
        };
        return Err(unreadable(reason.to_owned()));
    }

    json::parse(&raw.json).map_err(|error| {
        unreadable(format!("The stored data is not valid JSON: line {}, column {}.", error.line(), error.column()))
    })
}

/// Reads state at the current version. Another release or provider may have written different fields, so missing ones
/// are added and undeclared ones are dropped.
fn decode_current_state(entry: &ResourceEntry, stored: Json, type_name: &str) -> Outcome {
    let stored = add_missing_fields(&entry.schema.block, &entry.rules.fields, stored);

    match json::from_json(&conform_json(stored, &entry.ty), &entry.ty) {
        Ok(state) => Outcome::of(state),
        Err(error) => Outcome::failed(Diagnostics::from(
            Diagnostic::error(
                format!("Failed to read the stored state of {type_name}"),
                format!(
                    "{} does not match the schema: {}. The provider changed this type without increasing the schema \
                     version. Use the release that wrote the state, or a later release with a higher schema version.",
                    describe_path(&error.path),
                    error.message
                ),
            )
            .at(error.path),
        )),
    }
}

fn describe_path(path: &denobridge_core::cty::Path) -> String {
    if path.is_root() { "The state".to_owned() } else { format!("\"{path}\"") }
}

/// Adds and removes object attributes recursively so that the JSON matches `ty`.
pub(crate) fn conform_json(json: Json, ty: &Type) -> Json {
    match (json, ty) {
        (Json::Object(mut stored), Type::Object(object)) => Json::Object(
            object
                .attributes
                .iter()
                .map(|(name, ty)| {
                    let value = stored.remove(&**name).unwrap_or(Json::Null);
                    (name.to_string(), conform_json(value, ty))
                })
                .collect(),
        ),
        (Json::Object(entries), Type::Map(element)) => {
            Json::Object(entries.into_iter().map(|(key, value)| (key, conform_json(value, element))).collect())
        }
        (Json::Array(items), Type::List(element) | Type::Set(element)) => {
            Json::Array(items.into_iter().map(|item| conform_json(item, element)).collect())
        }
        (Json::Array(items), Type::Tuple(types)) if items.len() == types.len() => {
            Json::Array(items.into_iter().zip(types.iter()).map(|(item, ty)| conform_json(item, ty)).collect())
        }
        (json, _) => json,
    }
}
