//! Decodes requests and responses, and collects their secrets before any event is built.

use std::sync::{Arc, PoisonError};

use denobridge_core::DynamicValue;
use denobridge_core::cty::{Type, Value};
use denobridge_core::mask::carry_marks;

use super::Hooks;
use super::about::{About, Component};
use crate::engine::Label;
use crate::redaction::Known;

/// Everything that determines which parts of one request and its response are secret.
pub(super) struct Scope {
    pub(super) component: Arc<Component>,
    pub(super) known: Known,
    /// The request values whose marks apply to the response. Marks do not cross the provider protocol.
    inputs: Vec<Value>,
}

impl Scope {
    fn mark(&self, value: Value) -> Value {
        self.inputs.iter().fold(value, |value, input| carry_marks(input, value))
    }
}

impl Hooks {
    /// Decodes the values of a request. If there are several, the first is the prior state.
    pub(super) async fn read<const N: usize>(
        &self,
        component: Arc<Component>,
        encoded: [&DynamicValue; N],
    ) -> Result<(Scope, [Value; N]), String> {
        let known = self.engine.known().scoped();
        let mut values = encoded.map(|_| Value::null(Type::Dynamic));
        for (value, encoded) in values.iter_mut().zip(encoded) {
            *value = encoded.decode(&component.ty).map_err(|error| error.to_string())?;
            known.learn(&component.schema.block, value);
        }
        if let Some(prior) = values.first() {
            self.stored_secrets.lock().unwrap_or_else(PoisonError::into_inner).add_to(&known, prior);
        }
        self.engine.sync_secrets().await;
        // A new configuration overrides the prior state's marks: policies must see a value that is no longer secret.
        let mut inputs: Vec<Value> = values.iter().skip(1).filter(|value| !value.is_null()).cloned().collect();
        if inputs.is_empty() {
            inputs.extend(values.first().cloned());
        }
        let scope = Scope { component, known, inputs };
        let values = values.map(|value| scope.mark(value));
        Ok((scope, values))
    }

    /// Decodes the state in a response and restores the request's marks on it.
    pub(super) async fn read_response(&self, about: &mut About, encoded: Option<&DynamicValue>) -> Option<Value> {
        let encoded = encoded?;
        let state = encoded.decode(about.ty()).ok().map(|state| about.scope.mark(state));
        // Diagnostics can quote the secrets of an invalid state.
        let readable = state.clone().unwrap_or_else(|| Value::object(encoded.decode_valid_attributes(about.ty())));
        about.known().learn(about.block(), &readable);
        self.engine.sync_secrets().await;

        // The response may be the first to show that the ID is a secret.
        let About { resource, label, scope, .. } = about;
        if resource.id.take_if(|id| scope.known.hides(id)).is_some() {
            resource.identity = None;
            *label = Label::address(resource.address.as_ref().unwrap_or(&resource.type_name));
        }
        state
    }

    /// Under `denobridge run`, collects the secrets of all providers from the local state file.
    pub(crate) fn learn_state_file(&self) {
        if self.engine.shares_secrets()
            && let Some(path) = &self.place.state_file
            && let Ok(state) = std::fs::read(path)
        {
            *self.stored_secrets.lock().unwrap_or_else(PoisonError::into_inner) =
                self.engine.known().learn_state(&state);
        }
    }
}
