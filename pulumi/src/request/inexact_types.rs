//! Warns about output values that Pulumi's protocol or the types of an edition 1 SDK cannot represent.

use denobridge_core::cty::{Number, Value, ValueKind};
use denobridge_core::hinted::Hinted;
use denobridge_sdk_gen::{Field, ObjectNames, SdkLanguage, Shape};

use super::EngineRequest;
use crate::translate::inputs;

/// The counter that denobridge adds to a script's resource. An import leaves it null, and programs rarely read it.
pub(crate) const WRITE_ONLY_VERSION: &str = "write_only_props_version";

/// Why an SDK cannot hold a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Loss {
    /// The integer needs more than 32 bits.
    Range,
    /// The output is null, but the SDK declares it as always present.
    Absence,
}

impl Loss {
    fn affects(self, language: SdkLanguage) -> bool {
        language.has_32_bit_integers() || (self == Self::Absence && language == SdkLanguage::Go)
    }

    fn describe(self) -> &'static str {
        match self {
            Self::Range => "does not fit in the SDK's 32-bit integer, so the program receives a wrong value",
            Self::Absence => {
                "is null, but the SDK declares it as always present, so the program may receive an empty value"
            }
        }
    }
}

impl EngineRequest {
    /// Warns about values in a resource's state or a function's result that the program's SDK cannot represent.
    pub(crate) fn warn_about_inexact_types(&self, value: &Value) {
        self.warn_about_rounded_outputs(value);

        let Some(hint) = self.package.served.package.names.edition_hint() else { return };

        let mut losses = Vec::new();
        let requires_computed = true;
        find_losses(value, self.fields(), "", requires_computed, &mut losses);

        for (path, loss) in losses {
            if self.deployment.sdk.project_language().is_some_and(|language| loss.affects(language)) {
                let token = &self.subject.token;
                let message = format!("the output `{path}` of {token} {}", loss.describe());
                self.warn_once(&Hinted::new(message).or_hint(hint));
            }
        }
    }

    /// Warns about each computed field of a state or a result that has a rounded integer.
    fn warn_about_rounded_outputs(&self, object: &Value) {
        for field in self.fields().fields().filter(|field| field.computed) {
            if let Some(value) = object.attribute(&field.terraform) {
                self.warn_if_rounded(format_args!("the output `{}`", field.pulumi), value);
            }
        }
    }

    /// Warns if `value` has an integer that loses digits in Pulumi's protocol, which only has doubles.
    pub(crate) fn warn_if_rounded(&self, subject: impl std::fmt::Display, value: &Value) {
        // The user cannot change the types of a bridged provider, and many of them return unused 64-bit IDs.
        if self.is_bridged() || !has_rounded_integer(value) {
            return;
        }

        // Quote no number, because it may be secret.
        let token = &self.subject.token;
        let message =
            format!("{subject} of {token} has an integer above 2^53, so the program receives a rounded value");
        self.warn_once(&Hinted::new(message).or_hint("make the script or provider return the value as a string"));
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

/// Returns `true` if the field is an enum. Enums cannot overflow, because the SDK declares an enum with large values
/// as a number instead of an integer.
fn is_enum(field: &Field) -> bool {
    field.annotations.as_ref().is_some_and(|annotations| !annotations.enum_values.is_empty())
}

/// Collects the paths of the outputs that an SDK cannot represent.
///
/// `requires_computed` is `false` for an object whose type also serves as an input, where computed fields are optional.
fn find_losses(
    object: &Value,
    names: &ObjectNames,
    parent: &str,
    requires_computed: bool,
    losses: &mut Vec<(String, Loss)>,
) {
    for field in names.properties().filter(|field| field.is_output() && &*field.terraform != WRITE_ONLY_VERSION) {
        let Some(value) = object.attribute(&field.terraform) else { continue };
        let path = || format!("{parent}{}", field.pulumi);

        // The SDK declares such an output as always present, so its type cannot hold null.
        if value.is_null() && requires_computed && field.computed && is_primitive(field) {
            losses.push((path(), Loss::Absence));
        }

        for_each_element(value, &field.shape, &mut |element, shape| match (element.kind(), shape) {
            (ValueKind::Object(_), Shape::Object(nested)) => {
                let is_output_only = !field.is_input() || (requires_computed && !parent.is_empty());
                find_losses(element, nested, &format!("{}.", path()), is_output_only, losses);
            }
            // Pulumi's `integer` type only has 32 bits.
            (ValueKind::Number(number), Shape::Number) if field.is_whole() && !is_enum(field) => {
                let is_too_large = number.to_i64().is_none_or(|integer| i32::try_from(integer).is_err());
                if is_too_large {
                    losses.push((path(), Loss::Range));
                }
            }
            _ => {}
        });
    }
}

fn is_primitive(field: &Field) -> bool {
    matches!(field.shape, Shape::String | Shape::Number | Shape::Bool)
}

/// Calls `visit` for each innermost element of a collection, or for `value` itself if it is not a collection.
fn for_each_element(value: &Value, shape: &Shape, visit: &mut dyn FnMut(&Value, &Shape)) {
    let Some(element) = shape.element() else { return visit(value, shape) };

    for child in value.children() {
        for_each_element(child, element, visit);
    }
}
