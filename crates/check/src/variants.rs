//! Derives configurations that differ in one field.
//!
//! Values come only from the examples and the schema, such as booleans and enum members. Strings and numbers are never
//! invented, because they could name a real object on the server.

use serde_json::{Value as Json, json};

use crate::field::Field;
use crate::run::Session;
use crate::{Props, Target, names};

/// The number of values at which no more are derived for a field. Those of the examples are all tried.
const MAX_VALUES: usize = 6;

/// A set of configurations that differ only in the value of one field.
#[derive(Default)]
pub(crate) struct Variants {
    /// One configuration for each value.
    pub set: Vec<Props>,
    /// The configuration without the field, if it is optional.
    pub omitted: Option<Props>,
}

impl Variants {
    /// Derives the configurations for `field`. Without `--probe`, only the values in the examples are used.
    pub(crate) fn new(target: &Target, session: &Session<'_>, field: &Field) -> Self {
        let is_probing = session.options.is_probing;

        // A nested field may only occur in the values that are tried for the field that holds it.
        let mut sources = session.examples.clone();
        if let Some(parent) = field.parent_path().and_then(|path| target.field(path)) {
            sources.extend(Self::new(target, session, parent).set);
        }

        // Start from the largest configuration that sets the field, since it also sets any props that this one depends
        // on. Avoid a rejected one, whose variants would all fail. Reversing makes the earliest one win a tie.
        let rank = |props: &&Props| {
            let is_usable = !session.rejected.contains(props);
            (is_usable, !field.values(props).is_empty(), !field.containers(props).is_empty(), props.len())
        };
        let Some(base) = sources.iter().rev().max_by_key(rank) else { return Self::default() };

        let mut values = Vec::new();
        for props in std::iter::once(base).chain(&sources) {
            values.extend(field.values(props).into_iter().next().cloned());
        }

        let mut variants = Self::default();
        if is_probing {
            values.extend(field.examples.iter().cloned());
        }
        variants.extend(field, base, &values, usize::MAX);

        if is_probing {
            let reduced = values.first().map(reductions).unwrap_or_default();
            variants.extend(field, base, &[declared_values(target, field), reduced].concat(), MAX_VALUES);
        }

        // Unlike `base`, a configuration that sets a nested field is sure to have the object that holds it.
        if !field.is_required {
            variants.omitted = field.with_value(variants.set.first().unwrap_or(base), None);
        }
        variants
    }

    /// Derives the configurations for a probe. An object without values of its own takes those of its fields.
    pub(crate) fn for_probe(target: &Target, session: &Session<'_>, field: &Field) -> Self {
        let mut variants = Self::new(target, session, field);
        if variants.set.is_empty() {
            let nested = target.fields.iter().filter(|other| other.is_within(&field.path));
            let configurations = nested.filter_map(|nested| Self::new(target, session, nested).set.pop());
            variants.set = configurations.take(MAX_VALUES).collect();
        }
        variants
    }

    /// Adds a configuration for each new value, until there are `limit`.
    fn extend(&mut self, field: &Field, base: &Props, values: &[Json], limit: usize) {
        for variant in values.iter().filter_map(|value| field.with_value(base, Some(value))) {
            if self.set.len() < limit && !self.set.contains(&variant) {
                self.set.push(variant);
            }
        }
    }

    /// Returns every configuration, with the one that omits the field last.
    pub(crate) fn all(self) -> Vec<Props> {
        self.set.into_iter().chain(self.omitted).collect()
    }

    /// Returns every `[from, to]` update between two values. With only one value, the update starts without the field.
    pub(crate) fn edits(&self) -> Vec<[Props; 2]> {
        let starts = if self.set.len() > 1 { &self.set } else { self.omitted.as_slice() };

        let mut edits = Vec::new();
        for from in starts {
            for to in &self.set {
                if from != to {
                    edits.push([from.clone(), to.clone()]);
                }
            }
        }
        edits
    }
}

/// Returns the values that the field's type offers, unless the author has chosen the values, or they could reach an
/// object that the check does not own, or prevent the cleanup.
fn declared_values(target: &Target, field: &Field) -> Vec<Json> {
    if !field.examples.is_empty() {
        return Vec::new();
    }

    let path = &field.path;
    let is_risky_flag = names::affects_other_objects(field.name()) || names::prevents_deletion(field.name());
    if target.has_keyword(path, "type", "boolean") && !is_risky_flag {
        return vec![Json::Bool(true), Json::Bool(false)];
    }

    // Some documents list the existing users or objects as the members of an enum.
    if target.may_name_object(field) {
        return Vec::new();
    }

    let members = ["enum", "const"].into_iter().flat_map(|keyword| target.keyword(path, keyword));
    let mut values: Vec<Json> = members.filter(|value| !value.is_null()).cloned().collect();

    // For a list of enum members, try two members in both orders, and a shorter list.
    for members in target.keyword(path, "items").iter().filter_map(|items| items["enum"].as_array()) {
        if let [first, second, ..] = &members[..] {
            values.extend([json!([first, second]), json!([second, first]), json!([first])]);
        }
    }
    values
}

/// Returns variations of a value: an object with each field removed in turn, or a reversed and a shortened list.
fn reductions(value: &Json) -> Vec<Json> {
    match value {
        Json::Object(fields) if fields.len() > 1 => {
            fields.keys().map(|name| Json::Object(with_prop(fields, name, None))).collect()
        }
        Json::Array(items) if items.len() > 1 => {
            vec![items.iter().rev().cloned().collect(), items[..items.len() - 1].into()]
        }
        _ => Vec::new(),
    }
}

/// A copy of `props` in which one prop is set or omitted.
pub(crate) fn with_prop(props: &Props, name: &str, value: Option<&Json>) -> Props {
    let mut changed = props.clone();
    match value {
        Some(value) => changed.insert(name.to_owned(), value.clone()),
        None => changed.shift_remove(name),
    };
    changed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_examples_replace_derived_values() {
        let target = Target::with_props(&json!({
            "temporary": { "type": "boolean", "examples": [true] },
            "tier": { "enum": ["free", "paid"], "examples": ["free"] },
            "visible": { "type": "boolean" },
        }));
        let count = |path| declared_values(&target, target.field(path).unwrap()).len();

        assert_eq!(["temporary", "tier", "visible"].map(count), [0, 0, 2]);
    }
}
