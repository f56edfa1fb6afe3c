//! Completes each `discriminator`, so that its `mapping` lists all subtypes in every version of OpenAPI.

use std::collections::HashSet;

use serde_json::{Value as Json, json};

use super::{Document, elements, entries};

/// How many schemas are searched for the ancestors of one subtype.
const MAX_ANCESTORS: usize = 32;

/// The pointer to the named schemas of a document.
fn schemas_pointer(root: &Json) -> &'static str {
    if root.get("definitions").is_some() { "/definitions" } else { "/components/schemas" }
}

/// Returns the reference to a named schema of the main file.
fn named_reference(root: &Json, name: &str) -> String {
    let escaped = name.replace('~', "~0").replace('/', "~1");
    format!("0#{}/{escaped}", schemas_pointer(root))
}

impl Document {
    /// Adds each named schema that inherits a discriminator through `allOf` to the mapping of that discriminator.
    pub(super) fn add_implicit_subtypes(&mut self) {
        let root = self.root();
        let schemas = root.pointer(schemas_pointer(root)).unwrap_or(&Json::Null);

        let mut subtypes = Vec::new();
        for (name, schema) in entries(schemas) {
            let value = schema["x-discriminator-value"].as_str().unwrap_or(name);
            for base in self.discriminated_ancestors(schema) {
                subtypes.push((base.to_owned(), value.to_owned(), named_reference(root, name)));
            }
        }

        for (base, value, reference) in subtypes {
            let Some(discriminator) = self.target_mut(&base).and_then(|base| base.get_mut("discriminator")) else {
                continue;
            };

            // In Swagger 2.0, a discriminator is only the name of its field.
            if !discriminator.is_object() {
                *discriminator = json!({ "propertyName": discriminator.take() });
            }
            if !discriminator["mapping"].is_object() {
                discriminator["mapping"] = json!({});
            }
            if discriminator["mapping"].get(&value).is_none() {
                discriminator["mapping"][value] = json!(reference);
            }
        }
    }

    /// Returns the references to the schemas with a discriminator that `schema` extends.
    fn discriminated_ancestors<'d>(&'d self, schema: &'d Json) -> Vec<&'d str> {
        let parents = |schema: &'d Json| elements(&schema["allOf"]).iter().filter_map(|part| part["$ref"].as_str());

        let mut pending: Vec<_> = parents(schema).collect();
        let mut seen = HashSet::new();
        let mut ancestors = Vec::new();
        while let Some(reference) = pending.pop()
            && seen.len() < MAX_ANCESTORS
        {
            if !seen.insert(reference) {
                continue;
            }

            let parent = self.target(reference);
            if parent.get("discriminator").is_some() {
                ancestors.push(reference);
            }
            pending.extend(parents(parent));
        }
        ancestors
    }

    fn target_mut(&mut self, reference: &str) -> Option<&mut Json> {
        let (index, pointer) = reference.split_once('#')?;
        self.files.get_mut(index.parse::<usize>().ok()?)?.pointer_mut(pointer)
    }

    /// Returns the distinct subtypes of a schema, each with the value of the discriminator that selects it.
    pub(crate) fn subtypes<'d>(&'d self, base: &'d Json) -> Vec<(&'d str, &'d Json)> {
        let mut seen = HashSet::new();
        let mut subtypes = Vec::new();

        for (value, target) in entries(&base["discriminator"]["mapping"]) {
            let target = target.as_str().unwrap_or_default();

            // A target is a reference, or the name of a schema.
            let subtype = if target.contains('#') {
                self.target(target)
            } else {
                self.target(&named_reference(self.root(), target))
            };
            if !std::ptr::eq(subtype, base) && seen.insert(std::ptr::from_ref(subtype)) {
                subtypes.push((value.as_str(), subtype));
            }
        }
        subtypes
    }
}
