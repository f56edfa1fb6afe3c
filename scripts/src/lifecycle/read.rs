//! Refreshes an object with the script's `read`.

use denobridge_core::Diagnostic;
use denobridge_core::cty::{Path, Value};
use denobridge_core::hinted::Hinted;
use denobridge_framework::erased::Read;
use denobridge_framework::{Context, Outcome};
use serde_json::{Value as Json, json};

use super::partial_create;
use super::unknown_settings;
use crate::client::call::{ScriptCall, attribute, props_json};
use crate::client::diagnostics::ScriptMethod;
use crate::client::response::Response;
use crate::client::{revision, values};
use crate::generic::resource::IMPORTED_KEY;

pub(crate) async fn read(context: &Context, request: Read<'_>) -> Result<Outcome, Diagnostic> {
    let Read { state, private } = request;
    let props = attribute(&state, "props");
    let imported_without_props = props.is_null() && private.contains(IMPORTED_KEY);

    let call = ScriptCall::new(context, ScriptMethod::Read, &state, &[])?;

    // While provider settings are unknown, a refresh can fall back to the stored state, but an import has none.
    if private.contains(IMPORTED_KEY) {
        if call.depends_on_unknown_settings().await {
            return Err(unknown_settings::import_error());
        }
    } else if call.scripts.has_unknown_settings() {
        return Ok(Outcome { state: Some(state), diagnostics: unknown_settings::refresh_warning().into() });
    }

    if !call.lifecycle().await?.reads {
        if private.contains(IMPORTED_KEY) {
            return Err(call.contract_violation(
                Hinted::new("has no \"read\" method, so it cannot import an object.")
                    .or_hint("add a \"read\" method to the script")
                    .spaced(),
            ));
        }
        return Ok(Outcome::of(state));
    }

    let mut params = json!({
            "id": values::to_json(attribute(&state, "id")),
            "props": if imported_without_props { Json::Null } else { props_json(&state) },
            "state": values::to_json(attribute(&state, "state")),
            "sensitiveState": values::to_json(attribute(&state, "sensitive_state")),
    });
    if context.call().extension::<revision::SharesReads>().is_some() {
        // The revision changes with every write, which tells the script when a shared response is outdated.
        params["revision"] = json!(revision::current());
    }

    let (response, mut diagnostics) = call.request(&params).await?;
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

    let refreshed = refreshed_state(&call, &response, &state, imported_without_props)?;
    diagnostics.extend(rounding_warning(props, &response));

    // A successful read completes an import, and shows that a partially created object is readable.
    private.remove(IMPORTED_KEY);
    partial_create::clear(private);
    Ok(Outcome { state: Some(refreshed), diagnostics })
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
