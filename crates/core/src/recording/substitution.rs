//! Replaces copies of secrets in recorded text with their placeholders.

use std::collections::HashSet;
use std::sync::Arc;

use crate::mask::index::{self, MatchMode, PatternIndex};
use crate::mask::{encodings, rules};

/// The prefix of a string placeholder, as in `denobridge-secret-1`.
pub(super) const PLACEHOLDER_PREFIX: &str = "denobridge-secret-";

/// Maps every encoded variant of a secret to the same variant of its placeholder.
#[derive(Default)]
pub(super) struct Substitutions {
    index: PatternIndex<Arc<str>>,
    secrets: HashSet<String>,
}

impl Substitutions {
    pub(super) fn add(&mut self, secret: &str, placeholder: &str) {
        if !self.secrets.insert(secret.to_owned()) {
            return;
        }

        // Match a JSON secret only in full. Unrelated documents often share its prefix, and replacing that prefix would
        // corrupt them.
        let mode = if rules::parse_json_secret(secret).is_some() {
            MatchMode::Complete
        } else {
            MatchMode::for_secret(secret)
        };

        self.insert(encodings::escaped_variants(secret, placeholder), mode);
        self.insert(encodings::base64_variants(secret.as_bytes(), placeholder), mode);
    }

    /// Adds binary data, which can only appear in base64.
    pub(super) fn add_bytes(&mut self, secret: &[u8], placeholder: &str) {
        self.insert(encodings::base64_variants(secret, placeholder), MatchMode::Prefix);
    }

    fn insert(&mut self, spellings: impl IntoIterator<Item = (String, String)>, mode: MatchMode) {
        for (pattern, replacement) in spellings {
            self.index.insert(&pattern, mode, replacement.into());
        }
    }

    pub(super) fn contains(&self, secret: &str) -> bool {
        self.secrets.contains(secret)
    }

    /// Applies both sets of substitutions, except to the matches that `skip` selects.
    pub(super) fn apply(&self, other: &Self, text: &str, skip: impl Fn(&str) -> bool) -> String {
        let replacements = index::find(&[&self.index, &other.index], text, placeholder_length)
            .into_iter()
            .filter(|(range, _)| !skip(&text[range.clone()]))
            .map(|(range, placeholder)| (range, &**placeholder));
        index::replace_ranges(text, replacements)
    }
}

/// Returns the length of the placeholder at the start of `text`.
pub(super) fn placeholder_length(text: &str) -> Option<usize> {
    let digits = text.strip_prefix(PLACEHOLDER_PREFIX)?.bytes().take_while(u8::is_ascii_digit).count();
    (digits > 0).then_some(PLACEHOLDER_PREFIX.len() + digits)
}
