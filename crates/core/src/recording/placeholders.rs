//! Placeholders for secrets in recordings.
//!
//! Equal secrets get equal placeholders of the same type, so recordings can be replayed. A placeholder reveals only the
//! order in which its secret was first seen.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value as Json, json};

use super::STRUCTURAL;
use super::substitution::{PLACEHOLDER_PREFIX, Substitutions, placeholder_length};
use crate::cty::{Number, Type, Value};
use crate::mask::rules::{self, MIN_SUBSTRING_LEN, is_long};

/// The first numeric placeholder. It fits every number type and is unlikely to occur in real data.
const FIRST_NUMERIC_PLACEHOLDER: u64 = 900_000_001;

/// Fields that contain type tags rather than data. The last is Pulumi's signature key.
const TYPE_TAG_FIELDS: [&str; 3] = ["$unknown", "$type", "4dabf18193072939515e22adb298388d"];

/// The key that marks a hidden value: `{"$hidden": true}`.
pub(super) const HIDDEN_KEY: &str = "$hidden";

/// Maps the secrets of a process to placeholders.
#[derive(Default)]
pub struct Placeholders(Mutex<PlaceholderTable>);

#[derive(Default)]
struct PlaceholderTable {
    count: u64,
    texts: BTreeMap<String, String>,
    /// The secrets that are replaced in every call.
    long: Substitutions,
    /// The secrets that are too short to replace in every call, keyed by placeholder.
    short: HashMap<String, String>,
    /// The short secrets of each resource, by URN.
    resources: HashMap<String, Substitutions>,
    /// Keys that a schema declares as attribute names. They are never replaced.
    attribute_names: HashSet<Arc<str>>,
    /// Keys of maps, which are data even if they look like attribute names.
    map_keys: HashSet<Arc<str>>,
    /// Placeholders for numbers and their nearest doubles.
    numbers: HashMap<Number, u64>,
    /// The number of numeric placeholders.
    number_count: u64,
    /// The hashes of the strings that have been recorded in plaintext. If a secret's hash collides with an entry,
    /// `hide_part` still hides the secret, but copies of the secret in other messages are not redacted.
    clear: HashSet<u64>,
    /// The first secret boolean, whose placeholder is `false`.
    first_bool: Option<bool>,
}

impl Placeholders {
    /// Registers a secret string and returns its placeholder. The empty string maps to itself.
    pub fn text(&self, secret: &str) -> String {
        self.lock_table().register_secret(secret)
    }

    /// Registers secret bytes and returns their placeholder.
    pub fn bytes(&self, secret: &[u8]) -> String {
        match std::str::from_utf8(secret) {
            Ok(text) => self.text(text),
            Err(_) => self.lock_table().bytes_placeholder(secret),
        }
    }

    /// Treats all of `json` as secret and replaces its contents.
    pub fn replace(&self, json: &mut Json) {
        self.lock_table().replace(json);
    }

    /// Replaces copies of known secrets, including substrings, embedded JSON and base64. Skips the top-level fields in
    /// `except`.
    pub fn mask(&self, json: &mut Json, except: &[&str]) {
        let mut table = self.lock_table();
        let short = table.short_substitutions();
        table.mask_message(json, except, &short);
    }

    /// Replaces copies of secrets in the messages of one call, whose marked values are already placeholders.
    ///
    /// A short secret is replaced only if its placeholder occurs in this call or an earlier one for the same `subject`.
    pub fn mask_call(&self, subject: Option<&str>, messages: &mut [&mut Json]) {
        self.lock_table().with_resource_secrets(subject, |table, short| {
            for message in messages.iter() {
                table.collect_short_secrets(message, short);
            }
            for message in messages.iter_mut() {
                table.mask_message(message, &STRUCTURAL, short);
            }
        });
    }

    /// Associates `subject` with each short secret whose placeholder occurs in `message`, so that [`Self::mask_call`]
    /// redacts those secrets in later calls for the same subject.
    pub fn assign(&self, subject: Option<&str>, message: &Json) {
        self.lock_table().with_resource_secrets(subject, |table, short| table.collect_short_secrets(message, short));
    }

    /// Notes which keys of a value are attribute names and which are map keys.
    pub(super) fn classify_keys(&self, value: &Value, ty: &Type) {
        self.lock_table().classify_keys(value, ty);
    }

    /// Redacts one part of a response value that is marked as secret only because it contains a secret somewhere.
    ///
    /// Known secrets, and strings that were never recorded in plaintext, are replaced with placeholders. Any other
    /// scalar may be public, so it becomes `{"$hidden": true}` without being redacted from other messages.
    pub fn hide_part(&self, json: &mut Json) {
        let mut table = self.lock_table();
        match json {
            Json::Null => {}
            Json::String(text) if text.is_empty() || table.is_secret_text(text) => table.replace(json),
            Json::Number(number) if table.is_secret_number(number) => table.replace(json),
            Json::Array(_) | Json::Object(_) => table.replace(json),
            _ => *json = json!({HIDDEN_KEY: true}),
        }
    }

    /// Redacts known secrets from a string.
    #[must_use]
    pub fn masked(&self, text: &str) -> String {
        let table = self.lock_table();
        table.long.apply(&table.short_substitutions(), text, |_| false)
    }

    fn lock_table(&self) -> MutexGuard<'_, PlaceholderTable> {
        // The maps remain consistent after a panic.
        self.0.lock()
    }
}

impl PlaceholderTable {
    fn is_secret_text(&self, text: &str) -> bool {
        // A string counts as secret if it is registered, is a placeholder, or has never been recorded in plaintext.
        self.texts.contains_key(text)
            || placeholder_length(text) == Some(text.len())
            || !self.clear.contains(&hash(text))
    }

    fn is_secret_number(&self, number: &serde_json::Number) -> bool {
        number.to_string().parse().is_ok_and(|number| self.numbers.contains_key(&number))
    }

    fn string_placeholder(&mut self, secret: &str) -> String {
        let is_placeholder = placeholder_length(secret) == Some(secret.len());
        if secret.is_empty() || is_placeholder {
            return secret.to_owned();
        }
        if let Some(placeholder) = self.texts.get(secret) {
            return placeholder.clone();
        }

        let placeholder = self.json_placeholder(secret).unwrap_or_else(|| self.next_placeholder());
        self.texts.insert(secret.to_owned(), placeholder.clone());
        self.add_substitution(secret, &placeholder);
        placeholder
    }

    fn next_placeholder(&mut self) -> String {
        self.count += 1;
        format!("{PLACEHOLDER_PREFIX}{}", self.count)
    }

    fn add_substitution(&mut self, secret: &str, placeholder: &str) {
        if is_long(secret) {
            self.long.add(secret, placeholder);
        } else if !is_short_number(secret) {
            self.short.insert(placeholder.to_owned(), secret.to_owned());
        }
    }

    /// If `secret` is a JSON document, returns the document with its values replaced, so that the placeholder is also
    /// valid JSON.
    fn json_placeholder(&mut self, secret: &str) -> Option<String> {
        let mut json = rules::parse_json_secret(secret)?;
        self.replace(&mut json);
        Some(json.to_string())
    }

    fn replace(&mut self, json: &mut Json) {
        match json {
            Json::Null => {}
            Json::Bool(value) => {
                // The first secret boolean maps to `false`, and its opposite to `true`.
                let first = *self.first_bool.get_or_insert(*value);
                *value = *value != first;
            }
            Json::Number(number) => {
                if let Ok(secret) = number.to_string().parse() {
                    *json = self.number_placeholder(secret).into();
                }
            }
            Json::String(text) => *text = self.register_secret(text),
            Json::Array(items) => {
                for item in items {
                    self.replace(item);
                }
            }
            Json::Object(fields) => {
                for (name, field) in fields {
                    // Type tags describe the encoding, so replacing them would make the value unreadable.
                    if !TYPE_TAG_FIELDS.contains(&name.as_str()) {
                        self.replace(field);
                    }
                }
            }
        }
    }

    /// Registers placeholders for a string and for the fragments that messages may quote.
    fn register_secret(&mut self, secret: &str) -> String {
        let placeholder = self.string_placeholder(secret);
        for fragment in rules::secret_fragments(secret) {
            self.string_placeholder(fragment);
        }
        placeholder
    }

    /// Registers binary data and returns its placeholder. Such data can only appear in strings as base64.
    fn bytes_placeholder(&mut self, secret: &[u8]) -> String {
        let encoded = STANDARD.encode(secret);
        let placeholder = self.texts.get(&encoded).cloned().unwrap_or_else(|| self.next_placeholder());

        self.texts.insert(encoded, placeholder.clone());
        self.long.add_bytes(secret, &placeholder);
        placeholder
    }

    fn number_placeholder(&mut self, secret: Number) -> u64 {
        let next = FIRST_NUMERIC_PLACEHOLDER + self.number_count;

        // A number that is already a placeholder stands for itself.
        if let Some(number) = secret.to_i64()
            && let Ok(number) = u64::try_from(number)
            && (FIRST_NUMERIC_PLACEHOLDER..next).contains(&number)
        {
            return number;
        }
        if let Some(placeholder) = self.numbers.get(&secret) {
            return *placeholder;
        }

        // Pulumi rounds numbers to doubles, so give the exact number and its rounded form the same placeholder.
        let double = Number::from_f64(secret.to_f64());
        let existing = double.as_ref().and_then(|double| self.numbers.get(double)).copied();
        if existing.is_none() {
            self.number_count += 1;
        }

        let placeholder = existing.unwrap_or(next);
        self.add_substitution(&secret.to_string(), &placeholder.to_string());
        if let Some(double) = double {
            self.numbers.insert(double, placeholder);
        }
        self.numbers.insert(secret, placeholder);

        placeholder
    }

    /// Runs `action` with the short secrets of `subject`. A call without a subject starts with none.
    fn with_resource_secrets(&mut self, subject: Option<&str>, action: impl FnOnce(&mut Self, &mut Substitutions)) {
        let Some(subject) = subject.filter(|subject| !subject.is_empty()) else {
            action(self, &mut Substitutions::default());
            return;
        };

        // Take the entry out of the map while `action` borrows `self` mutably.
        let mut substitutions = self.resources.remove(subject).unwrap_or_default();
        action(self, &mut substitutions);
        self.resources.insert(subject.to_owned(), substitutions);
    }

    fn short_substitutions(&self) -> Substitutions {
        let mut substitutions = Substitutions::default();
        for (placeholder, secret) in &self.short {
            substitutions.add(secret, placeholder);
        }
        substitutions
    }

    /// Adds the short secrets whose placeholders occur in `json`.
    fn collect_short_secrets(&self, json: &Json, substitutions: &mut Substitutions) {
        let mut add = |placeholder: &str| {
            if let Some(secret) = self.short.get(placeholder) {
                substitutions.add(secret, placeholder);
            }
        };

        match json {
            Json::String(text) => {
                for (start, _) in text.match_indices(PLACEHOLDER_PREFIX) {
                    let rest = &text[start..];
                    if let Some(length) = placeholder_length(rest)
                        && let Some(placeholder) = rest.get(..length)
                    {
                        add(placeholder);
                    }
                }
            }
            // The placeholder of a secret number is itself a number.
            Json::Number(number) => add(&number.to_string()),
            Json::Array(items) => {
                for item in items {
                    self.collect_short_secrets(item, substitutions);
                }
            }
            Json::Object(fields) => {
                for field in fields.values() {
                    self.collect_short_secrets(field, substitutions);
                }
            }
            Json::Null | Json::Bool(_) => {}
        }
    }

    fn classify_keys(&mut self, value: &Value, ty: &Type) {
        if let Some(object) = ty.as_object() {
            for (name, ty) in &object.attributes {
                self.attribute_names.insert(Arc::clone(name));
                if let Some(attribute) = value.attribute(name) {
                    self.classify_keys(attribute, ty);
                }
            }
        } else if let Some(element) = ty.element() {
            if let Some(entries) = value.as_entries() {
                self.map_keys.extend(entries.keys().cloned());
            }
            for child in value.children() {
                self.classify_keys(child, element);
            }
        }
    }

    fn mask_message(&mut self, json: &mut Json, except: &[&str], short: &Substitutions) {
        match json {
            Json::Object(fields) => {
                for (name, field) in fields {
                    if !except.contains(&name.as_str()) {
                        self.mask(field, short);
                    }
                }
            }
            other => self.mask(other, short),
        }
    }

    fn mask(&mut self, json: &mut Json, short: &Substitutions) {
        match json {
            Json::String(text) => {
                // Track plaintext strings, so that `hide_part` can recognize one that is already in the recording.
                self.clear.insert(hash(text));
                *text = self.long.apply(short, text, |_| false);
            }
            Json::Number(number) => {
                // Short numbers are common, so replace them only if they are among the short secrets of this call.
                let digits = number.to_string();
                let digits = digits.trim_end_matches(".0");
                if (is_long(digits) || short.contains(digits))
                    && let Some(placeholder) = digits.parse().ok().and_then(|number| self.numbers.get(&number))
                {
                    *json = (*placeholder).into();
                }
            }
            Json::Array(items) => {
                for item in items {
                    self.mask(item, short);
                }
            }
            Json::Object(fields) => {
                // Keys can contain secrets too, so rebuild the object. Redaction can make two keys equal.
                for (key, mut field) in std::mem::take(fields) {
                    if TYPE_TAG_FIELDS.contains(&key.as_str()) {
                        // Preserve the tag's key and type keywords, which are needed to decode the value.
                        self.mask_type_tag(&mut field);
                        fields.insert(key, field);
                    } else {
                        self.mask(&mut field, short);
                        rules::insert_unique(fields, self.masked_key(&key), field);
                    }
                }
            }
            Json::Null | Json::Bool(_) => {}
        }
    }

    /// Redacts the content of a type tag field, such as `$type`.
    ///
    /// Strings and keys are both redacted as keys, so that type keywords are preserved and attribute names still match
    /// those in the redacted value.
    fn mask_type_tag(&self, json: &mut Json) {
        match json {
            Json::String(text) => *text = self.masked_key(text),
            Json::Array(items) => {
                for item in items {
                    self.mask_type_tag(item);
                }
            }
            Json::Object(fields) => {
                for (key, mut field) in std::mem::take(fields) {
                    self.mask_type_tag(&mut field);
                    rules::insert_unique(fields, self.masked_key(&key), field);
                }
            }
            _ => {}
        }
    }

    fn masked_key(&self, key: &str) -> String {
        // Attribute names are not redacted. If no schema has classified the key, guess from its spelling.
        let is_attribute_name = |secret: &str| {
            if self.attribute_names.contains(key) {
                return true;
            }
            !self.map_keys.contains(key) && rules::is_attribute_name_match(key, secret)
        };

        self.long.apply(&Substitutions::default(), key, is_attribute_name)
    }
}

/// Returns `true` if a string is a short number, such as a schema version, that is too common to redact elsewhere.
fn is_short_number(text: &str) -> bool {
    text.len() < MIN_SUBSTRING_LEN && text.parse::<Number>().is_ok()
}

fn hash(text: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    hasher.finish()
}
