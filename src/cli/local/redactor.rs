//! Collects the values that a schema marks as sensitive, so that output can be redacted wherever they recur.

use denobridge_core::cty::{Path, Value};
use denobridge_core::mask::Secrets;
use denobridge_core::url::redact_urls;
use serde_json::Value as Json;

/// Redacts known secrets from output.
///
/// Messages are redacted only after [`Redactor::enable`] is called, because the generic provider redacts its own.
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
        self.secrets.add_marked(value);
    }

    /// Redacts text. A JSON object stays valid JSON.
    pub(crate) fn redact(&self, text: &str) -> String {
        match serde_json::from_str(text) {
            Ok(json @ Json::Object(_)) if self.is_active && !self.secrets.is_empty() => {
                self.secrets.mask_json(json).to_string()
            }
            _ => self.redact_text(text),
        }
    }

    /// Redacts text without reformatting it.
    pub(crate) fn redact_text(&self, text: &str) -> String {
        if self.is_active { self.redact_value(text) } else { self.redact_script(text) }
    }

    /// Redacts a formatted attribute value, which no provider has redacted.
    pub(crate) fn redact_value(&self, text: &str) -> String {
        self.redact_script(&self.secrets.mask(text))
    }

    /// Formats a path, redacting the secrets in its keys.
    pub(crate) fn format_path(&self, path: &Path) -> String {
        self.secrets.mask_key(&path.to_string()).into_owned()
    }

    fn redact_script(&self, text: &str) -> String {
        match &self.script {
            Some(script) => text.replace(script, &redact_urls(script)),
            None => text.to_owned(),
        }
    }
}
