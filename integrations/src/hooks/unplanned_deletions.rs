//! Warns when a Pulumi deletion bypasses a policy that only checks plans.
//!
//! Pulumi does not call the provider to preview a deletion. Only `denobridge run` can send plan events for one.

use denobridge_core::call::PulumiMethod;
use denobridge_core::hinted::HintLine;
use denobridge_core::{Call, Diagnostic, Diagnostics};

use super::plan::pulumi_method;
use super::{Hooks, RequestSubject};
use crate::ci_commands::escape_diagnostics;

impl Hooks {
    /// Records that Pulumi's program still declares the resource of a plan request.
    pub(super) fn record_planned_urn(&self, call: &Call) {
        if let Some(urn) = self.pulumi_urn(call)
            && matches!(pulumi_method(call), Some(PulumiMethod::Diff | PulumiMethod::Create))
        {
            self.planned_urns.lock().insert(urn.to_owned());
        }
    }

    /// Returns a warning for each hard integration that misses this deletion. A run warns once about an integration.
    pub(super) async fn unplanned_deletion_warnings(&self, call: &Call, subject: &RequestSubject) -> Diagnostics {
        let mut warnings = Diagnostics::new();
        let Some(urn) = self.pulumi_urn(call) else { return warnings };
        if self.planned_urns.lock().contains(urn) {
            return warnings;
        }

        let label = &subject.label;
        let hint = HintLine(
            "use `denobridge run`, or subscribe to `pre-apply`. If the policy ignores deletions, list the other actions \
             in its filter",
        );

        for name in self.engine.plan_only_deletion_checks(&self.provider.address, &subject.resource.type_name).await {
            if self.engine.run_dir().claim_warning(&format!("deletion-{name}")) {
                let summary = format!("[{name}] {label}: deletions are not checked, because Pulumi does not plan them");
                warnings.push(Diagnostic::warning(summary, hint.to_string()));
            }
        }
        escape_diagnostics(warnings)
    }
}
