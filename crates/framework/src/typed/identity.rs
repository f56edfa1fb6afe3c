//! Typed resource identities.

use denobridge_core::cty::Value;
use denobridge_core::schema::IdentitySchema;

use crate::model::{Model, ModelError, ToValue};
use crate::schema;

/// A resource identity: a [`Model`] without blocks, or `()` for none. Its `required` attributes are required for
/// import, and the others are optional.
pub trait Identity: Sized + Send + Sync + 'static {
    /// Returns the identity schema with the given version, or `None` for `()`.
    fn identity_schema(version: i64) -> Option<IdentitySchema>;

    /// Converts a value to an identity.
    ///
    /// # Errors
    /// Fails if the value cannot be converted to the model.
    fn from_identity(value: &Value) -> Result<Self, ModelError>;

    /// Converts `self` to a value.
    fn to_identity(&self) -> Value;
}

impl Identity for () {
    fn identity_schema(_: i64) -> Option<IdentitySchema> {
        None
    }

    fn from_identity(_: &Value) -> Result<Self, ModelError> {
        Ok(())
    }

    fn to_identity(&self) -> Value {
        Value::null(denobridge_core::cty::Type::Dynamic)
    }
}

impl<M: Model> Identity for M {
    fn identity_schema(version: i64) -> Option<IdentitySchema> {
        Some(IdentitySchema { version, ..schema::identity(M::definition().attributes) })
    }

    fn from_identity(value: &Value) -> Result<Self, ModelError> {
        M::from_value(value)
    }

    fn to_identity(&self) -> Value {
        ToValue::to_value(self)
    }
}
