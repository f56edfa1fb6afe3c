//! Schema errors.

use denobridge_core::cty::{Path, Type};
use thiserror::Error;

/// A schema error with its location.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{component}{}{path}: {fault}", if path.is_root() { "" } else { ", " })]
pub struct SchemaProblem {
    /// The component, such as `resource example_thing`.
    pub component: String,
    /// The attribute or block path, such as `disk.path`. Empty for the schema itself.
    pub path: Path,
    /// The schema error.
    pub fault: SchemaProblemKind,
}

/// An error in a schema, attribute or block.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum SchemaProblemKind {
    /// The version is below zero.
    #[error("the schema version {0} is negative")]
    NegativeVersion(i64),
    /// The name is not a valid identifier.
    #[error("names may contain only lowercase letters, digits and underscores, and must not start with a digit")]
    Name,
    /// Terraform reserves the name.
    #[error("the name is reserved by Terraform")]
    Reserved,
    /// Two attributes or blocks have the same name.
    #[error("duplicate attribute or block name")]
    Duplicate,
    /// An attribute is not required, optional or computed.
    #[error("an attribute must be required, optional or computed")]
    NoFlag,
    /// An attribute is both required and optional.
    #[error("an attribute cannot be both required and optional")]
    RequiredAndOptional,
    /// An attribute is both required and computed.
    #[error("an attribute cannot be both required and computed")]
    RequiredAndComputed,
    /// A required attribute has a default, which could never be used.
    #[error("a required attribute cannot have a default")]
    RequiredDefault,
    /// A read-only attribute has a default.
    #[error("a computed attribute cannot have a default unless it is also optional")]
    ComputedOnlyDefault,
    /// A write-only attribute has a default.
    #[error("a write-only attribute cannot have a default, because defaults are stored in state")]
    WriteOnlyDefault,
    /// The default does not match the attribute's type.
    #[error("invalid default: expected {wanted}, found {found}")]
    DefaultType {
        /// The attribute's type.
        wanted: Type,
        /// The type of the default.
        found: Type,
    },
    /// The default is null or unknown.
    #[error("the default must not be null or contain unknown values")]
    DefaultNotKnown,
    /// A `one_of` value does not match the attribute's type.
    #[error("invalid `one_of` value: expected {wanted}, found {found}")]
    EnumType {
        /// The attribute's type.
        wanted: Type,
        /// The type of the allowed value.
        found: Type,
    },
    /// `use_state_for_unknown` is set on an attribute that is not computed.
    #[error("`use_state_for_unknown` can only be set on computed attributes")]
    KeepsWithoutComputed,
    /// An attribute is both write-only and computed.
    #[error("an attribute cannot be both write-only and computed")]
    WriteOnlyComputed,
    /// A set contains a write-only attribute.
    #[error("sets cannot contain write-only attributes, because set elements are identified by value")]
    WriteOnlyInSet,
    /// A component other than a managed resource has a write-only attribute.
    #[error("only managed resources can have write-only attributes")]
    WriteOnlyKind,
    /// A collection contains a dynamic type.
    #[error("collections cannot contain dynamic types, because Terraform crashes when element types differ")]
    DynamicInCollection,
    /// The nesting exceeds the codecs' depth limit.
    #[error("the schema is nested more than {0} levels deep")]
    TooDeep(usize),
    /// An attribute uses group nesting, which only blocks support.
    #[error("group nesting is only supported for blocks")]
    GroupAttribute,
    /// The minimum block count exceeds the maximum.
    #[error("the minimum block count ({min}) exceeds the maximum ({max})")]
    ItemBounds {
        /// The lower bound.
        min: u64,
        /// The upper bound.
        max: u64,
    },
    /// The nesting mode does not support count limits.
    #[error("group and map blocks cannot have a minimum or maximum count")]
    ItemBoundsNotAllowed,
    /// A single block has invalid count limits.
    #[error("the minimum and maximum count of a single block must both be 0 (optional) or 1 (required)")]
    SingleItemBounds,
    /// A computed block requires configuration.
    #[error(
        "a computed block cannot use group nesting, have a minimum count, or contain non-computed attributes or \
         blocks"
    )]
    ComputedBlock,
    /// An identity attribute has an unsupported type.
    #[error("identity attributes must be strings, numbers, bools or lists of these, found {0}")]
    IdentityType(Type),
    /// An identity attribute does not have exactly one import flag.
    #[error("an identity attribute must be either required or optional for import")]
    IdentityFlag,
    /// The schema declares an attribute that the model lacks.
    #[error("declared in the schema but missing from model {model}")]
    NotInModel {
        /// The Rust type.
        model: &'static str,
    },
    /// The model has a field that the schema does not declare.
    #[error("declared in model {model} but missing from the schema")]
    NotInSchema {
        /// The Rust type.
        model: &'static str,
    },
    /// The schema and the model disagree on an attribute's type.
    #[error("type mismatch: the schema declares {schema}, but model {model} declares {held}")]
    ModelType {
        /// The Rust type.
        model: &'static str,
        /// The type in the schema.
        schema: Type,
        /// The type of the field.
        held: Type,
    },
}
