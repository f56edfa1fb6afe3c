//! Shorthand constructors for schema builders, as in `string("name").required()`.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{IdentityAttribute, IdentitySchema, Nesting};

use super::definition::{
    AttributeDefinition, BlockDefinition, NestedBlockDefinition, SchemaDefinition, TypeDefinition,
};

/// An attribute of any type.
#[must_use]
pub fn attribute(name: impl Into<Arc<str>>, ty: Type) -> AttributeDefinition {
    AttributeDefinition::new(name, TypeDefinition::Plain(ty))
}

macro_rules! attribute_factories {
    ($($(#[$doc:meta])* $function:ident($($argument:ident: $argument_type:ty),*) = $ty:expr;)*) => {
        $(
            $(#[$doc])*
            #[must_use]
            pub fn $function(name: impl Into<Arc<str>>, $($argument: $argument_type),*) -> AttributeDefinition {
                attribute(name, $ty)
            }
        )*
    };
}

/// A number attribute that is an integer in Pulumi SDKs. Terraform has no integer type, so it accepts any number.
#[must_use]
pub fn integer(name: impl Into<Arc<str>>) -> AttributeDefinition {
    let mut definition = number(name);
    definition.annotations.whole_number = true;
    definition
}

attribute_factories! {
    /// A string attribute.
    string() = Type::String;
    /// An exact decimal number attribute.
    number() = Type::Number;
    /// A boolean attribute.
    bool() = Type::Bool;
    /// An attribute that accepts any type.
    dynamic() = Type::Dynamic;
    /// A list attribute.
    list(element: Type) = Type::list(element);
    /// A set attribute.
    set(element: Type) = Type::set(element);
    /// A map attribute.
    map(element: Type) = Type::map(element);
    /// A tuple attribute.
    tuple(elements: impl IntoIterator<Item = Type>) = Type::tuple(elements);
    /// An object attribute. Use [`nested_single`] if its attributes need flags.
    object(parts: impl IntoIterator<Item = (&'static str, Type)>) = Type::object(parts);
}

macro_rules! nested {
    ($($(#[$doc:meta])* $function:ident = $nesting:ident;)*) => {
        $(
            $(#[$doc])*
            #[must_use]
            pub fn $function(
                name: impl Into<Arc<str>>,
                attributes: impl IntoIterator<Item = AttributeDefinition>,
            ) -> AttributeDefinition {
                let attributes = attributes.into_iter().collect();
                AttributeDefinition::new(name, TypeDefinition::Nested(Nesting::$nesting, attributes))
            }
        )*
    };
}

nested! {
    /// A single nested attribute.
    nested_single = Single;
    /// A list nested attribute.
    nested_list = List;
    /// A set nested attribute.
    nested_set = Set;
    /// A map nested attribute.
    nested_map = Map;
}

macro_rules! blocks {
    ($($(#[$doc:meta])* $function:ident = $nesting:ident;)*) => {
        $(
            $(#[$doc])*
            #[must_use]
            pub fn $function(
                name: impl Into<Arc<str>>,
                attributes: impl IntoIterator<Item = AttributeDefinition>,
            ) -> NestedBlockDefinition {
                NestedBlockDefinition::new(name, Nesting::$nesting, BlockDefinition::of(attributes))
            }
        )*
    };
}

blocks! {
    /// A block that appears at most once.
    single_block = Single;
    /// A single block that is empty instead of null when omitted.
    group_block = Group;
    /// A list of blocks.
    list_block = List;
    /// A set of blocks.
    set_block = Set;
    /// A map of blocks, keyed by label.
    map_block = Map;
}

fn schema(attributes: impl IntoIterator<Item = AttributeDefinition>) -> SchemaDefinition {
    SchemaDefinition { version: 0, root: BlockDefinition::of(attributes) }
}

/// The schema of a managed resource.
#[must_use]
pub fn resource(attributes: impl IntoIterator<Item = AttributeDefinition>) -> SchemaDefinition {
    schema(attributes)
}

/// The schema of a data source.
#[must_use]
pub fn data_source(attributes: impl IntoIterator<Item = AttributeDefinition>) -> SchemaDefinition {
    schema(attributes)
}

/// The schema of a provider's own configuration.
#[must_use]
pub fn provider(attributes: impl IntoIterator<Item = AttributeDefinition>) -> SchemaDefinition {
    schema(attributes)
}

/// An identity schema. Required attributes are required for import, and the others are optional.
#[must_use]
pub fn identity(attributes: impl IntoIterator<Item = AttributeDefinition>) -> IdentitySchema {
    let attributes = attributes
        .into_iter()
        .map(AttributeDefinition::build)
        .map(|attribute| IdentityAttribute {
            ty: attribute.implied_type(),
            name: attribute.name,
            required_for_import: attribute.required,
            optional_for_import: !attribute.required,
            description: attribute.description.text,
        })
        .collect();
    IdentitySchema { version: 0, attributes }
}
