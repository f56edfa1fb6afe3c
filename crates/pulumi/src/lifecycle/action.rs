//! Exposes actions as Pulumi resources that run on creation and whenever `triggers` changes.
//!
//! An action has no remote object. Its state stores the inputs so that the next run can compare `triggers`. A failed
//! action leaves the state unchanged, so the next run retries it.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::planning::rules;
use denobridge_core::provider::{InvokeActionEvent, InvokeActionRequest, PlanActionRequest};
use denobridge_core::{CallError, Diagnostics, DynamicValue};
use denobridge_sdk_gen::{Field, PropertyPath, PropertyStep};
use futures::StreamExt as _;

use crate::changes::detailed_diff::{ChangeKind, DetailedDiff};
use crate::errors::RequestError;
use crate::naming::legacy_names;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::DiffResponse;
use crate::proto::pulumirpc::diff_response::DiffChanges;
use crate::request::validate::take_pulumi_inputs;
use crate::request::{CAPABILITIES, EngineRequest};
use crate::resource::{AppliedResource, PriorState, ReadResult};
use crate::translate::{inputs, outputs};
use crate::{assets, state};

/// Runs the action, unless this is a preview.
pub(super) async fn create_action(
    request: &EngineRequest,
    inputs: PropertyMap,
) -> Result<AppliedResource, RequestError> {
    let inputs = action_inputs(request, inputs).await?;
    run_action(request, &inputs.config).await?;
    action_state(request, inputs)
}

/// Runs the action if its triggers have changed. Changes to other inputs are only stored in the state.
pub(super) async fn update_action(
    request: &EngineRequest,
    state: &PropertyMap,
    inputs: PropertyMap,
) -> Result<AppliedResource, RequestError> {
    let inputs = action_inputs(request, inputs).await?;

    let is_triggered = request
        .pulumi_only_names()
        .fields()
        .any(|field| normalized_property(state, &field.pulumi) != normalized_property(&inputs.triggers, &field.pulumi));
    if is_triggered {
        run_action(request, &inputs.config).await?;
    }

    action_state(request, inputs)
}

/// Compares the inputs. An action is never replaced.
pub(super) async fn diff_action(
    request: &EngineRequest,
    state: &PropertyMap,
    old_inputs: &PropertyMap,
    inputs: PropertyMap,
    ignored: &[PropertyPath],
) -> Result<DiffResponse, RequestError> {
    let triggers = action_inputs(request, inputs.clone()).await?.triggers;
    let trigger_names = request.pulumi_only_names();

    let mut detailed = DetailedDiff::default();
    let mut compare = |field: &Field, before: &PropertyMap, after: &PropertyMap| {
        let before = normalized_property(before, &field.pulumi);
        let after = normalized_property(after, &field.pulumi);
        if before == after {
            return;
        }

        let path: PropertyPath = [PropertyStep::Name(Arc::clone(&field.pulumi))].into_iter().collect();
        if !ignored.iter().any(|ignored| ignored.contains(&path)) {
            let replace = false;
            let input_diff = true;
            detailed.add(path, ChangeKind::between(before.is_some(), after.is_some()), replace, input_diff);
        }
    };

    // Compare the triggers with the state, which records the last run. Compare the other properties with the old
    // inputs, because the state omits write-only properties.
    for field in trigger_names.fields() {
        compare(field, state, &triggers);
    }
    for field in request.fields().properties() {
        compare(field, old_inputs, &inputs);
    }

    // Programs cannot read outputs that are stored under old names, so rewrite them with an update.
    let unchanged = detailed.is_empty() && !legacy_names::has_legacy_names(request.fields(), state);
    let changes = if unchanged { DiffChanges::DiffNone } else { DiffChanges::DiffSome };
    Ok(DiffResponse {
        diffs: detailed.changed_properties(),
        changes: changes.into(),
        detailed_diff: detailed.into_wire(),
        has_detailed_diff: true,
        ..DiffResponse::default()
    })
}

/// Returns the stored state, because an action has nothing to refresh.
pub(super) fn read_action(
    request: &EngineRequest,
    id: &str,
    state: PropertyMap,
    inputs: PropertyMap,
) -> Result<ReadResult, RequestError> {
    if !state::is_ours(&state) {
        return Err(request.provider_error(&["actions cannot be imported or looked up".to_owned()]));
    }

    Ok(ReadResult { applied: AppliedResource { id: id.to_owned(), outputs: state, output_errors: Vec::new() }, inputs })
}

/// Converts the inputs for the provider.
async fn action_inputs(request: &EngineRequest, mut inputs: PropertyMap) -> Result<ActionInputs, RequestError> {
    request.register_secrets(&[&inputs]);
    assets::load(&mut inputs).await?;

    let trigger_names = request.pulumi_only_names();
    let triggers = take_pulumi_inputs(&mut inputs, &trigger_names);
    request.take_unknown_properties(&mut inputs);

    let (triggers, mut errors) = inputs::root(&triggers, &trigger_names, inputs::Origin::Program);
    let (config, config_errors) = request.inputs_to_config(&inputs);
    errors.extend(config_errors);
    if !errors.is_empty() {
        let reasons: Vec<_> = errors.iter().map(|error| format!("property `{}`: {error}", error.path())).collect();
        return Err(request.provider_error(&reasons));
    }

    // The round trip through Terraform values drops assets and dependencies, which state cannot hold.
    let triggers = outputs::for_programs(outputs::root(&triggers, &trigger_names));
    Ok(ActionInputs { config, triggers })
}

/// Plans the action, then invokes it unless this is a preview.
async fn run_action(request: &EngineRequest, config: &Value) -> Result<(), RequestError> {
    // The provider's settings are still unknown, so the preview cannot plan the action.
    if request.is_preview() && request.is_unconfigured() {
        return Ok(());
    }

    let type_name = Arc::clone(&request.type_name);
    let config = DynamicValue::from(config.clone());
    let provider_request = PlanActionRequest {
        type_name: Arc::clone(&type_name),
        config: config.clone(),
        client_capabilities: CAPABILITIES,
    };
    let response = request.call_provider(|provider, call| provider.plan_action(call, provider_request)).await?;
    request.check_diagnostics(&response.diagnostics)?;
    request.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

    if request.is_preview() {
        return Ok(());
    }
    request.require_configured()?;

    let provider_request = InvokeActionRequest { type_name, config, client_capabilities: CAPABILITIES };
    let invocation = request.call_provider(|provider, call| {
        let response = provider.invoke_action(call, provider_request);
        async move {
            let mut events = response.await?.events;
            while let Some(event) = events.next().await {
                match event {
                    InvokeActionEvent::Progress(message) => call.progress_sink().progress(&message),
                    InvokeActionEvent::Completed(diagnostics) => return Ok(diagnostics),
                }
            }

            let message = "the action ended without reporting a result".to_owned();
            Err(CallError::Internal { message })
        }
    });
    ensure_completed(request, &invocation.await?)
}

fn ensure_completed(request: &EngineRequest, diagnostics: &Diagnostics) -> Result<(), RequestError> {
    request.log_warnings(diagnostics);

    let mut reasons = request.format_errors(diagnostics);
    if reasons.is_empty() {
        return Ok(());
    }

    reasons.push("The action was not recorded as complete. The next `pulumi up` will run it again.".to_owned());
    Err(request.provider_error(&reasons))
}

/// Builds the state from the inputs of the last run.
fn action_state(request: &EngineRequest, inputs: ActionInputs) -> Result<AppliedResource, RequestError> {
    let ActionInputs { config, triggers } = inputs;
    let mut applied = if request.is_preview() {
        let outputs = outputs::for_programs(outputs::root(&config, request.fields()));
        AppliedResource { id: request.resource_id(&config), outputs, output_errors: Vec::new() }
    } else {
        request.encode_state(&PriorState::new(config, Bytes::new()))?
    };

    applied.outputs.extend(triggers);
    Ok(applied)
}

struct ActionInputs {
    config: Value,
    /// The triggers, which are not sent to the provider.
    triggers: PropertyMap,
}

/// Normalizes a property for comparison: unwraps secrets and treats null as absent.
fn normalized_property(properties: &PropertyMap, name: &str) -> Option<PropertyValue> {
    properties.get(name).filter(|value| !value.is_null()).map(PropertyValue::without_secrets)
}
