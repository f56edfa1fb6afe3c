//! Reads the provider settings that a configuration omits from environment variables.

use std::ffi::OsString;

use denobridge_core::cty::{Path, Type, Value, convert};
use denobridge_core::{Diagnostic, Diagnostics};

use crate::model::{EnvFallback, FieldRules};
use crate::plan::traversal::map_children;

/// Marks omitted `env` settings as unknown, since validation may run in an environment that lacks their variables.
pub(super) fn mark_omitted_unknown(rules: &FieldRules, config: &Value) -> Value {
    fill_omitted(rules, config, &mut Path::root(), &mut |_, null, _| Value::unknown(null.ty()))
}

/// Fills in each omitted setting from the first of its environment variables that is set and not empty.
pub(super) fn resolve(rules: &FieldRules, config: &Value) -> Result<Value, Diagnostics> {
    let mut errors = Diagnostics::new();
    let resolved = fill_omitted(rules, config, &mut Path::root(), &mut |environment, null, path| {
        read_setting(environment, null, path).unwrap_or_else(|error| {
            errors.push(error.at(path.clone()));
            null.clone()
        })
    });

    if errors.is_empty() { Ok(resolved) } else { Err(errors) }
}

/// Appends the environment variable's name to each diagnostic about a setting that was read from the environment.
pub(super) fn annotate_env_sources(rules: &FieldRules, config: &Value, diagnostics: Diagnostics) -> Diagnostics {
    let mut diagnostics: Vec<Diagnostic> = diagnostics.into_iter().collect();

    // Use `fill_omitted` only to visit the omitted settings, leaving their values null.
    fill_omitted(rules, config, &mut Path::root(), &mut |environment, null, path| {
        if let Some((name, _)) = find_env_var(environment) {
            for diagnostic in diagnostics.iter_mut().filter(|diagnostic| diagnostic.attribute == *path) {
                diagnostic.detail.push_str(&format!(" The value is from the environment variable {name}."));
            }
        }
        null.clone()
    });

    diagnostics.into_iter().collect()
}

fn find_env_var(environment: &EnvFallback) -> Option<(&str, OsString)> {
    for name in environment.variables {
        if let Some(value) = std::env::var_os(name)
            && !value.is_empty()
        {
            return Some((name, value));
        }
    }
    None
}

fn read_setting(environment: &EnvFallback, null: &Value, path: &Path) -> Result<Value, Diagnostic> {
    let Some((name, value)) = find_env_var(environment) else {
        if !environment.is_required {
            return Ok(null.clone());
        }

        let variables = environment.variables.join(" or ");
        let detail = format!("Set \"{path}\" in the provider configuration, or the environment variable {variables}.");
        return Err(Diagnostic::error("Missing required setting", detail));
    };

    let ty = null.ty();
    if let Some(text) = value.to_str()
        && let Ok(converted) = convert::convert(&Value::string(text), &ty)
    {
        return Ok(converted);
    }

    let expected = if ty == Type::Bool { "true or false".to_owned() } else { format!("a {ty}") };
    let detail = format!("The environment variable {name} sets \"{path}\", so it must be {expected}.");
    Err(Diagnostic::error("Invalid environment variable", detail))
}

fn fill_omitted(
    rules: &FieldRules,
    value: &Value,
    path: &mut Path,
    fallback: &mut impl FnMut(&EnvFallback, &Value, &Path) -> Value,
) -> Value {
    if let Some(environment) = &rules.environment
        && value.is_null()
    {
        return fallback(environment, value, path);
    }
    if !rules.contains.environment {
        return value.clone();
    }

    map_children(value, |step, child| {
        path.push(step.clone());
        let filled = fill_omitted(rules.child(step), child, path, fallback);
        path.pop();
        filled
    })
}
