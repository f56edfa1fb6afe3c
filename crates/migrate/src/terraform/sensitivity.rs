//! Converts between the `sensitive_attributes` of Terraform state and marks on values.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::cty::json::{from_json, implied_type};
use denobridge_core::cty::{Marks, Path, PathStep, Value, ValueKind};
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedBlock, Nesting};
use denobridge_pulumi::property_value::PropertyValue;
use serde_json::{Map, Value as Json, json};

use super::state::Instance;
use crate::hcl_writer::format_traversal;

/// The Pulumi input that stores the original `sensitive_attributes` when they differ from those that the secret inputs
/// imply. Pulumi hides this input, and the next update drops it.
const SENSITIVE_PATHS_INPUT: &str = "__sensitive_attributes";

/// Returns the input that lets [`decode_sensitive_paths`] restore `original`, unless it equals `implied`.
pub(crate) fn encode_sensitive_paths(original: &[Json], implied: &[Path]) -> Option<(String, PropertyValue)> {
    let is_implied =
        original.len() == implied.len() && implied.iter().all(|path| original.contains(&path_to_json(path)));
    if is_implied {
        return None;
    }

    let encoded = json!(original).to_string();
    Some((SENSITIVE_PATHS_INPUT.to_owned(), PropertyValue::String(encoded)))
}

/// Returns the original `sensitive_attributes` of a resource that has not been updated since it left Terraform.
pub(crate) fn decode_sensitive_paths(inputs: &Map<String, Json>) -> Option<Vec<Json>> {
    serde_json::from_str(inputs.get(SENSITIVE_PATHS_INPUT)?.as_str()?).ok()
}

/// Returns the marked attributes of an instance whose provider is not loaded.
pub(crate) fn mark_without_schema(instance: &Instance) -> Value {
    let value = instance
        .attributes
        .as_ref()
        .and_then(|json| from_json(json, &implied_type(json)).ok())
        .unwrap_or_else(|| Value::tuple([]));
    mark_paths(value, &instance.sensitive_attributes)
}

/// Marks each string that contains a secret, since Terraform loses the mark when a provider copies a sensitive value.
pub(crate) fn mark_secret_copies(value: &Value, is_copy: impl Fn(&str) -> bool) -> Value {
    let mut copies = Vec::new();
    let mut pending = vec![(Path::root(), value)];
    while let Some((path, part)) = pending.pop() {
        if part.as_str().is_some_and(&is_copy) {
            copies.push(path_to_json(&path));
        }

        for (step, child) in child_values(part) {
            if child.marks().is_empty() {
                pending.push((path.clone().then(step), child));
            }
        }
    }

    mark_paths(value.clone(), &copies)
}

/// Marks the value at each path.
pub(crate) fn mark_paths(mut value: Value, paths: &[Json]) -> Value {
    for path in paths {
        let steps = path.as_array().map(Vec::as_slice).unwrap_or_default();
        value = mark_path(&value, steps);
    }
    value
}

/// Marks the value at `steps` as secret. A step that cannot be followed, such as one into a set, marks the whole value.
fn mark_path(value: &Value, steps: &[Json]) -> Value {
    if value.is_null() {
        return value.clone();
    }

    let Some((step, rest)) = steps.split_first() else { return value.clone().with_marks(Marks::SECRET) };
    // An attribute step holds its name directly, while an index step wraps its key in a typed value.
    let key = if step["type"] == "get_attr" { &step["value"] } else { &step["value"]["value"] };

    let mark_item = |items: &[Value]| {
        let index = usize::try_from(key.as_u64()?).ok()?;
        let mut items = items.to_vec();
        items[index] = mark_path(items.get(index)?, rest);
        Some(items)
    };
    let mark_entry = |entries: &BTreeMap<Arc<str>, Value>| {
        let mut entries = entries.clone();
        // A state upgrade may have removed the attribute.
        if let Some(entry) = entries.get_mut(key.as_str()?) {
            *entry = mark_path(entry, rest);
        }
        Some(entries)
    };

    let marked = match value.kind() {
        ValueKind::List(ty, list) => mark_item(list).map(|items| Value::list(ty.clone(), items)),
        ValueKind::Tuple(tuple) => mark_item(tuple).map(Value::tuple),
        ValueKind::Map(ty, map) => mark_entry(map).map(|entries| Value::map(ty.clone(), entries)),
        ValueKind::Object(object) => mark_entry(object).map(Value::object),
        _ => None,
    };
    match marked {
        Some(marked) => marked.with_marks(value.marks()),
        None => value.clone().with_marks(Marks::SECRET),
    }
}

/// Returns the paths that Terraform records for a resource: sensitive attributes, and the secrets of its configuration.
/// Any other path would make the next plan show an update.
pub(crate) fn sensitive_paths(block: &Block, state: &Value, config: &Value) -> Vec<Path> {
    let mut paths = Vec::new();
    for value in [&state.clone().without_marks_deep(), config] {
        collect_object_paths(&block.attributes, &block.blocks, value, &Path::root(), &mut paths);
    }

    paths.sort_by_cached_key(format_traversal);
    paths.dedup();
    paths
}

fn collect_object_paths(
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    object: &Value,
    path: &Path,
    paths: &mut Vec<Path>,
) {
    for attribute in attributes {
        let Some(value) = object.attribute(&attribute.name) else { continue };
        let value = inherit_marks(value, object);
        let path = path.clone().attribute(Arc::clone(&attribute.name));

        match &attribute.ty {
            _ if attribute.sensitive => paths.push(path),
            _ if attribute.write_only => {}
            // Nested attributes can be sensitive in the schema, so follow the schema unless the whole value is marked.
            AttributeType::Nested(nested) if value.marks().is_empty() => {
                collect_nested_paths(nested.nesting, &nested.attributes, &[], &value, &path, paths);
            }
            _ => collect_value_paths(&value, path, paths),
        }
    }

    for nested in blocks {
        let Some(value) = object.attribute(&nested.name) else { continue };
        let Block { attributes, blocks, .. } = &nested.block;
        let path = path.clone().attribute(Arc::clone(&nested.name));
        collect_nested_paths(nested.nesting, attributes, blocks, &inherit_marks(value, object), &path, paths);
    }
}

/// Copies the marks of `block` to a non-null `part`, since a block cannot be sensitive as a whole.
pub(crate) fn inherit_marks(part: &Value, block: &Value) -> Value {
    if part.is_null() { part.clone() } else { part.clone().with_marks(block.marks()) }
}

fn collect_nested_paths(
    nesting: Nesting,
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    value: &Value,
    path: &Path,
    paths: &mut Vec<Path>,
) {
    if matches!(nesting, Nesting::Single | Nesting::Group) {
        return collect_object_paths(attributes, blocks, value, path, paths);
    }

    let mut element_paths = Vec::new();
    for (step, element) in child_values(value) {
        let element = inherit_marks(element, value);
        collect_object_paths(attributes, blocks, &element, &path.clone().then(step), &mut element_paths);
    }

    // A path cannot address an element of a set, so one sensitive element makes the whole set sensitive.
    if nesting == Nesting::Set && !element_paths.is_empty() {
        paths.push(path.clone());
    } else {
        paths.extend(element_paths);
    }
}

fn collect_value_paths(value: &Value, path: Path, paths: &mut Vec<Path>) {
    if is_sensitive(value) {
        paths.push(path);
        return;
    }

    for (step, element) in child_values(value) {
        let step = match (value.kind(), step) {
            (ValueKind::Object(_), PathStep::Key(name)) => PathStep::Attribute(name),
            (_, step) => step,
        };
        collect_value_paths(element, path.clone().then(step), paths);
    }
}

/// Returns `true` if Terraform treats the whole value as sensitive.
pub(crate) fn is_sensitive(value: &Value) -> bool {
    let marks = match value.kind() {
        ValueKind::Set(..) => value.marks_deep(),
        _ => value.marks(),
    };
    !marks.is_empty()
}

fn child_values(value: &Value) -> impl Iterator<Item = (PathStep, &Value)> {
    let items = (0..).map(PathStep::Index).zip(value.as_elements().unwrap_or_default());
    let entries = value.as_entries().into_iter().flatten().map(|(key, entry)| (PathStep::Key(Arc::clone(key)), entry));
    items.chain(entries)
}

/// Converts `path` to the syntax of a state file.
pub(crate) fn path_to_json(path: &Path) -> Json {
    path.steps()
        .iter()
        .map_while(|step| match step {
            PathStep::Attribute(name) => Some(json!({"type": "get_attr", "value": name})),
            PathStep::Key(key) => Some(json!({"type": "index", "value": {"value": key, "type": "string"}})),
            PathStep::Index(index) => Some(json!({"type": "index", "value": {"value": index, "type": "number"}})),
            PathStep::Element(_) => None,
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::Type;

    use super::*;

    #[test]
    fn sensitive_paths_round_trip_as_marks() {
        let strings = || [Value::string("a"), Value::string("b")];
        let value = Value::object([
            ("list", Value::list(Type::String, strings())),
            ("map", Value::map(Type::String, ["j", "k"].into_iter().zip(strings()))),
            ("set", Value::set(Type::String, strings())),
        ]);
        let path = |name| Path::root().attribute(name);
        let paths = [path("list").index(1), path("map").key("k"), path("set").index(0), path("removed")];
        let mut found = Vec::new();
        collect_value_paths(&mark_paths(value, &paths.each_ref().map(path_to_json)), Path::root(), &mut found);
        assert_eq!(found, [path("list").index(1), path("map").key("k"), path("set")]);
    }
}
