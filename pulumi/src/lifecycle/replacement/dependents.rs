//! Responds to the engine's probes of dependents (`calculateDependentReplacements`).
//!
//! Before a delete-first replacement, the engine calls Diff on each dependent with every dependent property unknown, and
//! deletes the dependents that report a replacement. Terraform only treats the attributes that change as unknown. The
//! replaced resource therefore publishes a forecast, and a probe restores every value that is not certain to change.

use denobridge_core::cty::Value;

use super::conflict::{IdOrigin, scalar_to_string};
use crate::deployment::DeleteFirstReason;
use crate::deployment::digest::Digest;
use crate::deployment::forecast::{DependentRisk, ReplacedOutputs, ReplacementForecast, find_word};
use crate::errors::RequestError;
use crate::lifecycle::EngineRequest;
use crate::lifecycle::diff::{ResourceEdit, empty_diff};
use crate::lifecycle::plan::ResourcePlan;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::{DiffResponse, LogSeverity};
use crate::state::ResourceStatus;
use crate::translate::inputs;

/// A shorter ID, such as a serial number, can equal a constant by coincidence.
const MIN_GENERATED_ID_LENGTH: usize = 12;

impl EngineRequest {
    fn forecast_key(&self) -> String {
        self.deployment_key().unwrap_or_else(|| format!("{} {:p}", std::process::id(), self.deployment))
    }

    /// Discards the previous forecast. The engine has finished its probes when it sends the next Check.
    pub(in crate::lifecycle) fn clear_forecast(&self) {
        self.deployment.journal.clear(&self.forecast_key());
    }

    /// Discards this resource's forecast, so that it cannot apply to a replacement in another plugin.
    pub(in crate::lifecycle) fn clear_own_forecast(&self) {
        let is_own = |forecast: ReplacementForecast| forecast.root == self.subject.urn;
        if self.progress().replaces.is_some() && self.deployment.journal.load(&self.forecast_key()).is_some_and(is_own)
        {
            self.clear_forecast();
        }
    }

    /// Starts a replacement, before the engine deletes anything. Fails if the new object cannot be planned.
    pub(in crate::lifecycle) async fn begin_replacement(
        &self,
        old_outputs: &PropertyMap,
        inputs: PropertyMap,
    ) -> Result<(), RequestError> {
        let plan = self.speculative().plan_creation(inputs).await?;
        let order = self.progress().deletes_first;
        let risk = match order {
            Some(DeleteFirstReason::Gone) => DependentRisk::Past,
            _ if self.is_state_only() => DependentRisk::None,
            _ => DependentRisk::Pending,
        };
        self.track_replacement(old_outputs, risk == DependentRisk::Past);
        self.log_replacement_order().await;
        let mut forecast = ReplacementForecast::new(self.subject.urn.clone(), risk, order.is_none());
        // A dependent can only block the deletion of an object that exists on a server.
        if risk == DependentRisk::Pending || forecast.order_is_explicit {
            forecast.add(self.forecast_outputs(old_outputs, &plan));
        }
        self.publish_forecast(&forecast);
        Ok(())
    }

    fn track_replacement(&self, old_outputs: &PropertyMap, gone: bool) {
        let outputs = Digest::from_properties(old_outputs);
        self.with_progress(|progress| progress.replaces = Some(outputs));
        self.deployment.objects.begin_replacement(&self.subject.urn, outputs, gone);
        self.publish_objects();
    }

    fn forecast_outputs(&self, old_outputs: &PropertyMap, plan: &ResourcePlan) -> ReplacedOutputs {
        let (old, _) = inputs::root(old_outputs, self.fields(), inputs::Origin::State);
        let id = self.id_attribute(&old);
        let origin = self.conflict_detector(&old, id.as_deref(), plan).id_origin();
        let mut staying = leaf_strings(&plan.planned);
        staying.extend(id.clone().filter(|_| origin == IdOrigin::StableInputs));
        // A program can build an output such as an ARN from one that stays. Only an ID is assumed to be used as it is.
        let is_proof = |output: &String| {
            id.as_ref() == Some(output) || !staying.iter().any(|part| find_word(output, part).is_some())
        };
        let changing = old.children().filter_map(scalar_to_string).filter(is_proof).collect();
        let generated_id = id.clone().filter(|id| {
            origin == IdOrigin::Generated
                && id.len() >= MIN_GENERATED_ID_LENGTH
                && id.contains(|character: char| character.is_ascii_digit())
                && !staying.iter().any(|part| part.contains(id) || id.ends_with(&format!("/{part}")))
        });
        ReplacedOutputs { changing, staying, generated_id }
    }

    fn publish_forecast(&self, forecast: &ReplacementForecast) {
        if let Err(error) = self.deployment.journal.store(&self.forecast_key(), forecast) {
            self.warn_once(&format!(
                "failed to save the replacement plan of {:?}, so its dependents will not be deleted first: {error}\n\
                 hint: set TMPDIR to a writable directory",
                self.subject.name
            ));
        }
    }

    /// Whether a Diff is a probe: it only turns whole properties into unknowns, and no Check received those unknowns.
    pub(in crate::lifecycle) fn is_probe(&self, edit: &ResourceEdit<'_>) -> bool {
        let checked = self.progress().unknown_inputs;
        edit.inputs.iter().any(|(name, value)| is_unknown(value) && !checked.contains(name))
            && edit.inputs.keys().eq(edit.old_inputs.keys())
            && edit.inputs.values().zip(edit.old_inputs.values()).all(|(new, old)| is_unknown(new) || new == old)
    }

    /// Reports a replacement only if there is proof that Terraform would replace the resource.
    pub(in crate::lifecycle) async fn diff_dependent(
        &self,
        edit: &ResourceEdit<'_>,
    ) -> Result<DiffResponse, RequestError> {
        // There is no forecast if the dependency belongs to another plugin, or if `--replace` names it.
        let forecast = self.deployment.journal.load(&self.forecast_key());
        let mut forecast =
            forecast.unwrap_or_else(|| ReplacementForecast::new(String::new(), DependentRisk::Pending, false));
        // The engine would delete a resource that the command leaves out, and create it again with its old inputs.
        let is_skipped = self.deployment.command.may_skip_dependent(&self.subject.urn);
        if !is_skipped {
            match self.replace_dependent(edit, &mut forecast).await {
                Ok(Some(response)) => return Ok(response),
                // The inputs and provider settings of a probe are the stored ones, which the program may have corrected.
                Ok(None) | Err(RequestError::Provider(_)) => {}
                Err(failure) => return Err(failure),
            }
        }
        self.retain_dependent(edit, &forecast, is_skipped);
        Ok(empty_diff())
    }

    async fn replace_dependent(
        &self,
        edit: &ResourceEdit<'_>,
        forecast: &mut ReplacementForecast,
    ) -> Result<Option<DiffResponse>, RequestError> {
        let mut predicted = edit.old_inputs.clone();
        for (_, input) in predicted.iter_mut().filter(|(name, _)| edit.inputs.get(*name).is_some_and(is_unknown)) {
            *input = forecast.predict(input);
        }
        if predicted == *edit.old_inputs && self.stored_status(edit.outputs)? != ResourceStatus::Tainted {
            return Ok(None);
        }
        let response = self.diff_edit(&ResourceEdit { inputs: &predicted, ..*edit }).await?.response;
        if response.replaces.is_empty() {
            return Ok(None);
        }
        self.track_replacement(edit.outputs, false);
        match self.speculative().plan_creation(predicted).await {
            Ok(plan) => forecast.add(self.forecast_outputs(edit.outputs, &plan)),
            // Without the outputs that stay, the rest of the forecast proves nothing about later dependents.
            Err(_) => {
                *forecast = ReplacementForecast::new(forecast.root.clone(), forecast.risk, forecast.order_is_explicit)
            }
        }
        if !self.is_state_only() {
            forecast.risk = DependentRisk::Pending;
        }
        self.publish_forecast(forecast);
        Ok(Some(response))
    }

    /// Arranges for a dependent to be read before its next Diff, and reports that it may be lost.
    fn retain_dependent(&self, edit: &ResourceEdit<'_>, forecast: &ReplacementForecast, is_skipped: bool) {
        if forecast.risk == DependentRisk::None || self.is_state_only() {
            return;
        }
        self.mark_unverified(edit.outputs);
        if forecast.risk == DependentRisk::Past {
            return;
        }
        let dependency = match forecast.root.splitn(4, "::").nth(3) {
            Some(name) => format!("{name:?}"),
            None => "its dependency".to_owned(),
        };
        let (severity, recovery) = match (is_skipped, forecast.order_is_explicit) {
            (true, _) => (LogSeverity::Warning, "This command skips it, so only the next `pulumi up` on this machine"),
            (false, true) => (LogSeverity::Info, "This update, or else the next one on this machine,"),
            (false, false) => (LogSeverity::Warning, "This update, or else the next one on this machine,"),
        };
        let name = &self.subject.name;
        let message = format!(
            "{name:?} may be lost, with its data, if the server removes it when {dependency} is deleted. {recovery} \
             checks {name:?} and creates it again if the provider reports it missing."
        );
        self.log_once(severity, &message);
    }
}

fn is_unknown(value: &PropertyValue) -> bool {
    matches!(value, PropertyValue::Unknown)
}

fn leaf_strings(value: &Value) -> Vec<String> {
    scalar_to_string(value).into_iter().chain(value.children().flat_map(leaf_strings)).collect()
}
