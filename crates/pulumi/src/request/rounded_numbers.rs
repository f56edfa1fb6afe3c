//! Warns about integers that Pulumi's protocol cannot represent.

use denobridge_core::cty::{Number, Value};
use denobridge_core::hinted::Hinted;

use super::EngineRequest;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::translate::inputs;

/// 2^53. Larger integers are rounded to a double, which may be this one.
const FIRST_INEXACT_INTEGER: f64 = 9_007_199_254_740_992.0;

/// Warns about each new or changed input that has a number which Pulumi may have rounded.
pub(crate) fn warn_about_rounded_inputs(request: &EngineRequest, inputs: &PropertyMap, old_inputs: &PropertyMap) {
    for (name, input) in inputs.iter().filter(|(_, input)| has_large_number(input)) {
        if old_inputs.get(name).is_none_or(|old| old.without_secrets() != input.without_secrets()) {
            let message = format!("`{name}` has a whole number above 2^53, which Pulumi may have rounded");
            request.warn_once(&Hinted::new(message).or_hint("pass the exact number as a string"));
        }
    }
}

/// Warns about each computed field of a state or a result that has a rounded integer.
pub(crate) fn warn_about_rounded_outputs(request: &EngineRequest, object: &Value) {
    for field in request.fields().fields().filter(|field| field.computed) {
        if let Some(value) = object.attribute(&field.terraform) {
            warn_if_rounded(request, format_args!("the output `{}`", field.pulumi), value);
        }
    }
}

/// Warns if `value` has an integer that loses digits in Pulumi's protocol, which only has doubles.
pub(crate) fn warn_if_rounded(request: &EngineRequest, subject: impl std::fmt::Display, value: &Value) {
    // The user cannot change the types of a bridged provider, and many of them return unused 64-bit IDs.
    if request.is_bridged() || !has_rounded_integer(value) {
        return;
    }

    // Quote no number, because it may be secret.
    let token = &request.subject.token;
    let message = format!("{subject} of {token} has an integer above 2^53, so the program receives a rounded value");
    request.warn_once(&Hinted::new(message).or_hint("make the script or provider return the value as a string"));
}

fn has_large_number(value: &PropertyValue) -> bool {
    match value.plain() {
        PropertyValue::Number(number) => number.abs() >= FIRST_INEXACT_INTEGER,
        value => value.children().any(has_large_number),
    }
}

fn has_rounded_integer(value: &Value) -> bool {
    match value.as_number() {
        Some(number) => number.is_integer() && is_rounded(number),
        None => value.children().any(has_rounded_integer),
    }
}

fn is_rounded(number: &Number) -> bool {
    // A number beyond the range of a double becomes an exact string. 1e30 is no double either, but prints the same.
    let prints_differently = inputs::exact(number.to_f64()).is_some_and(|printed| printed != *number);
    prints_differently && number.to_f64_exact().is_none()
}
