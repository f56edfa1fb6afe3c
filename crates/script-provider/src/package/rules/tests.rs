//! Indexed pairing gives the results of comparing all pairs, with a number of comparisons that grows linearly.

use std::cell::Cell;

use denobridge_core::cty::{Type, Value};
use denobridge_core::matching::{Candidates, Features};
use rand::prelude::*;
use serde_json::{Value as Json, json};

use super::compare::ComparisonMode;
use super::features::ElementFeatures;
use super::matching::maximum_matching;
use super::tree::ChildKey;
use super::{Comparator, FunctionCache, LifecycleRules, find_dropped_fields};
use crate::client::values;

thread_local! {
    static COMPARISONS: Cell<usize> = const { Cell::new(0) };
    static COMPILATIONS: Cell<usize> = const { Cell::new(0) };
}

/// Called for each validator that is compiled.
pub(super) fn count_compilation() {
    COMPILATIONS.set(COMPILATIONS.get() + 1);
}

/// Called for each pair of values that is compared.
pub(super) fn count_comparison() {
    COMPARISONS.set(COMPARISONS.get() + 1);
}

/// Props with an unordered array `rules`, whose elements use every built-in rule.
fn sample_rules() -> LifecycleRules {
    let fields = json!({
        "name": { "x-replaces": true },
        "zone": { "x-computed": true },
        "note": { "x-equality": "empty-is-absent" },
        "host": { "x-equality": "case-insensitive" },
        "body": { "x-equality": "json" },
        "time": { "x-equality": "timestamp" },
        "ports": { "x-equality": "unordered" },
        "either": { "anyOf": [{ "type": "string", "x-equality": "json" }, { "type": "array", "x-replaces": true }] },
    });
    let array = json!({ "type": "array", "x-equality": "unordered", "items": { "properties": fields } });
    LifecycleRules::new(Some(&json!({ "properties": { "rules": array } })), &[], Vec::new())
}

/// The textbook search for an augmenting path, which tries every partner.
fn augment(position: usize, owners: &mut [Option<usize>], seen: &mut [bool], matches: &[[bool; 8]]) -> bool {
    let fitting = || (0..8).filter(|partner| matches[position][*partner]);
    let partner = fitting().find(|partner| owners[*partner].is_none()).or_else(|| {
        fitting().find(|&partner| {
            !std::mem::replace(&mut seen[partner], true) && augment(owners[partner].unwrap(), owners, seen, matches)
        })
    });
    partner.inspect(|&partner| owners[partner] = Some(position)).is_some()
}

#[test]
fn matching_agrees_with_exhaustive_search() {
    let mut random = StdRng::seed_from_u64(1);
    for _ in 0..500 {
        let matches = [(); 8].map(|()| [(); 8].map(|()| random.random_bool(0.25)));
        let mut owners: Vec<_> = (0..8).map(|at| matches[at][at].then_some(at)).collect();
        for position in (0..8).filter(|at| !matches[*at][*at]) {
            augment(position, &mut owners, &mut [false; 8], &matches);
        }
        let expected: Vec<_> = (0..8).map(|at| owners.iter().position(|owner| *owner == Some(at))).collect();
        let any = || std::iter::repeat_n(Features::default(), 8);
        assert_eq!(
            maximum_matching(8, 8, || Candidates::new(any(), any()), &|left, right| matches[left][right]),
            expected
        );
    }
}

#[test]
fn candidates_include_all_matching_pairs() {
    let samples = json!([
        null, "", "a", "A", "1", "1.0", 1, [], [1, 2], [2, 1], [null], {}, { "a": null }, { "a": "" }, { "a": "a" },
        "2030-01-01T01:00:00+01:00", "2030-01-01T00:00:00Z",
    ]);
    let mut samples = values::from_json(&samples).unwrap().as_elements().unwrap().to_vec();
    samples.push(Value::unknown(Type::Dynamic));
    let (rules, functions) = (sample_rules(), FunctionCache::default());
    let (array, comparator) = (rules.root().nested_attribute("rules"), Comparator::new(&functions));
    for field in ["name", "zone", "note", "host", "body", "time", "ports", "either", "undeclared"] {
        let base = Value::object([("other", Value::bool(true))]);
        let mut elements: Vec<_> = samples.iter().map(|it| base.clone().with_attribute(field, it.clone())).collect();
        elements.push(base);
        for test in [ComparisonMode::Equal, ComparisonMode::Satisfies, ComparisonMode::Updatable] {
            let candidates = ElementFeatures::new(test, &array, &elements, &elements).candidates();
            for (index, expected) in elements.iter().enumerate() {
                for (at, actual) in elements.iter().enumerate() {
                    let node = array.child_with_values(&ChildKey::Index(index), &[actual, expected]);
                    let is_candidate = candidates.of(index).any(|found| found == at);
                    assert!(
                        is_candidate || !comparator.compare(test, &node, actual, expected),
                        "{actual:?}, {expected:?}"
                    );
                }
            }
        }
    }
}

#[test]
fn array_comparisons_scale_linearly() {
    /// The actual and the wanted version of an element.
    type ElementPair = fn(usize) -> [Json; 2];
    let cases: [(&str, ElementPair); 5] = [
        ("server-chosen", |at| [json!({ "name": at, "zone": at }), json!({ "name": at })]),
        ("changed", |at| ["old", "new"].map(|note| json!({ "name": at, "note": note }))),
        ("respelled", |at| ["h", "H"].map(|prefix| json!({ "host": format!("{prefix}{at}") }))),
        ("nested", |at| [json!({ "ports": [0, at] }), json!({ "ports": [at, 0] })]),
        ("repeated", |at| ["old", "new"].map(|note| json!({ "name": at % 2, "note": note }))),
    ];
    let (rules, functions) = (sample_rules(), FunctionCache::default());
    let (array, comparator) = (rules.root().nested_attribute("rules"), Comparator::new(&functions));
    for (name, versions) in cases {
        let [small, large] = [34, 340].map(|count| {
            let actual = values::from_json(&(0..count).rev().map(|at| versions(at)[0].clone()).collect()).unwrap();
            let expected = values::from_json(&(0..count).map(|at| versions(at)[1].clone()).collect()).unwrap();
            COMPARISONS.set(0);
            for (at, partner) in comparator.pair_elements(&array, &actual, &expected).into_iter().enumerate() {
                assert_eq!(versions(count - 1 - partner.unwrap()), versions(at), "{name}");
            }
            assert!(!comparator.requires_replace(&array, &actual, &expected), "{name}");
            COMPARISONS.get()
        });
        assert!(small > 0 && large <= 15 * small, "{name}: {small} comparisons, then {large}");
    }
}

#[test]
fn compiles_each_union_branch_once() {
    let short = json!({ "properties": { "name": { "maxLength": 1 } } });
    let sized = json!({ "properties": { "name": {}, "size": {} } });
    let schema = json!({ "items": { "anyOf": [short, sized] } });

    let items = (0..50).map(|size| json!({ "name": if size == 7 { "a" } else { "long" }, "size": size }));
    let items = values::from_json(&items.collect()).unwrap();

    COMPILATIONS.set(0);
    let dropped = find_dropped_fields(&schema, &items);

    assert_eq!(dropped.iter().map(|field| field.parent.concat()).collect::<Vec<_>>(), ["7"]);
    assert_eq!(COMPILATIONS.get(), 2);
}
