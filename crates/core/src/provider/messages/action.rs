//! Messages about actions.

use std::sync::Arc;

use futures::stream::BoxStream;

use super::{ClientCapabilities, Deferred};
use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;

/// An event from a running action. The stream ends with `Completed`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InvokeActionEvent {
    /// A progress message.
    Progress(String),
    /// The final event, with the action's diagnostics.
    Completed(Diagnostics),
}

/// Request of `ValidateActionConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateActionConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
}

/// Response of `ValidateActionConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateActionConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `PlanAction`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanActionRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// Response of `PlanAction`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanActionResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The reason for deferring, if any. The client must allow deferral.
    pub deferred: Option<Deferred>,
}

/// Request of `InvokeAction`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct InvokeActionRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// Response of `InvokeAction`.
pub struct InvokeActionResponse {
    /// The action's events, ending with [`InvokeActionEvent::Completed`].
    pub events: BoxStream<'static, InvokeActionEvent>,
}
