//! Replacements. `docs/pulumi/replacements.md` describes the behavior and its limits.
//!
//! - [`order`] decides whether the old object is deleted first, with the evidence from [`conflict`].
//! - [`cascade`] follows a replacement and its dependents from the engine's decision to the deletion.
//! - [`exposure`] identifies the dependents that may have been lost.
//! - [`guard`] keeps a deletion from undoing the object that replaces the deleted one.
//! - [`keys`] recognises a resource across requests and processes.

mod beginning;
mod cascade;
mod conflict;
mod creation;
mod decision;
mod deletion;
mod dependents;
mod exposure;
mod guard;
mod keys;
mod order;
mod probe;
mod protected_links;
mod protection;
mod unpreviewed;

pub(crate) use self::beginning::{begin_replacement, begin_targeted_replacement};
pub(crate) use self::cascade::CascadeTracker;
pub(crate) use self::creation::{announce_creation, apply_creation};
pub(crate) use self::decision::{decide, diff_against_state, record_decision};
pub(crate) use self::deletion::{delete_in_deployment, state_to_delete};
pub(crate) use self::dependents::{record_update, warn_if_preview_might_replace};
pub(crate) use self::exposure::Exposure;
pub(crate) use self::probe::{diff_probe, probed_properties};
pub(crate) use self::unpreviewed::{defers_replacement, record_kept};
