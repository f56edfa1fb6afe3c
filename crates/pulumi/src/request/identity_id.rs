//! The Pulumi ID of a Rust resource that has an identity but no `id` attribute.
//!
//! An identity with one attribute gives that attribute's value, such as `alice`. Any other gives its import ID, such as
//! `{"identity":{"name":"wiki","owner":"alice"}}`.

use std::sync::Arc;

use denobridge_core::DynamicValue;
use denobridge_core::cty::Value;
use denobridge_core::schema::IdentitySchema;
use denobridge_sdk_gen::ResourceId;
use serde_json::{Map, Value as Json};

use super::EngineRequest;
use crate::resource::PriorState;
use crate::secrets::copies::scalar_to_string;

/// Returns the identity schema if the resource type takes its IDs from identities.
fn id_schema(request: &EngineRequest) -> Option<&IdentitySchema> {
    let applies = !request.is_bridged() && request.component()?.id == ResourceId::Absent;
    request.identity_schema().filter(|_| applies)
}

pub(crate) fn takes_id_from_identity(request: &EngineRequest) -> bool {
    id_schema(request).is_some()
}

/// Returns the ID that the identity of `state` gives, unless that would reveal a secret.
pub(super) fn id_from_identity(request: &EngineRequest, state: &PriorState) -> Option<String> {
    let schema = id_schema(request)?;

    // The ID of an existing object never changes, even if it predates this rule.
    if !request.stored_id.is_empty() {
        return Some(request.stored_id.clone());
    }

    let identity = state.identity.as_ref()?;
    if has_secret(request, identity, &state.value) {
        return None;
    }

    // Text that looks like JSON would be parsed as a whole identity, so it needs the long format too.
    if let [attribute] = &schema.attributes[..]
        && let Some(text) = identity.attribute(&attribute.name).and_then(scalar_to_string)
        && !text.trim_start().starts_with('{')
    {
        return Some(text);
    }

    let Json::Object(mut fields) = request.encode_identity(Some(identity))?.raw else { return None };
    fields.retain(|_, value| !value.is_null());
    (!fields.is_empty()).then(|| request.format_import_id(fields))
}

/// Returns `true` if an attribute of `identity` is secret in `state`, or contains one of its secrets.
fn has_secret(request: &EngineRequest, identity: &Value, state: &Value) -> bool {
    identity.as_entries().into_iter().flatten().any(|(name, value)| {
        let is_sensitive = request.fields().by_terraform(name).is_some_and(|field| field.sensitive);
        let is_marked = state.attribute(name).is_some_and(|source| !source.marks_deep().is_empty());

        let mut texts = std::iter::once(value).chain(value.children()).filter_map(scalar_to_string);
        is_sensitive || is_marked || texts.any(|text| request.secrets().is_revealed_by(&text, state))
    })
}

/// Parses an ID as the value of the identity's only attribute.
pub(crate) fn parse_short_identity(request: &EngineRequest, id: &str) -> Option<DynamicValue> {
    let [attribute] = &id_schema(request)?.attributes[..] else { return None };

    let fields = Map::from_iter([(attribute.name.to_string(), Json::from(id))]);
    request.parse_identity(fields).ok()
}

/// Copies the identity in `id` to the attributes of the same name and type that `state` leaves null.
pub(crate) fn with_identity_attributes(request: &EngineRequest, mut state: Value, id: &str) -> Value {
    let Some(schema) = id_schema(request) else { return state };

    let identity = request.parse_import_identity(id).ok().flatten().or_else(|| parse_short_identity(request, id));
    let Some(Ok(identity)) = identity.map(|identity| identity.decode(&schema.implied_type())) else { return state };

    for (name, value) in identity.as_entries().into_iter().flatten() {
        if state.attribute(name).is_some_and(|current| current.is_null() && current.ty() == value.ty()) {
            state = state.with_attribute(Arc::clone(name), value.clone());
        }
    }

    state
}
