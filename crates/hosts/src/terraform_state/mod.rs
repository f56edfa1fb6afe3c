//! Version 4 of Terraform's state format. Unknown fields are preserved.

mod summary;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};
use thiserror::Error;

pub use self::summary::{InstanceSummary, ResourceSummary, Summary};

const VERSION: u64 = 4;

/// A whole state file, with attributes of the type `A`. A [`Summary`] needs far less memory.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "A: Default + Deserialize<'de>"))]
pub struct State<A> {
    pub version: u64,
    pub serial: u64,
    pub lineage: String,
    pub outputs: Map<String, Json>,
    pub resources: Vec<Resource<A>>,
    #[serde(flatten)]
    pub other: Map<String, Json>,
}

/// A resource or data source with its instances.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "A: Default + Deserialize<'de>"))]
pub struct Resource<A> {
    /// The module's address, or `None` in the root module.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub module: Option<String>,
    /// `managed` or `data`.
    pub mode: String,
    #[serde(rename = "type")]
    pub type_name: String,
    pub name: String,
    /// Absent if OpenTofu's `for_each` selects a provider for each instance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    pub instances: Vec<Instance<A>>,
    /// The remaining fields.
    #[serde(flatten)]
    pub other: Map<String, Json>,
}

/// One stored object of a resource.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, bound(deserialize = "A: Default + Deserialize<'de>"))]
pub struct Instance<A> {
    /// The key from `count` or `for_each`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index_key: Option<InstanceKey>,
    /// `tainted` if the next apply replaces the object.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deposed: Option<String>,
    pub schema_version: i64,
    /// Absent in state from Terraform 0.11 that has not been refreshed since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<A>,
    pub sensitive_attributes: Vec<Json>,
    pub identity_schema_version: i64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub identity: Option<Json>,
    /// The provider's private data, in Base64.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub private: String,
    pub dependencies: Vec<String>,
    pub create_before_destroy: bool,
    /// The instance's provider. Only set if the provider has `for_each`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    /// The remaining fields.
    #[serde(flatten)]
    pub other: Map<String, Json>,
}

/// The key of an instance under `count` or `for_each`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "Json", into = "Json")]
pub enum InstanceKey {
    /// An index from `count`.
    Index(i64),
    /// A key from `for_each`.
    Name(String),
}

impl TryFrom<Json> for InstanceKey {
    type Error = &'static str;

    fn try_from(json: Json) -> Result<Self, Self::Error> {
        match json {
            Json::String(name) => Ok(Self::Name(name)),
            _ => json.as_i64().map(Self::Index).ok_or("invalid instance key"),
        }
    }
}

impl From<InstanceKey> for Json {
    fn from(key: InstanceKey) -> Self {
        match key {
            InstanceKey::Index(index) => index.into(),
            InstanceKey::Name(name) => name.into(),
        }
    }
}

/// The reason why a state file cannot be read.
#[derive(Debug, Error)]
pub enum StateError {
    /// The source can quote a secret.
    #[error("the Terraform state has an unknown format")]
    Invalid(#[from] serde_json::Error),
    /// An encrypted state has no version, and counts as version 0.
    #[error("the Terraform state has version {0}, but only {VERSION} is supported")]
    UnsupportedVersion(u64),
}

impl<A: Default + DeserializeOwned> State<A> {
    /// Parses a state file. An empty file has no resources.
    pub fn from_slice(bytes: &[u8]) -> Result<Self, StateError> {
        if bytes.trim_ascii().is_empty() {
            return Ok(Self { version: VERSION, ..Self::default() });
        }

        let state: Self = serde_json::from_slice(bytes)?;
        if state.version == VERSION { Ok(state) } else { Err(StateError::UnsupportedVersion(state.version)) }
    }
}

impl<A> Resource<A> {
    /// Returns `true` unless this is a data source.
    pub fn is_managed(&self) -> bool {
        self.mode == "managed"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_unknown_version() {
        let state = State::<Json>::from_slice(br#"{"version": 5, "resources": []}"#);
        assert!(matches!(state, Err(StateError::UnsupportedVersion(5))));
    }
}
