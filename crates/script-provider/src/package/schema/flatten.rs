//! Flattens a schema: resolves references, merges `allOf` and extracts nullability.

use std::cell::Cell;

use denobridge_core::hinted::Hinted;
use serde_json::{Map, Value as Json};

use super::SchemaLocation;
use crate::package::ProviderError;
use crate::package::error::SchemaErrorKind;
use crate::package::rules::resolve_ref;

/// The maximum number of subschemas to merge for one document. An attribute takes two, or four with a `$ref`, so a
/// provider needs several gigabytes for a type of this size.
const MAX_MERGES: usize = 2_000_000;

/// A schema without references.
#[derive(Clone, Debug, Default)]
pub(super) struct FlatSchema {
    /// The keywords, without `$ref` and `allOf`.
    pub keywords: Map<String, Json>,
    /// Whether null is allowed.
    pub nullable: bool,
    /// Whether the schema refers to itself, which stops the traversal.
    pub recursive: bool,
    /// The `$ref`s that were followed to reach this schema.
    pub followed: Vec<String>,
}

/// Flattens the schemas of one document.
pub(super) struct SchemaDocument<'d> {
    /// The base for resolving references.
    pub root: &'d Json,
    /// The number of subschemas merged so far. A definition counts once for each path that leads to it.
    merges: Cell<usize>,
}

impl<'d> SchemaDocument<'d> {
    pub(super) fn new(root: &'d Json) -> Self {
        Self { root, merges: Cell::new(0) }
    }

    /// Flattens `schema`. `followed` lists the enclosing references, to detect recursion.
    pub(super) fn flatten(
        &self,
        schema: &Json,
        followed: &[String],
        location: &SchemaLocation<'_>,
    ) -> Result<FlatSchema, ProviderError> {
        let mut flat = FlatSchema { followed: followed.to_vec(), ..FlatSchema::default() };
        self.merge_schema(schema, followed, &mut flat, location)?;
        if !flat.recursive {
            self.extract_nullability(&mut flat, location)?;
        }
        Ok(flat)
    }

    /// Merges the keywords of `schema` into `flat`.
    ///
    /// `enclosing_refs` excludes the references of sibling schemas, because repeating one of those is not recursion.
    fn merge_schema(
        &self,
        schema: &Json,
        enclosing_refs: &[String],
        flat: &mut FlatSchema,
        location: &SchemaLocation<'_>,
    ) -> Result<(), ProviderError> {
        self.merges.set(self.merges.get() + 1);
        if self.merges.get() > MAX_MERGES {
            let reason =
                Hinted::new("the type is too large to load, because each `$ref` is expanded wherever it is used")
                    .or_hint("share fewer nested definitions, or declare part of the value as a free-form object");
            return Err(location.error(SchemaErrorKind::Invalid(reason.to_string())));
        }

        let keywords = match schema {
            Json::Bool(true) => return Ok(()),
            Json::Bool(false) => return Err(location.error(SchemaErrorKind::Never)),
            Json::Object(keywords) => keywords,
            _ => return Err(location.error(SchemaErrorKind::NoSchema)),
        };

        if let Some(reference) = keywords.get("$ref").and_then(Json::as_str) {
            if enclosing_refs.iter().any(|enclosing| enclosing == reference) {
                flat.recursive = true;
            } else {
                let target = resolve_ref(self.root, &schema["$ref"])
                    .ok_or_else(|| location.error(reference_error(reference)))?;
                flat.followed.push(reference.to_owned());
                let nested_refs = [enclosing_refs, &[reference.to_owned()]].concat();
                self.merge_schema(target, &nested_refs, flat, location)?;
            }
        }

        for part in keywords.get("allOf").and_then(Json::as_array).into_iter().flatten() {
            // Skip `if`/`then` subschemas, which constrain values but do not describe a type.
            if part.get("if").is_none() {
                self.merge_schema(part, enclosing_refs, flat, location)?;
            }
        }

        // Merge the schema's own keywords last, so that they take precedence over those from `$ref` and `allOf`.
        for (name, value) in keywords {
            if !matches!(name.as_str(), "$ref" | "allOf" | "$defs" | "definitions") {
                merge_keyword(&mut flat.keywords, name, value);
            }
        }
        Ok(())
    }

    /// Removes null from `type`, `enum`, `anyOf` and `oneOf`, and sets `nullable`.
    fn extract_nullability(&self, flat: &mut FlatSchema, location: &SchemaLocation<'_>) -> Result<(), ProviderError> {
        if let Some(Json::Array(types)) = flat.keywords.get("type") {
            let mut non_null: Vec<Json> = types.iter().filter(|name| *name != "null").cloned().collect();
            flat.nullable |= non_null.len() < types.len();
            let ty = if non_null.len() == 1 { non_null.remove(0) } else { Json::Array(non_null) };
            flat.keywords.insert("type".to_owned(), ty);
        }

        if let Some(Json::Array(values)) = flat.keywords.get_mut("enum") {
            let count = values.len();
            values.retain(|value| !value.is_null());
            flat.nullable |= values.len() < count;
        }

        for name in ["anyOf", "oneOf"] {
            let Some(Json::Array(branches)) = flat.keywords.get(name) else { continue };
            let non_null: Vec<Json> = branches.iter().filter(|branch| !is_null_schema(branch)).cloned().collect();
            flat.nullable |= non_null.len() < branches.len();

            let [branch] = non_null.as_slice() else {
                flat.keywords.insert(name.to_owned(), Json::Array(non_null));
                continue;
            };

            // Only one branch is left, so replace the union with that branch.
            flat.keywords.shift_remove(name);
            let outer = std::mem::take(&mut flat.keywords);
            let inner = self.flatten(branch, &flat.followed, location)?;
            *flat = FlatSchema { nullable: flat.nullable || inner.nullable, ..inner };

            // Outer keywords apply to the whole value and take precedence.
            for (name, value) in &outer {
                merge_keyword(&mut flat.keywords, name, value);
            }
            return Ok(());
        }
        Ok(())
    }
}

/// Returns the reason why `reference` has no target.
fn reference_error(reference: &str) -> SchemaErrorKind {
    if reference.starts_with('#') {
        SchemaErrorKind::UnknownReference(reference.to_owned())
    } else {
        SchemaErrorKind::ForeignReference(reference.to_owned())
    }
}

fn is_null_schema(schema: &Json) -> bool {
    schema.get("type").is_some_and(|name| name == "null") || schema.get("const").is_some_and(Json::is_null)
}

/// Adds a keyword to `keywords`. `properties` and `required` are combined with any existing value, not replaced.
fn merge_keyword(keywords: &mut Map<String, Json>, name: &str, value: &Json) {
    match (name, keywords.get_mut(name), value) {
        ("properties", Some(Json::Object(existing)), Json::Object(incoming)) => {
            for (property, schema) in incoming {
                let merged = match existing.get(property) {
                    Some(other) if other != schema => serde_json::json!({ "allOf": [other, schema] }),
                    _ => schema.clone(),
                };
                existing.insert(property.clone(), merged);
            }
        }
        ("required", Some(Json::Array(existing)), Json::Array(incoming)) => existing.extend(incoming.iter().cloned()),
        // A value that must be both an integer and a number is an integer.
        ("type", Some(Json::String(existing)), Json::String(incoming))
            if existing == "integer" && incoming == "number" => {}
        _ => {
            keywords.insert(name.to_owned(), value.clone());
        }
    }
}
