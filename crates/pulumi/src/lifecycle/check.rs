//! Check: validates a program's inputs.

use std::borrow::Cow;
use std::sync::Arc;

use denobridge_sdk_gen::PropertyPath;

use super::deferred_failures::defer_stored_failures;
use crate::errors::RequestError;
use crate::naming::autoname::AutonamingOptions;
use crate::naming::legacy_names;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::replacement::{self, CascadeTracker, Replacements};
use crate::request::EngineRequest;
use crate::request::rounded_numbers::warn_about_rounded_inputs;
use crate::request::takeover::{foreign_replacement_error, is_foreign};
use crate::secrets::sensitive_inputs::mark_secret_inputs;
use crate::state;
use crate::translate::outputs;

/// Validates inputs and returns them with generated names added and sensitive values marked secret.
pub(crate) async fn check(
    request: &EngineRequest,
    replacements: &Replacements,
    inputs: PropertyMap,
    naming: &AutonamingOptions,
) -> Result<(PropertyMap, Vec<CheckFailure>), RequestError> {
    request.register_secrets(&[&inputs]);
    CascadeTracker::of(request, replacements).end_probes();

    // Diff warns for an existing resource, because only that request has its `ignoreChanges`.
    if naming.is_new() {
        warn_about_name_conflicts(request, &inputs, &[]);
    }

    // The second Check of a replacement has no old inputs.
    if !request.progress().checked {
        warn_about_rounded_inputs(request, &inputs, &naming.old_inputs);
    }

    let naming = &*with_renamed_names(request, naming, &inputs).await?;
    let original_inputs = inputs.clone();
    let mut inputs = inputs;
    let (mut is_auto_named, naming_failure) = match naming.apply(&request.subject, request.fields(), &mut inputs) {
        Ok(names) => (!names.is_empty(), None),
        Err(failure) => (false, Some(failure)),
    };
    let mut failures = request.check_inputs(&inputs).await?.err().unwrap_or_default();

    // A generated name may conflict with `name_prefix` or break the provider's naming rules. Such errors are not
    // the user's, so validate again without the name.
    if !failures.is_empty() && is_auto_named && request.check_inputs(&original_inputs).await?.is_ok() {
        inputs = original_inputs;
        failures.clear();
        is_auto_named = false;
    }

    // A naming failure supersedes the validation failures of the same property.
    if let Some(naming_failure) = naming_failure {
        failures.retain(|failure| failure.property != naming_failure.property);
        failures.insert(0, naming_failure);
    }

    let failures = defer_stored_failures(request, failures, &inputs, naming).await?;

    // Record the unknown inputs, so that Diff can tell them from the unknown values of a probe.
    let unknown_inputs = inputs
        .iter()
        .filter(|(_, value)| matches!(value.plain(), PropertyValue::Unknown))
        .map(|(name, _)| name.clone())
        .collect();
    let stored = if naming.old_outputs.is_empty() { None } else { Some(Arc::new(naming.old_outputs.clone())) };
    let previous = request.with_progress(|progress| {
        progress.checked = true;
        progress.unknown_inputs = unknown_inputs;
        progress.auto_named = is_auto_named && naming.is_enabled();
        std::mem::replace(&mut progress.stored, stored)
    });

    if naming.is_new() && failures.is_empty() && !request.is_action() {
        // A second Check, without the old state, means that the engine has decided on a replacement.
        match previous {
            Some(old) if is_foreign(request, &old) => return Err(foreign_replacement_error(request)),
            Some(old) => replacement::begin_replacement(request, replacements, &old, inputs.clone()).await?,
            None => replacement::begin_targeted_replacement(request, replacements),
        }
    }

    Ok((mark_secret_inputs(inputs, request.fields()), failures))
}

/// Lets an auto-named property keep the value that was generated under its former name.
async fn with_renamed_names<'n>(
    request: &EngineRequest,
    naming: &'n AutonamingOptions,
    inputs: &PropertyMap,
) -> Result<Cow<'n, AutonamingOptions>, RequestError> {
    let AutonamingOptions { old_inputs, old_outputs, .. } = naming;
    let mut result = Cow::Borrowed(naming);

    for field in request.fields().fields().filter(|field| field.is_autonamed()) {
        let is_set = inputs.contains_key(&*field.pulumi) || old_inputs.contains_key(&*field.pulumi);
        if is_set || !state::is_ours(old_outputs) || !request.outline(old_inputs).has_undeclared {
            continue;
        }

        let prior = request.prior_state(old_outputs, old_inputs).await?;
        if let Some(name) = outputs::property_in(request.fields(), field, &prior.value) {
            result.to_mut().old_inputs.insert(field.pulumi.to_string(), name);
        }
    }
    Ok(result)
}

/// Warns about properties that are set under both their old and their repaired name.
///
/// The engine copies the `ignored` properties from the stored inputs, so their old names are not the program's.
pub(crate) fn warn_about_name_conflicts(request: &EngineRequest, inputs: &PropertyMap, ignored: &[PropertyPath]) {
    for conflict in legacy_names::find_conflicts(request.fields(), inputs) {
        let path = request.fields().current_path(&conflict.path);
        if !ignored.iter().any(|pattern| pattern.contains(&path)) {
            request.warn_once(&conflict.warning());
        }
    }
}
