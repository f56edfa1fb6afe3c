//! The untyped function trait.

use std::future::Future;

use async_trait::async_trait;
use denobridge_core::cty::Value;
use denobridge_core::provider::FunctionError;
use denobridge_core::schema::FunctionSignature;

use crate::context::Context;

/// A provider function. It must be deterministic and free of side effects. It can run before the provider is
/// configured, so it must not depend on [`Context::provider_data`].
#[async_trait]
pub trait ErasedFunction: Send + Sync {
    /// Returns the parameters and return type. Called when the provider is built.
    fn signature(&self) -> FunctionSignature;

    /// Computes the result. `arguments` match the parameters in order and type, with variadic arguments last.
    async fn call(&self, context: &Context, arguments: Vec<Value>) -> Result<Value, FunctionError>;
}

/// Creates an error for the argument at a zero-based index. Each variadic argument has its own index.
#[must_use]
pub fn argument_error(argument: usize, text: impl Into<String>) -> FunctionError {
    FunctionError { text: text.into(), argument: i64::try_from(argument).ok() }
}

/// Creates a function from a closure.
pub fn function<F>(signature: FunctionSignature, body: F) -> Box<dyn ErasedFunction>
where
    F: Fn(Vec<Value>) -> Result<Value, FunctionError> + Send + Sync + 'static,
{
    async_function(signature, move |arguments| std::future::ready(body(arguments)))
}

/// Creates a function from an asynchronous closure.
pub fn async_function<F, R>(signature: FunctionSignature, body: F) -> Box<dyn ErasedFunction>
where
    F: Fn(Vec<Value>) -> R + Send + Sync + 'static,
    R: Future<Output = Result<Value, FunctionError>> + Send + 'static,
{
    Box::new(ClosureFunction { signature, body })
}

struct ClosureFunction<F> {
    signature: FunctionSignature,
    body: F,
}

#[async_trait]
impl<F, R> ErasedFunction for ClosureFunction<F>
where
    F: Fn(Vec<Value>) -> R + Send + Sync,
    R: Future<Output = Result<Value, FunctionError>> + Send,
{
    fn signature(&self) -> FunctionSignature {
        self.signature.clone()
    }

    async fn call(&self, _: &Context, arguments: Vec<Value>) -> Result<Value, FunctionError> {
        (self.body)(arguments).await
    }
}
