//! Client-side conversions: `Provider` requests to protocol 6 messages, and responses back.
//!
//! Requests are encoded using the provider's schema. Response values are decoded lazily.

mod action;
mod component;
mod diagnostics;
mod function;
mod list;
mod provider;
mod resource;
mod schema;
mod state_store;

pub(crate) use action::{invoke_action, invoke_action_event, plan_action, validate_action_config};
pub(crate) use component::{
    close_ephemeral_resource, open_ephemeral_resource, read_data_source, renew_ephemeral_resource,
    validate_data_resource_config, validate_ephemeral_resource_config,
};
pub(crate) use diagnostics::from_wire as diagnostics;
pub(crate) use function::call_function;
pub(crate) use list::{decode_list_event, list_resource, validate_list_resource_config};
pub(crate) use provider::{configure_provider, validate_provider_config};
pub(crate) use resource::{
    apply_resource_change, generate_resource_config, import_resource_state, move_resource_state, plan_resource_change,
    read_resource, upgrade_resource_identity, upgrade_resource_state, validate_resource_config,
};
pub(crate) use schema::{decode_provider_schema, decode_type_schema};
pub(crate) use state_store::{
    configure_state_store, decode_state_chunk, delete_state, encode_state_chunks, get_states, lock_state,
    read_state_bytes, unlock_state, validate_state_store_config,
};

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::cty::Type;
use denobridge_core::provider::{ClientCapabilities, Deferred, RawState, ServerCapabilities};
use denobridge_core::{CallError, DynamicValue};

use super::ComponentTypes;
use crate::proto::tfplugin6 as pb;

/// The types of the values in a component's requests.
pub(crate) struct RequestTypes {
    /// The component's types.
    pub component: Arc<ComponentTypes>,
    /// The type of the `provider_meta` block, if any.
    pub meta: Option<Type>,
}

impl RequestTypes {
    /// Encodes a configuration or state of the component. `label` names the value in errors.
    fn encode_value(&self, value: &DynamicValue, label: &str) -> Result<Option<pb::DynamicValue>, CallError> {
        encode(value, &self.component.ty, label)
    }

    /// Encodes a resource identity. Returns `None` if there is no identity or the resource has no identity schema.
    fn encode_identity(&self, identity: Option<&DynamicValue>) -> Result<Option<pb::ResourceIdentityData>, CallError> {
        let (Some(identity), Some(ty)) = (identity, &self.component.identity) else { return Ok(None) };

        let identity_data = encode(identity, ty, "resource identity")?;
        Ok(Some(pb::ResourceIdentityData { identity_data }))
    }

    /// Encodes the `provider_meta` block. Like Terraform, omits the block if the provider has no schema for it.
    fn encode_meta(&self, meta: &DynamicValue) -> Result<Option<pb::DynamicValue>, CallError> {
        let Some(ty) = &self.meta else { return Ok(None) };
        encode(meta, ty, "provider_meta block")
    }
}

/// Encodes `value` as MessagePack of type `ty`. If the value does not match the type, returns an error that refers to
/// the value as `label`.
fn encode(value: &DynamicValue, ty: &Type, label: &str) -> Result<Option<pb::DynamicValue>, CallError> {
    let msgpack = value.to_msgpack(ty).map_err(|error| CallError::Internal {
        message: format!("the {label} does not match the provider schema: {error}"),
    })?;
    Ok(Some(pb::DynamicValue { msgpack, json: Bytes::new() }))
}

fn encode_capabilities(capabilities: ClientCapabilities) -> Option<pb::ClientCapabilities> {
    Some(pb::ClientCapabilities {
        deferral_allowed: capabilities.deferral_allowed,
        write_only_attributes_allowed: capabilities.write_only_attributes_allowed,
        store_planned_private: capabilities.store_planned_private,
        computed_blocks_allowed: capabilities.computed_blocks_allowed,
    })
}

fn decode_capabilities(capabilities: Option<pb::ServerCapabilities>) -> ServerCapabilities {
    let capabilities = capabilities.unwrap_or_default();
    ServerCapabilities {
        plan_destroy: capabilities.plan_destroy,
        get_provider_schema_optional: capabilities.get_provider_schema_optional,
        move_resource_state: capabilities.move_resource_state,
        generate_resource_config: capabilities.generate_resource_config,
    }
}

fn decode_deferred(deferred: Option<pb::Deferred>) -> Option<Deferred> {
    use pb::deferred::Reason;

    // Reasons from newer protocol versions map to unknown.
    Some(match deferred?.reason() {
        Reason::Unknown => Deferred::Unknown,
        Reason::ResourceConfigUnknown => Deferred::ResourceConfigUnknown,
        Reason::ProviderConfigUnknown => Deferred::ProviderConfigUnknown,
        Reason::AbsentPrereq => Deferred::AbsentPrerequisite,
    })
}

fn encode_raw_state(state: RawState) -> Option<pb::RawState> {
    Some(pb::RawState { json: state.json, flatmap: state.flatmap })
}
