//! Finds copies of a resource's secrets in its identity and private data, which carry no marks.

use denobridge_core::mask::Secrets;
use serde_json::Value as Json;

use crate::property_value::{PropertyMap, PropertyValue, collect_secrets};

/// The secrets that a state's plaintext metadata must not contain.
pub(super) struct StateSecrets<'a> {
    outputs: &'a PropertyMap,
    secrets: Secrets,
}

impl<'a> StateSecrets<'a> {
    /// Adds the secrets in `outputs` to those of the provider's `settings`.
    pub(super) fn new(outputs: &'a PropertyMap, settings: &Secrets) -> Self {
        let mut secrets = settings.clone();
        for output in outputs.values() {
            collect_secrets(output, false, &mut secrets);
        }

        Self { outputs, secrets }
    }

    pub(super) fn are_in_private_data(&self, private: &[u8]) -> bool {
        self.secrets.contains(&String::from_utf8_lossy(private))
    }

    pub(super) fn are_in_identity(&self, identity: &Json) -> bool {
        match identity {
            Json::Object(fields) => fields.values().any(|field| self.are_in_identity(field)),
            Json::Array(items) => items.iter().any(|item| self.are_in_identity(item)),
            Json::String(text) => self.secrets.contains(text) || self.contains_secret_output(text),
            Json::Number(number) => number.as_f64().is_some_and(|number| self.secrets.is_secret(&number.to_string())),
            Json::Null | Json::Bool(_) => false,
        }
    }

    /// Returns `true` if `text` contains a secret string output, even one that is too short to match inside a word.
    fn contains_secret_output(&self, text: &str) -> bool {
        self.outputs.values().filter(|output| output.is_secret()).any(|output| match output.plain() {
            PropertyValue::String(secret) => !secret.is_empty() && text.contains(secret),
            _ => false,
        })
    }
}
