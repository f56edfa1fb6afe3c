//! Redacts state metadata such as `__meta`, which is a JSON string. Replay parses the metadata again, so placeholders
//! must have the format of the values that they replace.
//!
//! | Field | Replacement |
//! |---|---|
//! | `private`, `private_state`: base64 private data | the base64 of its placeholder |
//! | `types` | unchanged, because types contain no values |
//! | `numbers`: values beyond double precision | removed if secret, because the placeholder is a double |
//! | other strings in a secret record | their placeholders |

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use denobridge_core::recording::Placeholders;
use serde_json::{Map, Value as Json};

use crate::property_value::wire::{SIGNATURE_KEY, has_secret_signature};

/// Replaces the secrets in records.
pub(super) struct MetadataRedactor<'a> {
    pub(super) placeholders: &'a Placeholders,
    /// Whether the records are in a response; see [`Placeholders::hide_part`].
    pub(super) is_response: bool,
}

impl MetadataRedactor<'_> {
    /// Redacts a metadata record, which may be entirely secret.
    ///
    /// Returns `false` if the record is now empty. The caller removes it, because a replay writes no empty records.
    pub(super) fn redact(&self, record: &mut Json) -> bool {
        match record {
            Json::String(text) => self.redact_plaintext(text),
            Json::Object(fields) if has_secret_signature(fields) => match fields.get_mut("value") {
                Some(Json::String(text)) => return self.redact_secret(text),
                Some(other) => self.redact_all(other),
                None => {}
            },
            _ => {}
        }
        true
    }

    /// Redacts a `__meta` record.
    ///
    /// A bridged resource's record is encrypted for its private data and for copies of secrets in its identity. Both
    /// are redacted from a plaintext record too, and a replay needs the other fields.
    pub(super) fn redact_meta(&self, record: &mut Json) -> bool {
        if let Json::Object(fields) = record
            && has_secret_signature(fields)
            && let Some(Json::String(text)) = fields.get_mut("value")
            && parse_object(text)
                .is_some_and(|meta| meta.contains_key("private_state") || meta.contains_key("identity"))
        {
            self.redact_plaintext(text);
            return true;
        }

        self.redact(record)
    }

    fn redact_plaintext(&self, text: &mut String) {
        let Some(mut record) = parse_object(text) else { return };
        if self.redact_private_data(&mut record) {
            *text = Json::Object(record).to_string();
        }
    }

    fn redact_secret(&self, text: &mut String) -> bool {
        let Some(mut record) = parse_object(text) else {
            *text = self.placeholders.text(text);
            return true;
        };

        self.redact_private_data(&mut record);
        self.redact_numbers(&mut record);
        for (name, value) in &mut record {
            if name != "types" && name != "numbers" && !is_private_data_field(name) {
                self.redact_leaves(value);
            }
        }

        *text = Json::Object(record).to_string();
        text != "{}"
    }

    /// Redacts private data and registers the decoded bytes, which the provider receives.
    fn redact_private_data(&self, record: &mut Map<String, Json>) -> bool {
        let mut has_private_data = false;
        for (_, private) in record.iter_mut().filter(|(name, _)| is_private_data_field(name)) {
            match private.as_str().map(|text| STANDARD.decode(text)) {
                Some(Ok(bytes)) => *private = STANDARD.encode(self.placeholders.bytes(&bytes)).into(),
                _ => self.placeholders.replace(private),
            }
            has_private_data = true;
        }
        has_private_data
    }

    fn redact_numbers(&self, record: &mut Map<String, Json>) {
        let Some(Json::Object(numbers)) = record.get_mut("numbers") else { return };

        numbers.retain(|_, digits| {
            // Keep an entry that is not a number, but redact it like any other string.
            let number = digits.as_str().and_then(|digits| serde_json::from_str::<Json>(digits).ok());
            let Some(mut number) = number.filter(Json::is_number) else {
                self.redact_leaves(digits);
                return true;
            };

            // A numeric placeholder fits in a double, so it needs no entry for its exact digits.
            self.redact_value(&mut number);
            *digits = number;
            !digits.is_number()
        });

        if numbers.is_empty() {
            record.retain(|name, _| name != "numbers");
        }
    }

    /// Redacts every value in a secret record that holds structured JSON instead of the usual JSON string.
    fn redact_all(&self, json: &mut Json) {
        match json {
            Json::Array(items) => {
                for item in items {
                    self.redact_all(item);
                }
            }
            Json::Object(fields) => {
                for (name, field) in fields {
                    if name != SIGNATURE_KEY {
                        self.redact_all(field);
                    }
                }
            }
            Json::String(_) => self.redact_leaves(json),
            other => self.redact_value(other),
        }
    }

    /// Redacts a secret value, or part of a secret in a response.
    pub(super) fn redact_value(&self, json: &mut Json) {
        if self.is_response {
            self.placeholders.hide_part(json);
        } else {
            self.placeholders.replace(json);
        }
    }

    /// Redacts the strings in part of a record, preserving known formats.
    fn redact_leaves(&self, json: &mut Json) {
        match json {
            Json::String(text) => {
                // Mask known secrets in place. If the string contains none, redact it as a whole.
                let masked = self.placeholders.masked(text);
                if masked != *text {
                    *text = masked;
                } else if self.is_response {
                    // Part of a response may be public, so hiding it here must not always hide it in other messages.
                    self.placeholders.hide_part(json);
                } else {
                    *text = self.placeholders.text(text);
                }
            }
            Json::Array(items) => {
                for item in items {
                    self.redact_leaves(item);
                }
            }
            Json::Object(fields) => {
                for field in fields.values_mut() {
                    self.redact_leaves(field);
                }
            }
            _ => {}
        }
    }
}

/// Returns `true` if the field holds private data, in either the native or the Go bridge format.
fn is_private_data_field(name: &str) -> bool {
    matches!(name, "private" | "private_state")
}

fn parse_object(text: &str) -> Option<Map<String, Json>> {
    serde_json::from_str(text).ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const SECRET_SIGNATURE: &str = "1b47061264138c4ac30d75fd1eb44270";

    fn redact_record(placeholders: &Placeholders, is_response: bool, record: &Json) -> Option<Json> {
        let mut json = json!({SIGNATURE_KEY: SECRET_SIGNATURE, "value": record.to_string()});
        let is_left = MetadataRedactor { placeholders, is_response }.redact(&mut json);
        is_left.then(|| serde_json::from_str(json["value"].as_str().unwrap()).unwrap())
    }

    /// A process can first encounter private data in stored state.
    #[test]
    fn private_data_placeholders_are_consistent() {
        let placeholders = Placeholders::default();
        let private = r#"{"digest":"canary","pin":1234567}"#;
        let of_placeholder = STANDARD.encode(r#"{"digest":"denobridge-secret-1","pin":900000001}"#);
        let record = json!({"private": STANDARD.encode(private)});
        for is_response in [false, true] {
            let expected = json!({"private": of_placeholder});
            assert_eq!(redact_record(&placeholders, is_response, &record), Some(expected));
        }
        // The provider receives the same placeholder.
        assert_eq!(placeholders.bytes(private.as_bytes()), r#"{"digest":"denobridge-secret-1","pin":900000001}"#);
    }

    #[test]
    fn redacts_private_data_in_plaintext_records() {
        let placeholders = Placeholders::default();
        let of_placeholder = STANDARD.encode("denobridge-secret-1");
        for name in ["private", "private_state"] {
            let mut record = json!(json!({"form": 1, name: STANDARD.encode("canary")}).to_string());
            assert!(MetadataRedactor { placeholders: &placeholders, is_response: false }.redact(&mut record));
            assert_eq!(record, json!({"form": 1, name: of_placeholder}).to_string());
        }
    }

    /// Types stay readable, and exact digits are stored only for numbers beyond double precision.
    #[test]
    fn preserves_types_and_redacts_exact_numbers() {
        let placeholders = Placeholders::default();
        let exact = "0.1000000000000000055";
        let types = json!({"props": ["object", {"pin": "number"}]});
        let record = json!({"types": types, "numbers": {"/props/pin": exact}});
        assert_eq!(redact_record(&placeholders, false, &record), Some(json!({"types": types})));
        assert_eq!(redact_record(&placeholders, true, &record), Some(json!({"types": types})));
        assert_eq!(redact_record(&placeholders, false, &json!({"numbers": {"/pin": exact}})), None);
        // The double in the outputs equals the exact number that the provider receives.
        let mut numbers: Json = serde_json::from_str(&format!("[0.1, {exact}]")).unwrap();
        placeholders.replace(&mut numbers);
        assert_eq!(numbers, json!([900_000_001, 900_000_001]));
        let beside = json!({"numbers": {"/props/size": "0.2000000000000000055"}});
        let hidden = json!({"numbers": {"/props/size": {"$hidden": true}}});
        assert_eq!(redact_record(&placeholders, true, &beside), Some(hidden));
    }

    #[test]
    fn encrypted_meta_keeps_its_versions() {
        let placeholders = Placeholders::default();
        let record = |private: &str| {
            let meta = json!({"private_state": STANDARD.encode(private), "schema_version": "3"});
            json!({SIGNATURE_KEY: SECRET_SIGNATURE, "value": meta.to_string()})
        };

        let mut redacted = record("canary");
        assert!(MetadataRedactor { placeholders: &placeholders, is_response: false }.redact_meta(&mut redacted));
        assert_eq!(redacted, record("denobridge-secret-1"));
    }
}
