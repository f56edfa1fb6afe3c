//! Converts between Pulumi and Terraform values using the package's name tables.
//!
//! [`inputs`] converts to Terraform, [`outputs`] converts to Pulumi, and `align` restores lost details.
//!
//! | Pulumi | Terraform |
//! |---|---|
//! | property names | attribute and block names; keys in maps and untyped dynamic values are unchanged |
//! | null or absent | null; an empty collection or object for nested blocks |
//! | unknown | unknown |
//! | secret | the mark [`Marks::SECRET`](denobridge_core::cty::Marks::SECRET), at any depth |
//! | number (a double) | its shortest decimal representation: 0.1 is exactly one tenth |
//! | array, object in a dynamic value | tuple, object |
//! | string or file asset | its content as a string |
//! | archive, remote asset, component, non-UTF-8 string | an error that names the property |
//! | resource reference | its ID |

pub(crate) mod align;
pub(crate) mod declared;
pub mod inputs;
pub mod outputs;

#[cfg(test)]
pub(crate) mod tests;

pub use denobridge_core::suggest::similar;
use denobridge_sdk_gen::PropertyPath;
use thiserror::Error;

use crate::property_value::ErrorPath;

/// An error converting a property value to its schema type.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("{problem}")]
pub struct TranslateError {
    path: ErrorPath,
    /// The cause. It never includes a value.
    pub problem: TranslateErrorKind,
}

/// The cause of a [`TranslateError`].
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum TranslateErrorKind {
    /// The value has the wrong type.
    #[error("expected {expected}, found {found}")]
    Kind {
        /// The expected type.
        expected: &'static str,
        /// The actual type.
        found: &'static str,
    },
    /// A string is not a number.
    #[error("expected a number, found a non-numeric string")]
    NotANumber,
    /// The number is NaN or infinite.
    #[error("expected a finite number")]
    NotFinite,
    /// A tuple has the wrong length.
    #[error("expected an array of {expected} elements, found {found}")]
    Length {
        /// The expected length.
        expected: usize,
        /// The actual length.
        found: usize,
    },
    /// There is no such property.
    #[error("unknown property{}", format_suggestion(.name, .known))]
    UnknownProperty {
        /// The name of the unknown property.
        name: String,
        /// The valid Pulumi property names.
        known: Vec<String>,
    },
    /// The property is read-only.
    #[error("cannot set a read-only property")]
    ReadOnly,
    /// Elements of a collection have no common type.
    #[error("all elements must have the same type")]
    MixedElements,
    /// A configuration string is not a valid encoding of its type.
    #[error("{0}")]
    Setting(&'static str),
    /// Providers do not support this kind of value.
    #[error("{0} cannot be passed to the provider{1}")]
    Unsupported(&'static str, &'static str),
}

fn format_suggestion(name: &str, known: &[String]) -> String {
    if known.is_empty() {
        return String::new();
    }

    let valid_names = known.join(", ");
    match similar(name, known.iter().map(String::as_str)) {
        Some(similar) => format!("; did you mean `{similar}`? Valid properties: {valid_names}"),
        None => format!("; valid properties: {valid_names}"),
    }
}

impl TranslateError {
    fn new(problem: TranslateErrorKind) -> Self {
        Self { path: ErrorPath::default(), problem }
    }

    /// Creates an error for a top-level property.
    pub(crate) fn at_property(name: &str, problem: TranslateErrorKind) -> Self {
        Self::new(problem).prepend_key(name)
    }

    pub(crate) fn prepend_key(self, name: &str) -> Self {
        Self { path: self.path.prepend_key(name), ..self }
    }

    fn prepend_index(self, index: usize) -> Self {
        Self { path: self.path.prepend_index(index), ..self }
    }

    /// Returns the path of the invalid value.
    #[must_use]
    pub fn path(&self) -> PropertyPath {
        self.path.to_path()
    }
}
