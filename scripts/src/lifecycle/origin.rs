//! Records whether an object was created or imported, for a script that requests it.
//!
//! The state lacks an unreadable prop in both cases, but only a created object is known not to have a value for it.

use denobridge_core::Diagnostic;
use denobridge_framework::PrivateData;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

/// The name in private data and in requests.
const KEY: &str = "origin";

/// How an object entered the state.
#[derive(Clone, Copy, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Origin {
    Create,
    Import,
}

impl Origin {
    pub(crate) fn store(self, private: &mut PrivateData) -> Result<(), Diagnostic> {
        private.set(KEY, &self).map_err(|error| Diagnostic::error("Failed to store private data", error.to_string()))
    }

    /// Adds the recorded origin, if there is one, to the params of a request.
    pub(crate) fn add_to(params: &mut Json, private: &PrivateData) {
        if let Ok(Some(origin)) = private.get::<Self>(KEY) {
            params[KEY] = json!(origin);
        }
    }
}
