//! Recognizes the fields that hold credentials.

use super::{Field, Kind, Schema};
use crate::document::entries;
use crate::names::is_credential;

const SECRECY_KEYWORDS: [&str; 3] = ["x-sensitive", "x-secret", "x-ms-secret"];
const SECRECY_PHRASES: [&str; 5] = ["as sensitive", "is sensitive", "kept secret", "it secret", "confidential"];

impl Schema<'_> {
    /// Whether the document marks the value or its elements as secret, as opposed to only suggesting it.
    pub(crate) fn is_marked_secret(&self) -> bool {
        let is_marked = self.text("format") == "password" || SECRECY_KEYWORDS.iter().any(|keyword| self.is(keyword));
        is_marked || self.element().is_some_and(Self::is_marked_secret)
    }
}

impl Field<'_> {
    /// Whether the value is likely to be a credential, or is untyped and may contain one.
    pub(crate) fn is_sensitive(&self) -> bool {
        let schema = self.schema.element().unwrap_or(&self.schema);
        let mut inner_names = schema.sources.iter().flat_map(|source| entries(&source["properties"]));

        match schema.kind {
            _ if self.schema.is_secret => true,
            Kind::Any | Kind::Truncated if inner_names.any(|(name, _)| is_credential(name)) => true,
            Kind::Boolean | Kind::Integer | Kind::Number | Kind::Enum(_) => false,
            Kind::String if SECRECY_PHRASES.iter().any(|phrase| self.schema.text("description").contains(phrase)) => {
                true
            }
            _ => is_credential(self.name) || schema.text("format") == "password" || schema.is("x-sensitive"),
        }
    }
}
