//! A bounded search for the most similar element.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use super::{Candidates, Features};

/// The maximum number of subjects that a search examines. If either side is within this limit, the search is
/// exhaustive.
const SAMPLE_SIZE: usize = 32;

/// The maximum number of subjects that a non-exhaustive search returns.
const SHORTLIST_SIZE: usize = 4;

/// An index that finds the subjects that are likely to be most similar to a pattern.
///
/// An exact search has to score every pair. For large collections, the index instead looks for subjects that have every
/// feature of the pattern that occurs in any subject. It falls back to subjects that share the rarest features.
pub struct SimilarityIndex<'f> {
    patterns: &'f [Features],
    subjects: &'f [Features],
    remaining: BTreeSet<usize>,
    by_feature: FxHashMap<u64, BTreeSet<usize>>,
    /// The subjects that match each pattern, ignoring the features that no subject has.
    closest: Candidates,
}

impl<'f> SimilarityIndex<'f> {
    /// Indexes the subjects.
    #[must_use]
    pub fn new(patterns: &'f [Features], subjects: &'f [Features]) -> Self {
        let mut by_feature = FxHashMap::<u64, BTreeSet<usize>>::default();
        for (subject, Features(features)) in subjects.iter().enumerate() {
            for feature in features {
                by_feature.entry(*feature).or_default().insert(subject);
            }
        }

        let reduced_patterns = patterns.iter().map(|Features(features)| {
            let shared = features.iter().copied().filter(|feature| by_feature.contains_key(feature));
            Features(shared.collect())
        });
        let closest = Candidates::new(reduced_patterns, subjects.iter().cloned());

        Self { patterns, subjects, remaining: (0..subjects.len()).collect(), by_feature, closest }
    }

    /// Returns `true` if there are so few elements that every remaining subject is proposed.
    #[must_use]
    pub fn is_exhaustive(&self) -> bool {
        self.patterns.len().min(self.subjects.len()) <= SAMPLE_SIZE
    }

    /// Returns the subjects to score for a pattern. There is at least one while any subject remains.
    #[must_use]
    pub fn of(&self, pattern: usize) -> Vec<usize> {
        let Some(features) = self.patterns.get(pattern) else { return Vec::new() };
        if self.is_exhaustive() {
            return self.remaining.iter().copied().collect();
        }

        let closest: Vec<_> = self.closest.of(pattern).take(SHORTLIST_SIZE).collect();
        if !closest.is_empty() {
            return closest;
        }

        // Without a close match, sample the subjects that share the pattern's rarest features, then any other subjects.
        let mut subject_sets: Vec<_> = features.0.iter().filter_map(|feature| self.by_feature.get(feature)).collect();
        subject_sets.sort_by_key(|subjects| subjects.len());
        let candidates = subject_sets.into_iter().flatten().chain(&self.remaining);

        // Keep the sampled subjects that have the most features in common with the pattern.
        let mut sample: Vec<_> = candidates.copied().take(SAMPLE_SIZE).collect();
        sample.sort_by_cached_key(|subject| (Reverse(features.shared_with(&self.subjects[*subject])), *subject));
        sample.dedup();
        sample.truncate(SHORTLIST_SIZE);
        sample
    }

    /// Removes `subject` from the results of future searches.
    pub fn remove(&mut self, subject: usize) {
        self.remaining.remove(&subject);
        self.closest.remove(subject);

        let Some(Features(features)) = self.subjects.get(subject) else { return };
        for feature in features {
            if let Some(subjects) = self.by_feature.get_mut(feature) {
                subjects.remove(&subject);
            }
        }
    }
}
