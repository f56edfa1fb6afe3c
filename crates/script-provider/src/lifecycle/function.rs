//! Calls a function that a script defines.

use denobridge_core::call::LogLevel;
use denobridge_core::cty::{PathStep, Type, Value};
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::provider::FunctionError;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_deno::{ScriptError, ScriptErrorKind};
use denobridge_framework::Context;
use denobridge_framework::erased::argument_error;

use crate::client::protocol::CallRequest;
use crate::client::runtime::HintProvider;
use crate::client::{Scope, Script, values};

/// The positions that errors refer to, which are those of the generic function's parameters.
mod argument {
    pub(super) const PATH: usize = 0;
    pub(super) const FUNCTION: usize = 1;
    pub(super) const FIRST_VARIADIC: usize = 2;
}

pub(crate) async fn call(
    context: &Context,
    script: &Script,
    name: Value,
    arguments: Vec<Value>,
) -> Result<Value, FunctionError> {
    let request = CallRequest {
        function: name.as_str().unwrap_or_default().to_owned(),
        arguments: arguments.iter().map(values::to_json).collect(),
    };
    let object = Value::object([("function", name), ("arguments", Value::tuple(arguments))]);

    let call = script.call(context, &request, Scope::of(&object));
    let json = call.send().await.map_err(|error| call_error(&error, script.runner.owner.as_deref()))?;

    let to_error = |diagnostic: Diagnostic| diagnostics_to_error(diagnostic.into());
    let (response, diagnostics) = call.parse_response(json, &[]).map_err(to_error)?;

    // Functions cannot return warnings.
    for warning in diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Warning) {
        context.call().log(LogLevel::Warn, "script", &format!("{}: {}", warning.summary, warning.detail));
    }
    if diagnostics.has_errors() {
        return Err(diagnostics_to_error(diagnostics));
    }

    response
        .get_value("result", &Value::null(Type::Dynamic))
        .map_err(|invalid| to_error(call.invalid_response(&invalid)))
}

pub(crate) fn call_error(error: &ScriptError, owner: Option<&dyn HintProvider>) -> FunctionError {
    let hint = owner.and_then(|owner| owner.hint(error)).or_else(|| error_hint(error));
    let hint = hint.map(|hint| format!("\n\n{hint}")).unwrap_or_default();
    let text = format!("{}.\n\n{}{hint}", error.summary(), error.detail());

    let is_path_error = matches!(error.kind, ScriptErrorKind::Missing { .. }) || error.is_method_not_found();
    function_error(&text, is_path_error.then_some(argument::PATH))
}

fn error_hint(error: &ScriptError) -> Option<String> {
    match &error.kind {
        ScriptErrorKind::Deno(_) => {
            let message = "Functions run before the provider is configured, so they ignore `deno_binary_path`.";
            let hint = "install Deno 2 on PATH, or set DENOBRIDGE_DENO to the path of the executable";
            Some(Hinted::new(message).or_hint(hint).spaced().to_string())
        }
        ScriptErrorKind::PermissionDenied { .. } => {
            let message = "Functions run before the provider is configured and have no permissions.";
            let hint = "to read external data, use `denobridge_datasource` and set its `permissions`";
            Some(Hinted::new(message).or_hint(hint).spaced().to_string())
        }
        ScriptErrorKind::Refused { .. } if error.is_method_not_found() => {
            Some(HintLine("implement the \"call\" method in the script").to_string())
        }
        _ => error.advice().map(|hint| HintLine(hint).to_string()),
    }
}

/// Builds a function error without a trailing period, because Terraform embeds the text in its own sentence.
fn function_error(text: &str, argument: Option<usize>) -> FunctionError {
    let text = text.trim_end_matches('.');
    match argument {
        Some(argument) => argument_error(argument, text),
        None => FunctionError { text: text.to_owned(), argument: None },
    }
}

/// Joins the error diagnostics into a single function error, which points to the first error's argument.
pub(crate) fn diagnostics_to_error(diagnostics: Diagnostics) -> FunctionError {
    let errors: Vec<Diagnostic> =
        diagnostics.into_iter().filter(|diagnostic| diagnostic.severity == Severity::Error).collect();
    let messages: Vec<String> = errors
        .iter()
        .map(|error| match error.detail.as_str() {
            "" => error.summary.clone(),
            detail => format!("{}: {detail}", error.summary),
        })
        .collect();

    let argument = errors.first().and_then(argument_position);
    function_error(&messages.join("\n\n"), argument)
}

fn argument_position(error: &Diagnostic) -> Option<usize> {
    let mut steps = error.attribute.steps().iter();
    match steps.next()? {
        PathStep::Attribute(name) if **name == *"path" => Some(argument::PATH),
        PathStep::Attribute(name) if **name == *"function" => Some(argument::FUNCTION),
        PathStep::Attribute(name) if **name == *"arguments" => match steps.next()? {
            PathStep::Index(index) => Some(argument::FIRST_VARIADIC + usize::try_from(*index).ok()?),
            _ => None,
        },
        _ => None,
    }
}
