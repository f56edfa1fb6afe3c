//! Plans changes to write-only props and calls the script's `modifyPlan`.

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::{Context, PlanEdit, PlanKind};
use serde_json::{Value as Json, json};

use super::apply::next_version;
use super::origin::Origin;
use super::write_only::{self, ChangeStatus};
use super::{ExtraFields, unknown_settings};
use super::{defaults, outside_changes, partial_create};
use crate::client::call::{SCRIPT_ATTRIBUTES, ScriptCall, attribute, props_json, script_runner};
use crate::client::diagnostics::ScriptMethod;
use crate::client::response::Response;
use crate::client::runtime::file_version;
use crate::client::values;
use crate::generic::resource::{STATE_ATTRIBUTES, WRITE_ONLY_VERSION, has_same_script_inputs, script_digest};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_deno::{ScriptError, ScriptErrorKind};

/// The parts of a `modifyPlan` response that generic and typed resources apply differently.
#[derive(Default)]
pub(crate) struct PlanResponse {
    pub diagnostics: Diagnostics,
    pub planned_state: Option<Value>,
    /// Whether the planned state may be just the outputs that reveal an outside change.
    pub is_state_partial: bool,
    /// Whether `modifiedProps` equals the current props.
    pub keeps_props: bool,
    /// Whether the script requires an update even if no prop changes.
    pub requires_update: bool,
    /// Whether the script has no `update`. The caller must then replace the object if a prop changes.
    pub lacks_update: bool,
}

pub(crate) async fn modify(context: &Context, plan: &mut PlanEdit) -> Diagnostics {
    let response = plan_with_script(context, plan).await;

    if response.lacks_update && plan.requires_replace().is_empty() {
        if is_attribute_changed(plan, "props") {
            plan.require_replace(Path::root().attribute("props"));
        } else {
            keep_states(plan);
        }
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

/// Plans every attribute except `state`. The caller applies the planned state from the response.
pub(crate) async fn plan_with_script(context: &Context, plan: &mut PlanEdit) -> PlanResponse {
    match try_plan(context, plan).await {
        Ok(response) => response,
        Err(error) => PlanResponse { diagnostics: error.into(), ..PlanResponse::default() },
    }
}

async fn try_plan(context: &Context, plan: &mut PlanEdit) -> Result<PlanResponse, Diagnostic> {
    defaults::clear_planned(&mut plan.private);

    // A failed creation, an edited script or a new write-only value needs an update even if the props are unchanged.
    let is_partially_created = partial_create::plan_update(plan);
    let digest = script_digest::planned_digest(plan);
    let write_only_change = plan_write_only(context, plan)?;

    // Set the digest last: detecting a change above resets every computed attribute to unknown, including this one.
    if let Some(digest) = digest {
        script_digest::set(plan, digest);
    }

    keep_equivalent_props(plan);

    // A deletion has no planned object, so the prior state determines which script to run.
    let object = match plan.kind() {
        PlanKind::Delete => plan.prior().clone(),
        PlanKind::Create | PlanKind::Update => plan.planned().clone(),
    };
    let scripts = script_runner(context, ScriptMethod::ModifyPlan)?;
    let is_script_known = SCRIPT_ATTRIBUTES.iter().all(|name| attribute(&object, name).is_wholly_known());
    let can_run = is_script_known && !scripts.is_deno_unknown();

    let prior = plan.prior().clone();
    let config = plan.config().clone();
    let new_call = || {
        ScriptCall::new(context, ScriptMethod::ModifyPlan, &object, &[&prior, &config])
            .map(|call| call.with_prior(&prior))
    };

    // Only a typed resource declares its lifecycle without running its script.
    let mut lifecycle = context.call().extension::<Lifecycle>().map(|declared| *declared).unwrap_or_default();

    // If the script would see no difference, its outputs keep their values.
    let needs_write = write_only_change != ChangeStatus::Unchanged || is_partially_created;
    let is_equivalent = || {
        can_run
            && !needs_write
            && !script_digest::has_changed(&prior, &object)
            && has_same_script_inputs(&scripts, &prior, &object)
    };
    if plan.kind() == PlanKind::Update && (!plan.has_changes() || is_equivalent()) {
        keep_states(plan);

        // With unknown settings, the script could look at the wrong server.
        if scripts.has_unknown_settings() {
            let warning = lifecycle.always_plans.then(unknown_settings::always_plan_warning);
            return Ok(PlanResponse { diagnostics: warning.into_iter().collect(), ..PlanResponse::default() });
        }
        return Ok(plan_unchanged(&new_call()?, plan).await);
    }

    // If the script cannot run yet, it is called during apply, when Terraform plans again with known values.
    let mut response = PlanResponse::default();
    if can_run {
        let call = new_call()?;
        match call.scripts.lifecycle(context, &call.spec).await {
            Ok(declared) => {
                lifecycle = declared;
                response = call_modify_plan(&call, plan, lifecycle).await?;
            }
            Err(error) if awaits_settings(&call, &error) => {}
            Err(error) => return Err(call.error_diagnostic(&error)),
        }
    }

    response.lacks_update = plan.kind() == PlanKind::Update && !lifecycle.updates;
    if response.lacks_update && needs_write && plan.requires_replace().is_empty() {
        require_replacement(plan, lifecycle);
    }
    Ok(response)
}

/// Calls `modifyPlan` for an unchanged configuration, if the script has the option `alwaysPlan`. Never fails.
async fn plan_unchanged(call: &ScriptCall<'_>, plan: &mut PlanEdit) -> PlanResponse {
    let mut edited = plan.clone();
    let result = match call.lifecycle().await {
        Ok(lifecycle) if lifecycle.always_plans => call_modify_plan(call, &mut edited, lifecycle).await,
        Ok(_) => Ok(PlanResponse::default()),
        Err(error) => Err(error),
    };
    let response = result.unwrap_or_else(|error| PlanResponse { diagnostics: error.into(), ..PlanResponse::default() });

    let requires_change = response.requires_update || !edited.requires_replace().is_empty();
    if requires_change && !response.diagnostics.has_errors() {
        *plan = edited;
        return response;
    }

    let diagnostics = response.diagnostics.into_iter().map(outside_changes::to_warning).collect();
    PlanResponse { diagnostics, ..PlanResponse::default() }
}

fn keep_states(plan: &mut PlanEdit) {
    for name in STATE_ATTRIBUTES {
        plan.set(name, attribute(plan.prior(), name).clone());
    }
}

/// Returns `true` if the script rejected settings that are unknown. It received null for them, so it may still accept
/// them once they are known.
fn awaits_settings(call: &ScriptCall<'_>, error: &ScriptError) -> bool {
    call.scripts.has_unknown_settings() && matches!(error.kind, ScriptErrorKind::NotConfigured { .. })
}

/// Keeps the prior props if only their types differ, which a script cannot see. This happens after an import, when the
/// state has a list and the configuration's `["a"]` is a tuple.
fn keep_equivalent_props(plan: &mut PlanEdit) {
    if plan.kind() != PlanKind::Update {
        return;
    }

    let prior = attribute(plan.prior(), "props");
    let planned = attribute(plan.planned(), "props");
    if !planned.is_wholly_known() || prior.is_null() != planned.is_null() || same_value(prior, planned) {
        return;
    }

    // A value that became sensitive must not keep its old marks.
    if prior.marks_deep() == planned.marks_deep() && values::to_json(prior) == values::to_json(planned) {
        plan.set("props", prior.clone());
    }
}

/// Plans a change of the write-only props as a new version number.
fn plan_write_only(context: &Context, plan: &mut PlanEdit) -> Result<ChangeStatus, Diagnostic> {
    match plan.kind() {
        PlanKind::Delete => return Ok(ChangeStatus::Unchanged),
        PlanKind::Create => {
            plan.set(WRITE_ONLY_VERSION, Value::number(1));
            return Ok(ChangeStatus::Changed);
        }
        PlanKind::Update => {}
    }

    let change =
        write_only::planned_change(context, plan).map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))?;
    if change != ChangeStatus::Unchanged && !plan.has_changes() {
        // Write-only values are not in the state, so the framework cannot detect this update itself.
        plan.expect_changes();
    }

    match change {
        ChangeStatus::Unchanged => plan.set(WRITE_ONLY_VERSION, attribute(plan.prior(), WRITE_ONLY_VERSION).clone()),
        ChangeStatus::Changed => plan.set(WRITE_ONLY_VERSION, next_version(plan.prior())),
        // The version stays unknown.
        ChangeStatus::Unknown => {}
    }
    Ok(change)
}

async fn call_modify_plan(
    call: &ScriptCall<'_>,
    plan: &mut PlanEdit,
    lifecycle: Lifecycle,
) -> Result<PlanResponse, Diagnostic> {
    let ScriptCall { scripts, spec, .. } = call;
    if scripts.lacks_modify_plan(spec) {
        return Ok(PlanResponse::default());
    }

    // Read the version before the call, so that an edit during the call invalidates the cached result.
    let version = file_version(spec);
    let (params, unknown) = modify_plan_params(plan);
    let json = match call.send(&params).await {
        Ok(json) => json,
        Err(error) if error.is_method_not_found() => {
            // `modifyPlan` is optional. Cache its absence, so that later plans skip the call.
            scripts.record_missing_modify_plan(spec, version);
            return Ok(PlanResponse::default());
        }
        Err(error) if awaits_settings(call, &error) => return Ok(PlanResponse::default()),
        Err(error) => return Err(call.error_diagnostic(&error)),
    };

    // The script can reject a deletion with an error, but there is no planned object for it to modify.
    let (reply, diagnostics) = call.parse_response(json, &unknown)?;
    let mut response = PlanResponse { diagnostics, ..PlanResponse::default() };
    if response.diagnostics.has_errors() || plan.kind() == PlanKind::Delete {
        return Ok(response);
    }

    if let Err(error) = apply_response(call, &reply, plan, lifecycle, &mut response) {
        response.diagnostics.push(error);
    }
    Ok(response)
}

/// Returns the params of `modifyPlan`, and the paths of unknown values.
fn modify_plan_params(plan: &PlanEdit) -> (Json, Vec<Vec<Json>>) {
    let plan_type = match plan.kind() {
        PlanKind::Create => "create",
        PlanKind::Update => "update",
        PlanKind::Delete => "delete",
    };
    let (next, unknown) = next_props(plan);

    let prior = plan.prior();
    let current = |name: &str| if prior.is_null() { Json::Null } else { values::to_json(attribute(prior, name)) };
    let current_props =
        if prior.is_null() { Json::Null } else { props_json(&defaults::with_stored_defaults(prior, &plan.private)) };

    let mut params = json!({
        "id": current("id"),
        "planType": plan_type,
        "nextProps": next,
        "currentProps": current_props,
        "currentState": current("state"),
        "currentSensitiveState": current("sensitive_state"),
    });
    if !unknown.is_empty() {
        // JSON cannot represent unknown values, so list their paths separately.
        params["unknownPaths"] = json!(unknown);
    }

    Origin::add_to(&mut params, &plan.private);
    (params, unknown)
}

fn next_props(plan: &PlanEdit) -> (Json, Vec<Vec<Json>>) {
    if plan.kind() == PlanKind::Delete {
        return (Json::Null, Vec::new());
    }

    let props = attribute(plan.planned(), "props");
    let (json, unknown) = values::to_json_with_unknowns(props, "nextProps");

    // Scripts always expect the props to be an object.
    if props.is_null() || !props.is_known() { (json!({}), unknown) } else { (json, unknown) }
}

fn apply_response(
    call: &ScriptCall<'_>,
    reply: &Response,
    plan: &mut PlanEdit,
    lifecycle: Lifecycle,
    response: &mut PlanResponse,
) -> Result<(), Diagnostic> {
    let to_error = |error| call.invalid_response(&error);
    let is_set = |name| reply.get_bool(name).map(|flag| flag == Some(true)).map_err(to_error);

    if is_set("noChanges")? {
        return Ok(());
    }

    let is_update = plan.kind() == PlanKind::Update;
    let changes_state = |planned| outside_changes::changes_state(planned, attribute(plan.prior(), "state"));
    let requires_update = is_update
        && lifecycle.always_plans
        && (is_set("requiresUpdate")? || reply.get("plannedState").is_some_and(changes_state));

    // The host plans the replacement object next, and that plan supplies its defaults and state.
    if (is_set("requiresReplacement")? && is_update) || (requires_update && !lifecycle.updates) {
        require_replacement(plan, lifecycle);
        return Ok(());
    }

    if let Some(modified) = reply.get("modifiedProps") {
        response.keeps_props = apply_modified_props(call, plan, modified)?;
    }
    if requires_update {
        response.requires_update = true;
        outside_changes::require_update(plan);
    }
    if reply.get("plannedState").is_some() && plan.has_changes() {
        let state = reply.get_value("plannedState", attribute(plan.prior(), "state")).map_err(to_error)?;
        response.planned_state = Some(state);
        response.is_state_partial = lifecycle.always_plans;
    }
    Ok(())
}

/// Requires replacement on an attribute that changed, because hosts ignore unchanged paths.
fn require_replacement(plan: &mut PlanEdit, lifecycle: Lifecycle) {
    let mut changed: Vec<&str> = ["props"]
        .into_iter()
        .chain(SCRIPT_ATTRIBUTES)
        .chain([WRITE_ONLY_VERSION])
        .filter(|name| is_attribute_changed(plan, name))
        .collect();

    // Attribute the replacement to `props`, unless only other attributes changed.
    let replaces_unedited = lifecycle.always_plans || !lifecycle.updates;
    if changed.is_empty() && replaces_unedited {
        plan.set("id", Value::unknown(Type::String));
        changed = vec!["id"];
    } else if changed.contains(&"props") || changed.is_empty() {
        changed = vec!["props"];
    }

    for name in changed {
        plan.require_replace(Path::root().attribute(name));
    }
}

fn is_attribute_changed(plan: &PlanEdit, name: &str) -> bool {
    !same_value(attribute(plan.prior(), name), attribute(plan.planned(), name))
}

/// Applies `modifiedProps`, which may equal the current props or add defaults.
///
/// Returns `true` if the current props are kept.
fn apply_modified_props(call: &ScriptCall<'_>, plan: &mut PlanEdit, modified: &Json) -> Result<bool, Diagnostic> {
    let props = attribute(plan.planned(), "props").clone();
    let configured = if props.is_null() { Value::object::<&str>([]) } else { props.clone() };

    // If the script only added fields, they become the object's defaults.
    let (added_fields, changed_path) = ExtraFields::diff(&configured, modified);
    let only_adds_fields = changed_path.is_none();
    if only_adds_fields {
        defaults::store_planned(&mut plan.private, &added_fields)?;
    }

    // If the modified props equal the current ones, the script wants no change to be planned.
    let current = defaults::with_stored_defaults(plan.prior(), &plan.private);
    let equals_current = |props: &Json| values::equals_json(attribute(&current, "props"), props);
    let can_keep_props = props.is_wholly_known() && !props.is_null() && !attribute(plan.prior(), "props").is_null();
    if can_keep_props
        && (equals_current(modified)
            || (only_adds_fields && equals_current(&values::to_json(&added_fields.apply_to(&configured)))))
    {
        keep_prior_props(plan);
        return Ok(true);
    }

    // Any other change to a configured value is an error.
    let Some(mut path) = changed_path else { return Ok(false) };
    path.insert(0, "props".to_owned());
    let message = format!(
        "changes `{}` in `modifiedProps`. Terraform and Pulumi do not let a provider change a configured value.",
        path.join(".")
    );
    let hint = "only add props that the configuration omits, or return the current props to plan no change";
    let error = call.contract_violation(Hinted::new(message).or_hint(hint).spaced());
    Err(error.at(Path::root().attribute("props")))
}

/// Keeps the current props in the plan, and cancels the update if nothing else changed.
fn keep_prior_props(plan: &mut PlanEdit) {
    plan.set("props", attribute(plan.prior(), "props").clone());

    let settings_changed = SCRIPT_ATTRIBUTES
        .into_iter()
        .chain([WRITE_ONLY_VERSION, write_only::DETECT_WRITE_ONLY_CHANGES])
        .any(|name| is_attribute_changed(plan, name));
    if !settings_changed
        && !script_digest::has_changed(plan.prior(), plan.planned())
        && !partial_create::is_marked(&plan.private)
    {
        plan.keep_prior();
    }
}
