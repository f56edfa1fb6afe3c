//! Records whether a typed object was created or imported.
//!
//! The state lacks an unreadable prop in both cases, but only a created object is known not to have a value for it.

use denobridge_core::Diagnostic;
use denobridge_framework::PrivateData;

use crate::client::protocol::Origin;

/// The private data key.
const KEY: &str = "origin";

impl Origin {
    pub(crate) fn store(self, private: &mut PrivateData) -> Result<(), Diagnostic> {
        private.set(KEY, &self).map_err(|error| Diagnostic::error("Failed to store private data", error.to_string()))
    }

    /// Returns `true` if denobridge is known to have created the object.
    pub(crate) fn is_create(private: &PrivateData) -> bool {
        Self::load(private) == Some(Self::Create)
    }

    pub(crate) fn load(private: &PrivateData) -> Option<Self> {
        private.get(KEY).ok().flatten()
    }
}
