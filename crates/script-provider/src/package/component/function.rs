//! Typed functions.
//!
//! Terraform calls functions of a provider that it has not configured, so their scripts have neither configuration nor
//! permissions.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use denobridge_core::Diagnostic;
use denobridge_core::cty::{Marks, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::mask::Secrets;
use denobridge_core::provider::FunctionError;
use denobridge_core::schema::{FunctionParameter, FunctionSignature};
use denobridge_deno::Permissions;
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedFunction, argument_error};
use serde_json::Value as Json;

use crate::client::protocol::ValidateRequest;
use crate::client::sensitive_fields::SensitiveFields;
use crate::client::{Scope, Script, UnconfiguredRunner, values};
use crate::lifecycle::function::{self, diagnostics_to_error};
use crate::package::error::SchemaErrorKind;
use crate::package::names::{camel_case, snake_case};
use crate::package::rules::{find_dropped_fields, with_declared_names};
use crate::package::schema::{
    OnMissing, SchemaLocation, SchemaMetadata, Shape, from_script, markdown_description, read_value, to_script,
};
use crate::package::validation::{ValueValidator, format_steps, has_library};
use crate::package::{FunctionDescription, PackageScript, ParameterDescription, ProviderError, deprecation_message};

pub(in crate::package) struct TypedFunction {
    scripts: Arc<UnconfiguredRunner>,
    /// The script's absolute path or URL.
    location: String,
    /// The script's path in the package.
    file: String,
    /// The function's name in the script.
    name: String,
    signature: FunctionSignature,
    parameters: Vec<Parameter>,
    variadic: Option<Parameter>,
    returns: Shape,
    /// Whether the result has a mark, or could reveal a parameter that has one.
    is_sensitive: bool,
}

struct Parameter {
    shape: Shape,
    schema: Json,
    checker: ValueValidator,
    is_sensitive: bool,
}

/// The number of arguments that the generic function takes before the script's own: the path and the function name.
const ARGUMENT_OFFSET: i64 = 2;

impl TypedFunction {
    /// Builds a function from its description, and returns it with its Terraform name.
    pub(crate) fn from_description(
        file: &str,
        location: &str,
        name: &str,
        declaration: &FunctionDescription,
        scripts: Arc<UnconfiguredRunner>,
    ) -> Result<(String, Self), ProviderError> {
        let schema_location = SchemaLocation::new(file, "functions").property(name);
        let terraform_name = snake_case(name).ok_or_else(|| schema_location.error(SchemaErrorKind::Unnameable))?;

        let mut names = BTreeMap::new();
        let mut build = |parameter: &ParameterDescription| build_parameter(parameter, &schema_location, &mut names);
        let parameters = declaration.parameters.iter().map(&mut build).collect::<Result<Vec<_>, _>>()?;
        let (signatures, parameters): (Vec<_>, Vec<_>) = parameters.into_iter().unzip();
        let (variadic_signature, variadic) = declaration.variadic.as_ref().map(&mut build).transpose()?.unzip();

        let (returns, metadata, _) = read_value(&declaration.returns, &schema_location.property("returns"))?;
        let returns = to_plain_shape(returns);
        let has_sensitive_parameter = parameters.iter().chain(&variadic).any(|parameter| parameter.is_sensitive);

        let description = declaration.description.as_deref();
        let signature = FunctionSignature {
            parameters: signatures,
            variadic: variadic_signature,
            returns: returns.ty(),
            summary: description.and_then(|text| text.lines().next()).unwrap_or(name).to_owned(),
            description: markdown_description(description),
            deprecation: deprecation_message(declaration.deprecated.as_ref()),
        };

        let function = Self {
            scripts,
            location: location.to_owned(),
            file: file.to_owned(),
            name: name.to_owned(),
            signature,
            parameters,
            variadic,
            returns,
            is_sensitive: metadata.sensitive || has_sensitive_parameter,
        };
        Ok((terraform_name, function))
    }

    fn script(&self, context: &Context) -> Result<Script, Diagnostic> {
        let runner = self.scripts.get(context)?;
        let spec = runner.spec(&self.location, None, Permissions::default());

        let protocol: &[&str] = if self.is_sensitive { &["arguments", "props", "result"] } else { &[] };
        let sensitive_fields = Arc::new(SensitiveFields { protocol, ..SensitiveFields::default() });
        Ok(Script { sensitive_fields, ..Script::new(runner, spec) })
    }

    /// Validates the arguments and converts them for the script.
    async fn convert_arguments(&self, context: &Context, arguments: Vec<Value>) -> Result<Vec<Value>, FunctionError> {
        let mut converted = Vec::with_capacity(arguments.len());
        for (index, value) in arguments.into_iter().enumerate() {
            let Some(parameter) = self.parameters.get(index).or(self.variadic.as_ref()) else {
                converted.push(value);
                continue;
            };

            let value = with_declared_names(&parameter.schema, &to_script(&parameter.shape, &value));
            let value = if parameter.is_sensitive { value.with_marks(Marks::SENSITIVE) } else { value };

            let mut secrets = Secrets::default();
            secrets.add_marked(&value);
            let to_error = |message: String| argument_error(index, secrets.mask(&message));

            check_field_names(parameter, &value).map_err(to_error)?;
            self.check_value(context, parameter, index, &value).await.map_err(to_error)?;
            converted.push(value);
        }
        Ok(converted)
    }

    /// Validates an argument. If it violates the export of a schema library, that library decides.
    async fn check_value(
        &self,
        context: &Context,
        parameter: &Parameter,
        position: usize,
        value: &Value,
    ) -> Result<(), String> {
        let Some(violation) = parameter.checker.check(value).into_iter().next() else { return Ok(()) };
        let schema_error = Err(format!("the value {violation}"));
        if !has_library(&parameter.schema) {
            return schema_error;
        }

        let request = ValidateRequest {
            function: Some(self.name.clone()),
            position: Some(position),
            props: values::to_json(value),
            ..ValidateRequest::default()
        };
        let script = self.script(context).map_err(|error| error.detail)?;
        let verdict =
            script.validate(context, &request, Scope::of_props(value.clone())).await.map_err(|error| error.detail)?;

        match verdict.issues.into_iter().next() {
            Some(issue) if issue.path.is_empty() => Err(issue.message),
            Some(issue) => Err(format!("`{}`: {}", format_steps(&issue.path), issue.message)),
            None if verdict.unchecked.is_empty() => Ok(()),
            None => schema_error,
        }
    }
}

/// Fails if a field of an argument would not reach the script.
fn check_field_names(parameter: &Parameter, value: &Value) -> Result<(), String> {
    let Some(field) = find_dropped_fields(&parameter.schema, value).into_iter().next() else { return Ok(()) };

    let path = format_steps(&field.parent);
    let subject = if path.is_empty() { "the value".to_owned() } else { format!("`{path}`") };
    Err(field.describe(&subject, parameter.is_sensitive).to_string())
}

/// Returns a warning for each function of `script` that has a sensitive result.
pub(in crate::package) fn sensitive_function_warnings(script: &PackageScript) -> Vec<String> {
    let file = &script.file;
    let location = SchemaLocation::new(file, "functions");
    let is_sensitive = |schema: &Json| read_value(schema, &location).is_ok_and(|(_, metadata, _)| metadata.sensitive);

    let mut warnings = Vec::new();
    for (name, function) in &script.description.functions {
        if is_sensitive(&function.returns) {
            let message = format!(
                "{file}: `x-sensitive` on `functions.{name}` makes the result a Pulumi secret, but Terraform cannot \
                 hide a function's result."
            );
            let hint = "use a data source, or wrap the call in Terraform's `sensitive()`";
            warnings.push(Hinted::new(message).or_hint(hint).to_string());
        }
    }
    warnings
}

fn build_parameter(
    declaration: &ParameterDescription,
    location: &SchemaLocation<'_>,
    names: &mut BTreeMap<String, String>,
) -> Result<(FunctionParameter, Parameter), ProviderError> {
    let location = location.property(&declaration.name);
    let name = snake_case(&declaration.name).ok_or_else(|| location.error(SchemaErrorKind::Unnameable))?;
    if let Some(other) = names.insert(name.clone(), declaration.name.clone()) {
        return Err(location.error(SchemaErrorKind::SameName { other, name }));
    }

    let (shape, SchemaMetadata { description, sensitive, .. }, nullable) = read_value(&declaration.schema, &location)?;
    let shape = to_plain_shape(shape);

    // A parameter without a schema accepts any value, which JSON Schema writes as `true`.
    let unconstrained = Json::Bool(true);
    let schema = if declaration.schema.is_null() { &unconstrained } else { &declaration.schema };
    let checker = ValueValidator::new(schema, &location)?;

    let parameter = FunctionParameter {
        name: name.into(),
        ty: shape.ty(),
        allow_null: nullable || shape.ty() == Type::Dynamic,
        allow_unknown: false,
        description: markdown_description(declaration.description.as_deref().or(description.as_deref())),
    };
    Ok((parameter, Parameter { shape, schema: schema.clone(), checker, is_sensitive: sensitive }))
}

/// Converts a shape to one that a function signature can express.
///
/// Function types support neither optional nor renamed fields. An object with either becomes dynamic, and so does any
/// value that contains it.
pub(in crate::package) fn to_plain_shape(shape: Shape) -> Shape {
    fn is_plain(shape: &Shape, in_collection: bool) -> bool {
        match shape {
            Shape::List(element) | Shape::Map(element) => is_plain(element, true),
            Shape::Object(properties) => properties.iter().all(|property| {
                property.required
                    && !property.nullable
                    && camel_case(&property.terraform) == *property.script
                    && is_plain(&property.shape, in_collection)
            }),
            Shape::Dynamic { .. } => !in_collection,
            _ => true,
        }
    }

    if is_plain(&shape, false) { shape } else { shape.into_dynamic() }
}

#[async_trait]
impl ErasedFunction for TypedFunction {
    fn signature(&self) -> FunctionSignature {
        self.signature.clone()
    }

    async fn call(&self, context: &Context, arguments: Vec<Value>) -> Result<Value, FunctionError> {
        let arguments = self.convert_arguments(context, arguments).await?;
        let script = self.script(context).map_err(|error| diagnostics_to_error(error.into()))?;

        let result = function::call(context, &script, Value::string(&self.name), arguments).await.map_err(|error| {
            // Renumber the argument, since the user did not pass the path and the function name.
            let argument = error.argument.map(|index| index - ARGUMENT_OFFSET).filter(|index| *index >= 0);
            FunctionError { argument, ..error }
        })?;

        let mut mismatches = Vec::new();
        let value = from_script(&self.returns, &result, OnMissing::Report, &mut mismatches);
        let value = if self.is_sensitive { value.with_marks(Marks::SENSITIVE) } else { value };
        let Some(mismatch) = mismatches.first() else { return Ok(value) };

        let text = format!(
            "script {} returned a value from {} that does not match its schema: {}",
            self.file,
            self.name,
            mismatch.clone().with_parent("result")
        );
        Err(FunctionError { text, argument: None })
    }
}
