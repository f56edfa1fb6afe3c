//! Value conversions shared by the typed adapters.

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics};

use super::failure::Failure;
use super::precision::ExactValue;
use crate::model::{Model, ModelProblem};

/// The fix for a stored state that lacks a required field.
const NEW_FIELD_ADVICE: &str = " If the field is new, the provider must give it a default, declare it as an `Option`, \
    or raise `VERSION` and set it in an upgrade step.";

/// Converts a value to a model. `label` names the request field in errors, such as `prior state`.
pub(super) fn decode_model<M: Model>(label: &str, value: &Value) -> Result<M, Diagnostics> {
    M::from_value(value).map_err(|error| {
        let mut detail = format!("Failed to convert the {label} to model {}: {error}.", M::NAME);
        if matches!(label, "state" | "prior state") && *error.problem() == ModelProblem::Null {
            detail.push_str(NEW_FIELD_ADVICE);
        }

        Diagnostic::error("Value conversion error", detail).at(error.path()).into()
    })
}

/// Like [`decode_model`], but also records the exact value.
pub(super) fn decode_exact<M: Model>(label: &str, value: &Value) -> Result<(M, ExactValue), Diagnostics> {
    let model = decode_model(label, value)?;
    let exact = ExactValue::new(value, &model);
    Ok((model, exact))
}

/// Runs the field validators and, if they pass, `validate`. Skips `validate` while the model cannot represent an
/// unknown value. The host validates again once all values are known.
pub(super) fn validate_model<M: Model>(
    config: &Value,
    validate: impl FnOnce(&M) -> Result<(), Failure>,
) -> Diagnostics {
    let mut diagnostics = M::check_all(config);
    if diagnostics.has_errors() {
        return diagnostics;
    }

    match M::from_value(config) {
        Ok(config) => diagnostics.extend(to_diagnostics(validate(&config))),
        Err(error) if *error.problem() == ModelProblem::Unknown => {}
        Err(error) => diagnostics.push(error.to_diagnostic()),
    }
    diagnostics
}

/// Converts a unit result to diagnostics.
pub(super) fn to_diagnostics(outcome: Result<(), Failure>) -> Diagnostics {
    outcome.err().map(Failure::into_diagnostics).unwrap_or_default()
}

/// Returns the success value, or appends the failure to `diagnostics`.
pub(super) fn ok_or_report<T>(outcome: Result<T, Failure>, diagnostics: &mut Diagnostics) -> Option<T> {
    match outcome {
        Ok(value) => Some(value),
        Err(failure) => {
            diagnostics.extend(failure.into_diagnostics());
            None
        }
    }
}
