//! Builds the raw state of an older schema version.
//!
//! The current schema only supplies names here. Its types would convert, reorder or drop the values that an upgrade
//! has to read.

use std::collections::BTreeSet;
use std::mem::discriminant;
use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Type, json};
use denobridge_core::schema::{ProviderSchema, Schema};
use denobridge_sdk_gen::{Field, ObjectNames, PackageOptions, Refinements, Shape, generate};
use serde_json::{Map, Value as Json};

use super::names::{infer_terraform_name, is_camel_case, possible_terraform_names};
use super::own::{self, SENSITIVE_META, ValueMetadata};
use super::{DecodedState, META, parse_metadata, raw};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::outputs::element_shape;

/// Each alias copies its value, so the size of a state grows exponentially with the depth of its aliases.
const MAX_ALIAS_DEPTH: usize = 6;

/// How to write the keys of a stored value that may be an object or a map.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Spelling {
    /// Terraform names if the current schema has an object there, and otherwise the stored keys.
    Current,
    /// Like `Current`, with the other possible names of each key as aliases.
    Aliased,
    /// Like `Aliased`, with extra keys that only code which iterates over the keys can notice.
    Probed,
    /// Like `Current`, but a key that may belong to a map stays as it is stored.
    MapKeys,
}

/// Outputs that an older schema version wrote.
pub(crate) struct OlderState<'s> {
    outputs: &'s PropertyMap,
    names: &'s ObjectNames,
    /// The raw state as the current schema reads it.
    current: Json,
    metadata: Vec<ValueMetadata>,
}

impl<'s> OlderState<'s> {
    pub(crate) fn new(outputs: &'s PropertyMap, names: &'s ObjectNames, stored: &DecodedState) -> Self {
        let mut current = json::parse(&stored.raw).unwrap_or_default();
        for field in mismatched_fields(names, stored) {
            current[&*field.terraform] = Json::Null;
        }

        let records = [META, SENSITIVE_META].into_iter().filter_map(|name| parse_metadata(outputs, name).ok()?);
        let metadata = records.filter_map(|record| ValueMetadata::read(&record).ok()).collect();

        Self { outputs, names, current, metadata }
    }

    /// Returns the raw state, and the positions at which the spelling matters. A position is a path without indexes.
    pub(crate) fn encode(&self, spelling: impl Fn(&str) -> Spelling) -> (Map<String, Json>, BTreeSet<String>) {
        let mut outputs = self.outputs.clone();
        outputs.retain(|name, _| !name.starts_with("__"));

        let mut encoder = Encoder { metadata: &self.metadata, spelling: &spelling, ambiguous: BTreeSet::new() };
        let raw = encoder.entries(&outputs, Some(self.names), None, &self.current, "");
        (raw, encoder.ambiguous)
    }

    /// Returns the raw state for a bridged provider. Like the Go bridge, it converts the outputs that still match the
    /// current schema.
    pub(crate) fn into_bridged(mut self, stored: &DecodedState) -> Bytes {
        let (mut raw, _) = self.encode(|_| Spelling::Current);

        for field in mismatched_fields(self.names, stored) {
            self.current[&*field.terraform] = raw.remove(&*field.terraform).unwrap_or_default();
        }
        self.current.to_string().into()
    }
}

fn mismatched_fields<'n>(names: &'n ObjectNames, stored: &DecodedState) -> Vec<&'n Field> {
    stored.problems.iter().filter_map(|problem| names.by_pulumi(problem.path().first_property()?)).collect()
}

/// Rebuilds the exact raw state from the `schema` that wrote `outputs`. Returns `None` if they do not match it.
pub(crate) fn decode_with_schema(outputs: &PropertyMap, schema: &Schema) -> Option<Bytes> {
    let names = names_of(schema)?;

    // The Pulumi name of `id` depends on its options, which an old model need not repeat.
    let mut outputs = outputs.clone();
    if let Some(field) = names.by_terraform("id")
        && let Some(id) = outputs.get("id").or_else(|| outputs.get("idValue")).cloned()
    {
        outputs.entry(field.pulumi.to_string()).or_insert(id);
    }

    let stored = own::read(&outputs, &names).ok()?;
    stored.problems.is_empty().then_some(stored.raw)
}

fn names_of(schema: &Schema) -> Option<Arc<ObjectNames>> {
    let provider = ProviderSchema { resources: [("old_state".into(), schema.clone())].into(), ..Default::default() };
    let options = PackageOptions { name: "old".to_owned(), version: "0.0.0".to_owned(), ..Default::default() };
    let package = generate(&provider, &options, &Refinements::default()).ok()?;

    Some(Arc::clone(&package.names.resource("old:index:State")?.fields))
}

struct Encoder<'e> {
    metadata: &'e [ValueMetadata],
    spelling: &'e dyn Fn(&str) -> Spelling,
    ambiguous: BTreeSet<String>,
}

impl Encoder<'_> {
    fn value(&mut self, property: &PropertyValue, shape: Option<&Shape>, current: &Json, pointer: &str) -> Json {
        match (property.plain(), shape) {
            (PropertyValue::Null, _) => Json::Null,
            (_, Some(Shape::Dynamic)) => dynamic_value(property, current),
            (PropertyValue::Object(entries), Some(Shape::Object(names))) if may_be_object(entries, names) => {
                self.entries(entries, Some(names), None, current, pointer).into()
            }
            (PropertyValue::Object(entries), Some(Shape::Map(element))) if !is_element(entries, element) => {
                self.entries(entries, None, Some(element), current, pointer).into()
            }
            (PropertyValue::Object(entries), _) => self.entries(entries, None, None, &Json::Null, pointer).into(),
            (PropertyValue::Array(items), _) => self.items(items, shape, current, pointer),
            (PropertyValue::Number(double), _) => {
                let exact = self.metadata.iter().find_map(|metadata| metadata.exact_number(pointer, *double));
                exact.map_or_else(|| raw::number_to_json(*double), json::number)
            }
            _ => raw::to_untyped_json(property),
        }
    }

    fn items(&mut self, items: &[PropertyValue], shape: Option<&Shape>, current: &Json, pointer: &str) -> Json {
        let shape = shape.filter(|shape| matches!(shape, Shape::List(_) | Shape::Set(_) | Shape::Tuple(_)));

        let encode = |(index, item): (usize, &PropertyValue)| {
            let element = shape.map(|shape| element_shape(shape, index));
            self.value(item, element, &current[index], &format!("{pointer}/{index}"))
        };
        items.iter().enumerate().map(encode).collect()
    }

    fn field(&mut self, property: &PropertyValue, field: &Field, current: &Json, pointer: &str) -> Json {
        if field.flattened && !matches!(property.plain(), PropertyValue::Array(_) | PropertyValue::Null) {
            return self.items(std::slice::from_ref(property), Some(&field.shape), current, pointer);
        }

        let shape = if field.ty == Type::Dynamic { &Shape::Dynamic } else { &field.shape };
        self.value(property, Some(shape), current, pointer)
    }

    /// Encodes an object with the fields `names`, a map of `element`, or a value that the current schema lacks.
    fn entries(
        &mut self,
        entries: &PropertyMap,
        names: Option<&ObjectNames>,
        element: Option<&Shape>,
        current: &Json,
        pointer: &str,
    ) -> Map<String, Json> {
        let is_root = pointer.is_empty();
        let steps = Vec::from_iter(pointer.split('/').filter(|step| step.parse::<usize>().is_err()));
        let position = steps.join("/");

        let spelling = if steps.len() > MAX_ALIAS_DEPTH { Spelling::Current } else { (self.spelling)(&position) };
        let is_map = spelling == Spelling::MapKeys && !is_root && has_one_kind(entries);
        let is_object = names.is_some() && !is_map;

        let mut raw = Map::new();
        let mut aliases = Vec::new();
        for (key, property) in entries {
            let field = names.and_then(|names| names.by_pulumi(key));
            let name = match field {
                Some(field) => field.terraform.to_string(),
                None if is_object && !entries.contains_key(&infer_terraform_name(key)) => infer_terraform_name(key),
                None => key.clone(),
            };

            // The pointer must not depend on the spelling.
            let step = field.map_or(key.as_str(), |field| &field.terraform);
            let pointer = format!("{pointer}/{}", own::escape_key(step));
            let value = match field {
                Some(field) => self.field(property, field, &current[&name], &pointer),
                None => self.value(property, element, &current[&name], &pointer),
            };

            let mut other_names = possible_terraform_names(key, is_root);
            if !is_root {
                other_names.insert(key.clone());
            }
            other_names.remove(&name);

            // The keys of a declared map have no other names.
            if element.is_none() {
                aliases.extend(other_names.into_iter().map(|alias| (alias, name.clone())));
            }
            raw.insert(name, value);
        }

        // Terraform also stores the unset fields of an object.
        for field in names.filter(|_| is_object).into_iter().flat_map(ObjectNames::fields) {
            let name = field.terraform.to_string();
            if current.is_object() && !raw.contains_key(&name) {
                raw.insert(name.clone(), raw::unset_json(field));

                // A map must not gain this key, so a probe has to cover it.
                if !is_root {
                    aliases.push((name.clone(), name));
                }
            }
        }

        if !aliases.is_empty() {
            self.ambiguous.insert(position);
        }
        add_aliases(&mut raw, aliases, spelling);
        raw
    }
}

/// Adds each alias with the value of the name that it is paired with.
fn add_aliases(raw: &mut Map<String, Json>, aliases: Vec<(String, String)>, spelling: Spelling) {
    if !matches!(spelling, Spelling::Aliased | Spelling::Probed) {
        return;
    }

    for (alias, name) in aliases {
        let value = raw.get(&name).cloned().unwrap_or_default();
        if spelling == Spelling::Probed {
            raw.entry(format!("{alias}_probe")).or_insert_with(|| value.clone());
        }
        raw.entry(alias).or_insert(value);
    }
}

/// Returns a value with its type, as Terraform stores a dynamic attribute.
fn dynamic_value(property: &PropertyValue, current: &Json) -> Json {
    if !current.is_null() {
        return current.clone();
    }

    let untyped = raw::to_untyped_json(property);
    let value = json::from_json(&untyped, &json::implied_type(&untyped));
    value.and_then(|value| json::to_json(&value, &Type::Dynamic)).unwrap_or(untyped)
}

fn may_be_object(entries: &PropertyMap, names: &ObjectNames) -> bool {
    entries.keys().any(|key| names.by_pulumi(key).is_some()) || entries.keys().all(|key| is_camel_case(key))
}

/// Returns `true` if `entries` are an object that an upgrade has yet to put into a map of `element`.
fn is_element(entries: &PropertyMap, element: &Shape) -> bool {
    let is_field = |(key, value): (&String, &PropertyValue)| {
        matches!(element, Shape::Object(names) if names.by_pulumi(key).is_some())
            && !matches!(value.plain(), PropertyValue::Object(_))
    };
    !has_one_kind(entries) || entries.iter().any(is_field)
}

/// Returns `true` if the values could be the elements of a map, which share a type.
fn has_one_kind(entries: &PropertyMap) -> bool {
    let mut kinds = entries.values().filter(|value| !value.is_null()).map(|value| discriminant(value.plain()));
    let first = kinds.next();
    kinds.all(|kind| Some(kind) == first)
}

#[cfg(test)]
mod tests {
    use denobridge_core::schema::{Attribute, Block};
    use serde_json::json;

    use super::*;
    use crate::{Conventions, state};

    fn object<const N: usize>(entries: [(&str, PropertyValue); N]) -> PropertyMap {
        entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
    }

    #[test]
    fn bridged_state_without_delta_gets_terraform_names() {
        let disk = Type::object([("size_gb", Type::Number), ("labels", Type::map(Type::String))]);
        let attributes = vec![Attribute { optional: true, ..Attribute::new("disk", disk) }];
        let schema = Schema { version: 1, block: Block { attributes, ..Block::default() } };
        let names = names_of(&schema).unwrap();

        let labels = PropertyValue::Object(object([("costCentre", "a".into())]));
        let disk = object([("sizeGb", "20GB".into()), ("storageClass", "fast".into()), ("labels", labels)]);
        let outputs = object([("disk", PropertyValue::Object(disk))]);

        let stored = state::read(Conventions::GoBridge, &outputs, &names).unwrap();
        let raw = OlderState::new(&outputs, &names, &stored).into_bridged(&stored);

        let expected = json!({"size_gb": "20GB", "storage_class": "fast", "labels": {"costCentre": "a"}});
        assert_eq!(json::parse(&raw).unwrap()["disk"], expected);
    }
}
