//! The errors and the warning about an object that has changed outside Pulumi.

use std::collections::BTreeSet;

use denobridge_core::hinted::Hinted;
use denobridge_core::planning::Action;
use denobridge_sdk_gen::{ObjectNames, PropertyPath, PropertyStep, Shape};

use crate::changes::{OutsideChange, object_names};
use crate::errors::RequestError;
use crate::property_value::PropertyValue;
use crate::request::EngineRequest;
use crate::resource::{KeptPaths, ResourceEdit};

const KEEP_HINT: &str = "to keep a change for good, copy it into the program or list it in `ignoreChanges`. Use that \
    option if another resource made the change";

pub(super) fn missing_object_error(request: &EngineRequest) -> RequestError {
    let hint = "to create it again, run `pulumi up --refresh`. If the object exists, check the provider's settings";
    request.hinted_error(Hinted::new("the object no longer exists, so it cannot be updated.").or_hint(hint))
}

pub(super) fn drift_error(
    request: &EngineRequest,
    changes: &[OutsideChange],
    edit: &ResourceEdit<'_>,
    refreshed_action: Action,
    keep: &str,
) -> RequestError {
    let names = quote_paths(request, changes.iter().map(|change| &change.path), edit);
    let message = format!("the update could undo a change that was made outside Pulumi, in {names}.");
    let undo = match refreshed_action {
        Action::Replace => "Undoing it replaces the object, which `pulumi preview --refresh` shows",
        _ => "To preview and undo it, run `pulumi up --refresh`",
    };

    request.hinted_error(Hinted::new(message).or_hint(format!("{keep}. {undo}")))
}

/// `refreshed_action` is that of the edit after a refresh.
pub(super) fn kept_warning(
    request: &EngineRequest,
    kept: &KeptPaths,
    edit: &ResourceEdit<'_>,
    refreshed_action: Action,
) -> Hinted {
    let name = &request.subject.name;
    let names = quote_paths(request, kept.recorded.iter().chain(&kept.hidden), edit);

    let mut message = format!("{name:?} differs from the program in {names}. This update keeps the server's values.");
    if !kept.recorded.is_empty() {
        message += &format!(" The next `pulumi up` resets {}.", quote_paths(request, &kept.recorded, edit));
    }

    let mut hint = KEEP_HINT.to_owned();
    if kept.with_ignored(&[]).iter().any(|path| shown_path(request, path, edit) != *path) {
        hint += ". In a secret, list only the changed key, or your own edits are ignored too";
    }
    hint += match refreshed_action {
        Action::Replace => ". Undoing the change replaces the object, which `pulumi preview --refresh` shows",
        _ => ". `pulumi up --refresh` undoes all such changes in the stack, so preview it first",
    };
    if request.is_script() {
        hint += ". If the server made the change, the script can declare that with `x-computed` or `x-equality`";
    }
    Hinted::new(message).or_hint(hint)
}

/// Lists `paths`, without the entries that the provider copies to a map such as `tagsAll`.
fn quote_paths<'c>(
    request: &EngineRequest,
    paths: impl IntoIterator<Item = &'c PropertyPath>,
    edit: &ResourceEdit<'_>,
) -> String {
    let paths = Vec::from_iter(paths);
    let is_computed = |path: &PropertyPath| {
        path.first_property().and_then(|name| request.fields().by_pulumi(name)).is_some_and(|field| field.computed)
    };
    let is_copy = |path: &PropertyPath| {
        let [_, key] = path.steps() else { return false };
        is_computed(path) && paths.iter().any(|other| !is_computed(other) && other.steps().last() == Some(key))
    };

    let shown = paths.iter().filter(|path| !is_copy(path)).map(|path| format!("`{}`", shown_path(request, path, edit)));
    Vec::from_iter(BTreeSet::from_iter(shown)).join(", ")
}

/// Returns a path for `ignoreChanges`. It leaves out the map keys of a secret.
fn shown_path(request: &EngineRequest, path: &PropertyPath, edit: &ResourceEdit<'_>) -> PropertyPath {
    let property = path.first_property().unwrap_or_default();
    let is_secret = request.fields().by_pulumi(property).is_some_and(|field| field.sensitive)
        || edit.outputs.get(property).is_some_and(PropertyValue::contains_secret);

    if is_secret { declared_prefix(path, request.fields()) } else { path.clone() }
}

/// Returns the part of `path` before its first name that the schema does not declare.
fn declared_prefix(path: &PropertyPath, root: &ObjectNames) -> PropertyPath {
    let mut names = Some(root);
    let is_declared = |step: &&PropertyStep| {
        let PropertyStep::Name(name) = step else { return true };
        let shape: Option<&Shape> = names.and_then(|names| names.by_pulumi(name)).map(|field| &field.shape);

        names = shape.and_then(object_names);
        shape.is_some()
    };

    path.steps().iter().take_while(is_declared).cloned().collect()
}
