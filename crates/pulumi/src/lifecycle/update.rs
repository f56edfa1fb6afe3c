//! Update: plans from the current state, and applies the plan unless this is a preview.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;

use crate::assets;
use crate::deployment::Damage;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::replacement::exposure;
use crate::replacement::guard::{self, ObjectOrigin};
use crate::request::EngineRequest;
use crate::request::recovery::CurrentState;
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};
use crate::state::ResourceStatus;

impl EngineRequest {
    pub(crate) async fn update(&self, edit: &ResourceEdit<'_>) -> Result<PropertyMap, RequestError> {
        if self.is_action() {
            return self.update_action(edit.outputs, edit.inputs.clone()).await.map(|applied| applied.outputs);
        }

        self.secrets().register(edit.outputs, edit.old_inputs);
        self.register_secrets(&[edit.inputs]);

        let stored = self.state_before(edit).await?;

        // The engine only updates an unchanged resource if its last operation failed.
        let is_retry = self.is_bridged() && self.progress().has_changes == Some(false);
        let damage = self.progress().damage;
        let force_refresh = is_retry || damage == Some(Damage::Shown);

        let (prior, mut refreshed) = match self.current_state(&stored, edit, force_refresh).await? {
            CurrentState::Stored(prior) => (prior, false),
            CurrentState::Refreshed(prior) | CurrentState::Verified(prior) => (prior, true),
            CurrentState::Gone => {
                return Err(
                    self.hinted_error(Hinted::new("the object no longer exists.").or_hint("run `pulumi up --refresh`"))
                );
            }
        };

        let mut plan = self.plan_update(prior, edit).await?;

        // Outdated state can call for a replacement that Diff ruled out by reading the object, so read it here too.
        if plan.action == Action::Replace
            && !refreshed
            && let Some(current) = self.read_state(&stored).await?
        {
            plan = self.plan_update(current, edit).await?;
            refreshed = true;
        }

        if self.stored_status(edit.outputs)? == ResourceStatus::Tainted {
            // An error hook retries a failed create as an update. A plain error would drop the object from the state.
            let error =
                Hinted::new("cannot update a resource whose creation failed.").or_hint("run `pulumi up` to replace it");
            let reason = self.format_reason(&error.to_string());
            return Err(self.partial_state_error(
                self.encode_state(&stored)?,
                &ResourceStatus::Tainted,
                edit.inputs,
                vec![reason],
            ));
        }

        // If the plan is empty and only the stored state is outdated, rewrite the state without applying.
        let finishes_create = self.may_finish_creation(&stored, &self.stored_status(edit.outputs)?);
        let is_outdated = plan.action == Action::NoOp
            && ((refreshed && !finishes_create) || self.needs_rewrite(edit.outputs, &stored.value));
        let only_state_changes = is_outdated || (self.progress().only_encrypts && !stored.is_unfinished());

        // The provider may write the whole object, so ignored properties need their current values.
        if !refreshed
            && !only_state_changes
            && let Some(prior) = self.read_ignored(&stored, edit).await?
        {
            plan = self.plan_update(prior, edit).await?;
        }

        if !refreshed && !only_state_changes && !self.is_preview() {
            plan = self.with_server_values(plan, edit).await?;
        }

        if plan.action == Action::Replace {
            return Err(self.unplanned_replacement_error(&plan));
        }

        if self.is_preview() {
            return Ok(self.preview_outputs(&plan));
        }

        let outputs = if only_state_changes {
            self.rewrite_outputs(&plan.prior, &plan.config)?
        } else {
            // Apply even an empty plan, because that is how a script finishes a failed creation.
            let applied = self.apply(plan, edit.inputs).await?;
            self.warn_if_id_changed(&stored, &applied.id).await;
            applied.outputs
        };

        self.with_progress(|progress| progress.stored = None);
        let updated = ResourceEdit { outputs: &outputs, old_inputs: edit.inputs, ..*edit };
        guard::protect(self, &updated, ObjectOrigin::Existing);

        // The record of damage depends on the state, which has just changed.
        match damage {
            Some(Damage::New) => self.cascades().record(&[self.keys().record(&outputs, edit.inputs)]),
            Some(Damage::Shown) => exposure::remove_record(&self.deployment, self.keys(), edit),
            None => {}
        }
        Ok(outputs)
    }

    async fn plan_update(&self, prior: PriorState, edit: &ResourceEdit<'_>) -> Result<ResourcePlan, RequestError> {
        let mut inputs = edit.inputs.clone();
        assets::load(&mut inputs).await?;

        let config = self.config_with_prior(inputs, &prior.value, edit.ignored)?;
        let plan = self.plan(prior, config).await?;
        self.with_unconfirmed_inputs(plan, edit).await
    }

    /// Plans again with the values that Diff has read and that the program leaves to the server, as Terraform would.
    async fn with_server_values(
        &self,
        plan: ResourcePlan,
        edit: &ResourceEdit<'_>,
    ) -> Result<ResourcePlan, RequestError> {
        let values = self.with_progress(|progress| std::mem::take(&mut progress.server_values));
        if values.is_empty() {
            return Ok(plan);
        }

        let mut prior = plan.stored_prior();
        for (name, value) in values {
            prior.value = prior.value.with_attribute(name, value);
        }
        self.plan_update(prior, edit).await
    }

    fn unplanned_replacement_error(&self, plan: &ResourcePlan) -> RequestError {
        let paths: Vec<_> =
            plan.requires_replace.iter().map(|path| format!("`{}`", self.fields().to_pulumi(path))).collect();
        let message = format!(
            "an update was planned, but the provider now requires a replacement because of {}.",
            paths.join(", ")
        );
        self.hinted_error(Hinted::new(message).or_hint("run `pulumi up --refresh`"))
    }
}
