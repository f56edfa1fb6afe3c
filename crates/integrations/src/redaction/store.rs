//! A bounded set of secrets, indexed by secrecy level.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use denobridge_core::mask::{Secrets, is_long};
use serde::{Deserialize, Serialize};

use super::inputs::is_distinctive;
use super::secrets::SecrecyLevel;
use super::whole_secrets::WholeSecrets;

/// The maximum number of secrets. Beyond it, events have no values and every message is `(sensitive)`.
pub const MAXIMUM_SECRETS: usize = 50_000;

/// The maximum size of all secrets in bytes, including their encodings. Beyond it, everything is redacted.
pub const MAXIMUM_BYTES: usize = 128 << 20;

/// The estimated size of a secret's encodings, as a multiple of its length.
const ENCODING_FACTOR: usize = 8;

/// The minimum length of a secret that is matched as a substring.
///
/// A shorter secret hides only values that equal it: the secret `0` must not hide `0.0.0.0/0` from a policy.
const MIN_SUBSTRING_LEN: usize = 4;

/// How often a request that waits for an index checks for an interrupt.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A secret and its secrecy level, in the form that the processes of a run send to each other.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SecretEntry {
    pub(crate) text: Arc<str>,
    pub(super) reach: SecrecyLevel,
    /// Whether the secret hides attribute values only in the resource that it came from.
    #[serde(default)]
    pub(super) is_local: bool,
    /// Whether the secret came from a prior state, whose marks a configuration overrides.
    #[serde(default)]
    pub(super) is_prior: bool,
}

impl std::fmt::Debug for SecretEntry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret(…)")
    }
}

#[derive(Default)]
pub(super) struct SecretStore {
    /// Every insertion in order, so that another process can catch up from an offset.
    pub(super) journal: Vec<SecretEntry>,
    /// The secrets that are matched anywhere in a string.
    pub(super) substrings: Secrets,
    /// The secrets that are too short for `substrings`. They are redacted from messages only as whole words.
    pub(super) words: Secrets,
    /// The `substrings` that are also hidden from `values = "full"`.
    never_sent: Secrets,
    levels: HashMap<Arc<str>, SecrecyLevel>,
    /// The secrets that hide attribute values in every resource.
    global_levels: HashMap<Arc<str>, SecrecyLevel>,
    /// The index of `global_levels`, by secrecy level, [`is_distinctive`] and `is_prior`.
    global: BTreeMap<(SecrecyLevel, bool, bool), WholeSecrets>,
    /// The text, level and `is_local` of each secret that did not come from a prior state.
    current: BTreeSet<(Arc<str>, SecrecyLevel, bool)>,
    bytes: usize,
}

impl SecretStore {
    pub(super) fn is_full(&self) -> bool {
        self.levels.len() > MAXIMUM_SECRETS || self.bytes > MAXIMUM_BYTES
    }

    pub(super) fn insert(&mut self, secret: SecretEntry) {
        if self.is_full() || self.has_entry(&secret) {
            return;
        }

        if !self.levels.contains_key(&secret.text) {
            self.bytes += secret.text.len() * ENCODING_FACTOR;
        }
        let level = self.levels.entry(Arc::clone(&secret.text)).or_insert(secret.reach);
        *level = secret.reach.max(*level);

        if !self.is_full() {
            self.index(&secret);
        }

        // The secret that exceeds a limit is recorded too, so that the other processes also fail closed.
        self.journal.push(secret);
    }

    /// Adds a large secret, indexing it on another thread.
    ///
    /// On an interrupt, abandons that thread and marks the store as full, so that every value is redacted.
    pub(super) fn insert_large(&mut self, secret: SecretEntry, is_interrupted: &AtomicBool) {
        if self.is_full() || self.has_entry(&secret) {
            return;
        }

        // Leave a full store in place while the thread works, so that an interrupt fails closed.
        let journal = self.journal.iter().chain([&secret]).cloned().collect();
        let full_store = Self { journal, bytes: usize::MAX, ..Self::default() };
        let mut store = std::mem::replace(self, full_store);

        let (sender, receiver) = mpsc::channel();
        std::thread::spawn(move || {
            store.insert(secret);
            // The index is built lazily, so run a search to build it on this thread.
            let _ = store.substrings.contains("");
            let _ = sender.send(store);
        });

        while !is_interrupted.load(Ordering::Relaxed) {
            match receiver.recv_timeout(POLL_INTERVAL) {
                Ok(store) => {
                    *self = store;
                    return;
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    /// Returns `true` if inserting `secret` would hide nothing more.
    fn has_entry(&self, secret: &SecretEntry) -> bool {
        if !secret.is_prior {
            self.current.contains(&(Arc::clone(&secret.text), secret.reach, secret.is_local))
        } else if secret.is_local {
            self.is_secret(&secret.text, secret.reach)
        } else {
            self.is_global_secret(&secret.text, secret.reach)
        }
    }

    fn index(&mut self, SecretEntry { text, reach, is_local, is_prior }: &SecretEntry) {
        if !is_prior {
            self.current.insert((Arc::clone(text), *reach, *is_local));
        }
        if !is_local {
            let level = self.global_levels.entry(Arc::clone(text)).or_insert(*reach);
            *level = (*reach).max(*level);
            self.global.entry((*reach, is_distinctive(text), *is_prior)).or_default().insert(text);
        }

        if text.trim().len() < MIN_SUBSTRING_LEN {
            self.words.add_text(text);
            return;
        }

        let mut parts = Secrets::default();
        parts.add_text(text);
        // Drop the short lines of a long secret, which would also match values in other resources.
        if is_long(text) {
            parts = parts.long();
        }

        self.substrings.extend(&parts);
        if *reach == SecrecyLevel::Nobody {
            self.never_sent.extend(&parts);
        }
    }

    /// Returns `true` if `text` equals a secret that is at least as restricted as `level`.
    pub(super) fn is_secret(&self, text: &str, level: SecrecyLevel) -> bool {
        self.levels.get(text).is_some_and(|known| *known >= level)
    }

    /// Returns `true` if `text` contains a secret that is at least as restricted as `level`.
    pub(super) fn contains_secret(&self, text: &str, level: SecrecyLevel) -> bool {
        let secrets = match level {
            SecrecyLevel::Full => &self.substrings,
            SecrecyLevel::Nobody => &self.never_sent,
        };
        self.is_secret(text, level) || secrets.contains(text)
    }

    /// Like [`is_secret`](Self::is_secret), for the secrets that hide attribute values in every resource.
    pub(super) fn is_global_secret(&self, text: &str, level: SecrecyLevel) -> bool {
        self.global_levels.get(text).is_some_and(|known| *known >= level)
    }

    /// Returns `true` if `text` contains the whole of such a secret. With `ignores_short`, only distinctive ones count.
    pub(super) fn contains_global_secret(&self, text: &str, level: SecrecyLevel, ignores_short: bool) -> bool {
        if self.is_global_secret(text, level) && (!ignores_short || is_distinctive(text)) {
            return true;
        }

        let mut indexes = self.global.range((level, false, false)..);
        indexes.any(|((_, is_distinctive, _), secrets)| (*is_distinctive || !ignores_short) && secrets.contains(text))
    }

    /// Returns `true` if `text` contains such a secret, or its key material, that is distinctive and not only prior.
    pub(super) fn contains_current_secret(&self, text: &str, level: SecrecyLevel) -> bool {
        self.global.range((level, false, false)..).any(|((_, is_distinctive, is_prior), secrets)| {
            *is_distinctive && !is_prior && (secrets.contains(text) || secrets.contains_key_line(text))
        })
    }

    /// Returns `true` if `text` contains a line of key material from such a secret.
    pub(super) fn contains_key_line(&self, text: &str, level: SecrecyLevel) -> bool {
        self.global.range((level, false, false)..).any(|(_, secrets)| secrets.contains_key_line(text))
    }
}
