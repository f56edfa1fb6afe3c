//! Decides which parts of a value integrations and reports see.
//!
//! [`project()`] removes marked, sensitive, write-only and unknown values, and lists their paths. A provider can repeat a
//! secret elsewhere, so [`KnownSecrets`] collects the secrets and redacts their copies with [`denobridge_core::mask`]. Redaction
//! can miss secrets that are not marked sensitive; only [`ValueMode::None`] excludes those from states.
//!
//! # Parts of secrets
//!
//! A marked collection or document also holds ordinary values, such as `0.0.0.0/0` beside a sensitive address. Such a part
//! hides attribute values only in its own resource, so that policies can check the others. Free text and reports are
//! searched for every part.
//!
//! # Paths
//!
//! Paths use HCL syntax: `rules[0].ports["http"]`. Map keys, and attribute names that are not identifiers, are quoted in
//! brackets. List and set elements use their index in the event; an omitted set element is `[]`. The root is the empty
//! string.

mod allowlist;
mod arguments;
mod diagnostics;
mod drift;
mod inputs;
mod known_secrets;
mod lookup;
mod paths;
mod project;
mod projection;
mod public_keys;
mod replayed;
mod report;
mod secrets;
mod state_secrets;
mod store;
#[cfg(test)]
mod tests;
mod whole_secrets;

use self::secrets::SecrecyLevel;
use crate::configuration::{DynamicMode, Integration, ValueMode};

pub(crate) use arguments::ConfiguredNames;
pub use diagnostics::diagnostics;
pub use drift::drift;
pub(crate) use inputs::UnmarkedInputs;
pub use known_secrets::{KnownSecrets, SHORTEST};
pub(crate) use paths::{path_text, scrubbed_path};
pub use project::{id, identity, project};
pub(crate) use replayed::restrict_event;
pub(crate) use report::for_report;
pub(crate) use state_secrets::StateMarks;
pub(crate) use store::SecretEntry;
pub use store::{MAXIMUM_BYTES, MAXIMUM_SECRETS};

/// An integration's visibility settings. Equal views produce identical events.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct View<'a> {
    /// Which values are visible.
    pub values: ValueMode,
    /// An allowlist of dotted paths without indices. Map keys are optional: `listeners.http.port` selects one port and
    /// `listeners.port` selects all.
    pub attributes: Option<&'a [String]>,
    /// How dynamically typed values are handled.
    pub dynamic: DynamicMode,
}

impl View<'_> {
    /// Returns `true` if the view shows a resource's ID and identity, which are subject to the same limits as values.
    pub(crate) fn shows_id(&self) -> bool {
        self.values != ValueMode::None && self.attributes.is_none_or(|names| names.iter().any(|name| name == "id"))
    }

    /// Returns the least restricted secrets that the view hides.
    fn min_hidden_level(&self) -> SecrecyLevel {
        if self.values == ValueMode::Full { SecrecyLevel::Nobody } else { SecrecyLevel::Full }
    }
}

impl<'a> From<&'a Integration> for View<'a> {
    fn from(integration: &'a Integration) -> Self {
        Self { values: integration.values, attributes: integration.attributes.as_deref(), dynamic: integration.dynamic }
    }
}
