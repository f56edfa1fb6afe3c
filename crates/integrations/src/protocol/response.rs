//! Messages from an integration to denobridge.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

use super::Action;

/// Result of `initialize`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(expecting = "an object with `name`, `version` and `subscribed_hooks`")]
pub(crate) struct Initialized {
    /// The integration's name.
    pub name: String,
    /// The integration's version.
    pub version: String,
    /// The hooks to subscribe to, as method names or configuration names. Each unknown name produces one warning.
    pub subscribed_hooks: Vec<String>,
    /// Restricts the events that the integration receives.
    #[serde(default)]
    pub filter: Option<Filter>,
}

/// Selects the events that an integration receives. An omitted field matches everything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(expecting = "an object with `types` or `actions`")]
pub struct Filter {
    /// The type names to match.
    #[serde(default)]
    pub types: Option<Vec<String>>,
    /// The actions to match. Applies only to hooks that have an action.
    #[serde(default)]
    pub actions: Option<Vec<Action>>,
}

/// Result of every hook.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(expecting = "an object with `status`")]
pub struct HookResult {
    /// The result of the check.
    pub status: Status,
    /// A one-line message for the user.
    #[serde(default)]
    pub message: Option<String>,
    /// Additional message lines.
    #[serde(default)]
    pub messages: Option<Vec<String>>,
    /// Custom key-value data to include in the report.
    #[serde(default)]
    pub metadata: Option<Map<String, Json>>,
    /// An action for denobridge to take.
    #[serde(default)]
    pub action: Option<RequestedAction>,
    /// The unknown or redacted values that the check needed, such as `planned_state.tags`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blind_spots: Option<Vec<String>>,
    /// Whether the check read the resource's name, address or module, if the event has `ambiguous_address`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_address: Option<bool>,
    /// Whether the check met an unknown value in any way, if the event has `can_wait`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub used_unknown: Option<bool>,
}

impl HookResult {
    pub(crate) fn pass() -> Self {
        Self {
            status: Status::Pass,
            message: None,
            messages: None,
            metadata: None,
            action: None,
            blind_spots: None,
            used_address: None,
            used_unknown: None,
        }
    }

    pub(crate) fn is_denial(&self) -> bool {
        self.status == Status::Fail || self.action == Some(RequestedAction::Halt)
    }
}

/// The result of an integration's check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// The check passed.
    Pass,
    /// The check passed with a warning.
    Warn,
    /// The check failed.
    Fail,
}

/// An action that an integration can request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RequestedAction {
    /// Stop the run. Only enforced if `fail_mode` is `hard`.
    Halt,
}

/// Parameters of the `log` notification that an integration sends.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct LogMessage {
    /// `trace`, `debug`, `info`, `warn` or `error`.
    pub level: String,
    /// The message to log.
    pub message: String,
}
