//! A compact summary of a state, used to recognize a resource that has no address.

use std::hash::{BuildHasher as _, Hash};

use rustc_hash::FxBuildHasher;
use serde_json::Value as Json;

/// Hashes of the path and value of each known attribute, sorted by path.
#[derive(Debug, Default)]
pub(super) struct Fingerprint {
    attributes: Vec<AttributeHash>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct AttributeHash {
    path: u64,
    value: u64,
}

/// The hash of the empty path.
const ROOT_PATH: u64 = 0;

impl Fingerprint {
    pub(super) fn from_state(state: &Json) -> Self {
        let mut fingerprint = Self::default();
        fingerprint.add(ROOT_PATH, state);
        fingerprint.attributes.sort_unstable();
        fingerprint
    }

    /// Returns `true` if every attribute that is known in both states has the same value.
    pub(super) fn is_compatible_with(&self, other: &Self) -> bool {
        self.attributes
            .iter()
            .all(|attribute| other.value_at(attribute.path).is_none_or(|value| value == attribute.value))
    }

    fn value_at(&self, path: u64) -> Option<u64> {
        let index = self.attributes.binary_search_by_key(&path, |attribute| attribute.path).ok()?;
        Some(self.attributes[index].value)
    }

    fn add(&mut self, path: u64, value: &Json) {
        match value {
            Json::Object(fields) => {
                for (name, field) in fields {
                    self.add(hash((path, name)), field);
                }
            }
            // Skip arrays, because the elements of a set change position when unknown values become known.
            Json::Null | Json::Array(_) => {}
            _ => self.attributes.push(AttributeHash { path, value: hash(value) }),
        }
    }
}

fn hash(value: impl Hash) -> u64 {
    FxBuildHasher.hash_one(value)
}
