//! Converts JSON Schema to Terraform attributes.
//!
//! ```text
//! JSON Schema ─► flat ─► read ─► Shape ─► attributes   the Terraform schema, with annotations for Pulumi
//!              $ref, allOf,         └───► convert      values between attributes and scripts
//!              null
//! ```

mod attributes;
mod convert;
#[cfg(test)]
mod expansion_tests;
mod flatten;
mod paths;
mod read;
mod reset;
mod sensitive;
mod shape;
#[cfg(test)]
mod tests;

pub(super) use attributes::{AttributeRole, append_sentence, build_attribute, markdown_description, without_computed};
pub(super) use convert::{
    OnMissing, TypeMismatch, convert_field, convert_nested, from_script, object_with_defaults, to_script,
    to_script_object, with_defaults,
};
pub(super) use paths::{ResolvedPath, resolve_path};
pub(super) use read::{read_object, read_value};
pub use sensitive::has_secret_mark;
pub(super) use sensitive::{SECRET_KEYWORDS, WRITE_ONLY_KEYWORDS, copy_marks};
pub(super) use shape::{Property, SchemaMetadata, Shape};

use super::ProviderError;
use super::error::SchemaErrorKind;

/// A location in a package's schemas, for errors.
#[derive(Clone, Debug)]
pub(super) struct SchemaLocation<'f> {
    /// The script, or `denobridge.json`.
    pub file: &'f str,
    /// The description field, followed by property names.
    pub path: String,
}

impl<'f> SchemaLocation<'f> {
    /// Returns the location of a top-level field.
    pub(super) fn new(file: &'f str, field: &str) -> Self {
        Self { file, path: field.to_owned() }
    }

    /// Returns the location of a nested property.
    pub(super) fn property(&self, name: &str) -> Self {
        Self { file: self.file, path: format!("{}.{name}", self.path) }
    }

    /// Returns the location of a collection's elements.
    pub(super) fn elements(&self) -> Self {
        Self { file: self.file, path: format!("{}[]", self.path) }
    }

    /// Returns an error at this location.
    pub(super) fn error(&self, fault: SchemaErrorKind) -> ProviderError {
        ProviderError::Schema { file: self.file.to_owned(), place: self.path.clone(), fault }
    }
}
