//! Takes over a resource that an alias moved from another provider, such as a dynamic provider or `command`.
//!
//! The engine sends the other provider's outputs under the new URN. They are passed to the provider as a state move,
//! with the engine's ID.

use std::sync::Arc;

use denobridge_core::provider::{MoveResourceStateRequest, RawState};
use denobridge_core::well_known::FOREIGN_PULUMI_RESOURCE;
use denobridge_sdk_gen::Field;

use super::EngineRequest;
use super::prior_state::PriorState;
use crate::conventions::Conventions;
use crate::errors::RequestError;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::state;
use crate::translate::align;

/// The property in which a dynamic provider stores its code.
const DYNAMIC_PROVIDER: &str = "__provider";

impl EngineRequest {
    /// Returns `true` if another provider wrote these outputs.
    pub(crate) fn is_foreign(&self, outputs: &PropertyMap) -> bool {
        if self.is_bridged() || self.is_action() || outputs.contains_key(state::META) {
            return false;
        }

        // A Rust provider may be the successor of a bridged one, whose outputs it can read if they include the ID.
        let is_script_package = !self.package.served.takes_over.is_empty();
        let lacks_id = self.fields().fields().any(|field| field.is_id && !outputs.contains_key(&*field.pulumi));
        is_script_package || lacks_id || outputs.contains_key(DYNAMIC_PROVIDER)
    }

    /// Converts the outputs of another provider.
    pub(crate) async fn foreign_state(
        &self,
        outputs: &PropertyMap,
        old_inputs: &PropertyMap,
    ) -> Result<PriorState, RequestError> {
        // A provider need not repeat its inputs in its outputs.
        let mut properties = PropertyMap::new();
        for (name, value) in old_inputs.iter().chain(outputs) {
            if let Some(field) = self.matching_field(name) {
                properties.insert(field.pulumi.to_string(), value.clone());
            }
        }
        properties.insert("id".to_owned(), PropertyValue::String(self.stored_id.clone()));

        let stored = state::read(Conventions::Own, &properties, self.fields())?;
        let request = MoveResourceStateRequest {
            source_type_name: FOREIGN_PULUMI_RESOURCE.to_owned(),
            source_state: RawState { json: stored.raw, ..RawState::default() },
            target_type_name: Arc::clone(&self.type_name),
            ..MoveResourceStateRequest::default()
        };
        let moved = self.move_state(request).await?;

        let value = align::with_marks_of(&moved.value, &stored.value);
        self.warn_about_dropped_outputs(outputs, old_inputs, &value);
        Ok(PriorState { value, ..moved })
    }

    /// Finds the attribute for a property of another provider. Python programs name theirs in snake case.
    fn matching_field(&self, name: &str) -> Option<&Field> {
        let field = self.fields().by_pulumi(name).or_else(|| self.fields().by_terraform(name));
        field.filter(|field| !field.is_id)
    }

    /// Warns about the outputs that the program could not supply again, and that no attribute keeps.
    fn warn_about_dropped_outputs(
        &self,
        outputs: &PropertyMap,
        old_inputs: &PropertyMap,
        moved: &denobridge_core::cty::Value,
    ) {
        let is_kept = |name: &str| {
            let value = self.matching_field(name).and_then(|field| moved.attribute(&field.terraform));
            value.is_some_and(|value| !value.is_null())
        };
        let is_blank = |value: &PropertyValue| match value.plain() {
            PropertyValue::String(text) => text.is_empty() || *text == self.stored_id,
            other => other.is_null(),
        };

        let dropped: Vec<_> = outputs
            .iter()
            .filter(|(name, _)| !name.starts_with("__") && !old_inputs.contains_key(*name))
            .filter(|(name, value)| !is_blank(value) && !is_kept(name))
            .map(|(name, _)| format!("`{name}`"))
            .collect();
        if !dropped.is_empty() {
            self.warn_once(&format!(
                "the takeover of {:?} drops the stored outputs {}, which its new type does not have.\n\
                 hint: to keep an output, declare one with the same name and type before you apply the takeover",
                self.subject.name,
                dropped.join(", ")
            ));
        }
    }

    /// Returns the error for a takeover that the engine would carry out as a replacement.
    pub(crate) fn foreign_replacement_error(&self) -> RequestError {
        self.provider_error(&[
            "Pulumi would replace the object instead of letting this resource take it over. It does \
                               so if either resource has an explicit provider, or if a resource option requires it.\n\
                               hint: apply the alias with the default provider and without `replaceOnChanges`, or \
                               remove the old resource from the state and import the object"
                .to_owned(),
        ])
    }
}
