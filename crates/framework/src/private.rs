//! Private state: provider data that is stored with an object but hidden from users.
//!
//! The format matches terraform-plugin-framework's, so a provider ported to Rust can read existing state. It is a JSON
//! object that maps keys to base64-encoded JSON. Keys that start with a dot are reserved for the framework.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use thiserror::Error;

/// Marks a partly created object until an update finishes it.
pub(crate) const PARTIAL_CREATE_KEY: &str = ".unfinished";

/// Marks an imported object until its first read, which may complete the identity.
pub(crate) const IMPORTED_KEY: &str = ".imported";

/// Lists the identity values that changed without a plan, until an update has had the chance to restore them.
pub(crate) const IDENTITY_DRIFT_KEY: &str = ".identity_drift";

/// The private state of one object.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct PrivateData {
    entries: BTreeMap<String, Vec<u8>>,
    /// The original bytes, so that unmodified data round-trips exactly.
    original: Option<Bytes>,
}

/// A private state error. Never includes a value.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum PrivateDataError {
    /// The data is not in the expected format.
    #[error("private state must be a JSON object of base64 strings: {0}")]
    Unreadable(String),
    /// A value cannot be converted to or from the requested type.
    #[error("private state value {key:?} has an unexpected format")]
    WrongForm {
        /// The key.
        key: String,
    },
    /// Keys with a leading dot belong to the framework.
    #[error("invalid private state key {key:?}: keys that start with a dot are reserved for the framework")]
    Reserved {
        /// The key.
        key: String,
    },
}

impl PrivateData {
    /// Decodes the output of [`PrivateData::encode`]. Empty input yields empty data.
    ///
    /// # Errors
    /// Fails if the input has another format.
    pub fn decode(bytes: &Bytes) -> Result<Self, PrivateDataError> {
        if bytes.is_empty() {
            return Ok(Self::default());
        }

        let encoded: BTreeMap<String, String> =
            serde_json::from_slice(bytes).map_err(|error| PrivateDataError::Unreadable(error_position(&error)))?;

        let mut entries = BTreeMap::new();
        for (key, text) in encoded {
            let Ok(value) = STANDARD.decode(text) else {
                return Err(PrivateDataError::Unreadable(format!("the value of {key:?} is not base64")));
            };
            entries.insert(key, value);
        }

        Ok(Self { entries, original: Some(bytes.clone()) })
    }

    /// Encodes the data for storage. Empty data yields no bytes.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        if let Some(original) = &self.original {
            return original.clone();
        }
        if self.entries.is_empty() {
            return Bytes::new();
        }

        let encoded: serde_json::Map<String, serde_json::Value> =
            self.entries.iter().map(|(key, value)| (key.clone(), STANDARD.encode(value).into())).collect();
        Bytes::from(serde_json::Value::Object(encoded).to_string())
    }

    /// Returns the value of `key`, if present.
    ///
    /// # Errors
    /// Fails if the value cannot be deserialized as `T`.
    pub fn get<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, PrivateDataError> {
        let Some(bytes) = self.entries.get(key) else { return Ok(None) };
        serde_json::from_slice(bytes).map(Some).map_err(|_| PrivateDataError::WrongForm { key: key.to_owned() })
    }

    /// Sets the value of `key`.
    ///
    /// # Errors
    /// Fails if the key is reserved or the value cannot be serialized as JSON.
    pub fn set<T: Serialize>(&mut self, key: &str, value: &T) -> Result<(), PrivateDataError> {
        if key.starts_with('.') {
            return Err(PrivateDataError::Reserved { key: key.to_owned() });
        }

        let bytes = serde_json::to_vec(value).map_err(|_| PrivateDataError::WrongForm { key: key.to_owned() })?;
        self.original = None;
        self.entries.insert(key.to_owned(), bytes);
        Ok(())
    }

    /// Marks a partly created object that no update can finish, so that Pulumi replaces it as Terraform does.
    #[doc(hidden)]
    pub fn mark_unrepairable(&mut self) {
        self.set_flag(denobridge_core::provider::NO_UPDATE_KEY);
    }

    /// Marks a partly created object. The key records whether an update can complete the creation.
    pub(crate) fn mark_failed_create(&mut self, has_update: bool) {
        if has_update { self.set_flag(PARTIAL_CREATE_KEY) } else { self.mark_unrepairable() }
    }

    /// Sets a reserved key to true.
    pub(crate) fn set_flag(&mut self, key: &str) {
        self.set_reserved(key, &true.into());
    }

    pub(crate) fn set_reserved(&mut self, key: &str, value: &serde_json::Value) {
        self.original = None;
        self.entries.insert(key.to_owned(), value.to_string().into_bytes());
    }

    /// Removes the value of `key`, if there is one.
    pub fn remove(&mut self, key: &str) {
        if self.entries.remove(key).is_some() {
            self.original = None;
        }
    }

    /// Whether there is a value for `key`.
    #[must_use]
    pub fn contains(&self, key: &str) -> bool {
        self.entries.contains_key(key)
    }
}

impl std::fmt::Debug for PrivateData {
    /// Prints only the keys, because the values may be secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.entries.keys()).finish()
    }
}

/// Describes the position of a JSON error without quoting the input.
fn error_position(error: &serde_json::Error) -> String {
    format!("parse error at line {} column {}", error.line(), error.column())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn round_trips_go_encoded_data() {
        let stored = Bytes::from_static(br#"{"write_only_props_hash":"eyJoYXNoIjoiYWIifQ==", ".frameworkKey":"e30="}"#);
        let mut private = PrivateData::decode(&stored).unwrap();
        assert_eq!(private.get("write_only_props_hash"), Ok(Some(json!({"hash": "ab"}))));
        assert_eq!(private.encode(), stored);
        private.remove("write_only_props_hash");
        assert_eq!(private.encode(), Bytes::from_static(br#"{".frameworkKey":"e30="}"#));
        assert_eq!(private.get::<String>("write_only_props_hash"), Ok(None));
    }

    #[test]
    fn round_trips_values_and_empty_data() {
        assert_eq!(PrivateData::default().encode(), Bytes::new());
        let mut private = PrivateData::default();
        private.set("a", &json!([1, "x"])).unwrap();
        let again = PrivateData::decode(&private.encode()).unwrap();
        assert_eq!(again.get("a"), Ok(Some(json!([1, "x"]))));
        assert_eq!(again.get::<String>("a"), Err(PrivateDataError::WrongForm { key: "a".to_owned() }));
        assert_eq!(private.set(".a", &1), Err(PrivateDataError::Reserved { key: ".a".to_owned() }));
    }

    #[test]
    fn decode_error_omits_input_bytes() {
        let error = PrivateData::decode(&Bytes::from_static(b"hunter2")).unwrap_err();
        assert!(!error.to_string().contains("hunter2"));
        assert!(PrivateData::decode(&Bytes::from_static(br#"{"a":"*"}"#)).is_err());
    }
}
