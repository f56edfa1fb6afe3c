//! The output of `providers schema -json`. Schemas give events from a plan file the same shape as events from a provider.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::Not;
use std::sync::Arc;

use denobridge_core::cty::{Type, type_json};
use denobridge_core::schema::{Attribute, Block, NestedBlock, Nesting};
use denobridge_hosts::terraform_plan::Plan;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::{SchemaEntry, SchemaSections};

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct ProviderSchemas {
    provider_schemas: HashMap<String, ProviderJson>,
    /// The names of all types, if only some of their schemas were loaded.
    #[serde(skip)]
    cached_type_names: Option<Vec<Arc<str>>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ProviderJson {
    provider: SchemaJson,
    resource_schemas: HashMap<String, SchemaJson>,
    data_source_schemas: HashMap<String, SchemaJson>,
    ephemeral_resource_schemas: HashMap<String, IgnoredAny>,
    action_schemas: HashMap<String, SchemaJson>,
}

/// A schema or a nested block.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct SchemaJson {
    block: BlockJson,
    #[serde(skip_serializing_if = "String::is_empty")]
    nesting_mode: String,
}

/// A block or the type of a nested attribute.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct BlockJson {
    attributes: BTreeMap<Arc<str>, AttributeJson>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    block_types: BTreeMap<Arc<str>, SchemaJson>,
    #[serde(skip_serializing_if = "String::is_empty")]
    nesting_mode: String,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct AttributeJson {
    #[serde(rename = "type")]
    ty: Json,
    #[serde(skip_serializing_if = "Option::is_none")]
    nested_type: Option<Box<BlockJson>>,
    #[serde(skip_serializing_if = "Not::not")]
    optional: bool,
    #[serde(skip_serializing_if = "Not::not")]
    computed: bool,
    #[serde(skip_serializing_if = "Not::not")]
    sensitive: bool,
    #[serde(skip_serializing_if = "Not::not")]
    write_only: bool,
}

/// Identifies one schema of a provider in the cache.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Section<'a> {
    Provider,
    Resource(&'a str),
    DataSource(&'a str),
    Action(&'a str),
}

impl Section<'_> {
    fn name(self, provider: &str) -> String {
        match self {
            Self::Provider => provider.to_owned(),
            Self::Resource(name) => format!("{provider} resource {name}"),
            Self::DataSource(name) => format!("{provider} data {name}"),
            Self::Action(name) => format!("{provider} action {name}"),
        }
    }
}

/// Names the section that lists all types. The name includes the tool's version, because a version manager's executable
/// can run any version. Change `v2` when the sections gain a field, so that older entries are replaced.
fn type_list_name(plan: &Plan) -> String {
    format!("types v2 {}", plan.terraform_version.as_deref().unwrap_or_default())
}

/// Returns the schemas that `plan` needs, each with its provider.
fn used_sections(plan: &Plan) -> BTreeSet<(&str, Section<'_>)> {
    let providers = plan.provider_blocks().filter_map(|(_, block)| block["full_name"].as_str());
    let mut sections: BTreeSet<_> = providers.map(|provider| (provider, Section::Provider)).collect();

    for resource in &plan.resource_changes {
        let name = &resource.type_name;
        let section = if resource.mode == "managed" { Section::Resource(name) } else { Section::DataSource(name) };
        sections.insert((&resource.provider_name, section));
    }
    for invocation in &plan.action_invocations {
        sections.insert((&invocation.provider_name, Section::Action(&invocation.type_name)));
    }
    sections
}

impl ProviderSchemas {
    /// Loads the schemas that `plan` needs. Returns `None` unless the entry has all of them.
    pub(super) fn load(entry: &dyn SchemaEntry, plan: &Plan) -> Option<Self> {
        let used = used_sections(plan);
        let mut names: Vec<_> = used.iter().map(|(provider, section)| section.name(provider)).collect();
        names.push(type_list_name(plan));
        let stored = entry.load(&names)?;

        let type_names = serde_json::from_slice(stored.get(&type_list_name(plan))?).ok()?;
        let mut schemas = Self { cached_type_names: Some(type_names), ..Self::default() };
        for (address, section) in used {
            let schema = serde_json::from_slice(stored.get(&section.name(address))?).ok()?;
            schemas.provider_schemas.entry(address.to_owned()).or_default().insert(section, schema);
        }
        Some(schemas)
    }

    /// Splits the schemas for the cache. `plan` must come from the same tool.
    pub(super) fn to_sections(&self, plan: &Plan) -> serde_json::Result<SchemaSections> {
        let mut sections = SchemaSections::new();
        sections.insert(type_list_name(plan), serde_json::to_vec(&self.type_names())?);

        for (address, provider) in &self.provider_schemas {
            for (section, schema) in provider.sections() {
                sections.insert(section.name(address), serde_json::to_vec(schema)?);
            }
        }
        Ok(sections)
    }

    pub(super) fn type_names(&self) -> Vec<Arc<str>> {
        if let Some(names) = &self.cached_type_names {
            return names.clone();
        }

        let mut names = Vec::new();
        for provider in self.provider_schemas.values() {
            names.extend(provider.resource_schemas.keys());
            names.extend(provider.data_source_schemas.keys());
            names.extend(provider.ephemeral_resource_schemas.keys());
            names.extend(provider.action_schemas.keys());
        }

        names.into_iter().map(|name| name.as_str().into()).collect()
    }

    pub(super) fn provider_block(&self, provider: &str) -> Option<Block> {
        let schemas = self.provider_schemas.get(provider)?;
        Some(schemas.provider.block.decode())
    }

    pub(super) fn action_block(&self, provider: &str, type_name: &str) -> Option<Block> {
        let schemas = self.provider_schemas.get(provider)?;
        let action = schemas.action_schemas.get(type_name)?;
        Some(action.block.decode())
    }

    pub(super) fn block(&self, provider: &str, type_name: &str, is_data_source: bool) -> Option<Block> {
        let provider = self.provider_schemas.get(provider)?;
        let schemas = if is_data_source { &provider.data_source_schemas } else { &provider.resource_schemas };
        Some(schemas.get(type_name)?.block.decode())
    }
}

impl ProviderJson {
    fn sections(&self) -> impl Iterator<Item = (Section<'_>, &SchemaJson)> {
        let resources = self.resource_schemas.iter().map(|(name, schema)| (Section::Resource(name), schema));
        let data_sources = self.data_source_schemas.iter().map(|(name, schema)| (Section::DataSource(name), schema));
        let actions = self.action_schemas.iter().map(|(name, schema)| (Section::Action(name), schema));

        std::iter::once((Section::Provider, &self.provider)).chain(resources).chain(data_sources).chain(actions)
    }

    fn insert(&mut self, section: Section<'_>, schema: SchemaJson) {
        let (schemas, name) = match section {
            Section::Provider => {
                self.provider = schema;
                return;
            }
            Section::Resource(name) => (&mut self.resource_schemas, name),
            Section::DataSource(name) => (&mut self.data_source_schemas, name),
            Section::Action(name) => (&mut self.action_schemas, name),
        };
        schemas.insert(name.to_owned(), schema);
    }
}

/// Builds a substitute for a missing schema. Every attribute is dynamic, so the strictest redaction rules apply.
pub(super) fn dynamic_block(objects: &[&Json]) -> Block {
    inferred_block(objects, |_| true)
}

/// Infers a schema from `objects`, whose sensitive attributes must already be marked.
///
/// Within a dynamic attribute, a harmless field such as `http_tokens` is redacted because its name suggests a secret.
/// All other attributes therefore get a concrete type, so that a policy sees the same values as with the real schema.
pub(super) fn inferred_block(objects: &[&Json], is_dynamic: impl Fn(&str) -> bool) -> Block {
    let attributes = values_by_field(objects).into_iter().map(|(name, values)| {
        let ty = if is_dynamic(name) { Type::Dynamic } else { infer_type(&values, false) };
        Attribute { computed: true, ..Attribute::new(name, ty) }
    });

    Block { attributes: attributes.collect(), ..Block::default() }
}

/// Infers a type that fits all `values`. The choice between a map and an object only affects how paths are written.
fn infer_type(values: &[&Json], is_element: bool) -> Type {
    if values.iter().any(|value| value.is_array()) {
        let elements: Vec<_> = values.iter().filter_map(|value| value.as_array()).flatten().collect();
        return Type::list(infer_type(&elements, true));
    }
    if !values.iter().any(|value| value.is_object()) {
        // Redaction treats all primitive types alike.
        return Type::String;
    }

    let types: Vec<_> =
        values_by_field(values).into_iter().map(|(name, values)| (name, infer_type(&values, false))).collect();

    // Assume that a JSON object of primitives is a map, such as `tags`. In a list, it is more likely a nested block.
    if !is_element && types.iter().all(|(_, ty)| ty.is_primitive()) {
        return Type::map(Type::String);
    }
    Type::object(types)
}

fn values_by_field<'a>(objects: &[&'a Json]) -> BTreeMap<&'a str, Vec<&'a Json>> {
    let mut fields = BTreeMap::<_, Vec<_>>::new();
    for (name, value) in objects.iter().filter_map(|object| object.as_object()).flatten() {
        fields.entry(name.as_str()).or_default().push(value);
    }
    fields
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
        let attribute = match &self.nested_type {
            Some(nested) => Attribute::nested(name, parse_nesting(&nested.nesting_mode), nested.decode().attributes),
            None => {
                let ty = type_json::decode(self.ty.to_string().as_bytes()).unwrap_or(Type::Dynamic);
                Attribute::new(name, ty)
            }
        };

        Attribute {
            optional: self.optional,
            computed: self.computed,
            sensitive: self.sensitive,
            write_only: self.write_only,
            ..attribute
        }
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    impl SchemaEntry for SchemaSections {
        fn exists(&self) -> bool {
            true
        }

        fn load(&self, names: &[String]) -> Option<SchemaSections> {
            names.iter().map(|name| Some((name.clone(), self.get(name)?.clone()))).collect()
        }

        fn save(&self, _: &SchemaSections) {}
    }

    fn plan(version: &str, mode: &str, type_name: &str) -> Plan {
        let change = json!({"address": "a.b", "mode": mode, "type": type_name, "name": "b", "provider_name": "acme", "change": {}});
        serde_json::from_value(json!({"terraform_version": version, "resource_changes": [change]})).unwrap()
    }

    #[test]
    fn loads_only_used_schemas() {
        let secret = json!({"attributes": {"key": {"type": "string", "sensitive": true}}});
        let block = json!({"block_types": {"auth": {"nesting_mode": "set", "block": secret}}});
        let provider = json!({"resource_schemas": {"box": {"block": block}, "crate": {}}});
        let schemas: ProviderSchemas = serde_json::from_value(json!({"provider_schemas": {"acme": provider}})).unwrap();

        let used = plan("1.9.0", "managed", "box");
        let entry = schemas.to_sections(&used).unwrap();
        let loaded = ProviderSchemas::load(&entry, &used).unwrap();
        assert_eq!(loaded.block("acme", "box", false), schemas.block("acme", "box", false));
        assert_eq!(loaded.block("acme", "crate", false), None);
        assert_eq!(loaded.type_names(), schemas.type_names());

        for other in [plan("1.10.0", "managed", "box"), plan("1.9.0", "data", "box"), plan("1.9.0", "managed", "bag")] {
            assert!(ProviderSchemas::load(&entry, &other).is_none());
        }
    }
}
