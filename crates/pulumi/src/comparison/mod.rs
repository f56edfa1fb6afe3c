//! Plans an edit from a given state, and reports the plan as the response to Diff.

mod changed_id;
mod hidden_replacement;
mod new_secrets;
mod outcome;

use std::collections::BTreeSet;

use denobridge_core::planning::{Action, same_value};
use denobridge_sdk_gen::ObjectNames;

pub(crate) use self::changed_id::{record_if_id_changed, warn_if_id_changed, with_changed_id_hint};
use self::hidden_replacement::{warn_of_hidden_replacements, warn_of_possible_replacement};
pub(crate) use self::new_secrets::stores_secret_in_plaintext;
pub(crate) use self::outcome::{DiffOutcome, empty_diff, state_only_update};
use crate::changes;
use crate::deployment::DeleteFirstReason;
use crate::errors::RequestError;
use crate::inputs::{ignore_changes, unknowns};
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::request::EngineRequest;
use crate::request::resend::with_unconfirmed_inputs;
use crate::resource::{PriorState, ResourceEdit, ResourcePlan};
use crate::translate::{inputs, outputs};

/// Plans `edit` from `prior`. `delete_first_reason` chooses the order, in case the plan leads to a replacement.
pub(crate) async fn compare(
    request: &EngineRequest,
    prior: PriorState,
    edit: &ResourceEdit<'_>,
    delete_first_reason: impl FnOnce(&ResourcePlan) -> Option<DeleteFirstReason>,
) -> Result<DiffOutcome, RequestError> {
    // Properties in `ignoreChanges` keep their stored values, so drop paths to array elements that are not stored.
    let ignored = match edit.ignored {
        [] => Vec::new(),
        paths => ignore_changes::resolvable_paths(paths, &outputs::root(&prior.value, request.fields())),
    };
    let mut config = request.config_with_prior(edit.inputs.clone(), &prior.value, &ignored)?;
    if request.follows_go_bridge() {
        // Stop SDKv2 from planning a replacement because of the arguments inside an unknown block.
        config = unknowns::collapse_unknown_blocks(config, edit.inputs, request.fields());
    }
    let mut plan = request.plan(prior, config).await?;
    if request.progress().checked {
        plan = with_unconfirmed_inputs(request, plan, edit).await?;
    }

    let deletes_first = delete_first_reason(&plan);
    let unversioned_edits =
        changes::write_only::unversioned_edits(request.fields(), request.conventions(), &plan, edit);

    // An empty plan is only conclusive if every input is known.
    if plan.action == Action::NoOp && plan.config.is_wholly_known() {
        return Ok(DiffOutcome { unversioned_edits, ..DiffOutcome::unchanged(deletes_first) });
    }

    // The provider cannot see the arguments of unknown blocks, and one of them may still force a replacement.
    if plan.action != Action::Replace {
        let blocks = unknowns::blocks_with_unknown_count(&request.schema()?.block, &plan.config);
        for field in blocks.filter_map(|nested| request.fields().by_terraform(&nested.name)) {
            warn_of_possible_replacement(request, &format!("`{}` is unknown", field.pulumi));
        }

        warn_of_hidden_replacements(request, &plan.prior, &ResourceEdit { ignored: &ignored, ..*edit }).await;
    }

    let detailed = changes::detailed_diff(
        request.fields(),
        request.conventions(),
        &plan,
        &ResourceEdit { ignored: &ignored, ..*edit },
    );
    if detailed.is_empty() {
        return Ok(DiffOutcome { unversioned_edits, ..DiffOutcome::unchanged(deletes_first) });
    }

    let response = DiffResponse {
        // Set the flag for updates too, because `replaceOnChanges` can turn an update into a replacement.
        delete_before_replace: deletes_first.is_some(),
        diffs: detailed.changed_properties(),
        replaces: detailed.replaced_properties(),
        changes: DiffChanges::DiffSome.into(),
        detailed_diff: detailed.into_wire(),
        has_detailed_diff: true,
        ..DiffResponse::default()
    };
    let unedited_causes = unedited_causes(&plan, edit, request.fields());
    let planned_defaults = changes::planned_defaults(request.fields(), &plan, edit);
    Ok(DiffOutcome {
        response,
        deletes_first,
        unedited_causes,
        planned_defaults,
        unversioned_edits,
        plan: Some(plan),
        ..DiffOutcome::default()
    })
}

/// Returns the quoted paths that force a replacement. Empty if the program changed any of them.
fn unedited_causes(plan: &ResourcePlan, edit: &ResourceEdit<'_>, fields: &ObjectNames) -> Vec<String> {
    if plan.requires_replace.is_empty() {
        return Vec::new();
    }

    let (old, _) = inputs::root(edit.old_inputs, fields, inputs::Origin::Program);
    let (new, _) = inputs::root(edit.inputs, fields, inputs::Origin::Program);
    let is_edited = plan.requires_replace.iter().any(|path| match (path.find(&old), path.find(&new)) {
        (Some(old), Some(new)) => !new.is_wholly_known() || !same_value(old, new),
        (old, new) => old.is_some() != new.is_some(),
    });
    if is_edited {
        return Vec::new();
    }

    // SDKv2 adds the ID to the causes of every replacement.
    let is_only_cause = plan.requires_replace.len() == 1;
    let names: BTreeSet<_> = plan
        .requires_replace
        .iter()
        .filter(|path| is_only_cause || path.first_attribute() != Some("id"))
        .map(|path| format!("`{}`", fields.to_pulumi(path)))
        .collect();
    names.into_iter().collect()
}
