//! The provider's own configuration: CheckConfig, DiffConfig, Configure.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use denobridge_core::cty::Value;
use denobridge_core::planning;
use denobridge_core::provider::ConfigureProviderRequest;
use denobridge_sdk_gen::{Field, ObjectNames, PropertyPath, PropertyStep, Shape};

use super::check::warn_about_name_conflicts;
use super::removed_settings::removed_entries;
use super::settings::{ENGINE_KEYS, RESOURCE_TYPES, decoded_setting, is_engine_key, parse_json_setting};
use crate::assets;
use crate::changes::detailed_diff::{ChangeKind, DetailedDiff};
use crate::deployment::digest::Digest;
use crate::errors::{MissingSetting, RequestError};
use crate::naming::python_names;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::proto::pulumirpc::{CheckFailure, DiffResponse};
use crate::replacement::CascadeTracker;
use crate::request::validate::{CheckedInputs, check_failure};
use crate::request::{CAPABILITIES, EngineRequest};
use crate::secrets::copies::SecretInputs;
use crate::secrets::sensitive_inputs::mark_secret_inputs;
use crate::translate::{TranslateError, TranslateErrorKind};

/// The Terraform version reported to providers: the first that supports every feature of the `Provider` trait.
const TERRAFORM_VERSION: &str = "1.14.0";

/// Validates the configuration and returns it in its original encoding.
pub(crate) async fn check_config(
    request: &EngineRequest,
    properties: PropertyMap,
) -> Result<(PropertyMap, Vec<CheckFailure>), RequestError> {
    request.register_secrets(&[&properties]);

    // Tell Configure that the settings come from the program and not from the state.
    request.deployment.provider_progress().checked = true;

    let (config, errors) = provider_config(request, &properties).await?;
    let mut failures: Vec<_> = errors.iter().map(|error| check_failure(&error.path(), &error.to_string())).collect();

    // Do not report a setting as missing if it already failed to convert.
    let invalid_settings: BTreeSet<_> = failures.iter().map(|failure| failure.property.clone()).collect();
    for field in missing_settings(request, &config) {
        if invalid_settings.contains(&*field.pulumi) {
            continue;
        }

        // A default provider reads the stack configuration, whereas an explicit one takes constructor arguments.
        let reason = if request.subject.is_default_provider() {
            format!("missing required configuration value; set it with `{}`", config_set_command(request, field))
        } else {
            "missing required configuration value; pass it to the provider's constructor".to_owned()
        };
        failures.push(CheckFailure { property: field.pulumi.to_string(), reason });
    }

    if failures.is_empty() {
        let checked = CheckedInputs { config, own: Value::object::<&str>([]) };
        let diagnostics = request.validate(&checked).await?;
        for failure in request.report_diagnostics(&diagnostics) {
            failures.push(with_setting_source(request, failure));
        }
    }

    Ok((mark_secret_settings(properties, request.fields()), failures))
}

fn is_sensitive_setting(request: &EngineRequest, field: &Field) -> bool {
    let attribute = request.package.schema.provider().block.attribute(&field.terraform);
    field.sensitive || attribute.is_some_and(planning::is_sensitive)
}

/// Returns the command that sets a configuration key of the default provider.
fn config_set_command(request: &EngineRequest, field: &Field) -> String {
    let flag = if is_sensitive_setting(request, field) { " --secret" } else { "" };
    format!("pulumi config set{flag} {}:{} VALUE", request.package.served.name, field.pulumi)
}

/// Adds the source of the configuration value to a failure.
fn with_setting_source(request: &EngineRequest, failure: CheckFailure) -> CheckFailure {
    let CheckFailure { property, reason } = failure;
    let location = match &*property {
        "" if request.subject.is_default_provider() => {
            format!("configuration keys `{}:…`", request.package.served.name)
        }
        "" => return CheckFailure { property, reason },
        name if request.subject.is_default_provider() => {
            format!("see `pulumi config get {}:{name}`", request.package.served.name)
        }
        name => format!("argument `{name}` of provider {:?}", request.subject.name),
    };
    CheckFailure { reason: format!("{reason} ({location})"), property }
}

/// Configures the provider. Refresh and destroy take the configuration from state without calling CheckConfig
/// first.
pub(crate) async fn configure(request: &EngineRequest, properties: PropertyMap) -> Result<(), RequestError> {
    request.register_secrets(&[&properties]);
    track_settings(request, &properties);

    let (config, errors) = provider_config(request, &properties).await?;
    if !errors.is_empty() {
        let reasons: Vec<_> =
            errors.iter().map(|error| format!("configuration key `{}`: {error}", error.path())).collect();
        return Err(request.provider_error(&reasons));
    }

    let missing = missing_settings(request, &config);
    if !missing.is_empty() {
        let block = &request.package.schema.provider().block;
        let describe = |field: &&Field| {
            let attribute = block.attribute(&field.terraform);
            let mut description = attribute.map(|attribute| attribute.description.text.clone()).unwrap_or_default();
            if is_sensitive_setting(request, field) {
                // The engine's own hint would store the value in plaintext.
                let command = config_set_command(request, field);
                description = format!("{description} This value is sensitive; set it with `{command}`");
            }
            MissingSetting { name: format!("{}:{}", request.package.served.name, field.pulumi), description }
        };
        return Err(RequestError::MissingKeys(missing.iter().map(describe).collect()));
    }

    *request.package.secret_settings.write() = SecretInputs::from_provider_config(&config);

    request.deployment.provider_progress().has_unknown_settings = !config.is_wholly_known();

    // Many bridged providers cannot handle unknown settings, so they stay unconfigured.
    let is_unknown = !config.is_wholly_known() && !request.conventions().allows_unknown_settings();
    request.package.settings_unknown.store(is_unknown, Ordering::Relaxed);
    if is_unknown {
        return Ok(());
    }

    let provider_request = ConfigureProviderRequest {
        terraform_version: TERRAFORM_VERSION.to_owned(),
        config: config.into(),
        client_capabilities: CAPABILITIES,
    };
    let response = request.call_provider(|provider, call| provider.configure_provider(call, provider_request)).await?;
    request.check_diagnostics(&response.diagnostics).or_else(|failure| defer_stored_settings_error(request, failure))
}

/// Records the settings that Configure received.
fn track_settings(request: &EngineRequest, settings: &PropertyMap) {
    let settings_digest = Digest::from_properties(settings.iter().filter(|(name, _)| !is_engine_key(name)));

    // The `envVarMappings` option gives an instance its own environment, which can select another server.
    let mut environment: Vec<_> = std::env::vars_os().map(|(name, value)| format!("{name:?}={value:?}")).collect();
    environment.sort();

    // The name of a default provider contains its version.
    let name = if request.subject.is_default_provider() { "default" } else { &request.subject.name };

    let mut provider = request.deployment.provider_progress();
    provider.error = None;
    provider.settings = Some(Digest::from_parts([settings_digest, Digest::from_parts(environment)]));
    provider.name = name.to_owned();
    provider.instance = Digest::from_parts([request.subject.package(), name]);
    provider.follows_go_bridge = request.follows_go_bridge();
}

/// Defers a Configure error if an update is using the stored settings, whose credentials may have expired.
///
/// The engine uses the stored settings to probe dependents and to refresh, before the program has registered the
/// provider. Both steps work without the provider. Any request that needs the provider fails with `failure`.
fn defer_stored_settings_error(request: &EngineRequest, failure: RequestError) -> Result<(), RequestError> {
    let mut provider = request.deployment.provider_progress();
    if provider.checked || !request.deployment.command.is_update {
        return Err(failure);
    }

    provider.error = Some(failure.to_string());
    Ok(())
}

pub(crate) async fn provider_config(
    request: &EngineRequest,
    properties: &PropertyMap,
) -> Result<(Value, Vec<TranslateError>), RequestError> {
    let mut settings = PropertyMap::new();
    let mut errors = Vec::new();
    for (name, value) in properties {
        if is_engine_setting(request, name, value) {
            continue;
        }

        // Non-string settings may arrive as JSON text. Keep undeclared names for the conversion below to report.
        let decoded = match request.fields().by_pulumi(name) {
            Some(field) => decode_typed_setting(value, request.fields().sdk_shape(field)),
            None => Ok(value.clone()),
        };
        match decoded {
            Ok(value) => {
                settings.insert(name.clone(), value);
            }
            Err(problem) => errors.push(TranslateError::at_property(name, TranslateErrorKind::Setting(problem))),
        }
    }

    // Secrets inside JSON strings are only visible after decoding.
    request.register_secrets(&[&settings]);
    warn_about_name_conflicts(request, &settings, &[]);
    assets::load(&mut settings).await?;

    let (config, config_errors) = request.inputs_to_config(&settings);
    errors.extend(config_errors);

    let block = &request.package.schema.provider().block;
    Ok((planning::unset_computed_blocks(block, &config), errors))
}

/// Returns `true` if a configuration key belongs to the engine.
///
/// If the provider has its own `version` setting, the key is the engine's only when it is null or equals the
/// package version.
fn is_engine_setting(request: &EngineRequest, name: &str, value: &PropertyValue) -> bool {
    if !ENGINE_KEYS.contains(&name) {
        return false;
    }
    if name != "version" || request.fields().by_pulumi(name).is_none() {
        return true;
    }

    value.is_null() || matches!(value.plain(), PropertyValue::String(text) if *text == request.package.served.version)
}

/// Returns the required settings that are null or an empty collection.
fn missing_settings<'a>(request: &'a EngineRequest, config: &Value) -> Vec<&'a Field> {
    request
        .fields()
        .fields()
        .filter(|field| field.required)
        .filter(|field| {
            let Some(value) = config.attribute(&field.terraform) else { return true };
            let is_empty = value.is_known() && value.as_elements().is_some_and(<[Value]>::is_empty);
            value.is_null() || is_empty
        })
        .collect()
}

/// Compares configurations. No change replaces the provider, unless the package declares that.
pub(crate) fn diff_config(old: &PropertyMap, new: &PropertyMap) -> DiffResponse {
    let mut detailed = DetailedDiff::default();
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    for name in names {
        if is_engine_key(name) {
            continue;
        }

        let change = match (normalized_setting(old, name), normalized_setting(new, name)) {
            (None, Some(_)) => ChangeKind::Add,
            (Some(_), None) => ChangeKind::Delete,
            (Some(before), Some(after)) if !is_same_setting(&before, &after) => ChangeKind::Update,
            _ => continue,
        };
        let path: PropertyPath = [PropertyStep::Name(name.as_str().into())].into_iter().collect();
        let replace = false;
        let input_diff = true;
        detailed.add(path, change, replace, input_diff);
    }

    if !detailed.is_empty() {
        return DiffResponse {
            diffs: detailed.changed_properties(),
            changes: DiffChanges::DiffSome.into(),
            detailed_diff: detailed.into_wire(),
            has_detailed_diff: true,
            ..DiffResponse::default()
        };
    }

    // On `DiffUnknown`, the engine reports an update unless the settings equal the provider's stored outputs. That is
    // right for a new version and for a value that must now be encrypted. It is wrong for an unchanged provider, whose
    // outputs keep the encoding and the hidden inputs of its last update.
    let is_secret = |value: &PropertyValue| value.contains_secret() || decoded_setting(value).contains_secret();
    let must_store = ENGINE_KEYS.iter().any(|name| normalized_setting(old, name) != normalized_setting(new, name))
        || new.iter().any(|(name, value)| value.contains_secret() && !old.get(name).is_some_and(is_secret));

    // Other types mean another package. A stack that has not recorded its types gains them without an update.
    let has_other_types = old.get(RESOURCE_TYPES).is_some_and(|types| new.get(RESOURCE_TYPES) != Some(types));

    let changes = if must_store || has_other_types { DiffChanges::DiffUnknown } else { DiffChanges::DiffNone };
    DiffResponse { changes: changes.into(), ..DiffResponse::default() }
}

/// Records the result of [`diff_config`] for the requests about the provider's resources.
pub(crate) fn track_changed_settings(
    cascades: &CascadeTracker<'_>,
    changed: &[String],
    old: &PropertyMap,
    new: &PropertyMap,
) {
    let mut provider = cascades.deployment.provider_progress();
    if provider.checked {
        provider.has_changed_settings |= !changed.is_empty();
        provider.removed_entries.extend(removed_entries(old, new));
    } else if !changed.is_empty() && !provider.follows_go_bridge {
        // A DiffConfig without a CheckConfig means that the engine is probing this instance as a dependent.
        cascades.keep_provider(provider.instance);
    }
}

fn normalized_setting(settings: &PropertyMap, name: &str) -> Option<PropertyValue> {
    settings.get(name).filter(|value| !value.is_null()).map(PropertyValue::without_secrets)
}

/// Compares two settings, either of which may be JSON-encoded.
fn is_same_setting(before: &PropertyValue, after: &PropertyValue) -> bool {
    let old = decoded_setting(before).without_secrets();
    let new = decoded_setting(after).without_secrets();
    match (before, after) {
        // Compare plain strings verbatim, because "1.10" and "1.1" would decode to the same number.
        (PropertyValue::String(text), PropertyValue::String(_)) if !text.starts_with(['[', '{']) => before == after,
        _ => old == new,
    }
}

/// Marks sensitive settings as secret. A JSON string that contains a sensitive or secret value becomes entirely secret.
fn mark_secret_settings(mut settings: PropertyMap, names: &ObjectNames) -> PropertyMap {
    for (name, value) in &mut settings {
        if !matches!(value, PropertyValue::String(_)) {
            continue;
        }
        let Some(field) = names.by_pulumi(name) else { continue };
        let Ok(decoded) = decode_typed_setting(value, &field.shape) else { continue };

        let marked = mark_secret_inputs(PropertyMap::from([(name.clone(), decoded)]), names);
        if marked.values().any(PropertyValue::contains_secret) {
            *value = std::mem::take(value).into_secret();
        }
    }

    mark_secret_inputs(settings, names)
}

/// Decodes a setting. Stack configuration and some SDKs encode non-string values as JSON, which can contain secrets.
fn decode_typed_setting(value: &PropertyValue, shape: &Shape) -> Result<PropertyValue, &'static str> {
    match value {
        PropertyValue::Secret(inner) => decode_typed_setting(inner, shape).map(PropertyValue::into_secret),
        PropertyValue::String(text) => match shape {
            Shape::String => Ok(value.clone()),
            // An empty string means unset.
            _ if text.is_empty() => Ok(PropertyValue::Null),
            // Leave numbers as strings to preserve precision. Translation parses them.
            Shape::Number | Shape::Bool => Ok(value.clone()),
            Shape::Dynamic => Ok(parse_json_setting(text).unwrap_or_else(|_| value.clone())),
            _ => {
                let mut decoded = parse_json_setting(text)?;
                python_names::translate(&mut decoded, shape);
                Ok(decoded)
            }
        },
        other => Ok(other.clone()),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::property_value::wire;

    fn settings(entries: &[(&str, PropertyValue)]) -> PropertyMap {
        entries.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect()
    }

    #[test]
    fn decodes_native_and_json_settings() {
        let list = Shape::List(Arc::new(Shape::String));
        let native = PropertyValue::Array(vec!["a".into()]);
        assert_eq!(decode_typed_setting(&native, &list), Ok(native.clone()));
        assert_eq!(decode_typed_setting(&r#"["a"]"#.into(), &list), Ok(native.clone()));
        let secret = format!(r#"[{{"{}":"1b47061264138c4ac30d75fd1eb44270","value":"a"}}]"#, wire::SIGNATURE_KEY);
        let expected = PropertyValue::Array(vec![PropertyValue::from("a").into_secret()]);
        assert_eq!(decode_typed_setting(&secret.as_str().into(), &list), Ok(expected));
        assert_eq!(decode_typed_setting(&"".into(), &list), Ok(PropertyValue::Null));
        assert!(decode_typed_setting(&"[".into(), &list).is_err());
        assert_eq!(decode_typed_setting(&"[".into(), &Shape::String), Ok("[".into()));
    }

    #[test]
    fn diff_ignores_version_and_never_replaces() {
        let old = settings(&[("version", "1.0.0".into()), ("endpoint", "a".into())]);
        let new = settings(&[("version", "2.0.0".into()), ("endpoint", PropertyValue::from("a").into_secret())]);
        assert_eq!(diff_config(&old, &new), DiffResponse::default());
        let changed = diff_config(&old, &settings(&[("endpoint", "b".into())]));
        assert_eq!(changed.changes(), DiffChanges::DiffSome);
        assert!(changed.replaces.is_empty());
        assert_eq!(changed.diffs, ["endpoint"]);
    }

    #[test]
    fn first_record_of_types_is_no_change() {
        let with_type = |token: &str| settings(&[(RESOURCE_TYPES, PropertyValue::Array(vec![token.into()]))]);

        assert_eq!(diff_config(&settings(&[]), &with_type("a")).changes(), DiffChanges::DiffNone);
        assert_eq!(diff_config(&with_type("a"), &with_type("a")).changes(), DiffChanges::DiffNone);
        assert_eq!(diff_config(&with_type("a"), &with_type("b")).changes(), DiffChanges::DiffUnknown);
    }

    #[test]
    fn diff_ignores_setting_encoding() {
        let native = PropertyValue::Object(settings(&[("a", PropertyValue::Bool(true))]));
        let of = |value: PropertyValue| settings(&[("nested", value)]);
        for (old, new, expected) in [
            (r#"{"a": true}"#, native.clone(), DiffChanges::DiffNone),
            (r#"{"a":true}"#, r#"{ "a": true }"#.into(), DiffChanges::DiffNone),
            ("true", PropertyValue::Bool(true), DiffChanges::DiffNone),
            ("4", PropertyValue::Number(4.0), DiffChanges::DiffNone),
            ("1.10", "1.1".into(), DiffChanges::DiffSome),
            ("token", PropertyValue::from("token").into_secret(), DiffChanges::DiffUnknown),
        ] {
            assert_eq!(diff_config(&of(old.into()), &of(new)).changes(), expected, "{old}");
        }
        assert_eq!(diff_config(&of(native), &of(r#"{"a": false}"#.into())).diffs, ["nested"]);
    }
}
