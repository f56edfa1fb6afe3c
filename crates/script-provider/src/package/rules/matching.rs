//! Pairs up the corresponding elements of two arrays.

use denobridge_core::matching::{Candidates, SimilarityIndex};

use super::features::ElementFeatures;

type MatchPredicate<'f> = dyn Fn(usize, usize) -> bool + 'f;

/// Computes a maximum bipartite matching between `0..left` and `0..right`, and returns each left index's partner.
///
/// `candidates` is only called if some element does not match at its own index. It must include every matching pair.
///
/// A greedy matching is not enough, because an element that omits server-chosen fields can match several others.
pub(super) fn maximum_matching(
    left: usize,
    right: usize,
    candidates: impl FnOnce() -> Candidates,
    matches: &MatchPredicate<'_>,
) -> Vec<Option<usize>> {
    // `owners` maps each right index to its left partner. Start with the elements that match at the same index.
    let mut owners: Vec<_> = (0..right).map(|index| (index < left && matches(index, index)).then_some(index)).collect();

    // Search for an augmenting path from each left index that is still unmatched.
    let unmatched: Vec<_> = (0..left).filter(|index| owners.get(*index).is_none_or(Option::is_none)).collect();
    if !unmatched.is_empty() && owners.contains(&None) {
        let mut search = AugmentingSearch::new(&mut owners, candidates());
        for position in unmatched {
            search.augment(position, matches);
        }
    }

    // Invert the mapping, so that it is indexed by the left side.
    let mut pairs = vec![None; left];
    for (partner, owner) in owners.into_iter().enumerate() {
        if let Some(owner) = owner {
            pairs[owner] = Some(partner);
        }
    }
    pairs
}

/// A depth-first search for augmenting paths.
struct AugmentingSearch<'o> {
    owners: &'o mut [Option<usize>],
    /// The right-hand indexes that are not matched yet.
    free: Candidates,
    /// The matched right-hand indexes whose left-hand element might be reassigned.
    movable: Candidates,
}

impl<'o> AugmentingSearch<'o> {
    fn new(owners: &'o mut [Option<usize>], candidates: Candidates) -> Self {
        let mut free = candidates.clone();
        let mut movable = candidates;
        for (partner, owner) in owners.iter().enumerate() {
            if owner.is_some() {
                free.remove(partner);
            } else {
                movable.remove(partner);
            }
        }

        Self { owners, free, movable }
    }

    /// Assigns `position` to a free partner, or to one whose owner can move to another.
    fn augment(&mut self, mut position: usize, matches: &MatchPredicate<'_>) {
        let mut moves = Vec::new();
        let mut visited = Vec::new();
        let free = loop {
            if let Some(free) = self.free.take(position, |partner| matches(position, partner)) {
                break free;
            }

            // No free partner matches, so claim one that is taken, and continue the search for its current owner.
            let partner = loop {
                if let Some(partner) = self.movable.take(position, |partner| matches(position, partner)) {
                    break partner;
                }

                // Backtrack. If the whole search fails, the visited partners cannot help any later search either, so
                // they are not restored.
                let Some((previous, _)) = moves.pop() else { return };
                position = previous;
            };

            moves.push((position, partner));
            visited.push(partner);
            let Some(owner) = self.owners[partner] else { return };
            position = owner;
        };

        // The path ends at a free partner, so apply every reassignment along it.
        for (position, partner) in moves {
            self.owners[partner] = Some(position);
        }
        self.owners[free] = Some(position);

        // Later searches may reassign these partners again.
        for partner in visited {
            self.movable.restore(partner);
        }
        self.movable.restore(free);
    }
}

/// Pairs the remaining unmatched elements, most similar first. Dissimilar elements only pair at the same index.
pub(super) fn pair_similar(
    pairs: &mut [Option<usize>],
    features: &ElementFeatures,
    similarity: &dyn Fn(usize, usize) -> usize,
) {
    let mut taken = vec![false; features.subjects.len()];
    for &partner in pairs.iter().flatten() {
        taken[partner] = true;
    }

    // Index the unmatched elements. Below, `pattern` is an index into `unpaired`, and `subject` one into `free`.
    let unpaired: Vec<_> = (0..pairs.len()).filter(|&position| pairs[position].is_none()).collect();
    let free: Vec<_> = (0..taken.len()).filter(|&partner| !taken[partner]).collect();
    let patterns: Vec<_> = unpaired.iter().map(|&position| features.patterns[position].clone()).collect();
    let subjects: Vec<_> = free.iter().map(|&partner| features.subjects[partner].clone()).collect();
    let mut similarity_index = SimilarityIndex::new(&patterns, &subjects);

    // Rank a pair by its similarity. Ties favour elements that stay at the same index.
    let rank = |pattern: usize, subject: usize| {
        let score = similarity(unpaired[pattern], free[subject]);
        let in_place = unpaired[pattern] == free[subject];
        (score > 0 || in_place).then_some((score, in_place, pattern, subject))
    };

    let mut ranked = Vec::new();
    for (pattern, position) in unpaired.iter().enumerate() {
        let mut proposed = similarity_index.of(pattern);
        if let Ok(in_place) = free.binary_search(position)
            && !proposed.contains(&in_place)
        {
            proposed.push(in_place);
        }
        ranked.extend(proposed.into_iter().filter_map(|subject| rank(pattern, subject)));
    }
    ranked.sort_unstable();

    // Assign the pairs greedily, best first.
    for (score, _, pattern, mut subject) in ranked.into_iter().rev() {
        if pairs[unpaired[pattern]].is_some() {
            continue;
        }

        if taken[free[subject]] {
            if similarity_index.is_exhaustive() {
                continue;
            }

            // Similar elements share the same short candidate list, so look for an equally good partner that is free.
            let is_as_similar =
                |other: &usize| rank(pattern, *other).is_some_and(|(other_score, ..)| other_score >= score);
            let Some(other) = similarity_index.of(pattern).into_iter().find(is_as_similar) else { continue };
            subject = other;
        }

        pairs[unpaired[pattern]] = Some(free[subject]);
        taken[free[subject]] = true;
        similarity_index.remove(subject);
    }
}
