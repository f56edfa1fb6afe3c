//! Helpers for macro-generated code. Do not call them directly.

use std::fmt::Display;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Description, DescriptionKind, FunctionParameter};

use super::function::FunctionFailure;
use crate::model::{ModelValue, ToValue};

pub use denobridge_core::cty::Value;
pub use denobridge_core::schema::FunctionSignature;

/// Declares a parameter of type `T`. It allows null and unknown values if `T` can represent them.
#[must_use]
pub fn parameter<T: ModelValue>(name: &str, description: &str) -> FunctionParameter {
    FunctionParameter {
        name: name.into(),
        ty: T::ty(),
        allow_null: T::HOLDS_NULL,
        allow_unknown: T::HOLDS_UNKNOWN,
        description: markdown(description),
    }
}

/// Creates a Markdown description from the text of a doc comment.
#[must_use]
pub fn markdown(text: &str) -> Description {
    Description {
        text: text.to_owned(),
        kind: if text.is_empty() { DescriptionKind::Plain } else { DescriptionKind::Markdown },
    }
}

/// The return type of a provider function.
#[diagnostic::on_unimplemented(
    message = "provider functions cannot return `{Self}`",
    note = "return a type that a model's field can have, such as String, i64, Vec or a struct with #[derive(Model)], \
         or a `Result` of that type and `FunctionFailure`"
)]
pub trait FunctionOutput {
    /// The success type.
    type Good: ModelValue;

    /// Converts the error to a [`FunctionFailure`].
    ///
    /// # Errors
    /// Returns the function's error.
    fn into_result(self) -> Result<Self::Good, FunctionFailure>;
}

impl<T: ModelValue, E: Into<FunctionFailure>> FunctionOutput for Result<T, E> {
    type Good = T;

    fn into_result(self) -> Result<T, FunctionFailure> {
        self.map_err(Into::into)
    }
}

/// The Terraform type of a function's result.
#[must_use]
pub fn returns<R: FunctionOutput>() -> Type {
    R::Good::ty()
}

/// Converts a function's result to a value.
///
/// # Errors
/// Returns the function's error.
pub fn returned<R: FunctionOutput>(outcome: R) -> Result<Value, FunctionFailure> {
    outcome.into_result().map(|output| output.to_value())
}

/// The result of a constructor: a component or a `Result` of one.
pub trait IntoComponent<C> {
    /// Returns the constructed component.
    ///
    /// # Errors
    /// Returns the constructor's error message.
    fn into_component(self) -> Result<C, String>;
}

impl<C> IntoComponent<C> for C {
    fn into_component(self) -> Result<C, String> {
        Ok(self)
    }
}

impl<C, E: Display> IntoComponent<C> for Result<C, E> {
    fn into_component(self) -> Result<C, String> {
        self.map_err(|error| error.to_string())
    }
}

/// Returns the constructed component.
///
/// # Errors
/// Returns the constructor's error message.
pub fn into_component<C, M: IntoComponent<C>>(component: M) -> Result<C, String> {
    component.into_component()
}

/// The arguments of a call, to be taken in order.
pub struct Arguments {
    index: usize,
    remaining: std::vec::IntoIter<Value>,
}

impl Arguments {
    /// Wraps the arguments of a call.
    #[must_use]
    pub fn new(arguments: Vec<Value>) -> Self {
        Self { index: 0, remaining: arguments.into_iter() }
    }

    /// Converts the next argument.
    ///
    /// # Errors
    /// Fails with the argument's index if it is missing or invalid.
    #[allow(clippy::should_implement_trait)] // Unlike `Iterator::next`, each call can return a different type.
    pub fn next<T: ModelValue>(&mut self) -> Result<T, FunctionFailure> {
        let index = self.index;
        self.index += 1;

        let Some(value) = self.remaining.next() else {
            return Err(FunctionFailure::argument(index, "The argument is missing."));
        };
        T::from_value(&value).map_err(|error| FunctionFailure::argument(index, format!("Invalid argument: {error}.")))
    }

    /// Converts the remaining arguments.
    ///
    /// # Errors
    /// Fails with the index of the first invalid argument.
    pub fn rest<T: ModelValue>(&mut self) -> Result<Vec<T>, FunctionFailure> {
        let count = self.remaining.len();
        (0..count).map(|_| self.next()).collect()
    }
}
