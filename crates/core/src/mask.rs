//! The redaction engine for logs, diagnostics, integrations and recordings.
//!
//! Values are redacted by their marks ([`carry_marks`]). Free text is searched for the [`Secrets`] collected
//! from those values: escaped, URL-encoded, in base64, line by line or truncated. Redact text before truncating or
//! reformatting it, and share only [`Secrets::long`] between resources.

pub(crate) mod encodings;
pub(crate) mod index;
mod marks;
mod names;
pub(crate) mod rules;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use serde_json::{Map, Value as Json};

pub use marks::carry_marks;
pub use names::{SECRET_WORDS, ends_with_secret, names_a_secret};
pub use rules::{SHORTEST, is_long};

use self::index::{MatchMode, PatternIndex};
use crate::call::{LogLevel, LogSink};
use crate::cty::{Type, Value, ValueKind};
use crate::planning::is_sensitive;
use crate::schema::{Attribute, AttributeType, Block, Nesting};
use crate::{Call, Diagnostic, Diagnostics};

/// The replacement for a secret.
pub const MASK: &str = "(sensitive)";

/// A set of strings to redact. Clones share their storage until one of them changes.
#[derive(Clone, Default)]
pub struct Secrets(Arc<SecretsInner>);

#[derive(Clone, Default)]
struct SecretsInner {
    texts: BTreeSet<Arc<str>>,
    /// The search index. It is built on first use, since most calls log nothing, and is updated in place afterwards.
    index: OnceLock<PatternIndex<()>>,
}

impl Secrets {
    /// Collects the secrets in a value: its marked parts, and the attributes that are sensitive or write-only.
    #[must_use]
    pub fn of(block: &Block, value: &Value) -> Self {
        let mut secrets = Self::default();
        secrets.add(block, value);
        secrets
    }

    /// Adds the marked parts of `value`, and the attributes that `block` declares sensitive or write-only.
    pub fn add(&mut self, block: &Block, value: &Value) {
        self.add_marked(value);
        self.add_block(block, value);
    }

    /// Adds `text` as a secret, ignoring surrounding whitespace.
    pub fn add_text(&mut self, text: &str) {
        // Store the short lines of a multi-line secret as separate entries, so that `Self::long` can filter them out.
        for fragment in rules::secret_fragments(text).filter(|fragment| !is_long(fragment)) {
            self.insert(fragment);
        }

        self.insert(text.trim());
    }

    /// Adds every string and number in a value.
    pub fn add_all(&mut self, value: &Value) {
        match value.kind() {
            ValueKind::String(text) => self.add_text(text),
            ValueKind::Number(number) => self.insert(&number.to_string()),
            _ => {
                for child in value.children() {
                    self.add_all(child);
                }
            }
        }
    }

    /// Adds the marked parts of a value.
    pub fn add_marked(&mut self, value: &Value) {
        if value.marks().is_empty() {
            for child in value.children() {
                self.add_marked(child);
            }
        } else {
            self.add_all(value);
        }
    }

    /// Adds every string and number in a JSON value, but not its keys.
    pub fn add_json(&mut self, json: &Json) {
        match json {
            Json::String(text) => self.add_text(text),
            Json::Number(number) => self.insert(&number.to_string()),
            Json::Array(items) => {
                for item in items {
                    self.add_json(item);
                }
            }
            Json::Object(fields) => {
                for field in fields.values() {
                    self.add_json(field);
                }
            }
            Json::Null | Json::Bool(_) => {}
        }
    }

    /// Adds the sensitive attributes of an object in JSON state. The state may have been written with a different
    /// schema version than `block`.
    pub fn add_stored(&mut self, block: &Block, stored: &Json) {
        for attribute in block.attributes.iter().filter(|attribute| is_sensitive(attribute)) {
            let value = &stored[&*attribute.name];

            // A dynamic value is stored as `{"value": …, "type": …}`. Skip the type, so that type names such as
            // "object" are not treated as secrets.
            let is_wrapped = attribute.implied_type() == Type::Dynamic && value.get("type").is_some();
            match value.get("value") {
                Some(inner) if is_wrapped => self.add_json(inner),
                _ => self.add_json(value),
            }
        }

        // Follow the shape of the stored JSON, since the nesting mode may have changed. Only an object is ambiguous:
        // it is either a map of blocks or a single block.
        for nested in &block.blocks {
            match (&stored[&*nested.name], nested.nesting) {
                (Json::Null, _) => {}
                (Json::Array(items), _) => {
                    for object in items {
                        self.add_stored(&nested.block, object);
                    }
                }
                (Json::Object(entries), Nesting::Map) => {
                    for object in entries.values() {
                        self.add_stored(&nested.block, object);
                    }
                }
                (object, _) => self.add_stored(&nested.block, object),
            }
        }
    }

    /// Adds all secrets from `other`.
    pub fn extend(&mut self, other: &Self) {
        for text in &other.0.texts {
            self.insert(text);
        }
    }

    /// Returns the secrets of at least [`SHORTEST`] bytes, which may be redacted from any resource's messages.
    #[must_use]
    pub fn long(&self) -> Self {
        self.filtered(is_long)
    }

    /// Returns the secrets that [`long`](Self::long) omits.
    #[must_use]
    pub fn short(&self) -> Self {
        self.filtered(|text| !is_long(text))
    }

    /// Returns `true` if there are no secrets.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.texts.is_empty()
    }

    /// Returns the number of secrets.
    #[must_use]
    pub fn len(&self) -> usize {
        self.0.texts.len()
    }

    /// Returns `true` if exactly this string was added, ignoring surrounding whitespace.
    #[must_use]
    pub fn is_secret(&self, text: &str) -> bool {
        self.0.texts.contains(text.trim())
    }

    /// Returns `true` if [`mask`](Self::mask) would redact any part of `text`.
    #[must_use]
    pub fn contains(&self, text: &str) -> bool {
        !find_secrets(&[self.index()], text).is_empty()
    }

    /// Replaces the secrets in `text` with [`MASK`].
    #[must_use]
    pub fn mask<'t>(&self, text: &'t str) -> Cow<'t, str> {
        mask_ranges(text, find_secrets(&[self.index()], text))
    }

    /// Redacts the secrets of both sets. Two separate passes would leave fragments of secrets that overlap.
    #[must_use]
    pub fn mask_with<'t>(&self, other: &Self, text: &'t str) -> Cow<'t, str> {
        mask_ranges(text, find_secrets(&[self.index(), other.index()], text))
    }

    /// Redacts a key that may be an attribute name. Short secrets, and plain words in an identifier, are left in place.
    #[must_use]
    pub fn mask_key<'t>(&self, key: &'t str) -> Cow<'t, str> {
        let mut ranges = find_secrets(&[self.index()], key);
        ranges.retain(|range| !rules::is_attribute_name_match(key, &key[range.clone()]));
        mask_ranges(key, ranges)
    }

    /// Redacts the strings, numbers and [keys](Self::mask_key) of a JSON value. Keys that become equal through
    /// redaction are numbered, so that they do not overwrite each other.
    #[must_use]
    pub fn mask_json(&self, json: Json) -> Json {
        match json {
            Json::String(text) => Json::String(self.mask(&text).into_owned()),
            Json::Number(number) => match self.mask(&number.to_string()) {
                Cow::Borrowed(_) => Json::Number(number),
                Cow::Owned(masked) => Json::String(masked),
            },
            Json::Array(items) => items.into_iter().map(|item| self.mask_json(item)).collect(),
            Json::Object(fields) => {
                let mut masked = Map::new();
                for (key, value) in fields {
                    rules::insert_unique(&mut masked, self.mask_key(&key).into_owned(), self.mask_json(value));
                }
                Json::Object(masked)
            }
            other => other,
        }
    }

    /// Wraps the call's log so that every line is redacted.
    #[must_use]
    pub fn out_of_log(&self, call: Call) -> Call {
        if self.is_empty() {
            return call;
        }

        let log = MaskingLogSink { log: Arc::clone(call.log_sink()), secrets: self.clone() };
        call.with_log(Arc::new(log))
    }

    /// Redacts the summary and detail of each diagnostic.
    #[must_use]
    pub fn mask_diagnostics(&self, diagnostics: Diagnostics) -> Diagnostics {
        diagnostics
            .into_iter()
            .map(|diagnostic| Diagnostic {
                summary: self.mask(&diagnostic.summary).into_owned(),
                detail: self.mask(&diagnostic.detail).into_owned(),
                ..diagnostic
            })
            .collect()
    }

    /// Adds the sensitive and write-only attributes of `object`, including those in nested blocks.
    ///
    /// This avoids `mark_sensitive`, which marks a whole set and would turn its public attributes into secrets.
    fn add_block(&mut self, block: &Block, object: &Value) {
        self.add_attributes(&block.attributes, object);

        for nested in &block.blocks {
            let Some(value) = object.attribute(&nested.name) else { continue };
            for object in nested_objects(nested.nesting, value) {
                self.add_block(&nested.block, object);
            }
        }
    }

    fn add_attributes(&mut self, attributes: &[Attribute], object: &Value) {
        for attribute in attributes {
            let Some(value) = object.attribute(&attribute.name) else { continue };
            if attribute.sensitive || attribute.write_only {
                self.add_all(value);
            } else if let AttributeType::Nested(nested) = &attribute.ty {
                for object in nested_objects(nested.nesting, value) {
                    self.add_attributes(&nested.attributes, object);
                }
            }
        }
    }

    fn insert(&mut self, text: &str) {
        if text.is_empty() || self.0.texts.contains(text) {
            return;
        }

        let storage = Arc::make_mut(&mut self.0);
        storage.texts.insert(text.into());

        if let Some(index) = storage.index.get_mut() {
            add_patterns(index, text);
        }
    }

    fn filtered(&self, keep: fn(&str) -> bool) -> Self {
        let mut secrets = Self::default();
        for text in self.0.texts.iter().filter(|text| keep(text)) {
            secrets.insert(text);
        }
        secrets
    }

    fn index(&self) -> &PatternIndex<()> {
        self.0.index.get_or_init(|| {
            let mut index = PatternIndex::default();
            for text in &self.0.texts {
                add_patterns(&mut index, text);
            }
            index
        })
    }
}

impl PartialEq for Secrets {
    fn eq(&self, other: &Self) -> bool {
        self.0.texts == other.0.texts
    }
}

impl Eq for Secrets {}

/// Returns the objects in a nested block or attribute.
fn nested_objects(nesting: Nesting, value: &Value) -> Box<dyn Iterator<Item = &Value> + '_> {
    match nesting {
        Nesting::Single | Nesting::Group => Box::new(std::iter::once(value)),
        Nesting::List | Nesting::Set | Nesting::Map => value.children(),
    }
}

fn add_patterns(index: &mut PatternIndex<()>, secret: &str) {
    // Short lines are skipped here, because `Secrets::add_text` stores them as separate secrets.
    let escaped = rules::secret_fragments(secret)
        .filter(|fragment| *fragment == secret || is_long(fragment))
        .flat_map(|fragment| encodings::escaped_variants(fragment, ""));
    let base64 = encodings::base64_variants(secret.as_bytes(), "");
    for (pattern, _) in escaped.chain(base64) {
        index.insert(&pattern, MatchMode::for_secret(secret), ());
    }

    // If the secret is a JSON document, the long values inside the document are secrets too.
    if let Some(document) = rules::parse_json_secret(secret) {
        let mut nested = Secrets::default();
        nested.add_json(&document);
        for text in &nested.long().0.texts {
            add_patterns(index, text);
        }
    }
}

fn find_secrets(indexes: &[&PatternIndex<()>], text: &str) -> Vec<Range<usize>> {
    index::find(indexes, text, |rest| rest.starts_with(MASK).then_some(MASK.len()))
        .into_iter()
        .map(|(range, ())| range)
        .collect()
}

fn mask_ranges(text: &str, ranges: Vec<Range<usize>>) -> Cow<'_, str> {
    if ranges.is_empty() {
        return Cow::Borrowed(text);
    }

    let replacements = ranges.into_iter().map(|range| (range, MASK));
    Cow::Owned(index::replace_ranges(text, replacements))
}

/// A log sink that redacts secrets before forwarding each line.
struct MaskingLogSink {
    log: Arc<dyn LogSink>,
    secrets: Secrets,
}

impl MaskingLogSink {
    /// Redacts a log field. A field that holds a JSON object stays valid JSON and keeps its attribute names.
    fn mask_field<'t>(&self, value: &'t str) -> Cow<'t, str> {
        let masked = self.secrets.mask(value);

        // Redacting part of a JSON object as plain text could break its syntax, so redact the parsed object instead.
        if masked != value
            && masked != MASK
            && let Some(object @ Json::Object(_)) = rules::parse_json_secret(value)
        {
            return Cow::Owned(self.secrets.mask_json(object).to_string());
        }

        masked
    }
}

impl LogSink for MaskingLogSink {
    fn enabled(&self, level: LogLevel) -> bool {
        self.log.enabled(level)
    }

    fn shows_debug(&self) -> bool {
        self.log.shows_debug()
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        let masked: Vec<_> = fields.iter().map(|(name, value)| (*name, self.mask_field(value))).collect();
        let fields: Vec<(&str, &str)> = masked.iter().map(|(name, value)| (*name, &**value)).collect();

        self.log.log(level, module, &self.secrets.mask(message), &fields);
    }
}

impl std::fmt::Debug for Secrets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} secrets", self.len())
    }
}

/// Returns the plain, escaped and URL-encoded spellings of a secret and its lines.
#[must_use]
pub fn forms(secret: &str) -> BTreeSet<String> {
    rules::secret_fragments(secret).flat_map(|piece| encodings::escaped_variants(piece, "").into_keys()).collect()
}

#[cfg(test)]
mod tests;
