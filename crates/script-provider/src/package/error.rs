//! Errors in a package's schemas and names.

use std::fmt;

use denobridge_core::hinted::HintLine;
use denobridge_framework::BuildError;
use thiserror::Error;

/// An error building a provider from a package. The message identifies the file to fix.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum ProviderError {
    /// A schema cannot be converted to attributes.
    #[error("{file}: {place}: {fault}")]
    Schema {
        /// The script, or `denobridge.json`.
        file: String,
        /// The property's path in the description, such as `props.zone.name`.
        place: String,
        /// The cause.
        fault: SchemaErrorKind,
    },
    /// A component's name is invalid in Terraform or Pulumi.
    #[error("{file}: invalid {kind} name {name:?}: must start with a letter and contain only letters and digits")]
    Name {
        /// The script's path in the package.
        file: String,
        /// The kind of component.
        kind: &'static str,
        /// The invalid name.
        name: String,
    },
    /// Two components of a kind have the same name.
    #[error(
        "{first} and {second} both define the {kind} {name:?}\n{hint}",
        hint = HintLine("set a different `name` in one of the scripts")
    )]
    SameName {
        /// The script that comes first.
        first: String,
        /// The conflicting script.
        second: String,
        /// The kind of component.
        kind: &'static str,
        /// The Terraform name that both components use.
        name: String,
    },
    /// The package name is invalid.
    #[error(
        "invalid package name {name:?}: must start with a letter and contain only lowercase letters, digits and \
         single hyphens"
    )]
    PackageName {
        /// The invalid name.
        name: String,
    },
    /// The generated provider is invalid. This is a bug in denobridge.
    #[error(transparent)]
    Build(#[from] BuildError),
}

/// The reason why a schema is invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SchemaErrorKind {
    /// A top-level schema does not describe an object.
    NoObject,
    /// The schema is neither an object nor `true`.
    NoSchema,
    /// No value matches the schema.
    Never,
    /// A reference into another document.
    ForeignReference(String),
    /// A reference whose target does not exist.
    UnknownReference(String),
    /// The schema is not valid JSON Schema.
    Invalid(String),
    /// The name cannot be converted to a Terraform attribute name.
    Unnameable,
    /// Another property has the same name in Terraform.
    SameName {
        /// The other property.
        other: String,
        /// The name in Terraform.
        name: String,
    },
    /// A prop and an output have the same name but different types.
    TwoTypes {
        /// The location of the other declaration.
        other: String,
    },
    /// The name is declared in two schemas that must not overlap.
    Twice {
        /// The location of the other declaration.
        other: &'static str,
    },
    /// The default does not match the schema.
    Default(String),
    /// A write-only property is marked `x-replaces`.
    ReplacingSecret,
}

impl fmt::Display for SchemaErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoObject => f.write_str("expected an object schema with `properties`: `type` must be \"object\""),
            Self::NoSchema => f.write_str("invalid schema: expected an object or `true`"),
            Self::Never => f.write_str("the schema does not allow any value"),
            Self::ForeignReference(reference) => {
                let hint = HintLine("use a local reference such as \"#/$defs/…\"");
                write!(f, "external `$ref` {reference:?} is not supported\n{hint}")
            }
            Self::UnknownReference(reference) => write!(f, "`$ref` target {reference:?} not found"),
            Self::Invalid(reason) => write!(f, "invalid schema: {reason}"),
            Self::Unnameable => f.write_str(
                "invalid Terraform attribute name: must contain only ASCII letters, digits and underscores, and \
                 must not start with a digit",
            ),
            Self::SameName { other, name } => {
                let hint = HintLine("rename one of the properties");
                write!(f, "the Terraform name {name:?} conflicts with {other:?}\n{hint}")
            }
            Self::TwoTypes { other } => {
                let hint = HintLine("use the same type for both properties, or rename one");
                write!(f, "the type conflicts with {other}\n{hint}")
            }
            Self::Twice { other } => {
                let hint = HintLine("remove or rename one of the declarations");
                write!(f, "the property is already declared in {other}\n{hint}")
            }
            Self::Default(reason) => write!(f, "invalid default value: {reason}"),
            Self::ReplacingSecret => {
                let hint = HintLine("return `requiresReplacement` from \"modifyPlan\" instead");
                write!(
                    f,
                    "`x-replaces` is not supported on write-only properties because their previous values are not \
                     stored\n{hint}"
                )
            }
        }
    }
}
