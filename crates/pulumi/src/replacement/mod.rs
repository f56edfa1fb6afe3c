//! Replacements, their dependents and `protect`. `docs/pulumi/replacements.md` describes the behavior and its limits.
//!
//! The handlers pass in the instance's [`Replacements`], and call these entry points:
//!
//! | RPC | Entry points |
//! |---|---|
//! | DiffConfig | [`CascadeTracker::keep_provider`] |
//! | Check | [`CascadeTracker::end_probes`], then [`begin_replacement`] or [`begin_targeted_replacement`] |
//! | Diff of a probe | [`probed_properties`], [`diff_probe`] |
//! | Diff of a refresh | [`diff_against_state`] |
//! | Diff of an edit | [`decide`], then [`defers_replacement`] or [`record_kept`] |
//! | End of that Diff | [`record_decision`], [`warn_if_preview_might_replace`] |
//! | Create | [`announce_creation`], [`apply_creation`] |
//! | Update | [`record_update`] |
//! | Delete | [`delete_in_deployment`], or [`state_to_delete`] for a client other than the engine |
//! | Cancel | [`CascadeTracker::announce_for_other_plugin`], [`Replacements::close`] |
//!
//! The entry points build on these modules:
//!
//! - [`order`] decides whether the old object is deleted first, with the evidence from [`conflict`].
//! - [`cascade`] follows a replacement and its dependents from the engine's decision to the deletion.
//! - [`exposure`] identifies the dependents that may have been lost, and [`dependents`] checks them.
//! - [`protection`] and [`protected_links`] stop a deletion that endangers a resource with `protect`.
//! - [`unpreviewed`] keeps an update within the steps that its preview showed.
//! - [`guard`] keeps a deletion from undoing the object that replaces the deleted one.
//! - [`keys`] recognises a resource across requests and processes.
//! - [`tracking`] holds the state between requests.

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
mod tracking;
mod unpreviewed;

pub(crate) use self::beginning::{begin_replacement, begin_targeted_replacement};
pub(crate) use self::cascade::CascadeTracker;
pub(crate) use self::creation::{announce_creation, apply_creation};
pub(crate) use self::decision::{decide, diff_against_state, record_decision};
pub(crate) use self::deletion::{delete_in_deployment, state_to_delete};
pub(crate) use self::dependents::{record_update, warn_if_preview_might_replace};
pub(crate) use self::exposure::Exposure;
pub(crate) use self::probe::{diff_probe, probed_properties};
pub(crate) use self::tracking::Replacements;
pub(crate) use self::unpreviewed::{defers_replacement, record_kept};
