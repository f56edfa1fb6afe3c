//! Finds the inputs that only repeat a bridged provider's defaults. The schema has no defaults, but a plan shows them.

use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::Field;

use crate::changes::is_zero;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::resource::PriorState;

/// Returns the `candidates` that `inputs` can omit without changing the `stored` object or a future replacement.
pub(crate) async fn default_inputs<'f>(
    request: &EngineRequest,
    stored: &PriorState,
    inputs: &PropertyMap,
    mut candidates: Vec<&'f Field>,
) -> Result<Vec<&'f Field>, RequestError> {
    let without = |omitted: &[&Field]| {
        let mut rest = inputs.clone();
        rest.retain(|name, _| !omitted.iter().any(|field| *field.pulumi == **name));
        rest
    };
    let is_blank = |field: &&Field| inputs.get(&*field.pulumi).is_some_and(|value| is_zero(value, &field.shape));

    // Plan a new object without the candidates, so that the provider fills in its defaults.
    let mut create_plan = request.speculative_plan(&request.null_state()?, without(&candidates), &[]).await;
    if create_plan.is_err() {
        // The provider needs at least one of the candidates, so retry and omit only the blank ones.
        candidates.retain(is_blank);
        create_plan = request.speculative_plan(&request.null_state()?, without(&candidates), &[]).await;
    }
    let defaults = create_plan?.planned;

    candidates.retain(|field| match (defaults.attribute(&field.terraform), stored.value.attribute(&field.terraform)) {
        (Some(default), Some(value)) => same_value(default, value) || (default.is_null() && is_blank(field)),
        _ => false,
    });
    if candidates.is_empty() || request.speculative().check_inputs(&without(&candidates)).await?.is_err() {
        return Ok(Vec::new());
    }

    // Confirm that omitting the candidates leaves the existing object unchanged.
    let plan = request.speculative_plan(stored, without(&candidates), &[]).await?;
    Ok(if plan.action == Action::NoOp { candidates } else { Vec::new() })
}
