//! The measured calls. Each verifies its response, so that a failure cannot pass for a fast call.

use anyhow::{Result, bail, ensure};

use crate::plugin::Client;
use crate::wire::get_provider_schema::Response as ProviderSchema;
use crate::wire::schema::{Attribute, Block};
use crate::wire::{Diagnostic, schema};
use crate::wire::{
    DynamicValue, apply_resource_change, configure_provider, diagnostic, plan_resource_change, read_resource,
};

/// An object without attributes, and null, in MessagePack.
const MSGPACK_EMPTY_MAP: &[u8] = &[0x80];
const MSGPACK_NIL: &[u8] = &[0xc0];

/// The number of `bench_thing_*` resource types.
const RESOURCE_TYPE_COUNT: usize = 500;

fn dynamic_value(encoded: &[u8]) -> Option<DynamicValue> {
    Some(DynamicValue { msgpack: encoded.to_vec(), json: Vec::new() })
}

/// Fails with the first error.
pub(crate) fn ensure_no_errors(diagnostics: &[Diagnostic]) -> Result<()> {
    let error = diagnostics.iter().find(|diagnostic| diagnostic.severity() == diagnostic::Severity::Error);
    if let Some(error) = error {
        bail!("{}: {}", error.summary, error.detail);
    }
    Ok(())
}

/// A provider's configuration without settings.
pub(crate) fn configure_request() -> configure_provider::Request {
    configure_provider::Request {
        terraform_version: "1.14.0".to_owned(),
        config: dynamic_value(MSGPACK_EMPTY_MAP),
        client_capabilities: None,
    }
}

/// Plans the creation of the empty resource.
pub(crate) async fn plan(mut client: Client, _: usize) -> Result<()> {
    let request = plan_resource_change::Request {
        type_name: "bench_empty".to_owned(),
        prior_state: dynamic_value(MSGPACK_NIL),
        proposed_new_state: dynamic_value(MSGPACK_EMPTY_MAP),
        config: dynamic_value(MSGPACK_EMPTY_MAP),
        ..Default::default()
    };
    let response = client.plan_resource_change(request).await?.into_inner();
    ensure_no_errors(&response.diagnostics)?;
    ensure!(
        response.planned_state == dynamic_value(MSGPACK_EMPTY_MAP),
        "unexpected plan: {:?}",
        response.planned_state
    );
    Ok(())
}

/// Creates the empty resource.
pub(crate) async fn apply(mut client: Client, _: usize) -> Result<()> {
    let request = apply_resource_change::Request {
        type_name: "bench_empty".to_owned(),
        prior_state: dynamic_value(MSGPACK_NIL),
        planned_state: dynamic_value(MSGPACK_EMPTY_MAP),
        config: dynamic_value(MSGPACK_EMPTY_MAP),
        ..Default::default()
    };
    let response = client.apply_resource_change(request).await?.into_inner();
    ensure_no_errors(&response.diagnostics)?;
    ensure!(
        response.new_state == dynamic_value(MSGPACK_EMPTY_MAP),
        "unexpected state after apply: {:?}",
        response.new_state
    );
    Ok(())
}

/// Reads a resource whose name and type depend on `number`.
pub(crate) async fn read(mut client: Client, number: usize) -> Result<()> {
    let state = dynamic_value(&encode_state(&format!("thing-{number}")));
    let request = read_resource::Request {
        type_name: format!("bench_thing_{:03}", number % RESOURCE_TYPE_COUNT),
        current_state: state.clone(),
        ..Default::default()
    };
    let response = client.read_resource(request).await?.into_inner();
    ensure_no_errors(&response.diagnostics)?;
    ensure!(response.new_state == state, "unexpected state after read: {:?}", response.new_state);
    Ok(())
}

/// Encodes the state of a `bench_thing_*` resource in MessagePack, with sorted attributes.
fn encode_state(name: &str) -> Vec<u8> {
    let mut out = vec![0x80 | 9];
    let text = |out: &mut Vec<u8>, text: &str| {
        // The fixstr format holds up to 31 bytes, which is enough here.
        out.push(0xa0 | text.len() as u8);
        out.extend(text.as_bytes());
    };
    text(&mut out, "description");
    text(&mut out, "for the bench");
    text(&mut out, "enabled");
    out.push(0xc3);
    text(&mut out, "endpoint");
    out.push(0x80 | 2);
    text(&mut out, "host");
    text(&mut out, "localhost");
    text(&mut out, "port");
    out.extend([0xcd, 0x1f, 0x90]);
    text(&mut out, "id");
    text(&mut out, name);
    text(&mut out, "members");
    out.push(0x90 | 2);
    text(&mut out, "alice");
    text(&mut out, "bob");
    text(&mut out, "name");
    text(&mut out, name);
    text(&mut out, "ports");
    out.extend([0x90 | 3, 1, 2, 3]);
    text(&mut out, "size");
    out.push(7);
    text(&mut out, "tags");
    // A single entry: Go's maps have no order, and responses are compared byte by byte.
    out.push(0x80 | 1);
    text(&mut out, "owner");
    text(&mut out, "somebody");
    out
}

/// Removes irrelevant differences between schemas, such as attribute order and capabilities.
pub(crate) fn normalize_schema(mut provider: ProviderSchema) -> ProviderSchema {
    provider.server_capabilities = None;
    provider.provider_meta = None;
    for schema in provider.resource_schemas.values_mut().chain(&mut provider.provider) {
        schema.block.iter_mut().for_each(normalize_block);
    }
    provider
}

fn normalize_block(block: &mut Block) {
    normalize_attributes(&mut block.attributes);
    block.description_kind = schema::Block::default().description_kind;
    block.description.clear();
}

fn normalize_attributes(attributes: &mut [Attribute]) {
    attributes.sort_by(|one, other| one.name.cmp(&other.name));
    // The descriptions contain no markup, so plain text and Markdown are equivalent.
    attributes.iter_mut().for_each(|attribute| attribute.description_kind = 0);
    for nested in attributes.iter_mut().filter_map(|attribute| attribute.nested_type.as_mut()) {
        normalize_attributes(&mut nested.attributes);
    }
}

/// Describes the first difference between two schemas.
pub(crate) fn first_difference(one: &ProviderSchema, other: &ProviderSchema) -> Option<String> {
    let count = |schema: &ProviderSchema| schema.resource_schemas.len();
    if count(one) != count(other) {
        return Some(format!("{} and {} resource types", count(one), count(other)));
    }
    let differing =
        one.resource_schemas.iter().find(|(name, schema)| other.resource_schemas.get(*name) != Some(*schema));
    if let Some((name, schema)) = differing {
        return Some(format!("{name}: {schema:?} and {:?}", other.resource_schemas.get(name)));
    }
    (one != other).then(|| "the difference is outside the resource schemas".to_owned())
}
