//! Client-side conversions for actions.

use denobridge_core::CallError;
use denobridge_core::provider::{
    InvokeActionEvent, InvokeActionRequest, PlanActionRequest, PlanActionResponse, ValidateActionConfigRequest,
    ValidateActionConfigResponse,
};

use super::{RequestTypes, decode_deferred, diagnostics, encode_capabilities};
use crate::proto::tfplugin6 as pb;

/// Encodes a request to validate an action's configuration.
pub(crate) fn validate_action_config(
    request: ValidateActionConfigRequest,
    types: &RequestTypes,
) -> Result<pb::validate_action_config::Request, CallError> {
    let config = types.encode_value(&request.config, "configuration")?;
    Ok(pb::validate_action_config::Request { action_type: request.type_name.to_string(), config })
}

impl From<pb::validate_action_config::Response> for ValidateActionConfigResponse {
    fn from(response: pb::validate_action_config::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics) }
    }
}

/// Encodes a request to plan an action.
pub(crate) fn plan_action(
    request: PlanActionRequest,
    types: &RequestTypes,
) -> Result<pb::plan_action::Request, CallError> {
    Ok(pb::plan_action::Request {
        config: types.encode_value(&request.config, "configuration")?,
        action_type: request.type_name.to_string(),
        client_capabilities: encode_capabilities(request.client_capabilities),
    })
}

impl From<pb::plan_action::Response> for PlanActionResponse {
    fn from(response: pb::plan_action::Response) -> Self {
        Self { diagnostics: diagnostics(response.diagnostics), deferred: decode_deferred(response.deferred) }
    }
}

/// Encodes a request to run an action.
pub(crate) fn invoke_action(
    request: InvokeActionRequest,
    types: &RequestTypes,
) -> Result<pb::invoke_action::Request, CallError> {
    Ok(pb::invoke_action::Request {
        config: types.encode_value(&request.config, "configuration")?,
        action_type: request.type_name.to_string(),
        client_capabilities: encode_capabilities(request.client_capabilities),
    })
}

/// Decodes an action event. Returns `None` for an unknown kind of event, which a later protocol version may add.
pub(crate) fn invoke_action_event(event: pb::invoke_action::Event) -> Option<InvokeActionEvent> {
    use pb::invoke_action::event::Type;

    Some(match event.r#type? {
        Type::Progress(progress) => InvokeActionEvent::Progress(progress.message),
        Type::Completed(completed) => InvokeActionEvent::Completed(diagnostics(completed.diagnostics)),
    })
}
