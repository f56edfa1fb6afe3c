//! Applies `protect` to a kept dependent. The engine only checks the dependents that a probe replaces.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;
use denobridge_hosts::pulumi_state::urn_name;
use denobridge_hosts::stored_objects::protection::{PROTECT_MARK, Protection};

use crate::deployment::reach::Reach;
use crate::errors::RequestError;
use crate::property_value::PropertyValue;
use crate::request::EngineRequest;
use crate::resource::ResourceEdit;

impl EngineRequest {
    /// Fails if deleting the parent can also delete a protected resource. `edit` has the probe's inputs.
    pub(super) async fn ensure_unprotected(
        &self,
        edit: &ResourceEdit<'_>,
        properties: &[String],
    ) -> Result<(), RequestError> {
        let command = &self.deployment.command;
        if !command.is_update || command.ignores_protect {
            return Ok(());
        }

        let Some(parent) = self.cascades().parent_to_delete() else { return Ok(()) };
        if !self.may_force_replacement(edit).await? {
            return Ok(());
        }

        let urn = &self.subject.urn;
        let Some(protection) = self.required_protection(parent.urn.as_ref().unwrap_or(urn)).await? else {
            return Ok(());
        };
        let Some(protected) = self.protected_at_risk(protection) else { return Ok(()) };
        if parent.urn.as_ref().is_some_and(|parent| protection.skips_deletion(parent)) {
            return Ok(());
        }

        let parent = parent.urn.map_or_else(|| "its dependency".to_owned(), |urn| format!("{:?}", urn_name(&urn)));
        let cause = format!("{parent} would be deleted before its replacement is created");
        if protected == urn {
            return Err(self.protected_error(&cause));
        }

        // The engine probes no further. A preview checks the next resources in their own Diff, before any deletion.
        if self.deployment.lacks_preview() {
            let message = format!(
                "{:?} has `protect` and uses {:?}, which the server may remove because {cause}.",
                urn_name(protected),
                self.subject.name
            );
            let hint = "a preview checks whether the protected resource is affected. Save one with `pulumi preview \
                --save-plan` and pass `--plan`, or run `pulumi up` with its preview";
            return Err(self.hinted_error(Hinted::new(message).or_hint(hint)));
        }

        if !self.deployment.is_applying() {
            self.continue_chain(protection, self.reach(edit, properties)).await;
        }
        Ok(())
    }

    /// In a preview, continues the check of [`Self::ensure_unprotected`] for a resource that uses a kept dependent.
    pub(super) async fn ensure_chain_unprotected(&self, edit: &ResourceEdit<'_>) -> Result<(), RequestError> {
        let is_safe = self.deployment.journal.state().endangered.is_empty();
        if is_safe || self.deployment.is_applying() {
            return Ok(());
        }

        let Some(protection) = self.protection_or_warn().await else { return Ok(()) };
        let Some(protected) = self.protected_at_risk(protection) else { return Ok(()) };
        let endangered = self.endangered_inputs().await;
        if !self.is_replaced_if_unknown(edit, &endangered).await? {
            return Ok(());
        }

        let reached = self.reached_inputs(protection, edit);
        let is_reached = reached == endangered || self.is_replaced_if_unknown(edit, &reached).await?;

        if protected != self.subject.urn {
            let reach = if is_reached { self.reach(edit, &reached) } else { Reach::Containing(Vec::new()) };
            self.continue_chain(protection, reach).await;
            return Ok(());
        }

        if is_reached {
            return Err(self.protected_error("it uses a dependent of a resource that would be deleted first"));
        }

        let message = format!(
            "{:?} {PROTECT_MARK} a replaced resource through one that exists only in the state.",
            self.subject.name
        );
        let hint = "before you run the update, check that the replaced object does not contain the protected one";
        self.warn_once(&Hinted::new(message).or_hint(hint));
        self.flush_log().await;
        Ok(())
    }

    /// Reads the stack, and warns if that fails.
    async fn protection_or_warn(&self) -> Option<&Protection> {
        let protection = self.deployment.protection(&self.subject.urn).await;
        if let Err(reason) = protection {
            let message = format!("continuing without checking `protect` on the dependents of a replacement: {reason}");
            self.engine_log().warn_once("", message);
        }

        protection.ok()
    }

    /// Returns the nearest protected resource, apart from this one if no server can remove it.
    fn protected_at_risk<'a>(&self, protection: &'a Protection) -> Option<&'a str> {
        let urn = &self.subject.urn;
        if self.is_state_only() { protection.protected_user(urn) } else { protection.nearest_protected(urn) }
    }

    /// Returns the reach of this resource, if its `properties` use an object that may be removed.
    fn reach(&self, edit: &ResourceEdit<'_>, properties: &[String]) -> Reach {
        if !self.is_state_only() {
            return Reach::All;
        }

        Reach::containing(&self.subject.urn, properties.iter().filter_map(|name| edit.old_inputs.get(name)))
    }

    /// In a preview, leaves the check to the resources that use this one. Warns if another plugin manages them.
    async fn continue_chain(&self, protection: &Protection, reach: Reach) {
        self.cascades().mark_endangered(reach);

        for protected in protection.protected_through_other_plugins(&self.subject.urn) {
            let message = format!(
                "{:?} {PROTECT_MARK} {:?} through another plugin. The server may remove both during \
                 a replacement.",
                urn_name(protected),
                self.subject.name
            );
            let hint = "check that the protected resource survives that removal before you run the update";
            self.warn_once(&Hinted::new(message).or_hint(hint));
        }
        self.flush_log().await;
    }

    /// Returns the inputs that use an endangered resource. Empty if the stack cannot be read.
    pub(super) async fn endangered_inputs(&self) -> Vec<String> {
        let urn = &self.subject.urn;
        let is_safe = self.deployment.journal.state().endangered.is_empty();
        if is_safe {
            return Vec::new();
        }

        let Ok(protection) = self.deployment.protection(urn).await else { return Vec::new() };
        let state = self.deployment.journal.state();
        let inputs = protection.dependent_inputs(urn).iter();
        inputs
            .filter(|(_, dependency)| state.endangered.contains_key(dependency))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Returns the inputs that are within the [`Reach`] of an endangered resource.
    fn reached_inputs(&self, protection: &Protection, edit: &ResourceEdit<'_>) -> Vec<String> {
        let state = self.deployment.journal.state();

        let mut reached = Vec::new();
        for (name, dependency) in protection.dependent_inputs(&self.subject.urn) {
            let Some(input) = edit.old_inputs.get(name) else { continue };

            let mut reaches = state.endangered.get(dependency).into_iter().flatten();
            if reaches.any(|reach| reach.includes(dependency, input)) {
                reached.push(name.clone());
            }
        }

        reached
    }

    /// Repeats the probe that the engine would send for `properties`.
    pub(super) async fn is_replaced_if_unknown(
        &self,
        edit: &ResourceEdit<'_>,
        properties: &[String],
    ) -> Result<bool, RequestError> {
        let mut inputs = edit.old_inputs.clone();
        for name in properties {
            inputs.entry(name.clone()).and_modify(|input| *input = PropertyValue::Unknown);
        }

        Ok(inputs != *edit.old_inputs && self.may_force_replacement(&ResourceEdit { inputs: &inputs, ..*edit }).await?)
    }

    fn protected_error(&self, cause: &str) -> RequestError {
        let message = format!("{:?} has `protect`, and the server may remove it because {cause}.", self.subject.name);
        let hint = "to accept the loss, pass `--ignore-protect`, or remove `protect` in a separate update";

        self.hinted_error(Hinted::new(message).or_hint(hint))
    }

    /// Returns `false` if the provider can change the probed properties in place.
    async fn may_force_replacement(&self, edit: &ResourceEdit<'_>) -> Result<bool, RequestError> {
        let plan = async {
            let stored = self.state_before(edit).await?;
            self.speculative_plan(&stored, edit.inputs.clone(), edit.ignored).await
        };

        match plan.await {
            Ok(plan) => Ok(plan.action == Action::Replace),
            Err(RequestError::Provider(_)) => Ok(true),
            Err(failure) => Err(failure),
        }
    }
}
