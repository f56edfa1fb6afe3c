//! Starts a replacement when Check shows that the engine has decided on one.

use super::cascade::CascadeTracker;
use super::conflict::ConflictDetector;
use super::keys::ResourceKeys;
use super::protected_links::checked_links;
use super::tracking::Replacements;
use super::tracking::forecast::ReplacedOutputs;
use super::tracking::shared_state::{CheckedLinks, DependentRisk, Parent};
use super::unpreviewed::{is_unpreviewed, may_create_first, unpreviewed_deletion_error, warn_if_command_unreadable};
use crate::deployment::DeleteFirstReason;
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::translate::inputs;

/// Starts a replacement, before the engine deletes anything. Fails if the new object cannot be planned.
pub(crate) async fn begin_replacement(
    request: &EngineRequest,
    replacements: &Replacements,
    old_outputs: &PropertyMap,
    inputs: PropertyMap,
) -> Result<(), RequestError> {
    let progress = request.progress();

    // Diff did not receive the program's values of ignored properties, so policies must check this plan.
    let planner = if progress.ignored.is_empty() { request.speculative() } else { request.clone().with_preview(true) };
    let mut outputs = replaced_outputs(&planner, old_outputs, inputs).await?;

    // After an empty diff, only an explicit option causes a replacement. A missing object has nothing to lose.
    let is_unpreviewed = progress.has_changes == Some(true) && !progress.is_gone && is_unpreviewed(request);
    request.with_progress(|progress| progress.is_unpreviewed = is_unpreviewed);

    // Delete would stop too, but by then the engine has deleted the dependents that belong to other plugins.
    let must_stop = is_unpreviewed && !may_create_first(request);
    if must_stop && progress.deletes_first.is_some() {
        return Err(unpreviewed_deletion_error(request, &request.subject.name));
    }

    let parent = Parent { is_unpreviewed: must_stop, ..as_parent(request, progress.deletes_first.as_ref()) };
    if progress.deletes_first.is_some() {
        warn_if_command_unreadable(request);
    }

    let is_gone = matches!(parent.risk, DependentRisk::Past | DependentRisk::Unpreviewed);
    if let Some(DeleteFirstReason::WithParent(stored_urn)) = progress.deletes_first {
        request.deployment.preview.mark_replaced_with_parent(stored_urn);
    } else if (is_gone || request.is_state_only()) && !parent.order_is_explicit {
        // A dependent can only block the deletion of an object that exists on a server.
        outputs = ReplacedOutputs::default();
    }
    CascadeTracker::of(request, replacements).begin(
        parent,
        Some(ResourceKeys::of(request).stored(old_outputs)),
        progress.is_gone,
        outputs,
    );

    // Log at info level, because the program may override the order and the engine does not report whether it does.
    if let Some(DeleteFirstReason::Conflict(common)) = progress.deletes_first {
        request.info_once(&format!(
            "the replacement of {:?} has the same {common}, so by default the old object is deleted first, with \
             anything inside it",
            request.subject.name
        ));
        request.flush_log().await;
    }
    Ok(())
}

/// Starts a replacement if `--replace` names the resource. The engine then sends one Check, without the old state.
pub(crate) fn begin_targeted_replacement(request: &EngineRequest, replacements: &Replacements) {
    let cascades = CascadeTracker::of(request, replacements);
    if request.deployment.command.replaces(&request.subject.urn) && cascades.replacement().is_none() {
        let is_gone = false;
        cascades.begin(as_parent(request, None), None, is_gone, ReplacedOutputs::default());
    }
}

fn as_parent(request: &EngineRequest, deletes_first: Option<&DeleteFirstReason>) -> Parent {
    let risk = match deletes_first {
        Some(DeleteFirstReason::Gone { is_previewed: true }) => DependentRisk::Past,
        Some(DeleteFirstReason::Gone { is_previewed: false }) => DependentRisk::Unpreviewed,
        // The update probes this resource's dependents for its parent, so they have that parent's risk.
        Some(DeleteFirstReason::WithParent(_)) => DependentRisk::Pending,
        _ if !request.deletes_remote_object() => DependentRisk::None,
        _ => DependentRisk::Pending,
    };
    Parent {
        urn: Some(request.subject.urn.clone()),
        risk,
        order_is_explicit: deletes_first.is_none(),
        is_unpreviewed: false,
        links: if request.progress().is_gone { CheckedLinks::None } else { checked_links(request, deletes_first) },
    }
}

/// Plans the new object of a replacement, to find out which outputs change.
pub(super) async fn replaced_outputs(
    request: &EngineRequest,
    old_outputs: &PropertyMap,
    inputs: PropertyMap,
) -> Result<ReplacedOutputs, RequestError> {
    let plan = request.plan_creation(inputs).await?;
    let (old, _) = inputs::root(old_outputs, request.fields(), inputs::Origin::State);
    let id = request.id_attribute(&old);
    Ok(ConflictDetector::new(request.fields(), &old, id.as_deref(), &plan).replaced_outputs())
}
