//! Applies `protect` to a kept dependent. The engine only checks the dependents that a probe replaces.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;
use denobridge_hosts::pulumi_state::urn_name;
use denobridge_hosts::stored_objects::protection::{PROTECT_MARK, Protection};

use super::cascade::CascadeTracker;
use super::protected_links::required_protection;
use super::tracking::Replacements;
use super::tracking::reach::Reach;
use crate::errors::RequestError;
use crate::property_value::PropertyValue;
use crate::request::EngineRequest;
use crate::resource::ResourceEdit;

/// Fails if deleting the parent can also delete a protected resource. `edit` has the probe's inputs.
pub(super) async fn ensure_unprotected(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
    properties: &[String],
) -> Result<(), RequestError> {
    let command = &request.deployment.command;
    if !command.is_update || command.ignores_protect {
        return Ok(());
    }

    let Some(parent) = CascadeTracker::of(request, replacements).parent_to_delete() else { return Ok(()) };
    if !may_force_replacement(request, edit).await? {
        return Ok(());
    }

    let urn = &request.subject.urn;
    let Some(protection) = required_protection(request, replacements, parent.urn.as_ref().unwrap_or(urn)).await? else {
        return Ok(());
    };
    let Some(protected) = protected_at_risk(request, protection) else { return Ok(()) };
    if parent.urn.as_ref().is_some_and(|parent| protection.skips_deletion(parent)) {
        return Ok(());
    }

    let parent = parent.urn.map_or_else(|| "its dependency".to_owned(), |urn| format!("{:?}", urn_name(&urn)));
    let cause = format!("{parent} would be deleted before its replacement is created");
    if protected == urn {
        return Err(protected_error(request, &cause));
    }

    // The engine probes no further. A preview checks the next resources in their own Diff, before any deletion.
    if request.deployment.lacks_preview() {
        let message = format!(
            "{:?} has `protect` and uses {:?}, which the server may remove because {cause}.",
            urn_name(protected),
            request.subject.name
        );
        let hint = "a preview checks whether the protected resource is affected. Save one with `pulumi preview \
            --save-plan` and pass `--plan`, or run `pulumi up` with its preview";
        return Err(request.hinted_error(Hinted::new(message).or_hint(hint)));
    }

    if !request.deployment.is_applying() {
        continue_chain(request, replacements, protection, reach(request, edit, properties)).await;
    }
    Ok(())
}

/// In a preview, continues the check of [`ensure_unprotected`] for a resource that uses a kept dependent.
pub(super) async fn ensure_chain_unprotected(
    request: &EngineRequest,
    replacements: &Replacements,
    edit: &ResourceEdit<'_>,
) -> Result<(), RequestError> {
    let is_safe = replacements.journal.state().endangered.is_empty();
    if is_safe || request.deployment.is_applying() {
        return Ok(());
    }

    let Some(protection) = protection_or_warn(request, replacements).await else { return Ok(()) };
    let Some(protected) = protected_at_risk(request, protection) else { return Ok(()) };
    let endangered = endangered_inputs(request, replacements).await;
    if !is_replaced_if_unknown(request, edit, &endangered).await? {
        return Ok(());
    }

    let reached = reached_inputs(request, replacements, protection, edit);
    let is_reached = reached == endangered || is_replaced_if_unknown(request, edit, &reached).await?;

    if protected != request.subject.urn {
        let reach = if is_reached { reach(request, edit, &reached) } else { Reach::Containing(Vec::new()) };
        continue_chain(request, replacements, protection, reach).await;
        return Ok(());
    }

    if is_reached {
        return Err(protected_error(request, "it uses a dependent of a resource that would be deleted first"));
    }

    let message = format!(
        "{:?} {PROTECT_MARK} a replaced resource through one that exists only in the state.",
        request.subject.name
    );
    let hint = "before you run the update, check that the replaced object does not contain the protected one";
    request.warn_once(&Hinted::new(message).or_hint(hint));
    request.flush_log().await;
    Ok(())
}

/// Reads the stack, and warns if that fails.
async fn protection_or_warn<'a>(request: &EngineRequest, replacements: &'a Replacements) -> Option<&'a Protection> {
    let protection = replacements.protection(&request.subject.urn).await;
    if let Err(reason) = protection {
        let message = format!("continuing without checking `protect` on the dependents of a replacement: {reason}");
        request.engine_log().warn_once("", message);
    }

    protection.ok()
}

/// Returns the nearest protected resource, apart from this one if no server can remove it.
fn protected_at_risk<'a>(request: &EngineRequest, protection: &'a Protection) -> Option<&'a str> {
    let urn = &request.subject.urn;
    if request.is_state_only() { protection.protected_user(urn) } else { protection.nearest_protected(urn) }
}

/// Returns the reach of this resource, if its `properties` use an object that may be removed.
fn reach(request: &EngineRequest, edit: &ResourceEdit<'_>, properties: &[String]) -> Reach {
    if !request.is_state_only() {
        return Reach::All;
    }

    Reach::containing(&request.subject.urn, properties.iter().filter_map(|name| edit.old_inputs.get(name)))
}

/// In a preview, leaves the check to the resources that use this one. Warns if another plugin manages them.
async fn continue_chain(request: &EngineRequest, replacements: &Replacements, protection: &Protection, reach: Reach) {
    CascadeTracker::of(request, replacements).mark_endangered(reach);

    for protected in protection.protected_through_other_plugins(&request.subject.urn) {
        let message = format!(
            "{:?} {PROTECT_MARK} {:?} through another plugin. The server may remove both during \
             a replacement.",
            urn_name(protected),
            request.subject.name
        );
        let hint = "check that the protected resource survives that removal before you run the update";
        request.warn_once(&Hinted::new(message).or_hint(hint));
    }
    request.flush_log().await;
}

/// Returns the inputs that use an endangered resource. Empty if the stack cannot be read.
pub(super) async fn endangered_inputs(request: &EngineRequest, replacements: &Replacements) -> Vec<String> {
    let urn = &request.subject.urn;
    let is_safe = replacements.journal.state().endangered.is_empty();
    if is_safe {
        return Vec::new();
    }

    let Ok(protection) = replacements.protection(urn).await else { return Vec::new() };
    let state = replacements.journal.state();
    let inputs = protection.dependent_inputs(urn).iter();
    inputs.filter(|(_, dependency)| state.endangered.contains_key(dependency)).map(|(name, _)| name.clone()).collect()
}

/// Returns the inputs that are within the [`Reach`] of an endangered resource.
fn reached_inputs(
    request: &EngineRequest,
    replacements: &Replacements,
    protection: &Protection,
    edit: &ResourceEdit<'_>,
) -> Vec<String> {
    let state = replacements.journal.state();

    let mut reached = Vec::new();
    for (name, dependency) in protection.dependent_inputs(&request.subject.urn) {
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
    request: &EngineRequest,
    edit: &ResourceEdit<'_>,
    properties: &[String],
) -> Result<bool, RequestError> {
    let mut inputs = edit.old_inputs.clone();
    for name in properties {
        inputs.entry(name.clone()).and_modify(|input| *input = PropertyValue::Unknown);
    }

    Ok(inputs != *edit.old_inputs && may_force_replacement(request, &ResourceEdit { inputs: &inputs, ..*edit }).await?)
}

fn protected_error(request: &EngineRequest, cause: &str) -> RequestError {
    let message = format!("{:?} has `protect`, and the server may remove it because {cause}.", request.subject.name);
    let hint = "to accept the loss, pass `--ignore-protect`, or remove `protect` in a separate update";

    request.hinted_error(Hinted::new(message).or_hint(hint))
}

/// Returns `false` if the provider can change the probed properties in place.
async fn may_force_replacement(request: &EngineRequest, edit: &ResourceEdit<'_>) -> Result<bool, RequestError> {
    let plan = async {
        let stored = request.state_before(edit).await?;
        request.speculative_plan(&stored, edit.inputs.clone(), edit.ignored).await
    };

    match plan.await {
        Ok(plan) => Ok(plan.action == Action::Replace),
        Err(RequestError::Provider(_)) => Ok(true),
        Err(failure) => Err(failure),
    }
}
