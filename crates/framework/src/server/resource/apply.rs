//! ApplyResourceChange: creation, update and deletion.

use denobridge_core::cty::{PathStep, Value};
use denobridge_core::planning::unknowns_as_null;
use denobridge_core::provider::{ApplyResourceChangeRequest, ApplyResourceChangeResponse, NO_UPDATE_KEY};
use denobridge_core::{Call, Diagnostics, DynamicValue, Severity};

use super::identity_change::FixedIdentity;
use super::{ResourceEntry, Server, decode, decode_private, finalize_state, hook_update, identity};
use crate::context::Context;
use crate::erased::{Delete, Outcome, Update};
use crate::instances::{Instance, Phase};
use crate::mask::Secrets;
use crate::panic_guard::HandlerLabel;
use crate::plan::normalize_to_request;
use crate::plan::traversal::map_children;
use crate::private::{IDENTITY_DRIFT_KEY, PARTIAL_CREATE_KEY, PrivateData};
use crate::server::{presence, timeouts};

pub(in crate::server) async fn apply(
    server: &Server,
    call: &Call,
    request: ApplyResourceChangeRequest,
) -> ApplyResourceChangeResponse {
    // A failure before the handler runs leaves the object unchanged.
    let prior = request.prior_state.clone();
    let private = request.planned_private.clone();

    // The planned identity of a new object may be unknown, so it cannot be returned.
    let new_identity = if prior.is_null() { None } else { request.planned_identity.clone() };

    match try_apply(server, call, request).await {
        Ok(response) => response,
        Err(diagnostics) => {
            ApplyResourceChangeResponse { new_state: prior, private, new_identity, diagnostics, ..Default::default() }
        }
    }
}

/// The inputs of an apply.
pub(super) struct ApplyOperation<'r> {
    pub server: &'r Server,
    pub call: &'r Call,
    pub entry: &'r ResourceEntry,
    pub operation: HandlerLabel<'r>,
    prior: Value,
    pub private: PrivateData,
    /// The planned identity, or the current identity of an existing object.
    identity: Option<Value>,
    pub secrets: Secrets,
}

async fn try_apply(
    server: &Server,
    call: &Call,
    request: ApplyResourceChangeRequest,
) -> Result<ApplyResourceChangeResponse, Diagnostics> {
    let type_name = &request.type_name;
    let entry = server.resource(type_name)?;

    let prior = decode(entry, &request.prior_state, "prior state", type_name)?;
    let planned = decode(entry, &request.planned_state, "planned state", type_name)?;
    let config = decode(entry, &request.config, "configuration", type_name)?;
    let private = decode_private(&request.planned_private);
    let identity = identity::decode_identity(entry, request.planned_identity.as_ref(), type_name)?;

    server.ensure_configured(type_name, entry.capability.as_ref())?;
    let meta = server.decode_provider_meta(&request.provider_meta)?;
    let context = |call| {
        server
            .context(call, type_name)
            .with_provider_meta(meta.clone())
            .with_identity(identity.clone())
            .with_capability(entry.capability.clone())
    };

    let mut secrets = Secrets::of(&entry.schema.block, &config);
    secrets.add(&entry.schema.block, &prior);
    secrets.add(&entry.schema.block, &planned);

    // A null planned state means a delete, and a null prior state means a create. Test the raw request for null,
    // never the decoded values.
    let (event_name, verb, phase) = if request.planned_state.is_null() {
        ("deletion", "delete", Phase::Deleting)
    } else if request.prior_state.is_null() {
        ("creation", "create", Phase::Creating)
    } else {
        ("update", "update", Phase::Updating)
    };
    let operation = HandlerLabel { verb, component: type_name };

    // Run only one operation at a time on each object.
    let instance = Instance::of(type_name, identity.as_ref(), &prior);
    let _guard = server.0.locks.acquire(instance.as_ref()).await;
    server.0.lifecycle.transition(call, type_name, instance.as_ref(), event_name, phase, None);

    let mut change =
        ApplyOperation { server, call, entry, operation, prior, private, identity: identity.clone(), secrets };
    let response = match phase {
        Phase::Deleting => change.delete(&context).await,
        _ => change.create_or_update(phase, config, planned, &context).await,
    };

    // A newly created object can only be identified from the response.
    let instance = instance.or_else(|| {
        let state = response.new_state.decode(&entry.ty).ok()?;
        let identity = match (&response.new_identity, &entry.identity) {
            (Some(identity), Some(schema)) => identity.decode(&schema.ty).ok(),
            _ => None,
        };
        Instance::of(type_name, identity.as_ref(), &state)
    });

    let final_phase = if phase == Phase::Deleting { Phase::Deleted } else { Phase::Created };
    server.0.lifecycle.finish(call, type_name, instance.as_ref(), event_name, final_phase, &response.diagnostics);
    Ok(response)
}

/// Replaces the unknown values of a partial state with the prior ones, or else with null.
fn replace_unknowns(value: &Value, prior: Option<&Value>) -> Value {
    if !value.is_known() {
        return prior.cloned().unwrap_or_else(|| Value::null(value.ty()));
    }

    map_children(value, |step, child| match step {
        // List elements may have moved, so the prior element at the same index could describe a different object.
        PathStep::Index(_) => replace_unknowns(child, None),
        _ => replace_unknowns(child, prior.and_then(|prior| prior.step(step))),
    })
}

impl ApplyOperation<'_> {
    async fn delete(&mut self, context: &impl Fn(Call) -> Context) -> ApplyResourceChangeResponse {
        let private = self.private.clone();
        let request = Delete { prior: self.prior.clone(), private: &private };
        let handler = |call| async { self.entry.resource.delete(&context(call), request).await };
        let timeout = timeouts::operation_timeout(&self.entry.rules.fields, &self.prior, "delete");
        let diagnostics = self
            .server
            .run_with_timeout(timeout, self.call, self.operation, &self.secrets, handler)
            .await
            .unwrap_or_else(Into::into);

        let diagnostics = self.server.finalize_diagnostics(self.operation, &self.secrets, diagnostics);
        if diagnostics.has_errors() {
            // The object still exists after a failed delete, so keep it in state.
            return ApplyResourceChangeResponse {
                new_state: self.prior.clone().into(),
                private: self.private.encode(),
                new_identity: self.identity.clone().map(Into::into),
                diagnostics,
                ..Default::default()
            };
        }

        let new_state = Value::null(self.entry.ty.clone()).into();
        ApplyResourceChangeResponse { new_state, diagnostics, ..Default::default() }
    }

    async fn create_or_update(
        &mut self,
        phase: Phase,
        config: Value,
        planned: Value,
        context: &impl Fn(Call) -> Context,
    ) -> ApplyResourceChangeResponse {
        let entry = self.entry;
        let operation = self.operation;

        let timeout = timeouts::operation_timeout(&entry.rules.fields, &planned, operation.verb);
        let changes_only_timeouts =
            entry.rules.changes_only_timeouts(&self.prior, &planned) && !self.private.contains(PARTIAL_CREATE_KEY);

        let Outcome { state, mut diagnostics } = if phase == Phase::Creating {
            self.create(config.clone(), planned.clone(), timeout, context).await
        } else if changes_only_timeouts {
            // Timeouts exist only in state, so there is nothing to update remotely.
            Outcome::of(planned.clone())
        } else {
            let private = &mut self.private;
            let request =
                Update { config: config.clone(), prior: self.prior.clone(), planned: planned.clone(), private };
            let handler = |call| async { entry.resource.update(&context(call), request).await };
            let result = self.server.run_with_timeout(timeout, self.call, operation, &self.secrets, handler).await;
            result.unwrap_or_else(Outcome::failed)
        };

        // An update keeps the object's identity if no new one can be derived.
        let mut new_identity =
            if phase == Phase::Updating { self.identity.clone().filter(Value::is_wholly_known) } else { None };

        let new_state = match state.filter(|state| !state.is_null()) {
            Some(state) => {
                self.secrets.add(&entry.schema.block, &state);

                // Terraform rejects a result that differs from the plan, so restore semantically equal planned values.
                let mut state = normalize_to_request(&entry.rules.fields, &state, &planned);
                if !diagnostics.has_errors() && !changes_only_timeouts {
                    diagnostics.extend(self.check_outputs(&state));
                }
                if diagnostics.has_errors() {
                    // The partial state of a failed apply is still stored, and state cannot contain unknown values.
                    state = replace_unknowns(&state, Some(&self.prior));
                }

                let has_succeeded = !diagnostics.has_errors();
                let identity = self.applied_identity(&context(self.call.clone()), &planned, &state, &mut diagnostics);
                new_identity = identity.or(new_identity);

                // A successful apply completes a partly created object, and settles its identity.
                if has_succeeded {
                    self.private.remove(PARTIAL_CREATE_KEY);
                    self.private.remove(NO_UPDATE_KEY);
                    self.private.remove(IDENTITY_DRIFT_KEY);
                }

                let new_state = finalize_state(entry, operation, &state, &mut diagnostics);
                if phase == Phase::Updating && !diagnostics.has_errors() {
                    diagnostics.extend(hook_update::unplanned_changes(entry, &config, &self.prior, &planned, &state));
                }
                new_state
            }
            None => {
                if !diagnostics.has_errors() {
                    diagnostics.push(operation.internal_error("The provider returned neither an object nor an error."));
                }

                // Without a new object, keep the prior state. For a create, that state is null.
                DynamicValue::from(self.prior.clone())
            }
        };

        ApplyResourceChangeResponse {
            new_state,
            private: self.private.encode(),
            diagnostics: self.server.finalize_diagnostics(operation, &self.secrets, diagnostics),
            new_identity: new_identity.map(Into::into),
            ..Default::default()
        }
    }

    /// Returns an error for each missing `always_present` output. A new object without one counts as partly created.
    fn check_outputs(&mut self, state: &Value) -> Diagnostics {
        let rules = &self.entry.rules.fields;

        let errors = presence::check(rules, &unknowns_as_null(state), self.operation, Severity::Error);
        if errors.has_errors() && self.prior.is_null() {
            self.private.mark_failed_create(!rules.is_immutable);
        }

        errors
    }

    /// Returns the identity to store with the result of a create or update.
    fn applied_identity(
        &mut self,
        context: &Context,
        planned: &Value,
        state: &Value,
        diagnostics: &mut Diagnostics,
    ) -> Option<Value> {
        let identity = match identity::derive_identity(self.entry, self.operation, context, state) {
            Ok(identity) => identity?,
            Err(errors) => {
                diagnostics.extend(errors);
                return None;
            }
        };

        // A partial state may lack the values that identify the object.
        let has_failed = diagnostics.has_errors();
        if has_failed && !identity::is_complete(self.entry, &identity) {
            return None;
        }

        if !self.prior.is_null()
            && let Some(fixed) = FixedIdentity::of(self.entry, self.operation, context, &self.private)
        {
            if has_failed {
                diagnostics.extend(fixed.record_drift(&identity, &mut self.private));
            } else {
                diagnostics.extend(fixed.check_update(&self.prior, planned, &identity));
            }
        }

        Some(identity)
    }
}
