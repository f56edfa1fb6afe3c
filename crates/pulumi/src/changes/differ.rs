//! Compares the prior and planned values of one property, down to the smallest parts that differ.

use std::collections::BTreeSet;

use denobridge_sdk_gen::{Field, PropertyPath, PropertyStep, Shape};

use super::detailed_diff::ChangeKind;
use super::matching::{self, array_items, is_zero, object_entry, object_names};
use crate::property_value::PropertyValue;
use crate::translate::outputs::element_shape;

/// One entry of a detailed diff.
pub(super) struct DiffEntry {
    pub(super) path: PropertyPath,
    pub(super) change: ChangeKind,
    pub(super) cause: DiffCause,
    /// The engine must take the old value from the old inputs instead of the outputs.
    pub(super) input_diff: bool,
}

/// Why a value differs, from most to least interesting.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DiffCause {
    /// The program changed the value, or the update reverts drift.
    Program,
    /// The provider planned another known value for a computed attribute.
    Provider,
    /// The value is computed again, or only switches between null and empty.
    SideEffect,
}

/// The values at one path, without secret wrappers.
#[derive(Clone, Copy)]
pub(super) struct ValueVersions<'v> {
    /// The prior state.
    pub(super) before: Option<&'v PropertyValue>,
    /// The planned state.
    pub(super) after: Option<&'v PropertyValue>,
    /// The stored output, whose sets may be in another order than those of the prior state.
    pub(super) stored: Option<&'v PropertyValue>,
    pub(super) old_input: Option<&'v PropertyValue>,
    pub(super) input: Option<&'v PropertyValue>,
}

impl<'v> ValueVersions<'v> {
    fn map(self, part: impl Fn(Option<&'v PropertyValue>) -> Option<&'v PropertyValue>) -> Self {
        let select = |side| part(side).filter(|value| !value.is_null());
        Self {
            before: select(self.before),
            after: select(self.after),
            stored: select(self.stored),
            old_input: select(self.old_input),
            input: select(self.input),
        }
    }

    fn at_index(self, index: usize) -> Self {
        self.map(|side| array_items(side).get(index))
    }
}

/// Describes the values that enclose the differ's current path.
#[derive(Clone, Copy, Default)]
struct DiffContext {
    /// Inside a computed attribute that the program does not set.
    computed: bool,
    /// Inside a value that stays in the plan but has no input. The engine would display the whole value as removed.
    outside_inputs: bool,
    /// Inside a set element, where ignored paths do not apply. The plan already has the ignored values, and the
    /// element's index differs from the index in the user's path.
    in_set: bool,
}

pub(super) struct Differ<'w> {
    path: PropertyPath,
    ignored: &'w [PropertyPath],
    context: DiffContext,
    entries: Vec<DiffEntry>,
}

impl<'w> Differ<'w> {
    pub(super) fn new(path: PropertyPath, ignored: &'w [PropertyPath]) -> Self {
        Self { path, ignored, context: DiffContext::default(), entries: Vec::new() }
    }

    pub(super) fn into_entries(self) -> Vec<DiffEntry> {
        self.entries
    }

    /// Compares an attribute or block.
    pub(super) fn diff_field(&mut self, field: &Field, sides: ValueVersions<'_>) {
        // `map` turns null values into `None`.
        let sides = sides.map(|side| side);
        let is_unset = sides.input.is_none() && sides.old_input.is_none();
        self.context.computed |= is_unset && field.computed;

        // An unset attribute that becomes unknown, or a switch between null and empty, is not the program's change.
        let is_blank = |side: Option<&PropertyValue>| side.is_none_or(|value| is_zero(value, &field.shape));
        let is_recomputed = is_unset && matches!(sides.after, Some(PropertyValue::Unknown));
        let stays_blank = is_blank(sides.before) && is_blank(sides.after) && sides.input == sides.old_input;

        if sides.before != sides.after && (is_recomputed || stays_blank) {
            self.push_side_effect();
        } else {
            self.diff_value(sides, &field.shape);
        }
    }

    fn diff_value(&mut self, sides: ValueVersions<'_>, shape: &Shape) {
        use PropertyValue::{Array, Object, Unknown};

        if sides.before == sides.after {
            return;
        }
        let (Some(before), Some(after)) = (sides.before, sides.after) else {
            let change = ChangeKind::between(sides.before.is_some(), sides.after.is_some());
            return self.push_leaf(change, sides);
        };

        match (before, after, sides.input) {
            // An unknown input has no children to compare, so report the value as a whole.
            (.., Some(Unknown)) => self.push_leaf(ChangeKind::Update, sides),
            // A collection that has no input and becomes empty is shown as one deletion.
            (_, Array(_) | Object(_), None) if is_zero(after, shape) => self.push_leaf(ChangeKind::Delete, sides),
            (Object(before), Object(after), _) => {
                self.context.outside_inputs |= sides.input.is_none();

                let keys: BTreeSet<_> = before.keys().chain(after.keys()).collect();
                for key in keys {
                    let child = sides.map(|side| object_entry(side, key));
                    let field = object_names(shape).and_then(|names| names.by_pulumi(key));
                    self.with_step(PropertyStep::Name(key.as_str().into()), |differ| match field {
                        Some(field) => differ.diff_field(field, child),
                        None => differ.diff_value(child, element_shape(shape, 0)),
                    });
                }

                // Gaining or losing a null entry produces no child diff, so check for that separately.
                self.diff_null_entries(sides, before.keys().ne(after.keys()));
            }
            (Array(before), Array(after), _) => {
                self.context.outside_inputs |= sides.input.is_none();
                match shape {
                    Shape::Set(element) => self.diff_set(sides, element),
                    _ => self.diff_list(sides, shape),
                }
                self.diff_null_entries(sides, before.len() != after.len());
            }
            _ => self.push_leaf(ChangeKind::Update, sides),
        }
    }

    /// Reports a collection whose only visible difference is its size, because it gains or loses a null.
    fn diff_null_entries(&mut self, sides: ValueVersions<'_>, resized: bool) {
        let has_null = [sides.before, sides.after]
            .into_iter()
            .flatten()
            .flat_map(PropertyValue::children)
            .any(PropertyValue::is_null);
        let is_reported = self.entries.last().is_some_and(|last| self.path.contains(&last.path));

        if resized && has_null && !is_reported {
            self.push_leaf(ChangeKind::Update, sides);
        }
    }

    fn diff_list(&mut self, sides: ValueVersions<'_>, shape: &Shape) {
        let (removed, added) =
            matching::list_edits(array_items(sides.before), array_items(sides.after), array_items(sides.input), shape);

        for &index in removed.union(&added) {
            let mut child = sides.at_index(index);
            if !removed.contains(&index) {
                child.before = None;
            }
            if !added.contains(&index) {
                child.after = None;
            }
            self.with_step(PropertyStep::Index(index), |differ| differ.diff_value(child, element_shape(shape, index)));
        }

        if removed.is_empty() && added.is_empty() {
            self.push_side_effect();
        }
    }

    /// Compares two sets. Lists a removed element at its index in the stored outputs, and an added element at its index
    /// in the inputs.
    fn diff_set(&mut self, sides: ValueVersions<'_>, element: &Shape) {
        let Some((removed, added)) = matching::set_edits(sides, element) else {
            return self.push_leaf(ChangeKind::Update, sides);
        };
        if removed.is_empty() && added.is_empty() {
            self.push_side_effect();
        }

        self.context.in_set = true;
        let indexes: BTreeSet<_> = removed.keys().chain(added.keys()).copied().collect();
        for index in indexes {
            let before = removed.get(&index).map(|element| element.value);
            let old_input = removed.get(&index).and_then(|element| element.input);
            let after = added.get(&index).copied();
            let child = ValueVersions { before, after, old_input, ..sides.at_index(index) };
            self.with_step(PropertyStep::Index(index), |differ| differ.diff_value(child, element));
        }
    }

    fn with_step(&mut self, step: PropertyStep, compare: impl FnOnce(&mut Self)) {
        let context = self.context;
        self.path.push(step);

        if context.in_set || !self.ignored.iter().any(|ignored| ignored.contains(&self.path)) {
            compare(self);
        }

        self.path.pop();
        self.context = context;
    }

    fn push_leaf(&mut self, change: ChangeKind, sides: ValueVersions<'_>) {
        let unset = sides.input.is_none() && sides.old_input.is_none();
        let cause = match sides.after {
            Some(PropertyValue::Unknown) if unset => DiffCause::SideEffect,
            _ if self.context.computed => DiffCause::Provider,
            _ => DiffCause::Program,
        };

        // Without an input to show, the engine would display an update as a removal.
        let hide_old = change == ChangeKind::Update && unset && cause != DiffCause::Program;
        self.push(change, cause, self.context.outside_inputs || hide_old);
    }

    fn push_side_effect(&mut self) {
        let input_diff = true;
        self.push(ChangeKind::Update, DiffCause::SideEffect, input_diff);
    }

    fn push(&mut self, change: ChangeKind, cause: DiffCause, input_diff: bool) {
        self.entries.push(DiffEntry { path: self.path.clone(), change, cause, input_diff });
    }
}
