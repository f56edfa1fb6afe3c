//! Completes the inputs of an object that the provider cannot read back in full.
//!
//! Both tools validate an argument before they apply `ignore_changes`, so an argument that validation requires gets a
//! placeholder. Its path is always ignored, which keeps the placeholder out of every update.

use denobridge_core::cty::Path;
use denobridge_sdk_gen::{Field, PropertyPath, Shape};

use super::slots::{Slot, list_slots};
use crate::changes::is_zero;
use crate::errors::RequestError;
use crate::import_inputs::search::{SearchResult, TrialResult, search_minimal_inputs, try_inputs};
use crate::inputs::derived::derived_inputs;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::request::EngineRequest;
use crate::resource::PriorState;

/// Stands in for a secret in validations and plans. Generated code never has it.
pub(super) const SECRET_WORD: &str = "Replace7c1e5b09d4a83f62e0b7c94d1";

/// A value that generated code must list in `ignore_changes`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct IgnoredArgument {
    /// The path, with Terraform's names.
    pub path: Path,
    /// Whether the configuration has a placeholder at or below the path.
    pub has_placeholder: bool,
    /// Whether the value is a secret that the provider did not return.
    pub is_secret: bool,
}

/// A search for valid inputs that may add placeholders and `ignore_changes` paths.
pub(super) struct Completion<'a> {
    pub request: &'a EngineRequest,
    pub prior: &'a PriorState,
    pub is_default: &'a (dyn Fn(&Field) -> bool + Sync),
    pub ignored: Vec<IgnoredArgument>,
    /// The arguments of the secrets among the ignored values.
    pub secret_slots: Vec<PropertyPath>,
}

impl Completion<'_> {
    /// Finds minimal inputs among the values that were read, and adds the placeholders that they need.
    pub(super) async fn search(&mut self, mut all_inputs: PropertyMap) -> Result<SearchResult, RequestError> {
        self.fill_required(&mut all_inputs).await?;
        let mut result = self.minimize(&all_inputs).await?;

        let is_valid = result.trial.errors.is_empty() && result.rejected.is_empty();
        if !is_valid && self.repair_required(&mut all_inputs).await? {
            result = self.minimize(&all_inputs).await?;
        }

        self.fill_alternatives(&mut result).await?;
        self.ignore_rejected(&all_inputs, &mut result).await?;
        self.ignore_optional_secrets(&all_inputs, &mut result).await?;

        // The search may have omitted a redundant block together with its placeholder.
        let names = self.request.fields();
        self.ignored.retain(|argument| {
            let path = names.to_pulumi(&argument.path);
            !argument.has_placeholder || path.first_property().is_some_and(|name| result.inputs.contains_key(name))
        });
        Ok(result)
    }

    pub(super) fn ignored_paths(&self) -> Vec<PropertyPath> {
        self.ignored.iter().map(|argument| self.request.fields().to_pulumi(&argument.path)).collect()
    }

    /// Fills the required arguments that are missing, and the required secrets that are empty.
    async fn fill_required(&mut self, all_inputs: &mut PropertyMap) -> Result<(), RequestError> {
        let mut slots = list_slots(all_inputs, self.request.fields());
        slots.retain(|slot| slot.field.required && (slot.value.is_none() || (slot.is_blank() && slot.is_secret())));
        slots.retain(|slot| !placeholders(slot).is_empty());

        // Start with every slot unknown, because one missing argument would hide the validation errors of the others.
        for slot in &slots {
            slot.set(all_inputs, PropertyValue::Unknown);
        }

        for slot in &slots {
            let errors = self.count_errors(all_inputs).await?;
            if !self.set_first_valid(all_inputs, slot, placeholders(slot), errors).await? {
                slot.set(all_inputs, PropertyValue::Null);
                continue;
            }
            self.record_placeholder(slot);
        }
        Ok(())
    }

    /// Replaces the required strings that the provider rejects. Returns whether it replaced any.
    async fn repair_required(&mut self, all_inputs: &mut PropertyMap) -> Result<bool, RequestError> {
        let mut errors = self.count_errors(all_inputs).await?;
        let mut is_repaired = false;

        for slot in list_slots(all_inputs, self.request.fields()) {
            // A repair has to remove at least one error.
            let Some(max_errors) = errors.checked_sub(1) else { break };
            if !slot.field.required {
                continue;
            }
            let Some(text) = slot.text() else { continue };

            // An empty string was not read back and needs a placeholder. Other text may be a URL without its scheme.
            let is_replaced = if text.is_empty() {
                self.set_first_valid(all_inputs, &slot, placeholders(&slot), max_errors).await?
            } else {
                self.restore_url_scheme(all_inputs, &slot, text, max_errors).await?
            };
            if !is_replaced {
                continue;
            }

            if text.is_empty() {
                // Ignore changes to the argument, so that the placeholder does not overwrite the real value.
                self.record_placeholder(&slot);
            }
            errors = self.count_errors(all_inputs).await?;
            is_repaired = true;
        }
        Ok(is_repaired)
    }

    /// Tries to prefix `text` with `https://`, because some servers return a URL without its scheme.
    ///
    /// Returns `true` if the provider's plan confirms that both forms are equal.
    async fn restore_url_scheme(
        &self,
        all_inputs: &mut PropertyMap,
        slot: &Slot<'_>,
        text: &str,
        max_errors: usize,
    ) -> Result<bool, RequestError> {
        let mut inputs = all_inputs.clone();
        slot.set(&mut inputs, PropertyValue::String(format!("https://{text}")));

        let trial = self.plan(&inputs, max_errors).await?;
        let is_equal = !slot.is_secret() && trial.plan.is_some() && !is_failing(&trial, slot);
        if is_equal {
            *all_inputs = inputs;
        }
        Ok(is_equal)
    }

    /// Fills the optional arguments that validation requires, as in "one of `filename`, `s3_bucket` must be specified".
    async fn fill_alternatives(&mut self, result: &mut SearchResult) -> Result<(), RequestError> {
        if result.trial.errors.is_empty() {
            return Ok(());
        }

        let state = derived_inputs(&self.prior.value, self.request.fields());
        for slot in list_slots(&state, self.request.fields()).iter().filter(|slot| slot.is_blank()) {
            let errors = &result.trial.errors;
            let Some(max_errors) = errors.len().checked_sub(1) else { break };

            // Servers always return links to other objects, so a blank link is really unset. For example, the main
            // association of a route table has neither a subnet nor a gateway.
            let is_link = ["_id", "_ids", "_arn", "_arns"].iter().any(|suffix| slot.field.terraform.ends_with(suffix));
            if is_link && !slot.is_secret() {
                continue;
            }

            // Only try the arguments that an error mentions, and keep a placeholder only if it removes an error.
            let is_mentioned = errors.iter().any(|error| error.reason.contains(&*slot.field.terraform));
            if is_mentioned && self.set_first_valid(&mut result.inputs, slot, placeholders(slot), max_errors).await? {
                self.record_placeholder(slot);
                result.trial = self.plan(&result.inputs, usize::MAX).await?;
            }
        }
        Ok(())
    }

    /// Ignores the values that the inputs omit as invalid, if the plan would otherwise remove them.
    async fn ignore_rejected(
        &mut self,
        all_inputs: &PropertyMap,
        result: &mut SearchResult,
    ) -> Result<(), RequestError> {
        if result.rejected.is_empty() {
            return Ok(());
        }

        for slot in list_slots(all_inputs, self.request.fields()) {
            let is_rejected = result.rejected.iter().any(|(path, _)| *path == slot.location.property);
            if is_rejected && is_failing(&result.trial, &slot) {
                let path = slot.location.ignorable;
                self.ignored.push(IgnoredArgument { path, has_placeholder: false, is_secret: false });
                result.trial = self.plan(&result.inputs, usize::MAX).await?;
            }
        }
        Ok(())
    }

    /// Ignores the optional secrets that the inputs would set to an empty string, or that the provider does not read.
    async fn ignore_optional_secrets(
        &mut self,
        all_inputs: &PropertyMap,
        result: &mut SearchResult,
    ) -> Result<(), RequestError> {
        let names = self.request.fields();

        for slot in list_slots(&result.inputs, names) {
            let field = slot.field;
            if !field.sensitive || field.required || field.computed || !slot.is_blank() {
                continue;
            }

            // A secret with a write-only variant is not read back, because that would put it in the state.
            let variant = names.by_terraform(&format!("{}_wo", field.terraform));
            let is_unread = variant.is_some_and(|variant| variant.write_only)
                && slot.location.property.steps().len() == 1
                && all_inputs.get(&*field.pulumi).is_none_or(|value| is_zero(value, &field.shape));
            if !is_unread && slot.value.is_none() {
                continue;
            }

            slot.set(&mut result.inputs, PropertyValue::Null);
            self.secret_slots.push(slot.location.property);
            self.ignored.push(IgnoredArgument {
                path: slot.location.ignorable,
                has_placeholder: false,
                is_secret: true,
            });
            result.trial = self.plan(&result.inputs, usize::MAX).await?;
        }
        Ok(())
    }

    /// Sets the first candidate with which the inputs have at most `max_errors` errors. Returns whether there is one.
    async fn set_first_valid(
        &self,
        inputs: &mut PropertyMap,
        slot: &Slot<'_>,
        candidates: Vec<PropertyValue>,
        max_errors: usize,
    ) -> Result<bool, RequestError> {
        for candidate in candidates {
            let mut changed = inputs.clone();
            slot.set(&mut changed, candidate);

            if self.count_errors(&changed).await? <= max_errors {
                *inputs = changed;
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn record_placeholder(&mut self, slot: &Slot<'_>) {
        if slot.is_secret() {
            self.secret_slots.push(slot.location.property.clone());
        }

        let path = slot.location.ignorable.clone();
        self.ignored.push(IgnoredArgument { path, has_placeholder: true, is_secret: slot.is_secret() });
    }

    async fn minimize(&self, all_inputs: &PropertyMap) -> Result<SearchResult, RequestError> {
        search_minimal_inputs(self.request, self.prior, all_inputs, self.is_default, &self.ignored_paths()).await
    }

    async fn plan(&self, inputs: &PropertyMap, max_errors: usize) -> Result<TrialResult, RequestError> {
        try_inputs(self.request, Some(self.prior), inputs.clone(), &self.ignored_paths(), max_errors).await
    }

    async fn count_errors(&self, inputs: &PropertyMap) -> Result<usize, RequestError> {
        let trial = try_inputs(self.request, None, inputs.clone(), &[], 0).await?;
        Ok(trial.errors.len())
    }
}

/// Returns `true` if the top-level argument that contains the slot has an error or a change.
fn is_failing(trial: &TrialResult, slot: &Slot<'_>) -> bool {
    slot.location.property.first_property().is_some_and(|name| trial.failing_properties().contains(name))
}

/// Returns the placeholders to try for a slot, in the formats that validators commonly require.
fn placeholders(slot: &Slot<'_>) -> Vec<PropertyValue> {
    let shape = &slot.field.shape;
    let shape = if slot.field.flattened { shape.element().unwrap_or(shape) } else { shape };

    // The length of each word is a multiple of four, which makes the word valid Base64.
    let candidates = placeholders_for_shape(shape, if slot.is_secret() { SECRET_WORD } else { "ReplaceThisValue" });
    if slot.field.sensitive { candidates.into_iter().map(PropertyValue::into_secret).collect() } else { candidates }
}

fn placeholders_for_shape(shape: &Shape, word: &str) -> Vec<PropertyValue> {
    match shape {
        Shape::String | Shape::Dynamic => {
            let texts = [
                word.to_owned(),
                word.to_lowercase(),
                format!(r#"{{"placeholder":"{word}"}}"#),
                format!("https://{word}.invalid"),
                format!("arn:aws:iam::000000000000:role/{word}"),
            ];
            texts.into_iter().map(PropertyValue::String).collect()
        }
        Shape::Number => vec![PropertyValue::Number(1.0)],
        Shape::Bool => vec![PropertyValue::Bool(false)],
        Shape::List(element) | Shape::Set(element) => {
            let lists = placeholders_for_shape(element, word).into_iter().map(|item| vec![item]);
            std::iter::once(Vec::new()).chain(lists).map(PropertyValue::Array).collect()
        }
        Shape::Map(_) => vec![PropertyValue::Object(PropertyMap::new())],
        Shape::Object(_) | Shape::Tuple(_) => Vec::new(),
    }
}
