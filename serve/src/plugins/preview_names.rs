//! Converts a preview's changes to the names and values that integrations receive from the providers.

use std::path::Path;
use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::cty::{Marks, Type, Value, json};
use denobridge_integrations::pulumi_preview::{
    MASKED_SECRET, PreviewState, PreviewStep, Properties, ResourceChange, ResourceState,
};
use denobridge_pulumi::property_value::PropertyValue;
use denobridge_pulumi::property_value::json::{decode, encode_value, is_secret};
use denobridge_pulumi::property_value::wire::{SIGNATURE_KEY, UNKNOWN, is_unknown};
use denobridge_pulumi::translate::inputs::{self, Origin};
use denobridge_pulumi::translate::outputs;
use denobridge_pulumi::{ComponentKind, Parameter};
use denobridge_registry::Environment;
use denobridge_sdk_gen::{ObjectNames, Package};
use serde_json::Value as Json;

use super::PluginPackages;
use crate::identity::{PluginIdentity, VERSION};
use crate::layers::Layers;
use crate::script_package::Release;

/// The inputs that the engine adds to a provider's settings.
const ENGINE_INPUTS: [&str; 3] = ["__internal", "pluginDownloadURL", "version"];

/// A package that denobridge serves.
pub struct NamedPackage {
    pub(crate) package: Package,
    pub(crate) plugin: String,
    /// The provider's address, as integrations see it.
    pub(crate) address: String,
    /// See [`PreviewStep::is_guarded`].
    pub(crate) is_guarded: bool,
}

impl NamedPackage {
    /// Loads a package as its plugin would in `dir`, without configuring the provider.
    pub async fn load(
        plugin: String,
        release: Option<Release>,
        parameter: Parameter,
        dir: &Path,
    ) -> Result<Self, String> {
        let process = Environment::of_process();
        let variables = process.variables().map(|(name, value)| (name.to_owned(), value.to_owned()));
        let environment = Environment::new(variables, dir);

        let identity = PluginIdentity { name: plugin.clone(), version: VERSION.to_owned() };
        let layers = Layers::default();
        let source =
            PluginPackages::new(identity, release, &environment, &layers).map_err(|error| error.to_string())?;
        let served = source.packages.resolve(&Call::new(), parameter).await;
        source.shutdown().await;

        let package = served.map_err(|error| error.to_string())?.package;
        let address = layers.take_latest_address().ok_or("the package has no provider")?;
        Ok(Self { package, plugin, address, is_guarded: false })
    }

    /// Returns the name of the Pulumi package.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.package.names.package
    }

    /// Returns `true` if the resource belongs to this package.
    ///
    /// A stack can also use an official package with the same name.
    fn serves(&self, change: &ResourceChange) -> bool {
        // The engine records the name of a parameterized package's plugin under `__internal`. Without that name, the
        // plugin is named after the package.
        let internal = change.provider_inputs.as_ref().and_then(|inputs| inputs.get("__internal"));
        let is_same_plugin =
            internal.is_none_or(|internal| internal["name"].as_str().unwrap_or(self.name()) == self.plugin);

        change.package() == self.name() && is_same_plugin
    }
}

/// Converts resource changes to preview steps. Resources of `packages` get Terraform names; all others keep Pulumi's.
pub fn to_preview_steps(changes: &[ResourceChange], packages: &[&NamedPackage]) -> Result<Vec<PreviewStep>, String> {
    changes.iter().filter_map(|change| to_preview_step(change, packages).transpose()).collect()
}

fn to_preview_step(change: &ResourceChange, packages: &[&NamedPackage]) -> Result<Option<PreviewStep>, String> {
    let candidates = || packages.iter().filter(|package| package.serves(change));

    for package in candidates() {
        let names = &package.package.names;
        let Some(component) = names.try_component(change.token()).map_err(|error| error.to_string())? else { continue };

        // Pulumi models an action as a resource, but integrations see it through separate hooks, so skip it here.
        if component.kind != ComponentKind::Resource {
            return Ok(None);
        }

        let typed_fields = component.fields.fields().filter(|field| !field.ty.has_dynamic());
        return Ok(Some(PreviewStep {
            provider: package.address.as_str().into(),
            type_name: Arc::clone(&component.type_name),
            typed_attributes: typed_fields.map(|field| Arc::clone(&field.terraform)).collect(),
            provider_settings: convert_settings(change, Some(&names.provider)),
            // Any of the candidates could serve the resource, so all of them must enforce the checked preview.
            is_guarded: candidates().all(|package| package.is_guarded),
            ..convert_change(change, Some(&component.fields))?
        }));
    }

    // No known package defines this resource, so it keeps its Pulumi names.
    convert_change(change, None).map(Some)
}

/// The states of a [`PreviewStep`].
#[derive(Clone, Copy, PartialEq, Eq)]
enum StateKind {
    Prior,
    Proposed,
    Planned,
}

fn convert_change(change: &ResourceChange, names: Option<&ObjectNames>) -> Result<PreviewStep, String> {
    // With a name table, properties get their Terraform names and types. Without one, they keep their Pulumi names.
    let convert = |state: Option<&ResourceState>, kind: StateKind| {
        let Some(state) = state else { return Ok(PreviewState::default()) };
        let properties = merge_properties(state, kind);

        let value = match names {
            Some(names) => to_terraform_value(&properties, names, kind == StateKind::Planned),
            None => Some(to_dynamic_value(&Json::Object(properties))),
        };
        value.map(|value| PreviewState::from(&value)).ok_or_else(|| format!("invalid properties for {}", change.urn))
    };
    let attribute = |key: &String| match names.and_then(|names| names.by_pulumi(key)) {
        Some(field) => Arc::clone(&field.terraform),
        None => key.as_str().into(),
    };

    Ok(PreviewStep {
        urn: change.urn.as_str().into(),
        action: change.action,
        provider: change.package().into(),
        type_name: change.token().into(),
        prior: convert(change.old.as_ref(), StateKind::Prior)?,
        proposed: convert(change.new.as_ref(), StateKind::Proposed)?,
        planned: convert(change.new.as_ref(), StateKind::Planned)?,
        requires_replace: change.keys.iter().map(attribute).collect(),
        typed_attributes: Vec::new(),
        previous_urn: change.old.as_ref().map(|old| old.urn.clone()).filter(|urn| *urn != change.urn),
        is_import: change.is_import,
        is_removal: change.is_removal,
        provider_settings: convert_settings(change, None),
        is_guarded: false,
    })
}

fn merge_properties(state: &ResourceState, kind: StateKind) -> Properties {
    let inputs = state.inputs.clone().unwrap_or_default();
    let outputs = state.outputs.as_ref().map(|outputs| filter_secret_outputs(outputs, state)).unwrap_or_default();

    let mut properties = Properties::new();
    if !state.id.is_empty() && kind != StateKind::Proposed {
        properties.insert("id".to_owned(), state.id.as_str().into());
    }

    // Later entries win: outputs take precedence in the prior state, and inputs in the planned state.
    match kind {
        StateKind::Prior => properties.extend(inputs.into_iter().chain(outputs)),
        StateKind::Proposed => properties.extend(inputs),
        StateKind::Planned => properties.extend(outputs.into_iter().chain(inputs)),
    }

    // Drop Pulumi's internal properties.
    properties.retain(|name, _| !name.starts_with("__"));
    properties
}

/// Converts a change's provider settings. As in a Terraform plan, only settings that the user specified are included.
fn convert_settings(change: &ResourceChange, names: Option<&ObjectNames>) -> PreviewState {
    let unknown = || PreviewState::from(&Value::unknown(Type::Dynamic));
    let Some(mut inputs) = change.provider_inputs.clone() else { return unknown() };
    inputs.retain(|name, _| !ENGINE_INPUTS.contains(&name.as_str()));

    // SDKs and stack files encode settings that are not strings as JSON.
    for (name, input) in &mut inputs {
        let is_string = names.and_then(|names| names.by_pulumi(name)).is_some_and(|field| field.ty == Type::String);
        if !is_string
            && let Some(text) = input.as_str()
            && let Ok(decoded) = serde_json::from_str::<Json>(text)
            && !decoded.is_number()
        {
            *input = decoded;
        }
    }

    let Some(names) = names else { return PreviewState::from(&to_dynamic_value(&inputs.into())) };
    let Some(settings) = to_terraform_value(&inputs, names, false) else { return unknown() };

    // The converted object has every attribute of the schema, so select those that were in the inputs.
    let attributes = inputs.keys().filter_map(|name| {
        let field = names.by_pulumi(name)?;
        let value = settings.attribute(&field.terraform)?;
        Some((Arc::clone(&field.terraform), value.clone()))
    });
    PreviewState::from(&Value::object(attributes))
}

/// Omits each hidden output whose input contains a secret.
///
/// The engine hides a whole output if one of its entries is secret, whereas the input still shows the other entries.
fn filter_secret_outputs(outputs: &Properties, state: &ResourceState) -> Properties {
    let mut filtered = Properties::new();
    for (name, output) in outputs {
        let input = state.inputs.as_ref().and_then(|inputs| inputs.get(name));
        if is_hidden(output) && input.is_some_and(has_secret) {
            continue;
        }
        filtered.insert(name.clone(), output.clone());
    }
    filtered
}

/// Returns `true` if Pulumi has replaced the value because it is a secret.
fn is_hidden(json: &Json) -> bool {
    json == MASKED_SECRET || json.as_object().is_some_and(is_secret)
}

fn has_secret(json: &Json) -> bool {
    match json {
        _ if is_hidden(json) => true,
        Json::Object(fields) => fields.values().any(has_secret),
        Json::Array(items) => items.iter().any(has_secret),
        _ => false,
    }
}

/// Converts Pulumi properties to a Terraform object. If `is_plan` is set, missing computed attributes become unknown.
fn to_terraform_value(properties: &Properties, names: &ObjectNames, is_plan: bool) -> Option<Value> {
    let redacted = properties.iter().map(|(name, value)| (name.clone(), secrets_to_unknown(value))).collect();
    let properties = decode(&redacted).ok()?;
    let (value, problems) = inputs::root(&properties, names, Origin::State);

    // Convert to Pulumi outputs and back, which marks the attributes that the schema declares sensitive.
    let (mut value, _) = inputs::root(&outputs::root(&value, names), names, Origin::State);

    // An attribute is unknown if the provider may still compute it, or if its value could not be converted.
    let invalid_paths: Vec<_> = problems.iter().map(|problem| problem.path().to_string()).collect();
    for field in names.fields() {
        let may_be_computed = is_plan && field.computed && value.attribute(&field.terraform).is_none_or(Value::is_null);
        let is_invalid = invalid_paths.iter().any(|path| path.split(['.', '[']).next() == Some(&field.pulumi));
        if may_be_computed || is_invalid {
            value = value.with_attribute(Arc::clone(&field.terraform), Value::unknown(field.ty.clone()));
        }
    }

    Some(value)
}

/// Replaces secrets and assets with unknown values, because the event log omits their contents.
fn secrets_to_unknown(json: &Json) -> Json {
    match json {
        _ if is_hidden(json) => encode_value(&PropertyValue::Unknown.into_secret()),
        Json::Object(fields) if fields.contains_key(SIGNATURE_KEY) => UNKNOWN.into(),
        Json::Object(fields) => fields.iter().map(|(name, field)| (name, secrets_to_unknown(field))).collect(),
        Json::Array(items) => items.iter().map(secrets_to_unknown).collect(),
        other => other.clone(),
    }
}

fn to_dynamic_value(json: &Json) -> Value {
    let unknown = || Value::unknown(Type::Dynamic);
    match json {
        _ if is_hidden(json) => unknown().with_marks(Marks::SENSITIVE),
        Json::Object(fields) if fields.contains_key(SIGNATURE_KEY) => unknown(),
        Json::Object(fields) => {
            Value::object(fields.iter().map(|(name, field)| (name.as_str(), to_dynamic_value(field))))
        }
        Json::Array(items) => Value::tuple(items.iter().map(to_dynamic_value)),
        Json::String(text) if is_unknown(text) => unknown(),
        scalar => json::from_json(scalar, &json::implied_type(scalar)).unwrap_or_else(|_| unknown()),
    }
}

#[cfg(test)]
mod tests {
    use denobridge_integrations::protocol::Action;
    use serde_json::json;

    use super::*;

    #[test]
    fn deletion_keeps_siblings_of_secret() {
        let secret = json!({ SIGNATURE_KEY: "1b47061264138c4ac30d75fd1eb44270", "ciphertext": "[secret]" });
        let old = json!({"inputs": {"tags": {"env": "production", "key": secret}}, "outputs": {"tags": secret}});
        let old = serde_json::from_value(old).ok();
        let change = ResourceChange { old, ..ResourceChange::new(String::new(), Action::Delete) };
        let prior = serde_json::to_value(convert_change(&change, None).unwrap().prior).unwrap();
        assert_eq!(prior["known"]["tags"]["env"], "production");
        assert_eq!(prior["sensitive"]["tags"], json!({"env": null, "key": true}));
    }
}
