//! Finds the elements that two versions of a list have in common, in nearly linear time.

use std::collections::{HashMap, VecDeque};
use std::hash::Hash;

use similar::{Algorithm, DiffTag};

/// The most insertions and deletions for Myers' algorithm, whose cost grows with the square of their number.
const MAX_EDITS: usize = 256;

/// Returns the old and new indexes of a common subsequence. The subsequence is as long as possible, unless the lists
/// have both repeated elements and more than [`MAX_EDITS`] differences.
pub(super) fn common_subsequence<T: Hash + Ord>(old: &[T], new: &[T]) -> Vec<(usize, usize)> {
    if has_few_edits(old, new) {
        return similar::capture_diff_slices(Algorithm::Myers, old, new)
            .iter()
            .filter(|run| run.tag() == DiffTag::Equal)
            .flat_map(|run| run.old_range().zip(run.new_range()))
            .collect();
    }

    // Myers' algorithm would be too slow. Set the common suffix aside, pair the other equal elements in order of
    // occurrence, and keep the longest sequence of pairs that do not cross.
    let suffix = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    let old_end = old.len() - suffix;
    let new_end = new.len() - suffix;

    let mut occurrences: HashMap<&T, VecDeque<usize>> = HashMap::new();
    for (index, element) in new[..new_end].iter().enumerate() {
        occurrences.entry(element).or_default().push_back(index);
    }

    let suffix_pairs = (old_end..old.len()).zip(new_end..);
    let pairs: Vec<_> = (0..old_end)
        .filter_map(|index| Some((index, occurrences.get_mut(&old[index])?.pop_front()?)))
        .chain(suffix_pairs)
        .collect();
    longest_increasing(&pairs)
}

/// Returns `true` if at most [`MAX_EDITS`] insertions and deletions turn `old` into `new`.
///
/// This runs the first rounds of Myers' search. The `similar` crate can only limit its search by time, which would
/// make a preview depend on the machine's load.
fn has_few_edits<T: Eq>(old: &[T], new: &[T]) -> bool {
    // `reached[n]` is the furthest index in `old` that the previous round reached with `n` deletions.
    let mut reached: Vec<usize> = Vec::new();

    for edits in 0..=MAX_EDITS {
        let previous = std::mem::take(&mut reached);
        for deletions in 0..=edits {
            let by_deletion = deletions.checked_sub(1).map(|fewer| previous[fewer] + 1);
            let by_insertion = previous.get(deletions).copied();
            let start = by_deletion.max(by_insertion).unwrap_or(0);

            // Advance past the elements that both lists share from here.
            let insertions = edits - deletions;
            let old_rest = old.get(start..).unwrap_or_default();
            let new_rest = new.get(start + insertions - deletions..).unwrap_or_default();
            let equal = old_rest.iter().zip(new_rest).take_while(|(old, new)| old == new).count();
            if equal == old_rest.len() && equal == new_rest.len() {
                return true;
            }

            reached.push(start + equal);
        }
    }

    false
}

/// Returns the longest subsequence of pairs whose second indexes increase.
fn longest_increasing(pairs: &[(usize, usize)]) -> Vec<(usize, usize)> {
    // For each length, the pair that ends a subsequence of that length with the lowest second index.
    let mut ends: Vec<usize> = Vec::new();
    let mut predecessors = Vec::with_capacity(pairs.len());

    for (index, (_, new)) in pairs.iter().enumerate() {
        let length = ends.partition_point(|end| pairs[*end].1 < *new);
        predecessors.push(ends[..length].last().copied());
        match ends.get_mut(length) {
            Some(end) => *end = index,
            None => ends.push(index),
        }
    }

    let backwards = std::iter::successors(ends.last().copied(), |index| predecessors[*index]);
    let mut longest: Vec<_> = backwards.map(|index| pairs[index]).collect();
    longest.reverse();
    longest
}
