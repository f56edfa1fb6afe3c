//! Takes over an object that another provider managed. [`crate::lifecycle::takeover`] describes the steps.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::{empty_block, unknowns_as_null};
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::{Move, Update};
use denobridge_framework::{Context, Outcome, PlanEdit};

use super::imported_modules::ImportedModules;
use super::script_digest;
use crate::client::{SCRIPT_ATTRIBUTES, ScriptMethod, attribute, values};
use crate::generic::{schema, script};
use crate::lifecycle::object::{STATE_ATTRIBUTES, WRITE_ONLY_VERSION};
use crate::lifecycle::takeover::{
    begin, changed_triggers_warning, difference_warning, finish, require_arguments, verify,
};
use crate::lifecycle::write_only;

/// Moves an object to the generic resource.
pub(super) fn move_state(mut request: Move<'_>) -> Result<Outcome, Diagnostic> {
    begin(&mut request)?;
    Ok(Outcome::of(empty_block(&schema::resource().block)))
}

/// Plans the takeover of a generic resource.
pub(super) async fn plan(context: &Context, plan: &mut PlanEdit, id: Value) -> Result<Diagnostics, Diagnostics> {
    require_arguments(&schema::resource().block, plan.config())?;

    plan.set("id", id);
    plan.set(WRITE_ONLY_VERSION, write_only::initial_version(plan.config()));

    let planned = plan.planned();
    let is_known = SCRIPT_ATTRIBUTES.iter().chain(&["props"]).all(|name| attribute(planned, name).is_wholly_known());
    let can_run = script::runner(context, ScriptMethod::Read).is_ok_and(|runner| !runner.has_unknown_settings());
    if !is_known || !can_run {
        return Ok(Diagnostics::new());
    }

    let script = script::of_object(context, ScriptMethod::Read, planned)?;
    let (found, mut diagnostics) = verify(context, &script, unknowns_as_null(planned)).await?;

    let found_props = attribute(&found, "props");
    let configured = attribute(planned, "props").as_entries().into_iter().flatten();
    let different: Vec<&str> = configured
        .filter(|(name, value)| {
            let actual = attribute(found_props, name);
            !actual.is_null() && !values::equals_json(value, &values::to_json(actual))
        })
        .map(|(name, _)| &**name)
        .collect();
    diagnostics.extend(difference_warning(&different));
    diagnostics.extend(changed_triggers_warning(&plan.private, plan.config()));
    Ok(diagnostics)
}

/// Applies the takeover of a generic resource.
pub(super) async fn apply(context: &Context, request: Update<'_>) -> Result<Outcome, Diagnostics> {
    let Update { config, planned, private, .. } = request;

    let mut object = script_digest::resolve_unknown(planned);
    for name in STATE_ATTRIBUTES {
        object = object.with_attribute(name, Value::null(Type::Dynamic));
    }

    let script = script::of_object(context, ScriptMethod::Read, &object)?;
    let (found, diagnostics) = verify(context, &script, object.clone()).await?;
    for name in STATE_ATTRIBUTES {
        object = object.with_attribute(name, attribute(&found, name).clone());
    }

    finish(private, attribute(&config, "write_only_props"))?;
    ImportedModules::current(context, &script, &object).await.store(private);
    Ok(Outcome { state: Some(object), diagnostics })
}
