//! Terraform Core's planning logic, for the Pulumi protocol server, `denobridge try` and the test host.
//!
//! All functions are pure and never panic, even on the nonconforming values that a buggy provider can return.
//!
//! - [`conform_config`] converts user input to a configuration.
//! - [`unset_computed_blocks`] and [`proposed_new_state()`] prepare a plan request.
//! - [`computed_unknown`] approximates a plan without the provider.
//! - [`decide_action`] determines the planned action.
//! - [`rules`] validates responses.
//! - [`mark_sensitive`] marks the values to hide.

mod action;
mod compare;
mod computed;
mod config;
mod conformance;
mod empty;
mod proposed_new_state;
pub mod rules;
mod sensitive;
mod set_index;
#[cfg(test)]
mod tests;
mod write_only;

pub use action::{Action, Decision, decide_action};
pub use compare::{keyed_elements, with_elements};
pub use compare::{same_value, unknown_paths, unknowns_as_null};
pub use computed::computed_unknown;
pub use config::{ConfigProblem, conform_config};
pub use empty::{empty_block, unset_computed_blocks};
pub use proposed_new_state::proposed_new_state;
pub use sensitive::{is_sensitive, mark_sensitive};
pub use write_only::{write_only_nulled, write_only_paths};
