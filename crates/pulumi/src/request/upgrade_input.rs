//! Prepares the raw state for an upgrade from an older schema version.
//!
//! Outputs have Pulumi names for the fields of objects, and unchanged keys for maps. Only the old schema tells them
//! apart, so each kind of upgrade needs another source for that fact:
//!
//! | Upgrade | Source |
//! |---|---|
//! | A bridged provider | The stored raw state delta |
//! | A Rust step with an old model | That model, through a [`StateDecoder`] |
//! | A Rust upgrade that reads JSON | Trial upgrades, which show whether it reads a value by name or iterates over it |
//! | A script | Trial migrations, which the script provider runs under both tools |

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::provider::{RawState, UpgradeResourceStateRequest};
use denobridge_core::state_decoder::StateDecoder;
use denobridge_core::{Call, DynamicValue};
use denobridge_sdk_gen::{ObjectNames, Shape};
use serde_json::{Map, Value as Json};

use super::EngineRequest;
use crate::property_value::PropertyMap;
use crate::state::DecodedState;
use crate::state::older::{OlderState, Spelling, decode_with_schema};

/// Returns the call and the raw state with which to upgrade `outputs`.
pub(super) async fn upgrade_input(
    request: &EngineRequest,
    call: Call,
    outputs: &PropertyMap,
    stored: &DecodedState,
) -> (Call, Bytes) {
    if request.is_bridged() && stored.problems.is_empty() {
        return (call, stored.raw.clone());
    }

    let older = OlderState::new(outputs, request.fields(), stored);
    if request.is_bridged() {
        return (call, older.into_bridged(stored));
    }

    let (raw, ambiguous) = older.encode(|_| Spelling::Current);
    if request.package.served.is_script_package() {
        return (call, to_bytes(raw));
    }

    let call = with_state_decoder(request, call, outputs);
    if ambiguous.is_empty() {
        return (call, to_bytes(raw));
    }

    let version = stored.kept.schema_version;
    if let Some(aliased) = aliased_state(request, &call, &older, version, &ambiguous).await {
        return (call, to_bytes(aliased));
    }

    // An upgrade that rejects aliases gets the first spelling that it accepts.
    let (with_map_keys, _) = older.encode(|_| Spelling::MapKeys);
    for candidate in [raw, with_map_keys] {
        if try_upgrade(request, &call, version, candidate.clone()).await.is_some() {
            return (call, to_bytes(candidate));
        }
    }

    // This state has Pulumi names throughout each retyped attribute.
    (call, stored.raw.clone())
}

fn with_state_decoder(request: &EngineRequest, call: Call, outputs: &PropertyMap) -> Call {
    // An old model lacks the names that a custom schema declares.
    if has_explicit_names(request.fields()) {
        return call;
    }

    let outputs = outputs.clone();
    let decoder = StateDecoder(Box::new(move |schema| decode_with_schema(&outputs, schema)));
    call.with_extension(Arc::new(decoder))
}

/// Returns a raw state with aliases wherever extra keys do not affect the upgraded state, so that no map gains a
/// key. Returns `None` if the upgrade rejects aliases or is not deterministic.
async fn aliased_state(
    request: &EngineRequest,
    call: &Call,
    older: &OlderState<'_>,
    version: i64,
    ambiguous: &BTreeSet<String>,
) -> Option<Map<String, Json>> {
    let (aliased, _) = older.encode(|_| Spelling::Aliased);
    let expected = Some(try_upgrade(request, call, version, aliased.clone()).await?);

    let (probed, _) = older.encode(|_| Spelling::Probed);
    if try_upgrade(request, call, version, probed).await == expected {
        return Some(aliased);
    }
    if try_upgrade(request, call, version, aliased).await != expected {
        return None;
    }

    let mut iterated = BTreeSet::new();
    for position in ambiguous {
        let (probed, _) = older.encode(|at| if at == position { Spelling::Probed } else { Spelling::Aliased });
        if try_upgrade(request, call, version, probed).await != expected {
            iterated.insert(position.as_str());
        }
    }

    let (raw, _) = older.encode(|at| if iterated.contains(at) { Spelling::MapKeys } else { Spelling::Aliased });
    Some(raw)
}

/// Returns the upgraded state, or `None` on failure. Reports no diagnostics.
async fn try_upgrade(
    request: &EngineRequest,
    call: &Call,
    version: i64,
    raw: Map<String, Json>,
) -> Option<DynamicValue> {
    let raw_state = RawState { json: to_bytes(raw), ..RawState::default() };
    let provider_request =
        UpgradeResourceStateRequest { type_name: Arc::clone(&request.type_name), version, raw_state };

    let response =
        request.call_provider(|provider, _| provider.upgrade_resource_state(call, provider_request)).await.ok()?;
    (!response.diagnostics.has_errors()).then_some(response.upgraded_state)
}

fn has_explicit_names(names: &ObjectNames) -> bool {
    names.fields().any(|field| {
        let innermost = std::iter::successors(Some(&field.shape), |shape| shape.element()).last();

        field.annotations.as_ref().is_some_and(|annotations| annotations.pulumi_name.is_some())
            || matches!(innermost, Some(Shape::Object(nested)) if has_explicit_names(nested))
    })
}

fn to_bytes(raw: Map<String, Json>) -> Bytes {
    Json::Object(raw).to_string().into()
}
