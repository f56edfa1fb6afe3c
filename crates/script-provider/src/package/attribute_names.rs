//! Converts between script names (`maxSize`), which authors write, and attribute names (`max_size`), which hosts use.

use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep, Type, Value};
use denobridge_core::schema::{Attribute, AttributeType, Block, Nesting};
use serde_json::Value as Json;

/// The prop under which the script library groups write-only props.
const WRITE_ONLY_KEY: &str = "writeOnly";

fn script_name(attribute: &Attribute) -> Option<&Arc<str>> {
    attribute.annotations.as_ref()?.script_name.as_ref()
}

fn find_by_script_name<'a>(attributes: &'a [Attribute], name: &str) -> Option<&'a Attribute> {
    attributes.iter().find(|attribute| script_name(attribute).is_some_and(|candidate| **candidate == *name))
}

/// Returns the name of the top-level attribute that a script calls `name`.
///
/// An attribute with exactly that name takes precedence, so `id` always refers to the object's ID.
pub fn attribute_name<'b>(block: &'b Block, name: &str) -> Option<&'b str> {
    if let Some(attribute) = block.attributes.iter().find(|attribute| *attribute.name == *name) {
        return Some(&attribute.name);
    }

    find_by_script_name(&block.attributes, name).map(|attribute| &*attribute.name)
}

/// Converts a script's props to a configuration. Write-only props may be inline or grouped under `writeOnly`.
pub fn props_to_config(block: &Block, props: &Json) -> Json {
    let has_write_only = block.attributes.iter().any(|attribute| attribute.write_only);
    let is_grouped = has_write_only && props[WRITE_ONLY_KEY].is_object();

    let mut flat: serde_json::Map<_, _> = object_fields(props).collect();
    if is_grouped && let Some(group) = flat.remove(WRITE_ONLY_KEY) {
        flat.extend(object_fields(&group));
    }

    rename_fields(&block.attributes, &Json::Object(flat))
}

/// Renames the fields of an object at any depth. Unknown fields are kept, so that validation reports them.
pub fn rename_fields(attributes: &[Attribute], object: &Json) -> Json {
    if !object.is_object() {
        return object.clone();
    }

    object_fields(object)
        .map(|(name, value)| match find_by_script_name(attributes, &name) {
            Some(attribute) => (attribute.name.to_string(), rename_nested(attribute, value)),
            None => (name, value),
        })
        .collect()
}

fn rename_nested(attribute: &Attribute, value: Json) -> Json {
    let AttributeType::Nested(nested) = &attribute.ty else { return value };
    let rename = |object: &Json| rename_fields(&nested.attributes, object);

    match (nested.nesting, &value) {
        (Nesting::Map, Json::Object(entries)) => {
            entries.iter().map(|(key, item)| (key.clone(), rename(item))).collect()
        }
        (_, Json::Array(items)) => items.iter().map(rename).collect(),
        _ => rename(&value),
    }
}

/// Renames the fields of a function argument from script names to attribute names.
///
/// Parameter types do not record script names. Their names always convert to snake case and back, so fields are matched
/// by ignoring case and underscores.
pub fn rename_argument_fields(ty: &Type, value: &Json) -> Json {
    match (ty, value) {
        (Type::List(element), Json::Array(items)) => {
            items.iter().map(|item| rename_argument_fields(element, item)).collect()
        }
        (Type::Map(element), Json::Object(_)) => {
            object_fields(value).map(|(key, item)| (key, rename_argument_fields(element, &item))).collect()
        }
        (Type::Object(object), Json::Object(_)) => object_fields(value)
            .map(|(name, item)| {
                let attribute = object
                    .attributes
                    .iter()
                    .find(|(snake_name, _)| snake_name.replace('_', "").eq_ignore_ascii_case(&name));
                match attribute {
                    Some((snake_name, ty)) => (snake_name.to_string(), rename_argument_fields(ty, &item)),
                    None => (name, item),
                }
            })
            .collect(),
        _ => value.clone(),
    }
}

/// Converts the attribute names in `path` to script names.
pub fn script_path(block: &Block, path: &Path) -> Path {
    let mut attributes = block.attributes.as_slice();
    let mut renamed = Path::root();
    for step in path.steps() {
        let PathStep::Attribute(name) = step else {
            renamed.push(step.clone());
            continue;
        };

        let attribute = attributes.iter().find(|attribute| attribute.name == *name);
        let name = attribute.and_then(script_name).unwrap_or(name);
        renamed.push(PathStep::Attribute(Arc::clone(name)));

        attributes = match attribute.map(|attribute| &attribute.ty) {
            Some(AttributeType::Nested(nested)) => &nested.attributes,
            _ => &[],
        };
    }
    renamed
}

/// Returns the attributes of `object` that the script declares and `wanted` accepts.
pub fn declared_attributes(block: &Block, object: &Value, wanted: impl Fn(&Attribute) -> bool) -> Value {
    let mut attributes = Vec::new();
    for attribute in &block.attributes {
        let is_declared_by_script = script_name(attribute).is_some();
        if is_declared_by_script
            && wanted(attribute)
            && let Some(value) = object.attribute(&attribute.name)
        {
            attributes.push((Arc::clone(&attribute.name), value.clone()));
        }
    }
    Value::object(attributes)
}

/// Iterates over the fields of a JSON object. The iterator is empty for any other value.
pub fn object_fields(json: &Json) -> impl Iterator<Item = (String, Json)> + use<> {
    json.as_object().cloned().unwrap_or_default().into_iter()
}
