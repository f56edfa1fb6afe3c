//! Lets Diff decide about the validation failures of values that may come from the state.
//!
//! The engine replaces ignored properties with the stored inputs before Check, but only Diff receives `ignoreChanges`.
//! After an import, those inputs can be invalid, as when the provider cannot read a required password.

use denobridge_sdk_gen::PropertyPath;

use crate::errors::RequestError;
use crate::naming::autoname::AutonamingOptions;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;

/// Defers the `failures` of unchanged properties. Returns those that Check must report.
pub(super) async fn defer_stored_failures(
    request: &EngineRequest,
    mut failures: Vec<CheckFailure>,
    inputs: &PropertyMap,
    naming: &AutonamingOptions,
) -> Result<Vec<CheckFailure>, RequestError> {
    let precedes_diff = request.deployment.command.is_update && !naming.is_new() && !request.is_action();
    if failures.is_empty() || !precedes_diff {
        return Ok(failures);
    }

    let is_unchanged = |failure: &CheckFailure| {
        let plain = |inputs: &PropertyMap| inputs.get(&failure.property).map(PropertyValue::without_secrets);
        request.fields().by_pulumi(&failure.property).is_some() && plain(inputs) == plain(&naming.old_inputs)
    };

    // Validation can stop at its first errors, so repeat it without those properties until the others pass.
    let mut others = inputs.clone();
    let mut deferred = Vec::new();

    while !failures.is_empty() && failures.iter().all(is_unchanged) {
        for field in failures.iter().filter_map(|failure| request.fields().by_pulumi(&failure.property)) {
            let placeholder = if field.required { PropertyValue::Unknown } else { PropertyValue::Null };
            others.insert(field.pulumi.to_string(), placeholder);
        }
        deferred.append(&mut failures);

        failures = request.check_inputs(&others).await?.err().unwrap_or_default();
        failures.retain(|failure| deferred.iter().all(|earlier| earlier.property != failure.property));
    }

    request.with_progress(|progress| progress.deferred_failures = deferred);
    Ok(failures)
}

/// Reports the deferred failures, except those in properties with an `ignored` path.
pub(super) fn report_deferred_failures(request: &EngineRequest, ignored: &[PropertyPath]) -> Result<(), RequestError> {
    let is_ignored = |property: &str| {
        ignored.iter().filter_map(PropertyPath::first_property).any(|name| name == property || name == "*")
    };

    let reasons: Vec<_> = request
        .with_progress(|progress| std::mem::take(&mut progress.deferred_failures))
        .iter()
        .filter(|failure| !is_ignored(&failure.property))
        .map(|failure| format!("property `{}`: {}", failure.property, failure.reason))
        .collect();

    if reasons.is_empty() { Ok(()) } else { Err(request.provider_error(&reasons)) }
}
