//! The state format of Pulumi's Go dynamic bridge, which lets stacks switch between the two plugins.
//!
//! The outputs include up to two records:
//!
//! - [`META`]: a JSON string with the schema version (default zero) and private data; see `meta`.
//! - [`DELTA`]: describes how to rebuild raw Terraform state without the original schema; see `delta`.
//!
//! denobridge adds two compatible improvements:
//!
//! - If the delta cannot rebuild a state exactly, the entire state is stored. The Go bridge fails in this case, after
//!   the resource has been created.
//! - Numbers beyond double precision are also stored exactly (`delta::RAW_TEXT_KEY`).
//!
//! [`META`] is encrypted if its private data or identity may reveal a secret. The Go bridge only reads a plain string
//! there, but it does not accept secrets, so the engine unwraps the record for it.

mod compute;
mod delta;
mod meta;
mod recover;
pub(super) mod set_order;
#[cfg(test)]
mod tests;

use denobridge_core::cty::Value;
use denobridge_sdk_gen::{Field, ObjectNames};
use serde_json::{Map, Value as Json};

use self::delta::Delta;
pub(crate) use self::delta::DeltaError;
use super::secrets::StateSecrets;
use super::{DecodedState, META, StateError, StateMetadata, is_meta_secret, parse_metadata, raw};
use crate::property_value::{PropertyMap, PropertyValue, wire};
use crate::translate::inputs;

/// The output that holds the raw state delta.
pub(crate) const DELTA: &str = "__pulumi_raw_state_delta";

/// Outputs that are not resource attributes.
const RESERVED_KEYS: [&str; 3] = [META, DELTA, "__defaults"];

/// The timeouts block, which is only in raw state if it is in the outputs.
const TIMEOUTS: &str = "timeouts";

/// Builds the metadata records for a state.
pub(super) fn encode_metadata(
    value: &Value,
    outputs: &PropertyMap,
    names: &ObjectNames,
    metadata: &StateMetadata,
    secrets: &StateSecrets<'_>,
) -> PropertyMap {
    let mut records = PropertyMap::new();
    if let Some(text) = meta::encode(metadata) {
        let record = PropertyValue::String(text).into_secret_if(reveals_secret(metadata, secrets));
        records.insert(META.to_owned(), record);
    }
    if let Some(delta) = select_delta(value, outputs, names) {
        records.insert(DELTA.to_owned(), delta);
    }
    records
}

/// Returns `true` if the identity or the private data must be encrypted.
fn reveals_secret(metadata: &StateMetadata, secrets: &StateSecrets<'_>) -> bool {
    if metadata.identity.as_ref().is_some_and(|identity| secrets.are_in_identity(&identity.raw)) {
        return true;
    }

    !metadata.private.is_empty() && (metadata.private_is_secret || secrets.are_in_private_data(&metadata.private))
}

/// Returns a delta that rebuilds the state exactly, preferring a computed delta to one that embeds the entire state.
///
/// Returns `None` if neither works. Readers then convert the outputs using the schema.
fn select_delta(value: &Value, outputs: &PropertyMap, names: &ObjectNames) -> Option<PropertyValue> {
    // A state with unknown values has no raw state.
    let mut raw = raw::from_value(value, names).ok()?;
    if names.by_terraform(TIMEOUTS).is_some_and(|field| is_unset(field, &raw, outputs)) {
        raw.remove(TIMEOUTS);
    }

    let state = StatePair { value, raw: &raw, outputs, names };
    for strategy in [compute::compute_delta, compute::full_state_delta] {
        let delta = strategy(&state).to_property();
        if is_within_limits(&delta) && delta_round_trips(&delta, outputs, &raw) {
            return Some(delta);
        }
    }

    None
}

/// Returns `true` if the delta is within the decoder's limits.
fn is_within_limits(delta: &PropertyValue) -> bool {
    delta.nesting() <= wire::MAX_RECORD_NESTING
}

/// A state in both its Pulumi and Terraform representations.
struct StatePair<'s> {
    value: &'s Value,
    raw: &'s Map<String, Json>,
    outputs: &'s PropertyMap,
    names: &'s ObjectNames,
}

fn is_unset(field: &Field, raw: &Map<String, Json>, outputs: &PropertyMap) -> bool {
    raw.get(&*field.terraform).is_none_or(Json::is_null) && !outputs.contains_key(&*field.pulumi)
}

fn delta_round_trips(delta: &PropertyValue, outputs: &PropertyMap, raw: &Map<String, Json>) -> bool {
    let Ok(delta) = Delta::from_property(delta) else { return false };
    recover::apply_delta(&delta, outputs).is_ok_and(|rebuilt| rebuilt == *raw)
}

/// Reads a stored state. Falls back to the current schema if there is no delta, as in state from older Go bridge
/// versions or state that was edited manually.
pub(super) fn read(properties: &PropertyMap, names: &ObjectNames) -> Result<DecodedState, StateError> {
    let mut kept = meta::decode(parse_metadata(properties, META)?)?;
    kept.private_is_secret = is_meta_secret(properties) && !kept.private.is_empty();

    let (value, problems) = inputs::root(properties, names, inputs::Origin::State);

    // A delta rebuilds the raw state without the schema, so schema mismatches only matter if there is no delta.
    let delta = properties.get(DELTA).filter(|delta| !delta.is_null());
    let (raw, problems) = match delta {
        Some(delta) => (recover::apply_delta(&Delta::from_property(delta)?, properties)?, Vec::new()),
        None => (raw::from_outputs(&value, properties, names, &problems)?, problems),
    };

    Ok(DecodedState { raw: raw::to_bytes(raw), value, kept, problems })
}
