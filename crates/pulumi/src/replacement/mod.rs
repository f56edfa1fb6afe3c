//! Replacements. `docs/pulumi/replacements.md` describes the behavior and its limits.
//!
//! - [`order`] decides whether the old object is deleted first, with the evidence from [`conflict`].
//! - [`cascade`] follows a replacement and its dependents from the engine's decision to the deletion.
//! - [`exposure`] identifies the dependents that may have been lost.
//! - [`guard`] keeps a deletion from undoing the object that replaces the deleted one.
//! - [`keys`] recognises a resource across requests and processes.

pub(crate) mod cascade;
pub(crate) mod conflict;
pub(crate) mod exposure;
pub(crate) mod guard;
pub(crate) mod keys;
pub(crate) mod order;
