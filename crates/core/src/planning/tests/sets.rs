//! The set indexes give the results of comparing all pairs, with a number of comparisons that grows linearly.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::properties::{ValueSource, any_block_value, any_schema};
use super::*;
use crate::planning::proposed_new_state::{ElementSchema, matches_prior};
use crate::planning::rules::apply_result;
use crate::planning::set_index::{compatible_candidates, prior_candidates};
use crate::planning::{proposed_new_state, unknowns_as_null, with_elements};

thread_local! {
    static COMPARISONS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

/// Called by the planning rules for each pair of set elements that they compare.
pub(in crate::planning) fn count_comparison() {
    COMPARISONS.set(COMPARISONS.get() + 1);
}

/// Makes some parts null or unknown, and shortens some collections.
fn mutate_value(value: &Value, choices: &mut impl Iterator<Item = u8>) -> Value {
    let kept = match choices.next() {
        Some(0) => return Value::null(value.ty()),
        Some(1) => return Value::unknown(value.ty()),
        Some(2) if value.ty().element().is_some() => 1,
        _ => usize::MAX,
    };
    with_elements(value, value.children().take(kept).map(|child| mutate_value(child, choices)).collect())
}

/// A schema and two collections of its values, many of which nearly match.
fn any_element_sets() -> impl Strategy<Value = (Block, [Vec<Value>; 2])> {
    let seeds = any_schema(1).prop_flat_map(|schema| {
        (vec(any_block_value(&schema, ValueSource::State), 2), vec(0..24_u8, 199), Just(schema))
    });
    seeds.prop_map(|(seeds, choices, schema)| {
        let mut choices = choices.into_iter().cycle();
        (schema, [(); 2].map(|()| seeds.iter().cycle().take(8).map(|seed| mutate_value(seed, &mut choices)).collect()))
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::with_cases(96) })]

    #[test]
    fn prior_pairing_matches_linear_search((schema, sides) in any_element_sets()) {
        let [config, prior] = sides.each_ref().map(|side| side.iter().collect::<Vec<_>>());
        let content = ElementSchema::Block(&schema);
        let mut candidates = prior_candidates(content, &config, &prior);
        let mut unused: Vec<_> = (0..prior.len()).collect();
        for (index, element) in config.iter().enumerate() {
            let matches = |at: usize| matches_prior(content, element, prior[at]);
            let expected = unused.iter().position(|at| matches(*at)).map(|position| unused.remove(position));
            prop_assert_eq!(candidates.take(index, matches), expected);
        }
    }

    #[test]
    fn candidates_include_all_compatible_elements((schema, sides) in any_element_sets()) {
        let [planned, actual] = sides.each_ref().map(|side| side.iter().collect::<Vec<_>>());
        let as_blocks = compatible_candidates(Some(&schema), &planned, &actual);
        let as_values = compatible_candidates(None, &planned, &actual);
        let wrapper = block(vec![attribute("value", schema.implied_type(), "o")], Vec::new());
        let wrapped = |value: &Value| object([("value", value.clone())]);
        for (index, planned) in planned.iter().enumerate() {
            for (at, actual) in actual.iter().enumerate() {
                let is_compatible = apply_result(&schema, planned, actual).is_empty();
                prop_assert!(!is_compatible || as_blocks.of(index).any(|found| found == at));
                let is_compatible = apply_result(&wrapper, &wrapped(planned), &wrapped(actual)).is_empty();
                prop_assert!(!is_compatible || as_values.of(index).any(|found| found == at));
            }
        }
    }
}

#[test]
fn comparison_count_grows_linearly() {
    const COUNT: usize = 100;
    type Item = fn(usize) -> Value;
    let shapes: [(&str, Item); 5] = [
        ("configured", |at| item(string(&at.to_string()), null_string())),
        ("optional and computed", |at| item(null_string(), string(&at.to_string()))),
        ("no rare value", |at| item(string(&(at % 10).to_string()), string(&(at / 10).to_string()))),
        ("partly unknown", |at| item(string(&at.to_string()), unknown_string())),
        ("unknown", |_| item(unknown_string(), unknown_string())),
    ];
    for nesting in [Nesting::Single, Nesting::List, Nesting::Set] {
        let mut rule = nested_block("rule", Nesting::Set, vec![attribute("arn", Type::String, "c")]);
        rule.block.blocks.push(nested_block("inner", nesting, item_attributes()));
        let ty = rule.block.implied_type();
        let schema = block(Vec::new(), vec![rule]);
        for (name, shape) in shapes {
            let rules = |first: usize, arn: Item| {
                let rule = |at| object([("arn", arn(at)), ("inner", items(nesting, [shape(at)]))]);
                object([("rule", Value::set(ty.clone(), (first..first + COUNT).map(rule)))])
            };
            // The computed attribute gives the state another order than the configuration.
            let state = unknowns_as_null(&rules(0, |at| string(&(at * 37 % COUNT).to_string())));
            for first in [0, COUNT] {
                COMPARISONS.set(0);
                let _ = proposed_new_state(&schema, &state, &rules(first, |_| null_string()));
                let violations = apply_result(&schema, &rules(first, |_| unknown_string()), &state);
                assert_eq!(violations.is_empty(), first == 0 || name == "unknown");
                let count = COMPARISONS.get();
                assert!((COUNT..=12 * COUNT).contains(&count), "{name} in {nesting:?} from {first}: {count}");
            }
        }
    }
}

#[test]
fn evaluates_repeated_replacement_path_once() {
    let object = Value::object([("name", Value::string("a"))]);
    let paths = vec![crate::cty::Path::root().attribute("missing"); 3];
    let decision = crate::planning::decide_action(&Block::default(), &object, &object, &paths);
    // Each evaluation of a missing path reports one violation.
    assert_eq!(decision.violations.len(), 1);
}
