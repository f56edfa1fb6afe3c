//! Builds a preview from the output of `pulumi preview --json`.

use std::collections::HashMap;

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_preview::{Digest, default_provider_package};

use super::Preview;

impl Preview {
    pub(crate) fn from_digest(digest: Digest) -> Result<Self, String> {
        if digest.has_errors() || (digest.change_summary.is_empty() && !digest.steps.is_empty()) {
            return Err("the preview is incomplete, because it failed".to_owned());
        }

        // Pulumi lists the drift that a refresh finds as update and delete steps, but leaves those steps out of the
        // summary. Reject such a preview, since the drift would be mistaken for planned changes.
        if ["create", "update", "replace", "delete"].iter().any(|op| digest.step_count(op) != digest.summary_count(op))
        {
            return Err(Hinted::new("the steps of the preview do not match its summary")
                .or_hint("preview without `--refresh`, or use `denobridge run -- pulumi preview --refresh`")
                .to_string());
        }

        let mut outputs = HashMap::new();
        let mut providers = HashMap::new();
        for step in &digest.steps {
            if step.state().is_none() {
                return Err(format!("the step for {} has no state", step.urn));
            }

            // An unchanged resource keeps its stored outputs.
            if step.op == "same"
                && let Some(old) = &step.old_state
            {
                outputs.insert(step.urn.clone(), old.outputs.clone().unwrap_or_default());
            }

            // Default providers have no step in this format, so take their inputs from the stack configuration.
            if let Some(urn) = step.provider_urn()
                && let Some(package) = default_provider_package(urn)
            {
                providers.entry(urn.to_owned()).or_insert_with(|| digest.package_config(package));
            }
        }

        Self::new(digest.steps, outputs, providers)
    }
}
