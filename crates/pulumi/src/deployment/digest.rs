//! Hashes that let processes compare values without exchanging them.

use std::fmt;

use prost::Message as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::property_value::{PropertyMap, PropertyValue, wire};

/// The first half of a SHA-256 hash.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
pub(crate) struct Digest([u8; 16]);

impl Digest {
    /// Hashes a sequence of byte strings, including their boundaries.
    pub(crate) fn from_parts<P: AsRef<[u8]>>(parts: impl IntoIterator<Item = P>) -> Self {
        let mut hasher = Sha256::new();
        for part in parts {
            let length = part.as_ref().len() as u64;
            hasher.update(length.to_le_bytes());
            hasher.update(part);
        }

        let hash = hasher.finalize();
        Self(std::array::from_fn(|index| hash[index]))
    }

    /// Hashes properties, ignoring null properties and secret marks.
    pub(crate) fn from_properties<'p>(properties: impl IntoIterator<Item = (&'p String, &'p PropertyValue)>) -> Self {
        let plain: PropertyMap = properties
            .into_iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, value)| (name.clone(), value.without_secrets()))
            .collect();
        Self::from_parts([wire::encode(&plain).encode_to_vec()])
    }

    /// Hashes a value, ignoring secret marks.
    pub(crate) fn from_value(value: &PropertyValue) -> Self {
        Self::from_properties([(&String::new(), value)])
    }
}

/// Recognises a stored resource in a later request, even if an alias renames the resource or its provider instance.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub(crate) struct ResourceKey {
    /// The type and the stored values.
    pub(crate) state: Digest,
    pub(crate) urn: Digest,
    /// The name of the provider instance.
    pub(crate) provider: Digest,
}

impl ResourceKey {
    /// Returns `true` if both keys identify the same resource. Equal state is not enough, because two servers can have
    /// identical objects.
    pub(crate) fn matches(&self, other: &Self) -> bool {
        self.state == other.state && (self.urn == other.urn || self.provider == other.provider)
    }
}

impl AsRef<[u8]> for Digest {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&hex::encode(self.0))
    }
}
