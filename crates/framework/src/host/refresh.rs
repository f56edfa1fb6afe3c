//! Refreshes resource state.

use std::sync::Arc;

use denobridge_core::planning::rules;
use denobridge_core::provider::ReadResourceRequest;

use super::{CLIENT_CAPABILITIES, Report, ResourceHost, ResourceState, Step};

impl ResourceHost<'_> {
    /// Reads the object. Returns `None` if it no longer exists, or the prior state on failure.
    pub async fn refresh(&self, state: &ResourceState) -> Step<Option<ResourceState>> {
        let component = &self.component;
        let mut report = Report::default();

        let exchange = component
            .start_exchange("ReadResource")
            .with_request_value("current state", component.marked(&state.value));
        let request = ReadResourceRequest {
            type_name: Arc::clone(&component.type_name),
            current_state: state.value.clone().into(),
            private: state.private.clone(),
            client_capabilities: CLIENT_CAPABILITIES,
            current_identity: state.identity.clone().map(Into::into),
            provider_meta: component.host.encode_provider_meta(),
        };

        let result = component.host.provider.read_resource(&component.call, request);
        let Some((exchange, response)) = component.await_response(exchange, result, &mut report).await else {
            return Step { value: Some(state.clone()), report };
        };

        let mut violations = Vec::new();
        let value = component.decode_object(&response.new_state, &mut violations);
        let identity = self.decode_identity(response.new_identity.as_ref(), false, &mut violations);

        // Check the state's content only if the read succeeded and the response is otherwise valid.
        if !response.diagnostics.has_errors() {
            violations.extend(rules::deferral(CLIENT_CAPABILITIES.deferral_allowed, response.deferred));
            if violations.is_empty() {
                violations.extend(rules::read_result(component.block(), &value));
            }
        }

        let exchange = exchange.with_response_value("new state", component.marked(&value));
        component.finish_exchange(exchange, response.diagnostics, violations, &mut report);

        // A failed read keeps the prior state. Only a successful read can report a deleted object, by returning null.
        let new_state = if report.failed() {
            Some(state.clone())
        } else if value.is_null() {
            None
        } else {
            Some(ResourceState { value, private: response.private, identity, tainted: state.tainted })
        };
        Step { value: new_state, report }
    }
}
