//! Compares stored properties with the current schema, which may have renamed or removed some of them.

use std::collections::BTreeSet;

use denobridge_sdk_gen::{ObjectNames, Shape};

use super::names::infer_terraform_name;
use crate::property_value::{PropertyMap, PropertyValue};

/// A summary of the non-null properties in inputs or outputs.
#[derive(Default)]
pub(crate) struct Outline {
    /// The attribute paths as the raw state spells them, without indexes or map keys.
    pub(crate) paths: BTreeSet<String>,
    /// Whether the schema lacks one of the properties.
    pub(crate) has_undeclared: bool,
}

impl Outline {
    pub(crate) fn of(properties: &PropertyMap, names: &ObjectNames) -> Self {
        let mut outline = Self::default();
        outline.add_object(properties, names, "");
        outline
    }

    fn add_object(&mut self, properties: &PropertyMap, names: &ObjectNames, parent: &str) {
        for (name, value) in properties.iter().filter(|(name, value)| !name.starts_with("__") && !value.is_null()) {
            if let Some(field) = names.by_pulumi(name) {
                self.add_value(value, &field.shape, &format!("{parent}{}", field.terraform));
            } else {
                self.paths.insert(format!("{parent}{}", infer_terraform_name(name)));
                self.has_undeclared = true;
            }
        }
    }

    fn add_value(&mut self, value: &PropertyValue, shape: &Shape, path: &str) {
        self.paths.insert(path.to_owned());

        match (value.plain(), shape) {
            (PropertyValue::Object(fields), Shape::Object(names)) => {
                self.add_object(fields, names, &format!("{path}."))
            }
            (PropertyValue::Object(entries), Shape::Map(element)) => {
                entries.values().for_each(|entry| self.add_value(entry, element, path));
            }
            (PropertyValue::Array(items), Shape::List(element)) => {
                items.iter().for_each(|item| self.add_value(item, element, path));
            }
            _ => {}
        }
    }
}
