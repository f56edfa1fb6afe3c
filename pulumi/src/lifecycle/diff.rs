//! Diff: reports what would change, and whether the resource must be replaced.

use std::sync::Arc;

use denobridge_core::planning::Action;
use denobridge_sdk_gen::PropertyPath;

use super::prior::Prior;
use super::recovery::{Current, UNTAINT};
use super::{EngineRequest, ignored, unknowns};
use crate::deployment::LiveObject;
use crate::errors::Failure;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::state::Status;
use crate::translate::outputs;

/// A stored resource and the inputs that the program now gives it.
#[derive(Clone, Copy)]
pub(crate) struct Edit<'e> {
    pub(crate) outputs: &'e PropertyMap,
    pub(crate) old_inputs: &'e PropertyMap,
    pub(crate) inputs: &'e PropertyMap,
    /// The paths of the `ignoreChanges` option.
    pub(crate) ignored: &'e [PropertyPath],
}

impl<'e> Edit<'e> {
    /// A stored resource in a request that carries no new inputs.
    pub(crate) fn none(outputs: &'e PropertyMap, old_inputs: &'e PropertyMap) -> Self {
        Self { outputs, old_inputs, inputs: old_inputs, ignored: &[] }
    }

    pub(super) fn live_object(&self, applied: bool) -> Arc<LiveObject> {
        let (outputs, inputs, ignored) = (self.outputs.clone(), self.inputs.clone(), self.ignored.to_vec());
        Arc::new(LiveObject { outputs, inputs, ignored, applied })
    }
}

impl EngineRequest {
    pub(crate) async fn diff(&self, edit: &Edit<'_>) -> Result<DiffResponse, Failure> {
        if self.is_action() {
            return self.diff_action(edit.outputs, edit.old_inputs, edit.inputs.clone(), edit.ignored).await;
        }
        self.learn(&[edit.outputs, edit.old_inputs, edit.inputs]);
        if self.is_probe(edit) {
            return self.probe(edit).await;
        }
        let progress = self.progress();
        if progress.refreshed && !progress.checked {
            // The engine only displays this result, as the outcome of the refresh.
            self.track(|progress| progress.refreshed = false);
            return self.diff_from(self.prior(edit.outputs).await?, edit).await;
        }
        let mut response = self.diff_edit(edit).await?;
        if progress.checked && response.changes() == DiffChanges::DiffNone {
            // An earlier run may have deleted the object and failed to replace it. The engine then creates it whatever the
            // diff, but only probes its dependents if this flag is set.
            response.delete_before_replace = self.deletes_first(None, edit.inputs);
        }
        if self.is_bridged() && response.delete_before_replace && !response.replaces.is_empty() {
            self.warn_of_other_plugins();
        }
        let live = progress.checked.then(|| edit.live_object(false));
        self.track(|progress| {
            progress.has_changes = Some(response.changes() == DiffChanges::DiffSome);
            progress.live = live;
        });
        Ok(response)
    }

    /// Compares the inputs with the real state of the object, as far as that is known.
    pub(super) async fn diff_edit(&self, edit: &Edit<'_>) -> Result<DiffResponse, Failure> {
        let (status, name) = (self.status(edit.outputs)?, &self.subject.name);
        if status == Status::Tainted {
            self.warn_once(&format!(
                "{name:?} is tainted because its creation failed, so it must be replaced.\n\
                 hint: to keep the object, run `pulumi up` once with {UNTAINT}={name:?}"
            ));
            return self.forced_replacement(edit).await;
        }
        let stored = self.prior(edit.outputs).await?;
        let prior = match self.current(&stored, edit, false).await? {
            Current::Stored(prior) => prior,
            Current::Refreshed(prior) => {
                self.warn_of_outdated(&stored, &prior);
                prior
            }
            Current::Gone => {
                self.warn_once(&format!("{name:?} no longer exists, so it must be created again"));
                return self.forced_replacement(edit).await;
            }
        };
        let response = self.diff_from(prior, edit).await?;
        // Only an update can remove a mark, or store the state under the resource's new type.
        if response.changes() == DiffChanges::DiffNone
            && (status != Status::Ready || self.needs_rewrite(edit.outputs, &stored.value))
        {
            let has_detailed_diff = status != Status::Ready;
            return Ok(DiffResponse { changes: DiffChanges::DiffSome.into(), has_detailed_diff, ..Default::default() });
        }
        Ok(response)
    }

    /// The engine displays stored values as the old ones, even where a refresh has found others.
    fn warn_of_outdated(&self, stored: &Prior, found: &Prior) {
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

    async fn diff_from(&self, prior: Prior, edit: &Edit<'_>) -> Result<DiffResponse, Failure> {
        let ignored = match edit.ignored {
            [] => Vec::new(),
            paths => ignored::resolvable(paths, &outputs::root(&prior.value, self.fields())),
        };
        let config = self.config_over(edit.inputs.clone(), &prior.value, &ignored)?;
        let plan = self.plan(prior, config).await?;
        if plan.action == Action::NoOp && plan.config.is_wholly_known() {
            return Ok(no_changes());
        }
        if plan.action != Action::Replace {
            let blocks = unknowns::uncounted_blocks(&self.schema()?.block, &plan.config);
            for field in blocks.filter_map(|nested| self.fields().by_terraform(&nested.name)) {
                self.warn_once(&format!(
                    "`{}` is unknown, so the update of {:?} may require a replacement.\n\
                     hint: set the `protect` option to prevent a replacement",
                    field.pulumi, self.subject.name
                ));
            }
        }
        let detailed = self.changes(&plan, &Edit { ignored: &ignored, ..*edit });
        if detailed.is_empty() {
            return Ok(no_changes());
        }
        Ok(DiffResponse {
            // Also set for an update, which `replaceOnChanges` can turn into a replacement.
            delete_before_replace: self.deletes_first(Some(&plan), edit.inputs),
            diffs: detailed.properties(),
            replaces: detailed.replaced(),
            changes: DiffChanges::DiffSome.into(),
            detailed_diff: detailed.into_wire(),
            has_detailed_diff: true,
            ..DiffResponse::default()
        })
    }

    /// A replacement that no property causes. Like the engine's own `--replace`, it names the ID.
    async fn forced_replacement(&self, edit: &Edit<'_>) -> Result<DiffResponse, Failure> {
        // The provider and policies must accept the new object before the old one is deleted.
        self.plan_creation(edit.inputs.clone()).await?;
        Ok(DiffResponse {
            changes: DiffChanges::DiffSome.into(),
            replaces: vec!["id".to_owned()],
            delete_before_replace: self.deletes_first(None, edit.inputs),
            ..DiffResponse::default()
        })
    }
}

pub(super) fn no_changes() -> DiffResponse {
    DiffResponse { changes: DiffChanges::DiffNone.into(), has_detailed_diff: true, ..DiffResponse::default() }
}
