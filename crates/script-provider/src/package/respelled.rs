//! Finds the declared fields inside dynamic values that editions 1 and 2 spelled in another way.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::component::to_plain_shape;
use super::guarantees::read_properties;
use super::manifest::MANIFEST;
use super::names::snake_case;
use super::rules::DeclaredFields;
use super::schema::{Property, SchemaLocation, Shape, read_value};
use super::{Description, ScriptPackage};

/// Describes how each respelled field of the package's settings, props, outputs and function parameters changes.
///
/// Skips an invalid schema, which fails when the provider is built.
pub(super) fn find_respelled_fields(package: &ScriptPackage) -> BTreeSet<String> {
    let mut search = FieldSearch { file: MANIFEST, changes: BTreeSet::new() };
    search.add_inputs(&package.config, &["config"]);

    for script in &package.scripts {
        search.file = &script.file;
        let Description { props, write_only_props, state, sensitive_state, list, functions, .. } = &script.description;

        for schema in [props, write_only_props, list] {
            search.add_inputs(schema, &[]);
        }

        // An output that is also a prop has the configured spelling.
        let props = read_properties(&[props]);
        for output in read_properties(&[state, sensitive_state]) {
            let is_prop = props.iter().any(|prop| prop.script == output.script);
            search.add_renames(&output, &[], false, !is_prop);
        }

        // A function's result keeps the declared names.
        for (name, function) in functions {
            for parameter in function.parameters.iter().chain(&function.variadic) {
                if let Ok((shape, metadata, ..)) = read_value(&parameter.schema, &SchemaLocation::new("", ""))
                    && !metadata.keeps_names
                {
                    search.add_aliases(&parameter.schema, &to_plain_shape(shape), &[name, &parameter.name], &[]);
                }
            }
        }
    }

    search.changes
}

struct FieldSearch<'p> {
    /// The file that is being searched.
    file: &'p str,
    changes: BTreeSet<String>,
}

impl FieldSearch<'_> {
    /// Searches an object schema, whose own path in messages is `prefix`.
    fn add_inputs(&mut self, schema: &Option<Json>, prefix: &[&str]) {
        let Some(document) = schema else { return };

        for property in read_properties(&[schema]).iter().filter(|property| !property.metadata.keeps_names) {
            self.add_aliases(document, &property.shape, prefix, &[&property.script]);
            self.add_renames(property, prefix, false, false);
        }
    }

    /// Adds the keys in snake case that set a field of the input at `path`.
    fn add_aliases(&mut self, schema: &Json, shape: &Shape, prefix: &[&str], path: &[&str]) {
        // A collection of dynamic values is itself dynamic, so only objects need to be entered.
        if let Shape::Object(properties) = shape {
            for property in properties.iter().filter(|property| !property.metadata.keeps_names) {
                self.add_aliases(schema, &property.shape, prefix, &[path, &[&property.script]].concat());
            }
        }
        if !matches!(shape, Shape::Dynamic { .. }) {
            return;
        }

        // A shape ends at a recursive reference, so take the names from the schema.
        let DeclaredFields { names, has_open_object } = DeclaredFields::at(schema, path);

        // Every edition took snake case for a closed object, and an import only renames collections of objects.
        if !has_open_object && shape.declared().properties().is_none() {
            return;
        }

        let value = [prefix, path].concat().join(".");
        for name in names {
            if let Some(alias) = snake_case(name).filter(|alias| alias != name) {
                self.changes.insert(format!("{}: in `{value}`, the key `{alias}` sets `{name}`", self.file));
            }
        }
    }

    /// Adds the fields that programs read under a new name. Terraform only renames them in an output.
    fn add_renames(&mut self, property: &Property, parent: &[&str], is_in_dynamic: bool, is_output: bool) {
        let path = [parent, &[&property.script]].concat();

        for (tool, name, applies) in [("Terraform", &property.terraform, is_output), ("Pulumi", &property.pulumi, true)]
        {
            if is_in_dynamic && applies && *name != property.script {
                self.changes.insert(format!("{}: `{}` is renamed to `{name}` in {tool}", self.file, path.join(".")));
            }
        }

        // Only collections of objects are renamed. A union or a tuple keeps the declared names.
        let is_in_dynamic = is_in_dynamic || matches!(property.shape, Shape::Dynamic { .. });
        for field in property.shape.declared().properties().into_iter().flat_map(|fields| fields.iter()) {
            self.add_renames(field, &path, is_in_dynamic, is_output);
        }
    }
}
