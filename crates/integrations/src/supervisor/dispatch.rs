//! Passes a provider's event to the integrations.

use std::sync::Arc;

use denobridge_core::call::LogSink;
use serde_json::Value as Json;

use super::json_output::ReportedAddress;
use super::stages::StageTracker;
use super::wire::HookRequest;
use crate::engine::{CallContext, Engine, HookCall, Label, Outcome, Recipients, ScopedProvider};
use crate::protocol::{AddressSource, Run};
use crate::redaction::{KnownSecrets, View};

/// Calls an instance hook. An error means that no integration was called.
pub(super) async fn dispatch_event(
    engine: &Engine,
    operation: &StageTracker,
    mut request: HookRequest,
    secrets: &KnownSecrets,
    reported: Option<&ReportedAddress>,
    log: Option<&Arc<dyn LogSink>>,
    context: CallContext<'_>,
) -> Result<Outcome, String> {
    // A provider sees only its own requests, so add the run-wide fields and the address that the host reported.
    operation.assign_run_fields(&mut request.run);
    for message in &mut request.messages {
        add_run_context(message, &request.run, reported);
    }

    let label = Label::from_address(reported.map_or(&request.label, |reported| &reported.address));
    let call = HookCall {
        hook: request.hook,
        run: &request.run,
        host: &request.host,
        recipients: Recipients::ForProvider(ScopedProvider {
            address: &request.provider,
            types: request.type_name.as_slice(),
        }),
        number: request.number,
        type_name: request.type_name.as_deref(),
        id: request.resource_id.as_deref(),
        action: request.action,
        label,
        context: CallContext { unset: Some(&request.unset), ..context },
        secrets: Some(secrets),
        repeated: request.repeated,
        log,
    };

    // The provider has already built a redacted payload for each view.
    let payloads = payloads_by_view(engine, &call, &request)?;
    let payload_for = |view: &View<'_>| payloads.iter().find(|(other, _)| other == view).map(|(_, payload)| *payload);
    Ok(engine.call_hook(&call, payload_for).await)
}

/// Pairs the view of each recipient with the payload that the provider built for it. Fails if a payload is missing.
fn payloads_by_view<'a>(
    engine: &'a Engine,
    call: &HookCall<'_>,
    request: &'a HookRequest,
) -> Result<Vec<(View<'a>, &'a Json)>, String> {
    let payload_at = |index: Option<usize>| {
        index
            .and_then(|index| request.messages.get(index))
            .ok_or_else(|| "the request is missing an event payload".to_owned())
    };

    let mut payloads = Vec::new();
    if let Some(view) = engine.report_view(call) {
        payloads.push((view, payload_at(request.report)?));
    }

    for integration in &engine.configuration().integrations {
        if call.is_allowed_for(integration) {
            let index = request.views.iter().find(|(name, _)| *name == integration.name).map(|(_, index)| *index);
            payloads.push((View::from(&**integration), payload_at(index)?));
        }
    }

    Ok(payloads)
}

/// Adds the run-wide fields and the resource's address to a payload.
fn add_run_context(message: &mut Json, run: &Run, reported: Option<&ReportedAddress>) {
    if let Some(fields) = message.get_mut("run").and_then(Json::as_object_mut) {
        fields.insert("id".into(), (*run.id).into());
        fields.insert("seq".into(), run.seq.into());
        fields.insert("operation".into(), serde_json::to_value(run.operation).unwrap_or_default());
    }

    let Some(reported) = reported else { return };
    let Some(resource) = message.get_mut("resource").and_then(Json::as_object_mut) else { return };

    // A Pulumi resource already has the address from its URN.
    if resource.get("urn").is_some_and(Json::is_string) {
        return;
    }

    resource.insert("address".into(), Json::from(&*reported.address));
    resource.insert("name".into(), Json::from(&*reported.name));
    resource.insert("module_path".into(), Json::from(reported.module.as_deref()));
    resource.insert("address_source".into(), serde_json::to_value(AddressSource::Stream).unwrap_or_default());
}
