//! Finds complete copies of secrets.
//!
//! [`Secrets`] also matches a secret's lines, its first bytes and the strings in a JSON document. Other resources have
//! such parts by coincidence: every IAM policy starts with the same bytes, and many scripts with the same line.

use std::collections::{HashMap, HashSet};

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE};
use denobridge_core::mask::{Secrets, forms};

/// The minimum length at which a line of a secret is key material rather than a word, as in the body of a PEM file.
const MIN_KEY_LINE_LEN: usize = 32;

/// The number of bytes by which a spelling is indexed.
const ANCHOR_LEN: usize = 4;

type Anchor = [u8; ANCHOR_LEN];

/// A set of secrets whose parts do not match.
#[derive(Default)]
pub(super) struct WholeSecrets {
    /// Secrets that are a single token. A token has no ordinary parts, so a truncated copy matches too.
    tokens: Secrets,
    /// The lines of secrets that are key material.
    key_lines: Secrets,
    /// The spellings of all other secrets, keyed by the bytes in their middle.
    spellings: HashMap<Anchor, Vec<String>>,
}

impl WholeSecrets {
    pub(super) fn insert(&mut self, secret: &str) {
        let secret = secret.trim();
        if is_token(secret) {
            self.tokens.add_text(secret);
            return;
        }

        for line in secret.lines().map(str::trim) {
            if line.len() >= MIN_KEY_LINE_LEN && is_token(line) {
                self.key_lines.add_text(line);
            }
        }

        // `forms` also spells each line. Escaping never shortens a string, so the length tells the lines apart.
        let escaped = forms(secret).into_iter().filter(|form| form.len() >= secret.len());
        for spelling in escaped.chain(base64_spellings(secret.as_bytes())) {
            let middle = spelling.len().saturating_sub(ANCHOR_LEN) / 2;
            if let Some(anchor) = spelling.as_bytes()[middle..].first_chunk() {
                self.spellings.entry(*anchor).or_default().push(spelling);
            }
        }
    }

    /// Returns `true` if `text` contains a line of key material.
    pub(super) fn contains_key_line(&self, text: &str) -> bool {
        self.key_lines.contains(text)
    }

    /// Returns `true` if `text` contains one of the secrets.
    pub(super) fn contains(&self, text: &str) -> bool {
        if self.tokens.contains(text) {
            return true;
        }

        let anchors: HashSet<&[u8]> =
            text.as_bytes().windows(ANCHOR_LEN).filter(|window| self.spellings.contains_key(*window)).collect();
        let mut candidates = anchors.into_iter().flat_map(|anchor| &self.spellings[anchor]);
        candidates.any(|spelling| text.contains(spelling.as_str()))
    }
}

/// Returns `true` if `text` has only the characters of a base64 or hexadecimal key.
fn is_token(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=_-".contains(&byte))
}

/// Encodes the complete groups of three bytes at each alignment that `secret` can have inside other data.
fn base64_spellings(secret: &[u8]) -> HashSet<String> {
    let mut spellings = HashSet::new();
    for aligned in (0..3).filter_map(|offset| secret.get(offset..)) {
        let groups = &aligned[..aligned.len() - aligned.len() % 3];
        spellings.extend([STANDARD.encode(groups), URL_SAFE.encode(groups)]);
    }
    spellings
}
