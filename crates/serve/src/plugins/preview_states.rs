//! Derives a resource's prior, proposed and planned state from the inputs and outputs in a preview.
//!
//! The engine's event log has the outputs that a provider previewed, but `pulumi preview --json` has only the inputs. A
//! value that the provider may still fill in is unknown.

use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::{same_value, with_elements};
use denobridge_integrations::protocol::Action;
use denobridge_integrations::pulumi_preview::{MASKED_SECRET, Properties, ResourceChange, ResourceState};
use denobridge_pulumi::property_value::json::is_secret;
use denobridge_pulumi::property_value::wire::{SIGNATURE_KEY, UNKNOWN, is_unknown};
use denobridge_sdk_gen::{Field, ObjectNames, Shape};
use serde_json::Value as Json;

/// The attributes that can have a default.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Defaults {
    /// Only those that the schema declares as computed.
    Computed,
    /// Also any optional string, number or boolean. Terraform's legacy plugin SDK does not declare its defaults, and
    /// only a plan shows which SDK a provider uses.
    Undeclared,
}

impl Defaults {
    fn may_fill(self, field: &Field) -> bool {
        field.computed || (self == Self::Undeclared && field.optional && field.ty.is_primitive())
    }
}

/// Returns the program's inputs.
pub(super) fn inputs(state: &ResourceState) -> Properties {
    without_internals(state.inputs.clone().unwrap_or_default())
}

/// Returns the properties of an existing object.
pub(super) fn stored(state: &ResourceState) -> Properties {
    let mut properties = id_property(state);
    properties.extend(inputs(state));
    properties.extend(outputs(state));
    properties
}

/// Returns the planned properties of a resource that denobridge serves. Its outputs are the provider's plan.
pub(super) fn previewed(state: &ResourceState) -> Properties {
    let mut properties = stored(state);
    properties.extend(inputs(state).into_iter().filter(|(name, _)| !has_output(state, name)));
    properties
}

/// Marks the attributes of a planned state as unknown if the preview lacks their values.
pub(super) fn complete_planned(
    mut planned: Value,
    change: &ResourceChange,
    names: &ObjectNames,
    defaults: Defaults,
) -> Value {
    let Some(state) = &change.new else { return planned };
    let has_outputs = state.outputs.as_ref().is_some_and(|outputs| !outputs.is_empty());

    for field in names.fields() {
        let Some(value) = planned.attribute(&field.terraform) else { continue };

        let completed = if !has_outputs || (!value.is_null() && !has_output(state, &field.pulumi)) {
            with_unknown_defaults(value, field, defaults)
        } else if value.is_null() && change.action != Action::NoOp {
            // A preview can omit an unknown output.
            with_unknown_defaults(value, field, Defaults::Computed)
        } else {
            continue;
        };
        planned = planned.with_attribute(Arc::clone(&field.terraform), completed);
    }

    planned
}

/// Adds the computed attributes of the prior state to `inputs`, as Terraform does. One that the plan changes is unknown.
pub(super) fn complete_proposed(inputs: Value, prior: Option<&Value>, planned: &Value, names: &ObjectNames) -> Value {
    let mut proposed = inputs;

    for field in names.fields().filter(|field| field.computed) {
        let name = &field.terraform;
        let Some(old) = prior.and_then(|prior| prior.attribute(name)) else { continue };
        if old.is_null() || !proposed.attribute(name).is_none_or(Value::is_null) {
            continue;
        }

        let is_kept = planned.attribute(name).is_some_and(|new| same_value(old, new));
        let value = if is_kept { old.clone() } else { Value::unknown(field.ty.clone()).with_marks(old.marks()) };
        proposed = proposed.with_attribute(Arc::clone(name), value);
    }

    proposed
}

/// Returns the planned properties of another plugin's resource.
///
/// Inputs take precedence, because such a plugin may preview the old outputs. Without a schema, only the old object
/// shows which other properties exist.
pub(super) fn native_planned(old: Option<&ResourceState>, new: &ResourceState) -> Properties {
    let mut planned = inputs(new);
    add_missing(&mut planned, outputs(new));
    add_missing(&mut planned, id_property(new));
    planned.entry("id").or_insert_with(|| UNKNOWN.into());

    if let Some(old) = old
        && outputs(new).is_empty()
    {
        let old_inputs = inputs(old);
        for (name, output) in outputs(old) {
            let old_input = old_inputs.get(&name).unwrap_or(&Json::Null);
            let value = planned.entry(name).or_insert_with(|| UNKNOWN.into());
            add_unknown_fields(value, &output, old_input);
        }
    }

    planned
}

/// Returns `true` if Pulumi has replaced the value because it is a secret.
pub(super) fn is_hidden(json: &Json) -> bool {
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

/// Returns the outputs, apart from those that are hidden because of a secret input.
fn outputs(state: &ResourceState) -> Properties {
    let mut outputs = without_internals(state.outputs.clone().unwrap_or_default());
    outputs.retain(|name, output| !is_hidden_by_input(state, name, output));
    outputs
}

/// The engine hides a whole output if one of its entries is secret, whereas the input still shows the other entries.
fn is_hidden_by_input(state: &ResourceState, name: &str, output: &Json) -> bool {
    let input = state.inputs.as_ref().and_then(|inputs| inputs.get(name));
    is_hidden(output) && input.is_some_and(has_secret)
}

/// Returns `true` if an output shows the planned value of a property.
fn has_output(state: &ResourceState, name: &str) -> bool {
    let Some(output) = state.outputs.as_ref().and_then(|outputs| outputs.get(name)) else { return false };
    !output.is_null() && !output.as_str().is_some_and(is_unknown) && !is_hidden_by_input(state, name, output)
}

fn id_property(state: &ResourceState) -> Properties {
    let mut properties = Properties::new();
    if !state.id.is_empty() {
        properties.insert("id".to_owned(), state.id.as_str().into());
    }
    properties
}

fn without_internals(mut properties: Properties) -> Properties {
    properties.retain(|name, _| !name.starts_with("__"));
    properties
}

/// Replaces each null in the value of `field` with an unknown value, if the provider may fill it in.
fn with_unknown_defaults(value: &Value, field: &Field, defaults: Defaults) -> Value {
    if value.is_null() && defaults.may_fill(field) {
        return Value::unknown(field.ty.clone()).with_marks(value.marks());
    }
    with_nested_defaults(value, &field.shape, defaults)
}

fn with_nested_defaults(value: &Value, shape: &Shape, defaults: Defaults) -> Value {
    if let Some(element) = shape.element() {
        let elements = value.children().map(|child| with_nested_defaults(child, element, defaults));
        return with_elements(value, elements.collect());
    }

    let Shape::Object(names) = shape else { return value.clone() };
    let mut object = value.clone();
    for field in names.fields() {
        if let Some(child) = value.attribute(&field.terraform) {
            object = object.with_attribute(Arc::clone(&field.terraform), with_unknown_defaults(child, field, defaults));
        }
    }
    object
}

/// Adds the fields of `source` that `target` lacks, also within nested objects.
fn add_missing(target: &mut Properties, source: Properties) {
    for (name, value) in source {
        match (target.get_mut(&name), value) {
            (None, value) => {
                target.insert(name, value);
            }
            (Some(Json::Object(target)), Json::Object(source)) if is_plain(target) && is_plain(&source) => {
                add_missing(target, source);
            }
            _ => {}
        }
    }
}

/// Adds an unknown field to `planned` for each one that the provider added to the old object's input.
fn add_unknown_fields(planned: &mut Json, old_output: &Json, old_input: &Json) {
    match (planned, old_output) {
        (Json::Object(fields), Json::Object(old_fields)) if is_plain(fields) && is_plain(old_fields) => {
            for (name, old_field) in old_fields {
                if let Some(field) = fields.get_mut(name) {
                    add_unknown_fields(field, old_field, &old_input[name]);
                } else if old_input.get(name).is_none() {
                    fields.insert(name.clone(), UNKNOWN.into());
                }
            }
        }
        (Json::Array(items), Json::Array(old_items)) => {
            for (index, (item, old_item)) in items.iter_mut().zip(old_items).enumerate() {
                add_unknown_fields(item, old_item, &old_input[index]);
            }
        }
        _ => {}
    }
}

/// Returns `false` if the object encodes a secret, an asset or another special value.
fn is_plain(object: &Properties) -> bool {
    !object.contains_key(SIGNATURE_KEY)
}
