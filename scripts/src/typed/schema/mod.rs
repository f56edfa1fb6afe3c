//! From JSON Schema to attributes.
//!
//! ```text
//! JSON Schema ─► flat ─► read ─► Shape ─► attributes   the Terraform schema, with annotations for Pulumi
//!              $ref, allOf,         └───► convert      values between attributes and scripts
//!              null
//! ```

mod attributes;
mod convert;
mod flat;
mod paths;
mod read;
mod shape;
#[cfg(test)]
mod tests;

pub(super) use attributes::{Role, attribute, markdown, only_given};
pub(super) use convert::{
    Mismatch, Missing, convert_part, from_script, member, object_with_defaults, script_object, to_script, with_defaults,
};
pub(super) use paths::{Located, located};
pub(super) use read::{read_object, read_value};
pub(super) use shape::{Facts, Property, Shape};

use super::TypedError;
use super::error::SchemaFault;

/// A location in a package's schemas, for errors.
#[derive(Clone, Debug)]
pub(super) struct Place<'f> {
    /// The script, or `denobridge.json`.
    pub file: &'f str,
    /// The description field, followed by property names.
    pub path: String,
}

impl<'f> Place<'f> {
    /// The location of a top-level field.
    pub fn new(file: &'f str, member: &str) -> Self {
        Self { file, path: member.to_owned() }
    }

    /// The location of a nested property.
    pub fn inside(&self, name: &str) -> Self {
        Self { file: self.file, path: format!("{}.{name}", self.path) }
    }

    /// The location of a collection's elements.
    pub fn elements(&self) -> Self {
        Self { file: self.file, path: format!("{}[]", self.path) }
    }

    /// An error at this location.
    pub fn fault(&self, fault: SchemaFault) -> TypedError {
        TypedError::Schema { file: self.file.to_owned(), place: self.path.clone(), fault }
    }
}
