//! Decides which parts of a value integrations and reports see.
//!
//! [`project`] removes marked, sensitive, write-only and unknown values, and lists their paths. A provider can repeat a
//! secret elsewhere, so [`Known`] collects the secrets and redacts their copies with [`denobridge_core::mask`]. A secret
//! that nothing declares is not recognised; only [`Values::None`] keeps it out of states.
//!
//! # Paths
//!
//! Paths are written as users write them: `rules[0].ports["http"]`. An attribute follows a dot, or stands in brackets and quotes
//! if it is no plain word; the key of a map always does. An element of a list, and one of a set as it is sent, is a position in
//! brackets; an element of a set that is not sent is `[]`. The whole value is the empty text.

mod allowed;
mod drift;
mod known;
mod lookup;
mod names;
mod parts;
mod paths;
mod project;
mod secrets;
mod store;
mod stored;
#[cfg(test)]
mod tests;
mod texts;

use crate::configuration::{Dynamic, Integration, Values};

pub use drift::drift;
pub use known::{Known, SHORTEST};
pub use paths::{path_text, scrubbed_path};
pub use project::{id, identity, project};
pub(crate) use store::Secret;
pub use store::{MAXIMUM_BYTES, MAXIMUM_SECRETS};
pub(crate) use stored::ShortSecrets;
pub use texts::diagnostics;

/// How much an integration sees. Two integrations with equal views see the same of a value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct View<'a> {
    /// How much of values.
    pub values: Values,
    /// The only attributes whose values it sees: dotted paths without positions. A key of a map may be named or left out, so
    /// that `listeners.http.port` is one of the ports and `listeners.port` all of them.
    pub attributes: Option<&'a [String]>,
    /// What of values whose type their schema leaves open.
    pub dynamic: Dynamic,
}

impl View<'_> {
    /// Whether a resource's id and identity are visible. Both are values.
    pub(crate) fn shows_id(&self) -> bool {
        self.values != Values::None && self.attributes.is_none_or(|names| names.iter().any(|name| name == "id"))
    }
}

impl<'a> From<&'a Integration> for View<'a> {
    fn from(integration: &'a Integration) -> Self {
        Self { values: integration.values, attributes: integration.attributes.as_deref(), dynamic: integration.dynamic }
    }
}
