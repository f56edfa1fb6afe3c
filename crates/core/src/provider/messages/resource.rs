//! Messages about managed resources.

use std::sync::Arc;

use bytes::Bytes;

use super::{ClientCapabilities, Deferred, RawState};
use crate::cty::Path;
use crate::diagnostics::Diagnostics;
use crate::dynamic_value::DynamicValue;

/// An object returned by an import.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ImportedResource {
    /// The object's resource type.
    pub type_name: Arc<str>,
    /// The object's state, with enough data for a subsequent read.
    pub state: DynamicValue,
    /// The provider's private data.
    pub private: Bytes,
    /// The object's identity, if the resource type has an identity schema.
    pub identity: Option<DynamicValue>,
}

/// Request of `UpgradeResourceIdentity`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UpgradeResourceIdentityRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// Version of the stored identity.
    pub version: i64,
    /// The stored identity.
    pub raw_identity: RawState,
}

/// Response of `UpgradeResourceIdentity`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UpgradeResourceIdentityResponse {
    /// The upgraded identity.
    pub upgraded_identity: DynamicValue,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ValidateResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateResourceConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The configuration.
    pub config: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
}

/// Response of `ValidateResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ValidateResourceConfigResponse {
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `UpgradeResourceState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UpgradeResourceStateRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// Version of the stored state.
    pub version: i64,
    /// The stored state.
    pub raw_state: RawState,
}

/// Response of `UpgradeResourceState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct UpgradeResourceStateResponse {
    /// The upgraded state.
    pub upgraded_state: DynamicValue,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `ReadResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadResourceRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The prior state.
    pub current_state: DynamicValue,
    /// The provider's private data; opaque to everyone else.
    pub private: Bytes,
    /// The module's `provider_meta` block.
    pub provider_meta: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
    /// The prior identity.
    pub current_identity: Option<DynamicValue>,
}

/// Response of `ReadResource`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReadResourceResponse {
    /// The refreshed state, or null if the object no longer exists.
    pub new_state: DynamicValue,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The private data to store. An empty value clears the stored data.
    pub private: Bytes,
    /// The reason for deferring, if any. The client must allow deferral.
    pub deferred: Option<Deferred>,
    /// The refreshed identity.
    pub new_identity: Option<DynamicValue>,
}

/// Request of `PlanResourceChange`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanResourceChangeRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The prior state, or null for a create.
    pub prior_state: DynamicValue,
    /// The configuration merged into the prior state, or null for a delete.
    pub proposed_new_state: DynamicValue,
    /// The configuration.
    pub config: DynamicValue,
    /// Private data of the prior state.
    pub prior_private: Bytes,
    /// The module's `provider_meta` block.
    pub provider_meta: DynamicValue,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
    /// The prior identity.
    pub prior_identity: Option<DynamicValue>,
    /// The original plan's private data, if the client stores it for the apply-time plan.
    pub planned_private: Bytes,
}

/// Response of `PlanResourceChange`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanResourceChangeResponse {
    /// The planned state, which may contain unknown values.
    pub planned_state: DynamicValue,
    /// The attribute paths that force replacement.
    pub requires_replace: Vec<Path>,
    /// Private data for apply.
    pub planned_private: Bytes,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// Relaxes the consistency rules. Only the legacy SDK sets this.
    pub legacy_type_system: bool,
    /// The reason for deferring, if any. The client must allow deferral.
    pub deferred: Option<Deferred>,
    /// The planned identity, which may contain unknown values.
    pub planned_identity: Option<DynamicValue>,
}

/// Request of `ApplyResourceChange`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ApplyResourceChangeRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The prior state, or null for a create.
    pub prior_state: DynamicValue,
    /// The planned state, or null for a delete.
    pub planned_state: DynamicValue,
    /// The configuration.
    pub config: DynamicValue,
    /// Private data of the plan.
    pub planned_private: Bytes,
    /// The module's `provider_meta` block.
    pub provider_meta: DynamicValue,
    /// The identity that was planned.
    pub planned_identity: Option<DynamicValue>,
}

/// Response of `ApplyResourceChange`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ApplyResourceChangeResponse {
    /// The new state, which may be partial if there are errors.
    pub new_state: DynamicValue,
    /// The private data to store. An empty value clears the stored data.
    pub private: Bytes,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// Relaxes the consistency rules. Only the legacy SDK sets this.
    pub legacy_type_system: bool,
    /// The new identity.
    pub new_identity: Option<DynamicValue>,
}

/// Request of `ImportResourceState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ImportResourceStateRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The import ID. Empty when importing by identity.
    pub id: String,
    /// The protocol features that the client supports.
    pub client_capabilities: ClientCapabilities,
    /// The identity to import.
    pub identity: Option<DynamicValue>,
}

/// Response of `ImportResourceState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ImportResourceStateResponse {
    /// The imported objects.
    pub imported_resources: Vec<ImportedResource>,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The reason for deferring, if any. The client must allow deferral.
    pub deferred: Option<Deferred>,
}

/// Request of `GenerateResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GenerateResourceConfigRequest {
    /// The component's type name.
    pub type_name: Arc<str>,
    /// The state to write configuration for.
    pub state: DynamicValue,
}

/// Response of `GenerateResourceConfig`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GenerateResourceConfigResponse {
    /// The configuration.
    pub config: DynamicValue,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
}

/// Request of `MoveResourceState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MoveResourceStateRequest {
    /// The source provider address.
    pub source_provider_address: String,
    /// The source resource type.
    pub source_type_name: String,
    /// Version of the stored state.
    pub source_schema_version: i64,
    /// The stored state.
    pub source_state: RawState,
    /// The target resource type.
    pub target_type_name: Arc<str>,
    /// Private data of the source.
    pub source_private: Bytes,
    /// The stored identity.
    pub source_identity: RawState,
    /// Version of the stored identity.
    pub source_identity_schema_version: i64,
}

/// Response of `MoveResourceState`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MoveResourceStateResponse {
    /// The state in the new type.
    pub target_state: DynamicValue,
    /// Errors and warnings.
    pub diagnostics: Diagnostics,
    /// The private data to store for the target resource.
    pub target_private: Bytes,
    /// The identity in the new type.
    pub target_identity: Option<DynamicValue>,
}
