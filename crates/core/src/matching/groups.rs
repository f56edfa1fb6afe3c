//! Joins patterns with the subjects that have all their features.
//!
//! The patterns form a trie, rarest feature first. Each subject follows only the edges whose features it has. This
//! also separates elements in which no single value is rare, such as all combinations of some ports and some networks.

use rustc_hash::FxHashMap;

use super::Features;

/// Patterns that require the same features, and the subjects that have them. Listing the pairs instead would take
/// quadratic space when many elements look alike.
#[derive(Default)]
pub(crate) struct MatchGroup {
    pub patterns: Vec<usize>,
    pub subjects: Vec<usize>,
}

#[derive(Default)]
struct TrieNode {
    /// The index of the next node, by feature.
    edges: FxHashMap<u64, usize>,
    group: MatchGroup,
}

/// If one side has at most this many elements, comparing all pairs is cheaper than computing features.
const MAX_UNINDEXED: usize = 2;

/// Groups each pattern with the subjects that have all of its features. A group may also include other subjects.
pub(crate) fn group_by_features(
    patterns: impl ExactSizeIterator<Item = Features>,
    subjects: impl ExactSizeIterator<Item = Features>,
) -> Vec<MatchGroup> {
    // If one side is tiny, comparing all pairs is cheaper than computing features.
    if patterns.len().min(subjects.len()) <= MAX_UNINDEXED {
        return vec![MatchGroup { patterns: (0..patterns.len()).collect(), subjects: (0..subjects.len()).collect() }];
    }

    let subjects: Vec<_> = subjects.collect();
    let mut nodes = build_trie(patterns, &subjects);

    // Walk the trie from the root (node 0) for each subject, adding the subject to every group that is reached.
    let mut pending = Vec::new();
    for (subject, Features(features)) in subjects.iter().enumerate() {
        pending.push(0);
        while let Some(node) = pending.pop() {
            let TrieNode { edges, group } = &mut nodes[node];
            if !group.patterns.is_empty() {
                group.subjects.push(subject);
            }

            // Follow the edges whose feature the subject has, iterating over the smaller of the two collections.
            if edges.len() < features.len() {
                let matching = edges.iter().filter(|(feature, _)| features.contains(*feature));
                pending.extend(matching.map(|(_, next)| *next));
            } else {
                pending.extend(features.iter().filter_map(|feature| edges.get(feature).copied()));
            }
        }
    }

    nodes.into_iter().map(|node| node.group).filter(|group| !group.subjects.is_empty()).collect()
}

/// Returns the nodes of the trie, starting with the root. Patterns with a feature that no subject has are left out.
fn build_trie(patterns: impl Iterator<Item = Features>, subjects: &[Features]) -> Vec<TrieNode> {
    // Count how many subjects have each feature.
    let mut counts = FxHashMap::<u64, usize>::default();
    for feature in subjects.iter().flat_map(|Features(features)| features) {
        *counts.entry(*feature).or_default() += 1;
    }

    let mut nodes = vec![TrieNode::default()];
    for (pattern, Features(features)) in patterns.enumerate() {
        let path: Option<Vec<_>> =
            features.into_iter().map(|feature| counts.get(&feature).map(|count| (*count, feature))).collect();
        let Some(mut path) = path else { continue };

        // Put the rarest features first. Drop the features that all subjects have, since they cannot narrow the search.
        path.retain(|(count, _)| *count < subjects.len());
        path.sort_unstable();

        // Follow the path from the root, creating any missing nodes.
        let mut node = 0;
        for (_, feature) in path {
            let new_node = nodes.len();
            node = *nodes[node].edges.entry(feature).or_insert(new_node);
            if node == new_node {
                nodes.push(TrieNode::default());
            }
        }
        nodes[node].group.patterns.push(pattern);
    }

    nodes
}
