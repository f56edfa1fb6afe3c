//! Applies `protect` to the links for which the engine sends no probe: a provider's settings, `dependsOn` and `parent`.
//!
//! The replaced resource finds these links in the state. If it cannot read the state, its object is not deleted.

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_state::urn_name;
use denobridge_hosts::stored_objects::protection::Protection;

use super::tracking::Replacements;
use super::tracking::shared_state::{CheckedLinks, Replacement};
use crate::deployment::DeleteFirstReason;
use crate::errors::RequestError;
use crate::request::EngineRequest;

/// The environment variable that lists the replaced resources to delete without these checks.
const ALLOW_DELETE_ENV_VAR: &str = "DENOBRIDGE_ALLOW_DELETE";

/// Returns the links that can stop the deletion of this resource's object.
pub(super) fn checked_links(request: &EngineRequest, deletes_first: Option<&DeleteFirstReason>) -> CheckedLinks {
    match deletes_first {
        _ if request.follows_go_bridge() || !request.deletes_remote_object() => CheckedLinks::None,
        Some(DeleteFirstReason::Conflict(_) | DeleteFirstReason::PackageOrder { has_conflict: true }) => {
            CheckedLinks::All
        }
        _ => CheckedLinks::Settings,
    }
}

/// In a preview, fails if the update would delete the old object first, and endanger a protected resource.
pub(super) async fn ensure_previewed_links_unprotected(
    request: &EngineRequest,
    replacements: &Replacements,
    replacement: Replacement,
) -> Result<(), RequestError> {
    let (links, has_probes, has_provider_probe) = {
        let state = replacements.journal.state();
        let cascade = state.cascade(replacement.cascade);
        let has_provider_probe = !cascade.providers.is_empty();
        (cascade.parent.links, has_provider_probe || !cascade.kept.is_empty(), has_provider_probe)
    };

    // The program can override the default order. The engine only probes dependents if it deletes first.
    let reason = request.progress().deletes_first;
    if links == CheckedLinks::None || replacement.is_gone || !(reason.is_some() || has_probes) {
        return Ok(());
    }

    // The parent has reported an unreadable state already, unless the user waived that.
    let urn = &request.subject.urn;
    let protection = match reason {
        Some(DeleteFirstReason::WithParent(_)) => replacements.protection(urn).await.ok(),
        _ => required_protection(request, replacements, urn).await?,
    };
    let Some(protection) = protection else { return Ok(()) };
    let urn = protection.stored_urn(urn, &request.progress().stored_id);

    // A provider of denobridge reports its probe, so its silence means `deleteBeforeReplace: false`.
    let is_relevant = |protected: &str| has_provider_probe || !protection.has_plugin_of(protected, urn);
    ensure_no_protected_link(request, protection, urn, links, is_relevant)
}

/// Fails if this deletion, which precedes a creation, endangers a protected resource. The first deletion of a
/// cascade also checks its parent, so that no dependent is deleted in vain.
pub(super) async fn ensure_links_unprotected(
    request: &EngineRequest,
    replacements: &Replacements,
    replacement: Replacement,
) -> Result<(), RequestError> {
    let parent = replacements.journal.state().cascade(replacement.cascade).parent.clone();
    let own_links = if replacement.is_gone { CheckedLinks::None } else { checked_links(request, None) };
    if own_links == CheckedLinks::None && parent.links == CheckedLinks::None {
        return Ok(());
    }

    let urn = &request.subject.urn;
    let parent_urn = parent.urn.as_ref().unwrap_or(urn);
    let Some(protection) = required_protection(request, replacements, parent_urn).await? else { return Ok(()) };

    // After a rename, the state has the parent under the URN of its Delete request.
    let is_parent = replacements.journal.state().is_parent(replacement);
    ensure_no_protected_link(request, protection, if is_parent { urn } else { parent_urn }, parent.links, |_| true)?;
    ensure_no_protected_link(request, protection, urn, own_links, |_| true)
}

/// Reads the stack before the object of `replaced` is deleted. Returns `None` if no check applies.
pub(super) async fn required_protection<'a>(
    request: &EngineRequest,
    replacements: &'a Replacements,
    replaced: &str,
) -> Result<Option<&'a Protection>, RequestError> {
    let command = &request.deployment.command;
    if command.ignores_protect || !(command.is_update || command.is_unreadable) {
        return Ok(None);
    }

    match replacements.protection(&request.subject.urn).await {
        Ok(protection) => Ok(Some(protection)),
        Err(_) if is_waived(replaced) => Ok(None),
        Err(reason) => {
            let message = format!(
                "{:?} would be deleted before its replacement is created, but the stack could not be checked for \
                 resources with `protect`: {}.",
                urn_name(replaced),
                reason.message
            );
            let fix = reason.hint.as_deref().unwrap_or("check the output of `pulumi stack export`");
            let hint =
                format!("{fix}. To skip the check, as for a resource with `retainOnDelete`, {}", waiver(replaced));
            Err(request.hinted_error(Hinted::new(message).or_hint(hint)))
        }
    }
}

fn ensure_no_protected_link(
    request: &EngineRequest,
    protection: &Protection,
    replaced: &str,
    links: CheckedLinks,
    is_relevant_setting_user: impl Fn(&str) -> bool,
) -> Result<(), RequestError> {
    let is_exempt = request.deployment.command.ignores_protect || is_waived(replaced);
    if is_exempt || links == CheckedLinks::None || protection.skips_deletion(replaced) {
        return Ok(());
    }

    let through_setting = protection.protected_through_settings(replaced).find(|urn| is_relevant_setting_user(urn));
    let through_option = protection.protected_through_options(replaced).filter(|_| links == CheckedLinks::All);
    let (protected, link) = match (through_setting, through_option) {
        (Some(protected), _) => (protected, "a setting of its provider"),
        (None, Some(protected)) => (protected, "`dependsOn` or `parent`"),
        (None, None) => return Ok(()),
    };

    let message = format!(
        "{:?} has `protect`, and the server may remove it because {:?} would be deleted before its replacement is \
         created. It uses that resource through {link}.",
        urn_name(protected),
        urn_name(replaced)
    );
    let hint =
        format!("if the protected resource survives, or if `deleteBeforeReplace` is false, {}", waiver(replaced));
    Err(request.hinted_error(Hinted::new(message).or_hint(hint)))
}

/// Accepts only URNs, because resources of different types can share a name.
fn is_waived(urn: &str) -> bool {
    let list = std::env::var(ALLOW_DELETE_ENV_VAR).unwrap_or_default();
    list == urn || list.split(',').any(|entry| entry.trim() == urn)
}

fn waiver(urn: &str) -> String {
    format!("run the command once with {ALLOW_DELETE_ENV_VAR}='{urn}'")
}
