//! Moves state between resource types.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::diagnostics::Diagnostic;
use denobridge_core::planning::rules;
use denobridge_core::provider::MoveResourceStateRequest;

use super::state::raw_state;
use super::{Report, ResourceHost, ResourceState, Step};

/// The stored source object of a move.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MoveOrigin {
    /// The source provider address, such as `registry.terraform.io/hashicorp/aws`.
    pub provider_address: String,
    /// The source resource type.
    pub type_name: String,
    /// Version of the schema that `attributes` follow.
    pub schema_version: i64,
    /// The attributes, in Terraform's JSON state encoding.
    pub attributes: serde_json::Value,
    /// The source provider's raw private state.
    pub private: Bytes,
    /// The stored identity, if any.
    pub identity: Option<serde_json::Value>,
    /// Version of the schema that `identity` follows.
    pub identity_schema_version: i64,
}

impl ResourceHost<'_> {
    /// Moves state from another resource type, like a `moved` block. The result must be non-null, be fully known and
    /// match the schema. Returns `None` on failure.
    pub async fn move_from(&self, source: &MoveOrigin) -> Step<Option<ResourceState>> {
        let component = &self.component;
        let mut report = Report::default();
        if !component.host.server.move_resource_state {
            let detail =
                format!("The provider for {} does not support moving state between resource types.", self.subject());
            report.diagnostics.push(Diagnostic::error("Move not supported", detail));
            return Step { value: None, report };
        }

        let exchange = component.start_exchange("MoveResourceState");
        let request = MoveResourceStateRequest {
            source_provider_address: source.provider_address.clone(),
            source_type_name: source.type_name.clone(),
            source_schema_version: source.schema_version,
            source_state: raw_state(&source.attributes),
            target_type_name: Arc::clone(&component.type_name),
            source_private: source.private.clone(),
            source_identity: source.identity.as_ref().map(raw_state).unwrap_or_default(),
            source_identity_schema_version: source.identity_schema_version,
        };

        let result = component.host.provider.move_resource_state(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: None, report };
        };

        let mut violations = Vec::new();
        let value = component.decode_object(&response.target_state, &mut violations);
        let identity = self.decode_identity(response.target_identity.as_ref(), false, &mut violations);
        if !response.diagnostics.has_errors() && violations.is_empty() {
            violations.extend(rules::moved_state(component.block(), &value));
        }

        let exchange = exchange.with_response_value("state", self.marked(&value));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);
        if report.failed() {
            return Step { value: None, report };
        }

        let state = ResourceState { value, private: response.target_private, identity, tainted: false };
        Step { value: Some(state), report }
    }
}
