//! Encodes schemas. Annotations are dropped, because the protocol cannot represent them.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::{Type, type_json};
use denobridge_core::provider::GetProviderSchemaResponse;
use denobridge_core::schema::{
    Attribute, AttributeType, Block, Description, DescriptionKind, FunctionParameter, FunctionSignature,
    IdentitySchema, NestedBlock, NestedObject, Nesting, Schema,
};

use super::{diagnostics, encode_capabilities};
use crate::proto::tfplugin6 as pb;

/// Encodes the schemas of a provider and all its components.
pub(crate) fn encode_provider_schema(response: &GetProviderSchemaResponse) -> pb::get_provider_schema::Response {
    let schema = &response.schema;
    let actions = schema
        .actions
        .iter()
        .map(|(name, action)| (name.to_string(), pb::ActionSchema { schema: Some(encode_schema(action)) }));

    pb::get_provider_schema::Response {
        provider: Some(encode_schema(&schema.provider)),
        provider_meta: schema.provider_meta.as_ref().map(encode_schema),
        resource_schemas: encode_schemas(&schema.resources),
        data_source_schemas: encode_schemas(&schema.data_sources),
        ephemeral_resource_schemas: encode_schemas(&schema.ephemeral_resources),
        list_resource_schemas: encode_schemas(&schema.list_resources),
        state_store_schemas: encode_schemas(&schema.state_stores),
        action_schemas: actions.collect(),
        functions: encode_functions(&schema.functions),
        server_capabilities: Some(encode_capabilities(response.server_capabilities)),
        diagnostics: diagnostics(response.diagnostics.clone()),
    }
}

/// Encodes the identity schemas of a provider's resources.
pub(crate) fn encode_identity_schemas(
    identities: &BTreeMap<Arc<str>, IdentitySchema>,
) -> BTreeMap<String, pb::ResourceIdentitySchema> {
    identities.iter().map(|(name, schema)| (name.to_string(), encode_identity_schema(schema))).collect()
}

fn encode_identity_schema(schema: &IdentitySchema) -> pb::ResourceIdentitySchema {
    let identity_attributes = schema
        .attributes
        .iter()
        .map(|attribute| pb::resource_identity_schema::IdentityAttribute {
            name: attribute.name.to_string(),
            r#type: encode_type(&attribute.ty),
            required_for_import: attribute.required_for_import,
            optional_for_import: attribute.optional_for_import,
            description: attribute.description.clone(),
        })
        .collect();

    pb::ResourceIdentitySchema { version: schema.version, identity_attributes }
}

/// Encodes the signatures of a provider's functions.
pub(crate) fn encode_functions(functions: &BTreeMap<Arc<str>, FunctionSignature>) -> BTreeMap<String, pb::Function> {
    functions.iter().map(|(name, signature)| (name.to_string(), encode_function(signature))).collect()
}

fn encode_function(signature: &FunctionSignature) -> pb::Function {
    pb::Function {
        parameters: signature.parameters.iter().map(encode_parameter).collect(),
        variadic_parameter: signature.variadic.as_ref().map(encode_parameter),
        r#return: Some(pb::function::Return { r#type: encode_type(&signature.returns) }),
        summary: signature.summary.clone(),
        description: signature.description.text.clone(),
        description_kind: encode_description_kind(&signature.description),
        deprecation_message: encode_deprecation(signature.deprecation.as_ref(), "This function is deprecated."),
    }
}

fn encode_parameter(parameter: &FunctionParameter) -> pb::function::Parameter {
    pb::function::Parameter {
        name: parameter.name.to_string(),
        r#type: encode_type(&parameter.ty),
        allow_null_value: parameter.allow_null,
        allow_unknown_values: parameter.allow_unknown,
        description: parameter.description.text.clone(),
        description_kind: encode_description_kind(&parameter.description),
    }
}

fn encode_schemas(schemas: &BTreeMap<Arc<str>, Schema>) -> BTreeMap<String, pb::Schema> {
    schemas.iter().map(|(name, component)| (name.to_string(), encode_schema(component))).collect()
}

fn encode_schema(schema: &Schema) -> pb::Schema {
    pb::Schema { version: schema.version, block: Some(encode_block(&schema.block)) }
}

fn encode_block(block: &Block) -> pb::schema::Block {
    pb::schema::Block {
        // Terraform reads the version from the enclosing schema and ignores the block's version.
        version: 0,
        attributes: block.attributes.iter().map(encode_attribute).collect(),
        block_types: block.blocks.iter().map(encode_nested_block).collect(),
        description: block.description.text.clone(),
        description_kind: encode_description_kind(&block.description),
        deprecated: block.deprecation.is_some(),
        deprecation_message: block.deprecation.clone().unwrap_or_default(),
        computed: block.computed,
    }
}

fn encode_nested_block(nested: &NestedBlock) -> pb::schema::NestedBlock {
    use pb::schema::nested_block::NestingMode;

    let nesting = match nested.nesting {
        Nesting::Single => NestingMode::Single,
        Nesting::Group => NestingMode::Group,
        Nesting::List => NestingMode::List,
        Nesting::Set => NestingMode::Set,
        Nesting::Map => NestingMode::Map,
    };

    pb::schema::NestedBlock {
        type_name: nested.name.to_string(),
        block: Some(encode_block(&nested.block)),
        nesting: nesting.into(),
        min_items: i64::try_from(nested.min_items).unwrap_or(i64::MAX),
        max_items: i64::try_from(nested.max_items).unwrap_or(i64::MAX),
    }
}

fn encode_attribute(attribute: &Attribute) -> pb::schema::Attribute {
    let (ty, nested_type) = match &attribute.ty {
        AttributeType::Plain(ty) => (encode_type(ty), None),
        AttributeType::Nested(nested) => (bytes::Bytes::new(), Some(encode_object(nested))),
    };

    pb::schema::Attribute {
        name: attribute.name.to_string(),
        r#type: ty,
        nested_type,
        description: attribute.description.text.clone(),
        description_kind: encode_description_kind(&attribute.description),
        required: attribute.required,
        optional: attribute.optional,
        computed: attribute.computed,
        sensitive: attribute.sensitive,
        write_only: attribute.write_only,
        deprecated: attribute.deprecation.is_some(),
        deprecation_message: attribute.deprecation.clone().unwrap_or_default(),
    }
}

// The deprecated `min_items` and `max_items` fields are left at zero.
#[allow(deprecated)]
fn encode_object(nested: &NestedObject) -> pb::schema::Object {
    use pb::schema::object::NestingMode;

    let nesting = match nested.nesting {
        // Nested attributes have no group mode. Single is the closest match.
        Nesting::Single | Nesting::Group => NestingMode::Single,
        Nesting::List => NestingMode::List,
        Nesting::Set => NestingMode::Set,
        Nesting::Map => NestingMode::Map,
    };

    pb::schema::Object {
        attributes: nested.attributes.iter().map(encode_attribute).collect(),
        nesting: nesting.into(),
        min_items: 0,
        max_items: 0,
    }
}

fn encode_type(ty: &Type) -> bytes::Bytes {
    type_json::encode(ty).into()
}

fn encode_description_kind(description: &Description) -> i32 {
    match description.kind {
        DescriptionKind::Plain => pb::StringKind::Plain,
        DescriptionKind::Markdown => pb::StringKind::Markdown,
    }
    .into()
}

/// Encodes a function's deprecation message, replacing an empty message with `default`.
///
/// Functions have no deprecation flag, so an empty message would mean that the function is not deprecated.
fn encode_deprecation(message: Option<&String>, default: &str) -> String {
    match message {
        None => String::new(),
        Some(message) if message.is_empty() => default.to_owned(),
        Some(message) => message.clone(),
    }
}

#[cfg(test)]
mod tests;
