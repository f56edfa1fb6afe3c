//! Request errors and their gRPC statuses. The engine displays the message verbatim and acts on the structured details.

use std::time::Duration;

use denobridge_core::cty::Path;
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::rules::Violation;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_sdk_gen::ObjectNames;
use prost::Message as _;
use thiserror::Error;
use tonic::{Code, Status};

use crate::property_value::{PropertyMap, wire};
use crate::proto::google::rpc;
use crate::proto::pulumirpc::configure_error_missing_keys::MissingKey;
use crate::proto::pulumirpc::{ConfigureErrorMissingKeys, ErrorResourceInitFailed};
use crate::state::StateError;

/// Formats a timeout: `1 second`, `0.5 seconds`.
pub(crate) fn format_seconds(limit: Duration) -> String {
    let unit = if limit == Duration::from_secs(1) { "second" } else { "seconds" };
    format!("{} {unit}", limit.as_secs_f64())
}

/// A failed call.
#[derive(Debug, Error)]
pub(crate) enum RequestError {
    /// The engine or the program sent an invalid request.
    #[error("{0}")]
    InvalidRequest(Hinted),
    /// A value from the engine cannot be read.
    #[error(transparent)]
    Wire(#[from] wire::WireError),
    /// Stored outputs cannot be read.
    #[error(transparent)]
    State(#[from] StateError),
    /// There is no such package.
    #[error(transparent)]
    Package(#[from] PackageError),
    /// The provider returned an error, violated the protocol or did not respond.
    #[error("{0}")]
    Provider(String),
    /// The user or the engine cancelled the request.
    #[error("{0}")]
    Cancelled(String),
    /// A timeout expired.
    #[error("{0}")]
    TimedOut(String),
    /// The operation failed but the resource exists. The engine stores this partial state.
    #[error("{}", .0.reasons.join("\n"))]
    Incomplete(Box<PartialState>),
    /// Required provider configuration is missing.
    #[error("missing required provider configuration")]
    MissingKeys(Vec<MissingSetting>),
    /// The named RPC is not implemented.
    #[error("{0} is not implemented by this provider")]
    Unimplemented(&'static str),
    /// A bug in denobridge.
    #[error("internal error: {0}. This is a bug in denobridge; please report it")]
    Bridge(String),
}

impl RequestError {
    /// Adds a hint to an error that the provider reported.
    pub(crate) fn with_hint(mut self, hint: &str) -> Self {
        let message = match &mut self {
            Self::Provider(message) => Some(message),
            Self::Incomplete(incomplete) => incomplete.reasons.last_mut(),
            _ => None,
        };
        if let Some(message) = message {
            *message = Hinted::new(message.as_str()).or_hint(hint).to_string();
        }
        self
    }
}

/// A resource that exists although the operation failed.
#[derive(Clone, Debug, Default)]
pub(crate) struct PartialState {
    pub(crate) id: String,
    pub(crate) properties: PropertyMap,
    pub(crate) inputs: PropertyMap,
    pub(crate) reasons: Vec<String>,
    pub(crate) refresh_before_update: bool,
}

/// A required setting without a value.
#[derive(Clone, Debug)]
pub(crate) struct MissingSetting {
    /// The qualified key: `package:key`.
    pub(crate) name: String,
    pub(crate) description: String,
}

impl From<RequestError> for Status {
    fn from(failure: RequestError) -> Self {
        let message = failure.to_string();
        // Unknown, Internal and DataLoss make the engine warn of state corruption, so they are reserved for bugs.
        let code = match failure {
            RequestError::InvalidRequest(_) | RequestError::Wire(_) => Code::InvalidArgument,
            RequestError::Package(PackageError::InvalidParameter(_)) => Code::InvalidArgument,
            RequestError::Package(PackageError::Unavailable(_))
            | RequestError::State(_)
            | RequestError::Provider(_) => Code::FailedPrecondition,
            RequestError::Cancelled(_) => Code::Cancelled,
            RequestError::TimedOut(_) => Code::DeadlineExceeded,
            RequestError::Unimplemented(_) => Code::Unimplemented,
            RequestError::Bridge(_) => Code::Internal,
            RequestError::Incomplete(incomplete) => return partial_state_status(&incomplete, message),
            RequestError::MissingKeys(settings) => return missing_keys_status(settings, message),
        };
        Self::new(code, message)
    }
}

fn partial_state_status(incomplete: &PartialState, message: String) -> Status {
    let detail = ErrorResourceInitFailed {
        id: incomplete.id.clone(),
        properties: Some(wire::encode(&incomplete.properties)),
        reasons: incomplete.reasons.clone(),
        inputs: Some(wire::encode(&incomplete.inputs)),
        refresh_before_update: incomplete.refresh_before_update,
    };
    status_with_detail(Code::FailedPrecondition, message, "ErrorResourceInitFailed", detail.encode_to_vec())
}

fn missing_keys_status(settings: Vec<MissingSetting>, message: String) -> Status {
    let missing_keys =
        settings.into_iter().map(|MissingSetting { name, description }| MissingKey { name, description }).collect();
    let detail = ConfigureErrorMissingKeys { missing_keys };
    status_with_detail(Code::InvalidArgument, message, "ConfigureErrorMissingKeys", detail.encode_to_vec())
}

/// Builds a status with one structured detail. Go discards the detail unless the inner and outer codes match.
fn status_with_detail(code: Code, message: String, name: &str, value: Vec<u8>) -> Status {
    let detail = prost_types::Any { type_url: format!("type.googleapis.com/pulumirpc.{name}"), value };
    let status = rpc::Status { code: code.into(), message: message.clone(), details: vec![detail] };
    Status::with_details(code, message, status.encode_to_vec().into())
}

/// Formats each error diagnostic, using Pulumi property paths.
pub(crate) fn format_errors(diagnostics: &Diagnostics, names: &ObjectNames) -> Vec<String> {
    diagnostics.errors().map(|diagnostic| format_diagnostic(diagnostic, names)).collect()
}

pub(crate) fn format_diagnostic(diagnostic: &Diagnostic, names: &ObjectNames) -> String {
    let mut text = diagnostic.summary.clone();
    if !diagnostic.detail.is_empty() && diagnostic.detail != diagnostic.summary {
        if !text.is_empty() {
            text.push_str(": ");
        }
        text.push_str(&diagnostic.detail);
    }
    text + &property_suffix(&diagnostic.attribute, names)
}

pub(crate) fn format_violation(violation: &Violation, names: &ObjectNames) -> String {
    format!(
        "{}: {}{}. This is a bug in the provider; please report it to its developers",
        violation.rule.summary(),
        violation.message,
        property_suffix(&violation.path, names),
    )
}

/// Precedes the property path that is appended to a diagnostic.
pub(crate) const PROPERTY_LABEL: &str = " (property `";

/// Formats the Pulumi property path as a suffix, which is empty for the root.
fn property_suffix(path: &Path, names: &ObjectNames) -> String {
    let path = names.to_pulumi(path);
    if path.is_root() { String::new() } else { format!("{PROPERTY_LABEL}{path}`)") }
}

pub(crate) fn join_messages(texts: &[String]) -> String {
    match texts {
        [only] => only.clone(),
        several => several.iter().map(|text| format!("\n- {text}")).collect(),
    }
}

/// An error resolving a package.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
pub enum PackageError {
    /// The parameter is invalid. The message describes the expected value.
    #[error("{0}")]
    InvalidParameter(String),
    /// The package could not be found or loaded, or its schema could not be generated.
    #[error("{0}")]
    Unavailable(String),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_timeouts_in_seconds() {
        let limits = [Duration::from_secs(1), Duration::from_secs(90), Duration::from_millis(500)];
        assert_eq!(limits.map(format_seconds), ["1 second", "90 seconds", "0.5 seconds"]);
    }
}
