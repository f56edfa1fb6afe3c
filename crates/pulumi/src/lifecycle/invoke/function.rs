//! Calls a provider function.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::{CallFunctionRequest, FunctionError};
use denobridge_core::schema::FunctionSignature;
use denobridge_sdk_gen::{Field, PropertyPath, PropertyStep, ReturnKind};

use super::{InvokeOutcome, build_response, handle_unknown_arguments};
use crate::assets;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;
use crate::request::rounded_numbers::warn_if_rounded;
use crate::request::validate::check_failure;
use crate::translate::{inputs, outputs};

pub(super) async fn call_function(
    request: &EngineRequest,
    arguments: &PropertyMap,
) -> Result<InvokeOutcome, RequestError> {
    let Some(signature) = request.package.schema.functions().get(&request.type_name) else {
        return Err(RequestError::Bridge(format!("missing signature for function {}", request.type_name)));
    };

    let mut loaded = arguments.clone();
    assets::load(&mut loaded).await?;
    let values = match positional_arguments(request, &loaded, signature) {
        Ok(values) => values,
        Err(failures) => return Ok(InvokeOutcome::InvalidArguments(failures)),
    };
    if !values.iter().all(Value::is_wholly_known) {
        return handle_unknown_arguments(request);
    }
    let has_secret = values.iter().any(|value| !value.marks_deep().is_empty());

    let provider_request = CallFunctionRequest {
        name: Arc::clone(&request.type_name),
        arguments: values.into_iter().map(Into::into).collect(),
    };
    let response = request.call_provider(|provider, call| provider.call_function(call, provider_request)).await?;
    if let Some(error) = response.error {
        // An error that names an argument is reported as a validation failure of that argument.
        let Some(path) = failed_parameter(request, &error, signature) else {
            return Err(request.provider_error(&[error.text]));
        };
        let failure = check_failure(&path, &request.translate_message(&error.text));
        return Ok(InvokeOutcome::InvalidArguments(vec![failure]));
    }

    let result = request.decode(&response.result, &signature.returns.without_optional())?;
    if !result.is_wholly_known() {
        return Err(request.provider_error(&["the provider returned an unknown value".to_owned()]));
    }

    // An unmarked result can still reveal a secret argument.
    let is_secret = has_secret || !result.marks().is_empty();

    let mut result = convert_return_value(request, result)?;
    if is_secret {
        result = result.into_iter().map(|(name, property)| (name, property.into_secret())).collect();
    }
    build_response(request, result)
}

/// Returns the arguments in parameter order with the variadic array expanded, or the validation failures.
fn positional_arguments(
    request: &EngineRequest,
    arguments: &PropertyMap,
    signature: &FunctionSignature,
) -> Result<Vec<Value>, Vec<CheckFailure>> {
    let mut errors = inputs::unexpected_properties(arguments, request.fields());
    let mut failures = Vec::new();
    let mut values = Vec::new();

    for (position, parameter) in signature.parameters.iter().enumerate() {
        let Some(field) = parameter_field(request, position) else { continue };
        match inputs::field_value(field, arguments.get(&*field.pulumi), inputs::Origin::Program) {
            Ok(value) if value.is_null() && !parameter.allow_null => {
                failures.push(check_failure(&argument_path(field, None), "missing required argument"));
            }
            Ok(value) => values.push(value),
            Err(error) => errors.push(error.prepend_key(&field.pulumi)),
        }
    }

    if signature.variadic.is_some()
        && let Some(field) = parameter_field(request, signature.parameters.len())
    {
        match inputs::elements(field, arguments.get(&*field.pulumi), inputs::Origin::Program) {
            Ok(elements) => values.extend(elements),
            Err(error) => errors.push(error.prepend_key(&field.pulumi)),
        }
    }

    failures.extend(errors.iter().map(|error| check_failure(&error.path(), &error.to_string())));
    if failures.is_empty() { Ok(values) } else { Err(failures) }
}

/// Identifies the argument that an error refers to, by its Pulumi name.
fn failed_parameter(
    request: &EngineRequest,
    error: &FunctionError,
    signature: &FunctionSignature,
) -> Option<PropertyPath> {
    let position = usize::try_from(error.argument?).ok()?;
    let fixed_count = signature.parameters.len();

    // Every position after the fixed parameters is an element of the variadic parameter.
    let field = parameter_field(request, position.min(fixed_count))?;
    let variadic_index = position.checked_sub(fixed_count);
    Some(argument_path(field, variadic_index))
}

/// Returns the field of the parameter at `position`.
fn parameter_field(request: &EngineRequest, position: usize) -> Option<&Field> {
    let name = request.component()?.parameters.get(position)?;
    request.fields().by_terraform(name)
}

fn convert_return_value(request: &EngineRequest, result: Value) -> Result<PropertyMap, RequestError> {
    warn_if_rounded(request, "the result", &result);

    match request.component().map(|component| &component.returns) {
        Some(ReturnKind::Object(names)) => Ok(outputs::root(&result, names)),
        Some(ReturnKind::Value(field)) => Ok(PropertyMap::from([outputs::only(field, &result)])),
        Some(ReturnKind::Fields) | None => {
            Err(RequestError::Bridge(format!("function {} has no return type", request.type_name)))
        }
    }
}

fn argument_path(field: &Field, index: Option<usize>) -> PropertyPath {
    let name = PropertyStep::Name(Arc::clone(&field.pulumi));
    std::iter::once(name).chain(index.map(PropertyStep::Index)).collect()
}
