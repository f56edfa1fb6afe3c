//! Plans a change of the generic resource.

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Create;
use denobridge_framework::{Context, PlanEdit, PlanKind};

use super::{compare, has_new_settings, script_digest};
use crate::client::{ResourceType, SCRIPT_ATTRIBUTES, Script, ScriptMethod, attribute};
use crate::generic::script;
use crate::lifecycle::plan::{self, ScriptEdits, is_attribute_changed, keep_states};
use crate::lifecycle::{PlanResponse, recovery, write_only_plan};

pub(super) async fn modify(context: &Context, plan: &mut PlanEdit) -> Diagnostics {
    let mut response = match plan_with_script(context, plan).await {
        Ok(response) => response,
        Err(error) => return error.into(),
    };

    let is_undecided = response.lacks_update && plan.requires_replace().is_empty();
    if is_undecided && is_attribute_changed(plan, "props") {
        plan.require_replace(Path::root().attribute("props"));
        return response.diagnostics;
    }

    let write_only_props = attribute(plan.config(), "write_only_props");
    response.diagnostics.extend(write_only_plan::plan_warning(plan, write_only_props, !response.lacks_update));

    if is_undecided {
        keep_states(plan);
        return response.diagnostics;
    }

    // Without a schema, the other fields of a partial state cannot be planned, so the whole state stays unknown.
    let Some(mut state) = response.planned_state.filter(|_| !response.is_state_partial) else {
        return response.diagnostics;
    };

    // Terraform does not allow an object to gain fields after the plan, so plan the other current fields as unknown.
    if let Some(current_fields) = attribute(plan.prior(), "state").as_entries() {
        for name in current_fields.keys() {
            if state.attribute(name).is_none() {
                state = state.with_attribute(name.clone(), Value::unknown(Type::Dynamic));
            }
        }
    }

    plan.set("state", state);
    response.diagnostics
}

async fn plan_with_script(context: &Context, edit: &mut PlanEdit) -> Result<PlanResponse, Diagnostic> {
    let runner = script::runner(context, ScriptMethod::ModifyPlan)?;

    // Set the digest last, because either step may reset it to unknown.
    let digest = script_digest::planned_digest(edit);
    let writes = plan::plan_writes(&runner, edit)?;
    if let Some(digest) = digest {
        script_digest::set(edit, digest);
    }

    // Terraform plans again during apply, when the script's settings are known.
    let Some(script) = known_script(context, edit)? else { return Ok(PlanResponse::default()) };

    let edits = ScriptEdits {
        attributes: SCRIPT_ATTRIBUTES.into_iter().filter(|name| is_attribute_changed(edit, name)).collect(),
        has_new_settings: has_new_settings(&script, edit.prior()),
        has_new_code: script_digest::has_changed(edit.prior(), plan::subject(edit)),
        has_new_write_only_props: false,
    };
    plan::plan_with_script(context, &script, edit, writes, &edits).await
}

/// Names the object that a create will adopt, or records the one that the state has.
pub(super) async fn plan_adoption(context: &Context, edit: &mut PlanEdit) -> Result<Diagnostics, Diagnostics> {
    let Some(script) = known_script(context, edit)? else {
        let runner = script::runner(context, ScriptMethod::ModifyPlan);
        let is_listed = runner.is_ok_and(|runner| ResourceType::generic().is_listed_in(&runner.adopted_types));
        return Ok(Diagnostics::from_iter(
            (is_listed && edit.kind() == PlanKind::Create).then(recovery::may_adopt_warning),
        ));
    };

    if edit.kind() != PlanKind::Create {
        recovery::record_plan(context, &script, edit)?;
        return Ok(Diagnostics::new());
    }

    let replaced = recovery::plan_replacement(context, &script, &mut edit.private);
    if !recovery::may_adopt(&script) {
        return Ok(Diagnostics::new());
    }

    let planned = edit.planned().clone();
    let request = Create { config: edit.config().clone(), planned: planned.clone(), private: &mut edit.private };
    recovery::plan_create(context, &script, request, replaced, |found| compare(found, &planned)).await
}

fn known_script(context: &Context, edit: &PlanEdit) -> Result<Option<Script>, Diagnostic> {
    let object = plan::subject(edit);
    let is_known = SCRIPT_ATTRIBUTES.iter().all(|name| attribute(object, name).is_wholly_known());

    is_known.then(|| script::of_resource(context, ScriptMethod::ModifyPlan, object)).transpose()
}
