//! The facts about a provider's settings that requests for its resources need.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::digest::Digest;
use crate::property_value::PropertyMap;
use crate::state;

/// The field of `__meta` that holds a [`ProviderRecord`].
const RECORD_FIELD: &str = "provider";

/// The provider under which a resource was last written.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct ProviderRecord {
    /// The ID of the provider resource.
    pub(crate) id: String,
    /// The hash of each replacing value that is neither secret nor unknown.
    pub(crate) settings: BTreeMap<String, Digest>,
}

impl ProviderRecord {
    /// Adds this provider to a resource's outputs, if it has replacing settings.
    pub(crate) fn add_to(&self, outputs: &mut PropertyMap) -> Result<(), state::StateError> {
        if self.settings.is_empty() {
            return Ok(());
        }

        state::set_meta_field(outputs, RECORD_FIELD, serde_json::json!(self))
    }

    /// Returns `true` if the stored object belongs to a provider that this one has replaced.
    pub(crate) fn replaces_provider_of(&self, outputs: &PropertyMap) -> bool {
        if self.settings.is_empty() {
            return false;
        }

        let meta = state::parse_metadata(outputs, state::META).ok().flatten();
        let stored = meta.and_then(|mut meta| Self::deserialize(meta.remove(RECORD_FIELD)?).ok());
        stored.is_some_and(|stored| stored.is_replaced_by(self))
    }

    /// Returns `true` if `other` is another provider, in which a replacing value differs.
    fn is_replaced_by(&self, other: &Self) -> bool {
        let is_changed = |(path, digest)| other.settings.get(path).is_some_and(|other| other != digest);
        self.id != other.id && self.settings.iter().any(is_changed)
    }
}

/// A string that was nested in a provider setting, such as a default tag.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(crate) struct SettingEntry {
    pub(crate) setting: String,
    pub(crate) key: String,
    pub(crate) value: String,
}
