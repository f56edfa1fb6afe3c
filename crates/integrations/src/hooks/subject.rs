//! Identifies the resource in a request.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{Block, Schema, SchemaKind};
use denobridge_core::{Call, DynamicValue};
use denobridge_hosts::pulumi_state::parse_urn;
use parking_lot::Mutex;
use serde_json::Value as Json;

use super::Hooks;
use super::secrets::SecretScope;
use crate::engine::Label;
use crate::engine::unset_arguments::{UnsetArguments, is_argument};
use crate::protocol::{AddressSource, Resource, State};
use crate::redaction::{self, KnownSecrets, View};
use crate::state_file::{AddressIndex, ResourceAddress};

pub(super) struct RequestSubject {
    pub(super) resource: Resource,
    pub(super) label: Label,
    /// The request number, unique within the run.
    pub(super) number: u64,
    pub(super) scope: SecretScope,
    /// Whether the request repeats one from the plan stage.
    pub(super) repeated: bool,
    /// Whether the request previews unknown inputs, which Pulumi plans again before it applies them.
    pub(super) is_provisional: bool,
    pub(super) unset: UnsetArguments,
}

impl RequestSubject {
    pub(super) fn known_secrets(&self) -> &KnownSecrets {
        &self.scope.known
    }

    pub(super) fn block(&self) -> &Block {
        &self.scope.component.schema.block
    }

    pub(super) fn ty(&self) -> &Type {
        &self.scope.component.ty
    }
}

/// The schema of a resource, data source or other component, together with its implied type.
pub(super) struct ComponentSchema {
    pub(super) schema: Schema,
    pub(super) ty: Type,
}

/// Caches components by kind and name, because deriving the type of a large schema is slow.
#[derive(Default)]
pub(super) struct ComponentCache(Mutex<ComponentMap>);

type ComponentMap = HashMap<(SchemaKind, Arc<str>), Arc<ComponentSchema>>;

impl Hooks {
    /// Returns the schema of one of the provider's components, or `None` if it is unknown.
    pub(super) fn component_schema(&self, kind: SchemaKind, name: &Arc<str>) -> Option<Arc<ComponentSchema>> {
        let key = (kind, Arc::clone(name));
        let mut components = self.components.0.lock();
        if let Some(component) = components.get(&key) {
            return Some(Arc::clone(component));
        }

        let catalog = self.schema.get()?;
        let Ok(Some(schema)) = catalog.get(kind, name) else { return None };

        let component = Arc::new(ComponentSchema { ty: schema.implied_type(), schema: schema.clone() });
        components.insert(key, Arc::clone(&component));
        Some(component)
    }
}

impl Hooks {
    /// Describes the subject of a request. `values` are its states, most informative first.
    pub(super) fn describe_subject(
        &self,
        call: &Call,
        type_name: &Arc<str>,
        scope: SecretScope,
        values: &[&Value],
        identity: Option<&DynamicValue>,
    ) -> RequestSubject {
        let SecretScope { component, known, .. } = &scope;
        let id = values.iter().find_map(|value| redaction::id(&component.schema.block, value, known));
        let urn = self.pulumi_urn(call).filter(|urn| !urn.is_empty());

        let mut resource = Resource {
            type_name: Arc::clone(type_name),
            name: None,
            address: None,
            address_source: AddressSource::None,
            module_path: None,
            deposed_key: None,
            urn: urn.map(Into::into),
            id,
            identity: self.redact_identity(type_name, identity, known),
            provider: Arc::clone(&self.provider.address),
        };

        // Pulumi's URN names the resource. Terraform sends providers no address, so look the ID up in the state.
        if let Some((token, name)) = urn.and_then(parse_urn) {
            resource.name = Some(name.into());
            resource.address = Some(format!("{token} {name}").into());
            resource.address_source = AddressSource::Urn;
        } else if let Some(address) = resource.id.as_deref().and_then(|id| self.infer_address(type_name, id)) {
            resource.name = Some(address.name);
            resource.address = Some(address.address);
            resource.module_path = address.module;
            resource.address_source = AddressSource::State;
        }

        let label = match &resource.address {
            Some(address) => Label::from_address(address),
            None => Label::for_instance(type_name, resource.id.as_deref(), values, known),
        };
        let number = crate::report::next_request_number();
        RequestSubject {
            resource,
            label,
            number,
            scope,
            repeated: false,
            is_provisional: false,
            unset: UnsetArguments::default(),
        }
    }

    /// Records the unknown values of `planned` that `config` leaves to the server.
    pub(super) fn record_unset_arguments(&self, subject: &mut RequestSubject, planned: &Value, config: &Value) {
        let has_default_tags = self.has_default_tags.load(Ordering::Relaxed);
        let block = subject.block();
        subject.unset = UnsetArguments::from_config(planned, config, has_default_tags, |path| is_argument(block, path));
    }

    fn infer_address(&self, type_name: &str, id: &str) -> Option<ResourceAddress> {
        let addresses = self.addresses.get_or_init(|| AddressIndex::read(self.state_file()));
        addresses.find(type_name, id).cloned()
    }

    /// Redacts a state for `view`.
    pub(super) fn redact_state(&self, subject: &RequestSubject, value: &Value, view: &View<'_>) -> State {
        redaction::project(subject.block(), value, view, subject.known_secrets())
    }

    /// Decodes and redacts a resource identity.
    fn redact_identity(&self, type_name: &str, identity: Option<&DynamicValue>, known: &KnownSecrets) -> Option<Json> {
        let ty = self.schema.get()?.identities().get(type_name)?.implied_type();
        let value = identity?.decode(&ty).ok()?;
        redaction::identity(&value, known)
    }

    /// Redacts a proposed, planned or resulting state. A missing or undecodable state becomes null.
    pub(super) fn redact_new_state(&self, subject: &RequestSubject, value: Option<&Value>, view: &View<'_>) -> State {
        let known = subject.known_secrets().for_new_state();
        value.map(|value| redaction::project(subject.block(), value, view, &known)).unwrap_or_default()
    }
}

impl Hooks {
    /// Records the Pulumi stack from the call's URN, which has the form `urn:pulumi:STACK::…`.
    pub(super) fn record_stack(&self, call: &Call) {
        if let Some(urn) = self.pulumi_urn(call)
            && let Some(rest) = urn.strip_prefix("urn:pulumi:")
            && let Some((stack, _)) = rest.split_once("::")
        {
            let _ = self.stack.set(stack.into());
        }
    }
}
