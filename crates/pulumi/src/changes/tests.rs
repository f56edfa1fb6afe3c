//! Indexed pairing gives the results of comparing all pairs, with a number of comparisons that grows linearly.

use std::cell::Cell;
use std::hash::{Hash, Hasher};

use denobridge_core::cty::Type;
use denobridge_core::schema::{Attribute, Block, Nesting};
use denobridge_sdk_gen::Shape;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

use super::differ::ValueVersions;
use super::matching::{element_key, is_unchanged, set_edits, state_matches_input};
use super::pairing::Pairing;
use super::subsequence::common_subsequence;
use crate::property_value::PropertyValue::{self, Array, Bool, Null, Number, Object, Unknown};
use crate::translate::tests::{attribute, nested_block, object_names};

thread_local! {
    static COMPARISONS: Cell<usize> = const { Cell::new(0) };
}

/// Called by each function that compares two values.
pub(crate) fn count_comparison() {
    COMPARISONS.set(COMPARISONS.get() + 1);
}

/// Asserts that ten times the elements take at most 15 times the comparisons.
pub(crate) fn assert_linear(name: &str, count: usize, work: impl Fn(usize)) {
    let [small, large] = [count, 10 * count].map(|count| {
        COMPARISONS.set(0);
        work(count);
        COMPARISONS.get()
    });
    assert!(small > 0 && large <= 15 * small, "{name}: {small} comparisons, then {large}");
}

/// An object with the attributes `name`, `zone` (computed) and `tags`, and a set `rules` of such objects.
pub(crate) fn sample_shape() -> Shape {
    let zone = Attribute { computed: true, ..attribute("zone", Type::String) };
    let attributes = vec![attribute("name", Type::String), zone, attribute("tags", Type::map(Type::String))];
    let blocks = vec![nested_block("rules", Nesting::Set, attributes.clone())];
    Shape::Object(object_names(Block { attributes, blocks, ..Block::default() }))
}

fn object<const N: usize>(fields: [(&str, PropertyValue); N]) -> PropertyValue {
    Object(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
}

/// Sets of [`sample_shape`] with few distinct values, so that many elements match.
pub(crate) fn arb_elements() -> impl Strategy<Value = Vec<PropertyValue>> {
    let leaf = || select(vec![Null, Unknown, Bool(false), Number(0.0), Number(1.0), "".into(), "0".into(), "1".into()]);
    let flat = || btree_map("name|zone", leaf(), 0..2);
    let collection = prop_oneof![
        btree_map("a|b", leaf(), 0..2).prop_map(|tags| ("tags".to_owned(), Object(tags))),
        vec(flat().prop_map(Object), 0..3).prop_map(|rules| ("rules".to_owned(), Array(rules))),
    ];
    vec((flat(), vec(collection, 0..2)).prop_map(|(flat, more)| Object(flat.into_iter().chain(more).collect())), 3..20)
}

/// Pairs elements with equal keys by a linear search.
fn pair_exhaustively(
    [left, right]: [&[PropertyValue]; 2],
    shape: &Shape,
    matches: impl Fn(usize, usize) -> bool,
) -> Pairing {
    let mut pairing = Pairing { partners: Vec::new(), unpaired: (0..right.len()).collect() };
    for (index, element) in left.iter().enumerate() {
        let is_partner =
            |at: &usize| matches(index, *at) && element_key(element, shape) == element_key(&right[*at], shape);
        let found = pairing.unpaired.iter().copied().find(is_partner);
        pairing.partners.push(found.and_then(|at| pairing.unpaired.take(&at)));
    }
    pairing
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn input_pairing_matches_linear_search(state in arb_elements(), inputs in arb_elements()) {
        let shape = sample_shape();
        let matches = |index: usize, input: usize| state_matches_input(state.get(index), inputs.get(input), &shape);
        let Pairing { mut partners, mut unpaired } = pair_exhaustively([&state, &inputs], &shape, matches);
        for (index, partner) in partners.iter_mut().enumerate().filter(|(_, partner)| partner.is_none()) {
            let matching = unpaired.iter().copied().filter(|input| matches(index, *input));
            *partner = matching.max_by_key(|input| inputs[*input].children().count()).and_then(|at| unpaired.take(&at));
        }
        prop_assert_eq!(Pairing::with_inputs(&state, &inputs, &shape).partners, partners);
    }

    #[test]
    fn plan_pairing_matches_linear_search(before in arb_elements(), after in arb_elements(), inputs in arb_elements()) {
        let shape = sample_shape();
        let inputs: Vec<_> = (0..after.len()).map(|at| inputs.get(at)).collect();
        let matches = |new: usize, old: usize| is_unchanged(&before[old], &after[new], inputs[new], &shape);
        let expected = pair_exhaustively([&after, &before], &shape, matches);
        prop_assert_eq!(Pairing::with_prior(&after, &inputs, &before, &shape).partners, expected.partners);
    }
}

#[test]
fn set_diff_scales_linearly() {
    fn indexed_string(prefix: &str, at: usize) -> PropertyValue {
        PropertyValue::String(format!("{prefix}{at}"))
    }
    /// The prior value, the planned value and the input of an element.
    type VersionsFn = fn(usize) -> [PropertyValue; 3];
    let cases: [(&str, VersionsFn); 6] = [
        ("configured", |at| ["a", "b", "b"].map(|prefix| object([("name", indexed_string(prefix, at))]))),
        ("computed", |at| ["a", "b", "b"].map(|prefix| object([("zone", indexed_string(prefix, at))]))),
        ("normalised", |at| ["a", "b", "B"].map(|prefix| object([("name", indexed_string(prefix, at))]))),
        ("unknown", |at| [indexed_string("a", at), Unknown, Unknown].map(|zone| object([("zone", zone)]))),
        ("defaulted", |at| {
            ["a".into(), "b".into(), Null].map(|name| object([("name", name), ("zone", indexed_string("z", at))]))
        }),
        ("nested", |at| {
            ["a", "b", "b"]
                .map(|prefix| object([("rules", Array(vec![object([("zone", indexed_string(prefix, at))])]))]))
        }),
    ];
    let shape = sample_shape();
    for (name, versions) in cases {
        assert_linear(name, 40, |count| {
            let [before, after] = [0, 1].map(|side| Array((0..count).map(|at| versions(at)[side].clone()).collect()));
            let input = Array((0..count).rev().map(|at| versions(at)[2].clone()).collect());
            let [before, after, input] = [&before, &after, &input].map(Some);
            let (removed, added) =
                set_edits(ValueVersions { before, after, stored: before, old_input: None, input }, &shape).unwrap();
            assert_eq!((removed.len(), added.len()), (count, count), "{name}");
            assert!(added.iter().all(|(at, added)| **added == versions(count - 1 - at)[1]), "{name}");
        });
    }
}

#[derive(Eq, PartialOrd, Ord)]
struct CountedValue(usize);

impl PartialEq for CountedValue {
    fn eq(&self, other: &Self) -> bool {
        count_comparison();
        self.0 == other.0
    }
}

impl Hash for CountedValue {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}

#[test]
fn list_diff_scales_linearly() {
    /// The new list for a length, and the number of elements that stay.
    type EditFn = fn(usize) -> (Vec<usize>, usize);
    let cases: [(&str, EditFn); 4] = [
        ("replaced", |count| ((count..2 * count).collect(), 0)),
        ("reversed", |count| ((0..count).rev().collect(), 1)),
        ("rotated", |count| ((count / 4..count).chain(0..count / 4).collect(), count / 4 * 3)),
        ("thinned", |count| ((1..count).step_by(2).collect(), count / 2)),
    ];
    for (name, edit) in cases {
        assert_linear(name, 400, |count| {
            let (new, staying) = edit(count);
            let (old, new): (Vec<_>, Vec<_>) =
                ((0..count).map(CountedValue).collect(), new.into_iter().map(CountedValue).collect());
            let pairs = common_subsequence(&old, &new);
            assert_eq!(pairs.len(), staying, "{name}");
            assert!(pairs.iter().all(|(from, to)| *from == new[*to].0), "{name}");
            assert!(pairs.is_sorted_by(|one, next| one.0 < next.0 && one.1 < next.1), "{name}");
        });
    }
}

#[test]
fn repetitive_list_has_minimal_diff() {
    let old: Vec<_> = (0..3000).map(|at| at % 3).collect();
    assert_eq!(common_subsequence(&old, &[&[1, 1], old.as_slice(), &[7]].concat()).len(), old.len());
}
