//! List resource RPCs.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::{mark_sensitive, rules, write_only_nulled};
use denobridge_core::provider::*;
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};
use futures::stream::{self, BoxStream, StreamExt};
use tokio::sync::mpsc;

use super::{Server, decode};
use crate::erased::{ListItem, ListQuery, ListSink};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;

const KIND: &str = "list resource";

pub(super) async fn validate(
    server: &Server,
    call: &Call,
    request: ValidateListResourceConfigRequest,
) -> ValidateListResourceConfigResponse {
    let type_name = &request.type_name;
    let diagnostics = async {
        let entry = server.find_component(|catalog| &catalog.list_resources, KIND, type_name)?;
        let config = decode(&request.config, &entry.ty, "configuration", type_name)?;
        decode(&request.include_resource_object, &Type::Bool, "include_resource", type_name)?;

        let limit = decode(&request.limit, &Type::Number, "limit", type_name)?;
        if limit.as_number().is_some_and(|limit| limit.to_string().starts_with('-')) {
            let detail = format!("The \"limit\" argument for list resource {type_name} must not be negative.");
            return Err(Diagnostic::error("Invalid limit", detail));
        }

        let schema = (&entry.schema.block, &entry.rules);
        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async { entry.component.validate(&context(call), &config).await };
        Ok::<_, Diagnostic>(server.validate_config(call, type_name, schema, &config, handler).await)
    };

    ValidateListResourceConfigResponse { diagnostics: diagnostics.await.unwrap_or_else(Into::into) }
}

pub(super) async fn list(server: &Server, call: &Call, request: ListResourceRequest) -> ListResourceResponse {
    let events = try_list(server, call, request)
        .unwrap_or_else(|diagnostic| stream::iter([diagnostics_event(diagnostic.into())]).boxed());
    ListResourceResponse { events }
}

/// An event with diagnostics for the whole query.
fn diagnostics_event(diagnostics: Diagnostics) -> ListResourceEvent {
    ListResourceEvent { diagnostics, ..ListResourceEvent::default() }
}

fn try_list(
    server: &Server,
    call: &Call,
    request: ListResourceRequest,
) -> Result<BoxStream<'static, ListResourceEvent>, Diagnostic> {
    let ListResourceRequest { type_name, config, include_resource_object: include_object, limit } = request;
    let entry = server.find_component(|catalog| &catalog.list_resources, KIND, &type_name)?;
    let config = entry.decode_config(&config, &type_name)?;
    server.ensure_configured(&type_name, entry.capability.as_ref())?;

    let secrets = Secrets::of(&entry.schema.block, &config);
    let context = server.context(call.clone(), &type_name).with_capability(entry.capability.clone());
    let component = Arc::clone(&entry.component);

    // A capacity of one applies backpressure to the handler.
    let (sender, receiver) = mpsc::channel(1);
    let work = {
        let server = server.clone();
        let call = call.clone();
        let type_name = Arc::clone(&type_name);
        async move {
            let operation = HandlerLabel { verb: "list", component: &type_name };
            let sink = ListSink(sender);
            let query = ListQuery { config, include_object, limit };
            let handler = |call| async {
                let context = context.with_call(call);
                component.list(&context, query, &sink).await
            };

            let diagnostics = server.run_handler(&call, operation, &secrets, handler).await.unwrap_or_else(Into::into);
            server.finalize_diagnostics(operation, &secrets, diagnostics)
        }
    };

    // Stop after `limit` results by dropping the receiver. A limit of zero or less means no limit.
    let max_results = usize::try_from(limit).ok().filter(|limit| *limit > 0).unwrap_or(usize::MAX);
    let items = Box::pin(stream::unfold((receiver, 0), move |(mut receiver, count)| async move {
        if count == max_results {
            return None;
        }
        let item: ListItem = receiver.recv().await?;
        Some((item, (receiver, count + 1)))
    }));
    let server = server.clone();
    let results = items.map(move |item| result_event(&server, &type_name, item, include_object));

    // Polling the stream drives the handler, so dropping the stream cancels it. The driver itself yields no event.
    let (diagnostics_sender, diagnostics_receiver) = futures::channel::oneshot::channel();
    let driver = stream::once(async move {
        let _ = diagnostics_sender.send(work.await);
        None
    });
    let events = stream::select(driver, results.map(Some)).filter_map(std::future::ready);

    // The handler's diagnostics, if any, follow the last result.
    let end = stream::once(async move { diagnostics_receiver.await.unwrap_or_default() })
        .filter(|diagnostics: &Diagnostics| std::future::ready(!diagnostics.is_empty()))
        .map(diagnostics_event);
    Ok(events.chain(end).boxed())
}

/// Validates a result and converts it to an event.
fn result_event(server: &Server, type_name: &Arc<str>, listed: ListItem, include_object: bool) -> ListResourceEvent {
    let operation = HandlerLabel { verb: "list", component: type_name };
    let Ok(resource) = server.resource(type_name) else { return ListResourceEvent::default() };
    let ListItem { identity, display_name, object, mut diagnostics } = listed;

    // The host imports a listed object by its identity, so the identity must be present and fully known.
    if let Some(schema) = &resource.identity {
        if identity.is_null() {
            diagnostics.push(operation.internal_error("The provider returned an object without an identity."));
        }
        let violations = rules::identity_result(&schema.schema, &identity, false);
        diagnostics.extend(violations.into_iter().map(|violation| operation.violation_error(violation)));
    }

    let mut secrets = Secrets::default();
    let mut resource_object = None;
    if include_object && let Some(object) = object {
        let block = &resource.schema.block;
        secrets.add(block, &object);

        // A listed object follows the same rules as the state that a read returns.
        let object = write_only_nulled(block, &object);
        let violations = rules::read_result(block, &object);
        diagnostics.extend(violations.into_iter().map(|violation| operation.violation_error(violation)));
        resource_object = Some(mark_sensitive(block, &object));
    } else if include_object && !diagnostics.has_errors() {
        diagnostics.push(Diagnostic::warning(
            "Incomplete result",
            format!("The full {type_name} object was requested, but the provider returned only its identity."),
        ));
    }

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    // Omit invalid values, because the host might fail to decode them.
    let encode = |value: Value| if diagnostics.has_errors() { DynamicValue::Absent } else { value.into() };
    ListResourceEvent {
        identity: encode(identity),
        display_name,
        resource_object: resource_object.map(encode),
        diagnostics,
    }
}
