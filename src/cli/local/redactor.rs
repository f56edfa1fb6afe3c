//! Collects the values that a typed schema marks as sensitive, so that output can be redacted wherever they recur.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use denobridge_core::schema::ProviderSchema;
use serde_json::Value as Json;

use super::{input, names};

/// The response fields that hold attribute values.
const RESPONSE_FIELDS: [&str; 5] = ["props", "modifiedProps", "state", "plannedState", "result"];

/// Inactive until [`Redactor::watch`] is called: the generic provider redacts its own output.
#[derive(Default)]
pub struct Redactor {
    schemas: Vec<Arc<ProviderSchema>>,
    secrets: Secrets,
}

impl Redactor {
    /// Starts redacting the sensitive attributes of `schema`, and all of `sensitive_config`.
    pub fn watch(&mut self, schema: &Arc<ProviderSchema>, sensitive_config: &Value) {
        self.schemas.push(Arc::clone(schema));
        self.secrets.add_all(sensitive_config);
    }

    /// Records the marked parts of a value.
    pub fn learn(&mut self, value: &Value) {
        if !self.schemas.is_empty() {
            self.secrets.add_marked(value);
        }
    }

    /// Records the secrets in a script's response, which is logged before the host sees it.
    pub fn learn_response(&mut self, response: &str) {
        let Ok(response) = serde_json::from_str::<Json>(response) else { return };
        let components =
            self.schemas.iter().flat_map(|all| [&all.resources, &all.data_sources, &all.ephemeral_resources]);
        for schema in components.flat_map(|schemas| schemas.values()) {
            for object in RESPONSE_FIELDS.iter().filter_map(|field| response.get(field)) {
                if let Ok(value) = input::value(&names::to_attributes(&schema.block.attributes, object)) {
                    self.secrets.add(&schema.block, &value);
                }
            }
        }
    }

    /// Redacts text. A JSON object stays valid JSON.
    pub fn redact(&self, text: &str) -> String {
        match serde_json::from_str(text) {
            Ok(json @ Json::Object(_)) if !self.secrets.is_empty() => self.secrets.mask_json(json).to_string(),
            _ => self.redact_text(text),
        }
    }

    /// Redacts text without reformatting it.
    pub fn redact_text(&self, text: &str) -> String {
        self.secrets.mask(text).into_owned()
    }
}
