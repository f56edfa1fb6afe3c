//! Queries on a script's JSON Schema.

use denobridge_script_provider::package::resolve_ref;
use serde_json::Value as Json;

/// How many references and unions to follow. Schemas can be recursive.
const MAX_INDIRECTIONS: usize = 8;

/// Returns `schema` and the schemas that it includes through local references and unions.
pub(crate) fn alternatives<'s>(root: &'s Json, schema: &'s Json) -> Vec<&'s Json> {
    alternatives_within(root, schema, MAX_INDIRECTIONS)
}

fn alternatives_within<'s>(root: &'s Json, schema: &'s Json, depth: usize) -> Vec<&'s Json> {
    let Some(depth) = depth.checked_sub(1) else { return Vec::new() };

    let mut schemas = vec![schema];
    if let Some(definition) = resolve_ref(root, &schema["$ref"]) {
        schemas.extend(alternatives_within(root, definition, depth));
    }

    for keyword in ["allOf", "anyOf", "oneOf"] {
        for branch in schema[keyword].as_array().into_iter().flatten() {
            schemas.extend(alternatives_within(root, branch, depth));
        }
    }
    schemas
}

/// Returns every schema that may apply to the field at `path`, following references and union branches.
pub(crate) fn at_path<'s>(root: &'s Json, path: &[&str]) -> Vec<&'s Json> {
    let expand = |schema| alternatives(root, schema);

    let mut schemas = expand(root);
    for name in path {
        // Paths omit indexes and keys, so look for the field in the elements of lists and maps too.
        let elements = elements(&schemas).into_iter().flat_map(expand);
        let parents = schemas.iter().copied().chain(elements);
        schemas = parents.filter_map(|schema| schema["properties"].get(name)).flat_map(expand).collect();
    }
    schemas
}

/// Whether a schema has several branches other than `null`.
pub(crate) fn is_union(schema: &Json) -> bool {
    let branches = ["anyOf", "oneOf"].into_iter().filter_map(|keyword| schema[keyword].as_array()).flatten();
    branches.filter(|branch| branch["type"] != "null").count() > 1
}

/// Returns the name and schema of each field that `schemas` declare.
pub(crate) fn properties<'s>(schemas: &[&'s Json]) -> Vec<(&'s String, &'s Json)> {
    schemas.iter().filter_map(|schema| schema["properties"].as_object()).flatten().collect()
}

/// Returns the schemas of the elements of lists and maps.
pub(crate) fn elements<'s>(schemas: &[&'s Json]) -> Vec<&'s Json> {
    let elements = schemas.iter().flat_map(|schema| [&schema["items"], &schema["additionalProperties"]]);
    elements.filter(|element| element.is_object()).collect()
}

/// Returns the values of a keyword. Arrays are flattened, so `enum` yields each of its members.
pub(crate) fn keyword_values<'s>(schemas: &[&'s Json], keyword: &str) -> Vec<&'s Json> {
    let mut values = Vec::new();
    for schema in schemas {
        match schema.get(keyword) {
            Some(Json::Array(items)) => values.extend(items),
            Some(value) => values.push(value),
            None => {}
        }
    }
    values
}

/// Gives the declared fields in `value` the names that `schemas` have for them, and drops those that are null.
///
/// Terraform spells `maxSize` as `max_size`, and represents an omitted field as null. The keys of maps are unchanged.
pub(crate) fn with_script_names(root: &Json, schemas: &[&Json], value: &Json) -> Json {
    let element_schemas: Vec<_> = elements(schemas).into_iter().flat_map(|schema| alternatives(root, schema)).collect();
    let convert_element = |element: &Json| with_script_names(root, &element_schemas, element);

    let entries = match value {
        Json::Array(items) => return items.iter().map(convert_element).collect(),
        Json::Object(entries) => entries,
        _ => return value.clone(),
    };

    let declared = properties(schemas);

    let mut converted = serde_json::Map::new();
    for (key, entry) in entries {
        let exact = declared.iter().find(|(name, _)| *name == key);
        let Some((name, schema)) =
            exact.or_else(|| declared.iter().find(|(name, _)| fold_name(name) == fold_name(key)))
        else {
            converted.insert(key.clone(), convert_element(entry));
            continue;
        };

        if !entry.is_null() {
            converted.insert((*name).clone(), with_script_names(root, &alternatives(root, schema), entry));
        }
    }
    Json::Object(converted)
}

/// Returns a form of a field's name that is the same in camel case and in snake case.
pub fn fold_name(name: &str) -> String {
    name.replace(['_', '-'], "").to_lowercase()
}

/// Whether a key appears anywhere in `json`.
pub(crate) fn contains_key(json: &Json, key: &str) -> bool {
    match json {
        Json::Object(fields) => fields.iter().any(|(name, value)| name == key || contains_key(value, key)),
        Json::Array(items) => items.iter().any(|item| contains_key(item, key)),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn renames_fields_but_not_map_keys() {
        let schema = json!({ "additionalProperties": { "properties": { "maxSize": {}, "note": {} } } });
        let value = json!({ "max_size": { "max_size": 1, "note": null } });
        assert_eq!(with_script_names(&schema, &[&schema], &value), json!({ "max_size": { "maxSize": 1 } }));
    }
}
