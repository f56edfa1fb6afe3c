//! Finds existing objects with a script's `list` method.
//!
//! Results are paginated, so they stream to the host and unneeded pages are never requested.

use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::{ListItem, ListQuery, ListSink};
use serde_json::Value as Json;

use super::object::{self, props_json};
use crate::client::protocol::ListRequest;
use crate::client::response::{Response, type_mismatch};
use crate::client::{Scope, Script, ScriptCall};

/// Sends each object to `sink`. `convert` receives an item whose identity only has an `id`.
pub(crate) async fn list(
    context: &Context,
    script: &Script,
    query: &ListQuery,
    sink: &ListSink,
    convert: impl Fn(ListItem) -> ListItem,
) -> Result<Diagnostics, Diagnostic> {
    // A limit that is not positive means that there is no limit.
    let mut remaining = usize::try_from(query.limit).ok().filter(|limit| *limit > 0);
    let mut reported = Diagnostics::new();
    let mut cursor = Json::Null;

    loop {
        let request = ListRequest {
            props: props_json(&query.config),
            include_object: query.include_object,
            limit: remaining,
            cursor: cursor.clone(),
        };
        let call = script.call(context, &request, Scope::of(&query.config));
        let (response, diagnostics) = call.request().await?;

        let failed = diagnostics.has_errors();
        reported.extend(diagnostics);
        if failed {
            return Ok(reported);
        }

        for (index, object) in parse_page(&call, &response)?.into_iter().enumerate() {
            if remaining == Some(0) {
                return Ok(reported);
            }

            let item = parse_list_item(&call, query, index, object)?;
            if !sink.push(convert(item)).await {
                // The receiver has stopped reading results.
                return Ok(reported);
            }
            remaining = remaining.map(|count| count - 1);
        }

        // The last page has no cursor.
        let Some(next) = response.get("cursor") else { return Ok(reported) };
        if remaining == Some(0) {
            return Ok(reported);
        }
        if *next == cursor {
            let message = "returned an unchanged `cursor` from \"list\", which would cause an infinite loop.";
            return Err(
                call.contract_violation(Hinted::new(message).or_hint("omit `cursor` on the last page").spaced())
            );
        }
        cursor = next.clone();
    }
}

fn parse_page(call: &ScriptCall<'_>, response: &Response) -> Result<Vec<Json>, Diagnostic> {
    match response.get("objects") {
        Some(Json::Array(objects)) => Ok(objects.clone()),
        Some(other) => Err(call.invalid_response(&type_mismatch("objects", "an array", other))),
        None => {
            let hint = "return an empty array if there are no results";
            Err(call.contract_violation(Hinted::new("did not return `objects` from \"list\".").or_hint(hint).spaced()))
        }
    }
}

fn parse_list_item(call: &ScriptCall<'_>, query: &ListQuery, index: usize, json: Json) -> Result<ListItem, Diagnostic> {
    let type_error = |expected, actual: &Json, field: &str| {
        call.invalid_response(&type_mismatch(format!("objects[{index}]{field}"), expected, actual))
    };
    if !json.is_object() {
        return Err(type_error("an object", &json, ""));
    }

    let item = Response::parse(json).map_err(|error| call.invalid_response(&error))?;
    let Ok(Some(id)) = item.id() else {
        return Err(type_error("a non-empty string or a number", item.get("id").unwrap_or(&Json::Null), ".id"));
    };
    let display_name =
        item.get_str("displayName").map_err(|error| call.invalid_response(&error))?.unwrap_or(&id).to_owned();
    let mut diagnostics = call.diagnostics(&item, &[]);

    // A script may list only IDs. Invalid attributes are reported on the item instead of ending the listing.
    let has_attributes = item.get("props").is_some() || item.get("state").is_some();
    let mut object = None;
    if query.include_object && has_attributes {
        match build_object(call, &item, &id) {
            Ok(value) => object = Some(value),
            Err(error) => diagnostics.push(error),
        }
    }

    let identity = Value::object([("id", Value::string(&id))]);
    Ok(ListItem { identity, display_name, object, diagnostics })
}

/// Builds the resource state of a listed object, as `read` would return it.
fn build_object(call: &ScriptCall<'_>, item: &Response, id: &str) -> Result<Value, Diagnostic> {
    let null = Value::null(Type::Dynamic);
    let read_field = |field| item.get_value(field, &null).map_err(|error| call.invalid_response(&error));

    Ok(object::new([
        ("id", Value::string(id)),
        ("props", read_field("props")?),
        ("state", read_field("state")?),
        ("sensitive_state", read_field("sensitiveState")?),
    ]))
}
