//! `provider::denobridge::call`: calls a function that a script defines.
//!
//! Terraform calls functions on an unconfigured provider. Under every host, the script therefore runs with the Deno
//! from the environment, no permissions and no provider configuration.

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value};
use denobridge_core::provider::FunctionError;
use denobridge_core::schema::{Description, DescriptionKind, FunctionParameter, FunctionSignature};
use denobridge_framework::Context;
use denobridge_framework::erased::ErasedFunction;

use super::script;
use crate::client::{Script, UnconfiguredRunner};
use crate::lifecycle::function::{self, call_error, diagnostics_to_error};

/// The generic function.
pub(crate) struct ScriptFunction(pub UnconfiguredRunner);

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
        let runner = self.0.get(context).map_err(|diagnostic| diagnostics_to_error(diagnostic.into()))?;

        let mut arguments = arguments.into_iter();
        let path = arguments.next().unwrap_or_else(|| Value::null(Type::Dynamic));
        let name = arguments.next().unwrap_or_else(|| Value::null(Type::Dynamic));

        let spec = script::spec(&runner, &Value::object([("path", path)])).map_err(|error| call_error(&error, None))?;
        function::call(context, &Script::new(runner, spec), name, arguments.collect()).await
    }
}
