//! Manages objects with a script, for generic and typed components alike.

pub(crate) mod apply;
pub(crate) mod defaults;
pub(crate) mod extra_fields;
pub(crate) mod origin;
pub(crate) mod outside_changes;
pub(crate) mod partial_create;
pub(crate) mod plan;
pub(crate) mod read;
pub(crate) mod takeover;
pub(crate) mod unknown_settings;
pub(crate) mod write_only;

pub(crate) use defaults::{APPLIED_KEY as APPLIED_DEFAULTS_KEY, planned_defaults};
pub(crate) use extra_fields::ExtraFields;
pub(crate) use plan::{PlanResponse, plan_with_script};
pub(crate) use write_only::{DETECT_WRITE_ONLY_CHANGES, copy_hashes};
