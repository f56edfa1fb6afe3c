//! Reports the results of an update that the preview could not show.

use denobridge_core::hinted::Hinted;

use super::prior_state::PriorState;
use super::{EngineRequest, ResourceEdit};
use crate::deployment::shared_state::Event;
use crate::lifecycle::read::GO_BRIDGE_MISSING_ID;
use crate::property_value::PropertyMap;
use crate::unplanned_outputs::UnplannedOutputs;

impl EngineRequest {
    /// Warns if an update gave the `stored` object another ID, because the response to Update cannot carry one.
    pub(crate) async fn warn_if_id_changed(&self, stored: &PriorState, new_id: &str) {
        let Some(old_id) = self.id_attribute(&stored.value) else { return };

        // The engine already has the new ID if the update reverts an earlier change, and never had the old one if it
        // stores a placeholder.
        if new_id == old_id || new_id == self.stored_id || self.stored_id == GO_BRIDGE_MISSING_ID {
            return;
        }

        let message = format!(
            "the update changed the ID of {:?}, but Pulumi keeps the old ID until a refresh. Dependents that use the \
             ID still have the old one. A dependent that this update replaces or removes may survive, because its \
             deletion refers to the old ID.",
            self.subject.name
        );
        let hint = "run `pulumi up --refresh`, and check the server for surviving dependents";
        self.warn_once(&Hinted::new(message).or_hint(hint));
        self.flush_log().await;
    }

    /// Tells the other provider instances about the outputs that differ from the `planned` ones.
    pub(crate) fn share_unplanned_outputs(&self, planned: &PropertyMap, actual: &PropertyMap) {
        if let Some(outputs) = UnplannedOutputs::find(&self.subject.name, planned, actual) {
            self.deployment.journal.append(Event::OutputsDiverged(outputs));
        }
    }

    /// Warns if one of the `properties` that force a replacement may come from an output that differs from its plan.
    pub(crate) async fn warn_if_replacement_unpreviewed(&self, edit: &ResourceEdit<'_>, properties: &[String]) {
        let cause = properties.iter().find_map(|property| {
            let old = edit.old_inputs.get(property);
            let new = edit.inputs.get(property)?;

            let state = self.deployment.journal.state();
            let outputs = state.unplanned_outputs.iter().find(|outputs| outputs.may_explain(old, new))?;
            Some((property, outputs.name.clone()))
        });
        let Some((property, parent)) = cause else { return };

        let name = &self.subject.name;
        let message = format!(
            "{name:?} is being replaced, and the preview may not have shown that. Its new `{property}` matches an \
             output of {parent:?} that the provider changed without planning to."
        );
        let hint = format!(
            "to preview such a change, take the value from the inputs of {parent:?}. To prevent it, set the `protect` \
             option on {name:?}"
        );
        self.warn_once(&Hinted::new(message).or_hint(hint));
        self.flush_log().await;
    }
}
