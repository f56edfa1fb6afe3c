//! Replacements. `docs/concepts/replacements.md` describes the behavior and its limits.
//!
//! - [`order`] decides whether the old object is deleted first, with the evidence from [`conflict`].
//! - [`dependents`] keeps a delete-first replacement from spreading to dependents whose inputs may not change.
//! - [`guard`] keeps a deletion from undoing another resource's object.

mod conflict;
mod dependents;
mod guard;
mod order;

use super::EngineRequest;

/// The type prefixes of providers whose resources have no remote object.
const STATE_ONLY_PREFIXES: [&str; 4] = ["null_", "random_", "time_", "tls_"];

impl EngineRequest {
    /// Whether the resource exists only in the state, so that it cannot conflict with another or be lost.
    pub(super) fn is_state_only(&self) -> bool {
        self.is_bridged() && STATE_ONLY_PREFIXES.iter().any(|prefix| self.type_name.starts_with(prefix))
    }

    /// Identifies the deployment by the engine's address, the stack and the project. `None` if there is no engine.
    fn deployment_key(&self) -> Option<String> {
        let engine = self.engine_log().address()?;
        Some(self.subject.urn.split("::").take(2).fold(engine, |key, part| key + " " + part))
    }
}
