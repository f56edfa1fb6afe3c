//! The state of one resource instance, in memory and as stored.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use denobridge_core::cty::{Value, json};
use denobridge_core::diagnostics::Diagnostic;
use denobridge_core::planning::rules;
use denobridge_core::provider::{RawState, UpgradeResourceIdentityRequest, UpgradeResourceStateRequest};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{Report, ResourceHost, Step};

/// The state of an existing object.
#[derive(Clone, Debug, PartialEq)]
pub struct ResourceState {
    /// The attributes. All are known, and write-only attributes are null.
    pub value: Value,
    /// The private state.
    pub private: Bytes,
    /// The identity, if the resource type has one.
    pub identity: Option<Value>,
    /// Whether creation partially failed. The next plan replaces a tainted object.
    pub tainted: bool,
}

/// A serializable [`ResourceState`] with its schema version. As in Terraform state, sensitive attributes are in
/// plaintext, so restrict access to any file that contains it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with a resource's state")]
pub struct StoredState {
    /// The resource type.
    #[serde(rename = "type")]
    pub type_name: String,
    /// Version of the schema that `attributes` follow.
    pub schema_version: i64,
    /// The attributes, in Terraform's JSON state encoding.
    pub attributes: serde_json::Value,
    /// The base64-encoded private state. Omitted if empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub private: String,
    /// The identity, if the resource type has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub identity: Option<serde_json::Value>,
    /// Version of the schema that `identity` follows.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub identity_schema_version: i64,
    /// Whether the object's creation failed halfway.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tainted: bool,
}

#[allow(clippy::trivially_copy_pass_by_ref)] // `skip_serializing_if` passes a reference.
fn is_zero(version: &i64) -> bool {
    *version == 0
}

/// An error from serializing state.
#[derive(Clone, Debug, Error, PartialEq, Eq)]
#[error("failed to serialize the state of {subject}: {reason}")]
pub struct StateError {
    /// The address of the resource.
    pub subject: String,
    /// The cause. Never includes a value.
    pub reason: String,
}

impl ResourceHost<'_> {
    /// Converts a state to its storage format.
    ///
    /// # Errors
    /// Fails if the value does not match the schema or contains unknown values.
    pub fn store(&self, state: &ResourceState) -> Result<StoredState, StateError> {
        let to_state_error = |error: json::JsonError| StateError {
            subject: self.component.subject.clone(),
            reason: if error.path.is_root() { error.message } else { format!("{}: {}", error.path, error.message) },
        };

        let mut identity = None;
        let mut identity_schema_version = 0;
        if let Some(value) = &state.identity
            && let Some(schema) = self.identity
        {
            identity = Some(json::to_json(value, &schema.implied_type()).map_err(to_state_error)?);
            identity_schema_version = schema.version;
        }

        Ok(StoredState {
            type_name: self.component.type_name.to_string(),
            schema_version: self.component.schema.version,
            attributes: json::to_json(&state.value, &self.component.ty()).map_err(to_state_error)?,
            private: STANDARD.encode(&state.private),
            identity,
            identity_schema_version,
            tainted: state.tainted,
        })
    }

    /// Loads a stored state and upgrades it. Like Terraform, calls the provider even if the schema version is current.
    pub async fn load(&self, stored: &StoredState) -> Step<Option<ResourceState>> {
        let component = &self.component;
        let mut report = Report::default();

        if let Err(diagnostic) = self.ensure_compatible(stored) {
            report.diagnostics.push(diagnostic);
            return Step { value: None, report };
        }
        let Ok(private) = STANDARD.decode(&stored.private) else {
            report.diagnostics.push(self.invalid_state_error("the private state is not valid base64"));
            return Step { value: None, report };
        };

        let exchange = component.start_exchange("UpgradeResourceState");
        let request = UpgradeResourceStateRequest {
            type_name: std::sync::Arc::clone(&component.type_name),
            version: stored.schema_version,
            raw_state: raw_state(&stored.attributes),
        };

        let result = component.host.provider.upgrade_resource_state(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        let value = component.decode_object(&response.upgraded_state, &mut violations);
        if !response.diagnostics.has_errors() && violations.is_empty() {
            violations.extend(rules::upgraded_state(component.block(), &value));
        }

        let exchange = exchange.with_response_value("state", component.marked(&value));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);

        let identity = self.load_identity(stored, &mut report).await;
        if report.failed() || value.is_null() {
            return Step { value: None, report };
        }

        let state = ResourceState { value, private: private.into(), identity, tainted: stored.tainted };
        Step { value: Some(state), report }
    }

    fn ensure_compatible(&self, stored: &StoredState) -> Result<(), Diagnostic> {
        if stored.type_name != *self.component.type_name {
            return Err(self.invalid_state_error(&format!(
                "found resource type {}, expected {}",
                stored.type_name, self.component.type_name
            )));
        }

        if stored.schema_version > self.component.schema.version {
            return Err(self.invalid_state_error(&format!(
                "a newer provider wrote the state (schema version {}, but this provider supports up to {}); upgrade \
                 the provider",
                stored.schema_version, self.component.schema.version
            )));
        }

        Ok(())
    }

    async fn load_identity(&self, stored: &StoredState, report: &mut Report) -> Option<Value> {
        let component = &self.component;
        let schema = self.identity?;
        let identity = stored.identity.as_ref()?;

        // Unlike the state, an identity is only sent to the provider for an upgrade if its version differs.
        if stored.identity_schema_version == schema.version {
            return match json::from_json(identity, &schema.implied_type()) {
                Ok(identity) => Some(identity),
                Err(error) => {
                    report.diagnostics.push(self.invalid_state_error(&format!("invalid identity: {error}")));
                    None
                }
            };
        }

        let exchange = component.start_exchange("UpgradeResourceIdentity");
        let request = UpgradeResourceIdentityRequest {
            type_name: std::sync::Arc::clone(&component.type_name),
            version: stored.identity_schema_version,
            raw_identity: raw_state(identity),
        };

        let result = component.host.provider.upgrade_resource_identity(&component.call, request);
        let (exchange, response) = component.await_response(exchange, result, report).await?;

        let mut violations = Vec::new();
        let identity = self.decode_identity(Some(&response.upgraded_identity), false, &mut violations);
        component.finish_exchange(exchange, response.diagnostics, violations, report);
        identity
    }

    fn invalid_state_error(&self, reason: &str) -> Diagnostic {
        Diagnostic::error(
            "Invalid stored state",
            format!("Failed to load the stored state of {}: {reason}.", self.component.subject),
        )
    }
}

pub(super) fn raw_state(json: &serde_json::Value) -> RawState {
    RawState { json: Bytes::from(json.to_string()), ..RawState::default() }
}
