//! Reads or imports an object, and validates the response as Terraform does.

use std::sync::Arc;

use denobridge_core::DynamicValue;
use denobridge_core::cty::Value;
use denobridge_core::planning::rules;
use denobridge_core::provider::{ImportResourceStateRequest, ReadResourceRequest};

use super::{CAPABILITIES, EngineRequest, timeouts};
use crate::errors::RequestError;
use crate::resource::PriorState;

impl EngineRequest {
    /// Refreshes a state, preserving secret marks.
    pub(crate) async fn read_state(&self, prior: &PriorState) -> Result<Option<PriorState>, RequestError> {
        let schema = self.schema()?;

        // This request has no configuration, so providers read the timeout from the state.
        let with_timeout = self.custom_timeout().add_to(&schema.block, &prior.value);
        let original = timeouts::original_timeouts(with_timeout.is_some(), &prior.value);
        let current = with_timeout.unwrap_or_else(|| prior.value.clone());

        let request = ReadResourceRequest {
            type_name: Arc::clone(&self.type_name),
            current_state: current.into(),
            private: prior.private.clone(),
            current_identity: prior.identity.clone().map(Into::into),
            client_capabilities: CAPABILITIES,
            ..ReadResourceRequest::default()
        };
        let response = self.call_provider(|provider, call| provider.read_resource(call, request)).await?;
        self.check_diagnostics(&response.diagnostics)?;
        self.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

        let value = self.decode(&response.new_state, &self.state_type(schema))?;
        if value.is_null() {
            return Ok(None);
        }
        self.ensure_no_violations(&rules::read_result(&schema.block, &value))?;

        let may_be_unknown = false;
        let identity = self.decode_valid_identity(response.new_identity.as_ref(), may_be_unknown)?;

        // Keep the timeout added above out of the state, and carry over the secret marks of the prior state.
        let value = timeouts::restore_timeouts(value, original.as_ref());
        let value = self.secrets().copy_marks(&value, &Value::null(value.ty()), &prior.value);
        Ok(Some(PriorState { value, private: response.private, private_is_secret: prior.private_is_secret, identity }))
    }

    /// Returns the initial state of an import, or `None` if the object does not exist. An identity overrides the ID.
    pub(crate) async fn import_state(
        &self,
        id: &str,
        identity: Option<DynamicValue>,
    ) -> Result<Option<PriorState>, RequestError> {
        let schema = self.schema()?;
        let by_identity = identity.is_some();

        let request = ImportResourceStateRequest {
            type_name: Arc::clone(&self.type_name),
            id: if by_identity { String::new() } else { id.to_owned() },
            client_capabilities: CAPABILITIES,
            identity,
        };
        let response = self.call_provider(|provider, call| provider.import_resource_state(call, request)).await?;
        self.check_diagnostics(&response.diagnostics)?;
        self.ensure_no_violations(&rules::deferral(CAPABILITIES.deferral_allowed, response.deferred))?;

        // An import can return related resources too. Select the requested one.
        let mut resources = response.imported_resources;
        if resources.len() > 1 {
            resources.retain(|resource| resource.type_name == self.type_name);
        }

        let value = match resources.first() {
            Some(resource) => self.decode(&resource.state, &self.state_type(schema))?,
            None => Value::null(self.state_type(schema)),
        };
        if value.is_null() && resources.len() == 1 {
            // A single null state means that the object does not exist.
            return Ok(None);
        }

        let exactly_one = true;
        self.ensure_no_violations(&rules::imported(&schema.block, &resources, &value, exactly_one, by_identity))?;

        let Some(resource) = resources.into_iter().next() else { return Ok(None) };
        let may_be_unknown = false;
        let identity = self.decode_valid_identity(resource.identity.as_ref(), may_be_unknown)?;
        Ok(Some(PriorState { identity, ..PriorState::new(value, resource.private) }))
    }
}
