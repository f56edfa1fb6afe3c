//! Finds the variables that `--readable` must not reveal, because Terraform never prints a part of them.

use std::collections::HashSet;

use denobridge_pulumi::property_value::{PropertyMap, PropertyValue, json};
use denobridge_sdk_gen::{ObjectNames, Shape};
use serde_json::Value as Json;

use super::matching::{element_shape, field_term, pair_elements};
use super::plan::MigrationPlan;
use super::source::SourceWorkspace;
use super::variables::field_shape;
use crate::terraform::evaluation::{Inputs, SourceKind, Term};
use crate::terraform::origins::Selector;

#[derive(Default)]
struct Uses {
    /// The inputs of each unmarked argument, with the texts in its stored value.
    plain: Vec<(Inputs, Vec<String>)>,
    sensitive: Inputs,
}

/// Returns the variables with a part that a sensitive argument uses, and that no unmarked argument prints.
pub(super) fn find_variables(plan: &MigrationPlan, source: &SourceWorkspace<'_>) -> HashSet<String> {
    let mut uses = Uses::default();
    for resource in &plan.resources {
        uses.add_fields(&resource.arguments, &resource.pulumi.inputs, resource.converter.names());
    }
    for data in plan.data_sources.values() {
        uses.add_fields(&data.arguments, &data.inputs, &data.names.fields);
    }
    for provider in &plan.providers {
        let Some(arguments) = source.evaluation.providers.get(&provider.block) else { continue };
        uses.add_fields(arguments, &provider.settings.values, &plan.packages.all[provider.package].names().provider);
    }
    for output in &plan.outputs {
        uses.add(&output.term, &output.value);
    }

    // All stages share their keys. The resources of another stage only have the marks of the state, which may be
    // incomplete. They therefore never show that a value is printed.
    let planned: HashSet<_> = plan.resources.iter().map(|resource| &resource.address).collect();
    for (address, _, instance) in source.instances.iter().filter(|(address, ..)| !planned.contains(address)) {
        for (name, argument) in source.evaluation.resources.get(address).and_then(Term::entries).unwrap_or_default() {
            if instance.sensitive_attributes.iter().any(|path| path[0]["value"] == name) {
                uses.sensitive.add(&argument.inputs());
            }
        }
    }

    let is_printed = |name: &String, path: &[Selector]| {
        let value = source.evaluation.variables.get(name).and_then(|variable| variable.value_at(path));
        value.is_some_and(|value| uses.prints(name, path, value))
    };
    uses.sensitive
        .variable_parts()
        .filter(|(name, path)| !is_printed(name, path))
        .map(|(name, _)| name.clone())
        .collect()
}

/// Returns the keys and scalars of a value, at any depth.
fn texts(value: &Json) -> Vec<String> {
    match value {
        Json::Null => Vec::new(),
        Json::String(text) => vec![text.clone()],
        Json::Array(items) => items.iter().flat_map(texts).collect(),
        Json::Object(entries) => entries.keys().cloned().chain(entries.values().flat_map(texts)).collect(),
        scalar => vec![scalar.to_string()],
    }
}

impl Uses {
    /// Returns `true` if an unmarked argument uses this part of a variable, and contains the whole text of its `value`.
    fn prints(&self, name: &str, path: &[Selector], value: &Json) -> bool {
        let wanted = texts(value);

        self.plain.iter().any(|(inputs, printed)| {
            let is_used = inputs.variable_parts().any(|(other, part)| other == name && path.starts_with(part));
            is_used && wanted.iter().all(|text| printed.iter().any(|printed| printed.contains(text)))
        })
    }

    fn add(&mut self, term: &Term, value: &PropertyValue) {
        let inputs = term.inputs();

        // The result of a data source inherits the inputs of its arguments, but does not show them.
        let uses_data = inputs.uses.iter().any(|used| matches!(used.source, SourceKind::Data(_)));
        if value.contains_secret() {
            self.sensitive.add(&inputs);
        } else if inputs.has_variable() && !uses_data {
            self.plain.push((inputs, texts(&json::encode_value(value))));
        }
    }

    fn add_fields(&mut self, term: &Term, values: &PropertyMap, names: &ObjectNames) {
        for field in names.fields() {
            let Some(value) = values.get(&*field.pulumi) else { continue };
            self.add_value(&field_term(term, field), value, field_shape(field));
        }
    }

    fn add_value(&mut self, term: &Term, value: &PropertyValue, shape: &Shape) {
        let is_sensitive = value.contains_secret();
        match (value, shape, term.items()) {
            (PropertyValue::Object(values), Shape::Object(names), _) => self.add_fields(term, values, names),
            (PropertyValue::Object(values), ..) if is_sensitive => {
                for (key, value) in values {
                    self.add_value(&term.attribute(key), value, element_shape(shape));
                }
            }
            (PropertyValue::Array(values), _, Some(items)) if is_sensitive => {
                for (partner, item) in pair_elements(&items, values, shape).into_iter().zip(&items) {
                    match partner {
                        Some(position) => self.add_value(item, &values[position], element_shape(shape)),
                        None => self.sensitive.add(&item.inputs()),
                    }
                }
            }
            _ => self.add(term, value),
        }
    }
}
