//! Diff: reports what would change, and whether the resource must be replaced.

use std::sync::Arc;

use denobridge_core::planning::Action;
use denobridge_sdk_gen::PropertyPath;

use super::prior_state::PriorState;
use super::recovery::{CurrentState, UNTAINT_ENV_VAR};
use super::{EngineRequest, ignore_changes, unknowns};
use crate::NOT_IN_SAVED_PLAN;
use crate::deployment::live_objects::ApplyStatus;
use crate::deployment::{DeleteFirstReason, RefreshStatus};
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::state::ResourceStatus;
use crate::translate::{inputs, outputs};

/// A stored resource and the inputs that the program now gives it.
#[derive(Clone, Copy)]
pub(crate) struct ResourceEdit<'e> {
    pub(crate) outputs: &'e PropertyMap,
    pub(crate) old_inputs: &'e PropertyMap,
    pub(crate) inputs: &'e PropertyMap,
    /// The paths of the `ignoreChanges` option.
    pub(crate) ignored: &'e [PropertyPath],
}

impl<'e> ResourceEdit<'e> {
    /// A stored resource in a request that carries no new inputs.
    pub(crate) fn unchanged(outputs: &'e PropertyMap, old_inputs: &'e PropertyMap) -> Self {
        Self { outputs, old_inputs, inputs: old_inputs, ignored: &[] }
    }
}

impl EngineRequest {
    pub(crate) async fn diff(&self, edit: &ResourceEdit<'_>) -> Result<DiffResponse, RequestError> {
        if self.is_action() {
            return self.diff_action(edit.outputs, edit.old_inputs, edit.inputs.clone(), edit.ignored).await;
        }
        self.register_resource_secrets(edit.outputs, edit.old_inputs);
        self.register_secrets(&[edit.inputs]);
        if self.is_probe(edit) {
            return self.diff_dependent(edit).await;
        }
        let progress = self.progress();
        // After Read, the engine only displays the result, as the outcome of the refresh.
        match progress.refresh {
            RefreshStatus::Read if !progress.checked => {
                self.with_progress(|progress| progress.refresh = RefreshStatus::Done);
                return Ok(self
                    .diff_against_state(self.prior_state(edit.outputs, edit.old_inputs).await?, edit)
                    .await?
                    .response);
            }
            RefreshStatus::Skipped if !progress.checked => return Ok(empty_diff()),
            _ => {}
        }
        let DiffOutcome { mut response, deletes_first } = self.diff_edit(edit).await?;
        let has_changes = response.changes() == DiffChanges::DiffSome;
        self.with_progress(|progress| progress.has_changes = Some(has_changes));
        if progress.checked {
            // Also set without changes: an earlier run may have deleted the object and failed to replace it. The engine
            // then creates it whatever the diff, but only probes its dependents if this flag is set.
            response.delete_before_replace = deletes_first.is_some();
            self.with_progress(|progress| {
                progress.stored = Some(Arc::new(edit.outputs.clone()));
                progress.deletes_first = deletes_first;
            });
            self.guard_object(edit, if has_changes { ApplyStatus::Changing } else { ApplyStatus::Unchanged });
        }
        Ok(response)
    }

    /// Compares the inputs with the real state of the object, as far as that is known.
    pub(super) async fn diff_edit(&self, edit: &ResourceEdit<'_>) -> Result<DiffOutcome, RequestError> {
        let (status, name) = (self.stored_status(edit.outputs)?, &self.subject.name);
        if status == ResourceStatus::Tainted {
            self.warn_once(&format!(
                "{name:?} is tainted because its creation failed, so it must be replaced.\n\
                 hint: to keep the object, run `pulumi up` once with {UNTAINT_ENV_VAR}={name:?}"
            ));
            let (old, _) = inputs::root(edit.outputs, self.fields(), inputs::Origin::State);
            // The provider and policies must accept the new object before the old one is deleted.
            let plan = self.plan_creation(edit.inputs.clone()).await?;
            return Ok(DiffOutcome::forced_replacement(self.delete_first_reason(&old, &plan, edit.inputs)));
        }
        let stored = self.prior_state(edit.outputs, edit.old_inputs).await?;
        let (prior, is_verified) = match self.current_state(&stored, edit, false).await? {
            CurrentState::Stored(prior) => (prior, false),
            CurrentState::Verified(prior) => (prior, true),
            CurrentState::Refreshed(prior) => {
                self.warn_outdated_state(&stored, &prior);
                (prior, true)
            }
            // The engine would refuse the replacement and abandon the rest of the plan.
            CurrentState::Gone if self.deployment.command.plan_forbids_replacement(&self.subject.urn) => {
                self.mark_unverified(edit.outputs);
                self.mark_deleted(edit.outputs);
                self.warn_once(&format!(
                    "{name:?} {NOT_IN_SAVED_PLAN}.\n\
                     hint: run `pulumi up` on this machine to create it, or `pulumi up --refresh` on another"
                ));
                return Ok(DiffOutcome { response: empty_diff(), deletes_first: None });
            }
            CurrentState::Gone => {
                let absence = self.not_found_message(edit);
                self.warn_once(&format!(
                    "{name:?} {absence}, so it must be created again.\n\
                     hint: if the `protect` option prevents that, run `pulumi up --refresh`"
                ));
                self.plan_creation(edit.inputs.clone()).await?;
                return Ok(DiffOutcome::forced_replacement(Some(DeleteFirstReason::Gone)));
            }
        };
        let mut diff = self.diff_against_state(prior, edit).await?;
        if diff.response.changes() == DiffChanges::DiffNone {
            if is_verified && self.progress().checked {
                self.mark_verified(edit);
            }
            // Only an update can remove a mark, or store the state under the resource's new type.
            if status != ResourceStatus::Ready || self.needs_rewrite(edit.outputs, &stored.value) {
                let (changes, has_detailed_diff) = (DiffChanges::DiffSome.into(), status != ResourceStatus::Ready);
                diff.response = DiffResponse { changes, has_detailed_diff, ..DiffResponse::default() };
            }
        }
        Ok(diff)
    }

    /// The engine displays stored values as the old ones, even where a refresh has found others.
    fn warn_outdated_state(&self, stored: &PriorState, found: &PriorState) {
        let names: Vec<_> = self.outdated_inputs(stored, found).map(|field| format!("`{}`", field.pulumi)).collect();
        if !names.is_empty() {
            self.warn_once(&format!(
                "the state of {:?} has outdated values for {}. The plan uses the current values, but the diff \
                 displays the stored ones.\n\
                 hint: run `pulumi refresh` to update the state",
                self.subject.name,
                names.join(", ")
            ));
        }
    }

    async fn diff_against_state(
        &self,
        prior: PriorState,
        edit: &ResourceEdit<'_>,
    ) -> Result<DiffOutcome, RequestError> {
        let ignored = match edit.ignored {
            [] => Vec::new(),
            paths => ignore_changes::resolvable_paths(paths, &outputs::root(&prior.value, self.fields())),
        };
        let config = self.config_with_prior(edit.inputs.clone(), &prior.value, &ignored)?;
        let plan = self.plan(prior, config).await?;
        let deletes_first = self.delete_first_reason(&plan.prior.value, &plan, edit.inputs);
        if plan.action == Action::NoOp && plan.config.is_wholly_known() {
            return Ok(DiffOutcome { response: empty_diff(), deletes_first });
        }
        if plan.action != Action::Replace {
            let blocks = unknowns::blocks_with_unknown_count(&self.schema()?.block, &plan.config);
            for field in blocks.filter_map(|nested| self.fields().by_terraform(&nested.name)) {
                self.warn_once(&format!(
                    "`{}` is unknown, so the update of {:?} may require a replacement.\n\
                     hint: set the `protect` option to prevent a replacement",
                    field.pulumi, self.subject.name
                ));
            }
        }
        let detailed = self.detailed_diff(&plan, &ResourceEdit { ignored: &ignored, ..*edit });
        if detailed.is_empty() {
            return Ok(DiffOutcome { response: empty_diff(), deletes_first });
        }
        let response = DiffResponse {
            // Also set for an update, which `replaceOnChanges` can turn into a replacement.
            delete_before_replace: deletes_first.is_some(),
            diffs: detailed.changed_properties(),
            replaces: detailed.replaced_properties(),
            changes: DiffChanges::DiffSome.into(),
            detailed_diff: detailed.into_wire(),
            has_detailed_diff: true,
            ..DiffResponse::default()
        };
        Ok(DiffOutcome { response, deletes_first })
    }
}

/// A response, with the reason for its order of replacement.
pub(super) struct DiffOutcome {
    pub(super) response: DiffResponse,
    deletes_first: Option<DeleteFirstReason>,
}

impl DiffOutcome {
    /// A replacement that no property causes. Like the engine's own `--replace`, it names the ID.
    fn forced_replacement(deletes_first: Option<DeleteFirstReason>) -> Self {
        let response = DiffResponse {
            changes: DiffChanges::DiffSome.into(),
            replaces: vec!["id".to_owned()],
            delete_before_replace: deletes_first.is_some(),
            ..DiffResponse::default()
        };
        Self { response, deletes_first }
    }
}

pub(super) fn empty_diff() -> DiffResponse {
    DiffResponse { changes: DiffChanges::DiffNone.into(), has_detailed_diff: true, ..DiffResponse::default() }
}
