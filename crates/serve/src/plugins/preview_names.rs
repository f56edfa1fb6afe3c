//! Converts a preview's changes to the names and values that integrations receive from the providers.

use std::path::Path;
use std::sync::Arc;

use denobridge_core::Call;
use denobridge_core::cty::{Marks, Type, Value, json};
use denobridge_integrations::pulumi_preview::{
    PreviewState, PreviewStep, Properties, ResourceChange, ResourceState, UnsetArguments,
};
use denobridge_package_support::identity::{PluginIdentity, VERSION};
use denobridge_pulumi::property_value::PropertyValue;
use denobridge_pulumi::property_value::json::{decode, encode_value};
use denobridge_pulumi::property_value::wire::{SIGNATURE_KEY, UNKNOWN, is_unknown};
use denobridge_pulumi::translate::inputs::{self, Origin};
use denobridge_pulumi::translate::outputs;
use denobridge_pulumi::{ComponentKind, Conventions, Parameter};
use denobridge_registry::Environment;
use denobridge_script_package::Release;
use denobridge_sdk_gen::{ObjectNames, Package, Shape};
use serde_json::Value as Json;

use super::PluginPackages;
use super::preview_states::{self, Defaults, is_hidden};
use crate::layers::Layers;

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
    pub(crate) defaults: Defaults,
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

        let served = served.map_err(|error| error.to_string())?;
        let defaults = match served.conventions {
            Conventions::GoBridge => Defaults::Undeclared,
            Conventions::Own => Defaults::Computed,
        };
        let address = layers.take_latest_address().ok_or("the package has no provider")?;
        Ok(Self { package: served.package, plugin, address, is_guarded: false, defaults })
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
    if change.is_component {
        return Ok(Some(convert_component(change)));
    }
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
            ..convert_change(change, &component.fields, package.defaults)?
        }));
    }

    // No known package defines this resource, so it keeps its Pulumi names.
    Ok(Some(convert_native_change(change)))
}

/// Converts a change to Terraform's names and types.
fn convert_change(change: &ResourceChange, names: &ObjectNames, defaults: Defaults) -> Result<PreviewStep, String> {
    let convert = |properties: Properties| {
        to_terraform_value(&properties, names).ok_or_else(|| format!("invalid properties for {}", change.urn))
    };
    let attribute = |key: &String| match names.by_pulumi(key) {
        Some(field) => Arc::clone(&field.terraform),
        None => key.as_str().into(),
    };

    let mut step = PreviewStep { requires_replace: change.keys.iter().map(attribute).collect(), ..bare_step(change) };
    let prior = change.old.as_ref().map(|old| convert(preview_states::stored(old))).transpose()?;
    step.prior = prior.as_ref().map(PreviewState::from).unwrap_or_default();

    if let Some(new) = &change.new {
        let planned = convert(preview_states::previewed(new))?;
        let planned = preview_states::complete_planned(planned, change, names, defaults);

        let inputs = convert(preview_states::inputs(new))?;
        step.unset = find_unset_arguments(change, &planned, &inputs, names);
        step.inputs = Some(PreviewState::from(&inputs));
        let proposed = preview_states::complete_proposed(inputs, prior.as_ref(), &planned, names);

        step.proposed = PreviewState::from(&proposed);
        step.planned = PreviewState::from(&planned);
    }
    Ok(step)
}

fn find_unset_arguments(
    change: &ResourceChange,
    planned: &Value,
    inputs: &Value,
    names: &ObjectNames,
) -> UnsetArguments {
    let Some(settings) = &change.provider_inputs else { return UnsetArguments::default() };

    // Without the plan of a configured provider, an unset argument may have a default that a policy must check.
    let outputs = change.new.as_ref().and_then(|new| new.outputs.as_ref());
    let is_configured = !settings.values().any(|setting| setting.to_string().contains(UNKNOWN));
    if !is_configured || outputs.is_none_or(Properties::is_empty) {
        return UnsetArguments::default();
    }

    UnsetArguments::from_config(planned, inputs, settings.contains_key("defaultTags"), |path| is_argument(names, path))
}

/// Returns `true` if a program may set or omit the value at `path`, which has no indices.
fn is_argument(names: &ObjectNames, path: &[&str]) -> bool {
    let [name, rest @ ..] = path else { return false };
    let Some(field) = names.by_terraform(name) else { return false };

    match (&field.shape, field.shape.element().unwrap_or(&field.shape)) {
        _ if rest.is_empty() => field.optional,
        _ if !field.optional && !field.required => false,
        (Shape::Map(_), Shape::Object(nested)) => is_argument(nested, &rest[1..]),
        (_, Shape::Object(nested)) => is_argument(nested, rest),
        _ => false,
    }
}

/// Converts a change of another plugin, whose properties keep their Pulumi names.
fn convert_native_change(change: &ResourceChange) -> PreviewStep {
    let convert = |properties: Option<Properties>| {
        properties.map(|properties| PreviewState::from(&to_dynamic_value(&properties.into()))).unwrap_or_default()
    };

    PreviewStep {
        prior: convert(change.old.as_ref().map(preview_states::stored)),
        proposed: convert(change.new.as_ref().map(preview_states::inputs)),
        planned: convert(change.new.as_ref().map(|new| preview_states::native_planned(change.old.as_ref(), new))),
        ..bare_step(change)
    }
}

/// Converts the change of a component. Empty inputs are unknown, because a component need not pass them to Pulumi.
fn convert_component(change: &ResourceChange) -> PreviewStep {
    let convert = |state: &Option<ResourceState>| match state.as_ref().map(preview_states::inputs) {
        None => PreviewState::default(),
        Some(inputs) if inputs.is_empty() => PreviewState::from(&Value::unknown(Type::Dynamic)),
        Some(inputs) => PreviewState::from(&to_dynamic_value(&inputs.into())),
    };

    PreviewStep {
        prior: convert(&change.old),
        proposed: convert(&change.new),
        planned: convert(&change.new),
        ..bare_step(change)
    }
}

/// Returns the step of a change, with Pulumi's names and without states.
fn bare_step(change: &ResourceChange) -> PreviewStep {
    PreviewStep {
        urn: change.urn.as_str().into(),
        action: change.action,
        provider: change.package().into(),
        type_name: change.token().into(),
        prior: PreviewState::default(),
        proposed: PreviewState::default(),
        inputs: None,
        planned: PreviewState::default(),
        unset: UnsetArguments::default(),
        requires_replace: change.keys.iter().map(|key| key.as_str().into()).collect(),
        typed_attributes: Vec::new(),
        previous_urn: change.old.as_ref().map(|old| old.urn.clone()).filter(|urn| *urn != change.urn),
        is_import: change.is_import,
        is_removal: change.is_removal,
        is_component: change.is_component,
        provider_settings: convert_settings(change, None),
        is_guarded: false,
    }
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
    let Some(settings) = to_terraform_value(&inputs, names) else { return unknown() };

    // The converted object has every attribute of the schema, so select those that were in the inputs.
    let attributes = inputs.keys().filter_map(|name| {
        let field = names.by_pulumi(name)?;
        let value = settings.attribute(&field.terraform)?;
        Some((Arc::clone(&field.terraform), value.clone()))
    });
    PreviewState::from(&Value::object(attributes))
}

/// Converts Pulumi properties to a Terraform object.
fn to_terraform_value(properties: &Properties, names: &ObjectNames) -> Option<Value> {
    let redacted = properties.iter().map(|(name, value)| (name.clone(), secrets_to_unknown(value))).collect();
    let properties = decode(&redacted).ok()?;
    let (value, problems) = inputs::root(&properties, names, Origin::State);

    // Convert to Pulumi outputs and back, which marks the attributes that the schema declares sensitive.
    let (mut value, _) = inputs::root(&outputs::root(&value, names), names, Origin::State);

    // An attribute is unknown if its value could not be converted.
    let invalid_paths: Vec<_> = problems.iter().map(|problem| problem.path().to_string()).collect();
    for field in names.fields() {
        let is_invalid = invalid_paths.iter().any(|path| path.split(['.', '[']).next() == Some(&field.pulumi));
        if is_invalid {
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
        let prior = serde_json::to_value(convert_native_change(&change).prior).unwrap();
        assert_eq!(prior["known"]["tags"]["env"], "production");
        assert_eq!(prior["sensitive"]["tags"], json!({"env": null, "key": true}));
    }

    #[test]
    fn missing_outputs_of_other_plugins_are_unknown() {
        let old = json!({
            "inputs": {"acl": "private", "disk": {"size": 1}, "tags": {"env": "dev"}},
            "outputs": {"acl": "private", "arn": "a", "disk": {"size": 1, "encrypted": true}, "tags": {"env": "dev"}},
        });
        let new = json!({"inputs": {"disk": {"size": 2}, "tags": {}}});
        let [old, new] = [old, new].map(|state| serde_json::from_value(state).ok());

        let change = ResourceChange { old, new, ..ResourceChange::new(String::new(), Action::Replace) };
        let planned = serde_json::to_value(convert_native_change(&change).planned).unwrap();
        let disk = json!({"size": null, "encrypted": true});
        assert_eq!(planned["unknown"], json!({"acl": true, "arn": true, "id": true, "disk": disk, "tags": {}}));
        assert_eq!(planned["known"]["disk"]["size"], 2);
    }
}
