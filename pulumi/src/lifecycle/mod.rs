//! The resource lifecycle: maps each Pulumi RPC to the `Provider` calls that Terraform core would make.

mod action;
mod apply;
mod autoname;
mod changes;
mod check;
mod configure;
pub mod conversion;
mod create;
mod default_inputs;
mod delete;
mod derived_inputs;
mod detailed_diff;
mod diff;
mod former_type;
mod identity;
mod ignore_changes;
mod import_inputs;
mod invoke;
mod legacy_names;
mod plan;
mod prior_state;
mod provider_call;
mod python_names;
mod read;
mod recovery;
pub(crate) mod replacement;
mod request;
mod secret_copies;
mod stored_assets;
mod stored_secrets;
mod timeouts;
mod unconfigured;
mod unknown_properties;
mod unknowns;
mod update;

pub(crate) use autoname::AutonamingOptions;
pub(crate) use configure::{diff_config, track_changed_settings};
pub(crate) use diff::ResourceEdit;
pub(crate) use invoke::InvokeOutcome;
pub(crate) use request::{EngineRequest, OperationContext, Subject, Timeouts};
pub(crate) use secret_copies::SecretInputs;

use denobridge_core::provider::ClientCapabilities;

/// The client capabilities sent with every request.
pub(crate) const CAPABILITIES: ClientCapabilities = ClientCapabilities {
    deferral_allowed: false,
    write_only_attributes_allowed: true,
    store_planned_private: false,
    computed_blocks_allowed: true,
};
