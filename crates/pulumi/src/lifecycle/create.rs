//! Create: plans a new resource, and applies the plan unless this is a preview.

use super::action::create_action;
use super::protected_links::ensure_previewed_links_unprotected;
use crate::deployment::shared_state::{Event, Replacement};
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::replacement::guard::{self, ObjectOrigin};
use crate::replacement::{exposure, order};
use crate::request::EngineRequest;
use crate::request::divergence::warn_about_unpreviewed_replacement;
use crate::resource::{AppliedResource, ResourceEdit};

/// The hint for a failed creation in a replacement that the preview did not show.
const UNPREVIEWED_CONFLICT_HINT: &str =
    "the old object was not deleted. If it causes this error, run `pulumi up` again to preview its replacement";

pub(crate) async fn create(request: &EngineRequest, inputs: PropertyMap) -> Result<AppliedResource, RequestError> {
    if request.is_action() {
        return create_action(request, inputs).await;
    }
    request.register_secrets(&[&inputs]);

    // If this creation is part of a replacement, first report the dependents that may be lost with the old object.
    let replacement = request.cascades().replacement();
    if let Some(replacement) = replacement {
        if request.is_preview() {
            ensure_previewed_links_unprotected(request, replacement).await?;
        }
        if request.progress().is_unpreviewed {
            warn_about_unpreviewed_replacement(request);
        }
        request.cascades().announce(replacement.cascade);
        request.flush_log().await;
    }

    let plan = request.with_requested_replacement().plan_creation(inputs.clone()).await?;
    if request.is_preview() {
        let id = request.id_attribute(&plan.planned).unwrap_or_default();
        return Ok(AppliedResource { id, outputs: request.preview_outputs(&plan), output_errors: Vec::new() });
    }

    // The object has no ID to compare yet, so keep deletions with the same required inputs from running meanwhile.
    let _creation_guard = guard::begin_creation(request, &inputs).await;
    let applied =
        request.apply(plan, &inputs).await.map_err(|failure| with_conflict_hint(request, failure, replacement))?;
    if let Some(replacement) = replacement {
        request.deployment.journal.append(Event::Created(replacement.id));
    }

    // Protect the new object from later deletions. A replacement that Diff did not request was forced by the user.
    let progress = request.progress();
    let is_old_deleted = progress.deleted || replacement.is_some_and(|replacement| replacement.is_deleted);
    let origin = ObjectOrigin::Created { is_forced: !progress.requires_replacement && !is_old_deleted };

    let created = ResourceEdit { ignored: &progress.ignored, ..ResourceEdit::unchanged(&applied.outputs, &inputs) };
    exposure::remove_record(&request.deployment, request.keys(), &created);
    guard::protect(request, &created, origin);

    Ok(applied)
}

/// Adds a hint to a failed creation if the old object of its replacement has not been deleted.
fn with_conflict_hint(
    request: &EngineRequest,
    failure: RequestError,
    replacement: Option<Replacement>,
) -> RequestError {
    let old_exists = replacement.is_some_and(|replacement| !replacement.is_deleted && !replacement.is_gone);
    let progress = request.progress();
    let hint = if progress.is_unpreviewed {
        Some(UNPREVIEWED_CONFLICT_HINT.to_owned())
    } else {
        order::conflict_hint(&request.subject.name, progress.deletes_first.as_ref())
    };

    match hint {
        Some(hint) if old_exists && !request.is_state_only() => failure.with_hint(&hint),
        _ => failure,
    }
}
