//! Collects the values that a typed schema marks as sensitive, so that output can be redacted wherever they recur.

use denobridge_core::cty::Value;
use denobridge_core::mask::Secrets;
use denobridge_core::url::redact_urls;
use serde_json::Value as Json;

/// Redacts known secrets from output.
///
/// Inactive until [`Redactor::enable`] is called, because the generic provider redacts its own output.
#[derive(Default)]
pub(crate) struct Redactor {
    is_active: bool,
    secrets: Secrets,
    /// The script's location, which may be a URL with credentials.
    script: Option<String>,
}

impl Redactor {
    /// Starts redacting marked values and all of `sensitive_config`.
    pub(crate) fn enable(&mut self, sensitive_config: &Value) {
        self.is_active = true;
        self.secrets.add_all(sensitive_config);
    }

    /// Shows the script's location without its credentials, even while the redactor is inactive.
    pub(crate) fn hide_credentials(&mut self, script: &str) {
        self.script = Some(script.to_owned());
    }

    /// Records the marked parts of a value.
    pub(crate) fn record_secrets(&mut self, value: &Value) {
        if self.is_active {
            self.secrets.add_marked(value);
        }
    }

    /// Redacts text. A JSON object stays valid JSON.
    pub(crate) fn redact(&self, text: &str) -> String {
        match serde_json::from_str(text) {
            Ok(json @ Json::Object(_)) if !self.secrets.is_empty() => self.secrets.mask_json(json).to_string(),
            _ => self.redact_text(text),
        }
    }

    /// Redacts text without reformatting it.
    pub(crate) fn redact_text(&self, text: &str) -> String {
        let masked = self.secrets.mask(text);

        match &self.script {
            Some(script) => masked.replace(script, &redact_urls(script)),
            None => masked.into_owned(),
        }
    }
}
