//! The RPC handlers. Each maps one Pulumi request to the `Provider` calls that Terraform core would make.
//!
//! A handler is a function of an [`EngineRequest`](crate::request::EngineRequest). It leaves the rules for dependents
//! and `protect` to [`crate::replacement`].

mod action;
mod check;
mod configure;
mod create;
mod deferred_failures;
mod delete;
mod diff;
mod drift;
mod ignored;
mod invoke;
mod read;
mod removed_settings;
mod removed_types;
mod replacing_settings;
mod settings;
mod update;
mod valid_inputs;

pub(crate) use self::check::{check, warn_about_name_conflicts};
pub(crate) use self::configure::{check_config, configure, diff_config, provider_config, track_changed_settings};
pub(crate) use self::create::create;
pub(crate) use self::delete::delete;
pub(crate) use self::diff::diff;
pub(crate) use self::invoke::{InvokeOutcome, has_result, invoke, list_events, list_import_ids};
pub(crate) use self::read::read;
pub(crate) use self::removed_types::record_resource_types;
pub(crate) use self::replacing_settings::{mark_replacements, provider_record};
pub use self::settings::RESOURCE_TYPES;
pub(crate) use self::update::update;
