//! Keeps the values that the provider rejects out of refreshed inputs.
//!
//! The engine copies ignored properties from the stored inputs into the program's, and Check cannot tell the two apart.
//! A server's value can be invalid as an input, and SDKv2 returns conflicting zero values for unset arguments. Keeping
//! the old input hides no drift, because Diff compares the program with the outputs.

use denobridge_core::cty::Value;
use denobridge_core::planning;

use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::request::validate::CheckedInputs;

/// Returns the `refreshed` inputs, with the `old` value of each property whose change causes an error or a warning.
pub(super) async fn without_rejected_drift(
    request: &EngineRequest,
    refreshed: PropertyMap,
    old: &PropertyMap,
    state: &Value,
) -> PropertyMap {
    if refreshed == *old || count_diagnostics(request, &refreshed, state).await == 0 {
        return refreshed;
    }

    let tolerated = count_diagnostics(request, old, state).await;
    let mut accepted = old.clone();

    for name in old.keys().filter(|name| refreshed.get(*name) != old.get(*name)) {
        let mut candidate = accepted.clone();
        match refreshed.get(name) {
            Some(value) => candidate.insert(name.clone(), value.clone()),
            None => candidate.remove(name),
        };

        if count_diagnostics(request, &candidate, state).await <= tolerated {
            accepted = candidate;
        }
    }

    accepted
}

/// Validates inputs silently. Inputs that cannot reach the provider's validation have the highest count.
async fn count_diagnostics(request: &EngineRequest, inputs: &PropertyMap, state: &Value) -> usize {
    let validation = async {
        let config = request.config_with_prior(inputs.clone(), state, &[]).ok()?;
        planning::conform_config(&request.schema().ok()?.block, &config).ok()?;

        let checked = CheckedInputs { config, own: Value::object::<&str>([]) };
        request.speculative().validate(&checked).await.ok()
    };

    validation.await.map_or(usize::MAX, |diagnostics| diagnostics.iter().count())
}
