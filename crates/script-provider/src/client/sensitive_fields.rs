//! Redacts the fields that a script's schema declares sensitive from its JSON messages, which carry no marks.

use std::collections::BTreeSet;
use std::sync::Arc;

use denobridge_core::mask::{MASK, Secrets};
use serde_json::Value as Json;

/// The fields to redact from the messages of a script.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct SensitiveFields {
    /// The script's names for its sensitive fields, at any depth.
    pub names: BTreeSet<Arc<str>>,
    /// The top-level fields that are sensitive as a whole.
    pub protocol: &'static [&'static str],
}

impl SensitiveFields {
    /// Redacts the sensitive fields of a request or response, and adds their values to `secrets`.
    pub(crate) fn redact(&self, message: &mut Json, secrets: &mut Secrets) {
        let Json::Object(fields) = message else { return };

        // The top-level fields belong to the protocol, not to the schema.
        for (name, field) in fields {
            if self.protocol.contains(&name.as_str()) {
                *field = MASK.into();
            } else {
                self.redact_value(field, secrets);
            }
        }
    }

    fn redact_value(&self, json: &mut Json, secrets: &mut Secrets) {
        match json {
            Json::Array(items) => {
                for item in items {
                    self.redact_value(item, secrets);
                }
            }
            Json::Object(fields) => {
                for (name, field) in fields {
                    if self.names.contains(name.as_str()) && !field.is_null() {
                        let secret = std::mem::replace(field, MASK.into());
                        secrets.add_json(&secret);
                    } else {
                        self.redact_value(field, secrets);
                    }
                }
            }
            _ => {}
        }
    }
}
