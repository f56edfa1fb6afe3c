//! Server-side conversions for functions.

use denobridge_core::Diagnostics;
use denobridge_core::cty::Type;
use denobridge_core::provider::{CallFunctionRequest, CallFunctionResponse, FunctionError};

use super::value::{from_wire, to_wire};
use crate::proto::tfplugin6 as pb;

impl From<pb::call_function::Request> for CallFunctionRequest {
    fn from(request: pb::call_function::Request) -> Self {
        Self {
            name: request.name.into(),
            arguments: request.arguments.into_iter().map(|argument| from_wire(Some(argument))).collect(),
        }
    }
}

/// Encodes a function response so that it holds either a result or an error.
///
/// An error takes precedence, since hosts check that field first. Hosts reject a response that has neither field.
pub(crate) fn call_function(response: CallFunctionResponse, returns: &Type) -> pb::call_function::Response {
    if let Some(error) = response.error {
        return error_response(error);
    }

    let mut diagnostics = Diagnostics::new();
    match to_wire(&response.result, returns, "function result", &mut diagnostics) {
        Some(result) => pb::call_function::Response { result: Some(result), error: None },
        None => diagnostics.into(),
    }
}

/// Joins the error diagnostics into a single message, because a function response cannot carry diagnostics.
impl From<Diagnostics> for pb::call_function::Response {
    fn from(diagnostics: Diagnostics) -> Self {
        let texts: Vec<String> = diagnostics
            .errors()
            .map(|error| if error.detail.is_empty() { error.summary.clone() } else { error.detail.clone() })
            .collect();
        error_response(FunctionError { text: texts.join("\n"), argument: None })
    }
}

fn error_response(error: FunctionError) -> pb::call_function::Response {
    let error = pb::FunctionError { text: strip_final_period(error.text), function_argument: error.argument };
    pb::call_function::Response { result: None, error: Some(error) }
}

/// Removes the final period, because Terraform adds its own.
fn strip_final_period(mut text: String) -> String {
    if text.ends_with('.') && !text.ends_with("..") {
        text.pop();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strips_final_period_from_errors() {
        let text = |text: &str| {
            let error = FunctionError { text: text.to_owned(), argument: Some(1) };
            error_response(error).error.map(|error| (error.text, error.function_argument))
        };
        assert_eq!(text("It is too long. Cut it."), Some(("It is too long. Cut it".to_owned(), Some(1))));
        assert_eq!(text("at most 100 times"), Some(("at most 100 times".to_owned(), Some(1))));
        assert_eq!(text("still waiting..."), Some(("still waiting...".to_owned(), Some(1))));
    }
}
