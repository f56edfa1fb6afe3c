//! Object types that Terraform cannot express, such as a list of objects with a dynamic field.
//!
//! Terraform's schema has a dynamic attribute in their place, and the provider receives a dynamic value with the script's
//! field names. Pulumi has no such restriction, so SDKs declare the types.

use std::collections::BTreeMap;
use std::sync::Arc;

use denobridge_core::schema::{Attribute, Nesting};

use super::Shape;

/// The objects in the attributes of one parent, by the attribute's script name.
pub type DeclaredObjects = BTreeMap<Arc<str>, DeclaredObject>;

/// The object in an attribute. If the attribute is not dynamic, the schema has its attributes and collections.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct DeclaredObject {
    /// The lists and maps that enclose the object, outermost first.
    pub collections: Vec<Nesting>,
    /// The object's attributes.
    pub attributes: Vec<Attribute>,
    /// The objects in those attributes.
    pub nested: DeclaredObjects,
    /// Whether the object also accepts undeclared fields.
    pub is_open: bool,
}

/// The type that SDKs declare for a dynamic field.
#[derive(Clone, Debug, PartialEq)]
pub struct DeclaredType {
    /// The structure of the value.
    pub shape: Shape,
    /// The attributes of the innermost object, which hold its documentation.
    pub(crate) attributes: Vec<Attribute>,
}
