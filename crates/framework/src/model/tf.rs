//! The three states of a Terraform value.

use denobridge_core::cty::{Refinement, Value, ValueKind};

use super::{Checks, FieldRules, ModelError, ModelProblem, ModelValue, Shape, ToValue};

/// A value that may be null or unknown.
///
/// A collection or model with an unknown part is unknown as a whole, unless that part has its own `Tf`, as in
/// `Tf<Vec<Tf<String>>>`.
///
/// ```
/// use denobridge_framework::model::Tf;
///
/// let name: Tf<String> = "web".to_owned().into();
/// assert_eq!(name.known().map(String::as_str), Some("web"));
/// assert!(Tf::<String>::unknown().is_unknown());
/// assert_eq!(Tf::<i64>::default(), Tf::Null);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Tf<T> {
    /// Not set.
    #[default]
    Null,
    /// Unknown until apply, with optional refinements.
    Unknown(Refinement),
    /// A known, non-null value.
    Known(T),
}

impl<T> Tf<T> {
    /// Creates an unknown value without refinements.
    #[must_use]
    pub fn unknown() -> Self {
        Self::Unknown(Refinement::default())
    }

    /// Returns the value if it is known and not null.
    #[must_use]
    pub fn known(&self) -> Option<&T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Null | Self::Unknown(_) => None,
        }
    }

    /// Unwraps the value if it is known and not null.
    #[must_use]
    pub fn into_known(self) -> Option<T> {
        match self {
            Self::Known(value) => Some(value),
            Self::Null | Self::Unknown(_) => None,
        }
    }

    /// Returns a value that the operation requires.
    ///
    /// # Errors
    /// Fails if the value is null or unknown. The error has the source location of this call.
    #[track_caller]
    pub fn require(&self) -> Result<&T, ModelError> {
        let location = std::panic::Location::caller();
        self.known().ok_or_else(|| {
            let problem = if self.is_null() { ModelProblem::Null } else { ModelProblem::Unknown };
            let reason = format!("{problem}, but the provider requires it at {location}");
            ModelError::new(problem).with_reason(reason)
        })
    }

    /// Returns whether the value is null.
    #[must_use]
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Returns whether the value is unknown.
    #[must_use]
    pub fn is_unknown(&self) -> bool {
        matches!(self, Self::Unknown(_))
    }

    /// Maps a known value. An unknown value loses all refinements except `not_null`.
    #[must_use]
    pub fn map<U>(self, change: impl FnOnce(T) -> U) -> Tf<U> {
        match self {
            Self::Null => Tf::Null,
            Self::Unknown(refinement) => {
                Tf::Unknown(Refinement { not_null: refinement.not_null, ..Refinement::default() })
            }
            Self::Known(value) => Tf::Known(change(value)),
        }
    }
}

impl<T> From<T> for Tf<T> {
    fn from(value: T) -> Self {
        Self::Known(value)
    }
}

impl<T> From<Option<T>> for Tf<T> {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Self::Known)
    }
}

impl From<&str> for Tf<String> {
    fn from(text: &str) -> Self {
        Self::Known(text.to_owned())
    }
}

impl<T: ModelValue> ToValue for Tf<T> {
    fn to_value(&self) -> Value {
        match self {
            Self::Null => Value::null(T::ty()),
            Self::Unknown(refinement) => Value::unknown_refined(T::ty(), refinement.clone()),
            Self::Known(value) => value.to_value(),
        }
    }
}

impl<T: ModelValue> ModelValue for Tf<T> {
    type Known = T::Known;

    const HOLDS_NULL: bool = true;
    const HOLDS_UNKNOWN: bool = true;
    const HAS_BLOCKS: bool = T::HAS_BLOCKS;
    const A_MODEL_CANNOT_BE_RECURSIVE: bool = T::A_MODEL_CANNOT_BE_RECURSIVE;
    const MODELS: Option<u8> = T::MODELS;
    const SENSITIVE: bool = T::SENSITIVE;

    fn shape() -> Shape {
        T::shape()
    }

    fn ty() -> denobridge_core::cty::Type {
        T::ty()
    }

    fn rules() -> FieldRules {
        T::rules()
    }

    fn from_value(value: &Value) -> Result<Self, ModelError> {
        match value.kind() {
            ValueKind::Null(_) => Ok(Self::Null),
            ValueKind::Unknown(_, None) => Ok(Self::unknown()),
            ValueKind::Unknown(_, Some(refinement)) => Ok(Self::Unknown((**refinement).clone())),
            _ => match T::from_value(value) {
                Ok(value) => Ok(Self::Known(value)),
                // `T` cannot represent a nested unknown value, so the whole value becomes unknown.
                Err(error) if *error.problem() == ModelProblem::Unknown => {
                    Ok(Self::Unknown(Refinement { not_null: true, ..Refinement::default() }))
                }
                Err(error) => Err(error),
            },
        }
    }

    fn known(&self) -> Option<&T::Known> {
        Self::known(self)?.known()
    }

    fn check(value: &Value, checks: &mut Checks) {
        T::check(value, checks);
    }
}

impl<T: ModelValue> ToValue for Option<T> {
    fn to_value(&self) -> Value {
        match self {
            Some(value) => value.to_value(),
            None => Value::null(T::ty()),
        }
    }
}

impl<T: ModelValue> ModelValue for Option<T> {
    type Known = T::Known;

    const HOLDS_NULL: bool = true;
    const HOLDS_UNKNOWN: bool = T::HOLDS_UNKNOWN;
    const HAS_BLOCKS: bool = T::HAS_BLOCKS;
    const A_MODEL_CANNOT_BE_RECURSIVE: bool = T::A_MODEL_CANNOT_BE_RECURSIVE;
    const MODELS: Option<u8> = T::MODELS;
    const SENSITIVE: bool = T::SENSITIVE;

    fn shape() -> Shape {
        T::shape()
    }

    fn ty() -> denobridge_core::cty::Type {
        T::ty()
    }

    fn rules() -> FieldRules {
        T::rules()
    }

    fn from_value(value: &Value) -> Result<Self, ModelError> {
        if value.is_null() { Ok(None) } else { T::from_value(value).map(Some) }
    }

    fn known(&self) -> Option<&T::Known> {
        self.as_ref()?.known()
    }

    fn check(value: &Value, checks: &mut Checks) {
        T::check(value, checks);
    }
}
