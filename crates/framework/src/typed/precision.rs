//! Preserves the precision of numbers that pass through a model.
//!
//! An `f64` field rounds the configured number, but Terraform compares all digits. For example, `1 - 0.99` has 154
//! digits, and Terraform rejects a result with only 17 as inconsistent.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use denobridge_core::cty::{Number, Value, ValueKind};
use denobridge_core::matching::{Candidates, Features, Position};

use crate::model::ToValue;

/// An exact value and its rounded copy from a model.
pub(super) struct ExactValue {
    exact: Value,
    rounded: Value,
}

impl ExactValue {
    /// Records that `model` was converted from `exact`.
    pub(super) fn new(exact: &Value, model: &impl ToValue) -> Self {
        Self { exact: exact.clone(), rounded: model.to_value() }
    }

    /// Restores the exact numbers wherever `result` still has the rounded ones. Lists are matched by index.
    pub(super) fn restore(&self, result: Value) -> Value {
        restore_precision(result, &self.rounded, &self.exact)
    }

    /// Like [`Self::restore`], for one attribute.
    pub(super) fn restore_attribute(&self, name: &str, result: Value) -> Value {
        match (self.rounded.attribute(name), self.exact.attribute(name)) {
            (Some(rounded), Some(exact)) => restore_precision(result, rounded, exact),
            _ => result,
        }
    }
}

fn restore_precision(result: Value, rounded: &Value, exact: &Value) -> Value {
    // The model rounded nothing within this value.
    if rounded == exact {
        return result;
    }

    let kind = match (result.kind(), rounded.kind(), exact.kind()) {
        // Restore a number only if the handler returned it unchanged.
        (ValueKind::Number(number), ValueKind::Number(rounded), ValueKind::Number(exact)) if number == rounded => {
            ValueKind::Number(exact.clone())
        }
        (ValueKind::List(ty, items), ValueKind::List(_, rounded), ValueKind::List(_, exact)) => {
            ValueKind::List(ty.clone(), restore_by_index(items, rounded, exact))
        }
        (ValueKind::Tuple(items), ValueKind::Tuple(rounded), ValueKind::Tuple(exact)) => {
            ValueKind::Tuple(restore_by_index(items, rounded, exact))
        }
        (ValueKind::Map(ty, entries), ValueKind::Map(_, rounded), ValueKind::Map(_, exact)) => {
            ValueKind::Map(ty.clone(), restore_by_key(entries, rounded, exact))
        }
        (ValueKind::Object(entries), ValueKind::Object(rounded), ValueKind::Object(exact)) => {
            ValueKind::Object(restore_by_key(entries, rounded, exact))
        }
        (ValueKind::Set(ty, items), ValueKind::Set(_, rounded), ValueKind::Set(_, exact)) => {
            Value::set(ty.clone(), restore_set(items, rounded, exact)).into_kind()
        }
        // The handler changed the value, so the original no longer applies.
        _ => return result,
    };

    Value::from(kind).with_marks(result.marks())
}

fn restore_by_index(items: &[Value], rounded: &[Value], exact: &[Value]) -> Arc<Vec<Value>> {
    let mut pairs = rounded.iter().zip(exact);
    let restored = items.iter().map(|item| match pairs.next() {
        Some((rounded, exact)) => restore_precision(item.clone(), rounded, exact),
        None => item.clone(),
    });
    Arc::new(restored.collect())
}

type ValueMap = BTreeMap<Arc<str>, Value>;

fn restore_by_key(entries: &ValueMap, rounded: &ValueMap, exact: &ValueMap) -> Arc<ValueMap> {
    let restored = entries.iter().map(|(name, value)| {
        let value = match (rounded.get(name), exact.get(name)) {
            (Some(rounded), Some(exact)) => restore_precision(value.clone(), rounded, exact),
            _ => value.clone(),
        };
        (name.clone(), value)
    });
    Arc::new(restored.collect())
}

/// Restores the exact numbers in a set. Elements have no index, so each rounded element is matched with the exact
/// element that rounds to it.
fn restore_set(items: &[Value], rounded: &[Value], exact: &[Value]) -> Vec<Value> {
    // Pair each element that rounding altered with its exact original. `Candidates` avoids comparing every pair.
    let originals = difference(exact, rounded);
    let altered = difference(rounded, exact);
    let altered_features = altered.iter().copied().map(element_features);
    let original_features = originals.iter().copied().map(element_features);
    let sources = Candidates::new(altered_features, original_features);

    let mut pairs: Vec<(&Value, &Value)> = Vec::new();
    for (index, &rounded) in altered.iter().enumerate() {
        let mut candidates = sources.of(index).map(|source| originals[source]);
        if let Some(exact) = candidates.find(|exact| matches_structurally(rounded, exact, &is_exact_or_rounded)) {
            pairs.push((rounded, exact));
        }
    }

    // Then find the rounded element that each returned item came from, and restore the item from its original.
    let rounded_features = pairs.iter().map(|(rounded, _)| element_features(rounded));
    let origins = Candidates::new(rounded_features, items.iter().map(element_features)).reversed();

    // An unknown value matches anything, because the handler may have filled it in.
    let leaves_match = |item: &Value, rounded: &Value| item == rounded || !rounded.is_known();

    let mut restored = Vec::with_capacity(items.len());
    for (index, item) in items.iter().enumerate() {
        let pair = origins
            .of(index)
            .map(|origin| pairs[origin])
            .find(|(rounded, _)| matches_structurally(item, rounded, &leaves_match));
        restored.push(match pair {
            Some((rounded, exact)) => restore_precision(item.clone(), rounded, exact),
            None => item.clone(),
        });
    }
    restored
}

fn difference<'v>(values: &'v [Value], excluded: &[Value]) -> Vec<&'v Value> {
    let excluded: HashSet<_> = excluded.iter().collect();
    values.iter().filter(|value| !excluded.contains(value)).collect()
}

/// The known leaves of a set element, with numbers rounded to doubles.
fn element_features(element: &Value) -> Features {
    fn add_features(value: &Value, at: Position, features: &mut Features) {
        match value.kind() {
            ValueKind::Number(number) => features.add(at, Number::from_f64(number.to_f64())),
            ValueKind::Null(_) | ValueKind::Bool(_) | ValueKind::String(_) => features.add(at, value),
            ValueKind::Map(_, entries) | ValueKind::Object(entries) => {
                for (key, entry) in entries.iter() {
                    add_features(entry, at.child(key), features);
                }
            }
            _ => {
                for (index, child) in value.children().enumerate() {
                    add_features(child, at.child(index), features);
                }
            }
        }
    }

    Features::of(|features| add_features(element, Position::ROOT, features))
}

/// Whether `item` equals `exact` or its nearest double.
fn is_exact_or_rounded(item: &Value, exact: &Value) -> bool {
    match (item.as_number(), exact.as_number()) {
        (Some(number), Some(exact)) => number == exact || Number::from_f64(exact.to_f64()).as_ref() == Some(number),
        _ => item == exact,
    }
}

/// Whether two values have the same structure and all pairs of leaves match.
fn matches_structurally(left: &Value, right: &Value, leaves: &impl Fn(&Value, &Value) -> bool) -> bool {
    if let (Some(left), Some(right)) = (left.as_entries(), right.as_entries()) {
        return left.len() == right.len()
            && left
                .iter()
                .zip(right)
                .all(|((name, left), (other, right))| name == other && matches_structurally(left, right, leaves));
    }

    if let (Some(left), Some(right)) = (left.as_elements(), right.as_elements()) {
        return left.len() == right.len()
            && left.iter().zip(right).all(|(left, right)| matches_structurally(left, right, leaves));
    }

    #[cfg(test)]
    tests::COMPARISONS.set(tests::COMPARISONS.get() + 1);
    leaves(left, right)
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::{Marks, Type};

    use super::*;
    use crate::prelude::*;

    /// 1 - 0.99 as Terraform computes it, shortened.
    const EXACT: &str = "0.01000000000000000000000000000000000003";

    fn number(text: &str) -> Value {
        Value::number(text.parse::<Number>().unwrap())
    }

    thread_local! {
        pub(super) static COMPARISONS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
    }

    #[test]
    fn set_elements_compare_only_with_candidates() {
        let [held, exact] = ["0.01", EXACT]
            .map(|digits| Value::set(Type::Number, (1..=100).map(|tens| number(&format!("{tens}{digits}")))));
        assert_eq!(restore_precision(held.clone(), &held, &exact), exact);
        assert_eq!(COMPARISONS.get(), 200);
    }

    #[derive(Model)]
    struct Prices {
        #[tf(required)]
        one: f64,
        #[tf(required)]
        list: Vec<f64>,
        #[tf(required)]
        pair: (f64, String),
        #[tf(required)]
        map: BTreeMap<String, f64>,
        #[tf(required)]
        sets: Vec<Vec<f64>>,
        #[tf(blocks = "set")]
        rule: Vec<Rule>,
        secret: Option<Secret<f64>>,
        #[tf(required)]
        exact: Number,
        #[tf(required)]
        whole: i64,
    }

    #[derive(Model)]
    struct Rule {
        #[tf(computed)]
        id: Tf<String>,
        #[tf(required)]
        name: String,
        #[tf(required)]
        cost: f64,
    }

    fn prices(text: &str) -> Value {
        let rule = |name: &str| {
            let id = Value::unknown(Type::String);
            Value::object([("id", id), ("name", Value::string(name)), ("cost", number(text))])
        };
        Value::object([
            ("one", number(text)),
            ("list", Value::list(Type::Number, [Value::number(1), number(text)])),
            ("pair", Value::tuple([number(text), Value::string("a")])),
            ("map", Value::map(Type::Number, [("a", number(text))])),
            ("sets", Value::list(Type::list(Type::Number), [Value::list(Type::Number, [number(text)])])),
            ("rule", Value::set(rule("a").ty(), [rule("a"), rule("b")])),
            ("secret", number(text)),
            ("exact", number("0.0100000000000000000000000000000000000000000001")),
            ("whole", number("9007199254740993")),
        ])
    }

    fn edit_and_restore(given: &Value, change: impl Fn(&mut Prices)) -> Value {
        let mut model = Prices::from_value(given).unwrap();
        let given = ExactValue::new(given, &model);
        change(&mut model);
        given.restore(model.to_value())
    }

    #[test]
    fn restores_digits_in_every_nesting() {
        for text in [EXACT, "0.25", "340282346638528859811704183484516925440"] {
            let completed = edit_and_restore(&prices(text), |_| ());
            assert_eq!(completed.attribute("secret").map(Value::marks), Some(Marks::SENSITIVE));
            assert_eq!(completed.without_marks_deep(), prices(text));
        }
    }

    #[test]
    fn preserves_provider_changes() {
        let attribute = |change: fn(&mut Prices), name: &str| {
            edit_and_restore(&prices(EXACT), change).attribute(name).unwrap().clone().without_marks_deep()
        };
        assert_eq!(attribute(|prices| prices.one = 0.02, "one"), number("0.02"));
        assert_eq!(attribute(|prices| prices.list[1] += 1.0, "list").as_elements().unwrap()[1], number("1.01"));
        // `Number` fields stay exact, even if they round to the same double.
        assert_eq!(attribute(|prices| prices.exact = "0.01".parse().unwrap(), "exact"), number("0.01"));
        assert_eq!(attribute(|prices| prices.whole -= 1, "whole"), number("9007199254740992"));
        let rules = attribute(|prices| prices.rule[0].cost = 5.0, "rule");
        let costs = rules.as_elements().unwrap().iter().map(|rule| rule.attribute("cost").unwrap().clone());
        assert_eq!(costs.collect::<Vec<_>>(), [number(EXACT), number("5")]);
        let rules = attribute(|prices| prices.rule[1].id = "x".into(), "rule");
        let known = rules.as_elements().unwrap().iter().find(|rule| rule.attribute("id") == Some(&Value::string("x")));
        assert_eq!(known.unwrap().attribute("cost"), Some(&number(EXACT)), "what was unknown is known now");
        let longer = attribute(|prices| prices.list.push(0.01), "list");
        assert_eq!(longer.as_elements().unwrap()[1..], [number(EXACT), number("0.01")]);
    }

    #[test]
    fn set_elements_stay_distinct() {
        let set = |texts: &[&str]| Value::set(Type::Number, texts.iter().map(|text| number(text)));
        let (exact, held) = (set(&[EXACT, "0.5", "7"]), set(&["0.01", "0.5", "7"]));
        assert_eq!(restore_precision(set(&["0.01", "7"]), &held, &exact), set(&[EXACT, "7"]));
        assert_eq!(restore_precision(set(&["0.02"]), &held, &exact), set(&["0.02"]));
        // The surviving element is ambiguous.
        let (exact, held) = (set(&[EXACT, "0.01"]), set(&["0.01"]));
        assert_eq!(restore_precision(set(&["0.01"]), &held, &exact), set(&["0.01"]));
    }
}
