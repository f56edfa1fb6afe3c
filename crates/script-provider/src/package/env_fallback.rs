//! Provider settings that an environment variable supplies if the configuration omits them.

use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use serde_json::Value as Json;

use super::schema::{OnMissing, Property, SchemaLocation, Shape, from_script, read_object};
use crate::client::{attribute, values};

/// Whether the consumer lets the package read a variable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EnvAccess {
    Granted,
    Denied,
    Missing,
}

/// Returns an `env=…` permission for each environment variable in a `config` schema.
///
/// Requiring these permissions stops a package from reading arbitrary variables.
pub(super) fn required_permissions(config: Option<&Json>) -> Vec<String> {
    let Some(schema) = config else { return Vec::new() };
    let properties = read_object(schema, &SchemaLocation::new("", "")).unwrap_or_default();

    properties.iter().filter_map(|property| property.metadata.variable.as_deref()).map(env_permission).collect()
}

fn env_permission(variable: &str) -> String {
    format!("env={variable}")
}

fn omitted_settings<'p>(properties: &'p [Property], config: &Value) -> Vec<(&'p Property, &'p str)> {
    properties
        .iter()
        .filter(|property| attribute(config, &property.terraform).is_null())
        .filter_map(|property| Some((property, property.metadata.variable.as_deref()?)))
        .collect()
}

/// Marks omitted settings as unknown if the environment may supply them, so that validation passes without credentials.
pub(super) fn mark_unknown(properties: &[Property], config: &Value) -> Value {
    let mut marked = config.clone();
    for (property, _) in omitted_settings(properties, config) {
        let unknown = Value::unknown(property.shape.ty());
        marked = marked.with_attribute(Arc::clone(&property.terraform), unknown);
    }
    marked
}

/// Fills the omitted settings from the environment. `access` receives a permission such as `env=TOKEN`.
pub(super) fn fill_from_env(
    properties: &[Property],
    config: &Value,
    read: impl Fn(&str) -> Option<String>,
    access: impl Fn(&str) -> EnvAccess,
) -> Result<Value, Diagnostics> {
    let mut filled = config.clone();
    let mut errors = Diagnostics::new();

    for (property, variable) in omitted_settings(properties, config) {
        let name = &property.terraform;
        let request = env_permission(variable);
        let access = access(&request);
        let mut report = |summary: &str, detail: String| {
            errors.push(Diagnostic::error(summary, detail).at(Path::root().attribute(Arc::clone(name))));
        };

        // An empty or explicitly denied variable counts as unset, which is only an error for a required setting.
        let text = read(variable).unwrap_or_default();
        if text.is_empty() || access == EnvAccess::Denied {
            if property.is_required_in_config() {
                let condition =
                    if access == EnvAccess::Granted { String::new() } else { format!(", and grant {request:?}") };
                let detail = format!("Set `{name}`, or set the environment variable {variable}{condition}.");
                report("Missing provider setting", detail);
            }
            continue;
        }

        // Fail instead of falling back to the default, which could point to a different server.
        if access == EnvAccess::Missing {
            let message = format!("{variable} is set, but the package may not read it for `{name}`.");
            let hint = format!("grant the permission {request:?}, or deny it to ignore the variable");
            let detail = Hinted::new(message).or_hint(hint).spaced();
            report("Environment variable not granted", detail.to_string());
            continue;
        }

        if let Some(value) = parse_env_value(&property.shape, &text) {
            filled = filled.with_attribute(Arc::clone(name), value);
        } else {
            let detail = format!("{variable} must be {} in JSON syntax.", property.shape.display_name());
            report("Invalid environment variable", detail);
        }
    }

    if errors.is_empty() { Ok(filled) } else { Err(errors) }
}

fn parse_env_value(shape: &Shape, text: &str) -> Option<Value> {
    let json = match shape {
        Shape::String => text.into(),
        Shape::Dynamic { .. } => serde_json::from_str(text).unwrap_or_else(|_| Json::from(text)),
        _ => serde_json::from_str(text).ok()?,
    };
    let untyped = values::from_json(&json).ok()?;

    let mut mismatches = Vec::new();
    let value = from_script(shape, &untyped, OnMissing::UseNull, &mut mismatches);
    mismatches.is_empty().then_some(value)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn fill_setting(setting: Json, given: Json, text: &str, access: EnvAccess) -> Result<Json, String> {
        let schema = json!({ "properties": { "a": setting }, "required": ["a"] });
        let properties = read_object(&schema, &SchemaLocation::new("", "")).unwrap();
        let config = values::from_json(&json!({ "a": given })).unwrap();
        let filled = fill_from_env(&properties, &config, |name| (name == "A").then(|| text.to_owned()), |_| access);
        filled
            .map(|config| values::to_json(&config)["a"].clone())
            .map_err(|errors| errors.iter().map(|it| it.detail.clone()).collect())
    }

    #[test]
    fn converts_env_var_to_setting_type() {
        let of =
            |ty: &str, text| fill_setting(json!({ "type": ty, "x-env": "A" }), Json::Null, text, EnvAccess::Granted);
        assert_eq!(
            [of("string", "1"), of("integer", "1"), of("boolean", "true")],
            [json!("1"), json!(1), json!(true)].map(Ok)
        );
        assert_eq!(of("integer", "canary"), Err("A must be an integer in JSON syntax.".to_owned()));
        assert_eq!(of("string", ""), Err("Set `a`, or set the environment variable A.".to_owned()));
    }

    #[test]
    fn env_var_requires_permission() {
        let setting = || json!({ "type": "string", "default": "d", "x-env": "A" });
        assert!(fill_setting(setting(), Json::Null, "v", EnvAccess::Missing).unwrap_err().contains("\"env=A\""));
        assert_eq!(fill_setting(setting(), Json::Null, "v", EnvAccess::Denied), Ok(Json::Null));
        assert_eq!(fill_setting(setting(), json!("given"), "v", EnvAccess::Missing), Ok(json!("given")));
    }
}
