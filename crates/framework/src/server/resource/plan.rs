//! Handles the `PlanResourceChange` RPC.

use denobridge_core::cty::Path;
use denobridge_core::planning::{Action, decide_action};
use denobridge_core::provider::{PlanResourceChangeRequest, PlanResourceChangeResponse};
use denobridge_core::{Call, Diagnostic, Diagnostics, DynamicValue};

use super::identity_change::FixedIdentity;
use super::{Server, decode, decode_private, identity, protect_secrets, validate_config};
use crate::instances::{Instance, Phase};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::plan::{PlanEdit, PlanInput, PlanKind};
use crate::validate::deprecation_warnings;

/// Hosts plan an update even before a forced replacement or a destroy, and do not tell the provider.
pub(super) const FAILED_PLAN_HINT: &str = "To replace the object instead, taint it. To destroy it, skip the refresh, as in `terraform destroy -refresh=false`.";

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
    let type_name = &request.type_name;
    let client = request.client_capabilities;
    let entry = server.resource(type_name)?;
    let block = &entry.schema.block;

    let input = PlanInput {
        config: decode(entry, &request.config, "configuration", type_name)?,
        prior: decode(entry, &request.prior_state, "prior state", type_name)?,
        proposed: decode(entry, &request.proposed_new_state, "proposed new state", type_name)?,
        private: decode_private(&request.prior_private),
    };
    let prior_identity = identity::decode_identity(entry, request.prior_identity.as_ref(), type_name)?;
    let meta = server.decode_provider_meta(&request.provider_meta)?;

    let context = |call| {
        server
            .context(call, type_name)
            .with_client_capabilities(client)
            .with_provider_meta(meta.clone())
            .with_identity(prior_identity.clone())
            .with_capability(entry.capability.clone())
    };

    // Validate again only for a new object. For an existing one, the host has validated the written configuration, and
    // `ignore_changes` may since have copied computed or invalid values into it from the state.
    let mut diagnostics = Diagnostics::new();
    if input.prior.is_null() && !input.proposed.is_null() {
        diagnostics = validate_config(server, call, entry, type_name, &input.config, &context).await;
        if diagnostics.has_errors() {
            return Err(diagnostics);
        }

        // The diagnostics start with the deprecation warnings. Skip them, since the host showed them during validation.
        let repeated = deprecation_warnings(block, &input.config);
        diagnostics = diagnostics.into_iter().skip(repeated.len()).collect();
    }

    let operation = HandlerLabel { verb: "plan", component: type_name };
    let mut secrets = Secrets::of(block, &input.config);
    secrets.add(block, &input.prior);
    let finalize = |error: Diagnostic| server.finalize_diagnostics(operation, &secrets, error.into());

    // The whole provider may be deferred. Otherwise, the resource can defer this change.
    let mut deferred = server.deferral_reason(client);
    if deferred.is_none() && client.deferral_allowed {
        let config = &input.config;
        let defer = |call| async { entry.resource.defer(&context(call), Some(config)).await };
        deferred = server.run_handler(call, operation, &secrets, defer).await.map_err(finalize)?;
    }
    if deferred.is_none() {
        server.ensure_configured(type_name, entry.capability.as_ref())?;
    }

    let rules = &entry.rules;
    let prior = input.prior.clone();
    let handler = |call| async {
        let mut edit = PlanEdit::start(rules, input);
        let unedited = edit.planned().clone();

        // A deferred change only needs the framework's plan.
        let diagnostics = match deferred {
            Some(_) => Diagnostics::new(),
            None => entry.resource.modify_plan(&context(call), &mut edit).await,
        };

        edit.update_new_defaults_in_place();
        (unedited, edit, diagnostics)
    };
    let (unedited, edit, plan_diagnostics) =
        server.run_handler(call, operation, &secrets, handler).await.map_err(finalize)?;

    diagnostics.extend(server.finalize_diagnostics(operation, &secrets, plan_diagnostics));
    if diagnostics.has_errors() {
        return Err(diagnostics);
    }

    let kind = edit.kind();
    let has_changes = edit.has_changes();
    let (planned, requires_replace, private) = edit.finish();

    let context = context(call.clone());
    let is_update = has_changes && decide_action(block, &prior, &planned, &requires_replace).action == Action::Update;
    if is_update && deferred.is_none() {
        for path in rules.find_skipped_replacements(&prior, &unedited, &planned) {
            diagnostics.extend(finalize(skipped_replacement_error(operation, path)));
        }

        // If a replacement is missing, an error about the identity would name the wrong fix.
        if !diagnostics.has_errors()
            && let Some(fixed) = FixedIdentity::of(entry, operation, &context, &private)
        {
            diagnostics.extend(fixed.check_plan(&prior, &planned));
        }
        if diagnostics.has_errors() {
            return Err(diagnostics);
        }
    }

    // An existing object keeps its identity even if it will be replaced, because the host plans the new object in a
    // separate request.
    let derive = |state| identity::derive_identity(entry, operation, &context, state);
    let planned_identity = match (kind, &prior_identity) {
        (PlanKind::Create, _) => {
            let derived = derive(&planned).map_err(|errors| server.finalize_diagnostics(operation, &secrets, errors));
            derived?.map(Into::into)
        }
        (_, Some(_)) => request.prior_identity.clone(),
        (PlanKind::Delete, None) => None,
        // A read reports any error in this identity.
        (PlanKind::Update, None) => derive(&prior).unwrap_or_default().map(Into::into),
    };

    if has_changes && deferred.is_none() {
        let instance = Instance::of(type_name, prior_identity.as_ref(), &prior);
        server.0.lifecycle.transition(call, type_name, instance.as_ref(), "planning", Phase::Planned, None);
    }

    let planned_state = if planned.is_null() { DynamicValue::from(planned) } else { protect_secrets(entry, &planned) };
    Ok(PlanResourceChangeResponse {
        planned_state,
        requires_replace,
        planned_private: private.encode(),
        diagnostics,
        deferred,
        planned_identity,
        ..PlanResourceChangeResponse::default()
    })
}

fn skipped_replacement_error(operation: HandlerLabel<'_>, path: Path) -> Diagnostic {
    let message = format!(
        "`modify_plan` changed \"{path}\", which cannot be updated in place. It must keep the prior value, or pass \
         that path to `request.require_replace`.\n\n{FAILED_PLAN_HINT}"
    );

    operation.internal_error(message).at(path)
}
