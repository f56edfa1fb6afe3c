//! `provider::denobridge::call`: calls a function that a script defines.
//!
//! Terraform calls functions on an unconfigured provider. Under every host, the script therefore runs with the Deno
//! from the environment, no permissions and no provider configuration.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use denobridge_core::call::LogLevel;
use denobridge_core::cty::{PathStep, Type, Value};
use denobridge_core::hinted::{HintLine, Hinted};
use denobridge_core::provider::FunctionError;
use denobridge_core::schema::{Description, DescriptionKind, FunctionParameter, FunctionSignature};
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedFunction, argument_error};
use serde_json::{Value as Json, json};

use crate::client::call::ScriptCall;
use crate::client::diagnostics::ScriptMethod;
use crate::client::runtime::{HintProvider, Runtime, ScriptRunner, SharedScript};
use crate::client::settings::Settings;
use crate::client::values;
use denobridge_deno::{ScriptError, ScriptErrorKind};

/// Parameter positions, for argument errors.
mod argument {
    pub(super) const PATH: usize = 0;
    pub(super) const FUNCTION: usize = 1;
    pub(super) const FIRST_VARIADIC: usize = 2;
}

/// The generic function.
pub(crate) struct ScriptFunction {
    runtime: Runtime,
    deno: Option<PathBuf>,
    owner: Option<Arc<dyn HintProvider>>,
    shared: Vec<SharedScript>,
    scripts: OnceLock<Arc<ScriptRunner>>,
    validates_only: bool,
}

impl ScriptFunction {
    /// Creates the function. `deno` overrides the Deno executable from the environment.
    pub(crate) fn new(runtime: Runtime, deno: Option<PathBuf>) -> Self {
        Self { runtime, deno, owner: None, shared: Vec::new(), scripts: OnceLock::new(), validates_only: false }
    }

    /// Returns a copy whose scripts only receive `validate`, and therefore skip their own `configure`.
    pub(crate) fn for_validation(&self) -> Self {
        Self { validates_only: true, ..Self::new(self.runtime.clone(), self.deno.clone()) }
    }

    /// Lets `owner` supply the hints for script errors.
    pub(crate) fn with_hints(self, owner: Arc<dyn HintProvider>) -> Self {
        Self { owner: Some(owner), ..self }
    }

    /// Lets the `shared` scripts use one process for validation.
    pub(crate) fn with_sharing(self, shared: Vec<SharedScript>) -> Self {
        Self { shared, ..self }
    }

    /// Returns the runner for scripts that run without the provider's configuration.
    pub(crate) fn runner(&self, context: &Context) -> Result<Arc<ScriptRunner>, Diagnostic> {
        if let Some(scripts) = self.scripts.get() {
            return Ok(Arc::clone(scripts));
        }

        let deno = self.deno.as_ref().map(|path| ("deno_binary_path", Value::string(path.to_string_lossy())));
        let mut settings = Settings::from_config(&Value::object(deno))?;
        if self.validates_only {
            settings.configuration.params["validateOnly"] = Json::Bool(true);
        }

        let scripts = self.scripts.get_or_init(|| {
            let mut scripts = self.runtime.create_runner(settings, context.call().log_sink());
            scripts.owner.clone_from(&self.owner);
            scripts.allow_sharing(self.shared.clone());
            Arc::new(scripts)
        });
        Ok(Arc::clone(scripts))
    }
}

#[async_trait]
impl ErasedFunction for ScriptFunction {
    fn signature(&self) -> FunctionSignature {
        let text = |text: &str| Description { text: text.to_owned(), kind: DescriptionKind::Markdown };
        let parameter = |name: &str, ty, description| FunctionParameter {
            name: name.into(),
            allow_null: ty == Type::Dynamic,
            ty,
            allow_unknown: false,
            description: text(description),
        };

        FunctionSignature {
            parameters: vec![
                parameter(
                    "path",
                    Type::String,
                    "The path or URL of the script, in the same format as a resource's `path`.",
                ),
                parameter("function", Type::String, "The name of the function to call."),
            ],
            variadic: Some(parameter("arguments", Type::Dynamic, "The arguments to pass to the function.")),
            returns: Type::Dynamic,
            summary: "Calls a function defined by a script".to_owned(),
            description: text(
                "Calls a function defined by a Deno script. The script runs without permissions, and the result \
                 must depend only on the arguments.",
            ),
            deprecation: None,
        }
    }

    async fn call(&self, context: &Context, arguments: Vec<Value>) -> Result<Value, FunctionError> {
        let scripts = self.runner(context).map_err(|diagnostic| diagnostics_to_error(diagnostic.into()))?;

        let mut arguments = arguments.into_iter();
        let path = arguments.next().unwrap_or_else(|| Value::null(Type::Dynamic));
        let function = arguments.next().unwrap_or_else(|| Value::null(Type::Dynamic));

        let object = Value::object([("path", path), ("function", function), ("arguments", Value::tuple(arguments))]);
        call(context, scripts, &object).await
    }
}

async fn call(context: &Context, scripts: Arc<ScriptRunner>, object: &Value) -> Result<Value, FunctionError> {
    let field = |name: &str| object.attribute(name).map_or(Json::Null, values::to_json);
    let params = json!({ "function": field("function"), "arguments": field("arguments") });

    let owner = scripts.owner.clone();
    let to_call_error = |error| call_error(&error, owner.as_deref());
    let call =
        ScriptCall::with_scripts(context, scripts, ScriptMethod::CallFunction, object, &[]).map_err(to_call_error)?;
    let json = call.send(&params).await.map_err(to_call_error)?;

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

fn call_error(error: &ScriptError, owner: Option<&dyn HintProvider>) -> FunctionError {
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
fn diagnostics_to_error(diagnostics: Diagnostics) -> FunctionError {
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
