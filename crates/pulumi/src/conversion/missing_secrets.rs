//! Finds the secrets of an imported object that its provider cannot read.
//!
//! An update may erase a secret that the code omits or ignores, so the user must supply it. It is only ignored if
//! setting it would replace the object.

use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::planning::Action;
use denobridge_sdk_gen::Shape;

use super::slots::{Slot, list_slots};
use super::unreadable::{Completion, IgnoredArgument, SECRET_WORD};
use crate::changes::is_zero;
use crate::errors::RequestError;
use crate::inputs::derived::derived_inputs;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::resource::PriorState;

/// A secret that the user must supply. The configuration has an unknown value in its place.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MissingSecret {
    /// The path, with Terraform's names. It ends at the first set.
    pub path: Path,
    /// Whether the code must ignore the secret, so that it does not replace the object.
    pub is_ignored: bool,
}

impl Completion<'_> {
    /// Makes each unreadable secret in `inputs` unknown, and stops ignoring those that an update can set.
    pub(super) async fn require_secrets(
        &mut self,
        inputs: &mut PropertyMap,
    ) -> Result<Vec<MissingSecret>, RequestError> {
        let mut missing = Vec::new();
        let mut slots = list_slots(inputs, self.request.fields());
        slots.retain(Slot::is_secret);

        for slot in slots {
            let is_found = self.secret_slots.contains(&slot.location.property);
            if !is_found && !self.is_unread_secret(&slot, inputs).await? {
                continue;
            }

            let path = slot.location.ignorable.clone();
            slot.set(inputs, PropertyValue::Unknown);

            let is_ignored = !self.can_set(&path, inputs).await;
            self.ignored.retain(|argument| !(argument.is_secret && argument.path == path));
            if is_ignored {
                self.ignored.push(IgnoredArgument { path: path.clone(), has_placeholder: false, is_secret: true });
            }
            missing.push(MissingSecret { path, is_ignored });
        }

        Ok(missing)
    }

    /// Returns `true` for a blank, sensitive argument that a read leaves as it is.
    async fn is_unread_secret(&self, slot: &Slot<'_>, inputs: &PropertyMap) -> Result<bool, RequestError> {
        let names = self.request.fields();
        let is_blank = |slot: &Slot<'_>| slot.value.as_ref().is_none_or(|value| is_zero(value, &slot.field.shape));
        if !slot.field.sensitive || !is_blank(slot) {
            return Ok(false);
        }

        // The inputs also omit the values that were read, and that the provider computes.
        let stored = list_slots(&derived_inputs(&self.prior.value, names), names);
        if stored.iter().any(|stored| stored.location.property == slot.location.property && !is_blank(stored)) {
            return Ok(false);
        }

        let Some(marker) = containing(&slot.field.shape, SECRET_WORD) else { return Ok(false) };
        let Some(name) = slot.location.ignorable.first_attribute() else { return Ok(false) };

        let mut marked = inputs.clone();
        slot.set(&mut marked, marker);
        let config = self.request.config_with_prior(marked, &self.prior.value, &[])?;
        let Some(attribute) = config.attribute(name) else { return Ok(false) };

        // A read that fails does not show that the secret is unset.
        let value = self.prior.value.clone().with_attribute(Arc::from(name), attribute.clone().without_marks_deep());
        Ok(match self.request.speculative().read_state(&PriorState { value, ..self.prior.clone() }).await {
            Ok(Some(read)) => read.value.attribute(name).is_some_and(|value| contains_text(value, SECRET_WORD)),
            Ok(None) | Err(_) => true,
        })
    }

    /// Returns `true` if the unknown value at `path` reaches the provider in an update in place.
    async fn can_set(&self, path: &Path, inputs: &PropertyMap) -> bool {
        let others = self.ignored.iter().filter(|argument| !(argument.is_secret && argument.path == *path));
        if others.clone().any(|argument| path.steps().starts_with(argument.path.steps())) {
            return false;
        }

        let ignored: Vec<_> = others.map(|argument| self.request.fields().to_pulumi(&argument.path)).collect();
        let plan = self.request.speculative_plan(self.prior, inputs.clone(), &ignored).await;
        plan.is_ok_and(|plan| matches!(plan.action, Action::NoOp | Action::Update))
    }
}

/// Returns a value of this shape that contains `word`.
fn containing(shape: &Shape, word: &str) -> Option<PropertyValue> {
    match shape {
        Shape::String | Shape::Dynamic => Some(word.into()),
        Shape::List(element) | Shape::Set(element) => Some(PropertyValue::Array(vec![containing(element, word)?])),
        Shape::Map(element) => Some(PropertyValue::Object([("key".to_owned(), containing(element, word)?)].into())),
        _ => None,
    }
}

fn contains_text(value: &Value, text: &str) -> bool {
    value.as_str() == Some(text) || value.children().any(|child| contains_text(child, text))
}
