//! Compares values according to the rules of a schema.

use std::cell::LazyCell;
use std::sync::Arc;

use denobridge_core::cty::{PathStep, Value, ValueKind};
use denobridge_core::planning::same_value;

use super::defaults::{with_readable_defaults, with_static_defaults};
use super::equality::EqualityRule;
use super::features::ElementFeatures;
use super::matching::{maximum_matching, pair_similar};
use super::tree::{ABSENT, ChildKey, child_keys, elements};
use super::{FunctionCache, SchemaNode};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ComparisonMode {
    /// The values must be equal.
    Equal,
    /// The first value must satisfy the second, which is a configuration that may omit server-chosen fields.
    Satisfies,
    /// The first value must be updatable in place to satisfy the second.
    Updatable,
}

/// Compares values using a schema's equality rules and the script's equality functions.
#[derive(Clone, Copy)]
pub(in crate::package) struct Comparator<'f> {
    pub functions: &'f FunctionCache,
    /// The names of the unreadable props for which a null in the state means that the object has no value.
    pub tracked: &'f [Arc<str>],
}

impl<'f> Comparator<'f> {
    pub(crate) fn new(functions: &'f FunctionCache) -> Self {
        Self { functions, tracked: &[] }
    }

    /// Returns `true` if two values differ only in ways that the schema ignores.
    pub(crate) fn equal(self, node: &SchemaNode<'_>, left: &Value, right: &Value) -> bool {
        self.compare_with_defaults(ComparisonMode::Equal, node, left, right)
    }

    /// Returns `true` if an existing value needs no change to match the configuration.
    pub(super) fn satisfies(self, node: &SchemaNode<'_>, actual: &Value, config: &Value) -> bool {
        self.compare_with_defaults(ComparisonMode::Satisfies, node, actual, config)
    }

    /// Returns `true` if the configuration changes, or may change, a value that is marked `x-replaces`.
    pub(super) fn requires_replace(self, node: &SchemaNode<'_>, actual: &Value, config: &Value) -> bool {
        node.may_require_replace() && !self.compare_with_defaults(ComparisonMode::Updatable, node, actual, config)
    }

    fn compare_with_defaults(self, mode: ComparisonMode, node: &SchemaNode<'_>, left: &Value, right: &Value) -> bool {
        // The state may lack an unreadable prop whatever its real value is. Assuming the default could force a needless
        // replacement.
        let left = if mode == ComparisonMode::Updatable {
            with_readable_defaults(node, left)
        } else {
            with_static_defaults(node, left)
        };
        let right = with_static_defaults(node, right);

        self.compare(mode, node, &left, &right)
    }

    pub(super) fn compare(self, mode: ComparisonMode, node: &SchemaNode<'_>, left: &Value, right: &Value) -> bool {
        #[cfg(test)]
        super::tests::count_comparison();

        // A configuration that leaves the value to the server or to a default function is satisfied by any value.
        if right.is_null() && (left.is_null() || (mode != ComparisonMode::Equal && node.is_chosen_at_apply())) {
            return true;
        }

        // A value that was never recorded in the state does not force a replacement.
        let is_update = mode == ComparisonMode::Updatable;
        if is_update && left.is_null() && node.may_be_missing_from_state() && !self.is_known_absent(node) {
            return true;
        }

        // An unknown value must be assumed to differ.
        if !left.is_known() || !right.is_known() {
            return is_update && !node.may_require_replace();
        }

        let are_known = left.is_wholly_known() && right.is_wholly_known();
        if are_known && (same_value(left, right) || node.equality.iter().any(|rule| rule.is_equal(left, right))) {
            return true;
        }
        if self.compare_children(mode, node, left, right) {
            return true;
        }

        // Try the script's equality functions last, because they require a call to the script.
        let are_present = are_known && !left.is_null() && !right.is_null();
        are_present && node.equality_functions().any(|name| self.functions.is_equal(name, left, right))
    }

    /// Returns `true` if the object lacks an unreadable prop that the state lacks. A prop that gets a value without
    /// being configured does not count.
    fn is_known_absent(self, node: &SchemaNode<'_>) -> bool {
        let Some(PathStep::Attribute(name)) = node.path.steps().last() else { return false };
        self.tracked.contains(name) && !node.is_chosen_at_apply() && node.default_value().is_none()
    }

    fn compare_children(self, mode: ComparisonMode, node: &SchemaNode<'_>, left: &Value, right: &Value) -> bool {
        // An in-place update may change any value that is not marked `x-replaces`. In all other cases, both values must
        // be objects, or arrays of the same length.
        let must_match = mode != ComparisonMode::Updatable || node.replaces;
        let are_objects = left.as_entries().is_some() && right.as_entries().is_some();
        let are_arrays =
            left.as_elements().zip(right.as_elements()).is_some_and(|(left, right)| left.len() == right.len());
        if must_match && !are_objects && !are_arrays {
            return false;
        }

        let children_match = |left_key: &ChildKey, right_key: &ChildKey| {
            // A configuration cannot set an undeclared field, but the state of an earlier release may have one.
            if right_key.find(right).is_none() && node.rejects_field(right_key) {
                return true;
            }

            let left_child = left_key.get_or_null(left);
            let right_child = right_key.get_or_null(right);
            let mut child = node.child_with_values(right_key, &[left_child, right_child]);

            // If the parent did not exist, its fields are known to be absent, rather than just missing from the state.
            if left.is_null() {
                child.attribute = None;
            }

            // In free-form data, a null field differs from a missing one.
            let is_free_form = must_match && !child.is_prop && !child.is_output;
            let presence_differs = left_key.find(left).is_some() != right_key.find(right).is_some();
            if is_free_form && presence_differs && child.equality.is_empty() {
                return false;
            }

            self.compare(mode, &child, left_child, right_child)
        };

        // Unordered arrays match if their elements can be paired one to one. The shorter array is padded with nulls.
        if is_unordered(node, &[left, right]) && left.as_entries().is_none() && right.as_entries().is_none() {
            let count = elements(left).len().max(elements(right).len());
            let padded = |array: &Value| {
                (0..count).map(|index| ChildKey::Index(index).get_or_null(array).clone()).collect::<Vec<_>>()
            };
            let candidates = || ElementFeatures::new(mode, node, &padded(left), &padded(right)).candidates().reversed();
            let matches = |left, right| children_match(&ChildKey::Index(left), &ChildKey::Index(right));
            return !maximum_matching(count, count, candidates, &matches).contains(&None);
        }

        child_keys(&[left, right]).iter().all(|key| children_match(key, key))
    }

    /// Returns, for each element of `expected`, the index of the corresponding element of `actual`.
    pub(super) fn pair_elements(self, node: &SchemaNode<'_>, actual: &Value, expected: &Value) -> Vec<Option<usize>> {
        let actual = elements(actual);
        let expected = elements(expected);
        let element_node = |index: usize, partner: usize| {
            node.child_with_values(&ChildKey::Index(index), &[&actual[partner], &expected[index]])
        };

        let features = LazyCell::new(|| {
            let with_defaults =
                |value: &Value| with_static_defaults(&node.child_with_values(&ChildKey::Index(0), &[value]), value);
            let actual: Vec<_> = actual.iter().map(with_defaults).collect();
            let expected: Vec<_> = expected.iter().map(with_defaults).collect();
            ElementFeatures::new(ComparisonMode::Satisfies, node, &actual, &expected)
        });

        // First, pair the elements that need no change.
        let matches = |index: usize, partner: usize| {
            self.satisfies(&element_node(index, partner), &actual[partner], &expected[index])
        };
        let mut pairs = maximum_matching(expected.len(), actual.len(), || features.candidates(), &matches);
        if pairs.iter().flatten().count() == expected.len().min(actual.len()) {
            return pairs;
        }

        // Then pair the remaining elements by the number of fields that they have in common.
        pair_similar(&mut pairs, &features, &|index, partner| {
            let node = element_node(index, partner);
            let actual = &actual[partner];
            let expected = &expected[index];

            let is_shared = |key: &&ChildKey| {
                let child = node.child(key, &[actual, expected]);
                self.satisfies(&child, key.get_or_null(actual), key.get_or_null(expected))
            };
            let fields = child_keys(&[expected]);
            let shared = fields.iter().filter(is_shared).count();

            // The identifying field outweighs all others.
            let weight = if self.has_same_key(&node, actual, expected) { fields.len() } else { 1 };
            shared * weight
        });
        pairs
    }

    /// Finds the child of `actual` that corresponds to a child of `expected`: by name, or by content in an array.
    pub(super) fn match_children<'v>(
        self,
        node: &SchemaNode<'_>,
        actual: &'v Value,
        expected: &Value,
    ) -> impl Fn(&ChildKey) -> &'v Value + use<'v> {
        // If no lifecycle rule applies to the elements, pair them by index, which is cheaper than comparing them.
        let pairs = match expected.as_elements() {
            Some(items) if !node.has_rules() => (0..items.len()).map(Some).collect(),
            _ => self.pair_elements(node, actual, expected),
        };

        move |key| match key {
            ChildKey::Index(index) => match pairs.get(*index) {
                Some(Some(partner)) => ChildKey::Index(*partner).get_or_null(actual),
                _ => &ABSENT,
            },
            ChildKey::Field(_) => key.get_or_null(actual),
        }
    }
}

pub(super) fn is_unordered(node: &SchemaNode<'_>, values: &[&Value]) -> bool {
    node.equality.contains(&EqualityRule::Unordered)
        || values.iter().any(|value| matches!(value.kind(), ValueKind::Set(..)))
}
