//! Finds the declared fields inside dynamic values whose Terraform or Pulumi name is not the declared one.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::component::to_plain_shape;
use super::folder::MANIFEST;
use super::names::snake_case;
use super::rules::DeclaredFields;
use super::schema::{SchemaLocation, Shape, nested_pulumi_name, read_object, read_value};
use super::{Description, ScriptPackage};

/// Describes each respelled field of the package's settings, props, outputs and function signatures.
///
/// Skips an invalid schema, which fails when the provider is built.
pub(super) fn find_respelled_fields(package: &ScriptPackage) -> Vec<String> {
    let mut fields = BTreeSet::new();
    if let Some(schema) = &package.config {
        FieldSearch { file: MANIFEST, prefix: &["config"], schema }.search_object(&mut fields);
    }

    for script in &package.scripts {
        let file = &script.file;
        let Description { props, write_only_props, state, sensitive_state, list, functions, .. } = &script.description;

        for schema in [props, write_only_props, state, sensitive_state, list].into_iter().flatten() {
            FieldSearch { file, prefix: &[], schema }.search_object(&mut fields);
        }

        for (name, function) in functions {
            let parameters = function.parameters.iter().chain(&function.variadic);
            let parameters = parameters.map(|parameter| (parameter.name.as_str(), &parameter.schema));

            for (part, schema) in parameters.chain([("returns", &function.returns)]) {
                FieldSearch { file, prefix: &[name, part], schema }.search_signature(&mut fields);
            }
        }
    }

    fields.into_iter().collect()
}

/// The search of one schema.
struct FieldSearch<'s> {
    file: &'s str,
    /// The schema's own path, for messages.
    prefix: &'s [&'s str],
    schema: &'s Json,
}

impl FieldSearch<'_> {
    fn search_object(&self, fields: &mut BTreeSet<String>) {
        let properties = read_object(self.schema, &SchemaLocation::new(self.file, "")).unwrap_or_default();
        self.search(&Shape::Object(properties.into()), &[], fields);
    }

    fn search_signature(&self, fields: &mut BTreeSet<String>) {
        if let Ok((shape, ..)) = read_value(self.schema, &SchemaLocation::new(self.file, "")) {
            self.search(&to_plain_shape(shape), &[], fields);
        }
    }

    fn search(&self, shape: &Shape, path: &[&str], fields: &mut BTreeSet<String>) {
        // A collection of dynamic values is itself dynamic, so only objects need to be entered.
        match shape {
            Shape::Object(properties) => {
                for property in properties.iter() {
                    self.search(&property.shape, &[path, &[&property.script]].concat(), fields);
                }
            }
            // A shape ends at a recursive reference, so take the names from the schema.
            Shape::Dynamic { .. } => {
                let DeclaredFields { names, has_open_object } = DeclaredFields::at(self.schema, path);

                // Only collections of objects are renamed, and every edition accepted snake case for a closed object.
                if shape.declared().properties().is_none() && !has_open_object {
                    return;
                }

                let value = [self.prefix, path].concat().join(".");
                for name in names {
                    if let Some(spellings) = describe_spellings(name) {
                        fields.insert(format!("{}: `{name}` in `{value}` is {spellings}", self.file));
                    }
                }
            }
            _ => {}
        }
    }
}

/// Lists the names of a field that differ from its `declared` one, or returns `None` if none does.
fn describe_spellings(declared: &str) -> Option<String> {
    let names = [("Terraform", snake_case(declared)?), ("Pulumi", nested_pulumi_name(declared).to_string())];
    let different = names.iter().filter(|(_, name)| name != declared);

    let spellings: Vec<_> = different.map(|(tool, name)| format!("`{name}` in {tool}")).collect();
    (!spellings.is_empty()).then(|| spellings.join(" and "))
}
