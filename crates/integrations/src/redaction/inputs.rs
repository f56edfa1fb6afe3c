//! The inputs of a resource that the host does not mark.
//!
//! The host's own plan prints them, so hiding one because it contains another resource's short secret, such as
//! `postgres`, would only keep it from policies.

use std::collections::HashSet;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::schema::{Attribute, AttributeType, Block, Nesting};

use super::arguments::{ConfiguredNames, NamePath, UnmarkedArguments};
use super::known_secrets::leaf_text;
use super::secrets::{attribute_secrecy, is_pulumi_secret};

/// The length in bytes from which a secret also hides unmarked inputs.
const DISTINCTIVE_LEN: usize = 16;

pub(super) fn is_distinctive(secret: &str) -> bool {
    secret.trim().len() >= DISTINCTIVE_LEN
}

/// A resource's unmarked inputs.
#[derive(Default)]
pub(crate) struct UnmarkedInputs {
    /// Their strings, numbers and map keys, which no short secret of another resource hides at any path.
    texts: HashSet<Arc<str>>,
    arguments: UnmarkedArguments,
    /// Whether the inputs come from a configuration, unlike those of a deletion.
    pub(super) is_configured: bool,
}

impl UnmarkedInputs {
    /// Collects the inputs in `state`, which must have the host's marks.
    pub(crate) fn new(block: &Block, state: &Value, configured: Option<&ConfiguredNames>) -> Self {
        let mut inputs = Self { is_configured: configured.is_some(), ..Self::default() };
        inputs.add_block(block, state, configured);
        inputs.arguments.add_block(block, state, configured);
        inputs
    }

    pub(super) fn contains(&self, text: &str) -> bool {
        self.texts.contains(text)
    }

    /// Returns `true` if the configuration sets `text` at `path`.
    pub(super) fn is_argument(&self, path: &NamePath, text: &str) -> bool {
        self.arguments.contains(path, text)
    }

    fn add_block(&mut self, block: &Block, object: &Value, configured: Option<&ConfiguredNames>) {
        self.add_attributes(&block.attributes, object, configured);

        for nested in &block.blocks {
            for element in nested_objects(nested.nesting, unmarked_attribute(object, &nested.name)) {
                self.add_block(&nested.block, element, None);
            }
        }
    }

    fn add_attributes(&mut self, attributes: &[Attribute], object: &Value, configured: Option<&ConfiguredNames>) {
        for attribute in attributes {
            let is_set = configured.map_or(attribute.optional, |names| names.get(&attribute.name).is_some());
            if (attribute.computed && !is_set) || attribute_secrecy(attribute).is_some() {
                continue;
            }

            match (&attribute.ty, unmarked_attribute(object, &attribute.name)) {
                (_, None) => {}
                (AttributeType::Plain(_), Some(value)) => self.add_value(value),
                (AttributeType::Nested(nested), value) => {
                    for element in nested_objects(nested.nesting, value) {
                        self.add_attributes(&nested.attributes, element, None);
                    }
                }
            }
        }
    }

    fn add_value(&mut self, value: &Value) {
        if !value.marks().is_empty() || is_pulumi_secret(value) {
            return;
        }

        self.texts.insert(leaf_text(value));
        self.texts.extend(value.as_entries().into_iter().flatten().map(|(key, _)| Arc::clone(key)));
        for child in value.children() {
            self.add_value(child);
        }
    }
}

pub(super) fn unmarked_attribute<'v>(object: &'v Value, name: &str) -> Option<&'v Value> {
    object.attribute(name).filter(|value| object.marks().is_empty() && value.marks().is_empty())
}

pub(super) fn nested_objects(nesting: Nesting, value: Option<&Value>) -> Vec<&Value> {
    match nesting {
        Nesting::Single | Nesting::Group => Vec::from_iter(value),
        Nesting::List | Nesting::Set | Nesting::Map => value.into_iter().flat_map(Value::children).collect(),
    }
}
