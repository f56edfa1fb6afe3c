//! The serialized package schema.

use std::fmt;
use std::sync::Arc;

use serde::Serialize;
use serde_json::Value;

use crate::error::SchemaError;

/// A package schema as compact JSON, with fields in the order of Pulumi's specification.
///
/// GetSchema returns this string directly. For a large provider, a parsed tree would hold many times the memory for the
/// life of the process.
#[derive(Clone, PartialEq, Eq)]
pub struct PackageSchema(Arc<str>);

impl PackageSchema {
    /// Serializes the schema of the named package.
    pub(crate) fn of(package: &str, specification: &impl Serialize) -> Result<Self, SchemaError> {
        let text = serde_json::to_string(specification);
        let text =
            text.map_err(|error| SchemaError::Json { package: package.to_owned(), message: error.to_string() })?;
        Ok(Self(text.into()))
    }

    /// The JSON that GetSchema returns.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.0
    }

    /// Parses the JSON. The result is not cached.
    #[must_use]
    pub fn to_value(&self) -> Value {
        // Parsing cannot fail: serde_json wrote the text, and no package nests types 100 levels deep.
        serde_json::from_str(&self.0).unwrap_or_default()
    }
}

impl fmt::Debug for PackageSchema {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}
