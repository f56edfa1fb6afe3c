//! Finds the paths at which two states differ.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::planning::same_value;
use denobridge_core::schema::{Attribute, AttributeType, Block, NestedObject, Nesting};

use super::known_secrets::KnownSecrets;
use super::lookup::SecretLookup;
use super::paths::{PathBuilder, PathSegment};
use super::secrets::attribute_secrecy;

/// Returns the most specific paths that changed, without revealing secrets. Sensitive attributes and sets are reported as a
/// whole. An object that was created or deleted is reported as the empty path.
#[must_use]
pub fn drift(block: &Block, prior: &Value, new: &Value, known: &KnownSecrets) -> Vec<String> {
    let known = known.lookup();
    let mut finder = DriftFinder { known: &known, path: PathBuilder::default(), paths: Vec::new() };
    finder.compare_block(block, prior, new);
    finder.paths
}

struct DriftFinder<'k> {
    known: &'k SecretLookup<'k>,
    path: PathBuilder,
    paths: Vec<String>,
}

type CompareFn<'e> = dyn FnMut(&mut DriftFinder<'_>, &Value, &Value) + 'e;

impl DriftFinder<'_> {
    fn compare_block(&mut self, block: &Block, prior: &Value, new: &Value) {
        if !self.should_descend(prior, new) {
            return;
        }

        self.compare_attributes(&block.attributes, prior, new);

        for nested in &block.blocks {
            self.compare_field(&nested.name, prior, new, |finder, prior, new| {
                finder.compare_nested(nested.nesting, prior, new, &mut |finder, prior, new| {
                    finder.compare_block(&nested.block, prior, new);
                });
            });
        }
    }

    fn compare_attributes(&mut self, attributes: &[Attribute], prior: &Value, new: &Value) {
        if !self.should_descend(prior, new) {
            return;
        }

        for attribute in attributes {
            self.compare_field(&attribute.name, prior, new, |finder, prior, new| match &attribute.ty {
                _ if attribute_secrecy(attribute).is_some() => finder.record_path(),
                AttributeType::Plain(_) => finder.compare_plain(prior, new),
                AttributeType::Nested(NestedObject { nesting, attributes }) => {
                    finder.compare_nested(*nesting, prior, new, &mut |finder, prior, new| {
                        finder.compare_attributes(attributes, prior, new);
                    });
                }
            });
        }
    }

    fn compare_nested(&mut self, nesting: Nesting, prior: &Value, new: &Value, compare: &mut CompareFn<'_>) {
        match nesting {
            Nesting::Single | Nesting::Group => compare(self, prior, new),
            Nesting::List | Nesting::Set | Nesting::Map => self.compare_children(prior, new, compare),
        }
    }

    fn compare_plain(&mut self, prior: &Value, new: &Value) {
        self.compare_children(prior, new, &mut |finder, prior, new| finder.compare_plain(prior, new));
    }

    /// Compares the children of two unequal values. Primitives and sets differ as a whole.
    fn compare_children(&mut self, prior: &Value, new: &Value, compare: &mut CompareFn<'_>) {
        if !self.should_descend(prior, new) {
            return;
        }

        match (prior.kind(), new.kind()) {
            (ValueKind::List(_, prior) | ValueKind::Tuple(prior), ValueKind::List(_, new) | ValueKind::Tuple(new)) => {
                for index in 0..prior.len().max(new.len()) {
                    self.compare_child(PathSegment::from_index(index), prior.get(index), new.get(index), compare);
                }
            }
            (ValueKind::Map(_, prior), ValueKind::Map(_, new)) => {
                self.compare_entries(prior, new, |name| PathSegment::Key(name), compare)
            }
            (ValueKind::Object(prior), ValueKind::Object(new)) => {
                self.compare_entries(prior, new, |name| PathSegment::Attribute(name), compare)
            }
            _ => self.record_path(),
        }
    }

    fn compare_entries(
        &mut self,
        prior: &BTreeMap<Arc<str>, Value>,
        new: &BTreeMap<Arc<str>, Value>,
        step: fn(&str) -> PathSegment<'_>,
        compare: &mut CompareFn<'_>,
    ) {
        let names: BTreeSet<&Arc<str>> = prior.keys().chain(new.keys()).collect();
        for name in names {
            let redacted_name = match step(name) {
                PathSegment::Attribute(_) => self.known.scrub_name(name),
                _ => self.known.scrub_key(name),
            };
            self.compare_child(step(&redacted_name), prior.get(name), new.get(name), compare);
        }
    }

    fn compare_field(
        &mut self,
        name: &str,
        prior: &Value,
        new: &Value,
        mut compare: impl FnMut(&mut DriftFinder<'_>, &Value, &Value),
    ) {
        self.compare_child(PathSegment::Attribute(name), prior.attribute(name), new.attribute(name), &mut compare);
    }

    fn compare_child(
        &mut self,
        step: PathSegment<'_>,
        prior: Option<&Value>,
        new: Option<&Value>,
        compare: &mut CompareFn<'_>,
    ) {
        let parent_length = self.path.push(step);
        match (prior, new) {
            (Some(prior), Some(new)) if same_value(prior, new) => {}
            (Some(prior), Some(new)) => compare(self, prior, new),
            (None, None) => {}
            _ => self.record_path(),
        }
        self.path.pop(parent_length);
    }

    /// Returns `true` if both values are known, non-null and unmarked, so that their children can be compared.
    ///
    /// Otherwise, compares the values as a whole and records the current path if they differ.
    fn should_descend(&mut self, prior: &Value, new: &Value) -> bool {
        let is_inspectable = |value: &Value| value.is_known() && !value.is_null() && value.marks().is_empty();
        if is_inspectable(prior) && is_inspectable(new) {
            return true;
        }

        if !same_value(prior, new) {
            self.record_path();
        }
        false
    }

    fn record_path(&mut self) {
        self.paths.push(self.path.text());
    }
}
