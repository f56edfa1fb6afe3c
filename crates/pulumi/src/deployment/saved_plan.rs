//! The steps in the file of `pulumi up --plan`.

use std::collections::HashMap;
use std::path::Path;

use serde::Deserialize;

/// The operations that a saved plan allows.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SavedPlan {
    resource_plans: HashMap<String, ResourceSteps>,
}

#[derive(Deserialize)]
struct ResourceSteps {
    #[serde(default)]
    steps: Vec<String>,
}

impl SavedPlan {
    pub(super) fn read(file: &Path) -> Option<Self> {
        // The engine has drained a pipe, so that opening it again could block.
        if !file.is_file() {
            return None;
        }

        serde_json::from_slice(&std::fs::read(file).ok()?).ok()
    }

    /// Returns `true` if the plan replaces the resource, and deletes it first.
    pub(crate) fn deletes_first(&self, urn: &str) -> bool {
        let first_step = self.resource_plans.get(urn).and_then(|resource| resource.steps.first());
        first_step.is_some_and(|step| step == "delete-replaced")
    }
}
