//! PlanResourceChange.

use denobridge_core::cty::Value;
use denobridge_core::provider::{PlanResourceChangeRequest, PlanResourceChangeResponse};
use denobridge_core::{Call, Diagnostics, DynamicValue};

use super::{Server, decode, decode_private, identity, protect_secrets, validate_config};
use crate::instances::{Instance, Phase};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::plan::{PlanEdit, PlanInput, PlanKind};
use crate::server::deprecation_warnings;

pub(in crate::server) async fn plan(
    server: &Server,
    call: &Call,
    request: PlanResourceChangeRequest,
) -> PlanResourceChangeResponse {
    match try_plan(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => PlanResourceChangeResponse { diagnostics, ..Default::default() },
    }
}

async fn try_plan(
    server: &Server,
    call: &Call,
    request: PlanResourceChangeRequest,
) -> Result<PlanResourceChangeResponse, Diagnostics> {
    let (type_name, client) = (&request.type_name, request.client_capabilities);
    let entry = server.resource(type_name)?;
    let input = PlanInput {
        config: decode(entry, &request.config, "configuration", type_name)?,
        prior: decode(entry, &request.prior_state, "prior state", type_name)?,
        proposed: decode(entry, &request.proposed_new_state, "proposed new state", type_name)?,
        private: decode_private(&request.prior_private, type_name)?,
    };
    let known = identity::decode_identity(entry, request.prior_identity.as_ref(), type_name)?;
    let meta = server.decode_provider_meta(&request.provider_meta)?;
    let context = |call| {
        let context = server.context(call, type_name).with_client_capabilities(client).with_provider_meta(meta.clone());
        context.with_identity(known.clone()).with_capability(entry.capability.clone())
    };
    let mut diagnostics = Diagnostics::new();
    let may_hold_invalid_state = !input.prior.is_null() && entry.resource.tolerates_invalid_state();
    if !input.proposed.is_null() && !may_hold_invalid_state {
        diagnostics = validate_config(server, call, entry, type_name, &input.config, &context).await;
        if diagnostics.has_errors() {
            return Err(diagnostics);
        }
        // The host has shown these warnings during validation.
        let repeated = deprecation_warnings(&entry.schema.block, &entry.rules.fields, &input.config);
        diagnostics = diagnostics.into_iter().skip(repeated.len()).collect();
    }
    let operation = HandlerLabel { verb: "plan", component: type_name };
    let block = &entry.schema.block;
    let mut secrets = Secrets::of(block, &input.config);
    secrets.add(block, &input.prior);
    let finalize = |panic: denobridge_core::Diagnostic| server.finalize_diagnostics(operation, &secrets, panic.into());
    let mut deferred = server.deferral_reason(client);
    if deferred.is_none() && client.deferral_allowed {
        let config = &input.config;
        let defer = |call| async { entry.resource.defer(&context(call), Some(config)).await };
        deferred = server.run_handler(call, operation, &secrets, defer).await.map_err(finalize)?;
    }
    if deferred.is_none() {
        server.ensure_configured(type_name, entry.capability.as_ref())?;
    }
    let prior = input.prior.clone();
    let (edit, more) = server
        .run_handler(call, operation, &secrets, |call| async {
            let mut edit = PlanEdit::start(&entry.rules, input);
            // A deferred change only needs the framework's plan.
            let more = match deferred {
                Some(_) => Diagnostics::new(),
                None => entry.resource.modify_plan(&context(call), &mut edit).await,
            };
            (edit, more)
        })
        .await
        .map_err(finalize)?;
    diagnostics.extend(server.finalize_diagnostics(operation, &secrets, more));
    if diagnostics.has_errors() {
        return Err(diagnostics);
    }
    let (kind, changes) = (edit.kind(), edit.has_changes());
    let (planned, requires_replace, private) = edit.finish();
    // For a replacement, this is still the old object. The host plans the new one separately.
    let rules = identity::IdentityConstraints { before: known.as_ref(), planned: true };
    let handler_context = context(call.clone());
    let planned_identity = match (kind, &known) {
        (PlanKind::Create, _) => {
            // Omit a partially unknown identity, as the Go framework does, because OpenTofu cannot store it.
            let derived =
                identity::derive_identity(entry, operation, &handler_context, &planned, rules, &mut diagnostics).await;
            derived.filter(Value::is_wholly_known).map(Into::into)
        }
        (_, Some(_)) => request.prior_identity.clone(),
        (PlanKind::Delete, None) => None,
        (PlanKind::Update, None) => {
            identity::derive_identity(entry, operation, &handler_context, &prior, rules, &mut diagnostics)
                .await
                .map(Into::into)
        }
    };
    if changes && deferred.is_none() {
        let instance = Instance::of(type_name, known.as_ref(), &prior);
        server.0.lifecycle.transition(call, type_name, instance.as_ref(), "planning", Phase::Planned, None);
    }
    Ok(PlanResourceChangeResponse {
        planned_state: if planned.is_null() { DynamicValue::from(planned) } else { protect_secrets(entry, &planned) },
        requires_replace,
        planned_private: private.encode(),
        diagnostics,
        deferred,
        planned_identity,
        ..PlanResourceChangeResponse::default()
    })
}
