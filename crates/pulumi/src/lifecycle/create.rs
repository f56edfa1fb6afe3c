//! Create: plans a new resource, and applies the plan unless this is a preview.

use super::action::create_action;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::replacement::{self, Replacements};
use crate::request::EngineRequest;
use crate::resource::AppliedResource;

pub(crate) async fn create(
    request: &EngineRequest,
    replacements: &Replacements,
    inputs: PropertyMap,
) -> Result<AppliedResource, RequestError> {
    if request.is_action() {
        return create_action(request, inputs).await;
    }
    request.register_secrets(&[&inputs]);

    // If this creation is part of a replacement, first report the dependents that may be lost with the old object.
    let replacement = replacement::announce_creation(request, replacements).await?;

    let plan = request.with_requested_replacement().plan_creation(inputs.clone()).await?;
    if request.is_preview() {
        let id = request.id_attribute(&plan.planned).unwrap_or_default();
        return Ok(AppliedResource { id, outputs: request.preview_outputs(&plan), output_errors: Vec::new() });
    }

    replacement::apply_creation(request, replacements, plan, &inputs, replacement).await
}
