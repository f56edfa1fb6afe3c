//! Applies the marks of secrets. A mark hides its own attribute, or else the nearest attribute that contains the value.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::flatten::SchemaDocument;
use super::shape::{Property, Shape};
use crate::package::names::snake_case;
use crate::package::rules::resolve_ref;

/// JSON Schema's own keyword and its variants. They hide a value, but do not keep it out of the state.
pub(in crate::package) const WRITE_ONLY_KEYWORDS: [&str; 3] = ["writeOnly", "x-write-only", "x-writeOnly"];

/// The keywords that mark a secret if they are `true`.
pub(in crate::package) const SECRET_KEYWORDS: [&str; 3] = ["x-sensitive", "x-secret", "x-ms-secret"];

/// The names that mark an object as secret.
const GROUP_NAMES: [&str; 2] = ["sensitive", "writeOnly"];

/// The number of references, branches and arrays through which a group may lead to its object.
const MAX_GROUP_DEPTH: usize = 8;

/// Returns `true` if the keywords of `schema` itself mark its value as secret.
pub fn has_secret_mark(schema: &Json) -> bool {
    let has_keyword = SECRET_KEYWORDS.iter().chain(&WRITE_ONLY_KEYWORDS).any(|keyword| schema[keyword] == true);
    schema["x-sensitive"] != false && (has_keyword || schema["format"] == "password")
}

impl SchemaDocument<'_> {
    /// Marks the properties in `shape` that `schema` declares sensitive. Returns `true` if a mark belongs to none of
    /// them, so that the whole value is sensitive.
    pub(super) fn apply_marks(&self, schema: &Json, shape: &mut Shape) -> bool {
        self.visit(schema, shape, &mut BTreeSet::new())
    }

    /// `visited` holds the references that were followed for this value, and whether its shape was dynamic.
    fn visit(&self, schema: &Json, shape: &mut Shape, visited: &mut BTreeSet<(String, bool)>) -> bool {
        let is_dynamic = matches!(shape, Shape::Dynamic { .. });
        let mut is_sensitive = has_secret_mark(schema);

        for (keyword, value) in schema.as_object().into_iter().flatten() {
            is_sensitive |= match (keyword.as_str(), value, &mut *shape) {
                ("$ref", Json::String(reference), shape) if visited.insert((reference.clone(), is_dynamic)) => {
                    resolve_ref(self.root, value).is_some_and(|target| self.visit(target, shape, visited))
                }
                ("properties", Json::Object(fields), shape @ Shape::Object(_)) => {
                    fields.iter().fold(false, |found, (name, field)| found | self.mark_field(name, field, shape))
                }
                ("properties", Json::Object(fields), _)
                    if fields.iter().any(|(name, field)| self.is_group(name, field)) =>
                {
                    true
                }
                ("items", Json::Object(_), Shape::List(element)) | ("additionalProperties", _, Shape::Map(element)) => {
                    self.apply_marks(value, element)
                }
                // These subschemas describe the same value.
                ("allOf" | "anyOf" | "oneOf" | "then" | "else" | "dependentSchemas", _, shape) => {
                    let branches = subschemas(keyword, value).into_iter();
                    branches.fold(false, |found, branch| found | self.visit(branch, shape, visited))
                }
                // Any other subschema describes a part that has no attribute.
                _ => subschemas(keyword, value).iter().any(|part| self.visit(part, &mut Shape::dynamic(), visited)),
            };
        }

        // An attribute can opt out of the mark of a definition that it refers to.
        is_sensitive && (is_dynamic || schema["x-sensitive"] != false)
    }

    /// Applies the marks of one field of `object`. Returns `true` if it has a mark but no property.
    fn mark_field(&self, name: &str, schema: &Json, object: &mut Shape) -> bool {
        let is_group = self.is_group(name, schema);

        let name = snake_case(name).unwrap_or_default();
        let Some(property) = object.properties_mut().iter_mut().find(|property| *property.terraform == name) else {
            return is_group || self.apply_marks(schema, &mut Shape::dynamic());
        };

        property.metadata.sensitive |= self.apply_marks(schema, &mut property.shape) || is_group;
        false
    }

    /// Returns `true` if the name of a field marks it as secret. A flag with such a name is no secret.
    fn is_group(&self, name: &str, schema: &Json) -> bool {
        GROUP_NAMES.contains(&name) && schema["x-sensitive"] != false && self.holds_objects(schema, MAX_GROUP_DEPTH)
    }

    fn holds_objects(&self, schema: &Json, depth: usize) -> bool {
        let types = schema["type"].as_array().map_or(std::slice::from_ref(&schema["type"]), Vec::as_slice);
        if types.iter().any(|ty| ty == "object") || schema.get("properties").is_some() {
            return true;
        }

        let target = resolve_ref(self.root, &schema["$ref"]);
        let parts = schema.as_object().into_iter().flatten().flat_map(|(keyword, value)| subschemas(keyword, value));
        depth > 0 && parts.chain(target).any(|part| self.holds_objects(part, depth - 1))
    }
}

/// Returns the schemas in a keyword's value that can describe data.
fn subschemas<'s>(keyword: &str, value: &'s Json) -> Vec<&'s Json> {
    match (keyword, value) {
        ("properties" | "patternProperties" | "dependentSchemas", Json::Object(named)) => named.values().collect(),
        ("allOf" | "anyOf" | "oneOf" | "prefixItems" | "items", Json::Array(listed)) => listed.iter().collect(),
        ("items" | "additionalItems" | "unevaluatedItems" | "contains" | "then" | "else", _)
        | ("additionalProperties" | "unevaluatedProperties" | "propertyNames", _) => vec![value],
        _ => Vec::new(),
    }
}

/// Marks the props, at any depth, whose declaration in `outputs` is sensitive.
pub(in crate::package) fn copy_marks(outputs: &[Property], props: &mut [Property]) {
    for prop in props {
        let Some(output) = outputs.iter().find(|output| output.terraform == prop.terraform) else { continue };

        prop.metadata.sensitive |= output.metadata.sensitive;
        if let Some(nested) = output.shape.properties() {
            copy_marks(nested, prop.shape.properties_mut());
        }
    }
}
