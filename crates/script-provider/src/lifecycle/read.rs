//! Refreshes an object with the script's `read`.

use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, Outcome};
use serde_json::Value as Json;

use super::object::{self, props_json};
use super::{PRIVATE, partial_create, unknown_settings};
use crate::client::protocol::ReadRequest;
use crate::client::response::Response;
use crate::client::{Scope, Script, ScriptCall, ScriptMethod, attribute, revision, values};

pub(super) async fn read(context: &Context, script: &Script, request: Read<'_>) -> Result<Outcome, Diagnostic> {
    let Read { state, private } = request;
    let props = attribute(&state, "props");
    let imported_without_props = props.is_null() && PRIVATE.imported.exists(private);

    // While provider settings are unknown, a refresh can fall back to the stored state, but an import has none.
    if PRIVATE.imported.exists(private) {
        if script.depends_on_unknown_settings(context).await {
            return Err(unknown_settings::import_error());
        }
    } else if script.runner.has_unknown_settings() {
        return Ok(Outcome { state: Some(state), diagnostics: unknown_settings::refresh_warning().into() });
    }

    if !script.lifecycle(context, ScriptMethod::Read).await?.reads {
        if PRIVATE.imported.exists(private) {
            let problem = Hinted::new("has no \"read\" method, so it cannot import an object.")
                .or_hint("add a \"read\" method to the script");
            return Err(script.contract_violation(ScriptMethod::Read, problem.spaced()));
        }
        return Ok(Outcome::of(state));
    }

    let mut request = read_request(script, &state);
    if imported_without_props {
        request.props = Json::Null;
    }
    let call = script.call(context, &request, Scope::of(&state));

    let (response, mut diagnostics) = call.request().await?;
    if diagnostics.has_errors() {
        return Ok(Outcome { state: None, diagnostics });
    }

    let exists = response.get_bool("exists").map_err(|error| call.invalid_response(&error))?;
    if exists == Some(false) {
        // Returning no state and no error tells the host that the object was deleted.
        return Ok(Outcome { state: None, diagnostics });
    }
    if response.is_empty() {
        let hint = "return the object's `props` and `state`, or `exists: false`";
        return Err(
            call.contract_violation(Hinted::new("returned an empty response to \"read\".").or_hint(hint).spaced())
        );
    }

    let mut refreshed = refreshed_state(&call, &response, &state, imported_without_props)?;
    diagnostics.extend(rounding_warning(props, &response));

    // An import ID may hold more than the object's ID. Any later change of the ID would replace the dependents.
    if !PRIVATE.imported.exists(private) {
        diagnostics.extend(changed_id_warning(&call, &response, &state));
    } else if let Some(id) = response.id().map_err(|error| call.invalid_response(&error))? {
        match with_confirmed_id(context, script, refreshed, &id).await {
            Ok(object) => refreshed = object,
            Err(errors) => return Ok(Outcome::failed(errors)),
        }
    }

    // A successful read completes an import, and shows that a partially created object is readable.
    PRIVATE.imported.remove(private);
    partial_create::clear(private);
    Ok(Outcome { state: Some(refreshed), diagnostics })
}

fn read_request(script: &Script, object: &Value) -> ReadRequest {
    ReadRequest {
        id: object::to_json(object, "id"),
        props: props_json(object),
        state: object::to_json(object, "state"),
        sensitive_state: object::to_json(object, "sensitive_state"),
        revision: script.shares_reads.then(revision::current),
    }
}

/// Gives an imported object the ID that `read` returned, if a refresh would find the object under that ID.
///
/// A script that spreads an API's object can return an ID that it does not use itself.
async fn with_confirmed_id(context: &Context, script: &Script, object: Value, id: &str) -> Result<Value, Diagnostics> {
    let given = attribute(&object, "id").as_str().unwrap_or_default();
    if given == id {
        return Ok(object);
    }

    let candidate = object.clone().with_attribute("id", Value::string(id));
    let request = read_request(script, &candidate);
    let call = script.call(context, &request, Scope::of(&candidate));

    let (response, diagnostics) = call.request().await.unwrap_or_else(|error| (Response::default(), error.into()));
    if diagnostics.has_errors() {
        let message = format!("returned the ID {id:?} for the import of {given:?}, but failed to read that ID.");
        let hint = "if the object's ID is the imported one, omit `id` from the result of \"read\"";
        let error = call.contract_violation(Hinted::new(message).or_hint(hint).spaced());
        return Err([error].into_iter().chain(diagnostics).collect());
    }

    let exists = !response.is_empty() && response.get_bool("exists").is_ok_and(|exists| exists != Some(false));
    let keeps_id = response.id().is_ok_and(|returned| returned.is_none_or(|returned| returned == id));
    Ok(if exists && keeps_id { candidate } else { object })
}

/// Returns a warning if the response has another ID than `state`.
fn changed_id_warning(call: &ScriptCall<'_>, response: &Response, state: &Value) -> Option<Diagnostic> {
    let stored = attribute(state, "id").as_str()?;
    let returned = match response.id() {
        Ok(id) => format!("the ID {:?}", id.filter(|id| id != stored)?),
        Err(_) => "an invalid ID".to_owned(),
    };

    let message = format!("returned {returned} from \"read\", but the object keeps the ID {stored:?}.");
    let hint = "omit `id` from the result of \"read\", or return the ID that it receives";
    let problem = call.contract_violation(Hinted::new(message).or_hint(hint).spaced());
    Some(Diagnostic::warning("The returned ID was not stored", problem.detail))
}

/// Returns a warning if the script rounded an integer in `props`. Reporting drift instead would plan an update forever.
fn rounding_warning(props: &Value, response: &Response) -> Option<Diagnostic> {
    if !values::has_rounded_integer(props, response.get("props")?) {
        return None;
    }

    let message = "The script returned a prop with a rounded copy of an integer above 2^53, so the object may have the \
                   wrong value. The plan ignores this difference.";
    let hint = "pass the value as a string, or set `exactIntegers: true` if the script uses @denobridge/script-sdk";
    let warning = Diagnostic::warning("The script rounded an integer", Hinted::new(message).or_hint(hint).spaced());
    Some(warning.at(Path::root().attribute("props")))
}

fn refreshed_state(
    call: &ScriptCall<'_>,
    response: &Response,
    state: &Value,
    imported_without_props: bool,
) -> Result<Value, Diagnostic> {
    let read_field =
        |field, name| response.get_value(field, attribute(state, name)).map_err(|error| call.invalid_response(&error));
    let mut props = read_field("props", "props")?;

    // Omitted props are sent as `{}`, which must not come back as drift.
    let is_empty = props.as_entries().is_some_and(std::collections::BTreeMap::is_empty);
    if is_empty && !imported_without_props && attribute(state, "props").is_null() {
        props = attribute(state, "props").clone();
    }

    Ok(state
        .clone()
        .with_attribute("props", props)
        .with_attribute("state", read_field("state", "state")?)
        .with_attribute("sensitive_state", read_field("sensitiveState", "sensitive_state")?))
}
