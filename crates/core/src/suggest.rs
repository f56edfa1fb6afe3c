//! Suggestions for misspelled names.

/// The largest edit distance at which a name counts as misspelled.
const MAX_DISTANCE: usize = 2;

/// Returns the known name that is closest to `name`, if one is close enough to suggest.
#[must_use]
pub fn similar<'k>(name: &str, known: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    known
        .map(|candidate| (strsim::levenshtein(name, candidate), candidate))
        // Reject a candidate if every character would have to change. Otherwise, `id` would match any short name.
        .filter(|(distance, candidate)| *distance <= MAX_DISTANCE && *distance < candidate.chars().count())
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, candidate)| candidate)
}
