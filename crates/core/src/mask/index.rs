//! Searches text for many patterns at once.
//!
//! A hash lookup rejects most positions. At the others, the patterns that share the longest prefix with the text are
//! its neighbours in a sorted map. Unlike an Aho-Corasick automaton, the map accepts new patterns without a rebuild and
//! finds truncated ones.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::ops::Range;

use bytes::Bytes;
use rustc_hash::FxHashSet;

use super::rules::{self, MIN_PREFIX_LEN, SHORTEST};

/// The distance in bytes between the indexed excerpts of a long pattern.
///
/// Excerpts let a search find text from the middle of a pattern. They also let a search skip most of a long match
/// without missing a second pattern that overlaps the end of the match.
const STRIDE: usize = 256;

/// The number of bytes at the end of a match that are searched for overlapping patterns.
const OVERLAP_LEN: usize = 2 * STRIDE;

/// The length of each excerpt in bytes. It exceeds `OVERLAP_LEN`, so a search advances from one excerpt to a later one.
///
/// Indexing whole suffixes instead would take quadratic time, because the spellings of a secret share most of their
/// bytes and are slow to sort.
const EXCERPT_LEN: usize = 4 * STRIDE;

/// How a pattern matches. If two patterns have the same bytes, the later variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum MatchMode {
    /// Matches the whole pattern, at word boundaries only.
    Word,
    /// Matches an excerpt of a longer pattern, even if truncated.
    Excerpt,
    /// Matches only the whole pattern.
    Complete,
    /// Matches the whole pattern or a truncated prefix of it.
    Prefix,
}

impl MatchMode {
    /// Returns the mode for every spelling of `secret`.
    pub(crate) fn for_secret(secret: &str) -> Self {
        if secret.len() < rules::MIN_SUBSTRING_LEN { Self::Word } else { Self::Prefix }
    }
}

/// A searchable set of patterns, each associated with a value.
#[derive(Clone, Default)]
pub(crate) struct PatternIndex<T> {
    patterns: BTreeMap<Bytes, (MatchMode, T)>,
    prefixes: FxHashSet<[u8; SHORTEST]>,
    /// The first bytes of the patterns that are too short for `prefixes`.
    first_bytes: FxHashSet<u8>,
}

impl<T: Clone> PatternIndex<T> {
    pub(crate) fn insert(&mut self, pattern: &str, mode: MatchMode, value: T) {
        let bytes = Bytes::copy_from_slice(pattern.as_bytes());

        // Index excerpts too, so that text from the middle of a long pattern is found.
        if mode == MatchMode::Prefix {
            for offset in (STRIDE..pattern.len().saturating_sub(MIN_PREFIX_LEN)).step_by(STRIDE) {
                let start = floor_char_boundary(pattern, offset);
                let end = floor_char_boundary(pattern, offset + EXCERPT_LEN);
                self.insert_one(bytes.slice(start..end), MatchMode::Excerpt, value.clone());
            }
        }

        self.insert_one(bytes, mode, value);
    }

    fn insert_one(&mut self, pattern: Bytes, mode: MatchMode, value: T) {
        let Some(first_byte) = pattern.first() else { return };
        if let Some(prefix) = pattern.first_chunk() {
            self.prefixes.insert(*prefix);
        } else {
            self.first_bytes.insert(*first_byte);
        }

        // If the pattern is already indexed, keep the mode that takes precedence.
        let (stored_mode, stored_value) = self.patterns.entry(pattern).or_insert_with(|| (mode, value.clone()));
        if *stored_mode < mode {
            *stored_mode = mode;
            *stored_value = value;
        }
    }

    /// Returns the length and value of the longest match at the start of `rest`.
    fn longest_match(&self, before: &str, rest: &str) -> Option<(usize, &T)> {
        // Reject most positions with a hash lookup before searching the sorted map.
        let bytes = rest.as_bytes();
        let has_indexed_prefix = bytes.first_chunk().is_some_and(|prefix| self.prefixes.contains(prefix));
        if !has_indexed_prefix && !self.first_bytes.contains(bytes.first()?) {
            return None;
        }

        // Of equally long matches, `max_by_key` returns the last, which is the complete one.
        self.truncated_matches(rest).chain(self.complete_match(before, rest)).max_by_key(|(length, _)| *length)
    }

    /// Returns the length and value of the longest pattern that appears in full at the start of `rest`.
    fn complete_match(&self, before: &str, rest: &str) -> Option<(usize, &T)> {
        let mut candidate = rest.as_bytes();
        loop {
            let (pattern, (mode, value)) = self.floor_entry(candidate)?;
            let length = common_prefix_len(pattern, candidate);
            if length == pattern.len() && (*mode != MatchMode::Word || rules::is_whole_word(before, &rest[length..])) {
                return Some((length, value));
            }

            // Any shorter match is a prefix of both the text and the rejected pattern, so narrow the search.
            candidate = &candidate[..length.min(pattern.len() - 1)];
        }
    }

    fn truncated_matches(&self, rest: &str) -> impl Iterator<Item = (usize, &T)> {
        // The patterns that share the longest prefix with the text are adjacent to the text in sort order.
        let bytes = rest.as_bytes();
        let previous = self.floor_entry(bytes);
        let next = self.patterns.range::<[u8], _>((Excluded(bytes), Unbounded)).next();

        previous.into_iter().chain(next).filter_map(move |(pattern, (mode, value))| {
            if !matches!(mode, MatchMode::Prefix | MatchMode::Excerpt) {
                return None;
            }

            let length = floor_char_boundary(rest, common_prefix_len(pattern, bytes));
            let (prefix, following) = rest.split_at(length);
            rules::is_truncation(prefix, following).then_some((length, value))
        })
    }

    fn floor_entry(&self, bytes: &[u8]) -> Option<(&Bytes, &(MatchMode, T))> {
        self.patterns.range::<[u8], _>((Unbounded, Included(bytes))).next_back()
    }
}

/// Finds the patterns of all `indexes` in one pass. The ranges are ordered and disjoint, and cover overlapping matches
/// completely.
///
/// `marker_length` returns the length of the redaction marker, such as `(sensitive)`, at the start of a string.
/// Existing markers are not redacted again.
pub(crate) fn find<'i, T: Clone + PartialEq>(
    indexes: &[&'i PatternIndex<T>],
    text: &str,
    marker_length: fn(&str) -> Option<usize>,
) -> Vec<(Range<usize>, &'i T)> {
    if indexes.iter().all(|index| index.patterns.is_empty()) {
        return Vec::new();
    }

    let mut matches: Vec<(Range<usize>, &T)> = Vec::new();
    let mut resume_at = 0;
    for (start, _) in text.char_indices() {
        if start < resume_at {
            continue;
        }

        let (before, rest) = text.split_at(start);
        let longest =
            indexes.iter().filter_map(|index| index.longest_match(before, rest)).max_by_key(|(length, _)| *length);

        // Skip a marker left by an earlier redaction, unless the match extends beyond the marker.
        let marker_len = marker_length(rest).unwrap_or(0);
        let Some((length, value)) = longest.filter(|(length, _)| *length > marker_len) else {
            resume_at = start + marker_len;
            continue;
        };

        // Skip to the tail of a long match. An overlapping pattern that starts earlier is still found, because one of
        // its excerpts starts within the tail.
        let end = start + length;
        resume_at = end.saturating_sub(OVERLAP_LEN);

        let previous_end = matches.last().map_or(0, |(range, _)| range.end);
        if end <= previous_end {
            continue;
        }

        // Keep the ranges disjoint: merge overlapping matches that have the same value, and trim the others.
        match matches.last_mut() {
            Some((range, previous_value)) if start < previous_end && *previous_value == value => range.end = end,
            _ => matches.push((start.max(previous_end)..end, value)),
        }
    }

    matches
}

/// Replaces ordered, disjoint ranges of `text`.
pub(crate) fn replace_ranges<'r>(
    text: &str,
    replacements: impl IntoIterator<Item = (Range<usize>, &'r str)>,
) -> String {
    let mut spliced = String::with_capacity(text.len());
    let mut copied = 0;
    for (range, replacement) in replacements {
        spliced.push_str(&text[copied..range.start]);
        spliced.push_str(replacement);
        copied = range.end;
    }

    spliced.push_str(&text[copied..]);
    spliced
}

fn common_prefix_len(left: &[u8], right: &[u8]) -> usize {
    left.iter().zip(right).take_while(|(left, right)| left == right).count()
}

fn floor_char_boundary(text: &str, offset: usize) -> usize {
    (0..=offset).rfind(|offset| text.is_char_boundary(*offset)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn build_index(pattern: &str) -> PatternIndex<()> {
        let mut index = PatternIndex::default();
        index.insert(pattern, MatchMode::Prefix, ());
        index
    }

    fn long_patterns() -> [String; 2] {
        [(0..20_000).map(|number| format!("{number}é")).collect(), "a".repeat(100_000)]
    }

    /// A comparison can read a whole key, so the total length of the keys bounds the work.
    #[test]
    fn index_size_grows_linearly() {
        for pattern in long_patterns() {
            let bytes: usize = build_index(&pattern).patterns.keys().map(Bytes::len).sum();
            assert!(bytes < 6 * pattern.len(), "{bytes} bytes of keys");
        }
    }

    #[test]
    fn matches_entire_long_excerpt() {
        for pattern in long_patterns() {
            let excerpt = &pattern[floor_char_boundary(&pattern, 1000)..floor_char_boundary(&pattern, 50_001)];
            let index = build_index(&pattern);
            let found = find(&[&index], excerpt, |_| None);
            assert!(matches!(&found[..], [(range, ())] if range.start < STRIDE && range.end == excerpt.len()));
        }
    }
}
