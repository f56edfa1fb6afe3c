//! Decides whether two resources with one type, ID and set of provider settings refer to the same object.

use std::collections::HashMap;

use serde::{Deserialize, Serialize};

use crate::deployment::digest::Digest;

/// An object as one provider instance describes it.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(crate) struct ObjectSnapshot {
    pub(crate) identity: Option<Digest>,
    /// A hash of all attributes.
    pub(crate) attributes: Digest,
    /// Each attribute in the provider's schema, by Terraform name. Empty unless the object was read.
    pub(crate) by_name: HashMap<String, AttributeSnapshot>,
}

#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct AttributeSnapshot {
    pub(crate) value: Digest,
    /// The program sets the attribute.
    pub(crate) is_configured: bool,
}

impl ObjectSnapshot {
    /// Describes an object by its stored state.
    pub(crate) fn stored(attributes: Digest) -> Self {
        Self { attributes, ..Self::default() }
    }

    /// Returns `true` if two snapshots with the same ID describe the same object. Equal IDs are not enough: for
    /// example, a file's ID is a hash of its content.
    pub(crate) fn is_same_object(&self, other: &Self) -> bool {
        match (self.identity, other.identity) {
            (Some(identity), Some(other)) => identity == other,
            _ => self.attributes == other.attributes || (self.agrees_with(other) && other.agrees_with(self)),
        }
    }

    /// Returns `true` if each attribute has the same value in `other`. An attribute that the other provider version
    /// lacks only counts as a difference if the program sets it.
    fn agrees_with(&self, other: &Self) -> bool {
        !self.by_name.is_empty()
            && self.by_name.iter().all(|(name, attribute)| match other.by_name.get(name) {
                Some(other) => attribute.value == other.value,
                None => !attribute.is_configured,
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(attributes: &[(&str, &str, bool)]) -> ObjectSnapshot {
        let mut snapshot = ObjectSnapshot::stored(Digest::from_parts(attributes.iter().map(|(_, value, _)| value)));
        for &(name, value, is_configured) in attributes {
            let attribute = AttributeSnapshot { value: Digest::from_parts([value]), is_configured };
            snapshot.by_name.insert(name.to_owned(), attribute);
        }
        snapshot
    }

    #[test]
    fn compares_across_provider_versions() {
        let old = read(&[("path", "a", false)]);

        for (new, expected) in [
            (read(&[("path", "a", false), ("added", "default", false)]), true),
            (read(&[("path", "a", false), ("namespace", "other", true)]), false),
            (read(&[("path", "b", false), ("added", "default", false)]), false),
            (ObjectSnapshot::stored(Digest::default()), false),
        ] {
            assert_eq!(old.is_same_object(&new), expected, "{new:?}");
            assert_eq!(new.is_same_object(&old), expected, "{new:?}");
        }
    }
}
