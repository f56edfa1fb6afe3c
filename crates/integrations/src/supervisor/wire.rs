//! The protocol between provider processes and `denobridge run`: one JSON object per line.
//!
//! The client sends [`ProviderHello`] and receives [`ServerMessage::Welcome`]. Responses carry the request's ID and may arrive in any
//! order.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::LogLevel;
use denobridge_core::hinted::Hinted;
use denobridge_core::{Diagnostic, Diagnostics, Severity};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::Hook;
use crate::configuration::{Configuration, DynamicMode, FailMode, Integration};
use crate::engine::unset_arguments::UnsetArguments;
use crate::engine::{Outcome, ScopedProvider};
use crate::protocol::{Action, Counts, Host, Run};
use crate::redaction::{KnownSecrets, SecretEntry};
use crate::unit::Unit;

/// The protocol version, which must match on both sides.
pub(super) const PROTOCOL_VERSION: u32 = 3;

/// The maximum line length in bytes, which fits several views of the largest event.
pub(super) const MAX_LINE_BYTES: usize = 128 << 20;

const MAX_SECRETS_PER_LINE: usize = 500;

pub(super) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);

/// A message from a provider process to `denobridge run`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ClientMessage {
    Hello(ProviderHello),
    /// The handshake of a process that runs a checked command. See [`super::command`].
    Command(CommandHello),
    /// New secrets to redact.
    Secrets(Vec<SecretEntry>),
    /// Requests the secrets of the other processes. They arrive before the response.
    SyncSecrets {
        id: u64,
    },
    Ask(Box<HookRequest>),
    Stage(Box<StageRequest>),
    /// Completes the plan stage before the first change.
    Changes {
        id: u64,
    },
    /// Checks the integrations' filters against a provider's types.
    Types {
        id: u64,
        types: Vec<Arc<str>>,
    },
    /// Cancels a request.
    Cancel {
        id: u64,
    },
    /// The host was interrupted.
    Interrupt,
}

/// A message from `denobridge run` to a provider process.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum ServerMessage {
    Welcome,
    /// The handshake was rejected for this reason.
    Refused(String),
    /// A line for the log of a request, or of the process.
    Log {
        id: Option<u64>,
        level: WireLogLevel,
        module: String,
        message: String,
    },
    /// Secrets of the run that this process has not received yet.
    Secrets(Vec<SecretEntry>),
    Answer(HookResponse),
    /// A heartbeat.
    Beat,
}

/// The client's handshake.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ProviderHello {
    pub(super) form: u32,
    pub(super) token: String,
    /// The unique name of the host process, on platforms that expose parent processes.
    pub(super) process: Option<String>,
    pub(super) terms: PolicySettings,
    /// The name of the checked command that started the provider, or an empty string. Older providers omit it.
    #[serde(default)]
    pub(super) command: Option<Arc<str>>,
}

/// The handshake of a checked command.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct CommandHello {
    pub(super) token: String,
    pub(super) folder: std::ffi::OsString,
}

/// A call to an instance hook.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct HookRequest {
    pub(super) id: u64,
    pub(super) hook: Hook,
    pub(super) run: Run,
    pub(super) host: Host,
    /// The provider's source address.
    pub(super) provider: Arc<str>,
    /// The provider's request number.
    pub(super) number: u64,
    pub(super) type_name: Option<Arc<str>>,
    /// The resource's ID, regardless of visibility settings.
    pub(super) resource_id: Option<String>,
    pub(super) action: Option<Action>,
    pub(super) label: String,
    /// The secrets that apply only to this request.
    pub(super) secrets: Vec<SecretEntry>,
    pub(super) repeated: bool,
    /// Whether the provider will plan the change again with known inputs. Older providers omit this field.
    #[serde(default)]
    pub(super) is_provisional: bool,
    /// The unset arguments of the planned state. Older providers omit this field.
    #[serde(default)]
    pub(super) unset: UnsetArguments,
    /// The payloads, one per view.
    pub(super) messages: Vec<Json>,
    /// The payload index for each integration.
    pub(super) views: Vec<(Arc<str>, usize)>,
    /// The payload index for the report.
    pub(super) report: Option<usize>,
}

impl HookRequest {
    /// Returns the Pulumi URN of the request's resource, if it has one.
    pub(super) fn urn(&self) -> Option<&str> {
        let params = self.messages.first()?;
        params["resource"]["urn"].as_str()
    }
}

/// The start or end of a provider's stage.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct StageRequest {
    pub(super) id: u64,
    pub(super) hook: Hook,
    pub(super) run: Run,
    pub(super) host: Host,
    pub(super) provider: Arc<str>,
    /// Some types of the provider, by which a scope can include it. Older providers omit them.
    #[serde(default)]
    pub(super) sample_types: Vec<Arc<str>>,
    /// The provider's totals, at the end of a stage.
    pub(super) counts: Option<Counts>,
    /// Whether the host runs `terraform test`, which can plan and apply repeatedly.
    pub(super) is_test: bool,
    /// The provider's root module or project. Older providers omit this field.
    #[serde(default)]
    pub(super) unit: Unit,
}

impl StageRequest {
    pub(super) fn is_in_scope(&self, integration: &Integration) -> bool {
        ScopedProvider { address: &self.provider, types: &self.sample_types }.is_in_scope(integration)
    }
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct HookResponse {
    pub(super) id: u64,
    pub(super) denied: bool,
    pub(super) diagnostics: Vec<WireDiagnostic>,
    /// The error that prevented calling the integrations.
    pub(super) fault: Option<String>,
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct WireDiagnostic {
    is_error: bool,
    summary: String,
    detail: String,
}

/// A log level.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum WireLogLevel {
    Trace,
    Debug,
    Info,
    Warn,
    Error,
}

/// The settings that control visibility and enforcement. Both sides load the file separately, and a mismatch could expose
/// hidden values to an integration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PolicySettings {
    has_report: bool,
    integrations: Vec<IntegrationSettings>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct IntegrationSettings {
    name: Arc<str>,
    hooks: Option<BTreeSet<Hook>>,
    providers: Vec<String>,
    is_hard: bool,
    values: String,
    attributes: Option<Vec<String>>,
    dynamic: String,
    replan_events: bool,
}

impl From<&Configuration> for PolicySettings {
    fn from(configuration: &Configuration) -> Self {
        let integrations =
            configuration.integrations.iter().map(|integration| IntegrationSettings::from(&**integration)).collect();
        Self { has_report: configuration.report.is_some(), integrations }
    }
}

impl From<&Integration> for IntegrationSettings {
    fn from(integration: &Integration) -> Self {
        let dynamic = match integration.dynamic {
            DynamicMode::Walk => "walk",
            DynamicMode::Omit => "omit",
        };

        Self {
            name: Arc::clone(&integration.name),
            hooks: integration.hooks.clone(),
            providers: integration.providers.clone(),
            is_hard: integration.fail_mode == FailMode::Hard,
            values: integration.values.name().to_owned(),
            attributes: integration.attributes.clone(),
            dynamic: dynamic.to_owned(),
            replan_events: integration.replan_events,
        }
    }
}

impl From<Diagnostic> for WireDiagnostic {
    fn from(diagnostic: Diagnostic) -> Self {
        Self {
            is_error: diagnostic.severity == Severity::Error,
            summary: diagnostic.summary,
            detail: diagnostic.detail,
        }
    }
}

impl WireDiagnostic {
    fn into_diagnostic(self) -> Diagnostic {
        if self.is_error {
            Diagnostic::error(self.summary, self.detail)
        } else {
            Diagnostic::warning(self.summary, self.detail)
        }
    }
}

impl HookResponse {
    pub(super) fn from_outcome(id: u64, outcome: Outcome) -> Self {
        let diagnostics = outcome.diagnostics.into_iter().map(WireDiagnostic::from).collect();
        Self { id, denied: outcome.denied, diagnostics, fault: None }
    }

    pub(super) fn into_outcome(self) -> Result<Outcome, Hinted> {
        if let Some(error) = self.fault {
            return Err(Hinted::new(error));
        }

        let diagnostics: Diagnostics = self.diagnostics.into_iter().map(WireDiagnostic::into_diagnostic).collect();
        Ok(Outcome { diagnostics, denied: self.denied })
    }
}

impl From<LogLevel> for WireLogLevel {
    fn from(level: LogLevel) -> Self {
        match level {
            LogLevel::Trace => Self::Trace,
            LogLevel::Debug => Self::Debug,
            LogLevel::Info => Self::Info,
            LogLevel::Warn => Self::Warn,
            LogLevel::Error => Self::Error,
        }
    }
}

impl From<WireLogLevel> for LogLevel {
    fn from(level: WireLogLevel) -> Self {
        match level {
            WireLogLevel::Trace => Self::Trace,
            WireLogLevel::Debug => Self::Debug,
            WireLogLevel::Info => Self::Info,
            WireLogLevel::Warn => Self::Warn,
            WireLogLevel::Error => Self::Error,
        }
    }
}

/// Returns the shared secrets added since `cursor`, in batches of one line each.
pub(super) fn secret_batches(known: &KnownSecrets, cursor: &mut usize) -> Vec<Vec<SecretEntry>> {
    known.export_shared(cursor).chunks(MAX_SECRETS_PER_LINE).map(<[SecretEntry]>::to_vec).collect()
}

pub(super) fn encode_line(message: &impl Serialize) -> Vec<u8> {
    // Cannot fail: all map keys are strings.
    let mut line = serde_json::to_vec(message).unwrap_or_default();
    line.push(b'\n');
    line
}
