//! Reads and validates the `x-reset` keyword.

use denobridge_core::cty::Value;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use serde_json::Value as Json;

use super::shape::Shape;
use super::{OnMissing, SchemaLocation, convert_nested, from_script};
use crate::client::values;
use crate::package::ProviderError;
use crate::package::error::SchemaErrorKind;
use crate::package::rules::RESET;

/// Returns the `x-reset` value of a property. `allowed` holds the values of its enum, if it has one.
pub(super) fn read_reset(
    keyword: Option<&Json>,
    shape: &Shape,
    allowed: &[Value],
    location: &SchemaLocation<'_>,
) -> Result<Option<Value>, ProviderError> {
    let invalid = |reason: String| location.error(SchemaErrorKind::Invalid(reason));
    let unsupported = |reason: &str| {
        let reason = Hinted::new(format!("`{RESET}` {reason}")).or_hint("use `x-computed` or a default instead");
        invalid(reason.to_string())
    };

    // The plan of a dynamic attribute must repeat the configuration, so it could not show the reset.
    if matches!(shape, Shape::Dynamic { .. }) && shape.contains_reset() {
        return Err(unsupported("is not supported inside a dynamic value"));
    }

    let Some(keyword) = keyword else { return Ok(None) };
    if keyword.is_null() {
        return Err(unsupported("must not be null"));
    }

    let value = values::from_json(keyword).map_err(|error| invalid(format!("`{RESET}`: {error}")))?;
    let mut mismatches = Vec::new();
    convert_nested(RESET, &mut mismatches, |mismatches| from_script(shape, &value, OnMissing::UseNull, mismatches));
    if let Some(mismatch) = mismatches.first() {
        return Err(invalid(mismatch.to_string()));
    }

    if !allowed.is_empty() && !allowed.iter().any(|allowed| same_value(allowed, &value)) {
        return Err(invalid(format!("`{RESET}` must be one of the values of the enum")));
    }

    Ok(Some(value))
}
