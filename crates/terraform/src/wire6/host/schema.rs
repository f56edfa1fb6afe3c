//! Decodes a provider's schema.
//!
//! An invalid component is skipped with a warning that names the attribute, so the rest of the provider remains usable.
//! An invalid provider configuration schema is an error.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Type, type_json};
use denobridge_core::provider::GetProviderSchemaResponse;
use denobridge_core::schema::{
    Attribute, AttributeType, Block, CatalogError, Description, DescriptionKind, FunctionParameter, FunctionSignature,
    IdentityAttribute, IdentitySchema, NestedBlock, NestedObject, Nesting, ProviderSchema, Schema, SchemaKind,
};
use denobridge_core::{Diagnostic, Diagnostics, limits};

use super::{decode_capabilities, diagnostics};
use crate::proto::tfplugin6 as pb;

/// Decodes the schema. `identities` comes from a separate RPC, if the provider supports it.
pub(crate) fn decode_provider_schema(
    response: pb::get_provider_schema::Response,
    identities: BTreeMap<String, pb::ResourceIdentitySchema>,
) -> GetProviderSchemaResponse {
    let mut messages = diagnostics(response.diagnostics);

    // An invalid provider configuration schema is an error, whereas an invalid component is skipped with a warning.
    let provider = match response.provider.map(decode_schema) {
        Some(Ok(schema)) => schema,
        Some(Err(error)) => {
            messages.push(Diagnostic::error(INVALID_SCHEMA_SUMMARY, format!("Provider configuration: {error}")));
            Schema::default()
        }
        None => Schema::default(),
    };

    let mut decoder = ComponentDecoder { messages: &mut messages };
    let actions = response.action_schemas.into_iter().filter_map(|(name, action)| Some((name, action.schema?)));
    let schema = ProviderSchema {
        provider,
        provider_meta: decoder.decode_component("provider_meta block", "", response.provider_meta, decode_schema),
        resources: decoder.decode_components(
            kind_label(SchemaKind::Resource),
            response.resource_schemas,
            decode_schema,
        ),
        identities: decoder.decode_components("identity schema of resource", identities, decode_identity),
        data_sources: decoder.decode_components(
            kind_label(SchemaKind::DataSource),
            response.data_source_schemas,
            decode_schema,
        ),
        ephemeral_resources: decoder.decode_components(
            kind_label(SchemaKind::EphemeralResource),
            response.ephemeral_resource_schemas,
            decode_schema,
        ),
        list_resources: decoder.decode_components(
            kind_label(SchemaKind::ListResource),
            response.list_resource_schemas,
            decode_schema,
        ),
        state_stores: decoder.decode_components(
            kind_label(SchemaKind::StateStore),
            response.state_store_schemas,
            decode_schema,
        ),
        actions: decoder.decode_components(kind_label(SchemaKind::Action), actions, decode_schema),
        functions: decoder.decode_components("function", response.functions, decode_function),
    };

    GetProviderSchemaResponse {
        schema: Arc::new(schema),
        server_capabilities: decode_capabilities(response.server_capabilities),
        diagnostics: messages,
    }
}

/// Decodes the schema of one type. The error is a user-facing message.
pub(crate) fn decode_type_schema(kind: SchemaKind, name: &str, wire: pb::Schema) -> Result<Schema, String> {
    decode_schema(wire).map_err(|error| skipped_message(kind_label(kind), name, &error))
}

fn kind_label(kind: SchemaKind) -> &'static str {
    match kind {
        SchemaKind::Resource => "resource",
        SchemaKind::DataSource => "data source",
        SchemaKind::EphemeralResource => "ephemeral resource",
        SchemaKind::ListResource => "list resource",
        SchemaKind::StateStore => "state store",
        SchemaKind::Action => "action",
    }
}

fn skipped_message(kind: &str, name: &str, error: &str) -> String {
    let component = if name.is_empty() { kind.to_owned() } else { format!("{kind} {name}") };
    format!("The {component} was skipped: {error}. This is a bug in the provider; please report it to its developers.")
}

const INVALID_SCHEMA_SUMMARY: &str = CatalogError::INVALID_SUMMARY;

/// An error message that includes the attribute path.
type ErrorMessage = String;

struct ComponentDecoder<'m> {
    messages: &'m mut Diagnostics,
}

impl ComponentDecoder<'_> {
    fn decode_components<W, S>(
        &mut self,
        kind: &str,
        components: impl IntoIterator<Item = (String, W)>,
        read: impl Fn(W) -> Result<S, ErrorMessage>,
    ) -> BTreeMap<Arc<str>, S> {
        components
            .into_iter()
            .filter_map(|(name, wire)| {
                let schema = self.decode_component(kind, &name, Some(wire), &read)?;
                Some((Arc::from(name), schema))
            })
            .collect()
    }

    fn decode_component<W, S>(
        &mut self,
        kind: &str,
        name: &str,
        wire: Option<W>,
        read: impl Fn(W) -> Result<S, ErrorMessage>,
    ) -> Option<S> {
        match read(wire?) {
            Ok(schema) => Some(schema),
            Err(error) => {
                let detail = skipped_message(kind, name, &error);
                self.messages.push(Diagnostic::warning(INVALID_SCHEMA_SUMMARY, detail));
                None
            }
        }
    }
}

fn decode_schema(schema: pb::Schema) -> Result<Schema, ErrorMessage> {
    Ok(Schema {
        version: schema.version,
        block: decode_block(schema.block.unwrap_or_default(), 0, &mut TypeCache::default())?,
    })
}

/// Decodes a block that is nested in `depth` blocks and attributes.
///
/// In practice, prost's recursion limit is reached before the depth limit.
fn decode_block(block: pb::schema::Block, depth: usize, types: &mut TypeCache) -> Result<Block, ErrorMessage> {
    if depth > limits::MAX_DEPTH {
        return Err(format!("the schema is nested more than {} levels deep", limits::MAX_DEPTH));
    }

    Ok(Block {
        attributes: try_map_exact(block.attributes, |attribute| decode_attribute(attribute, depth + 1, types))?,
        blocks: try_map_exact(block.block_types, |nested| decode_nested_block(nested, depth + 1, types))?,
        description: decode_description(block.description, block.description_kind),
        deprecation: decode_deprecation(block.deprecated, block.deprecation_message),
        computed: block.computed,
    })
}

fn decode_nested_block(
    nested: pb::schema::NestedBlock,
    depth: usize,
    types: &mut TypeCache,
) -> Result<NestedBlock, ErrorMessage> {
    use pb::schema::nested_block::NestingMode;

    let name = Arc::<str>::from(nested.type_name.as_str());
    let nesting = match nested.nesting() {
        NestingMode::Single => Nesting::Single,
        NestingMode::Group => Nesting::Group,
        NestingMode::List => Nesting::List,
        NestingMode::Set => Nesting::Set,
        NestingMode::Map => Nesting::Map,
        NestingMode::Invalid => return Err(format!("block {name} has an invalid nesting mode")),
    };

    Ok(NestedBlock {
        nesting,
        block: decode_block(nested.block.unwrap_or_default(), depth, types).map_err(prefix_error(&name))?,
        // A negative bound means no bound.
        min_items: u64::try_from(nested.min_items).unwrap_or(0),
        max_items: u64::try_from(nested.max_items).unwrap_or(0),
        name,
    })
}

fn decode_attribute(
    attribute: pb::schema::Attribute,
    depth: usize,
    types: &mut TypeCache,
) -> Result<Attribute, ErrorMessage> {
    let name = attribute.name;
    let ty = match attribute.nested_type {
        Some(nested) => AttributeType::Nested(decode_object(nested, &name, depth, types)?),
        None => AttributeType::Plain(types.parse(attribute.r#type).map_err(prefix_error(&name))?),
    };

    Ok(Attribute {
        name: name.into(),
        ty,
        description: decode_description(attribute.description, attribute.description_kind),
        required: attribute.required,
        optional: attribute.optional,
        computed: attribute.computed,
        sensitive: attribute.sensitive,
        write_only: attribute.write_only,
        deprecation: decode_deprecation(attribute.deprecated, attribute.deprecation_message),
        annotations: None,
    })
}

fn decode_object(
    nested: pb::schema::Object,
    name: &str,
    depth: usize,
    types: &mut TypeCache,
) -> Result<NestedObject, ErrorMessage> {
    use pb::schema::object::NestingMode;

    if depth > limits::MAX_DEPTH {
        return Err(format!("the schema is nested more than {} levels deep", limits::MAX_DEPTH));
    }

    let nesting = match nested.nesting() {
        NestingMode::Single => Nesting::Single,
        NestingMode::List => Nesting::List,
        NestingMode::Set => Nesting::Set,
        NestingMode::Map => Nesting::Map,
        NestingMode::Invalid => return Err(format!("attribute {name} has an invalid nesting mode")),
    };

    let attributes = try_map_exact(nested.attributes, |attribute| decode_attribute(attribute, depth + 1, types))
        .map_err(prefix_error(name))?;
    Ok(NestedObject { nesting, attributes })
}

fn decode_identity(schema: pb::ResourceIdentitySchema) -> Result<IdentitySchema, ErrorMessage> {
    let attributes = try_map_exact(schema.identity_attributes, |attribute| {
        Ok(IdentityAttribute {
            ty: parse_type(&attribute.r#type).map_err(prefix_error(&attribute.name))?,
            name: attribute.name.into(),
            required_for_import: attribute.required_for_import,
            optional_for_import: attribute.optional_for_import,
            description: attribute.description,
        })
    })?;

    Ok(IdentitySchema { version: schema.version, attributes })
}

fn decode_function(function: pb::Function) -> Result<FunctionSignature, ErrorMessage> {
    let returns = function.r#return.unwrap_or_default();
    Ok(FunctionSignature {
        parameters: function.parameters.into_iter().map(decode_parameter).collect::<Result<_, _>>()?,
        variadic: function.variadic_parameter.map(decode_parameter).transpose()?,
        returns: parse_type(&returns.r#type).map_err(prefix_error("return value"))?,
        summary: function.summary,
        description: decode_description(function.description, function.description_kind),
        // Functions have no `deprecated` flag, so only the message indicates deprecation.
        deprecation: decode_deprecation(false, function.deprecation_message),
    })
}

fn decode_parameter(parameter: pb::function::Parameter) -> Result<FunctionParameter, ErrorMessage> {
    Ok(FunctionParameter {
        ty: parse_type(&parameter.r#type).map_err(prefix_error(&parameter.name))?,
        name: parameter.name.into(),
        allow_null: parameter.allow_null_value,
        allow_unknown: parameter.allow_unknown_values,
        description: decode_description(parameter.description, parameter.description_kind),
    })
}

/// Converts a list with one allocation of the exact size, which collecting a `Result` does not guarantee.
fn try_map_exact<W, S>(
    wire: Vec<W>,
    mut convert: impl FnMut(W) -> Result<S, ErrorMessage>,
) -> Result<Vec<S>, ErrorMessage> {
    let mut converted = Vec::with_capacity(wire.len());
    for item in wire {
        converted.push(convert(item)?);
    }
    Ok(converted)
}

/// Caches parsed types by their JSON, because a deeply nested schema repeats a few types thousands of times.
#[derive(Default)]
struct TypeCache(HashMap<Bytes, Type>);

impl TypeCache {
    fn parse(&mut self, json: Bytes) -> Result<Type, ErrorMessage> {
        match self.0.entry(json) {
            Entry::Occupied(entry) => Ok(entry.get().clone()),
            Entry::Vacant(entry) => {
                let ty = parse_type(entry.key())?;
                Ok(entry.insert(ty).clone())
            }
        }
    }
}

fn parse_type(json: &[u8]) -> Result<Type, ErrorMessage> {
    type_json::decode(json).map_err(|error| format!("invalid type ({error})"))
}

fn prefix_error(name: &str) -> impl Fn(ErrorMessage) -> ErrorMessage {
    move |error| format!("{name}: {error}")
}

fn decode_description(text: String, kind: i32) -> Description {
    let is_markdown = kind == i32::from(pb::StringKind::Markdown);
    let kind = if is_markdown { DescriptionKind::Markdown } else { DescriptionKind::Plain };
    Description { text, kind }
}

/// Returns the message of a deprecated item. A non-empty message implies deprecation, because functions have no flag.
fn decode_deprecation(deprecated: bool, message: String) -> Option<String> {
    (deprecated || !message.is_empty()).then_some(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wire_attribute(name: &str, ty: &str) -> pb::schema::Attribute {
        pb::schema::Attribute {
            name: name.to_owned(),
            r#type: ty.to_owned().into(),
            required: true,
            ..pb::schema::Attribute::default()
        }
    }

    fn wire_schema(attributes: Vec<pb::schema::Attribute>) -> pb::Schema {
        pb::Schema { version: 2, block: Some(pb::schema::Block { attributes, ..pb::schema::Block::default() }) }
    }

    #[test]
    fn round_trips_schema() {
        let flagged = |name: &str, flag: fn(&mut Attribute)| {
            let mut attribute = Attribute::new(name, Type::list(Type::Number));
            flag(&mut attribute);
            attribute
        };
        let attributes = vec![
            flagged("a", |a| a.required = true),
            flagged("b", |a| (a.optional, a.computed) = (true, true)),
            flagged("c", |a| (a.sensitive, a.write_only) = (true, true)),
            flagged("d", |a| a.deprecation = Some(String::new())),
            Attribute::nested("e", Nesting::Map, vec![flagged("f", |a| a.description = "what".into())]),
        ];
        let inner = Block { attributes: vec![flagged("g", |a| a.optional = true)], ..Block::default() };
        let nested =
            |nesting| NestedBlock { name: "n".into(), nesting, block: inner.clone(), min_items: 1, max_items: 3 };
        let blocks = [Nesting::Single, Nesting::Group, Nesting::List, Nesting::Set, Nesting::Map].map(nested);
        let schema = Schema { version: 4, block: Block { attributes, blocks: blocks.into(), ..Block::default() } };
        let function = FunctionSignature {
            parameters: Vec::new(),
            variadic: None,
            returns: Type::Dynamic,
            summary: "short".to_owned(),
            description: "long".into(),
            deprecation: Some("use another".to_owned()),
        };
        let offered = ProviderSchema {
            provider: schema.clone(),
            provider_meta: Some(schema.clone()),
            resources: [("x_a".into(), schema.clone())].into(),
            identities: [("x_a".into(), IdentitySchema { version: 1, attributes: Vec::new() })].into(),
            data_sources: [("x_b".into(), schema.clone())].into(),
            ephemeral_resources: [("x_c".into(), schema.clone())].into(),
            list_resources: [("x_d".into(), schema.clone())].into(),
            state_stores: [("x_e".into(), schema.clone())].into(),
            actions: [("x_f".into(), schema)].into(),
            functions: [("f".into(), function)].into(),
        };
        let sent = GetProviderSchemaResponse { schema: Arc::new(offered), ..GetProviderSchemaResponse::default() };
        let identities = crate::wire6::encode_identity_schemas(&sent.schema.identities);
        assert_eq!(decode_provider_schema(crate::wire6::encode_provider_schema(&sent), identities), sent);
    }

    #[test]
    fn skips_and_reports_invalid_components() {
        let mut odd = wire_attribute("rules", "");
        odd.nested_type = Some(pb::schema::Object {
            attributes: vec![wire_attribute("port", "\"nombre\"")],
            nesting: pb::schema::object::NestingMode::List.into(),
            ..pb::schema::Object::default()
        });
        let resource_schemas = [
            ("x_good".to_owned(), wire_schema(vec![wire_attribute("a", "\"string\"")])),
            ("x_bad".to_owned(), wire_schema(vec![odd])),
        ];
        let response = pb::get_provider_schema::Response {
            resource_schemas: resource_schemas.into(),
            ..pb::get_provider_schema::Response::default()
        };
        let read = decode_provider_schema(response, BTreeMap::new());
        assert_eq!(read.schema.resources.keys().map(|name| &**name).collect::<Vec<_>>(), ["x_good"]);
        let diagnostics: Vec<_> = read.diagnostics.iter().collect();
        assert_eq!(diagnostics.len(), 1);
        let start = "The resource x_bad was skipped: rules: port: invalid type";
        assert!(diagnostics[0].detail.starts_with(start), "{}", diagnostics[0].detail);
        assert!(!read.diagnostics.has_errors());
    }
}
