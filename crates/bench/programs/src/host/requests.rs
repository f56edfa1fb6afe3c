//! The measured calls. Each verifies its response, so that a failure cannot pass for a fast call.

use anyhow::{Result, bail, ensure};

use crate::plugin::Client;
use crate::wire::get_provider_schema::Response as ProviderSchema;
use crate::wire::schema::{Attribute, Block};
use crate::wire::{Diagnostic, schema};
use crate::wire::{
    DynamicValue, apply_resource_change, configure_provider, diagnostic, plan_resource_change, read_resource,
};

// MessagePack markers. The low bits of the `FIX*` markers hold the length.
const FIXMAP: u8 = 0x80;
const FIXARRAY: u8 = 0x90;
const FIXSTR: u8 = 0xa0;
const TRUE: u8 = 0xc3;
const UINT16: u8 = 0xcd;

const MSGPACK_EMPTY_MAP: &[u8] = &[FIXMAP];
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

/// Builds a request that configures a provider without settings.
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
    let mut out = vec![FIXMAP | 9];

    write_str(&mut out, "description");
    write_str(&mut out, "for the bench");

    write_str(&mut out, "enabled");
    out.push(TRUE);

    write_str(&mut out, "endpoint");
    out.push(FIXMAP | 2);
    write_str(&mut out, "host");
    write_str(&mut out, "localhost");
    write_str(&mut out, "port");
    out.push(UINT16);
    out.extend(8080_u16.to_be_bytes());

    write_str(&mut out, "id");
    write_str(&mut out, name);

    write_str(&mut out, "members");
    out.push(FIXARRAY | 2);
    write_str(&mut out, "alice");
    write_str(&mut out, "bob");

    write_str(&mut out, "name");
    write_str(&mut out, name);

    write_str(&mut out, "ports");
    out.extend([FIXARRAY | 3, 1, 2, 3]);

    write_str(&mut out, "size");
    out.push(7);

    // Use a single tag, because Go's maps have no order and responses are compared byte by byte.
    write_str(&mut out, "tags");
    out.push(FIXMAP | 1);
    write_str(&mut out, "owner");
    write_str(&mut out, "somebody");

    out
}

/// Appends a MessagePack string of up to 31 bytes.
fn write_str(out: &mut Vec<u8>, text: &str) {
    out.push(FIXSTR | text.len() as u8);
    out.extend(text.as_bytes());
}

/// Removes irrelevant differences between schemas, such as attribute order and capabilities.
pub(crate) fn normalize_schema(mut provider: ProviderSchema) -> ProviderSchema {
    provider.server_capabilities = None;
    provider.provider_meta = None;

    for schema in provider.resource_schemas.values_mut().chain(&mut provider.provider) {
        if let Some(block) = &mut schema.block {
            normalize_block(block);
        }
    }
    provider
}

fn normalize_block(block: &mut Block) {
    normalize_attributes(&mut block.attributes);
    block.description_kind = schema::Block::default().description_kind;
    block.description.clear();
}

fn normalize_attributes(attributes: &mut [Attribute]) {
    attributes.sort_by(|a, b| a.name.cmp(&b.name));

    for attribute in attributes {
        // The descriptions contain no markup, so plain text and Markdown are equivalent.
        attribute.description_kind = Attribute::default().description_kind;
        if let Some(nested) = &mut attribute.nested_type {
            normalize_attributes(&mut nested.attributes);
        }
    }
}

/// Describes the first difference between two schemas.
pub(crate) fn first_difference(left: &ProviderSchema, right: &ProviderSchema) -> Option<String> {
    let left_count = left.resource_schemas.len();
    let right_count = right.resource_schemas.len();
    if left_count != right_count {
        return Some(format!("{left_count} and {right_count} resource types"));
    }

    for (name, left_schema) in &left.resource_schemas {
        let right_schema = right.resource_schemas.get(name);
        if right_schema != Some(left_schema) {
            return Some(format!("{name}: {left_schema:?} and {right_schema:?}"));
        }
    }

    if left != right {
        return Some("the difference is outside the resource schemas".to_owned());
    }
    None
}
