//! The schema representation of a Rust type.

use denobridge_core::cty::Type;
use denobridge_core::schema::Nesting;

use crate::schema::{AttributeDefinition, BlockDefinition, TypeDefinition};

/// The schema representation of a Rust type.
#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// A type without nested attributes.
    Plain(Type),
    /// One model, or a collection of models.
    Models(Nesting, Box<BlockDefinition>),
}

impl Shape {
    /// Returns the Terraform type.
    #[must_use]
    pub fn ty(&self) -> Type {
        match self {
            Self::Plain(ty) => ty.clone(),
            Self::Models(nesting, content) => nesting.wrap((**content).clone().build().implied_type()),
        }
    }

    /// Wraps the shape in a collection.
    #[must_use]
    pub fn collected(self, nesting: Nesting) -> Self {
        match self {
            Self::Models(Nesting::Single, content) => Self::Models(nesting, content),
            // Nested collections have no nesting mode, so their models become plain objects.
            inner => Self::Plain(nesting.wrap(inner.ty())),
        }
    }

    /// Changes the collection kind.
    #[must_use]
    pub fn nested_as(self, nesting: Nesting) -> Self {
        match self {
            Self::Models(_, content) => Self::Models(nesting, content),
            Self::Plain(ty) => Self::Plain(match ty.element() {
                Some(element) => nesting.wrap(element.clone()),
                None => ty,
            }),
        }
    }

    /// Converts the shape to a plain type, dropping attribute flags.
    #[must_use]
    pub fn plain(self) -> Self {
        Self::Plain(self.ty())
    }

    /// Converts the shape to an attribute type.
    #[must_use]
    pub fn into_attribute_type(self) -> TypeDefinition {
        match self {
            Self::Plain(ty) => TypeDefinition::Plain(ty),
            Self::Models(nesting, content) => {
                let attributes: Vec<AttributeDefinition> = content.attributes;
                TypeDefinition::Nested(nesting, attributes)
            }
        }
    }
}
