//! Sensitive values.

use denobridge_core::cty::{Marks, Type, Value};

use super::{Checks, FieldRules, ModelError, ModelValue, Shape, ToValue};

/// A sensitive field. Its attribute is sensitive, and its debug output hides the value.
///
/// Logs and diagnostics are redacted for the values of sensitive attributes, including settings that come from
/// `#[tf(env = "…")]`. Wrapping any other value in a `Secret` does not redact it there.
///
/// ```
/// use denobridge_framework::model::Secret;
///
/// let password = Secret::new("hunter2".to_owned());
/// assert_eq!(format!("{password:?}"), "(sensitive)");
/// assert_eq!(password.expose(), "hunter2");
/// ```
#[derive(Clone, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Secret<T>(T);

impl<T> Secret<T> {
    /// Wraps a value.
    #[must_use]
    pub const fn new(value: T) -> Self {
        Self(value)
    }

    /// Borrows the inner value. The caller is responsible for keeping it secret.
    #[must_use]
    pub const fn expose(&self) -> &T {
        &self.0
    }

    /// Unwraps the inner value.
    #[must_use]
    pub fn into_inner(self) -> T {
        self.0
    }
}

impl<T> std::fmt::Debug for Secret<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(sensitive)")
    }
}

impl<T> From<T> for Secret<T> {
    fn from(value: T) -> Self {
        Self(value)
    }
}

impl<T: ModelValue> ToValue for Secret<T> {
    fn to_value(&self) -> Value {
        self.0.to_value().with_marks(Marks::SENSITIVE)
    }
}

impl<T: ModelValue> ModelValue for Secret<T> {
    type Known = T::Known;

    const HOLDS_NULL: bool = T::HOLDS_NULL;
    const HOLDS_UNKNOWN: bool = T::HOLDS_UNKNOWN;
    const HAS_BLOCKS: bool = T::HAS_BLOCKS;
    const A_MODEL_CANNOT_BE_RECURSIVE: bool = T::A_MODEL_CANNOT_BE_RECURSIVE;
    const MODELS: Option<u8> = T::MODELS;
    const SENSITIVE: bool = true;

    fn shape() -> Shape {
        T::shape()
    }

    fn ty() -> Type {
        T::ty()
    }

    fn rules() -> FieldRules {
        FieldRules { is_sensitive: true, ..T::rules() }
    }

    fn from_value(value: &Value) -> Result<Self, ModelError> {
        T::from_value(value).map(Self)
    }

    fn known(&self) -> Option<&T::Known> {
        self.0.known()
    }

    fn check(value: &Value, checks: &mut Checks) {
        T::check(value, checks);
    }
}
