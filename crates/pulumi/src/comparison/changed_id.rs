//! Reports an object whose ID differs from the one that the engine has stored.

use crate::conventions::GO_BRIDGE_MISSING_ID;
use crate::errors::RequestError;
use crate::request::EngineRequest;
use crate::resource::PriorState;

/// Warns if an update gave the `stored` object another ID, because the response to Update cannot carry one.
pub(crate) async fn warn_if_id_changed(request: &EngineRequest, stored: &PriorState, new_id: &str) {
    let Some(old_id) = request.id_attribute(&stored.value) else { return };

    if new_id != old_id && record_if_id_changed(request, new_id) {
        let name = &request.subject.name;
        request.warn_once(&format!("the ID of {name:?} has changed; run `pulumi up --refresh` to store the new one"));
        request.flush_log().await;
    }
}

/// Returns `true` if the engine has another ID than `id`, and records that for [`with_changed_id_hint`].
pub(crate) fn record_if_id_changed(request: &EngineRequest, id: &str) -> bool {
    // The engine never had the old ID if it stores a placeholder.
    let has_changed = id != request.stored_id && request.stored_id != GO_BRIDGE_MISSING_ID;
    if has_changed {
        request.deployment.provider_progress().changed_id = Some(request.subject.name.clone());
    }

    has_changed
}

/// Adds a hint to a failed deletion, whose object a refresh may look for under an outdated ID.
pub(crate) fn with_changed_id_hint(request: &EngineRequest, failure: RequestError) -> RequestError {
    let Some(name) = request.deployment.provider_progress().changed_id.clone() else { return failure };

    failure.with_hint(&format!(
        "the ID of {name:?} has changed. If this resource uses the old ID, a refresh can remove it from the state \
         and leave its object on the server. Check the server afterwards"
    ))
}
