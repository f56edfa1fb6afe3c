//! Handles requests while the provider is unconfigured because its configuration has unknown values.
//!
//! In a preview, a setting such as a token can come from a resource that does not exist yet. The Pulumi engine then
//! skips the provider, but requests can still arrive from other engines or in a process that several providers share.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use denobridge_core::cty::Value;
use denobridge_core::planning::{Action, computed_unknown, decide_action, proposed_new_state, write_only_nulled};

use super::EngineRequest;
use super::plan::ResourcePlan;
use super::prior_state::PriorState;
use crate::errors::RequestError;

impl EngineRequest {
    /// Whether unknown configuration values prevent provider calls.
    pub(crate) fn is_unconfigured(&self) -> bool {
        self.package.settings_unknown.load(Ordering::Relaxed)
    }

    /// Fails if unknown configuration values prevent provider calls.
    pub(super) fn require_configured(&self) -> Result<(), RequestError> {
        if self.is_unconfigured() {
            let reason = "the provider configuration contains unknown values";
            return Err(self.provider_error(&[reason.to_owned()]));
        }
        Ok(())
    }

    /// Plans without the provider: inputs keep their values, and computed attributes are unknown.
    pub(super) fn plan_unconfigured(&self, prior: PriorState, config: Value) -> Result<ResourcePlan, RequestError> {
        if !self.is_preview() {
            self.require_configured()?;
        }
        let block = &self.schema()?.block;
        let proposed = proposed_new_state(block, &Value::null(config.ty()), &config);
        let planned = write_only_nulled(block, &computed_unknown(block, &proposed));
        let action = match decide_action(block, &prior.value, &planned, &[]).action {
            // A computed value may be computed again.
            Action::Replace => Action::Update,
            action => action,
        };
        let planned = self.copy_secret_marks(&planned, &config, &prior.value);
        Ok(ResourcePlan {
            prior,
            config,
            planned,
            action,
            requires_replace: Vec::new(),
            timeouts: None,
            private: Bytes::new(),
            identity: None,
            legacy: true,
        })
    }
}
