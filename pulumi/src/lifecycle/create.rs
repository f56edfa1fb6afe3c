//! Create: plans a new resource, and applies the plan unless this is a preview.

use super::{EngineRequest, ResourceEdit};
use crate::assets;
use crate::deployment::live_objects::InputSummary;
use crate::errors::RequestError;
use crate::lifecycle::plan::{AppliedResource, ResourcePlan};
use crate::property_value::PropertyMap;

impl EngineRequest {
    pub(crate) async fn create(&self, inputs: PropertyMap) -> Result<AppliedResource, RequestError> {
        if self.is_action() {
            return self.create_action(inputs).await;
        }
        self.register_secrets(&[&inputs]);
        self.clear_own_forecast();
        let plan = self.plan_creation(inputs.clone()).await?;
        if self.is_preview() {
            let id = self.id_attribute(&plan.planned).unwrap_or_default();
            return Ok(AppliedResource { id, outputs: self.preview_outputs(&plan), output_errors: Vec::new() });
        }
        let _turn =
            self.deployment.objects.begin_creation(&InputSummary::new(&self.type_name, self.fields(), &inputs)).await;
        let applied = self.apply(plan, &inputs).await.map_err(|failure| self.with_order_hint(failure))?;
        if let Some(old) = self.progress().replaces {
            self.deployment.objects.with_replacement(old, |replacement| replacement.created = true);
        }
        self.finish_apply(&ResourceEdit::unchanged(&applied.outputs, &inputs));
        Ok(applied)
    }

    pub(super) async fn plan_creation(&self, mut inputs: PropertyMap) -> Result<ResourcePlan, RequestError> {
        assets::load(&mut inputs).await?;
        let nothing = self.null_state()?;
        let config = self.config_with_prior(inputs, &nothing.value, &[])?;
        self.plan(nothing, config).await
    }
}
