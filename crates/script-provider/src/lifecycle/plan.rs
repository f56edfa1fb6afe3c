//! Plans changes to write-only props and calls the script's `modifyPlan`.

use denobridge_core::cty::{Path, Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::same_value;
use denobridge_core::url::redact_urls;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::Lifecycle;
use denobridge_deno::{ScriptError, ScriptErrorKind};
use denobridge_framework::{Context, PlanEdit, PlanKind};
use serde_json::{Value as Json, json};

use super::object::{self, STATE_ATTRIBUTES, WRITE_ONLY_VERSION, props_json};
use super::write_only::{self, ChangeStatus};
use super::{ExtraFields, PRIVATE, defaults, outside_changes, partial_create, unknown_settings, write_only_plan};
use crate::client::protocol::{ModifyPlanRequest, Origin, PlanType};
use crate::client::response::Response;
use crate::client::runtime::file_version;
use crate::client::{
    DETECT_WRITE_ONLY_CHANGES, Scope, Script, ScriptCall, ScriptMethod, ScriptRunner, attribute, values,
};

/// The edits of a script since the last apply. A typed resource only reports new write-only props.
#[derive(Default)]
pub(crate) struct ScriptEdits {
    /// The run settings whose attributes changed.
    pub attributes: Vec<&'static str>,
    /// Whether the script runs differently. An edited attribute may only be spelled differently.
    pub has_new_settings: bool,
    pub has_new_code: bool,
    /// Whether the configuration sets write-only props that the script lacked when it created the object.
    pub has_new_write_only_props: bool,
}

impl ScriptEdits {
    /// Returns `true` if the server may have any write-only values for `prior`, as after an import.
    fn lacks_record(&self, prior: &Value) -> bool {
        write_only::lacks_record(prior) && !self.has_new_write_only_props
    }
}

/// The state of a plan after [`plan_writes`].
#[derive(Clone, Copy)]
pub(crate) struct PlannedWrites {
    /// Whether the script must be called even if the props are unchanged.
    is_required: bool,
}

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

/// The first step of a plan: a failed create or a new write-only value needs an update even if no prop changes.
///
/// Such an update resets every computed attribute to unknown, so the caller must set its own afterwards.
pub(crate) fn plan_writes(runner: &ScriptRunner, plan: &mut PlanEdit) -> Result<PlannedWrites, Diagnostic> {
    defaults::clear_planned(&mut plan.private);

    let is_partially_created = partial_create::plan_update(plan);
    let write_only_change = plan_write_only(runner, plan)?;
    keep_equivalent_props(plan);

    Ok(PlannedWrites { is_required: write_only_change != ChangeStatus::Unchanged || is_partially_created })
}

/// Returns the object whose script is called. A deletion has no planned object.
pub(crate) fn subject(plan: &PlanEdit) -> &Value {
    match plan.kind() {
        PlanKind::Delete => plan.prior(),
        PlanKind::Create | PlanKind::Update => plan.planned(),
    }
}

/// The second step: plans every attribute except `state`. The caller applies the planned state from the response.
pub(crate) async fn plan_with_script(
    context: &Context,
    script: &Script,
    plan: &mut PlanEdit,
    writes: PlannedWrites,
    edits: &ScriptEdits,
) -> Result<PlanResponse, Diagnostic> {
    if partial_create::plan_replacement(plan) {
        return Ok(PlanResponse::default());
    }

    let can_run = !script.runner.is_deno_unknown();
    let mut lifecycle = script.declared.unwrap_or_default();

    // A missing record never replaces an object. Without `update`, the write-only props are only recorded.
    let lacks_record = plan.kind() == PlanKind::Update && edits.lacks_record(plan.prior());
    let only_records = lacks_record
        && writes.is_required
        && can_run
        && script.try_lifecycle(context).await.is_ok_and(|declared| !declared.updates);
    let must_write = writes.is_required && !only_records;

    // If the script would see no difference, its outputs keep their values.
    let is_edited = must_write || edits.has_new_code || edits.has_new_settings;
    let is_equivalent = can_run && !is_edited && !is_attribute_changed(plan, "props");
    if plan.kind() == PlanKind::Update && (!plan.has_changes() || is_equivalent) {
        keep_states(plan);

        // With unknown settings, the script could look at the wrong server.
        if script.runner.has_unknown_settings() {
            let warning = lifecycle.always_plans.then(unknown_settings::always_plan_warning);
            return Ok(PlanResponse {
                diagnostics: warning.into_iter().collect(),
                lacks_update: only_records,
                ..PlanResponse::default()
            });
        }
        return Ok(PlanResponse { lacks_update: only_records, ..plan_unchanged(context, script, plan, edits).await });
    }

    // If the script cannot run yet, it is called during apply, when Terraform plans again with known values.
    let mut response = PlanResponse::default();
    if can_run {
        match script.try_lifecycle(context).await {
            Ok(declared) => {
                lifecycle = declared;
                response = call_modify_plan(context, script, plan, lifecycle, edits).await?;
            }
            Err(error) if awaits_settings(script, &error) => {}
            Err(error) => return Err(script.error_diagnostic(ScriptMethod::ModifyPlan, &error)),
        }
    }

    response.diagnostics.extend(blocked_commands_warning(script, plan, lifecycle));
    response.lacks_update = plan.kind() == PlanKind::Update && !lifecycle.updates;
    if response.lacks_update && writes.is_required && !lacks_record && plan.requires_replace().is_empty() {
        require_replacement(plan, lifecycle, edits);
    }
    Ok(response)
}

/// Calls `modifyPlan` for an unchanged configuration, if the script has the option `alwaysPlan`.
async fn plan_unchanged(context: &Context, script: &Script, plan: &mut PlanEdit, edits: &ScriptEdits) -> PlanResponse {
    let mut edited = plan.clone();
    let result = match script.lifecycle(context, ScriptMethod::ModifyPlan).await {
        Ok(lifecycle) if lifecycle.always_plans => {
            call_modify_plan(context, script, &mut edited, lifecycle, edits).await
        }
        Ok(_) => Ok(PlanResponse::default()),
        Err(error) => Err(error),
    };
    let mut response =
        result.unwrap_or_else(|error| PlanResponse { diagnostics: error.into(), ..PlanResponse::default() });

    let requires_change = response.requires_update || !edited.requires_replace().is_empty();
    if requires_change && !response.diagnostics.has_errors() {
        *plan = edited;
        response.diagnostics.extend(blocked_commands_warning(script, plan, Lifecycle::default()));
        return response;
    }

    let diagnostics = response.diagnostics.into_iter().map(outside_changes::with_destroy_hint).collect();
    PlanResponse { diagnostics, ..PlanResponse::default() }
}

/// Returns a warning if Deno will refuse the commands that the script is allowed to run.
fn blocked_commands_warning(script: &Script, plan: &PlanEdit, lifecycle: Lifecycle) -> Option<Diagnostic> {
    let calls_script = if plan.kind() == PlanKind::Delete { lifecycle.deletes } else { plan.has_changes() };
    let variables = script.spec.variables_blocking_commands();
    if !calls_script || variables.is_empty() {
        return None;
    }

    let message = format!(
        "While {} is set, Deno refuses every command of {}, because its permissions list programs.",
        variables.join(" or "),
        redact_urls(&script.spec.script)
    );
    let hint = ScriptError::LOADER_VARIABLE_HINT;
    Some(Diagnostic::warning("The script cannot run commands", Hinted::new(message).or_hint(hint).spaced()))
}

pub(crate) fn keep_states(plan: &mut PlanEdit) {
    for name in STATE_ATTRIBUTES {
        plan.set(name, attribute(plan.prior(), name).clone());
    }
}

/// Returns `true` if the script rejected settings that are unknown. It received null for them, so it may still accept
/// them once they are known.
fn awaits_settings(script: &Script, error: &ScriptError) -> bool {
    script.runner.has_unknown_settings() && matches!(error.kind, ScriptErrorKind::NotConfigured { .. })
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
fn plan_write_only(runner: &ScriptRunner, plan: &mut PlanEdit) -> Result<ChangeStatus, Diagnostic> {
    match plan.kind() {
        PlanKind::Delete => return Ok(ChangeStatus::Unchanged),
        PlanKind::Create => {
            plan.set(WRITE_ONLY_VERSION, write_only::initial_version(plan.config()));
            return Ok(ChangeStatus::Changed);
        }
        PlanKind::Update => {}
    }

    let change =
        write_only::planned_change(runner, plan).map_err(|error| ScriptMethod::ModifyPlan.error(error.to_string()))?;
    if change != ChangeStatus::Unchanged && !plan.has_changes() {
        // Write-only values are not in the state, so the framework cannot detect this update itself.
        plan.expect_changes();
    }

    plan.set(WRITE_ONLY_VERSION, write_only::next_version(plan.config(), plan.prior(), change));
    Ok(change)
}

async fn call_modify_plan(
    context: &Context,
    script: &Script,
    plan: &mut PlanEdit,
    lifecycle: Lifecycle,
    edits: &ScriptEdits,
) -> Result<PlanResponse, Diagnostic> {
    let Script { runner, spec, .. } = script;
    let is_declined = plan.kind() == PlanKind::Delete && !lifecycle.plans_deletes;
    if is_declined || runner.lacks_modify_plan(spec) {
        return Ok(PlanResponse::default());
    }

    let request = modify_plan_request(script, lifecycle, plan);
    let scope = Scope::of(subject(plan)).redacting(plan.config()).with_prior(plan.prior());
    let call = script.call(context, &request, scope);

    // Read the version before the call, so that an edit during the call invalidates the cached result.
    let version = file_version(spec);
    let json = match call.send().await {
        Ok(json) => json,
        Err(error) if error.is_method_not_found() => {
            // `modifyPlan` is optional. Cache its absence, so that later plans skip the call.
            runner.record_missing_modify_plan(spec, version);
            return Ok(PlanResponse::default());
        }
        Err(error) if awaits_settings(script, &error) => return Ok(PlanResponse::default()),
        Err(error) => return Err(call.error_diagnostic(&error)),
    };

    // The script can reject a deletion with an error, but there is no planned object for it to modify.
    let (reply, diagnostics) = call.parse_response(json, &request.unknown_paths)?;
    let mut response = PlanResponse { diagnostics, ..PlanResponse::default() };
    if response.diagnostics.has_errors() || plan.kind() == PlanKind::Delete {
        return Ok(response);
    }

    if let Err(error) = apply_response(&call, &reply, plan, lifecycle, edits, &mut response) {
        response.diagnostics.push(error);
    }
    Ok(response)
}

fn modify_plan_request(script: &Script, lifecycle: Lifecycle, plan: &PlanEdit) -> ModifyPlanRequest {
    let plan_type = match plan.kind() {
        PlanKind::Create => PlanType::Create,
        PlanKind::Update => PlanType::Update,
        PlanKind::Delete => PlanType::Delete,
    };
    let (next_props, unknown_paths) = next_props(plan);

    let prior = plan.prior();
    let current_props =
        if prior.is_null() { Json::Null } else { props_json(&defaults::with_stored_defaults(prior, &plan.private)) };

    let origin = PRIVATE.origin.load(&plan.private);
    let write_only_props = attribute(plan.config(), "write_only_props");
    let list_names = || Vec::from_iter(write_only_plan::value_names(write_only_props));

    let is_write_only_changed =
        is_attribute_changed(plan, WRITE_ONLY_VERSION) || partial_create::is_marked(&plan.private);
    let reports_change = script.checks_facts(lifecycle)
        && plan.kind() == PlanKind::Update
        && (is_write_only_changed || !write_only_props.is_null());

    ModifyPlanRequest {
        id: object::to_json(prior, "id"),
        plan_type,
        next_props,
        current_props,
        current_state: object::to_json(prior, "state"),
        current_sensitive_state: object::to_json(prior, "sensitive_state"),
        unknown_paths,
        write_only_names: (origin == Some(Origin::Import)).then(list_names),
        write_only_changed: reports_change.then_some(is_write_only_changed),
        origin,
        uneditable: script.uneditable(lifecycle),
    }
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
    edits: &ScriptEdits,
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
        require_replacement(plan, lifecycle, edits);
        if !plan.requires_replace().is_empty() {
            return Ok(());
        }
    }

    if let Some(modified) = reply.get("modifiedProps") {
        response.keeps_props = apply_modified_props(call, plan, modified, edits)?;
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
fn require_replacement(plan: &mut PlanEdit, lifecycle: Lifecycle, edits: &ScriptEdits) {
    let mut changed = edits.attributes.clone();
    changed.extend(["props", WRITE_ONLY_VERSION].into_iter().filter(|name| is_attribute_changed(plan, name)));

    let replaces_unedited = lifecycle.always_plans || !lifecycle.updates;
    if changed == [WRITE_ONLY_VERSION] && edits.lacks_record(plan.prior()) && !replaces_unedited {
        return;
    }

    // Attribute the replacement to `props`, unless only other attributes changed.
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

pub(crate) fn is_attribute_changed(plan: &PlanEdit, name: &str) -> bool {
    !same_value(attribute(plan.prior(), name), attribute(plan.planned(), name))
}

/// Applies `modifiedProps`, which may equal the current props or add defaults.
///
/// Returns `true` if the current props are kept.
fn apply_modified_props(
    call: &ScriptCall<'_>,
    plan: &mut PlanEdit,
    modified: &Json,
    edits: &ScriptEdits,
) -> Result<bool, Diagnostic> {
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
        keep_prior_props(plan, edits);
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
fn keep_prior_props(plan: &mut PlanEdit, edits: &ScriptEdits) {
    plan.set("props", attribute(plan.prior(), "props").clone());

    let is_script_edited = edits.has_new_code || !edits.attributes.is_empty();
    let write_only_attributes = [WRITE_ONLY_VERSION, DETECT_WRITE_ONLY_CHANGES];
    let is_write_only_edited = write_only_attributes.into_iter().any(|name| is_attribute_changed(plan, name));

    if !is_script_edited && !is_write_only_edited && !partial_create::is_marked(&plan.private) {
        plan.keep_prior();
    }
}
