//! The output of `providers schema -json`. Schemas give events from a plan file the same shape as events from a provider.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use denobridge_core::cty::{Type, type_json};
use denobridge_core::schema::{Attribute, Block, NestedBlock, Nesting};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value as Json;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ProviderSchemas {
    provider_schemas: HashMap<String, ProviderJson>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ProviderJson {
    resource_schemas: HashMap<String, SchemaJson>,
    data_source_schemas: HashMap<String, SchemaJson>,
    ephemeral_resource_schemas: HashMap<String, IgnoredAny>,
    action_schemas: HashMap<String, SchemaJson>,
}

/// A schema or a nested block.
#[derive(Default, Deserialize)]
#[serde(default)]
struct SchemaJson {
    block: BlockJson,
    nesting_mode: String,
}

/// A block or the type of a nested attribute.
#[derive(Default, Deserialize)]
#[serde(default)]
struct BlockJson {
    attributes: BTreeMap<Arc<str>, AttributeJson>,
    block_types: BTreeMap<Arc<str>, SchemaJson>,
    nesting_mode: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct AttributeJson {
    #[serde(rename = "type")]
    ty: Json,
    nested_type: Option<Box<BlockJson>>,
    computed: bool,
    sensitive: bool,
    write_only: bool,
}

impl ProviderSchemas {
    pub(super) fn type_names(&self) -> Vec<Arc<str>> {
        let names = self.provider_schemas.values().flat_map(|provider| {
            let others = provider.ephemeral_resource_schemas.keys().chain(provider.action_schemas.keys());
            provider.resource_schemas.keys().chain(provider.data_source_schemas.keys()).chain(others)
        });
        names.map(|name| name.as_str().into()).collect()
    }

    pub(super) fn action_block(&self, provider: &str, type_name: &str) -> Option<Block> {
        Some(self.provider_schemas.get(provider)?.action_schemas.get(type_name)?.block.decode())
    }

    pub(super) fn block(&self, provider: &str, type_name: &str, is_data_source: bool) -> Option<Block> {
        let provider = self.provider_schemas.get(provider)?;
        let schemas = if is_data_source { &provider.data_source_schemas } else { &provider.resource_schemas };
        Some(schemas.get(type_name)?.block.decode())
    }
}

/// Stands in for a missing schema. Every attribute is dynamic, so the strictest redaction rules apply.
pub(super) fn dynamic_block(objects: [&Json; 3]) -> Block {
    let fields: BTreeMap<_, _> = objects.into_iter().filter_map(Json::as_object).flatten().collect();
    let attribute = |name: &String| Attribute { computed: true, ..Attribute::new(name.as_str(), Type::Dynamic) };
    Block { attributes: fields.into_keys().map(attribute).collect(), ..Block::default() }
}

impl BlockJson {
    fn decode(&self) -> Block {
        let blocks = self.block_types.iter().map(|(name, nested)| NestedBlock {
            name: Arc::clone(name),
            nesting: parse_nesting(&nested.nesting_mode),
            block: nested.block.decode(),
            min_items: 0,
            max_items: 0,
        });
        let attributes = self.attributes.iter().map(|(name, attribute)| attribute.decode(name));
        Block { attributes: attributes.collect(), blocks: blocks.collect(), ..Block::default() }
    }
}

impl AttributeJson {
    fn decode(&self, name: &str) -> Attribute {
        let typed = match &self.nested_type {
            Some(nested) => Attribute::nested(name, parse_nesting(&nested.nesting_mode), nested.decode().attributes),
            None => Attribute::new(name, type_json::decode(self.ty.to_string().as_bytes()).unwrap_or(Type::Dynamic)),
        };
        Attribute { computed: self.computed, sensitive: self.sensitive, write_only: self.write_only, ..typed }
    }
}

fn parse_nesting(mode: &str) -> Nesting {
    match mode {
        "list" => Nesting::List,
        "set" => Nesting::Set,
        "map" => Nesting::Map,
        "group" => Nesting::Group,
        _ => Nesting::Single,
    }
}
