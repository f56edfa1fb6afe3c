//! Looks for the object that a create would duplicate.

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::unknowns_as_null;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, PrivateData};
use serde::Deserialize as _;
use serde_json::Value as Json;

use crate::client::ownership::key::{Key, KeyFormat};
use crate::client::protocol::{FindRequest, ModifyPlanRequest, PlanType};
use crate::client::{Scope, Script, attribute, values};
use crate::lifecycle::object::{self, STATE_ATTRIBUTES, props_json, write_only_json};
use crate::lifecycle::read::read;

/// How a found object differs from the planned one.
pub(crate) struct Comparison {
    /// The object's props, as a refresh would store them.
    pub props: Value,
    /// Whether the schema marks a prop that differs as replacing.
    pub is_replaced: bool,
    /// The props that differ, by the names that the user writes.
    pub changed: Vec<String>,
    /// The configured props that `read` cannot confirm.
    pub unreadable: Vec<UnreadableProp>,
    /// Whether the script has an output that no read returns.
    pub loses_outputs: bool,
}

pub(crate) struct UnreadableProp {
    /// The name that the user writes.
    pub name: String,
    pub script_name: String,
    pub replaces: bool,
}

impl Comparison {
    /// Compares the props of a script that has no schema.
    pub(crate) fn of_props(found: &Value, planned: &Value) -> Self {
        let props = attribute(found, "props").clone();
        let mut changed = Vec::new();
        let mut unreadable = Vec::new();

        let configured = attribute(planned, "props").as_entries().into_iter().flatten();
        for (name, value) in configured.filter(|(_, value)| !value.is_null()) {
            let actual = attribute(&props, name);

            if actual.is_null() {
                unreadable.push(UnreadableProp {
                    name: name.to_string(),
                    script_name: name.to_string(),
                    replaces: false,
                });
            } else if !values::equals_json(value, &values::to_json(actual)) {
                changed.push(name.to_string());
            }
        }

        Self { props, is_replaced: false, changed, unreadable, loses_outputs: false }
    }
}

/// The result of a search.
pub(super) enum Found {
    Nothing,
    /// The ID of an object that would have to be replaced to get the planned props.
    Different(String),
    Match(Box<Match>),
}

/// An existing object that could become the planned one without a replacement.
pub(super) struct Match {
    pub id: String,
    /// The object as `read` returned it.
    pub object: Value,
    pub comparison: Comparison,
    /// The warnings from `read`.
    pub warnings: Diagnostics,
}

/// Calls `find`, reads what it finds, and compares that with `planned`. Adds the warnings of `find` to `warnings`.
pub(super) async fn search<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    config: &Value,
    planned: &Value,
    compare: impl FnOnce(Value) -> F,
    warnings: &mut Diagnostics,
) -> Result<Found, Diagnostics> {
    let Some(id) = find(context, script, config, planned, warnings).await? else { return Ok(Found::Nothing) };
    inspect(context, script, id, planned, compare).await
}

/// Reads the object `id`, and compares it with `planned`.
pub(super) async fn inspect<F: Future<Output = Result<Comparison, Diagnostics>>>(
    context: &Context,
    script: &Script,
    id: String,
    planned: &Value,
    compare: impl FnOnce(Value) -> F,
) -> Result<Found, Diagnostics> {
    let mut state = unknowns_as_null(planned).with_attribute("id", Value::string(&id));
    for name in STATE_ATTRIBUTES {
        state = state.with_attribute(name, Value::null(Type::Dynamic));
    }

    let outcome = read(context, script, Read { state, private: &mut PrivateData::default() }).await?;
    if outcome.diagnostics.has_errors() {
        return Err(outcome.diagnostics);
    }
    let Some(object) = outcome.state else { return Ok(Found::Nothing) };

    let comparison = compare(object.clone()).await?;
    if needs_replacement(context, script, &object, &comparison, planned).await? {
        return Ok(Found::Different(id));
    }

    Ok(Found::Match(Box::new(Match { id, object, comparison, warnings: outcome.diagnostics })))
}

async fn find(
    context: &Context,
    script: &Script,
    config: &Value,
    planned: &Value,
    warnings: &mut Diagnostics,
) -> Result<Option<String>, Diagnostics> {
    let request = FindRequest { props: props_json(planned), write_only_props: write_only_json(config) };
    let call = script.call(context, &request, Scope::of(planned).redacting(config));

    let (response, diagnostics) = call.request().await?;
    if diagnostics.has_errors() {
        return Err(diagnostics);
    }

    warnings.extend(diagnostics);

    let Some(id) = response.id().map_err(|error| call.invalid_response(&error))? else { return Ok(None) };
    let Some(values) = response.get("key").and_then(Json::as_object) else { return Ok(Some(id)) };

    let format = response.get("keyFormat").and_then(|format| KeyFormat::deserialize(format).ok());
    let prefix = script.resource_type.as_ref().map_or("", |resource_type| &resource_type.pulumi);
    Ok(Some(script.runner.ownership.stored_id(context.call(), script, id, &Key { values, format, prefix }).await))
}

/// Returns `true` if the schema or `modifyPlan` would replace `object` to give it the planned props.
pub(crate) async fn needs_replacement(
    context: &Context,
    script: &Script,
    object: &Value,
    comparison: &Comparison,
    planned: &Value,
) -> Result<bool, Diagnostics> {
    if comparison.is_replaced {
        return Ok(true);
    }

    let current = &object.clone().with_attribute("props", comparison.props.clone());
    let request = ModifyPlanRequest {
        id: object::to_json(current, "id"),
        plan_type: PlanType::Update,
        next_props: props_json(planned),
        current_props: props_json(current),
        current_state: object::to_json(current, "state"),
        current_sensitive_state: object::to_json(current, "sensitive_state"),
        unknown_paths: Vec::new(),
        write_only_names: None,
        write_only_changed: None,
        origin: None,
        uneditable: None,
    };
    let call = script.call(context, &request, Scope::of(planned).with_prior(current));

    let json = match call.send().await {
        Ok(json) => json,
        Err(error) if error.is_method_not_found() => Json::Null,
        Err(error) => return Err(call.error_diagnostic(&error).into()),
    };
    let (response, diagnostics) = call.parse_response(json, &[])?;
    if diagnostics.has_errors() {
        return Err(diagnostics);
    }

    let is_set = |name| -> Result<bool, Diagnostic> {
        Ok(response.get_bool(name).map_err(|error| call.invalid_response(&error))? == Some(true))
    };
    Ok(is_set("requiresReplacement")? && !is_set("noChanges")?)
}
