//! Pairs the elements of two versions of a set.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use denobridge_core::matching::{Candidates, Features, Position, SimilarityIndex};
use denobridge_sdk_gen::Shape;

use super::features::{MatchSide, input_match_features, unchanged_features};
use super::matching::{element_key, is_blank_block, is_unchanged, state_matches_input};
use crate::property_value::PropertyValue;

/// A one-to-one assignment of the elements on the left to those on the right.
pub(super) struct Pairing {
    /// For each element on the left, the index of its partner.
    pub(super) partners: Vec<Option<usize>>,
    /// The elements on the right that have no partner.
    pub(super) unpaired: BTreeSet<usize>,
}

impl Pairing {
    /// Pairs planned elements with the prior elements that they leave unchanged.
    pub(super) fn with_prior(
        after: &[PropertyValue],
        inputs: &[Option<&PropertyValue>],
        before: &[PropertyValue],
        shape: &Shape,
    ) -> Self {
        let new_keys = element_keys(after, shape);
        let old_keys = element_keys(before, shape);
        let candidates = Candidates::new(
            keyed_features(&new_keys, |new| unchanged_features(&after[new], inputs[new], shape)),
            keyed_features(&old_keys, |old| unchanged_features(&before[old], None, shape)),
        );

        Self::by_key(&new_keys, &old_keys, candidates, |new, old| {
            is_unchanged(&before[old], &after[new], inputs[new], shape)
        })
    }

    /// Pairs the elements of a state with the inputs that they satisfy. Pairs with equal keys take precedence.
    pub(super) fn with_inputs(state: &[PropertyValue], inputs: &[PropertyValue], shape: &Shape) -> Self {
        let matches = |index: usize, input: usize| state_matches_input(state.get(index), inputs.get(input), shape);
        let pattern = |input: usize| input_match_features(MatchSide::Input, &inputs[input], shape);
        let subject = |index: usize| input_match_features(MatchSide::State, &state[index], shape);

        let state_keys = element_keys(state, shape);
        let input_keys = element_keys(inputs, shape);
        let candidates = Candidates::new(keyed_features(&input_keys, pattern), keyed_features(&state_keys, subject));
        let mut pairing = Self::by_key(&state_keys, &input_keys, candidates.reversed(), matches);

        // A default value changes an element's key. Pair each such element with the most specific input that it
        // satisfies.
        let unpaired = pairing.unpaired();
        let mut free: Vec<_> = pairing.unpaired.iter().copied().collect();
        free.sort_by_cached_key(|input| Reverse((inputs[*input].children().count(), *input)));

        let mut candidates =
            Candidates::new(free.iter().copied().map(pattern), unpaired.iter().copied().map(subject)).reversed();
        for (element, index) in unpaired.into_iter().enumerate() {
            if let Some(position) = candidates.take(element, |position| matches(index, free[position])) {
                pairing.partners[index] = pairing.unpaired.take(&free[position]);
            }
        }

        pairing
    }

    /// Like [`Self::with_inputs`], then pairs the inputs that the provider normalised with the most similar elements.
    pub(super) fn with_similar_inputs(state: &[PropertyValue], inputs: &[PropertyValue], shape: &Shape) -> Self {
        let mut pairing = Self::with_inputs(state, inputs, shape);
        let mut free: Vec<_> = std::mem::take(&mut pairing.unpaired).into_iter().collect();
        let unpaired = pairing.unpaired();
        free.truncate(unpaired.len());
        if free.is_empty() {
            return pairing;
        }

        // An unknown input most likely produced an unknown element, and a known input an element that is not blank.
        let is_plausible = |element: &PropertyValue, for_unknown: bool| {
            if for_unknown { element.contains_unknown() } else { !is_blank_block(element, shape) }
        };
        let pattern = |input: &usize| word_features(&inputs[*input], [inputs[*input].contains_unknown()]);
        let subject = |index: &usize| {
            let element = &state[*index];
            word_features(element, [false, true].into_iter().filter(|unknown| is_plausible(element, *unknown)))
        };

        let patterns: Vec<_> = free.iter().map(pattern).collect();
        let subjects: Vec<_> = unpaired.iter().map(subject).collect();
        let mut lookalikes = SimilarityIndex::new(&patterns, &subjects);

        // Among equally similar elements, the last one in `queue` wins. `ranks` holds each element's index in `queue`.
        let mut queue: Vec<_> = (0..unpaired.len()).collect();
        let mut ranks = queue.clone();
        for (pattern, input) in free.into_iter().enumerate() {
            let unknown = inputs[input].contains_unknown();
            let best = lookalikes.of(pattern).into_iter().max_by_key(|&candidate| {
                let plausible = is_plausible(&state[unpaired[candidate]], unknown);
                let similarity = patterns[pattern].shared_with(&subjects[candidate]);
                (plausible, similarity, ranks[candidate])
            });
            let Some(best) = best else { break };
            pairing.partners[unpaired[best]] = Some(input);

            // Each element pairs only once. `swap_remove` moves the last element, so update that element's rank.
            lookalikes.remove(best);
            queue.swap_remove(ranks[best]);
            if let Some(&moved) = queue.get(ranks[best]) {
                ranks[moved] = ranks[best];
            }
        }

        pairing
    }

    /// Gives each element on the left the first matching candidate with the same key.
    fn by_key(
        left: &[String],
        right: &[String],
        mut candidates: Candidates,
        matches: impl Fn(usize, usize) -> bool,
    ) -> Self {
        let mut unpaired: BTreeSet<_> = (0..right.len()).collect();
        let mut partners = Vec::with_capacity(left.len());

        for (index, key) in left.iter().enumerate() {
            let candidate = candidates.take(index, |other| *key == right[other] && matches(index, other));
            partners.push(candidate.and_then(|candidate| unpaired.take(&candidate)));
        }

        Self { partners, unpaired }
    }

    fn unpaired(&self) -> Vec<usize> {
        (0..self.partners.len()).filter(|index| self.partners[*index].is_none()).collect()
    }
}

fn element_keys(elements: &[PropertyValue], shape: &Shape) -> Vec<String> {
    elements.iter().map(|element| element_key(element, shape)).collect()
}

/// Returns the features of each element, including its key.
fn keyed_features(keys: &[String], features: impl Fn(usize) -> Features) -> impl ExactSizeIterator<Item = Features> {
    keys.iter().enumerate().map(move |(index, key)| {
        let mut features = features(index);
        features.add(Position::ROOT, key);
        features
    })
}

/// Returns the lowercase words of a value as features.
///
/// `unknown` lists the inputs that the value can match: `false` for a known input and `true` for an unknown input.
fn word_features(value: &PropertyValue, unknown: impl IntoIterator<Item = bool>) -> Features {
    let text = format!("{:?}", value.without_secrets()).to_lowercase();
    Features::of(|features| {
        for word in text.split(|c: char| !c.is_alphanumeric()) {
            features.add(Position::ROOT, word);
        }
        for is_unknown in unknown {
            features.add(Position::ROOT, is_unknown);
        }
    })
}
