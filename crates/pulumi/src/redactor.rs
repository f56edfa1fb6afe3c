//! The secrets to redact from messages for the engine.
//!
//! A provider may repeat one resource's secret in its log or in another resource's error, so long secrets are stored
//! for the life of the process. Short ones apply only to the operation that received them, and to log lines that belong
//! to no operation.

use std::sync::Arc;

use denobridge_core::mask::Secrets;
use parking_lot::RwLock;

use crate::errors::PROPERTY_LABEL;
use crate::property_value::{PropertyMap, collect_secrets};
use crate::state::META;
use crate::state::go_bridge::DELTA;
use crate::state::own::SENSITIVE_META;

/// The state metadata to skip when collecting secrets. Each record is encrypted as a whole, but only contains keywords
/// and copies of other properties.
const METADATA_KEYS: [&str; 3] = [META, SENSITIVE_META, DELTA];

/// Redacts known secrets from messages. Clones share their secrets.
#[derive(Clone, Default)]
pub(crate) struct Redactor {
    process: Arc<RwLock<Secrets>>,
    /// The short secrets of all operations.
    all_short: Arc<RwLock<Secrets>>,
    operation: Option<Arc<RwLock<Secrets>>>,
}

impl Redactor {
    /// Returns a redactor that also stores the short secrets of one operation.
    pub(crate) fn for_operation(&self) -> Self {
        Self { operation: Some(Arc::default()), ..self.clone() }
    }

    /// Returns a redactor for a provider's log. Outside an operation, a line can quote the short secrets of any of them.
    pub(crate) fn for_provider_log(&self) -> Self {
        let short = self.operation.as_ref().unwrap_or(&self.all_short);
        Self { operation: Some(Arc::clone(short)), ..self.clone() }
    }

    pub(crate) fn add_properties(&self, properties: &PropertyMap) {
        let mut secrets = Secrets::default();
        for (_, value) in properties.iter().filter(|(name, _)| !METADATA_KEYS.contains(&name.as_str())) {
            collect_secrets(value, false, &mut secrets);
        }
        self.add(&secrets);
    }

    pub(crate) fn add(&self, secrets: &Secrets) {
        self.process.write().extend(&secrets.long());

        let short = secrets.short();
        self.all_short.write().extend(&short);
        if let Some(operation) = &self.operation {
            operation.write().extend(&short);
        }
    }

    /// Redacts a message, but not the property names in the paths of its diagnostics.
    pub(crate) fn redact(&self, message: &str) -> String {
        let short = match &self.operation {
            Some(secrets) => secrets.read().clone(),
            None => Secrets::default(),
        };
        let long = self.process.read();

        let mut redacted = String::with_capacity(message.len());
        let mut rest = message;
        while let Some((text, labelled)) = rest.split_once(PROPERTY_LABEL)
            && let Some((path, _)) = labelled.split_once('`')
        {
            redacted.push_str(&long.mask_with(&short, text));
            redacted.push_str(PROPERTY_LABEL);
            redacted.push_str(&long.mask_key(path));
            rest = &labelled[path.len()..];
        }

        redacted.push_str(&long.mask_with(&short, rest));
        redacted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::property_value::PropertyValue;

    #[test]
    fn short_secrets_are_scoped_to_operation() {
        let process = Redactor::default();
        let (own, other) = (process.for_operation(), process.for_operation());
        let secrets = [("pin", "42"), ("user", "admin"), ("password", "password"), (DELTA, "object")];
        let secrets =
            secrets.map(|(name, text)| (name.to_owned(), PropertyValue::String(text.to_owned()).into_secret()));
        own.add_properties(&secrets.into());
        let message = "object 42 admin password (property `admin[42].password`)";
        assert_eq!(own.redact(message), "object (sensitive) (sensitive) (sensitive) (property `admin[42].password`)");
        assert_eq!(other.redact(message), "object 42 admin (sensitive) (property `admin[42].password`)");
    }

    #[test]
    fn provider_log_redacts_short_secrets() {
        let process = Redactor::default();
        let log = process.for_provider_log();

        let pin = PropertyValue::from("4711").into_secret();
        process.for_operation().add_properties(&PropertyMap::from([("pin".to_owned(), pin)]));

        assert_eq!(log.redact("pin=4711"), "pin=(sensitive)");
        assert_eq!(process.for_operation().for_provider_log().redact("port=4711"), "port=4711");
    }
}
