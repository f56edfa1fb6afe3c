//! Queries over the shared secrets and those of one request. The matching is done by [`denobridge_core::mask`].

use std::borrow::Cow;
use std::cell::OnceCell;

use denobridge_core::mask::{MASK, Secrets};
use parking_lot::RwLockReadGuard;
use serde_json::{Map, Value as Json};

use super::arguments::NamePath;
use super::inputs::{UnmarkedInputs, is_distinctive};
use super::public_keys::without_public_keys;
use super::secrets::SecrecyLevel;
use super::store::SecretStore;

/// A read lock on a `KnownSecrets` set.
pub(super) struct SecretLookup<'k> {
    pub(super) shared: RwLockReadGuard<'k, SecretStore>,
    pub(super) scope: Option<RwLockReadGuard<'k, SecretStore>>,
    /// The shared secrets that came from the request's own resource.
    pub(super) own: Option<RwLockReadGuard<'k, SecretStore>>,
    pub(super) inputs: Option<&'k UnmarkedInputs>,
    /// Whether the secrets that only a prior state marks spare the unmarked arguments.
    pub(super) ignores_prior: bool,
    /// The distinctive secrets of the request's own resource, by [`SecrecyLevel`]. They are indexed on first use.
    pub(super) distinctive: [OnceCell<Secrets>; 2],
}

impl SecretLookup<'_> {
    fn stores(&self) -> impl Iterator<Item = &SecretStore> {
        std::iter::once(&*self.shared).chain(self.scope.as_deref())
    }

    /// Returns `true` if the secrets exceeded a storage limit, in which case any text must be treated as secret.
    pub(super) fn is_full(&self) -> bool {
        self.stores().any(SecretStore::is_full)
    }

    /// Returns `true` if `text` contains a secret that is at least as restricted as `level`.
    pub(super) fn contains_secret(&self, text: &str, level: SecrecyLevel) -> bool {
        self.is_full() || self.stores().any(|store| store.contains_secret(text, level))
    }

    /// Returns `true` if `text` equals a secret that is at least as restricted as `level`.
    pub(super) fn is_secret(&self, text: &str, level: SecrecyLevel) -> bool {
        self.is_full() || self.stores().any(|store| store.is_secret(text, level))
    }

    /// Returns `true` if a string attribute must be hidden from an integration.
    ///
    /// Unlike [`contains_secret`](Self::contains_secret), this ignores the parts of other resources' secrets. A set
    /// without a scope belongs to no resource, so it ignores nothing.
    pub(super) fn hides_string(&self, text: &str, level: SecrecyLevel) -> bool {
        // Most values match nothing, so the other indexes are rarely built.
        if !self.contains_secret(text, level) {
            return false;
        }

        let (Some(scope), Some(own)) = (&self.scope, &self.own) else { return true };
        let is_own_secret = scope.is_secret(text, level) || own.is_secret(text, level);
        if self.is_full() || is_own_secret || self.shared.contains_global_secret(text, level, self.is_input(text)) {
            return true;
        }

        // A public key shares lines with its private key, so look for parts only in the remaining text.
        let rest = without_public_keys(text);
        let text = rest.as_deref().unwrap_or(text);
        scope.contains_secret(text, level)
            || own.contains_secret(text, level)
            || self.shared.contains_key_line(text, level)
    }

    /// Like [`hides_string`](Self::hides_string), for a number, which must equal a secret.
    pub(super) fn hides_number(&self, text: &str, level: SecrecyLevel) -> bool {
        let (Some(scope), Some(own)) = (&self.scope, &self.own) else { return self.is_secret(text, level) };
        self.is_full()
            || scope.is_secret(text, level)
            || (self.shared.is_global_secret(text, level) && (is_distinctive(text) || !self.is_input(text)))
            || own.is_secret(text, level)
    }

    /// Returns `true` if `text` is an unmarked argument at `path`, and contains no distinctive secret.
    pub(super) fn reveals_argument(&self, path: &NamePath, text: &str, level: SecrecyLevel) -> bool {
        if self.is_full() || !self.inputs.is_some_and(|inputs| inputs.is_argument(path, text)) {
            return false;
        }

        let own = self.distinctive[level as usize].get_or_init(|| {
            let entries = self.scope.iter().chain(&self.own).flat_map(|store| &store.journal);
            let entries = entries.filter(|entry| !(entry.is_prior && self.ignores_prior));

            let mut secrets = Secrets::default();
            for entry in entries.filter(|entry| entry.reach >= level && is_distinctive(&entry.text)) {
                secrets.add_text(&entry.text);
            }
            secrets.long()
        });

        if self.ignores_prior {
            return !own.contains(text) && !self.shared.contains_current_secret(text, level);
        }

        let ignores_short = true;
        !own.contains(text)
            && !self.shared.contains_global_secret(text, level, ignores_short)
            && !self.shared.contains_key_line(text, level)
    }

    /// Returns `true` if `text` is an unmarked argument at `path` that only the marks of a prior state would hide.
    pub(super) fn overrides_prior_marks(&self, path: &NamePath, text: &str) -> bool {
        let mut entries = self.scope.iter().chain(&self.own).flat_map(|store| &store.journal);
        self.ignores_prior
            && self.reveals_argument(path, text, SecrecyLevel::Full)
            && !entries.any(|entry| !entry.is_prior && text.contains(&*entry.text))
    }

    fn is_input(&self, text: &str) -> bool {
        self.inputs.is_some_and(|inputs| inputs.contains(text))
    }

    /// Redacts the strings and keys that [`hides_string`](Self::hides_string) selects.
    pub(super) fn scrub_hidden(&self, json: Json) -> Json {
        let is_hidden = |text: &str| self.hides_string(text, SecrecyLevel::Full);

        match json {
            Json::String(text) if is_hidden(&text) => self.scrub(&text).into(),
            Json::Array(items) => items.into_iter().map(|item| self.scrub_hidden(item)).collect(),
            Json::Object(fields) => {
                let mut scrubbed = Map::new();
                for (name, field) in fields {
                    let name = if is_hidden(&name) { self.scrub_name(&name).into_owned() } else { name };
                    scrubbed.insert(unique_name(&scrubbed, name), self.scrub_hidden(field));
                }
                Json::Object(scrubbed)
            }
            other => other,
        }
    }

    /// Redacts free text.
    pub(super) fn scrub<'t>(&self, text: &'t str) -> Cow<'t, str> {
        if self.is_full() && !text.is_empty() {
            return MASK.into();
        }

        let Some(scope) = &self.scope else { return self.shared.substrings.mask(text) };
        match self.shared.substrings.mask_with(&scope.substrings, text) {
            Cow::Borrowed(text) => scope.words.mask(text),
            Cow::Owned(text) => scope.words.mask(&text).into_owned().into(),
        }
    }

    /// Redacts a map key. Short and guessed secrets are left in place, because policies look values up by key.
    pub(super) fn scrub_key<'t>(&self, key: &'t str) -> Cow<'t, str> {
        if self.is_full() { MASK.into() } else { self.shared.substrings.mask(key) }
    }

    /// Redacts the name of a field that may have no schema. Attribute names stay unchanged.
    pub(super) fn scrub_name<'t>(&self, name: &'t str) -> Cow<'t, str> {
        if self.is_full() { MASK.into() } else { self.shared.substrings.mask_key(name) }
    }

    pub(super) fn scrub_json(&self, json: Json) -> Json {
        match json {
            Json::String(text) => self.scrub(&text).into(),
            Json::Number(number) if self.is_secret(&number.to_string(), SecrecyLevel::Full) => MASK.into(),
            Json::Array(items) => items.into_iter().map(|item| self.scrub_json(item)).collect(),
            Json::Object(fields) => {
                let mut scrubbed = Map::new();
                for (name, field) in fields {
                    let name = unique_name(&scrubbed, self.scrub_name(&name).into_owned());
                    scrubbed.insert(name, self.scrub_json(field));
                }
                Json::Object(scrubbed)
            }
            other => other,
        }
    }
}

/// Appends a number to `name` if `fields` already contains it, so that keys that differ only in a secret stay distinct.
pub(super) fn unique_name(fields: &Map<String, Json>, name: String) -> String {
    if !fields.contains_key(&name) {
        return name;
    }

    let mut number = fields.len() + 1;
    loop {
        let candidate = format!("{name} {number}");
        if !fields.contains_key(&candidate) {
            return candidate;
        }
        number += 1;
    }
}
