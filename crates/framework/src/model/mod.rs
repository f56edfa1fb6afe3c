//! Maps Rust types to Terraform values. One struct defines a component's schema and converts its values.
//!
//! ```
//! use denobridge_framework::model::{Model, ModelValue, Secret, Tf, ToValue};
//!
//! /// A server.
//! #[derive(Model)]
//! struct Server {
//!     /// The server's ID.
//!     #[tf(computed, use_state_for_unknown)]
//!     id: Tf<String>,
//!     /// The server's name.
//!     #[tf(required, requires_replace, validate = short)]
//!     name: String,
//!     #[tf(default = 1)]
//!     replicas: i64,
//!     #[tf(write_only)]
//!     password: Option<Secret<String>>,
//!     #[tf(blocks = "list", max = 5)]
//!     disk: Vec<Disk>,
//! }
//!
//! #[derive(Model)]
//! struct Disk {
//!     #[tf(required)]
//!     path: String,
//! }
//!
//! fn short(name: &str) -> Result<(), String> {
//!     if name.len() <= 20 { Ok(()) } else { Err("must have no more than 20 characters".to_owned()) }
//! }
//!
//! let schema = Server::schema(0);
//! # use denobridge_framework::schema::{SchemaKind, check};
//! # assert_eq!(check("server", SchemaKind::Resource, &schema), []);
//! assert!(schema.block.attribute("replicas").unwrap().computed);
//! assert!(schema.block.attribute("password").unwrap().sensitive);
//!
//! let server = Server { id: Tf::unknown(), name: "web".into(), replicas: 1, password: None, disk: vec![] };
//! let again = Server::from_value(&server.to_value()).unwrap();
//! assert_eq!((again.name.as_str(), again.replicas), ("web", 1));
//! ```
//!
//! Doc comments become descriptions in the schema.
//!
//! The derive checks at compile time that optional fields can be null and computed fields can be unknown. If a
//! conversion fails at run time, the [`ModelError`] contains the attribute path.
//!
#![doc = include_str!("reference.md")]

mod checks;
mod collections;
mod error;
mod field_checks;
mod flatten;
mod primitives;
mod rules;
mod secret;
mod shape;
mod strings;
#[doc(hidden)]
pub mod support;
mod tf;
mod timeouts;

use denobridge_core::Diagnostics;
use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::Schema;

pub use checks::Checks;
pub use denobridge_framework_macros::Model;
pub use error::{ModelError, ModelProblem};
#[doc(hidden)]
pub use rules::FieldRules;
pub(crate) use rules::{EnvFallback, FieldKind, ReplacePolicy};
pub use secret::Secret;
pub use shape::Shape;
pub(crate) use strings::parse_duration;
pub use strings::{CaseInsensitive, DurationString, JsonString};
pub use tf::Tf;
pub use timeouts::{ReadTimeouts, Timeouts};

use crate::schema::{BlockDefinition, SchemaDefinition};

/// A type that converts to a Terraform value.
pub trait ToValue {
    /// Converts `self` to a value.
    fn to_value(&self) -> Value;
}

/// A type that can be a field of a [`Model`].
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no Terraform type, so it cannot be a field of a model",
    note = "supported types are String, bool, Number, i8 to i64, u8 to u64, f64, Vec, sets, maps with String keys, \
         tuples, Option, Tf, Secret, Value and types with #[derive(Model)]"
)]
pub trait ModelValue: ToValue + Sized {
    /// The type of a known, non-null value. Validators receive this type.
    type Known;

    /// Whether the type can represent null.
    const HOLDS_NULL: bool = false;
    /// Whether the type can represent unknown values.
    const HOLDS_UNKNOWN: bool = false;
    /// Whether the type contains nested blocks, and therefore must be a block itself.
    const HAS_BLOCKS: bool = false;
    /// The number of collections around the inner model, or `None` if the type contains no model.
    const MODELS: Option<u8> = None;
    /// Whether values are sensitive.
    const SENSITIVE: bool = false;
    /// Depends on the same constant of each contained type. Terraform has no recursive types, and the compiler reports
    /// one as a cycle with this name.
    #[doc(hidden)]
    const A_MODEL_CANNOT_BE_RECURSIVE: bool = true;

    /// Returns the type's schema representation.
    fn shape() -> Shape;

    /// Returns the Terraform type.
    fn ty() -> Type {
        Self::shape().ty()
    }

    /// Returns the rules for this type that a schema cannot express, such as semantic equality.
    #[doc(hidden)]
    #[must_use]
    fn rules() -> FieldRules {
        FieldRules::default()
    }

    /// Converts a value to this type.
    ///
    /// # Errors
    /// Fails on a type mismatch, or on a null or unknown value that this type cannot represent.
    fn from_value(value: &Value) -> Result<Self, ModelError>;

    /// Returns the value if it is known and not null.
    fn known(&self) -> Option<&Self::Known>;

    /// Runs the validators of nested models, skipping unknown values.
    fn check(value: &Value, checks: &mut Checks) {
        let _ = (value, checks);
    }
}

/// An enum whose variants are strings. `#[derive(Model)]` implements it.
pub trait StringEnum: Sized {
    /// The string of each variant.
    const VALUES: &'static [&'static str];

    /// Returns this variant's string.
    fn as_str(&self) -> &'static str;

    /// Returns the variant for a string, such as one from an API response.
    ///
    /// # Errors
    /// Fails if no variant has this string.
    fn parse(text: &str) -> Result<Self, ModelError>;
}

/// A struct that represents a component or a nested object. Implement it with `#[derive(Model)]`.
#[diagnostic::on_unimplemented(message = "`{Self}` is not a model", note = "use a struct with #[derive(Model)]")]
pub trait Model: ModelValue + Send + Sync + 'static {
    /// The Rust type name, for diagnostics.
    const NAME: &'static str;

    /// Returns the model's attributes and blocks.
    fn definition() -> BlockDefinition;

    /// Builds a schema with the given state version.
    #[must_use]
    fn schema(version: i64) -> Schema {
        SchemaDefinition { version, root: Self::definition() }.build()
    }

    /// Runs all field validators on a configuration, including those of nested models. Unknown values are skipped.
    #[must_use]
    fn check_all(config: &Value) -> Diagnostics {
        let mut checks = Checks::default();
        Self::check(config, &mut checks);
        checks.into_diagnostics()
    }
}

#[cfg(test)]
mod tests;
