//! Calls a provider function.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::provider::{CallFunctionRequest, FunctionError};
use denobridge_core::schema::FunctionSignature;
use denobridge_sdk_gen::{Field, PropertyPath, PropertyStep, ReturnKind};

use super::InvokeOutcome;
use crate::assets;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;
use crate::request::validate::check_failure;
use crate::translate::{inputs, outputs};

impl EngineRequest {
    pub(super) async fn call_function(&self, arguments: &PropertyMap) -> Result<InvokeOutcome, RequestError> {
        let Some(signature) = self.package.schema.functions().get(&self.type_name) else {
            return Err(RequestError::Bridge(format!("missing signature for function {}", self.type_name)));
        };

        let mut loaded = arguments.clone();
        assets::load(&mut loaded).await?;
        let values = match self.positional_arguments(&loaded, signature) {
            Ok(values) => values,
            Err(failures) => return Ok(InvokeOutcome::InvalidArguments(failures)),
        };
        if !values.iter().all(Value::is_wholly_known) {
            return self.handle_unknown_arguments();
        }
        let has_secret = values.iter().any(|value| !value.marks_deep().is_empty());

        let request = CallFunctionRequest {
            name: Arc::clone(&self.type_name),
            arguments: values.into_iter().map(Into::into).collect(),
        };
        let response = self.call_provider(|provider, call| provider.call_function(call, request)).await?;
        if let Some(error) = response.error {
            // An error that names an argument is reported as a validation failure of that argument.
            let Some(path) = self.failed_parameter(&error, signature) else {
                return Err(self.provider_error(&[error.text]));
            };
            let failure = check_failure(&path, &self.translate_message(&error.text));
            return Ok(InvokeOutcome::InvalidArguments(vec![failure]));
        }

        let result = self.decode(&response.result, &signature.returns.without_optional())?;
        if !result.is_wholly_known() {
            return Err(self.provider_error(&["the provider returned an unknown value".to_owned()]));
        }

        // An unmarked result can still reveal a secret argument.
        let is_secret = has_secret || !result.marks().is_empty();

        let mut result = self.convert_return_value(result)?;
        if is_secret {
            result = result.into_iter().map(|(name, property)| (name, property.into_secret())).collect();
        }
        self.build_response(result)
    }

    /// Returns the arguments in parameter order with the variadic array expanded, or the validation failures.
    fn positional_arguments(
        &self,
        arguments: &PropertyMap,
        signature: &FunctionSignature,
    ) -> Result<Vec<Value>, Vec<CheckFailure>> {
        let mut errors = inputs::unexpected_properties(arguments, self.fields());
        let mut failures = Vec::new();
        let mut values = Vec::new();

        for (position, parameter) in signature.parameters.iter().enumerate() {
            let Some(field) = self.parameter_field(position) else { continue };
            match inputs::field_value(field, arguments.get(&*field.pulumi), inputs::Origin::Program) {
                Ok(value) if value.is_null() && !parameter.allow_null => {
                    failures.push(check_failure(&argument_path(field, None), "missing required argument"));
                }
                Ok(value) => values.push(value),
                Err(error) => errors.push(error.prepend_key(&field.pulumi)),
            }
        }

        if signature.variadic.is_some()
            && let Some(field) = self.parameter_field(signature.parameters.len())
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
    fn failed_parameter(&self, error: &FunctionError, signature: &FunctionSignature) -> Option<PropertyPath> {
        let position = usize::try_from(error.argument?).ok()?;
        let fixed_count = signature.parameters.len();

        // Every position after the fixed parameters is an element of the variadic parameter.
        let field = self.parameter_field(position.min(fixed_count))?;
        let variadic_index = position.checked_sub(fixed_count);
        Some(argument_path(field, variadic_index))
    }

    /// Returns the field of the parameter at `position`.
    fn parameter_field(&self, position: usize) -> Option<&Field> {
        let name = self.component()?.parameters.get(position)?;
        self.fields().by_terraform(name)
    }

    fn convert_return_value(&self, result: Value) -> Result<PropertyMap, RequestError> {
        self.warn_if_rounded("the result", &result);

        match self.component().map(|component| &component.returns) {
            Some(ReturnKind::Object(names)) => Ok(outputs::root(&result, names)),
            Some(ReturnKind::Value(field)) => Ok(PropertyMap::from([outputs::only(field, &result)])),
            Some(ReturnKind::Fields) | None => {
                Err(RequestError::Bridge(format!("function {} has no return type", self.type_name)))
            }
        }
    }
}

fn argument_path(field: &Field, index: Option<usize>) -> PropertyPath {
    let name = PropertyStep::Name(Arc::clone(&field.pulumi));
    std::iter::once(name).chain(index.map(PropertyStep::Index)).collect()
}
