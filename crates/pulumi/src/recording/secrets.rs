//! Finds secrets in engine messages: wrapped values, and properties that the package schema marks as secret, which the
//! engine can send in plaintext.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::recording::Placeholders;
use serde_json::Value as Json;

use super::messages::CallTarget;
use super::metadata::MetadataRedactor;
use crate::package::LoadedPackage;
use crate::property_value::wire::{SIGNATURE_KEY, has_secret_signature, is_unknown};
use crate::state::META;

/// The response field that maps property paths to kinds of change.
const DETAILED_DIFF: &str = "detailedDiff";

/// Replaces the secrets of one call.
pub(super) struct MessageRedactor<'a> {
    placeholders: &'a Placeholders,
    /// The names of the properties that are secret at any depth.
    names: BTreeSet<String>,
    /// Whether this is a response, where one nested secret makes the whole property secret.
    is_response: bool,
}

impl<'a> MessageRedactor<'a> {
    pub(super) fn new(
        placeholders: &'a Placeholders,
        packages: &[Arc<LoadedPackage>],
        target: &CallTarget,
        procedure: &str,
    ) -> Self {
        let token = target.token.as_deref().unwrap_or_default();

        let mut names = BTreeSet::new();
        for package in packages {
            let package_names = package.secret_names();
            if matches!(procedure, "CheckConfig" | "DiffConfig" | "Configure") {
                names.extend(package_names.configuration.iter().cloned());
            }
            if let Some(component_names) = package_names.by_token.get(token) {
                names.extend(component_names.iter().cloned());
            }
            names.extend(package_names.nested.iter().cloned());
        }

        Self { placeholders, names, is_response: false }
    }

    /// Switches to redacting the response, after the request is recorded.
    pub(super) fn for_response(self) -> Self {
        Self { is_response: true, ..self }
    }

    /// Redacts a request, response or error.
    ///
    /// Top-level message fields and detailed diff entries are not redacted merely for having a secret property's name.
    pub(super) fn redact_message(&self, json: &mut Json) {
        match json {
            Json::Object(fields) => {
                for (name, field) in fields {
                    if name != DETAILED_DIFF {
                        self.redact_value(field);
                    }
                }
            }
            other => self.redact_value(other),
        }
    }

    fn redact_value(&self, json: &mut Json) {
        match json {
            Json::Array(items) => {
                for item in items {
                    self.redact_value(item);
                }
            }
            Json::Object(fields) if has_secret_signature(fields) => {
                if let Some(secret) = fields.get_mut("value") {
                    self.redact_secret(secret);
                }
            }
            Json::Object(fields) => {
                let records = self.metadata_redactor();
                fields.retain(|name, field| {
                    // Configuration keys can have a package prefix.
                    match name.rsplit(':').next() {
                        Some(name) if self.names.contains(name) => self.redact_secret(field),
                        _ if name == META => return records.redact_meta(field),
                        // Drop a metadata record that redaction leaves empty, because a replay writes no empty records.
                        _ if name.starts_with("__") => return records.redact(field),
                        _ => self.redact_value(field),
                    }
                    true
                });
            }
            _ => {}
        }
    }

    fn metadata_redactor(&self) -> MetadataRedactor<'_> {
        MetadataRedactor { placeholders: self.placeholders, is_response: self.is_response }
    }

    fn redact_secret(&self, json: &mut Json) {
        match json {
            // The marker for an unknown value reveals nothing, and a replay needs it unchanged.
            Json::String(text) if is_unknown(text) => {}
            Json::Array(items) => {
                for item in items {
                    self.redact_secret(item);
                }
            }
            Json::Object(fields) if fields.contains_key(SIGNATURE_KEY) => {
                // Also redact an asset's hash, which could identify its content.
                for name in ["value", "text", "hash", "assets"] {
                    if let Some(field) = fields.get_mut(name) {
                        self.redact_secret(field);
                    }
                }
            }
            Json::Object(fields) => {
                for field in fields.values_mut() {
                    self.redact_secret(field);
                }
            }
            other => self.metadata_redactor().redact_value(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const SECRET_SIGNATURE: &str = "1b47061264138c4ac30d75fd1eb44270";

    #[test]
    fn finds_secrets_by_wrapper_and_name() {
        let placeholders = Placeholders::default();
        let names = ["token".to_owned()].into_iter().collect();
        let redactor = MessageRedactor { placeholders: &placeholders, names, is_response: false };
        let unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
        let mut message = json!({
            "news": {
                "a": {SIGNATURE_KEY: SECRET_SIGNATURE, "value": ["hunter2", 12.0, {"b": unknown, "c": true}]},
                "token": "canary",
                "name": "visible",
                "__sensitive_meta": {SIGNATURE_KEY: SECRET_SIGNATURE, "value": "{\"private\":\"hidden\",\"version\":1}"},
            },
            "variables": {"p:config:token": "canary"},
        });
        redactor.redact_message(&mut message);
        let expected = json!({
            "news": {
                "a": {
                    SIGNATURE_KEY: SECRET_SIGNATURE,
                    "value": ["denobridge-secret-1", 900_000_001, {"b": unknown, "c": false}],
                },
                "token": "denobridge-secret-2",
                "name": "visible",
                "__sensitive_meta": {SIGNATURE_KEY: SECRET_SIGNATURE, "value": "{\"private\":\"denobridge-secret-3\",\"version\":1}"},
            },
            "variables": {"p:config:token": "denobridge-secret-2"},
        });
        assert_eq!(message, expected);
    }

    /// Diff entries and message fields are not redacted, even if a secret property has the same name.
    #[test]
    fn does_not_redact_message_fields() {
        let placeholders = Placeholders::default();
        let names = ["password".to_owned(), "name".to_owned()].into_iter().collect();
        let redactor = MessageRedactor { placeholders: &placeholders, names, is_response: true };
        let diff = json!({"password": {"kind": "UPDATE", "inputDiff": true}});
        let mut response = json!({"name": "visible", "detailedDiff": diff, "properties": {"name": "canary"}});
        redactor.redact_message(&mut response);
        let properties = json!({"name": "denobridge-secret-1"});
        assert_eq!(response, json!({"name": "visible", "detailedDiff": diff, "properties": properties}));
    }

    /// In a response, one nested secret makes the whole property secret.
    #[test]
    fn plaintext_siblings_do_not_reveal_secrets() {
        let placeholders = Placeholders::default();
        placeholders.text("hunter2");
        placeholders.replace(&mut json!(12));
        placeholders.mask(&mut json!({"mode": "visible", "note": "for hunter2"}), &[]);
        let redactor = MessageRedactor { placeholders: &placeholders, names: BTreeSet::new(), is_response: true };
        let record = "{\"hidden\":\"hunter2\",\"mode\":\"visible\",\"version\":1}";
        let mut response = json!({"properties": {
            "props": {SIGNATURE_KEY: SECRET_SIGNATURE, "value": {
                "new": "never seen", "mode": "visible", "note": "for hunter2", "on": true, "none": null, "empty": "",
                "password": "hunter2", "pin": 12.0, "size": 1.5,
            }},
            "__meta": {SIGNATURE_KEY: SECRET_SIGNATURE, "value": record},
        }});
        redactor.redact_message(&mut response);
        let hidden = json!({"$hidden": true});
        let expected = json!({"properties": {
            "props": {SIGNATURE_KEY: SECRET_SIGNATURE, "value": {
                "new": "denobridge-secret-2", "mode": hidden, "note": hidden, "on": hidden, "none": null, "empty": "",
                "password": "denobridge-secret-1", "pin": 900_000_001, "size": hidden,
            }},
            "__meta": {
                SIGNATURE_KEY: SECRET_SIGNATURE,
                "value": "{\"hidden\":\"denobridge-secret-1\",\"mode\":{\"$hidden\":true},\"version\":1}",
            },
        }});
        assert_eq!(response, expected);
        assert_eq!(placeholders.masked("it was never seen, but visible"), "it was denobridge-secret-2, but visible");
    }
}
