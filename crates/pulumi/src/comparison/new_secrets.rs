//! Finds stored outputs that reveal a value which the program or the schema has since marked as secret.
//!
//! The engine keeps the outputs of an unchanged resource. It only encrypts an output that the SDK lists, or whose whole
//! input is secret, so nested secrets and their copies need an update.

use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::request::EngineRequest;
use crate::request::former_type::rewrite_outputs;
use crate::resource::{PriorState, ResourceEdit};
use crate::secrets::sensitive_inputs::mark_secret_inputs;
use crate::state::go_bridge::DELTA;
use crate::translate::outputs;

/// Returns `true` if writing the `stored` state again would encrypt such an output.
pub(crate) fn stores_secret_in_plaintext(
    request: &EngineRequest,
    stored: &PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<bool, RequestError> {
    Ok(reveals_sensitive_output(request, stored, edit.outputs) || reveals_secret_input(request, stored, edit)?)
}

/// Returns `true` if the schema marks more values of an output as sensitive than the state encrypts.
fn reveals_sensitive_output(request: &EngineRequest, stored: &PriorState, stored_outputs: &PropertyMap) -> bool {
    request.fields().fields().any(|field| {
        let Some(output) = stored_outputs.get(&*field.pulumi).filter(|output| !output.is_secret()) else {
            return false;
        };

        // The Go bridge encrypts only the sensitive parts of an output, which is enough.
        let declared = outputs::field_property(field, &stored.value);
        declared.is_some_and(|declared| secret_scalar_count(&declared, false) > secret_scalar_count(output, false))
    })
}

fn reveals_secret_input(
    request: &EngineRequest,
    stored: &PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<bool, RequestError> {
    if !edit.inputs.values().any(PropertyValue::contains_secret) {
        return Ok(false);
    }

    // The Go bridge marks fewer inputs and outputs. That difference alone must not change a switched stack.
    let old_inputs = mark_secret_inputs(edit.old_inputs.clone(), request.fields());
    let has_new_secret = edit.inputs.iter().any(|(name, input)| {
        secret_count(input, false) > old_inputs.get(name).map_or(0, |old| secret_count(old, false))
    });

    let may_reveal = |name: &String, output: &PropertyValue| match edit.inputs.get(name) {
        Some(input) if input.is_secret() => false,
        Some(input) if input.contains_secret() && !output.contains_secret() => true,
        // The delta always encrypts the values that it copies.
        None if name == DELTA => false,
        _ => has_new_secret && !output.is_secret(),
    };
    let candidates: Vec<_> = edit.outputs.iter().filter(|(name, output)| may_reveal(name, output)).collect();
    if candidates.is_empty() {
        return Ok(false);
    }

    let config = request.config_with_prior(edit.inputs.clone(), &stored.value, edit.ignored)?;
    let rewritten = rewrite_outputs(&request.speculative(), stored, &config)?;

    Ok(candidates.iter().any(|(name, _)| rewritten.get(*name).is_some_and(PropertyValue::contains_secret)))
}

/// Counts the values in `value` that are secret or inside a secret.
fn secret_count(value: &PropertyValue, inside_secret: bool) -> usize {
    let is_secret = inside_secret || value.is_secret();
    let nested: usize = value.plain().children().map(|child| secret_count(child, is_secret)).sum();

    nested + usize::from(is_secret)
}

/// Counts the strings, numbers and booleans in `value` that are secret or inside a secret.
fn secret_scalar_count(value: &PropertyValue, inside_secret: bool) -> usize {
    let is_secret = inside_secret || value.is_secret();

    match value.plain() {
        PropertyValue::String(_) | PropertyValue::Number(_) | PropertyValue::Bool(_) => usize::from(is_secret),
        other => other.children().map(|child| secret_scalar_count(child, is_secret)).sum(),
    }
}
