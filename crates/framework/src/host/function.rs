//! Drives a function.

use std::sync::Arc;

use denobridge_core::cty::{Path, Value, convert};
use denobridge_core::diagnostics::Diagnostic;
use denobridge_core::dynamic_value::DynamicValue;
use denobridge_core::planning::rules::{self, Rule, Violation};
use denobridge_core::provider::{CallFunctionRequest, CallFunctionResponse, FunctionError};
use denobridge_core::schema::{FunctionParameter, FunctionSignature};

use super::component::decode_value;
use super::{Exchange, Host, Report, Step};

/// Drives a function. Created by [`Host::function`].
pub struct FunctionHost<'h> {
    pub(super) host: &'h Host,
    pub(super) name: Arc<str>,
    pub(super) signature: &'h FunctionSignature,
}

impl FunctionHost<'_> {
    /// Returns the parameters and return type.
    #[must_use]
    pub fn signature(&self) -> &FunctionSignature {
        self.signature
    }

    /// Converts the arguments to the parameter types and calls the function. As in Terraform, a disallowed null is an
    /// error, and a disallowed unknown value yields an unknown result without a call. Repeated calls must return the
    /// same result. Returns `None` on failure.
    pub async fn call(&self, arguments: &[Value]) -> Step<Option<Value>> {
        let mut report = Report::default();
        let arguments = match self.convert_arguments(arguments) {
            Ok(arguments) => arguments,
            Err(diagnostic) => {
                report.diagnostics.push(diagnostic);
                return Step { value: None, report };
            }
        };

        let has_disallowed_unknown = arguments
            .iter()
            .zip(self.parameters())
            .any(|(argument, parameter)| !argument.is_wholly_known() && !parameter.allow_unknown);
        if has_disallowed_unknown {
            return Step { value: Some(Value::unknown(self.signature.returns.clone())), report };
        }

        let mut exchange = Exchange::new("CallFunction", Arc::clone(&self.name));
        for argument in &arguments {
            exchange = exchange.with_request_value("argument", argument.clone());
        }

        let request = CallFunctionRequest {
            name: Arc::clone(&self.name),
            arguments: arguments.iter().cloned().map(DynamicValue::from).collect(),
        };
        let reply = self.host.provider.call_function(&self.host.options.call, request);
        let Some((mut exchange, response)) = self.host.await_response(exchange, reply, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        let result = self.decode_result(&response, &arguments, &mut violations);
        if let Some(result) = &result {
            exchange = exchange.with_response_value("result", result.clone());
        }

        // Functions return a single error instead of diagnostics, so convert it for the report.
        let diagnostics = response.error.iter().map(|error| self.error_diagnostic(error)).collect();
        self.host.finish_exchange(&self.subject(), exchange, diagnostics, violations, &mut report);

        let value = if report.failed() { None } else { result };
        Step { value, report }
    }

    fn subject(&self) -> String {
        format!("the function {}", self.name)
    }

    /// Returns the parameters in argument order. The variadic parameter, if any, repeats indefinitely.
    fn parameters(&self) -> impl Iterator<Item = &FunctionParameter> {
        let rest = self.signature.variadic.iter().flat_map(std::iter::repeat);
        self.signature.parameters.iter().chain(rest)
    }

    fn convert_arguments(&self, arguments: &[Value]) -> Result<Vec<Value>, Diagnostic> {
        let actual = arguments.len();
        let expected = self.signature.parameters.len();
        let too_many = actual > expected && self.signature.variadic.is_none();
        if actual < expected || too_many {
            let summary = if too_many { "Too many function arguments" } else { "Not enough function arguments" };
            let at_least = if self.signature.variadic.is_some() { "at least " } else { "" };
            let detail = format!("{} takes {at_least}{expected} arguments, but was given {actual}.", self.subject());
            return Err(Diagnostic::error(summary, detail));
        }

        arguments
            .iter()
            .zip(self.parameters())
            .enumerate()
            .map(|(index, (argument, parameter))| self.convert_argument(index, argument, parameter))
            .collect()
    }

    fn convert_argument(
        &self,
        index: usize,
        argument: &Value,
        parameter: &FunctionParameter,
    ) -> Result<Value, Diagnostic> {
        let invalid = |reason: String| {
            let location = format!("{}: argument {index} ({})", self.subject(), parameter.name);
            Diagnostic::error("Invalid function argument", format!("{location}: {reason}."))
        };

        let value = convert::convert(argument, &parameter.ty).map_err(|error| invalid(error.to_string()))?;
        if value.is_null() && !parameter.allow_null {
            return Err(invalid("must not be null".to_owned()));
        }
        Ok(value)
    }

    fn decode_result(
        &self,
        response: &CallFunctionResponse,
        arguments: &[Value],
        violations: &mut Vec<Violation>,
    ) -> Option<Value> {
        let violation = |message: &str| Violation::new(Rule::Protocol, Path::root(), message);

        if let Some(error) = &response.error {
            if let Some(index) = error.argument
                && !usize::try_from(index).is_ok_and(|index| index < arguments.len())
            {
                violations.push(violation("the function error refers to an argument index that is out of range"));
            }
            return None;
        }

        if matches!(response.result, DynamicValue::Absent) {
            violations.push(violation("the function returned neither a result nor an error"));
            return None;
        }

        let result = decode_value(&response.result, &self.signature.returns, Rule::Conformance, violations)?;
        violations.extend(rules::value_conforms(&self.signature.returns, &result));
        violations.extend(self.host.memory.check_call(&self.name, arguments, &result));
        Some(result)
    }

    fn error_diagnostic(&self, error: &FunctionError) -> Diagnostic {
        let location = match error.argument {
            Some(index) => format!("{}: argument {index}", self.subject()),
            None => self.subject(),
        };
        Diagnostic::error("Error in function call", format!("{location}: {}", error.text))
    }
}
