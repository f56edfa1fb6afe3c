//! Create: plans a new resource, and applies the plan unless this is a preview.

use super::{Edit, EngineRequest};
use crate::assets;
use crate::deployment::objects::InputSummary;
use crate::errors::Failure;
use crate::lifecycle::plan::{AppliedResource, Plan};
use crate::property_value::PropertyMap;

impl EngineRequest {
    pub(crate) async fn create(&self, inputs: PropertyMap) -> Result<AppliedResource, Failure> {
        if self.is_action() {
            return self.create_action(inputs).await;
        }
        self.register_secrets(&[&inputs]);
        self.end_own_probes();
        let plan = self.plan_creation(inputs.clone()).await?;
        if self.is_preview() {
            let id = self.id_attribute(&plan.planned).unwrap_or_default();
            return Ok(AppliedResource { id, outputs: self.preview_outputs(&plan), left_out: Vec::new() });
        }
        let _turn =
            self.deployment.objects.begin_creation(&InputSummary::new(&self.type_name, self.fields(), &inputs)).await;
        let applied = self.apply(plan, &inputs).await.map_err(|failure| self.with_order_hint(failure))?;
        if let Some(old) = self.progress().replaces {
            self.deployment.objects.replacement(old, |replacement| replacement.created = true);
        }
        self.finish_apply(&Edit::unchanged(&applied.outputs, &inputs));
        Ok(applied)
    }

    pub(super) async fn plan_creation(&self, mut inputs: PropertyMap) -> Result<Plan, Failure> {
        assets::load(&mut inputs).await?;
        let nothing = self.null_state()?;
        let config = self.config_with_prior(inputs, &nothing.value, &[])?;
        self.plan(nothing, config).await
    }
}
