//! The `denobridge_resource` list resource: finds existing objects with a script's `list` method.
//!
//! Results are paginated, so they stream to the host and unneeded pages are never requested.

use async_trait::async_trait;
use denobridge_core::cty::{Type, Value};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::empty_block;
use denobridge_core::schema::Schema;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_framework::Context;
use denobridge_framework::erased::{ErasedListResource, ListItem, ListQuery, ListSink};
use serde_json::{Value as Json, json};

use super::{remote_options, resource, schema};
use crate::client::call::{ScriptCall, attribute, props_json};
use crate::client::diagnostics::ScriptMethod;
use crate::client::response::{Response, type_mismatch};

/// The generic list resource.
pub(crate) struct ScriptListResource;

#[async_trait]
impl ErasedListResource for ScriptListResource {
    fn schema(&self) -> Schema {
        schema::list_resource()
    }

    async fn list(&self, context: &Context, query: ListQuery, sink: &ListSink) -> Diagnostics {
        list(context, query, sink).await.unwrap_or_else(Into::into)
    }
}

async fn list(context: &Context, query: ListQuery, sink: &ListSink) -> Result<Diagnostics, Diagnostic> {
    crate::client::call::validate_permissions(&query.config)?;
    let call = ScriptCall::new(context, ScriptMethod::List, &query.config, &[])?;

    // A limit that is not positive means that there is no limit.
    let mut remaining = usize::try_from(query.limit).ok().filter(|limit| *limit > 0);
    let mut reported: Diagnostics = remote_options::warnings(context, &query.config).into_iter().collect();
    let mut cursor = Json::Null;
    loop {
        let params = json!({
            "props": props_json(&query.config),
            "includeObject": query.include_object,
            "limit": remaining,
            "cursor": cursor,
        });
        let (response, diagnostics) = call.request(&params).await?;

        let failed = diagnostics.has_errors();
        reported.extend(diagnostics);
        if failed {
            return Ok(reported);
        }

        for (index, object) in parse_page(&call, &response)?.into_iter().enumerate() {
            if remaining == Some(0) {
                return Ok(reported);
            }

            let item = parse_list_item(&call, &query, index, object)?;
            if !sink.push(item).await {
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
        match build_object(call, &query.config, &item, &id) {
            Ok(value) => object = Some(value),
            Err(error) => diagnostics.push(error),
        }
    }

    let identity = resource::identity::from_object(&query.config, &Value::string(&id));
    Ok(ListItem { identity, display_name, object, diagnostics })
}

/// Builds the resource state of a listed object, as `read` would return it.
fn build_object(call: &ScriptCall<'_>, config: &Value, item: &Response, id: &str) -> Result<Value, Diagnostic> {
    let null = Value::null(Type::Dynamic);
    let read_field = |field| item.get_value(field, &null).map_err(|error| call.invalid_response(&error));

    Ok(empty_block(&schema::resource().block)
        .with_attribute("id", Value::string(id))
        .with_attribute("path", attribute(config, "path").clone())
        .with_attribute("config_file", attribute(config, "config_file").clone())
        .with_attribute("permissions", attribute(config, "permissions").clone())
        .with_attribute("transport", attribute(config, "transport").clone())
        .with_attribute("props", read_field("props")?)
        .with_attribute("state", read_field("state")?)
        .with_attribute("sensitive_state", read_field("sensitiveState")?))
}
