//! The values that a configuration sets and that the host does not mark, by attribute path.
//!
//! The host's own plan prints such a value, so a short secret that happens to match it reveals nothing there.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::{Path, PathStep, Value};
use denobridge_core::schema::{Attribute, AttributeType, Block, Nesting};
use serde_json::Value as Json;

use super::inputs::{nested_objects, unmarked_attribute};
use super::known_secrets::leaf_text;
use super::secrets::{attribute_secrecy, is_pulumi_secret};

/// The names that a configuration sets, each with the names below it. The elements of a list are merged.
///
/// A name has none below it if its value is a scalar, or an expression whose parts are not known.
#[derive(Default)]
pub(crate) struct ConfiguredNames(BTreeMap<Arc<str>, Self>);

impl ConfiguredNames {
    /// Returns `None` for the configuration of a deletion.
    pub(crate) fn from_config(config: &Value) -> Option<Self> {
        config.as_entries()?;

        let mut names = Self::default();
        names.add_value(config);
        Some(names)
    }

    /// Reads the `expressions` of a resource in a Terraform plan.
    pub(crate) fn from_expressions(expressions: &Json) -> Option<Self> {
        expressions.as_object()?;

        let mut names = Self::default();
        names.add_expressions(expressions);
        Some(names)
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Self> {
        self.0.get(name)
    }

    /// Returns `false` if the configuration is known to omit `path`.
    pub(crate) fn may_contain(&self, path: &[&str]) -> bool {
        let [name, rest @ ..] = path else { return true };
        self.0.is_empty() || self.get(name).is_some_and(|names| names.may_contain(rest))
    }

    fn add_value(&mut self, value: &Value) {
        for element in value.as_elements().unwrap_or_default() {
            self.add_value(element);
        }
        for (name, field) in value.as_entries().into_iter().flatten().filter(|(_, field)| !field.is_null()) {
            self.0.entry(Arc::clone(name)).or_default().add_value(field);
        }
    }

    fn add_expressions(&mut self, json: &Json) {
        for block in json.as_array().into_iter().flatten() {
            self.add_expressions(block);
        }

        for (name, field) in json.as_object().into_iter().flatten() {
            match name.as_str() {
                "constant_value" => self.add_expressions(field),
                "references" if field[0].is_string() => {}
                _ if field.is_null() || field.get("constant_value").is_some_and(Json::is_null) => {}
                _ => self.0.entry(name.as_str().into()).or_default().add_expressions(field),
            }
        }
    }
}

/// An attribute path without indices.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct NamePath(Vec<Box<str>>);

impl From<&Path> for NamePath {
    fn from(path: &Path) -> Self {
        let names = path.steps().iter().filter_map(|step| match step {
            PathStep::Attribute(name) | PathStep::Key(name) => Some(Box::from(&**name)),
            _ => None,
        });
        Self(names.collect())
    }
}

impl NamePath {
    pub(super) fn push(&mut self, name: &str) {
        self.0.push(name.into());
    }

    pub(super) fn pop(&mut self) {
        self.0.pop();
    }
}

#[derive(Default)]
pub(super) struct UnmarkedArguments {
    by_path: HashMap<NamePath, HashSet<Arc<str>>>,
    path: NamePath,
}

impl UnmarkedArguments {
    pub(super) fn contains(&self, path: &NamePath, text: &str) -> bool {
        self.by_path.get(path).is_some_and(|values| values.contains(text))
    }

    pub(super) fn add_block(&mut self, block: &Block, object: &Value, configured: Option<&ConfiguredNames>) {
        self.add_attributes(&block.attributes, object, configured);

        for nested in &block.blocks {
            let configured = configured.and_then(|names| names.get(&nested.name));
            let value = unmarked_attribute(object, &nested.name);

            self.path.push(&nested.name);
            self.add_nested(nested.nesting, value, configured, &|this, element, configured| {
                this.add_block(&nested.block, element, configured);
            });
            self.path.pop();
        }
    }

    fn add_attributes(&mut self, attributes: &[Attribute], object: &Value, configured: Option<&ConfiguredNames>) {
        for attribute in attributes {
            // Only a configuration can set an attribute that is not computed.
            let configured = configured.and_then(|names| names.get(&attribute.name));
            if (attribute.computed && configured.is_none()) || attribute_secrecy(attribute).is_some() {
                continue;
            }

            self.path.push(&attribute.name);
            match (&attribute.ty, unmarked_attribute(object, &attribute.name)) {
                (_, None) => {}
                (AttributeType::Plain(_), Some(value)) => {
                    self.add_value(value, configured.filter(|_| attribute.computed))
                }
                (AttributeType::Nested(nested), value) => {
                    self.add_nested(nested.nesting, value, configured, &|this, element, configured| {
                        this.add_attributes(&nested.attributes, element, configured);
                    });
                }
            }
            self.path.pop();
        }
    }

    fn add_nested(
        &mut self,
        nesting: Nesting,
        value: Option<&Value>,
        configured: Option<&ConfiguredNames>,
        add_object: &dyn Fn(&mut Self, &Value, Option<&ConfiguredNames>),
    ) {
        if nesting != Nesting::Map {
            for object in nested_objects(nesting, value) {
                add_object(self, object, configured);
            }
            return;
        }

        for (key, object) in value.and_then(Value::as_entries).into_iter().flatten() {
            self.path.push(key);
            add_object(self, object, configured.and_then(|names| names.get(key)));
            self.path.pop();
        }
    }

    /// Adds the scalars in `value`. A provider may have computed the fields that `configured` omits.
    fn add_value(&mut self, value: &Value, configured: Option<&ConfiguredNames>) {
        if !value.marks().is_empty() || is_pulumi_secret(value) {
            return;
        }

        let text = leaf_text(value);
        if !text.is_empty() {
            self.by_path.entry(self.path.clone()).or_default().insert(text);
        }
        for element in value.as_elements().unwrap_or_default() {
            self.add_value(element, configured);
        }

        let configured = configured.filter(|names| !names.0.is_empty());
        for (name, field) in value.as_entries().into_iter().flatten() {
            let below = configured.and_then(|names| names.get(name));
            if configured.is_none() || below.is_some() {
                self.path.push(name);
                self.add_value(field, below);
                self.path.pop();
            }
        }
    }
}
