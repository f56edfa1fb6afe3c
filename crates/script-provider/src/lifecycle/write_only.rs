//! Detects changes to write-only props without storing them. Private data holds a hash that is salted per object and
//! deliberately slow, to resist brute-forcing short secrets.
//!
//! A change is planned as a new version. If the user configures the version, only its change counts.
//!
//! The Go provider stores a plain SHA-256 in another entry. That hash is used until the props change.

use std::num::NonZeroU32;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::cty::{Number, Type, Value};
use denobridge_core::planning::same_value;
use denobridge_framework::{PlanEdit, PrivateData, PrivateDataError};
use ring::pbkdf2;
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use super::object::WRITE_ONLY_VERSION;
use super::private_data::{PRIVATE, SaltedHash};
use crate::client::attribute;
use crate::client::change_detection::ChangeDetection;
use crate::client::runtime::ScriptRunner;
use crate::client::values;

/// The description of the version attribute in schemas.
pub(crate) const VERSION_DESCRIPTION: &str = "The version of the write-only values. If set, only its change counts as \
    a change of those values. By default, it increments when they change.";

/// The number of PBKDF2 rounds. Each hash, and therefore each guess, takes about five milliseconds.
const PBKDF2_ROUNDS: u32 = 10_000;
/// The maximum number of rounds for a stored hash, so that a forged state cannot cause unbounded work.
const MAX_PBKDF2_ROUNDS: u32 = PBKDF2_ROUNDS * 100;

/// Whether the write-only props changed since their last applied change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChangeStatus {
    Unchanged,
    Changed,
    Unknown,
}

/// Returns the version that the user has set, which may be unknown.
pub(super) fn configured_version(config: &Value) -> Option<&Value> {
    Some(attribute(config, WRITE_ONLY_VERSION)).filter(|version| !version.is_null())
}

/// Returns `true` if no write-only values have been recorded for `object`, as after an import.
pub(crate) fn lacks_record(object: &Value) -> bool {
    attribute(object, WRITE_ONLY_VERSION).is_null()
}

/// Returns the version of an object that is created, adopted or taken over.
pub(crate) fn initial_version(config: &Value) -> Value {
    configured_version(config).cloned().unwrap_or_else(|| Value::number(1))
}

/// Returns the version of `prior` after `change`.
pub(super) fn next_version(config: &Value, prior: &Value, change: ChangeStatus) -> Value {
    if let Some(version) = configured_version(config) {
        return version.clone();
    }

    let current = attribute(prior, WRITE_ONLY_VERSION);
    match change {
        ChangeStatus::Unchanged => current.clone(),
        ChangeStatus::Changed => {
            let count = current.as_number().and_then(Number::to_i64).unwrap_or(0);
            Value::number(count.saturating_add(1))
        }
        ChangeStatus::Unknown => Value::unknown(Type::Number),
    }
}

/// Returns the change to plan for an existing object.
///
/// The hash is that of the last change. Turning detection on, or removing a configured version, therefore causes an
/// update only if the props differ from those of that change.
pub(crate) fn planned_change(runner: &ScriptRunner, plan: &PlanEdit) -> Result<ChangeStatus, PrivateDataError> {
    if let Some(version) = configured_version(plan.config()) {
        return Ok(compare_version(version, plan.prior()));
    }

    let detection = ChangeDetection::from_config(plan.config()).unwrap_or(runner.detect_write_only_changes);
    let props = attribute(plan.config(), "write_only_props");

    match detection {
        ChangeDetection::On => detect_change(&plan.private, props),
        // An unknown setting only matters if the props may have changed.
        ChangeDetection::Unknown if detect_change(&plan.private, props)? != ChangeStatus::Unchanged => {
            Ok(ChangeStatus::Unknown)
        }
        ChangeDetection::Off | ChangeDetection::Unknown => Ok(ChangeStatus::Unchanged),
    }
}

/// Compares `version` with that of `prior`.
pub(super) fn compare_version(version: &Value, prior: &Value) -> ChangeStatus {
    let current = attribute(prior, WRITE_ONLY_VERSION);

    if !version.is_known() {
        ChangeStatus::Unknown
    } else if (version.is_null() && current.is_null()) || same_value(version, current) {
        ChangeStatus::Unchanged
    } else {
        ChangeStatus::Changed
    }
}

/// Compares `props` with the stored hash.
pub(crate) fn detect_change(private: &PrivateData, props: &Value) -> Result<ChangeStatus, PrivateDataError> {
    if !props.is_wholly_known() {
        return Ok(ChangeStatus::Unknown);
    }

    let is_unchanged = if let Some(stored) = PRIVATE.write_only_hash.try_load(private)? {
        // A corrupt salt counts as a change, so that the next update replaces the hash.
        let Ok(salt) = STANDARD.decode(&stored.salt) else { return Ok(ChangeStatus::Changed) };
        let rounds = stored.rounds.min(MAX_PBKDF2_ROUNDS);
        !props.is_null() && salted_hash(&salt, rounds, props) == stored.hash
    } else if let Some(stored) = PRIVATE.legacy_write_only_hash.try_load(private)? {
        !props.is_null() && legacy_hash(props) == stored.hash
    } else {
        // No hash is stored for an object without write-only props.
        props.is_null()
    };

    Ok(if is_unchanged { ChangeStatus::Unchanged } else { ChangeStatus::Changed })
}

/// Stores the hash of the props that the script received.
pub(crate) fn store_hash(private: &mut PrivateData, props: &Value) -> Result<(), PrivateDataError> {
    PRIVATE.legacy_write_only_hash.remove(private);
    if props.is_null() {
        PRIVATE.write_only_hash.remove(private);
        return Ok(());
    }

    let mut salt = [0; 16];
    rand::fill(&mut salt);

    let hash = salted_hash(&salt, PBKDF2_ROUNDS, props);
    PRIVATE.write_only_hash.set(private, &SaltedHash { salt: STANDARD.encode(salt), rounds: PBKDF2_ROUNDS, hash })
}

/// Copies the stored hashes when an object moves to another resource type.
pub(crate) fn copy_hashes(from: &PrivateData, into: &mut PrivateData) -> Result<(), PrivateDataError> {
    for entry in [PRIVATE.write_only_hash.untyped(), PRIVATE.legacy_write_only_hash.untyped()] {
        if let Some(hash) = entry.try_load(from)? {
            entry.set(into, &hash)?;
        }
    }
    Ok(())
}

/// Hashes the JSON of `props` with PBKDF2. Keys are sorted and numbers are exact, so equal props have equal hashes.
fn salted_hash(salt: &[u8], rounds: u32, props: &Value) -> String {
    let text = values::to_json(props).to_string();
    let rounds = NonZeroU32::new(rounds).unwrap_or(NonZeroU32::MIN);

    let mut hash = [0; 32];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, rounds, salt, text.as_bytes(), &mut hash);
    STANDARD.encode(hash)
}

fn legacy_hash(props: &Value) -> String {
    let mut text = String::new();
    write_go_json(&values::to_json(props), &mut text);
    hex::encode(Sha256::digest(text))
}

/// Serializes `json` in the same format as Go's encoder.
fn write_go_json(json: &Json, out: &mut String) {
    match json {
        Json::Null => out.push_str("null"),
        Json::Bool(value) => out.push_str(if *value { "true" } else { "false" }),
        Json::Number(number) => out.push_str(&format_go_number(number.as_f64().unwrap_or_default())),
        Json::String(text) => write_go_string(text, out),
        Json::Array(items) => {
            out.push('[');
            for (index, item) in items.iter().enumerate() {
                if index > 0 {
                    out.push(',');
                }
                write_go_json(item, out);
            }
            out.push(']');
        }
        Json::Object(fields) => {
            let mut sorted: Vec<_> = fields.iter().collect();
            sorted.sort_by_key(|(name, _)| *name);

            out.push('{');
            for (index, (name, item)) in sorted.into_iter().enumerate() {
                if index > 0 {
                    out.push(',');
                }
                write_go_string(name, out);
                out.push(':');
                write_go_json(item, out);
            }
            out.push('}');
        }
    }
}

fn write_go_string(text: &str, out: &mut String) {
    let quoted = Json::from(text).to_string();
    for character in quoted.chars() {
        // Go also escapes the characters that are unsafe to embed in HTML or JavaScript.
        match character {
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => out.push_str(&format!("\\u{:04x}", u32::from(character))),
            other => out.push(other),
        }
    }
}

fn format_go_number(number: f64) -> String {
    // Go uses exponent notation outside this range, and always writes the exponent's sign.
    let magnitude = number.abs();
    if magnitude != 0.0 && !(1e-6..1e21).contains(&magnitude) {
        let text = format!("{number:e}");
        return if text.contains("e-") { text } else { text.replace('e', "e+") };
    }
    number.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn secret_props(text: &str) -> Value {
        Value::object([("token", Value::string(text))])
    }

    #[test]
    fn detects_change_without_storing_secret() {
        let mut private = PrivateData::default();
        let none = Value::null(Type::Dynamic);
        assert_eq!(detect_change(&private, &none), Ok(ChangeStatus::Unchanged));
        assert_eq!(detect_change(&private, &secret_props("one")), Ok(ChangeStatus::Changed));
        store_hash(&mut private, &secret_props("one")).unwrap();
        assert_eq!(detect_change(&private, &secret_props("one")), Ok(ChangeStatus::Unchanged));
        assert_eq!(detect_change(&private, &secret_props("two")), Ok(ChangeStatus::Changed));
        assert_eq!(detect_change(&private, &none), Ok(ChangeStatus::Changed));
        assert_eq!(
            detect_change(&private, &Value::object([("token", Value::unknown(Type::String))])),
            Ok(ChangeStatus::Unknown)
        );
        let mut other = PrivateData::default();
        store_hash(&mut other, &secret_props("one")).unwrap();
        assert_ne!(private.encode(), other.encode(), "the salt is random");
        store_hash(&mut private, &none).unwrap();
        assert_eq!(private.encode(), PrivateData::default().encode());
    }

    /// The expected hashes come from Python's `hashlib.pbkdf2_hmac`.
    #[test]
    fn stored_hashes_are_pbkdf2_hmac_sha256() {
        let one_round = "XrM35/kv10SkYOpktw/aoY7Xg7cHSAOqTr4iC8dvuWs=";
        for (rounds, hash) in [(10_000, "73IzLzaC/bUuMVaOZs1A+clMkHZ+Q/m2aCJE6C3eDQI="), (1, one_round), (0, one_round)]
        {
            let mut private = PrivateData::default();
            let salt = STANDARD.encode("0123456789abcdef");
            PRIVATE
                .write_only_hash
                .untyped()
                .set(&mut private, &json!({ "salt": salt, "rounds": rounds, "hash": hash }))
                .unwrap();
            assert_eq!(detect_change(&private, &secret_props("one")), Ok(ChangeStatus::Unchanged), "{rounds} rounds");
            assert_eq!(detect_change(&private, &secret_props("two")), Ok(ChangeStatus::Changed), "{rounds} rounds");
        }
    }

    #[test]
    fn migrates_go_provider_hash() {
        let mut private = PrivateData::default();
        let hash =
            Sha256::digest(br#"{"token":"s3cret-one"}"#).iter().map(|byte| format!("{byte:02x}")).collect::<String>();
        PRIVATE.legacy_write_only_hash.untyped().set(&mut private, &json!({ "hash": hash })).unwrap();
        assert_eq!(detect_change(&private, &secret_props("s3cret-one")), Ok(ChangeStatus::Unchanged));
        assert_eq!(detect_change(&private, &secret_props("s3cret-two")), Ok(ChangeStatus::Changed));
        store_hash(&mut private, &secret_props("s3cret-two")).unwrap();
        assert!(!PRIVATE.legacy_write_only_hash.exists(&private));
    }

    #[test]
    fn json_matches_go_encoding() {
        let go = |json: Json| {
            let mut text = String::new();
            write_go_json(&json, &mut text);
            text
        };
        assert_eq!(
            go(json!({"b": "<&>\u{2028}\"", "a": [1, null, true]})),
            "{\"a\":[1,null,true],\"b\":\"\\u003c\\u0026\\u003e\\u2028\\\"\"}"
        );
        let numbers = [
            (0.1, "0.1"),
            (1e21, "1e+21"),
            (1e20, "100000000000000000000"),
            (1e-6, "0.000001"),
            (1.5e-7, "1.5e-7"),
            (-2.0, "-2"),
            (0.0, "0"),
        ];
        for (number, text) in numbers {
            assert_eq!(format_go_number(number), text);
        }
    }
}
