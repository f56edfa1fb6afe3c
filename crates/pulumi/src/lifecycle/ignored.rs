//! Keeps the server's values of the properties in `ignoreChanges`, and rejects paths that match nothing.

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_sdk_gen::PropertyPath;

use crate::errors::RequestError;
use crate::inputs::ignore_changes;
use crate::naming::python_names;
use crate::request::EngineRequest;
use crate::resource::{PriorState, ResourceEdit};

/// The hint for a failed read before an update with ignored properties.
const UNREADABLE_HINT: &str = "the object must be read so that the properties in `ignoreChanges` keep their values. To \
    update it without that read, remove the option";

/// Returns the `stored` state with the server's values of the ignored properties, if any of them drifted.
pub(super) async fn read_ignored(
    request: &EngineRequest,
    stored: &PriorState,
    edit: &ResourceEdit<'_>,
) -> Result<Option<PriorState>, RequestError> {
    if edit.ignored.is_empty() || request.is_state_only() || request.is_unconfigured() {
        return Ok(None);
    }

    let current = match request.read_state(stored).await {
        Ok(Some(current)) => current,
        // The object may have moved with a renamed dependency, so let the provider decide whether the update works.
        Ok(None) => {
            let name = &request.subject.name;
            let message = format!("{name:?} was not found, so its ignored properties have their stored values.");
            request.warn_once(&Hinted::new(message).or_hint("if the object was deleted, run `pulumi up --refresh`"));
            return Ok(None);
        }
        // The read may need a dependency that the update has yet to create.
        Err(RequestError::Provider(_)) if request.is_preview() => return Ok(None),
        Err(failure) => return Err(failure.with_hint(UNREADABLE_HINT)),
    };

    let unconfirmed =
        ignore_changes::find_unconfirmed_element(&stored.value, &current.value, edit.ignored, request.fields());
    if let Some(property) = unconfirmed {
        let message = format!(
            "a list in `{property}` changed outside Pulumi, so a path in `ignoreChanges` may select the value of \
             another element."
        );
        let hint = "ignored values stay at their position. If the server's list has other elements or another \
            order, make the program's list match it. Then run `pulumi up --refresh`";
        return Err(request.hinted_error(Hinted::new(message).or_hint(hint)));
    }

    let value =
        ignore_changes::with_ignored_drift(&stored.value, &current.value, edit.inputs, edit.ignored, request.fields())
            .map_err(|error| request.provider_error(&[format!("property `{}`: {error}", error.path())]))?;

    let has_drifted = !same_value(&value, &stored.value);
    Ok(has_drifted.then(|| PriorState { value, ..stored.clone() }))
}

/// Fails if an ignored path has a Python or Terraform spelling. Python's SDK only translates whole names.
pub(super) fn reject_misspelled_paths(request: &EngineRequest, ignored: &[PropertyPath]) -> Result<(), RequestError> {
    let mut errors = Vec::new();
    for path in ignored {
        let Some(correct) = python_names::translate_path(path, request.fields()) else { continue };

        let message = format!("`{path}` in `ignoreChanges` matches no property, so it has no effect.");
        let problem = Hinted::new(message).or_hint(format!("write `{correct}`"));

        // The Go bridge accepts such a path.
        if request.follows_go_bridge() {
            request.warn_once(&problem);
        } else {
            errors.push(problem.to_string());
        }
    }

    // Without plain messages, the misspelled names would be translated too.
    if errors.is_empty() { Ok(()) } else { Err(request.clone().with_plain_messages().provider_error(&errors)) }
}
