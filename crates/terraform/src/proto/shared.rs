//! The protocol 5 messages that share a Rust type with protocol 6.
//!
//! The build script generates each pair once, and the protocol tests verify that their fields match.

/// Pairs of equivalent `tfplugin5` and `tfplugin6` messages, including their nested messages. [`V6_ONLY_FIELDS`] lists
/// the fields that protocol 5 lacks.
pub(crate) const SHARED_MESSAGES: &[(&str, &str)] = &[
    ("ApplyResourceChange", "ApplyResourceChange"),
    ("AttributePath", "AttributePath"),
    ("CallFunction", "CallFunction"),
    ("ClientCapabilities", "ClientCapabilities"),
    ("CloseEphemeralResource", "CloseEphemeralResource"),
    ("Configure", "ConfigureProvider"),
    ("Deferred", "Deferred"),
    ("Diagnostic", "Diagnostic"),
    ("DynamicValue", "DynamicValue"),
    ("Function", "Function"),
    ("FunctionError", "FunctionError"),
    ("GenerateResourceConfig", "GenerateResourceConfig"),
    ("GetFunctions", "GetFunctions"),
    ("GetMetadata.ActionMetadata", "GetMetadata.ActionMetadata"),
    ("GetMetadata.DataSourceMetadata", "GetMetadata.DataSourceMetadata"),
    ("GetMetadata.EphemeralResourceMetadata", "GetMetadata.EphemeralResourceMetadata"),
    ("GetMetadata.FunctionMetadata", "GetMetadata.FunctionMetadata"),
    ("GetMetadata.ListResourceMetadata", "GetMetadata.ListResourceMetadata"),
    ("GetMetadata.Request", "GetMetadata.Request"),
    ("GetMetadata.ResourceMetadata", "GetMetadata.ResourceMetadata"),
    ("GetProviderSchema.Request", "GetProviderSchema.Request"),
    ("GetResourceIdentitySchemas", "GetResourceIdentitySchemas"),
    ("ImportResourceState", "ImportResourceState"),
    ("InvokeAction", "InvokeAction"),
    ("ListResource", "ListResource"),
    ("MoveResourceState", "MoveResourceState"),
    ("OpenEphemeralResource", "OpenEphemeralResource"),
    ("PlanAction", "PlanAction"),
    ("PlanResourceChange", "PlanResourceChange"),
    ("PrepareProviderConfig.Request", "ValidateProviderConfig.Request"),
    ("RawState", "RawState"),
    ("ReadDataSource", "ReadDataSource"),
    ("ReadResource", "ReadResource"),
    ("RenewEphemeralResource", "RenewEphemeralResource"),
    ("ResourceIdentityData", "ResourceIdentityData"),
    ("ResourceIdentitySchema", "ResourceIdentitySchema"),
    ("ServerCapabilities", "ServerCapabilities"),
    ("Stop", "StopProvider"),
    ("StringKind", "StringKind"),
    ("UpgradeResourceIdentity", "UpgradeResourceIdentity"),
    ("UpgradeResourceState", "UpgradeResourceState"),
    ("ValidateActionConfig", "ValidateActionConfig"),
    ("ValidateDataSourceConfig", "ValidateDataResourceConfig"),
    ("ValidateEphemeralResourceConfig", "ValidateEphemeralResourceConfig"),
    ("ValidateListResourceConfig", "ValidateListResourceConfig"),
    ("ValidateResourceTypeConfig", "ValidateResourceConfig"),
];

/// Fields of shared messages that protocol 5 lacks. All are in requests, so protocol 5 hosts never receive unknown
/// fields.
// This constant is only used by the protocol tests.
#[allow(dead_code)]
pub(crate) const V6_ONLY_FIELDS: &[&str] = &[
    "ClientCapabilities.computed_blocks_allowed",
    "ClientCapabilities.store_planned_private",
    "PlanResourceChange.Request.planned_private",
];
