//! Server-side conversions for managed resources.

use denobridge_core::provider::{
    ApplyResourceChangeRequest, ApplyResourceChangeResponse, GenerateResourceConfigRequest,
    GenerateResourceConfigResponse, ImportResourceStateRequest, ImportResourceStateResponse, ImportedResource,
    MoveResourceStateRequest, MoveResourceStateResponse, PlanResourceChangeRequest, PlanResourceChangeResponse,
    ReadResourceRequest, ReadResourceResponse, UpgradeResourceIdentityRequest, UpgradeResourceIdentityResponse,
    UpgradeResourceStateRequest, UpgradeResourceStateResponse, ValidateResourceConfigRequest,
};
use denobridge_core::{Diagnostic, Diagnostics};

use super::diagnostics::encode_path;
use super::value::{from_wire, identity_from_wire, identity_to_wire, to_wire};
use super::{ComponentTypes, decode_capabilities, decode_raw_state, diagnostics, encode_deferred};
use crate::proto::tfplugin6 as pb;

impl From<pb::validate_resource_config::Request> for ValidateResourceConfigRequest {
    fn from(request: pb::validate_resource_config::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            config: from_wire(request.config),
            client_capabilities: decode_capabilities(request.client_capabilities),
        }
    }
}

impl From<pb::upgrade_resource_state::Request> for UpgradeResourceStateRequest {
    fn from(request: pb::upgrade_resource_state::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            version: request.version,
            raw_state: decode_raw_state(request.raw_state),
        }
    }
}

/// Encodes the upgraded state.
pub(crate) fn upgrade_resource_state(
    mut response: UpgradeResourceStateResponse,
    component: &ComponentTypes,
) -> pb::upgrade_resource_state::Response {
    let state = to_wire(&response.upgraded_state, &component.ty, "upgraded state", &mut response.diagnostics);
    pb::upgrade_resource_state::Response { upgraded_state: state, diagnostics: diagnostics(response.diagnostics) }
}

impl From<pb::upgrade_resource_identity::Request> for UpgradeResourceIdentityRequest {
    fn from(request: pb::upgrade_resource_identity::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            version: request.version,
            raw_identity: decode_raw_state(request.raw_identity),
        }
    }
}

/// Encodes the upgraded identity.
pub(crate) fn upgrade_resource_identity(
    mut response: UpgradeResourceIdentityResponse,
    component: &ComponentTypes,
) -> pb::upgrade_resource_identity::Response {
    let identity = Some(&response.upgraded_identity);
    let upgraded_identity = identity_to_wire(identity, component.identity.as_ref(), &mut response.diagnostics);
    pb::upgrade_resource_identity::Response { upgraded_identity, diagnostics: diagnostics(response.diagnostics) }
}

impl From<pb::read_resource::Request> for ReadResourceRequest {
    fn from(request: pb::read_resource::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            current_state: from_wire(request.current_state),
            private: request.private,
            provider_meta: from_wire(request.provider_meta),
            client_capabilities: decode_capabilities(request.client_capabilities),
            current_identity: identity_from_wire(request.current_identity),
        }
    }
}

/// Encodes the refreshed state.
pub(crate) fn read_resource(
    mut response: ReadResourceResponse,
    component: &ComponentTypes,
) -> pb::read_resource::Response {
    let messages = &mut response.diagnostics;
    let new_state = to_wire(&response.new_state, &component.ty, "refreshed state", messages);
    let new_identity = identity_to_wire(response.new_identity.as_ref(), component.identity.as_ref(), messages);

    pb::read_resource::Response {
        new_state,
        diagnostics: diagnostics(response.diagnostics),
        private: response.private,
        deferred: encode_deferred(response.deferred),
        new_identity,
    }
}

impl From<pb::plan_resource_change::Request> for PlanResourceChangeRequest {
    fn from(request: pb::plan_resource_change::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            prior_state: from_wire(request.prior_state),
            proposed_new_state: from_wire(request.proposed_new_state),
            config: from_wire(request.config),
            prior_private: request.prior_private,
            provider_meta: from_wire(request.provider_meta),
            client_capabilities: decode_capabilities(request.client_capabilities),
            prior_identity: identity_from_wire(request.prior_identity),
            planned_private: request.planned_private,
        }
    }
}

/// Encodes the plan.
pub(crate) fn plan_resource_change(
    mut response: PlanResourceChangeResponse,
    component: &ComponentTypes,
) -> pb::plan_resource_change::Response {
    let messages = &mut response.diagnostics;
    let planned_state = to_wire(&response.planned_state, &component.ty, "planned state", messages);
    let planned_identity = identity_to_wire(response.planned_identity.as_ref(), component.identity.as_ref(), messages);

    pb::plan_resource_change::Response {
        planned_state,
        requires_replace: response.requires_replace.iter().map(encode_path).collect(),
        planned_private: response.planned_private,
        diagnostics: diagnostics(response.diagnostics),
        legacy_type_system: response.legacy_type_system,
        deferred: encode_deferred(response.deferred),
        planned_identity,
    }
}

impl From<pb::apply_resource_change::Request> for ApplyResourceChangeRequest {
    fn from(request: pb::apply_resource_change::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            prior_state: from_wire(request.prior_state),
            planned_state: from_wire(request.planned_state),
            config: from_wire(request.config),
            planned_private: request.planned_private,
            provider_meta: from_wire(request.provider_meta),
            planned_identity: identity_from_wire(request.planned_identity),
        }
    }
}

/// Encodes the result of an apply.
pub(crate) fn apply_resource_change(
    mut response: ApplyResourceChangeResponse,
    component: &ComponentTypes,
) -> pb::apply_resource_change::Response {
    let messages = &mut response.diagnostics;
    let new_state = to_wire(&response.new_state, &component.ty, "state after apply", messages);
    let new_identity = identity_to_wire(response.new_identity.as_ref(), component.identity.as_ref(), messages);

    pb::apply_resource_change::Response {
        new_state,
        private: response.private,
        diagnostics: diagnostics(response.diagnostics),
        legacy_type_system: response.legacy_type_system,
        new_identity,
    }
}

impl From<pb::import_resource_state::Request> for ImportResourceStateRequest {
    fn from(request: pb::import_resource_state::Request) -> Self {
        Self {
            type_name: request.type_name.into(),
            id: request.id,
            client_capabilities: decode_capabilities(request.client_capabilities),
            identity: identity_from_wire(request.identity),
        }
    }
}

/// Encodes imported objects. They can have other types than the requested one, so `component` looks up each type.
/// Objects of unknown types are omitted with an error.
pub(crate) fn import_resource_state(
    mut response: ImportResourceStateResponse,
    component: impl Fn(&str) -> Option<std::sync::Arc<ComponentTypes>>,
) -> pb::import_resource_state::Response {
    let mut imported_resources = Vec::with_capacity(response.imported_resources.len());
    for imported in response.imported_resources {
        match component(&imported.type_name) {
            Some(component) => {
                if let Some(resource) = encode_imported_resource(imported, &component, &mut response.diagnostics) {
                    imported_resources.push(resource);
                }
            }
            None => response.diagnostics.push(Diagnostic::error(
                "Provider imported an unknown resource type",
                format!(
                    "The import returned a resource of type {:?}, which is not defined in the provider schema. This \
                     is a bug in the provider.",
                    imported.type_name
                ),
            )),
        }
    }

    pb::import_resource_state::Response {
        imported_resources,
        diagnostics: diagnostics(response.diagnostics),
        deferred: encode_deferred(response.deferred),
    }
}

fn encode_imported_resource(
    imported: ImportedResource,
    component: &ComponentTypes,
    messages: &mut Diagnostics,
) -> Option<pb::import_resource_state::ImportedResource> {
    let state = to_wire(&imported.state, &component.ty, "imported state", messages)?;
    Some(pb::import_resource_state::ImportedResource {
        type_name: imported.type_name.to_string(),
        state: Some(state),
        private: imported.private,
        identity: identity_to_wire(imported.identity.as_ref(), component.identity.as_ref(), messages),
    })
}

impl From<pb::generate_resource_config::Request> for GenerateResourceConfigRequest {
    fn from(request: pb::generate_resource_config::Request) -> Self {
        Self { type_name: request.type_name.into(), state: from_wire(request.state) }
    }
}

/// Encodes the configuration that was generated for an existing object.
pub(crate) fn generate_resource_config(
    mut response: GenerateResourceConfigResponse,
    component: &ComponentTypes,
) -> pb::generate_resource_config::Response {
    let config = to_wire(&response.config, &component.ty, "generated configuration", &mut response.diagnostics);
    pb::generate_resource_config::Response { config, diagnostics: diagnostics(response.diagnostics) }
}

impl From<pb::move_resource_state::Request> for MoveResourceStateRequest {
    fn from(request: pb::move_resource_state::Request) -> Self {
        Self {
            source_provider_address: request.source_provider_address,
            source_type_name: request.source_type_name,
            source_schema_version: request.source_schema_version,
            source_state: decode_raw_state(request.source_state),
            target_type_name: request.target_type_name.into(),
            source_private: request.source_private,
            source_identity: decode_raw_state(request.source_identity),
            source_identity_schema_version: request.source_identity_schema_version,
        }
    }
}

/// Encodes the moved state, using the types of the target resource.
pub(crate) fn move_resource_state(
    mut response: MoveResourceStateResponse,
    component: &ComponentTypes,
) -> pb::move_resource_state::Response {
    let messages = &mut response.diagnostics;
    let target_state = to_wire(&response.target_state, &component.ty, "moved state", messages);
    let target_identity = identity_to_wire(response.target_identity.as_ref(), component.identity.as_ref(), messages);

    pb::move_resource_state::Response {
        target_state,
        diagnostics: diagnostics(response.diagnostics),
        target_private: response.target_private,
        target_identity,
    }
}
