//! Extracts features from array elements, so that [`denobridge_core::matching`] can skip pairs that cannot match.
//!
//! A feature is a summary of the value at one position inside an element. When two values are compared, both determine
//! which branches of a union apply, but features are computed from one value alone. Features must therefore tolerate
//! every difference that any branch tolerates.

use std::collections::{BTreeSet, HashSet};

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::matching::{Candidates, Features, Position};

use super::SchemaNode;
use super::compare::ComparisonMode;
use super::equality::{EqualityRule, is_empty};
use super::tree::{ChildKey, child_keys};

/// The features of the elements of two arrays.
///
/// An actual element (a subject) can only match an expected element (a pattern) if it has all of the pattern's
/// features.
pub(super) struct ElementFeatures {
    /// The features of the expected elements.
    pub patterns: Vec<Features>,
    /// The features of the actual elements.
    pub subjects: Vec<Features>,
}

impl ElementFeatures {
    pub(super) fn new(mode: ComparisonMode, array: &SchemaNode<'_>, actual: &[Value], expected: &[Value]) -> Self {
        let has_sets = actual.iter().chain(expected).any(contains_set);
        let mut collector = FeatureCollector { mode, has_sets, unrecorded: HashSet::new() };
        let element = array.child_with_values(&ChildKey::Index(0), &[]);

        // Collect the subjects first: the patterns must skip the positions that a subject has not recorded.
        let subjects = actual
            .iter()
            .map(|value| Features::of(|features| collector.collect_subject(&element, value, Position::ROOT, features)))
            .collect();

        let patterns = expected
            .iter()
            .map(|value| {
                // Each element of a tuple has its own schema, so its pattern stays empty and rules out no subject.
                let mut features = Features::default();
                if !array.is_tuple() {
                    let selected = array.child_with_values(&ChildKey::Index(0), &[value]);
                    collector.collect_pattern(&element, &selected, value, Position::ROOT, &mut features);
                }
                features
            })
            .collect();

        Self { patterns, subjects }
    }

    /// Returns, for each expected element, the actual elements that may match it.
    pub(super) fn candidates(&self) -> Candidates {
        Candidates::new(self.patterns.iter().cloned(), self.subjects.iter().cloned())
    }
}

/// A value without its children.
#[derive(Hash)]
enum ValueSummary {
    Empty,
    Length(usize),
    Scalar(ValueKind),
}

struct FeatureCollector {
    mode: ComparisonMode,
    /// Whether any element contains a set. An array is treated as unordered when it is compared with a set.
    has_sets: bool,
    /// The positions at which an actual element has an unrecorded value, which can be updated to any value.
    unrecorded: HashSet<Position>,
}

impl FeatureCollector {
    fn collect_subject(&mut self, node: &SchemaNode<'_>, value: &Value, position: Position, features: &mut Features) {
        if self.mode == ComparisonMode::Updatable && value.is_null() && node.may_be_missing_from_state() {
            self.unrecorded.insert(position);
        }

        let summary = if is_empty(value) { Some(ValueSummary::Empty) } else { summarize(node, value) };
        features.add(position, summary);

        // Visit declared fields even if they are absent, because a pattern may require them to be empty.
        let mut keys = child_keys(&[value]);
        if !value.is_null() {
            keys.extend(node.keys(&[]));
        }
        for key in keys {
            let child = node.child_with_values(&key, &[]);
            let child_position = self.child_position(node, position, &key);
            self.collect_subject(&child, key.get_or_null(value), child_position, features);
        }
    }

    /// Collects the features that an actual element needs in order to match `value`.
    ///
    /// `node` includes all branches of each union. `selected` only includes the branches that match `value`, which
    /// apply in every comparison.
    fn collect_pattern(
        &self,
        node: &SchemaNode<'_>,
        selected: &SchemaNode<'_>,
        value: &Value,
        position: Position,
        features: &mut Features,
    ) {
        // An equality function or an unrecorded value can match anything, so no feature can be required here.
        if node.equality_functions().next().is_some() || self.unrecorded.contains(&position) {
            return;
        }

        // An unknown value equals no other value. It only matches if it can be updated in place.
        let is_update = self.mode == ComparisonMode::Updatable;
        if !value.is_known() {
            if !is_update || selected.may_require_replace() {
                features.match_nothing();
            }
            return;
        }

        // An empty value requires an empty counterpart, unless the server or a default may have filled it in.
        if is_empty(value) {
            let may_be_filled = value.as_entries().is_some() || (value.is_null() && node.may_be_chosen_at_apply());
            if !is_update && !may_be_filled {
                features.add(position, Some(ValueSummary::Empty));
            }
            return;
        }

        // For an in-place update, only the values marked `x-replaces` have to match.
        if (!is_update || selected.replaces)
            && let Some(summary) = summarize(node, value)
        {
            features.add(position, Some(summary));
        }

        // In an unordered tuple, an element's rules depend on the element that it is matched with.
        if node.is_tuple() && self.is_unordered(node) {
            return;
        }

        let declared = if value.as_entries().is_some() { node.keys(&[]) } else { BTreeSet::new() };
        for key in child_keys(&[value]).union(&declared) {
            let child = key.get_or_null(value);
            // Do not require an undeclared field to be empty: an element that lacks the field has no feature for it.
            if !is_empty(child) || declared.contains(key) {
                self.collect_pattern(
                    &node.child_with_values(key, &[]),
                    &selected.child_with_values(key, &[child]),
                    child,
                    self.child_position(node, position, key),
                    features,
                );
            }
        }
    }

    fn child_position(&self, parent: &SchemaNode<'_>, position: Position, key: &ChildKey) -> Position {
        match key {
            ChildKey::Field(name) => position.child(name),
            ChildKey::Index(_) if self.is_unordered(parent) => position.any_element(),
            ChildKey::Index(index) => position.child(index),
        }
    }

    fn is_unordered(&self, node: &SchemaNode<'_>) -> bool {
        self.has_sets || node.equality.contains(&EqualityRule::Unordered)
    }
}

fn summarize(node: &SchemaNode<'_>, value: &Value) -> Option<ValueSummary> {
    match value.kind() {
        ValueKind::Bool(_) | ValueKind::Number(_) => Some(ValueSummary::Scalar(value.kind().clone())),
        ValueKind::String(text) => {
            let mut rules = node.equality.iter().filter(|rule| rule.compares_strings());
            let rule = rules.next();

            // A string with more than one equality rule has no single normal form, so it cannot be summarized.
            if rules.next().is_some() {
                return None;
            }

            let normalized = rule.and_then(|rule| rule.normalize(text)).unwrap_or_else(|| value.clone());
            Some(ValueSummary::Scalar(normalized.into_kind()))
        }
        _ => value.as_elements().map(|items| ValueSummary::Length(items.len())),
    }
}

fn contains_set(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::Set(..)) || value.children().any(contains_set)
}
