//! Takes over a resource that an alias moved from another provider, such as a dynamic or a bridged provider.
//!
//! The engine sends the other provider's outputs under the new URN. They are passed to the provider as a state move,
//! with the engine's ID.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::provider::{MoveResourceStateRequest, RawState};
use denobridge_core::well_known::FOREIGN_PULUMI_RESOURCE;
use denobridge_sdk_gen::{Field, ObjectNames, Shape};

use super::EngineRequest;
use super::former_type::move_state;
use crate::conventions::Conventions;
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::resource::PriorState;
use crate::state;
use crate::translate::align;

/// The property in which a dynamic provider stores its code.
const DYNAMIC_PROVIDER: &str = "__provider";
/// The input that makes a command run again.
const TRIGGERS: &str = "triggers";

/// Returns `true` if another provider wrote these outputs.
pub(crate) fn is_foreign(request: &EngineRequest, outputs: &PropertyMap) -> bool {
    if request.is_bridged() || request.is_action() || has_own_record(outputs) {
        return false;
    }

    // A Rust provider may be the successor of a bridged one, whose outputs it can read if they include the ID.
    let lacks_id = request.fields().fields().any(|field| field.is_id && !outputs.contains_key(&*field.pulumi));
    request.package.served.is_script_package() || lacks_id || outputs.contains_key(DYNAMIC_PROVIDER)
}

/// Converts the outputs of another provider.
pub(super) async fn foreign_state(
    request: &EngineRequest,
    outputs: &PropertyMap,
    old_inputs: &PropertyMap,
) -> Result<PriorState, RequestError> {
    // A provider need not repeat its inputs in its outputs. The program can supply the inputs again, so only
    // outputs count as dropped.
    let mut dropped = Vec::new();
    let mut properties = rename_fields(old_inputs, request.fields(), "", &mut Vec::new());
    let mut produced = outputs.clone();
    produced.retain(|name, value| !name.starts_with("__") && old_inputs.get(name) != Some(value));
    properties.extend(rename_fields(&produced, request.fields(), "", &mut dropped));

    // The provider compares the triggers of a command with the configuration.
    if let Some(triggers) = old_inputs.get(TRIGGERS) {
        properties.entry(TRIGGERS.to_owned()).or_insert_with(|| triggers.clone());
    }
    properties.insert("id".to_owned(), PropertyValue::String(request.stored_id.clone()));

    let stored = state::read(Conventions::Own, &properties, request.fields())?;
    let provider_request = MoveResourceStateRequest {
        source_type_name: FOREIGN_PULUMI_RESOURCE.to_owned(),
        source_state: RawState { json: stored.raw, ..RawState::default() },
        target_type_name: Arc::clone(&request.type_name),
        ..MoveResourceStateRequest::default()
    };
    let moved = move_state(request, provider_request).await?;

    let value = align::with_marks_of(&moved.value, &stored.value);

    // An output is also lost if it has another type than its attribute.
    let is_lost = |field: &Field| value.attribute(&field.terraform).is_none_or(Value::is_null);
    for (name, output) in &produced {
        if !is_blank(output) && matching_field(request.fields(), name).is_some_and(is_lost) {
            dropped.push(name.clone());
        }
    }
    warn_about_dropped_outputs(request, &dropped);

    Ok(PriorState { value, ..moved })
}

fn warn_about_dropped_outputs(request: &EngineRequest, paths: &[String]) {
    if paths.is_empty() {
        return;
    }

    let message = format!(
        "the takeover of {:?} drops the stored outputs `{}`, which its new type does not have.",
        request.subject.name,
        paths.join("`, `")
    );
    let hint = "to keep an output, declare one with the same name and type in a package before you apply the \
                takeover";
    request.warn_once(&Hinted::new(message).or_hint(hint));
}

/// Returns the error for a takeover that the engine would carry out as a replacement.
pub(crate) fn foreign_replacement_error(request: &EngineRequest) -> RequestError {
    let message = "Pulumi would replace the object instead of letting this resource take it over.";
    let hint = "apply the alias without options that force a replacement, such as `replacementTrigger`. Older \
                versions of Pulumi also require the default provider";
    let reason = Hinted::new(message).or_hint(hint);
    request.hinted_error(reason)
}

/// Returns the error for the deletion of an object that another provider created.
pub(crate) fn foreign_deletion_error(request: &EngineRequest) -> RequestError {
    let message = "this resource has not taken over the object yet, so it cannot delete it.";
    let reason = Hinted::new(message).or_hint("run `pulumi up` with the alias first");
    request.hinted_error(reason)
}

/// Returns `true` if the outputs have the metadata record of a script or a Rust provider, or a damaged one. The bridges
/// write a record of the same name, without `form`.
fn has_own_record(outputs: &PropertyMap) -> bool {
    match state::parse_metadata(outputs, state::META) {
        Ok(record) => record.is_some_and(|fields| fields.contains_key("form")),
        Err(_) => true,
    }
}

/// Finds the attribute for a property of another provider. Python programs name theirs in snake case.
fn matching_field<'n>(names: &'n ObjectNames, name: &str) -> Option<&'n Field> {
    let field = names.by_pulumi(name).or_else(|| names.by_terraform(name));
    field.filter(|field| !field.is_id)
}

/// Gives properties the names of their attributes, at any depth. Adds the paths of the others to `dropped`.
fn rename_fields(
    properties: &PropertyMap,
    names: &ObjectNames,
    prefix: &str,
    dropped: &mut Vec<String>,
) -> PropertyMap {
    let mut renamed = PropertyMap::new();

    for (name, value) in properties {
        let path = format!("{prefix}{name}");
        if let Some(field) = matching_field(names, name) {
            renamed.insert(field.pulumi.to_string(), rename_nested(value, &field.shape, &path, dropped));
        } else if !is_blank(value) && path != "id" && !dropped.contains(&path) {
            dropped.push(path);
        }
    }
    renamed
}

fn rename_nested(value: &PropertyValue, shape: &Shape, path: &str, dropped: &mut Vec<String>) -> PropertyValue {
    // The keys of a map may be secret, so a path does not name an element.
    let element_path = format!("{path}[*]");

    let renamed = match (value.plain(), shape) {
        (PropertyValue::Object(fields), Shape::Object(names)) => {
            PropertyValue::Object(rename_fields(fields, names, &format!("{path}."), dropped))
        }
        (PropertyValue::Object(entries), Shape::Map(element)) => {
            let entries = entries.iter();
            PropertyValue::Object(
                entries
                    .map(|(key, entry)| (key.clone(), rename_nested(entry, element, &element_path, dropped)))
                    .collect(),
            )
        }
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => PropertyValue::Array(
            items.iter().map(|item| rename_nested(item, element, &element_path, dropped)).collect(),
        ),
        _ => return value.clone(),
    };

    if value.is_secret() { renamed.into_secret() } else { renamed }
}

fn is_blank(value: &PropertyValue) -> bool {
    match value.plain() {
        PropertyValue::String(text) => text.is_empty(),
        other => other.is_null(),
    }
}
