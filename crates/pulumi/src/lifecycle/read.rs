//! Read: refreshes a resource, or looks one up by ID for import and `get`.

use bytes::Bytes;
use denobridge_core::DynamicValue;
use denobridge_core::cty::{Type, Value};

use crate::conventions::{Conventions, GO_BRIDGE_MISSING_ID};
use crate::deployment::RefreshStatus;
use crate::errors::RequestError;
use crate::import_inputs::search::minimize_inputs;
use crate::inputs::derived::{derived_inputs, refreshed_inputs};
use crate::property_value::PropertyMap;
use crate::request::EngineRequest;
use crate::request::recovery::CurrentState;
use crate::resource::{AppliedResource, PriorState, ResourceEdit};
use crate::state::{self, ResourceStatus, unconfirmed_inputs};
use crate::translate::inputs;

pub(crate) struct ReadResult {
    pub(crate) applied: AppliedResource,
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
    ) -> Result<Option<ReadResult>, RequestError> {
        if self.is_action() {
            return self.read_action(id, properties.clone(), old_inputs.clone()).map(Some);
        }

        self.secrets().register(properties, old_inputs);
        self.require_configured()?;

        let skip_refresh = || {
            self.with_progress(|progress| progress.refresh = RefreshStatus::Skipped);
            let applied = AppliedResource { id: id.to_owned(), outputs: properties.clone(), output_errors: Vec::new() };
            Ok(Some(ReadResult { applied, inputs: old_inputs.clone() }))
        };

        // The outputs of another provider stay as they are until an update takes the resource over.
        let is_refresh = !properties.is_empty() && !old_inputs.is_empty() && properties != old_inputs;
        if is_refresh && self.is_foreign(properties) {
            return skip_refresh();
        }

        if self.is_stored_state(properties, old_inputs) {
            return match self.refresh(id, properties, old_inputs).await {
                // The stored settings may be outdated. Diff reads the object again with the program's settings.
                Err(RequestError::Provider(_)) if self.is_automatic_refresh() => skip_refresh(),
                result => result,
            };
        }

        // An import or a `get` has no stored state, so build an initial state for the provider to read from.
        let current = if properties.is_empty() {
            self.import(id).await?
        } else {
            self.read_state(&self.state_from_arguments(id, properties)?).await?
        };
        let Some(current) = current else { return Ok(None) };

        let mut inputs = derived_inputs(&current.value, self.fields());
        if self.conventions().minimizes_import_inputs() {
            // SDKv2 returns zero values for unset attributes. Reduce them to valid inputs that plan no change.
            inputs = minimize_inputs(self, &current, &inputs).await?;
        }

        Ok(Some(ReadResult { applied: self.encode_state_with_id(id, &current)?, inputs }))
    }

    /// Returns `true` if the engine refreshes only because of the `refresh_before_update` option.
    fn is_automatic_refresh(&self) -> bool {
        let command = &self.deployment.command;
        self.package.options.refresh_before_update && command.is_update && !command.refreshes
    }

    /// Returns `true` if `properties` are stored outputs rather than the arguments of `get`.
    ///
    /// State from the Go bridge may have no identifying metadata. It is recognized by differing from `inputs`, because
    /// the engine sends the arguments of `get` as both properties and inputs.
    fn is_stored_state(&self, properties: &PropertyMap, inputs: &PropertyMap) -> bool {
        let may_be_go_bridge_state = self.conventions() == Conventions::GoBridge && !properties.is_empty();
        state::is_ours(properties) || (may_be_go_bridge_state && properties != inputs)
    }

    async fn refresh(
        &self,
        id: &str,
        properties: &PropertyMap,
        old_inputs: &PropertyMap,
    ) -> Result<Option<ReadResult>, RequestError> {
        let prior = self.prior_state(properties, old_inputs).await?;
        let edit = ResourceEdit::unchanged(properties, old_inputs);
        let force_refresh = true;
        let mut current = match self.current_state(&prior, &edit, force_refresh).await? {
            CurrentState::Stored(state) | CurrentState::Refreshed(state) | CurrentState::Verified(state) => state,
            CurrentState::Gone => return Ok(None),
        };

        let (configured, _) = inputs::root(old_inputs, self.fields(), inputs::Origin::State);
        current.value = self.secrets().mark_copies(current.value, &configured);
        self.with_progress(|progress| progress.refresh = RefreshStatus::Read);

        let mut inputs = refreshed_inputs(old_inputs, &prior.value, &current.value, self.fields());
        for name in state::attempted_secrets::read(properties)? {
            if let Some(input) = inputs.get_mut(&name).filter(|input| old_inputs.get(&name) != Some(input)) {
                *input = input.without_secrets().into_secret();
            }
        }

        let inputs = self.without_rejected_drift(inputs, old_inputs, &current.value).await;
        let mut applied = self.encode_state_with_id(id, &current)?;

        // Only the program shows whether a removed input was renamed, so keep its output if there is nothing to store.
        if self.outline(old_inputs).has_undeclared
            && current.is_same_state(&prior)
            && !self.needs_rewrite(properties, &prior.value)
            && self.stored_status(properties)? == ResourceStatus::Ready
        {
            applied.outputs.clone_from(properties);
        }

        if self.takes_id_from_identity() {
            // Keep the ID even if its attribute has become secret since, or Pulumi would replace the dependents.
            id.clone_into(&mut applied.id);
        }

        state::keep_order(self.conventions(), &mut applied.outputs, properties, self.fields());
        if self.stored_status(properties)? == ResourceStatus::Tainted {
            ResourceStatus::Tainted.write_to(&mut applied.outputs)?;
        }

        // A read confirms none of these values, so the next update must still send them.
        unconfirmed_inputs::write(&mut applied.outputs, &unconfirmed_inputs::read(properties).unwrap_or_default())?;

        Ok(Some(ReadResult { applied, inputs }))
    }

    /// Imports and reads an object. Returns `None` if it does not exist.
    async fn import(&self, id: &str) -> Result<Option<PriorState>, RequestError> {
        let identity = self.parse_import_identity(id)?;
        let Some(short_identity) = self.parse_short_identity(id).filter(|_| identity.is_none()) else {
            return self.import_and_read(id, identity).await;
        };

        // The ID of an object takes precedence over the provider's own format for import IDs.
        let reason = match self.import_and_read(id, Some(short_identity)).await {
            Ok(None) => format!("no object has the identity {id:?}"),
            Err(RequestError::Provider(reason)) => reason,
            result => return result,
        };

        match self.import_and_read(id, None).await {
            Err(RequestError::Provider(error)) if error != reason => {
                Err(RequestError::Provider(format!("{reason}\nThe lookup by import ID also failed: {error}")))
            }
            result => result,
        }
    }

    async fn import_and_read(
        &self,
        id: &str,
        identity: Option<DynamicValue>,
    ) -> Result<Option<PriorState>, RequestError> {
        let Some(prior) = self.import_state(id, identity).await? else { return Ok(None) };
        self.read_state(&prior).await
    }

    /// Converts `get` arguments to an initial state for the read.
    fn state_from_arguments(&self, id: &str, properties: &PropertyMap) -> Result<PriorState, RequestError> {
        let (value, errors) = inputs::root(properties, self.fields(), inputs::Origin::State);
        if let Some(error) = errors.first() {
            return Err(self.provider_error(&[format!("property `{}`: {error}", error.path())]));
        }

        let value = match self.fields().by_terraform("id") {
            Some(field) if field.is_id => value.with_attribute("id", Value::string(id)),
            // The ID is also a property, but the program need not pass it twice.
            Some(field) if field.ty == Type::String && value.attribute("id").is_some_and(Value::is_null) => {
                value.with_attribute("id", Value::string(id))
            }
            _ => self.with_identity_attributes(value, id),
        };
        Ok(PriorState::new(value, Bytes::new()))
    }

    /// Encodes the state for storage. The existing ID is kept if the resource has none of its own or has the Go
    /// bridge's placeholder. An ID that is itself a secret, as after some imports, is replaced by the resource name.
    fn encode_state_with_id(&self, id: &str, current: &PriorState) -> Result<AppliedResource, RequestError> {
        let applied = self.encode_state(current)?;
        if !applied.output_errors.is_empty() {
            return Err(self.provider_error(&applied.output_errors));
        }

        let replaces_id = id.is_empty()
            || self.secrets().is_revealed_by(id, &current.value)
            || (self.id_attribute(&current.value).is_some() && id != GO_BRIDGE_MISSING_ID);
        Ok(if replaces_id { applied } else { AppliedResource { id: id.to_owned(), ..applied } })
    }
}
