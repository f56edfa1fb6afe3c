//! The pairs of elements that are worth comparing.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::{Features, MatchGroup, group_by_features};

/// Maps each element of a collection to the elements of another collection that may match it, by index.
#[derive(Clone, Default)]
pub struct Candidates {
    /// The remaining candidates in each group.
    groups: Vec<BTreeSet<usize>>,
    element_groups: FxHashMap<usize, Vec<usize>>,
    candidate_groups: FxHashMap<usize, Vec<usize>>,
}

impl Candidates {
    /// Finds the subjects that may match each pattern.
    ///
    /// If either collection is very small, every pair is a candidate and the iterators are not consumed.
    #[must_use]
    pub fn new(
        patterns: impl ExactSizeIterator<Item = Features>,
        subjects: impl ExactSizeIterator<Item = Features>,
    ) -> Self {
        Self::from_groups(group_by_features(patterns, subjects))
    }

    pub(crate) fn from_groups(groups: impl IntoIterator<Item = MatchGroup>) -> Self {
        let mut candidates = Self::default();
        for (index, MatchGroup { patterns, subjects }) in groups.into_iter().enumerate() {
            for pattern in patterns {
                candidates.element_groups.entry(pattern).or_default().push(index);
            }
            for subject in &subjects {
                candidates.candidate_groups.entry(*subject).or_default().push(index);
            }
            candidates.groups.push(subjects.into_iter().collect());
        }

        candidates
    }

    /// Swaps the two collections, to find the patterns that may match each subject. The result includes any subjects
    /// that were removed as candidates.
    #[must_use]
    pub fn reversed(self) -> Self {
        let mut groups = vec![BTreeSet::new(); self.groups.len()];
        for (element, memberships) in &self.element_groups {
            for group in memberships {
                groups[*group].insert(*element);
            }
        }

        Self { groups, element_groups: self.candidate_groups, candidate_groups: self.element_groups }
    }

    /// Returns the remaining candidates of an element, in ascending order.
    pub fn of(&self, element: usize) -> impl Iterator<Item = usize> {
        let next = move |from: usize| {
            let groups = self.element_groups.get(&element)?;
            groups.iter().filter_map(|group| self.groups[*group].range(from..).next().copied()).min()
        };

        std::iter::successors(next(0), move |previous| next(previous + 1))
    }

    /// Removes and returns the first candidate of an element that `matches` accepts.
    pub fn take(&mut self, element: usize, mut matches: impl FnMut(usize) -> bool) -> Option<usize> {
        let candidate = self.of(element).find(|candidate| matches(*candidate))?;
        self.remove(candidate);
        Some(candidate)
    }

    /// Removes `candidate` from the candidates of every element.
    pub fn remove(&mut self, candidate: usize) {
        for group in self.candidate_groups.get(&candidate).into_iter().flatten() {
            self.groups[*group].remove(&candidate);
        }
    }

    /// Makes a previously removed candidate available again.
    pub fn restore(&mut self, candidate: usize) {
        for group in self.candidate_groups.get(&candidate).into_iter().flatten() {
            self.groups[*group].insert(candidate);
        }
    }
}
