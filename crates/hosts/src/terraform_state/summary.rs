//! Reads the identifying parts of a state, so that a large state needs little more memory than its text.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::{InstanceKey, StateError, VERSION};
use crate::json::Shallow;
use crate::stored_objects::Scalars;

/// The resources of a state. `I` selects the data to store for each instance.
#[derive(Default, Deserialize)]
#[serde(default, bound(deserialize = "I: Default + Deserialize<'de>"))]
pub struct Summary<I = InstanceSummary> {
    version: u64,
    pub serial: u64,
    pub lineage: String,
    pub resources: Vec<ResourceSummary<I>>,
}

/// A resource of a [`Summary`].
#[derive(Default, Deserialize)]
#[serde(default, bound(deserialize = "I: Default + Deserialize<'de>"))]
pub struct ResourceSummary<I> {
    /// The module's address, or `None` in the root module.
    pub module: Option<String>,
    /// `managed` or `data`.
    pub mode: String,
    #[serde(rename = "type")]
    pub type_name: String,
    pub name: String,
    /// Most resources have one instance, and a `Vec` would reserve four.
    pub instances: Box<[I]>,
}

/// The key, status and ID of an instance.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct InstanceSummary {
    index_key: Option<InstanceKey>,
    status: Option<String>,
    deposed: Option<String>,
    attributes: Option<Attributes>,
}

#[derive(Deserialize)]
#[serde(from = "Shallow")]
struct Attributes {
    id: Option<String>,
    path: Option<String>,
    scalars: Scalars,
}

impl From<Shallow> for Attributes {
    fn from(mut attributes: Shallow) -> Self {
        let id = attributes.take_string("id");
        let fields = attributes.0;
        let path = fields["path"].as_str().map(str::to_owned);

        Self { id, path, scalars: Scalars::of([&fields, &fields["props"]["value"]]) }
    }
}

impl<I: Default + DeserializeOwned> Summary<I> {
    /// Parses a state file. An empty file has no resources.
    pub fn from_slice(bytes: &[u8]) -> Result<Self, StateError> {
        if bytes.trim_ascii().is_empty() {
            return Ok(Self::default());
        }

        let state: Self = serde_json::from_slice(bytes)?;
        if state.version == VERSION { Ok(state) } else { Err(StateError::UnsupportedVersion(state.version)) }
    }
}

impl ResourceSummary<InstanceSummary> {
    /// Returns `true` unless this is a data source.
    pub fn is_managed(&self) -> bool {
        self.mode == "managed"
    }

    /// The address of a managed instance.
    pub fn instance_address(&self, instance: &InstanceSummary) -> String {
        let module = self.module.as_deref().map(|module| format!("{module}.")).unwrap_or_default();
        let key = instance.index_key.clone().map(|key| format!("[{}]", Json::from(key))).unwrap_or_default();

        format!("{module}{}.{}{key}", self.type_name, self.name)
    }
}

impl InstanceSummary {
    /// Returns the attribute `id`, if it is a string.
    pub fn id(&self) -> Option<&str> {
        self.attributes.as_ref()?.id.as_deref()
    }

    /// Returns the attribute `path`, if it is a string.
    pub fn path(&self) -> Option<&str> {
        self.attributes.as_ref()?.path.as_deref()
    }

    /// Returns the scalar props.
    pub fn scalars(&self) -> Scalars {
        self.attributes.as_ref().map(|attributes| attributes.scalars.clone()).unwrap_or_default()
    }

    /// Returns `true` if the instance is deposed or tainted.
    pub fn is_superseded(&self) -> bool {
        self.deposed.is_some() || self.status.as_deref() == Some("tainted")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ignores_attributes_of_other_types() {
        let text = br#"{"version": 4, "resources": [{"instances": [
            {"attributes": {"id": "a", "path": ["b"]}}, {"attributes": {"id": 1.5, "path": "c"}}, {"attributes": null}
        ]}]}"#;

        let state: Summary = Summary::from_slice(text).unwrap();

        let attributes = state.resources[0].instances.iter().map(|instance| (instance.id(), instance.path()));
        assert_eq!(Vec::from_iter(attributes), [(Some("a"), None), (None, Some("c")), (None, None)]);
    }

    #[test]
    fn rejects_encrypted_state() {
        let state: Result<Summary, _> = Summary::from_slice(br#"{"serial": 1, "encrypted_data": "AA=="}"#);
        assert!(matches!(state, Err(StateError::UnsupportedVersion(0))));
    }
}
