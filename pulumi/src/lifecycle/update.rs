//! Update: plans from the current state, and applies the plan unless this is a preview.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::{Action, same_value};

use crate::assets;
use crate::errors::RequestError;
use crate::inputs::ignore_changes;
use crate::property_value::PropertyMap;
use crate::replacement::guard::{self, ObjectOrigin};
use crate::request::plan::ResourcePlan;
use crate::request::prior_state::PriorState;
use crate::request::recovery::CurrentState;
use crate::request::{EngineRequest, ResourceEdit};
use crate::state::ResourceStatus;

/// The hint for a failed read before an update with ignored properties.
const UNREADABLE_HINT: &str = "the object must be read so that the properties in `ignoreChanges` keep their values. To \
    update it without that read, remove the option";

impl EngineRequest {
    pub(crate) async fn update(&self, edit: &ResourceEdit<'_>) -> Result<PropertyMap, RequestError> {
        if self.is_action() {
            return self.update_action(edit.outputs, edit.inputs.clone()).await.map(|applied| applied.outputs);
        }

        self.secrets().register(edit.outputs, edit.old_inputs);
        self.register_secrets(&[edit.inputs]);

        let stored = self.prior_state(edit.outputs, edit.old_inputs).await?;

        // The engine only updates an unchanged resource if its last operation failed.
        let is_retry = self.is_bridged() && self.progress().has_changes == Some(false);
        let (prior, mut refreshed) = match self.current_state(&stored, edit, is_retry).await? {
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
        let only_state_changes = plan.action == Action::NoOp
            && ((refreshed && !finishes_create) || self.needs_rewrite(edit.outputs, &stored.value));

        // The provider may write the whole object, so ignored properties need their current values.
        if !refreshed
            && !only_state_changes
            && let Some(prior) = self.read_ignored(&stored, edit).await?
        {
            plan = self.plan_update(prior, edit).await?;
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
            self.apply_update(plan, &stored, edit).await?
        };

        self.with_progress(|progress| progress.stored = None);
        let updated = ResourceEdit { outputs: &outputs, old_inputs: edit.inputs, ..*edit };
        guard::protect(self, &updated, ObjectOrigin::Existing);
        Ok(outputs)
    }

    /// Returns the `stored` state with the server's values of the ignored properties, if any of them drifted.
    async fn read_ignored(
        &self,
        stored: &PriorState,
        edit: &ResourceEdit<'_>,
    ) -> Result<Option<PriorState>, RequestError> {
        if edit.ignored.is_empty() || self.is_state_only() || self.is_unconfigured() {
            return Ok(None);
        }

        let current = match self.read_state(stored).await {
            Ok(Some(current)) => current,
            // The object may have moved with a renamed dependency, so let the provider decide whether the update works.
            Ok(None) => {
                let name = &self.subject.name;
                let message = format!("{name:?} was not found, so its ignored properties have their stored values.");
                self.warn_once(&Hinted::new(message).or_hint("if the object was deleted, run `pulumi up --refresh`"));
                return Ok(None);
            }
            // The read may need a dependency that the update has yet to create.
            Err(RequestError::Provider(_)) if self.is_preview() => return Ok(None),
            Err(failure) => return Err(failure.with_hint(UNREADABLE_HINT)),
        };

        let unconfirmed =
            ignore_changes::find_unconfirmed_element(&stored.value, &current.value, edit.ignored, self.fields());
        if let Some(property) = unconfirmed {
            let message = format!(
                "a list in `{property}` changed outside Pulumi, so a path in `ignoreChanges` may select the value of \
                 another element."
            );
            let hint = "ignored values stay at their position. If the server's list has other elements or another \
                order, make the program's list match it. Then run `pulumi up --refresh`";
            return Err(self.hinted_error(Hinted::new(message).or_hint(hint)));
        }

        let value =
            ignore_changes::with_ignored_drift(&stored.value, &current.value, edit.inputs, edit.ignored, self.fields())
                .map_err(|error| self.provider_error(&[format!("property `{}`: {error}", error.path())]))?;
        let has_drifted = !same_value(&value, &stored.value);
        Ok(has_drifted.then(|| PriorState { value, ..stored.clone() }))
    }

    /// Applies the plan, and reports the results that it did not predict.
    async fn apply_update(
        &self,
        plan: ResourcePlan,
        stored: &PriorState,
        edit: &ResourceEdit<'_>,
    ) -> Result<PropertyMap, RequestError> {
        // Only a provider with the legacy type system may depart from its plan.
        let planned = plan.legacy.then(|| self.preview_outputs(&plan));
        let applied = self.apply(plan, edit.inputs).await?;

        self.warn_if_id_changed(stored, &applied.id).await;
        if let Some(planned) = planned {
            self.share_unplanned_outputs(&planned, &applied.outputs);
        }

        Ok(applied.outputs)
    }

    async fn plan_update(&self, prior: PriorState, edit: &ResourceEdit<'_>) -> Result<ResourcePlan, RequestError> {
        let mut inputs = edit.inputs.clone();
        assets::load(&mut inputs).await?;

        let config = self.config_with_prior(inputs, &prior.value, edit.ignored)?;
        self.plan(prior, config).await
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
