//! Read: refreshes a resource, or looks one up by ID for import and `get`.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::{Type, Value};
use denobridge_core::planning::rules;
use denobridge_core::provider::{ImportResourceStateRequest, ReadResourceRequest};

use super::found_inputs::refreshed_inputs;
use super::plan::Applied;
use super::prior::Prior;
use super::recovery::Current;
use super::{CAPABILITIES, Edit, EngineRequest, timeouts};
use crate::conventions::Conventions;
use crate::deployment::Refresh;
use crate::errors::Failure;
use crate::property_value::PropertyMap;
use crate::state::{self, Status};
use crate::translate::inputs;

/// The Go bridge's placeholder when `id` is missing or is not a string.
const GO_BRIDGE_HAS_NO_ID: &str = "missing ID";

/// The result of a read.
pub(crate) struct Found {
    pub(crate) applied: Applied,
    pub(crate) inputs: PropertyMap,
}

impl EngineRequest {
    /// Reads a resource. Returns `None` if it does not exist.
    ///
    /// The engine sends the stored state for a refresh, and only the ID for an import. For `get`, it sends the
    /// properties that the program supplies. If there are none, the lookup works like an import.
    pub(crate) async fn read(
        &self,
        id: &str,
        properties: &PropertyMap,
        old_inputs: &PropertyMap,
    ) -> Result<Option<Found>, Failure> {
        if self.is_action() {
            return self.read_action(id, properties.clone(), old_inputs.clone()).map(Some);
        }
        self.learn_resource(properties, old_inputs);
        self.require_configured()?;
        if self.is_stored(properties, old_inputs) {
            return match self.refresh(id, properties, old_inputs).await {
                // The stored settings may be outdated. Diff reads the object again with the program's settings.
                Err(Failure::Provider(_)) if self.is_automatic_refresh() => {
                    self.track(|progress| progress.refresh = Refresh::Skipped);
                    let applied = Applied { id: id.to_owned(), outputs: properties.clone(), left_out: Vec::new() };
                    Ok(Some(Found { applied, inputs: old_inputs.clone() }))
                }
                result => result,
            };
        }
        let prior = if properties.is_empty() { self.import(id).await? } else { Some(self.known_of(id, properties)?) };
        let Some(prior) = prior else { return Ok(None) };
        let Some(found) = self.look(&prior).await? else { return Ok(None) };
        let inputs = self.imported_inputs(&found).await?;
        Ok(Some(Found { applied: self.kept_as(id, &found)?, inputs }))
    }

    /// Whether the engine refreshes only because of the `refresh_before_update` option.
    fn is_automatic_refresh(&self) -> bool {
        let command = &self.deployment.command;
        self.package.options.refresh_before_update && command.is_update && !command.refreshes
    }

    /// Distinguishes stored outputs from `get` arguments, which arrive as both properties and inputs. State from the Go
    /// bridge may have no identifying metadata.
    fn is_stored(&self, properties: &PropertyMap, inputs: &PropertyMap) -> bool {
        let foreign = self.conventions() == Conventions::GoBridge && !properties.is_empty();
        state::is_ours(properties) || (foreign && properties != inputs)
    }

    async fn refresh(
        &self,
        id: &str,
        properties: &PropertyMap,
        old_inputs: &PropertyMap,
    ) -> Result<Option<Found>, Failure> {
        let prior = self.prior(properties, old_inputs).await?;
        let found = match self.current(&prior, &Edit::none(properties, old_inputs), true).await? {
            Current::Stored(found) | Current::Refreshed(found) | Current::Verified(found) => found,
            Current::Gone => {
                self.mark_lost(&Edit::none(properties, old_inputs));
                return Ok(None);
            }
        };
        let (configured, _) = inputs::root(old_inputs, self.fields(), inputs::Origin::State);
        let found = Prior { value: self.with_copies_marked(found.value, &configured), ..found };
        self.track(|progress| progress.refresh = Refresh::Read);
        let inputs = refreshed_inputs(old_inputs, &prior.value, &found.value, self.fields());
        let mut applied = self.kept_as(id, &found)?;
        state::keep_order(self.conventions(), &mut applied.outputs, properties, self.fields());
        if self.status(properties)? == Status::Tainted {
            Status::Tainted.mark(&mut applied.outputs)?;
        }
        Ok(Some(Found { applied, inputs }))
    }

    /// Refreshes a state, preserving secret marks.
    pub(super) async fn look(&self, prior: &Prior) -> Result<Option<Prior>, Failure> {
        let schema = self.schema()?;
        // This request has no configuration, so providers read the timeout from the state.
        let limited = self.with_limit(&schema.block, &prior.value);
        let said = timeouts::said(limited.is_some(), &prior.value);
        let current = limited.unwrap_or_else(|| prior.value.clone());
        let request = ReadResourceRequest {
            type_name: Arc::clone(&self.type_name),
            current_state: current.into(),
            private: prior.private.clone(),
            current_identity: prior.identity.clone().map(Into::into),
            client_capabilities: CAPABILITIES,
            ..ReadResourceRequest::default()
        };
        let answer = self.ask(|provider, call| provider.read_resource(call, request)).await?;
        self.settle(&answer.diagnostics)?;
        self.require(&rules::deferral(false, answer.deferred))?;
        let value = self.decode(&answer.new_state, &self.state_type(schema))?;
        if value.is_null() {
            return Ok(None);
        }
        self.require(&rules::read_result(&schema.block, &value))?;
        let identity = self.required_identity(answer.new_identity.as_ref(), false)?;
        let value = timeouts::restored(value, said.as_ref());
        let value = self.marked(&value, &Value::null(value.ty()), &prior.value);
        Ok(Some(Prior { value, private: answer.private, private_is_secret: prior.private_is_secret, identity }))
    }

    /// Returns the initial state of an import, or `None` if the resource does not exist.
    async fn import(&self, id: &str) -> Result<Option<Prior>, Failure> {
        let schema = self.schema()?;
        let identity = self.identity(id)?;
        let by_identity = identity.is_some();
        let request = ImportResourceStateRequest {
            type_name: Arc::clone(&self.type_name),
            id: if by_identity { String::new() } else { id.to_owned() },
            client_capabilities: CAPABILITIES,
            identity,
        };
        let answer = self.ask(|provider, call| provider.import_resource_state(call, request)).await?;
        self.settle(&answer.diagnostics)?;
        self.require(&rules::deferral(false, answer.deferred))?;
        let mut found = answer.imported_resources;
        // An import can return related resources too. Select the requested one.
        if found.len() > 1 {
            found.retain(|found| found.type_name == self.type_name);
        }
        let value = match found.first() {
            Some(found) => self.decode(&found.state, &self.state_type(schema))?,
            None => Value::null(self.state_type(schema)),
        };
        if value.is_null() && found.len() == 1 {
            return Ok(None);
        }
        self.require(&rules::imported(&schema.block, &found, &value, true, by_identity))?;
        let Some(found) = found.into_iter().next() else { return Ok(None) };
        let identity = self.required_identity(found.identity.as_ref(), false)?;
        Ok(Some(Prior { identity, ..Prior::new(value, found.private) }))
    }

    /// Converts `get` arguments to an initial state for the read.
    fn known_of(&self, id: &str, properties: &PropertyMap) -> Result<Prior, Failure> {
        let (value, errors) = inputs::root(properties, self.fields(), inputs::Origin::State);
        if let Some(error) = errors.first() {
            return Err(self.failed(&[format!("property `{}`: {error}", error.path())]));
        }
        let value = match self.fields().by_terraform("id") {
            Some(field) if field.is_id => value.with_attribute("id", Value::string(id)),
            // The ID is also a property, but the program need not pass it twice.
            Some(field) if field.ty == Type::String && value.attribute("id").is_some_and(Value::is_null) => {
                value.with_attribute("id", Value::string(id))
            }
            _ => value,
        };
        Ok(Prior::new(value, Bytes::new()))
    }

    /// Encodes the state for storage. The existing ID is kept if the resource has none of its own or has the Go
    /// bridge's placeholder. An ID that is itself a secret, as after some imports, is replaced by the resource name.
    fn kept_as(&self, id: &str, found: &Prior) -> Result<Applied, Failure> {
        let applied = self.kept(found)?;
        if !applied.left_out.is_empty() {
            return Err(self.failed(&applied.left_out));
        }
        let changes = id.is_empty()
            || self.reveals_secret(id, &found.value)
            || (self.own_id(&found.value).is_some() && id != GO_BRIDGE_HAS_NO_ID);
        Ok(if changes { applied } else { Applied { id: id.to_owned(), ..applied } })
    }
}
