//! Matches the elements of lists and sets across the prior state, the plan and the inputs.
//!
//! Equality is not enough: providers fill in defaults, normalise values, and mix up null and empty.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use denobridge_sdk_gen::{ObjectNames, Shape};
use similar::{Algorithm, DiffTag};

use super::walk::Sides;
use crate::property_value::PropertyValue;
use crate::translate::outputs::element_shape;

/// Elements by the index at which a preview displays them.
type Placed<'v> = BTreeMap<usize, &'v PropertyValue>;

pub(super) fn items(value: Option<&PropertyValue>) -> &[PropertyValue] {
    match value.map(PropertyValue::plain) {
        Some(PropertyValue::Array(items)) => items,
        _ => &[],
    }
}

pub(super) fn entry<'v>(value: Option<&'v PropertyValue>, key: &str) -> Option<&'v PropertyValue> {
    match value.map(PropertyValue::plain) {
        Some(PropertyValue::Object(entries)) => entries.get(key),
        _ => None,
    }
}

/// The fields of an object of this shape, which may be a flattened list or set. Maps and dynamic values have none.
pub(in crate::lifecycle) fn object_names(shape: &Shape) -> Option<&ObjectNames> {
    match shape {
        Shape::Object(names) => Some(names),
        Shape::List(element) | Shape::Set(element) => object_names(element),
        _ => None,
    }
}

/// Whether SDKv2 uses this value for an unset attribute. An empty block is not zero: its presence can matter.
pub(in crate::lifecycle) fn is_zero(value: &PropertyValue, shape: &Shape) -> bool {
    match value.plain() {
        PropertyValue::Null => true,
        _ if *shape == Shape::Dynamic => false,
        PropertyValue::Bool(value) => !value,
        PropertyValue::Number(number) => *number == 0.0,
        PropertyValue::String(string) => string.is_empty(),
        PropertyValue::Array(items) => items.is_empty(),
        PropertyValue::Object(entries) => entries.is_empty() && object_names(shape).is_none(),
        _ => false,
    }
}

/// Whether a state contains everything that an input sets.
pub(in crate::lifecycle) fn satisfies(
    state: Option<&PropertyValue>,
    input: Option<&PropertyValue>,
    shape: &Shape,
) -> bool {
    use PropertyValue::{Array, Asset, Null, Object};
    match (state.map(PropertyValue::plain), input.map(PropertyValue::plain)) {
        (_, None | Some(Null | Asset(_))) => true,
        (None, Some(input)) => is_zero(input, shape),
        (Some(Object(state)), Some(Object(input))) => match object_names(shape) {
            Some(names) => names
                .fields()
                .filter(|field| !field.write_only)
                .all(|field| satisfies(state.get(&*field.pulumi), input.get(&*field.pulumi), &field.shape)),
            None => {
                state.keys().all(|key| input.contains_key(key))
                    && input.iter().all(|(key, value)| satisfies(state.get(key), Some(value), element_shape(shape, 0)))
            }
        },
        (Some(Array(state)), Some(Array(input))) if state.len() == input.len() => match shape {
            Shape::Set(element) => Pairing::with_inputs(state, input, element).free.is_empty(),
            _ => (0..input.len()).all(|at| satisfies(state.get(at), input.get(at), element_shape(shape, at))),
        },
        (Some(state), Some(input)) => state == input || scalar(state).is_some_and(|state| Some(state) == scalar(input)),
    }
}

/// The indexes of the removed and added elements of a list. An index in both is an element that changes.
pub(super) fn list_edits(
    before: &[PropertyValue],
    after: &[PropertyValue],
    inputs: &[PropertyValue],
    shape: &Shape,
) -> (BTreeSet<usize>, BTreeSet<usize>) {
    let stays = |old: usize, new: usize| match (before.get(old), after.get(new)) {
        (Some(before), Some(after)) => is_unchanged(before, after, inputs.get(new), element_shape(shape, new)),
        _ => false,
    };
    let positional: BTreeSet<_> =
        (0..before.len().max(after.len())).filter(|at| before.get(*at) != after.get(*at)).collect();
    let keys = |list: &[PropertyValue]| -> Vec<_> {
        list.iter().enumerate().map(|(index, item)| key(item, element_shape(shape, index))).collect()
    };
    let (mut removed, mut added): (BTreeSet<_>, BTreeSet<_>) =
        ((0..before.len()).collect(), (0..after.len()).collect());
    for run in similar::capture_diff_slices(Algorithm::Myers, &keys(before), &keys(after)) {
        for (old, new) in run.old_range().zip(run.new_range()) {
            if run.tag() == DiffTag::Equal && stays(old, new) {
                removed.remove(&old);
                added.remove(&new);
            }
        }
    }
    let changed_in_place = positional.iter().filter(|at| !stays(**at, **at)).count();
    if changed_in_place > 1 && removed.union(&added).count() <= changed_in_place {
        (removed, added)
    } else {
        (positional.clone(), positional)
    }
}

/// The removed and added elements of a set. Returns `None` if one of them has no index to be displayed at.
pub(super) fn set_edits<'v>(sides: Sides<'v>, element: &Shape) -> Option<(Placed<'v>, Placed<'v>)> {
    let [before, after, stored, inputs] = [sides.before, sides.after, sides.stored, sides.input].map(items);
    let sources = Pairing::with_inputs(after, inputs, element).then_most_similar(after, inputs, element);
    let survivors = Pairing::new(after, before, element, |new, old| {
        is_unchanged(&before[old], &after[new], sources.partners[new].map(|index| &inputs[index]), element)
    });
    let outputs = Pairing::with_inputs(before, stored, element);
    let removed = survivors.free.iter().map(|&old| Some((outputs.partners[old]?, &before[old])));
    // SDKv2 can plan a blank element in place of a removed one.
    let is_phantom = |new: usize| sources.partners[new].is_none() && is_blank_block(&after[new], element);
    let added = (0..after.len()).filter(|&new| survivors.partners[new].is_none() && !is_phantom(new));
    let added = added.map(|new| Some((sources.partners[new]?, &after[new])));
    Some((removed.collect::<Option<_>>()?, added.collect::<Option<_>>()?))
}

fn is_blank_block(value: &PropertyValue, shape: &Shape) -> bool {
    matches!(shape, Shape::Object(_)) && is_unchanged(&PropertyValue::Object(BTreeMap::new()), value, None, shape)
}

/// Whether a planned value equals the prior one, apart from unset attributes that are computed again or stay blank.
fn is_unchanged(before: &PropertyValue, after: &PropertyValue, input: Option<&PropertyValue>, shape: &Shape) -> bool {
    use PropertyValue::{Array, Object, Unknown};
    match (before, after, object_names(shape)) {
        (Object(before), Object(after), Some(names)) => {
            names.fields().filter(|field| field.is_input()).all(|field| {
                let input = entry(input, &field.pulumi).filter(|input| !input.is_null());
                match (before.get(&*field.pulumi), after.get(&*field.pulumi)) {
                    (_, Some(Unknown)) => input.is_none(),
                    (Some(before), Some(after)) => is_unchanged(before, after, input, &field.shape),
                    (before, after) => before.or(after).is_none_or(|value| is_zero(value, &field.shape)),
                }
            }) && !matches!(input, Some(Unknown))
        }
        (Array(old), Array(new), Some(_)) if old.len() == new.len() => {
            let element = element_shape(shape, 0);
            if matches!(shape, Shape::Set(_)) {
                let (before, after) = (Some(before), Some(after));
                let sides = Sides { before, after, stored: before, old_input: None, input };
                return set_edits(sides, element)
                    .is_some_and(|(removed, added)| removed.is_empty() && added.is_empty());
            }
            (0..new.len()).all(|index| is_unchanged(&old[index], &new[index], items(input).get(index), element))
        }
        _ => before == after,
    }
}

/// A one-to-one assignment of the elements on the left to those on the right.
struct Pairing {
    /// For each element on the left, the index of its partner.
    partners: Vec<Option<usize>>,
    /// The elements on the right that have no partner.
    free: BTreeSet<usize>,
}

impl Pairing {
    /// Pairs the elements that match. Those with equal keys are tried first, which is both faster and more exact.
    fn new(
        left: &[PropertyValue],
        right: &[PropertyValue],
        shape: &Shape,
        matches: impl Fn(usize, usize) -> bool,
    ) -> Self {
        let mut by_key: HashMap<String, VecDeque<usize>> = HashMap::new();
        for (index, item) in right.iter().enumerate() {
            by_key.entry(key(item, shape)).or_default().push_back(index);
        }
        let mut free: BTreeSet<_> = (0..right.len()).collect();
        let partners = left.iter().enumerate().map(|(index, item)| {
            let candidates = by_key.get_mut(&key(item, shape))?;
            let partner = candidates.remove(candidates.iter().position(|other| matches(index, *other))?)?;
            free.take(&partner)
        });
        Self { partners: partners.collect(), free }
    }

    /// Pairs the elements of a state with the inputs that they satisfy, allowing for defaults that change the key.
    fn with_inputs(state: &[PropertyValue], inputs: &[PropertyValue], shape: &Shape) -> Self {
        let matches = |index: usize, input: usize| satisfies(state.get(index), inputs.get(input), shape);
        let mut pairing = Self::new(state, inputs, shape, matches);
        for (index, partner) in pairing.partners.iter_mut().enumerate().filter(|(_, partner)| partner.is_none()) {
            let candidates = pairing.free.iter().copied().filter(|input| matches(index, *input));
            let most_specific = candidates.max_by_key(|input| inputs[*input].children().count());
            *partner = most_specific.and_then(|input| pairing.free.take(&input));
        }
        pairing
    }

    /// Pairs the remaining inputs, which the provider normalised, with the elements that resemble them most.
    fn then_most_similar(mut self, state: &[PropertyValue], inputs: &[PropertyValue], shape: &Shape) -> Self {
        let words = |value: &PropertyValue| -> BTreeSet<String> {
            let text = format!("{:?}", value.without_secrets()).to_lowercase();
            text.split(|c: char| !c.is_alphanumeric()).map(str::to_owned).collect()
        };
        let unpaired = (0..state.len()).filter(|index| self.partners[*index].is_none());
        let mut unpaired: Vec<_> = unpaired.map(|index| (index, words(&state[index]))).collect();
        for input in std::mem::take(&mut self.free) {
            let (wanted, unknown) = (words(&inputs[input]), inputs[input].contains_unknown());
            let best = unpaired.iter().enumerate().max_by_key(|(_, (index, words))| {
                let element = &state[*index];
                let plausible = if unknown { element.contains_unknown() } else { !is_blank_block(element, shape) };
                (plausible, words.intersection(&wanted).count())
            });
            if let Some((position, _)) = best {
                self.partners[unpaired.swap_remove(position).0] = Some(input);
            }
        }
        self
    }
}

/// A string that is equal for elements that differ only in computed attributes, blank attributes or the order of sets.
fn key(value: &PropertyValue, shape: &Shape) -> String {
    let mut parts: Vec<String> = match value.plain() {
        PropertyValue::Object(entries) => {
            let parts = entries.iter().filter_map(|(name, value)| {
                let shape = match object_names(shape).and_then(|names| names.by_pulumi(name)) {
                    Some(field) if field.computed || is_zero(value, &field.shape) => return None,
                    Some(field) => &field.shape,
                    None => element_shape(shape, 0),
                };
                Some(format!("{name}={}", key(value, shape)))
            });
            parts.collect()
        }
        PropertyValue::Array(items) => items.iter().map(|item| key(item, element_shape(shape, 0))).collect(),
        leaf => return scalar(leaf).unwrap_or_default(),
    };
    parts.sort();
    format!("({})", parts.join(","))
}

/// A primitive as a string. Programs may pass numbers and booleans as strings.
fn scalar(value: &PropertyValue) -> Option<String> {
    match value {
        PropertyValue::String(string) => Some(string.clone()),
        PropertyValue::Number(number) => Some(number.to_string()),
        PropertyValue::Bool(value) => Some(value.to_string()),
        _ => None,
    }
}
