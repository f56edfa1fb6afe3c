//! Describes array elements to [`denobridge_core::matching`], so that only those that may pass a test are compared.
//!
//! A comparison chooses the branches of a union by both of its values, but features describe a single value. They
//! therefore allow every difference that any branch allows.

use std::collections::{BTreeSet, HashSet};

use denobridge_core::cty::{Value, ValueKind};
use denobridge_core::matching::{Candidates, Features, Position};

use super::Node;
use super::compare::Comparison;
use super::equality::{Equality, is_empty};
use super::tree::{Key, keys};

/// The features of the elements of two arrays. If a pair passes the test, the subject has all features of the pattern.
pub(super) struct ElementFeatures {
    /// The wanted elements.
    pub patterns: Vec<Features>,
    /// The actual elements.
    pub subjects: Vec<Features>,
}

impl ElementFeatures {
    pub(super) fn new(test: Comparison, array: &Node<'_>, actual: &[Value], wanted: &[Value]) -> Self {
        let has_sets = actual.iter().chain(wanted).any(contains_set);
        let mut walk = FeatureCollector { test, has_sets, unrecorded: HashSet::new() };
        let element = array.child_with(&Key::Index(0), &[]);
        let subject = |value| Features::of(|features| walk.collect_subject(&element, value, Position::ROOT, features));
        let subjects = actual.iter().map(subject).collect();
        let pattern = |value| {
            let mut features = Features::default();
            if !array.is_tuple() {
                let own = array.child_with(&Key::Index(0), &[value]);
                walk.collect_pattern([&element, &own], value, Position::ROOT, &mut features);
            }
            features
        };
        Self { patterns: wanted.iter().map(pattern).collect(), subjects }
    }

    /// For each wanted element, the actual elements that may pass the test.
    pub(super) fn candidates(&self) -> Candidates {
        Candidates::new(self.patterns.iter().cloned(), self.subjects.iter().cloned())
    }
}

/// A value without its children.
#[derive(Hash)]
enum Summary {
    Empty,
    Length(usize),
    Scalar(ValueKind),
}

struct FeatureCollector {
    test: Comparison,
    /// A set makes the array that it is compared with unordered.
    has_sets: bool,
    /// The positions at which an actual element has an unrecorded value, which can be updated to any value.
    unrecorded: HashSet<Position>,
}

impl FeatureCollector {
    fn collect_subject(&mut self, node: &Node<'_>, value: &Value, at: Position, features: &mut Features) {
        if self.test == Comparison::Updatable && value.is_null() && node.may_be_unrecorded() {
            self.unrecorded.insert(at);
        }
        features.add(at, if is_empty(value) { Some(Summary::Empty) } else { summary(node, value) });
        let mut children = keys(&[value]);
        if !value.is_null() {
            children.extend(node.keys(&[]));
        }
        for key in children {
            self.collect_subject(
                &node.child_with(&key, &[]),
                key.get_or_null(value),
                self.position(node, at, &key),
                features,
            );
        }
    }

    /// `node` has all branches of each union. `own` has those of `value`, which apply in every comparison.
    fn collect_pattern(&self, [node, own]: [&Node<'_>; 2], value: &Value, at: Position, features: &mut Features) {
        let is_update = self.test == Comparison::Updatable;
        if node.equality_functions().next().is_some() || self.unrecorded.contains(&at) {
            return;
        }
        if !value.is_known() {
            if !is_update || own.may_replace() {
                features.match_nothing();
            }
            return;
        }
        if is_empty(value) {
            let is_open = value.as_entries().is_some() || (value.is_null() && node.may_be_chosen_at_apply());
            if !is_update && !is_open {
                features.add(at, Some(Summary::Empty));
            }
            return;
        }
        if let Some(summary) = summary(node, value).filter(|_| !is_update || own.replaces) {
            features.add(at, Some(summary));
        }
        // The rules for an element of an unordered tuple depend on its partner.
        if node.is_tuple() && self.is_unordered(node) {
            return;
        }
        let declared = if value.as_entries().is_some() { node.keys(&[]) } else { BTreeSet::new() };
        for key in keys(&[value]).union(&declared) {
            let child = key.get_or_null(value);
            // A subject has no feature for an undeclared field that it lacks.
            if !is_empty(child) || declared.contains(key) {
                let nodes = [&node.child_with(key, &[]), &own.child_with(key, &[child])];
                self.collect_pattern(nodes, child, self.position(node, at, key), features);
            }
        }
    }

    fn position(&self, parent: &Node<'_>, at: Position, key: &Key) -> Position {
        match key {
            Key::Field(name) => at.child(name),
            Key::Index(_) if self.is_unordered(parent) => at.any_element(),
            Key::Index(index) => at.child(index),
        }
    }

    fn is_unordered(&self, node: &Node<'_>) -> bool {
        self.has_sets || node.equality.contains(&Equality::Unordered)
    }
}

fn summary(node: &Node<'_>, value: &Value) -> Option<Summary> {
    match value.kind() {
        ValueKind::Bool(_) | ValueKind::Number(_) => Some(Summary::Scalar(value.kind().clone())),
        ValueKind::String(text) => {
            let mut rules = node.equality.iter().filter(|rule| rule.compares_strings());
            let normal = rules.next().and_then(|rule| rule.normal_form(text)).unwrap_or_else(|| value.clone());
            // Several rules have no common normal form.
            rules.next().is_none().then(|| Summary::Scalar(normal.into_kind()))
        }
        _ => value.as_elements().map(|items| Summary::Length(items.len())),
    }
}

fn contains_set(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::Set(..)) || value.children().any(contains_set)
}
