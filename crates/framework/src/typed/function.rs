//! Typed provider functions.
//!
//! ```
//! use denobridge_framework::prelude::*;
//!
//! /// Joins words with a separator.
//! #[function]
//! fn join(separator: String, words: &[String]) -> String {
//!     words.join(&separator)
//! }
//!
//! let provider = ProviderBuilder::new("text").add_function::<join>().build().unwrap();
//! # let _ = provider;
//! assert_eq!(join("-".to_owned(), &["a".to_owned(), "b".to_owned()]), "a-b");
//! ```

use std::error::Error;
use std::future::Future;
use std::marker::PhantomData;

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::provider::FunctionError;
use denobridge_core::schema::FunctionSignature;

use super::failure::{Failure, format_error_chain};
use crate::context::Context;
use crate::erased::{self, ErasedFunction};

/// A provider function. It must be deterministic and free of side effects. It can run before the provider is
/// configured, so it must not depend on [`Context::data`].
///
/// Implement this trait by adding `#[function]` to a Rust function.
pub trait Function: Send + Sync + 'static {
    /// The name, as in `provider::example::name(…)`.
    const NAME: &'static str;

    /// Returns the parameters and return type.
    fn signature() -> FunctionSignature;

    /// Computes the result. `arguments` match the parameters in order and type, with variadic arguments last.
    fn call(context: &Context, arguments: Vec<Value>) -> impl Future<Output = Result<Value, FunctionFailure>> + Send;
}

/// An error from a provider function. The `?` operator converts any error to this type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FunctionFailure(FunctionError);

impl FunctionFailure {
    /// Creates an error that is not tied to an argument. `text` should be a sentence and must not contain secrets.
    #[must_use]
    pub fn new(text: impl Into<String>) -> Self {
        Self(FunctionError { text: text.into(), argument: None })
    }

    /// Creates an error for the argument at a zero-based index, including variadic ones. Terraform highlights it.
    #[must_use]
    pub fn argument(index: usize, text: impl Into<String>) -> Self {
        Self(erased::argument_error(index, text))
    }
}

impl<E: Into<Box<dyn Error + Send + Sync>>> From<E> for FunctionFailure {
    fn from(error: E) -> Self {
        Self::new(format_error_chain(&*error.into()))
    }
}

impl From<Failure> for FunctionFailure {
    fn from(failure: Failure) -> Self {
        Self::new(failure.to_string())
    }
}

impl From<FunctionFailure> for FunctionError {
    fn from(failure: FunctionFailure) -> Self {
        failure.0
    }
}

/// Adapts the typed component to its erased trait.
pub(super) struct Adapter<F>(PhantomData<fn() -> F>);

impl<F> Default for Adapter<F> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

#[async_trait]
impl<F: Function> ErasedFunction for Adapter<F> {
    fn signature(&self) -> FunctionSignature {
        F::signature()
    }

    async fn call(&self, context: &Context, arguments: Vec<Value>) -> Result<Value, FunctionError> {
        Ok(F::call(context, arguments).await?)
    }
}
