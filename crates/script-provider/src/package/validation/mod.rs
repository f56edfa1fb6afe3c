//! Validates constraints that Terraform's types cannot express, such as patterns, ranges and unions, against a JSON
//! Schema. Errors point to the attribute and never include its value.

mod field_names;
mod messages;
mod patterns;
#[cfg(test)]
mod tests;
mod unions;

use std::collections::HashSet;

use denobridge_core::cty::{Path, Value};
use denobridge_core::matching::PathSet;
use denobridge_core::{Diagnostic, Diagnostics};
use jsonschema::error::ValidationErrorKind;
use jsonschema::{ValidationError, Validator};
use serde_json::{Value as Json, json};

use super::ProviderError;
use super::error::SchemaErrorKind;
use super::rules::find_dropped_fields;
use super::schema::{Property, ResolvedPath, SchemaLocation, Shape, resolve_path};
use crate::client::values;

/// Validates an object against a schema.
pub(super) struct ObjectValidator {
    validator: Validator,
    schema: Json,
    properties: Vec<Property>,
    /// Whether to report the values of enums, which the framework otherwise does.
    checks_enums: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Violation {
    pub path: Path,
    /// The path with the script's names.
    pub steps: Vec<String>,
    /// The text that follows the attribute name, such as `must be at least 1`.
    pub rule: String,
}

impl Violation {
    /// Converts the violation to a diagnostic.
    pub(super) fn to_diagnostic(&self) -> Diagnostic {
        invalid_value_error(&self.path, format!("{} {}.", describe_subject(&self.path), self.rule))
    }
}

/// `detail` must have the full path, because Terraform can only point to an attribute or its direct elements.
fn invalid_value_error(path: &Path, detail: String) -> Diagnostic {
    Diagnostic::error("Invalid attribute value", detail).at(crate::client::truncate_path(path))
}

/// Converts the message of a schema library about the value at `steps` to a diagnostic.
pub(super) fn issue_error(properties: &[Property], steps: &[String], message: &str, config: &Value) -> Diagnostic {
    let path = field_names::spell_as_configured(&resolve_path(properties, steps).path, config);
    let detail = if path.is_root() { message.to_owned() } else { format!("`{path}`: {message}") };
    invalid_value_error(&path, detail)
}

/// Returns `true` if a schema is the export of a library, which the script runs in its `validate` method.
pub(super) fn has_library(schema: &Json) -> bool {
    schema["x-component"]["validate"] == true
}

impl ObjectValidator {
    /// Compiles a validator for `schema`. `properties` must have been read from the same schema.
    pub(super) fn new(
        schema: &Json,
        properties: &[Property],
        location: &SchemaLocation<'_>,
    ) -> Result<Self, ProviderError> {
        let validator = compile(schema)
            .map_err(|error| location.error(SchemaErrorKind::Invalid(messages::describe_schema_error(&error))))?;

        Ok(Self { validator, schema: schema.clone(), properties: properties.to_vec(), checks_enums: false })
    }

    /// Sets whether the validator reports the values of enums.
    pub(super) fn with_enum_checks(self, checks_enums: bool) -> Self {
        Self { checks_enums, ..self }
    }

    /// Reports the values of a script's input that violate the schema. `input` was converted from `config`.
    pub(super) fn check_values(&self, input: &Value, config: &Value) -> Diagnostics {
        self.find_violations(input, config).iter().map(Violation::to_diagnostic).collect()
    }

    /// Like [`Self::check`], but spells the paths as `config` does.
    pub(super) fn find_violations(&self, input: &Value, config: &Value) -> Vec<Violation> {
        let mut violations = self.check(input);
        for violation in &mut violations {
            violation.path = field_names::spell_as_configured(&violation.path, config);
        }
        violations
    }

    /// Reports the fields inside dynamic values that would not reach the script. `input` was converted from `config`.
    pub(super) fn check_field_names(&self, input: &Value, config: &Value) -> Diagnostics {
        let mut diagnostics = Diagnostics::new();
        if !self.properties.iter().any(|property| property.shape.contains_dynamic()) {
            return diagnostics;
        }

        for field in find_dropped_fields(&self.schema, input) {
            let parent = resolve_path(&self.properties, &field.parent);
            let path = field_names::spell_as_configured(&parent.path, config);
            diagnostics.push(field.to_diagnostic(&path, parent.sensitive));
        }
        diagnostics
    }

    /// Validates a script's input, skipping constraints that depend on unknown values.
    pub(super) fn check(&self, value: &Value) -> Vec<Violation> {
        let empty = Value::object::<&str>([]);
        let value = if value.is_null() { &empty } else { value };

        let (instance, unknown_paths) = values::to_json_with_unknowns(value, "");
        // Skip the first step of each path, which is the empty root name.
        let unknown_steps: Vec<Vec<String>> =
            unknown_paths.iter().map(|path| path.iter().skip(1).map(step_to_string).collect()).collect();
        let unknown = unknown_steps.iter().map(Vec::as_slice).collect();

        let mut violations = Vec::new();
        for error in self.validator.iter_errors(&instance) {
            self.collect_violations(&error, &unknown, &mut violations);
        }

        let mut seen = HashSet::new();
        violations.retain(|violation| seen.insert((violation.path.clone(), violation.rule.clone())));
        violations
    }

    fn collect_violations(
        &self,
        error: &ValidationError<'_>,
        unknown: &PathSet<'_, String>,
        violations: &mut Vec<Violation>,
    ) {
        // Unknown values were validated as null, so errors that involve them are spurious.
        let steps = error_path(error);
        if unknown.overlaps(&steps) {
            return;
        }

        let resolved = resolve_path(&self.properties, &steps);
        if is_already_reported(error.kind(), &resolved, self, steps.is_empty()) {
            return;
        }

        // If the value was clearly meant for one branch of a union, that branch's errors are more specific.
        if let Some(branch_errors) = unions::intended_branch_errors(error) {
            for error in branch_errors {
                self.collect_violations(error, unknown, violations);
            }
            return;
        }

        let rule = messages::describe_violation(error, &self.schema, resolved.sensitive);
        violations.push(Violation { path: resolved.path, steps, rule });
    }
}

/// Validates a single value, such as a function argument.
pub(super) struct ValueValidator(ObjectValidator);

impl ValueValidator {
    /// Wraps the schema as the only property of an object.
    pub(super) fn new(schema: &Json, location: &SchemaLocation<'_>) -> Result<Self, ProviderError> {
        let mut wrapper = json!({ "type": "object", "properties": { WRAPPER_PROPERTY: schema } });

        // `$ref`s resolve from the root of the document, so copy the definitions to the wrapper.
        for name in ["$defs", "definitions"] {
            if let Some(definitions) = schema.get(name) {
                wrapper[name] = definitions.clone();
            }
        }

        Ok(Self(ObjectValidator::new(&wrapper, &[], location)?))
    }

    /// Returns the path and constraint of each violation.
    pub(super) fn check(&self, value: &Value) -> Vec<String> {
        let wrapper = Value::object([(WRAPPER_PROPERTY, value.clone())]);
        let (instance, _) = values::to_json_with_unknowns(&wrapper, "");

        let mut violations = Vec::new();
        for error in self.0.validator.iter_errors(&instance) {
            // Skip the first step, which is the wrapper property.
            let path = format_steps(error_path(&error).get(1..).unwrap_or_default());
            let rule = messages::describe_violation(&error, &self.0.schema, false);
            violations.push(if path.is_empty() { rule } else { format!("`{path}` {rule}") });
        }
        violations
    }
}

/// The name of the wrapping property.
const WRAPPER_PROPERTY: &str = "value";

/// Compiles a validator for a script's schema.
pub(super) fn compile(schema: &Json) -> Result<Validator, ValidationError<'static>> {
    // Most patterns compile as they are.
    build(schema).or_else(|_| build(&patterns::with_supported_patterns(schema)))
}

fn build(schema: &Json) -> Result<Validator, ValidationError<'static>> {
    jsonschema::options()
        .with_draft(jsonschema::Draft::Draft202012)
        .should_validate_formats(true)
        .should_ignore_unknown_formats(true)
        .build(schema)
}

/// Returns the subject of a message about the value at `path`.
fn describe_subject(path: &Path) -> String {
    if path.is_root() { "The configuration".to_owned() } else { format!("`{path}`") }
}

/// Formats field names and indexes as a path, such as `rules[0].port`.
pub(super) fn format_steps(steps: &[String]) -> String {
    let format_step = |step: &String| match step.parse::<usize>() {
        Ok(index) => format!("[{index}]"),
        Err(_) => format!(".{step}"),
    };

    let path: String = steps.iter().map(format_step).collect();
    path.trim_start_matches('.').to_owned()
}

/// Returns the path of the invalid value.
fn error_path(error: &ValidationError<'_>) -> Vec<String> {
    // A JSON Pointer starts with `/`, and escapes `/` as `~1` and `~` as `~0`.
    let pointer = error.instance_path().as_str();
    pointer.split('/').skip(1).map(|step| step.replace("~1", "/").replace("~0", "~")).collect()
}

fn step_to_string(step: &Json) -> String {
    match step {
        Json::String(name) => name.clone(),
        other => other.to_string(),
    }
}

/// Returns `true` if Terraform or the framework already reports this error from the attribute's type or annotations.
fn is_already_reported(
    kind: &ValidationErrorKind,
    resolved: &ResolvedPath<'_>,
    validator: &ObjectValidator,
    is_root: bool,
) -> bool {
    match kind {
        ValidationErrorKind::Required { property } => {
            let properties: &[Property] = match resolved.shape {
                Some(Shape::Object(properties)) => properties,
                None if is_root => &validator.properties,
                _ => return false,
            };
            let name = property.as_str().unwrap_or_default();
            properties.iter().any(|property| *property.script == *name && property.is_required_in_config())
        }
        ValidationErrorKind::Enum { .. }
        | ValidationErrorKind::Constant { .. }
        | ValidationErrorKind::AnyOf { .. }
        | ValidationErrorKind::OneOfNotValid { .. } => {
            !validator.checks_enums && resolved.property.is_some_and(|property| !property.metadata.allowed.is_empty())
        }
        _ => false,
    }
}
