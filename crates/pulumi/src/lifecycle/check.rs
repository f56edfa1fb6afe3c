//! Check: validates a program's inputs.

use std::borrow::Cow;
use std::sync::Arc;

use denobridge_sdk_gen::PropertyPath;

use super::deferred_failures::defer_stored_failures;
use super::protected_links::checked_links;
use crate::deployment::DeleteFirstReason;
use crate::deployment::forecast::ReplacedOutputs;
use crate::deployment::shared_state::{CheckedLinks, DependentRisk, Parent};
use crate::errors::RequestError;
use crate::naming::autoname::AutonamingOptions;
use crate::naming::legacy_names;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::replacement::conflict::ConflictDetector;
use crate::request::EngineRequest;
use crate::request::divergence::{
    is_unpreviewed, may_create_first, unpreviewed_deletion_error, warn_if_command_unreadable,
};
use crate::request::rounded_numbers::warn_about_rounded_inputs;
use crate::request::takeover::{foreign_replacement_error, is_foreign};
use crate::secrets::sensitive_inputs::mark_secret_inputs;
use crate::state;
use crate::translate::{inputs, outputs};

/// Validates inputs and returns them with generated names added and sensitive values marked secret.
pub(crate) async fn check(
    request: &EngineRequest,
    inputs: PropertyMap,
    naming: &AutonamingOptions,
) -> Result<(PropertyMap, Vec<CheckFailure>), RequestError> {
    request.register_secrets(&[&inputs]);
    request.cascades().end_probes();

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
            Some(old) => begin_replacement(request, &old, inputs.clone()).await?,
            None => begin_targeted_replacement(request),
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

/// Starts a replacement, before the engine deletes anything. Fails if the new object cannot be planned.
async fn begin_replacement(
    request: &EngineRequest,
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
    request.cascades().begin(parent, Some(request.keys().stored(old_outputs)), progress.is_gone, outputs);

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
fn begin_targeted_replacement(request: &EngineRequest) {
    let cascades = request.cascades();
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
