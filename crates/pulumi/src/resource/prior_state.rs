//! A resource's state in the format that providers use.

use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::planning::same_value;
use denobridge_core::provider::NO_UPDATE_KEY;

/// The key that the framework adds to the private data of a partly created object.
const UNFINISHED_KEY: &str = ".unfinished";

/// The key that the script provider adds to the private data of a partly created object.
const UNFINISHED_SCRIPT_KEY: &str = "unfinished";

/// A resource state with its private data and identity.
#[derive(Clone, Debug)]
pub(crate) struct PriorState {
    pub(crate) value: Value,
    pub(crate) private: Bytes,
    /// See [`crate::state::StateMetadata::private_is_secret`].
    pub(crate) private_is_secret: bool,
    /// The resource identity, if available.
    pub(crate) identity: Option<Value>,
}

impl PriorState {
    pub(crate) fn new(value: Value, private: Bytes) -> Self {
        Self { value, private, private_is_secret: false, identity: None }
    }

    /// Returns `true` if an update can finish the object after its creation failed.
    pub(crate) fn is_repairable(&self) -> bool {
        !self.has_private_key(NO_UPDATE_KEY)
    }

    /// Returns `true` if a Rust provider created the object only in part.
    pub(crate) fn is_unfinished(&self) -> bool {
        self.has_private_key(UNFINISHED_KEY)
    }

    /// Returns `true` if a script created the object only in part.
    pub(crate) fn is_unfinished_by_script(&self) -> bool {
        self.has_private_key(UNFINISHED_SCRIPT_KEY)
    }

    fn has_private_key(&self, key: &str) -> bool {
        serde_json::from_slice::<serde_json::Value>(&self.private).is_ok_and(|entries| entries.get(key).is_some())
    }

    /// Returns `true` if both have the same attributes and private data, ignoring secret marks.
    pub(crate) fn is_same_state(&self, other: &Self) -> bool {
        same_value(&self.value, &other.value) && self.private == other.private
    }
}
