//! Adjusts the update plan that the preview has saved.

use std::io;
use std::path::Path;

use denobridge_integrations::protocol::Action;
use denobridge_integrations::supervisor::PreviewStep;
use serde_json::{Value as Json, json};

/// Allows updates that restore what a replacement removes, such as the grants on a schema. The preview cannot foresee
/// them. Only participating providers make them, and integrations check each one before it is applied.
pub(super) fn allow_repairs(file: &Path, steps: &[PreviewStep]) -> io::Result<()> {
    if steps.iter().all(|step| step.action != Action::Replace) {
        return Ok(());
    }
    let mut plan: Json = serde_json::from_slice(&std::fs::read(file)?)?;
    // The resources of other plugins have a token as their type.
    for step in steps.iter().filter(|step| step.action == Action::NoOp && !step.type_name.contains(':')) {
        let allowed = plan.get_mut("resourcePlans").and_then(|plans| plans.get_mut(&*step.urn)?.get_mut("steps"));
        if let Some(allowed) = allowed.filter(|allowed| **allowed == json!(["same"])) {
            // This also allows `same`.
            *allowed = json!(["update"]);
        }
    }
    std::fs::write(file, plan.to_string())
}
