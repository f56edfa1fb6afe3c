//! Delete: deletes an object, unless it no longer exists or another resource now manages it.

use crate::errors::RequestError;
use crate::property_value::PropertyMap;
use crate::replacement::{self, Replacements};
use crate::request::EngineRequest;
use crate::request::takeover::{foreign_deletion_error, is_foreign};
use crate::resource::ResourceEdit;

/// Deletes an object.
///
/// `in_deployment` is `false` for clients other than the engine, which may delete an object that they just created.
/// From the engine, a Delete after a Create always refers to the replaced object.
pub(crate) async fn delete(
    request: &EngineRequest,
    replacements: &Replacements,
    outputs: &PropertyMap,
    old_inputs: &PropertyMap,
    in_deployment: bool,
) -> Result<(), RequestError> {
    if request.is_action() {
        // An action cannot be undone.
        return Ok(());
    }
    request.secrets().register(outputs, old_inputs);
    request.require_configured()?;

    if is_foreign(request, outputs) {
        return Err(foreign_deletion_error(request));
    }

    let edit = ResourceEdit::unchanged(outputs, old_inputs);
    if !in_deployment {
        // Skip the guard, which would stop this client from deleting an object that it just created.
        let Some(prior) = replacement::state_to_delete(request, replacements, &edit).await? else { return Ok(()) };
        return request.destroy(prior).await;
    }

    replacement::delete_in_deployment(request, replacements, &edit).await
}
