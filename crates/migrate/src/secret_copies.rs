//! Finds copies of secrets in values that nothing marks.

use std::collections::BTreeSet;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::cty::{Value, json};
use denobridge_core::mask::{Secrets, forms, is_long};
use denobridge_core::schema::Block;
use serde_json::Value as Json;

use crate::credentials::find_credentials;
use crate::terraform::evaluation::Exposure;
use crate::terraform::sensitivity::{mark_paths, path_to_json, sensitive_paths};

/// The spellings of the strings that are secrets themselves, as opposed to a line or field that a secret mentions.
#[derive(Default)]
pub(crate) struct WholeSecrets(BTreeSet<String>);

impl WholeSecrets {
    /// Adds the marked and the sensitive parts of a resource.
    pub(crate) fn add(&mut self, block: &Block, value: &Value) {
        let paths: Vec<_> = sensitive_paths(block, value, value).iter().map(path_to_json).collect();
        self.add_marked(&mark_paths(value.clone(), &paths));
    }

    /// Adds each marked string, and the credentials inside any marked value.
    pub(crate) fn add_marked(&mut self, value: &Value) {
        if !value.marks().is_empty() {
            let plain = value.clone().without_marks_deep();
            let content = json::to_json(&plain, &plain.ty()).unwrap_or_default();

            self.add_text(content.as_str().unwrap_or_default());
            for credential in find_credentials(&content) {
                self.add_text(&credential);
            }
        }

        for child in value.children() {
            self.add_marked(child);
        }
    }

    pub(crate) fn add_text(&mut self, secret: &str) {
        // `forms` also spells each line. Escaping never shortens a string, so the length tells the lines apart.
        let secret = secret.trim();
        if is_long(secret) {
            self.0.extend(forms(secret).into_iter().filter(|form| form.len() >= secret.len()));
            self.0.insert(STANDARD.encode(secret));
        }
    }

    fn is_in(&self, text: &str) -> bool {
        let decoded = STANDARD.decode(text).unwrap_or_default();
        let decoded = String::from_utf8_lossy(&decoded);
        self.0.iter().any(|secret| text.contains(secret) || decoded.contains(secret))
    }
}

/// The secrets whose copies are secret too.
#[derive(Clone, Default)]
pub(crate) struct SecretCopies {
    /// Matches every secret, and every part of one.
    pub parts: Secrets,
    whole: Option<Arc<WholeSecrets>>,
}

impl SecretCopies {
    pub(crate) fn new(parts: &Secrets, whole: WholeSecrets) -> Self {
        Self { parts: parts.long(), whole: Some(Arc::new(whole)) }
    }

    /// Matches the parts of secrets everywhere. This suits imported values, whose origin is unknown.
    pub(crate) fn of_parts(parts: &Secrets) -> Self {
        Self { parts: parts.long(), whole: None }
    }

    /// Returns `true` if `text` holds a secret. A readable text must hold a whole one.
    pub(crate) fn is_in(&self, text: &str, exposure: Exposure) -> bool {
        let whole = self.whole.as_ref().filter(|_| exposure != Exposure::Private);
        self.parts.contains(text) && whole.is_none_or(|whole| whole.is_in(text))
    }

    /// Like [`Self::is_in`], for a readable text.
    pub(crate) fn is_whole_in(&self, text: &str) -> bool {
        self.is_in(text, Exposure::Code)
    }

    /// Like [`Self::is_in`], for every string in a value.
    pub(crate) fn is_in_json(&self, value: &Json, exposure: Exposure) -> bool {
        match value {
            Json::String(text) => self.is_in(text, exposure),
            Json::Array(items) => items.iter().any(|item| self.is_in_json(item, exposure)),
            Json::Object(entries) => entries.values().any(|entry| self.is_in_json(entry, exposure)),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use denobridge_core::cty::{Marks, Type};

    use super::*;

    #[test]
    fn mentions_are_not_copies() {
        let map = Value::map(
            Type::String,
            [("database", "orders-db"), ("password", "in map")].map(|(key, text)| (key, Value::string(text))),
        );
        let document = Value::string(r#"{"user": "reporting", "url": "db://app:in-document@host"}"#);
        let secrets = [map, document, Value::string("a&b whole")].map(|secret| secret.with_marks(Marks::SECRET));

        let mut parts = Secrets::default();
        let mut whole = WholeSecrets::default();
        for secret in &secrets {
            parts.add_marked(secret);
            whole.add_marked(secret);
        }
        let copies = SecretCopies::new(&parts, whole);

        for mention in ["orders-db", "reporting"] {
            assert!(!copies.is_whole_in(mention) && copies.is_in(mention, Exposure::Private), "{mention}");
        }
        for copy in ["x in map", "db://app:in-document@host", "?q=a%26b%20whole", &STANDARD.encode("x: a&b whole.")] {
            assert!(copies.is_whole_in(copy), "{copy}");
        }
    }
}
