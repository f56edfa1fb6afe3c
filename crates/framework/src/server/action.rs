//! Action RPCs.

use std::sync::Arc;

use denobridge_core::provider::*;
use denobridge_core::{Call, Diagnostic, Diagnostics};
use futures::stream::{self, BoxStream, StreamExt};
use tokio::sync::mpsc;

use super::{Server, check_deferral_allowed, decode};
use crate::erased::Progress;
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;

const KIND: &str = "action";

pub(super) async fn validate(
    server: &Server,
    call: &Call,
    request: ValidateActionConfigRequest,
) -> ValidateActionConfigResponse {
    let type_name = &request.type_name;
    let diagnostics = async {
        let entry = server.find_component(|catalog| &catalog.actions, KIND, type_name)?;
        let config = decode(&request.config, &entry.ty, "configuration", type_name)?;

        let schema = (&entry.schema.block, &entry.rules);
        let context = |call| server.context(call, type_name).with_capability(entry.capability.clone());
        let handler = |call| async { entry.component.validate(&context(call), &config).await };
        Ok::<_, Diagnostic>(server.validate_config(call, type_name, schema, &config, handler).await)
    };

    ValidateActionConfigResponse { diagnostics: diagnostics.await.unwrap_or_else(Into::into) }
}

pub(super) async fn plan(server: &Server, call: &Call, request: PlanActionRequest) -> PlanActionResponse {
    match try_plan(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => PlanActionResponse { diagnostics, deferred: None },
    }
}

async fn try_plan(server: &Server, call: &Call, request: PlanActionRequest) -> Result<PlanActionResponse, Diagnostics> {
    let type_name = &request.type_name;
    let client = request.client_capabilities;
    let entry = server.find_component(|catalog| &catalog.actions, KIND, type_name)?;
    let config = entry.decode_config(&request.config, type_name)?;

    // A deferred provider may lack settings, so defer before checking that it is configured.
    if let Some(deferred) = server.deferral_reason(client) {
        return Ok(PlanActionResponse { deferred: Some(deferred), ..Default::default() });
    }
    server.ensure_configured(type_name, entry.capability.as_ref())?;

    let operation = HandlerLabel { verb: "plan", component: type_name };
    let secrets = Secrets::of(&entry.schema.block, &config);
    let context = |call| {
        server.context(call, type_name).with_client_capabilities(client).with_capability(entry.capability.clone())
    };

    let handler = |call| async { entry.component.plan(&context(call), &config).await };
    let plan = server
        .run_handler(call, operation, &secrets, handler)
        .await
        .map_err(|panic| server.finalize_diagnostics(operation, &secrets, panic.into()))?;

    let mut diagnostics = plan.diagnostics;
    diagnostics.extend(check_deferral_allowed(operation, client, plan.deferred));
    if plan.deferred.is_some_and(|reason| reason != Deferred::ProviderConfigUnknown) {
        diagnostics.push(
            operation.internal_error("An action can only be deferred when the provider configuration is unknown."),
        );
    }

    let diagnostics = server.finalize_diagnostics(operation, &secrets, diagnostics);
    Ok(PlanActionResponse { diagnostics, deferred: plan.deferred })
}

pub(super) async fn invoke(server: &Server, call: &Call, request: InvokeActionRequest) -> InvokeActionResponse {
    let events = try_invoke(server, call, request)
        .unwrap_or_else(|diagnostic| stream::iter([InvokeActionEvent::Completed(diagnostic.into())]).boxed());
    InvokeActionResponse { events }
}

fn try_invoke(
    server: &Server,
    call: &Call,
    request: InvokeActionRequest,
) -> Result<BoxStream<'static, InvokeActionEvent>, Diagnostic> {
    let InvokeActionRequest { type_name, config, client_capabilities } = request;
    let entry = server.find_component(|catalog| &catalog.actions, KIND, &type_name)?;
    let config = entry.decode_config(&config, &type_name)?;
    server.ensure_configured(&type_name, entry.capability.as_ref())?;

    let secrets = Secrets::of(&entry.schema.block, &config);
    let context = server
        .context(call.clone(), &type_name)
        .with_client_capabilities(client_capabilities)
        .with_capability(entry.capability.clone());
    let component = Arc::clone(&entry.component);

    // The returned stream outlives this function, so the handler's future must own its inputs.
    let (sender, receiver) = mpsc::unbounded_channel();
    let work = {
        let server = server.clone();
        let call = call.clone();
        let secrets = secrets.clone();
        async move {
            let operation = HandlerLabel { verb: "invoke", component: &type_name };
            let progress = Progress(sender);
            let handler = |call| async {
                let context = context.with_call(call);
                component.invoke(&context, config, &progress).await
            };

            let diagnostics = server.run_handler(&call, operation, &secrets, handler).await.unwrap_or_else(Into::into);
            server.finalize_diagnostics(operation, &secrets, diagnostics)
        }
    };

    // Users see the progress messages, so redact them like diagnostics.
    let messages = Box::pin(stream::unfold(receiver, |mut receiver: mpsc::UnboundedReceiver<String>| async {
        let message = receiver.recv().await?;
        Some((message, receiver))
    }));
    let server = server.clone();
    let progress = messages.map(move |message| InvokeActionEvent::Progress(server.redact(&message, &secrets)));

    // Polling the stream drives the handler, so dropping the stream cancels it. The progress channel closes when the
    // handler finishes, so the result follows all progress events.
    let (result_sender, result_receiver) = futures::channel::oneshot::channel();
    let driver = stream::once(async move {
        let _ = result_sender.send(work.await);
        None
    });

    let events = stream::select(driver, progress.map(Some)).filter_map(std::future::ready);
    let completion =
        stream::once(async move { result_receiver.await.unwrap_or_default() }).map(InvokeActionEvent::Completed);
    Ok(events.chain(completion).boxed())
}
