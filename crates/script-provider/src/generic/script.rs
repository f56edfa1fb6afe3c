//! Finds and validates the script that a generic component's attributes specify.

use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::{Permissions, ScriptError, ScriptErrorKind, ScriptSpec, Transport};
use denobridge_framework::Context;

use super::remote_options;
use crate::client::{ResourceType, Script, ScriptMethod, ScriptRunner, attribute};

/// Returns the script of `object`, whose run settings must be known. A failure is reported as one of `method`.
pub(super) fn of_object(context: &Context, method: ScriptMethod, object: &Value) -> Result<Script, Diagnostic> {
    let runner = runner(context, method)?;

    let spec = spec(&runner, object).map_err(|error| {
        let hint = runner.owner.as_ref().and_then(|owner| owner.hint(&error));
        method.error_diagnostic(&error, hint)
    })?;
    Ok(Script::new(runner, spec))
}

/// Like [`of_object`], for the generic resource.
pub(super) fn of_resource(context: &Context, method: ScriptMethod, object: &Value) -> Result<Script, Diagnostic> {
    Ok(Script { resource_type: Some(Arc::new(ResourceType::generic())), ..of_object(context, method, object)? })
}

/// Returns the script runner, or an error if the provider has not been configured.
pub(super) fn runner(context: &Context, method: ScriptMethod) -> Result<Arc<ScriptRunner>, Diagnostic> {
    context.provider_data().ok_or_else(|| method.unconfigured_error())
}

/// Returns the run settings that the attributes of `object` specify.
pub(super) fn spec(runner: &ScriptRunner, object: &Value) -> Result<ScriptSpec, ScriptError> {
    let path = attribute(object, "path").as_str().unwrap_or_default();
    let to_error = |kind| ScriptError { script: path.to_owned(), method: None, kind };
    if path.is_empty() {
        return Err(to_error(ScriptErrorKind::NoPath));
    }

    let transport = Transport::parse(attribute(object, "transport").as_str())
        .map_err(|error| to_error(ScriptErrorKind::UnknownTransport(error)))?;
    let config_file = attribute(object, "config_file").as_str().map(str::to_owned);

    let spec = runner.spec(path, config_file, parse_permissions(object));
    Ok(ScriptSpec { transport: transport.unwrap_or(spec.transport), ..spec })
}

/// Returns the `permissions` of a component, without unknown entries.
fn parse_permissions(object: &Value) -> Permissions {
    let Some(permissions) = object.attribute("permissions") else { return Permissions::default() };
    let read_list = |name| {
        let items = permissions.attribute(name).and_then(Value::as_elements).unwrap_or_default();
        items.iter().filter_map(Value::as_str).map(str::to_owned).collect()
    };

    Permissions {
        all: permissions.attribute("all").and_then(Value::as_bool).unwrap_or(false),
        allow: read_list("allow"),
        deny: read_list("deny"),
    }
}

/// Validates a configuration without calling the script.
pub(super) fn validate(context: &Context, config: &Value) -> Diagnostics {
    let attribute_error = |name: &str, kind| {
        let error = ScriptError { script: String::new(), method: None, kind };
        let detail = Hinted::new(error.detail()).or_optional_hint(error.advice()).spaced();
        Diagnostic::error(error.summary(), detail).at(Path::root().attribute(name))
    };

    let mut diagnostics = Diagnostics::new();
    if attribute(config, "path").as_str() == Some("") {
        diagnostics.push(attribute_error("path", ScriptErrorKind::NoPath));
    }
    if let Err(error) = Transport::parse(attribute(config, "transport").as_str()) {
        diagnostics.push(attribute_error("transport", ScriptErrorKind::UnknownTransport(error)));
    }

    if let Err(error) = validate_permissions(config) {
        diagnostics.push(error);
    }
    if let Some(warning) = unrestricted_permissions_warning(config) {
        diagnostics.push(warning);
    }

    diagnostics.extend(remote_options::warnings(context, config));
    diagnostics
}

/// Validates the `permissions` of a configuration or an import.
pub(super) fn validate_permissions(object: &Value) -> Result<(), Diagnostic> {
    Ok(parse_permissions(object).validate(".".as_ref())?)
}

fn unrestricted_permissions_warning(config: &Value) -> Option<Diagnostic> {
    let permissions = parse_permissions(config);
    let entry = permissions.amounts_to_all()?;

    let detail = if entry == "all" {
        let hint = "list the permissions that the script needs, or set `all = true` to grant full access";
        Hinted::new("The entry \"all\" grants every permission.").or_hint(hint).spaced()
    } else {
        let message =
            format!("The unrestricted {entry:?} permission allows the script to bypass all other restrictions.");
        let hint = format!("restrict it with \"{entry}=…\", or set `all = true` to grant full access");
        Hinted::new(message).or_hint(hint).spaced()
    };

    let path = Path::root().attribute("permissions").attribute("allow");
    Some(Diagnostic::warning("Permission grants full access", detail).at(path))
}
