//! Requests and responses of the `Provider` trait, mirroring Terraform protocol 6.11.
//!
//! Fields have the protocol's meanings and names, with abbreviations expanded. `type_name` is always the Terraform type
//! name, such as `denobridge_resource`.

mod action;
mod data_source;
mod ephemeral_resource;
mod function;
mod list_resource;
mod provider;
mod resource;
mod state_store;

use std::collections::BTreeMap;

use bytes::Bytes;

pub use action::*;
pub use data_source::*;
pub use ephemeral_resource::*;
pub use function::*;
pub use list_resource::*;
pub use provider::*;
pub use resource::*;
pub use state_store::*;

/// The protocol features that the client supports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClientCapabilities {
    /// The provider may defer operations ([`Deferred`]).
    pub deferral_allowed: bool,
    /// Whether the client supports write-only attributes.
    pub write_only_attributes_allowed: bool,
    /// Whether the client stores a plan's private data and sends it back when planning again during apply.
    pub store_planned_private: bool,
    /// Whether the client supports computed blocks.
    pub computed_blocks_allowed: bool,
}

/// The protocol features that the provider supports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServerCapabilities {
    /// The provider expects plan requests for deletes.
    pub plan_destroy: bool,
    /// The provider works without a prior `GetProviderSchema` call.
    pub get_provider_schema_optional: bool,
    /// The provider can move state between resource types.
    pub move_resource_state: bool,
    /// The provider can generate configuration for existing objects.
    pub generate_resource_config: bool,
}

/// The reason for a deferral.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deferred {
    /// No reason given.
    Unknown,
    /// The resource's configuration has unknown values.
    ResourceConfigUnknown,
    /// The provider's configuration has unknown values.
    ProviderConfigUnknown,
    /// A prerequisite does not exist yet.
    AbsentPrerequisite,
}

/// Stored state that may need an upgrade.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RawState {
    /// The JSON-encoded state. Empty if the state is in `flatmap`.
    pub json: Bytes,
    /// The legacy format from before Terraform 0.12.
    pub flatmap: BTreeMap<String, String>,
}
