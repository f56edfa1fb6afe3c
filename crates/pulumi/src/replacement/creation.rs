//! Announces the replacement that a creation belongs to, and guards the new object.

use super::cascade::CascadeTracker;
use super::guard::{self, ObjectOrigin};
use super::keys::ResourceKeys;
use super::protected_links::ensure_previewed_links_unprotected;
use super::tracking::Replacements;
use super::tracking::shared_state::{Event, Replacement};
use super::unpreviewed::warn_about_unpreviewed_replacement;
use super::{exposure, order};
use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::resource::{AppliedResource, ResourceEdit, ResourcePlan};

/// The hint for a failed creation in a replacement that the preview did not show.
const UNPREVIEWED_CONFLICT_HINT: &str =
    "the old object was not deleted. If it causes this error, run `pulumi up` again to preview its replacement";

/// Returns the replacement that this creation belongs to, after reporting its dependents.
pub(crate) async fn announce_creation(
    request: &EngineRequest,
    replacements: &Replacements,
) -> Result<Option<Replacement>, RequestError> {
    let replacement = CascadeTracker::of(request, replacements).replacement();
    if let Some(replacement) = replacement {
        if request.is_preview() {
            ensure_previewed_links_unprotected(request, replacements, replacement).await?;
        }
        if request.progress().is_unpreviewed {
            warn_about_unpreviewed_replacement(request);
        }
        CascadeTracker::of(request, replacements).announce(replacement.cascade);
        request.flush_log().await;
    }

    Ok(replacement)
}

/// Applies the plan of a creation, and protects the new object from the deletions of this deployment.
pub(crate) async fn apply_creation(
    request: &EngineRequest,
    replacements: &Replacements,
    plan: ResourcePlan,
    inputs: &PropertyMap,
    replacement: Option<Replacement>,
) -> Result<AppliedResource, RequestError> {
    // The object has no ID to compare yet, so keep deletions with the same required inputs from running meanwhile.
    let _creation_guard = guard::begin_creation(request, replacements, inputs).await;
    let applied =
        request.apply(plan, inputs).await.map_err(|failure| with_conflict_hint(request, failure, replacement))?;
    if let Some(replacement) = replacement {
        replacements.journal.append(Event::Created(replacement.id));
    }

    // Protect the new object from later deletions. A replacement that Diff did not request was forced by the user.
    let progress = request.progress();
    let is_old_deleted = progress.deleted || replacement.is_some_and(|replacement| replacement.is_deleted);
    let origin = ObjectOrigin::Created { is_forced: !progress.requires_replacement && !is_old_deleted };

    let created = ResourceEdit { ignored: &progress.ignored, ..ResourceEdit::unchanged(&applied.outputs, inputs) };
    exposure::remove_record(&request.deployment, ResourceKeys::of(request), &created);
    guard::protect(request, replacements, &created, origin);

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
