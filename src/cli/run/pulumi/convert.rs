//! Converts a preview's changes to the names and values that integrations receive from the providers.

use std::sync::Arc;

use denobridge_core::cty::{Marks, Type, Value, json};
use denobridge_integrations::run_state::CommandDir;
use denobridge_integrations::supervisor::{PreviewState, PreviewStep};
use denobridge_pulumi::ComponentKind;
use denobridge_pulumi::property_value::json::{decode, is_secret};
use denobridge_pulumi::property_value::wire::{SIGNATURE_KEY, UNKNOWN};
use denobridge_pulumi::translate::inputs::{self, Origin};
use denobridge_pulumi::translate::outputs;
use denobridge_sdk_gen::ObjectNames;
use serde_json::{Map, Value as Json, json};

use super::events::{ResourceChange, ResourceState};
use crate::plugins::PackageRecord;

type Properties = Map<String, Json>;

/// The resources of denobridge's packages get Terraform names. All others keep Pulumi's.
pub(super) async fn to_preview_steps(
    changes: Vec<ResourceChange>,
    dir: &CommandDir,
) -> Result<Vec<PreviewStep>, String> {
    let mut packages = Vec::new();
    for record in PackageRecord::read_all(dir).map_err(|error| error.to_string())? {
        if changes.iter().any(|change| package_name(&change.token) == record.name) {
            packages.push((record.load().await?, record));
        }
    }
    let mut steps = Vec::new();
    for change in changes {
        let mut known = None;
        for (package, record) in packages.iter().filter(|(_, record)| record.name == package_name(&change.token)) {
            let component = package.names.try_component(&change.token).map_err(|error| error.to_string())?;
            known = known.or(component.map(|component| (component, record.address.as_str())));
        }
        steps.push(match known {
            // An action has hooks of its own.
            Some((component, _)) if component.kind != ComponentKind::Resource => continue,
            Some((component, address)) => {
                convert_change(&change, address, &component.type_name, Some(&component.fields))?
            }
            None => convert_change(&change, package_name(&change.token), &change.token, None)?,
        });
    }
    Ok(steps)
}

fn package_name(token: &str) -> &str {
    token.split(':').next().unwrap_or(token)
}

fn convert_change(
    change: &ResourceChange,
    provider: &str,
    type_name: &str,
    names: Option<&ObjectNames>,
) -> Result<PreviewStep, String> {
    let convert = |state: Option<&ResourceState>, has_outputs: bool, inputs_win: bool| {
        let Some(state) = state else { return Ok(PreviewState::default()) };
        let outputs =
            state.outputs.as_ref().filter(|_| has_outputs).map(|outputs| filter_secret_outputs(outputs, state));
        let mut parts = [state.inputs.as_ref(), outputs.as_ref()];
        if inputs_win {
            parts.reverse();
        }
        let id = (!state.id.is_empty() && has_outputs).then(|| ("id".to_owned(), state.id.as_str().into()));
        let visible = parts.into_iter().flatten().flatten().filter(|(name, _)| !name.starts_with("__"));
        let properties: Properties =
            id.into_iter().chain(visible.map(|(name, it)| (name.clone(), it.clone()))).collect();
        let value = match names {
            Some(names) => to_terraform_value(&properties, names, has_outputs && inputs_win),
            None => Some(to_dynamic_value(&Json::Object(properties))),
        };
        value.map(|value| PreviewState::from(&value)).ok_or_else(|| format!("invalid properties for {}", change.urn))
    };
    let attribute = |key: &String| -> Arc<str> {
        names.and_then(|names| names.by_pulumi(key)).map_or_else(|| key.as_str().into(), |it| Arc::clone(&it.terraform))
    };
    Ok(PreviewStep {
        urn: change.urn.as_str().into(),
        action: change.action,
        provider: provider.into(),
        type_name: type_name.into(),
        prior: convert(change.old.as_ref(), true, false)?,
        proposed: convert(change.new.as_ref(), false, true)?,
        planned: convert(change.new.as_ref(), true, true)?,
        requires_replace: change.keys.iter().map(attribute).collect(),
    })
}

/// Omits an output that the engine made wholly secret because of one entry, so that the input supplies the other entries.
fn filter_secret_outputs(outputs: &Properties, state: &ResourceState) -> Properties {
    let is_explained = |name: &str, output: &Json| {
        output.as_object().is_some_and(is_secret)
            && state.inputs.as_ref().and_then(|it| it.get(name)).is_some_and(has_secret)
    };
    outputs.iter().filter(|(name, it)| !is_explained(name, it)).map(|(name, it)| (name.clone(), it.clone())).collect()
}

fn has_secret(json: &Json) -> bool {
    match json {
        Json::Object(fields) => is_secret(fields) || fields.values().any(has_secret),
        Json::Array(items) => items.iter().any(has_secret),
        _ => false,
    }
}

/// The object with Terraform's names. In a plan, the provider may still choose the computed attributes that it lacks.
fn to_terraform_value(properties: &Properties, names: &ObjectNames, is_plan: bool) -> Option<Value> {
    let properties =
        decode(&properties.iter().map(|(name, it)| (name.clone(), secrets_to_unknown(it))).collect()).ok()?;
    let (value, problems) = inputs::root(&properties, names, Origin::State);
    // The round trip marks the attributes that the schema declares sensitive.
    let (mut value, _) = inputs::root(&outputs::root(&value, names), names, Origin::State);
    let unreadable: Vec<_> = problems.iter().map(|problem| problem.path().to_string()).collect();
    for field in names.fields() {
        let is_open = is_plan && field.computed && value.attribute(&field.terraform).is_none_or(Value::is_null);
        let is_unreadable = unreadable.iter().any(|path| path.split(['.', '[']).next() == Some(&field.pulumi));
        if is_open || is_unreadable {
            value = value.with_attribute(Arc::clone(&field.terraform), Value::unknown(field.ty.clone()));
        }
    }
    Some(value)
}

/// The event log omits the values of secrets and the contents of assets.
fn secrets_to_unknown(json: &Json) -> Json {
    match json {
        Json::Object(fields) if is_secret(fields) => json!({ SIGNATURE_KEY: fields[SIGNATURE_KEY], "value": UNKNOWN }),
        Json::Object(fields) if fields.contains_key(SIGNATURE_KEY) => UNKNOWN.into(),
        Json::Object(fields) => fields.iter().map(|(name, it)| (name, secrets_to_unknown(it))).collect(),
        Json::Array(items) => items.iter().map(secrets_to_unknown).collect(),
        other => other.clone(),
    }
}

fn to_dynamic_value(json: &Json) -> Value {
    let unknown = || Value::unknown(Type::Dynamic);
    match json {
        Json::Object(fields) if is_secret(fields) => unknown().with_marks(Marks::SENSITIVE),
        Json::Object(fields) if fields.contains_key(SIGNATURE_KEY) => unknown(),
        Json::Object(fields) => Value::object(fields.iter().map(|(name, it)| (name.as_str(), to_dynamic_value(it)))),
        Json::Array(items) => Value::tuple(items.iter().map(to_dynamic_value)),
        Json::String(text) if text == UNKNOWN => unknown(),
        scalar => json::from_json(scalar, &json::implied_type(scalar)).unwrap_or_else(|_| unknown()),
    }
}

#[cfg(test)]
mod tests {
    use denobridge_integrations::protocol::Action;

    use super::*;

    #[test]
    fn deletion_keeps_siblings_of_secret() {
        let secret = json!({ SIGNATURE_KEY: "1b47061264138c4ac30d75fd1eb44270", "ciphertext": "[secret]" });
        let old = json!({"inputs": {"tags": {"env": "production", "key": secret}}, "outputs": {"tags": secret}});
        let (urn, token, old) = (String::new(), String::new(), serde_json::from_value(old).ok());
        let change = ResourceChange { urn, token, action: Action::Delete, old, new: None, keys: Vec::new() };
        let prior = serde_json::to_value(convert_change(&change, "a", "a:b:C", None).unwrap().prior).unwrap();
        assert_eq!(prior["known"]["tags"]["env"], "production");
        assert_eq!(prior["sensitive"]["tags"], json!({"env": null, "key": true}));
    }
}
