//! The RPC handlers. Each maps one Pulumi request to the `Provider` calls that Terraform core would make.

mod action;
pub(crate) mod check;
pub(crate) mod configure;
mod create;
mod deferred_failures;
mod delete;
mod dependents;
mod diff;
pub(crate) mod drift;
mod ignored;
pub(crate) mod invoke;
mod probe;
mod protected_links;
mod protection;
pub(crate) mod read;
pub(crate) mod removed_settings;
pub(crate) mod removed_types;
pub(crate) mod replacing_settings;
mod update;
