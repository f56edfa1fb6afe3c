//! CallFunction. Functions do not require the provider or their capability to be configured.

use denobridge_core::cty::Value;
use denobridge_core::provider::*;
use denobridge_core::schema::{FunctionParameter, FunctionSignature};
use denobridge_core::{Call, Diagnostic, DynamicValue};

use super::Server;
use crate::erased::argument_error;
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;

pub(super) async fn call(server: &Server, call: &Call, request: CallFunctionRequest) -> CallFunctionResponse {
    match try_call(server, call, request).await {
        Ok(result) => CallFunctionResponse { result, error: None },
        Err(mut error) => {
            error.text = server.redact(&error.text, &Secrets::default());
            CallFunctionResponse { result: DynamicValue::Absent, error: Some(error) }
        }
    }
}

async fn try_call(server: &Server, call: &Call, request: CallFunctionRequest) -> Result<DynamicValue, FunctionError> {
    let name = &request.name;
    let entry = server.find_component(|catalog| &catalog.functions, "function", name).map_err(to_function_error)?;
    let signature = &entry.signature;
    let arguments = decode_arguments(name, signature, &request.arguments)?;

    // Like Terraform, return unknown if a parameter receives an unknown value that it does not allow.
    let parameters = expand_parameters(signature, arguments.len());
    if parameters.zip(&arguments).any(|(parameter, argument)| !parameter.allow_unknown && !argument.is_wholly_known()) {
        return Ok(Value::unknown(signature.returns.without_optional()).into());
    }

    let operation = HandlerLabel { verb: "call", component: name };
    let context = |call| server.context(call, name).with_capability(entry.capability.clone());
    let handler = |call| async { entry.function.call(&context(call), arguments).await };
    // The outer error is a panic, and the inner one is the function's own error.
    let result =
        server.run_handler(call, operation, &Secrets::default(), handler).await.map_err(to_function_error)??;

    if !result.ty().conforms_to(&signature.returns) {
        let text = format!(
            "The function returned a value of type {}, but its declared return type is {}.",
            result.ty(),
            signature.returns
        );
        return Err(to_function_error(operation.internal_error(text)));
    }

    Ok(result.into())
}

fn decode_arguments(
    name: &str,
    signature: &FunctionSignature,
    arguments: &[DynamicValue],
) -> Result<Vec<Value>, FunctionError> {
    let expected = signature.parameters.len();
    let actual = arguments.len();
    if actual < expected || (actual > expected && signature.variadic.is_none()) {
        let at_least = if signature.variadic.is_some() { "at least " } else { "" };
        let text = format!("{name} takes {at_least}{expected} arguments, but was given {actual}.");

        // If there are too many arguments, point at the first extra one.
        let argument = if actual > expected { i64::try_from(expected).ok() } else { None };
        return Err(FunctionError { text, argument });
    }

    let mut values = Vec::with_capacity(actual);
    for (index, (parameter, argument)) in expand_parameters(signature, actual).zip(arguments).enumerate() {
        let value = argument.decode(&parameter.ty.without_optional()).map_err(|error| {
            argument_error(index, format!("Invalid value for parameter {}: {error}.", parameter.name))
        })?;

        if value.is_null() && !parameter.allow_null {
            return Err(argument_error(index, format!("{} must not be null.", parameter.name)));
        }
        if !value.ty().conforms_to(&parameter.ty) {
            let text = format!("{} must be a {}, not a {}.", parameter.name, parameter.ty, value.ty());
            return Err(argument_error(index, text));
        }

        values.push(value);
    }

    Ok(values)
}

/// Returns the parameters for `count` arguments, repeating the variadic parameter as needed.
fn expand_parameters(signature: &FunctionSignature, count: usize) -> impl Iterator<Item = &FunctionParameter> {
    signature.parameters.iter().chain(signature.variadic.iter().cycle()).take(count)
}

fn to_function_error(diagnostic: Diagnostic) -> FunctionError {
    let text = format!("{}: {}", diagnostic.summary, diagnostic.detail);
    FunctionError { text, argument: None }
}
