//! Responds to the engine's probes of dependents (`calculateDependentReplacements`).
//!
//! Before a delete-first replacement, the engine calls Diff on each dependent with every dependent property unknown, and
//! deletes the dependents that report a replacement. Terraform only treats the attributes that change as unknown. To get
//! the same result, the replaced resource publishes a forecast, and a probe restores the values that stay.

use denobridge_core::planning::Action;
use denobridge_sdk_gen::PropertyPath;

use crate::deployment::forecast::{Forecast, Prediction};
use crate::errors::Failure;
use crate::lifecycle::EngineRequest;
use crate::lifecycle::diff::{Edit, no_changes};
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::DiffResponse;
use crate::state::Status;
use crate::translate::{inputs, outputs};

impl EngineRequest {
    /// Discards the previous forecast. The engine has finished its probes when it sends the next Check.
    pub(in crate::lifecycle) fn end_probes(&self) {
        self.deployment.journal.clear(&self.deployment_key());
    }

    /// Starts a replacement, before the engine deletes anything. Fails if the new object cannot be planned.
    pub(in crate::lifecycle) async fn begin_replacement(
        &self,
        old_outputs: &PropertyMap,
        inputs: PropertyMap,
    ) -> Result<(), Failure> {
        let progress = self.progress();
        if progress.has_changes.is_none() && !progress.auto_named {
            self.warn_once(
                "Pulumi is replacing this resource without a provider diff, so by default it creates the new object \
                 before deleting the old one.\n\
                 hint: set `deleteBeforeReplace: true` if the old and new objects cannot coexist",
            );
        }
        self.publish_forecast(old_outputs, inputs).await
    }

    async fn publish_forecast(&self, old_outputs: &PropertyMap, inputs: PropertyMap) -> Result<(), Failure> {
        let plan = self.speculative().plan_creation(inputs).await?;
        let id = self.stored_id(old_outputs);
        let (journal, key) = (&self.deployment.journal, self.deployment_key());
        let mut forecast = journal.load(&key);
        forecast.add(id.as_deref(), old_outputs, &outputs::root(&plan.planned, self.fields()));
        if let Some((id, noun)) = id.zip(self.type_name.rsplit('_').next()) {
            forecast.add_object(&format!("{}:{noun}", self.subject.package()), &id);
        }
        if let Err(error) = journal.store(&key, &forecast) {
            self.warn_once(&format!(
                "failed to save the replacement plan, so dependent resources will not be deleted first: {error}\n\
                 hint: set TMPDIR to a writable directory"
            ));
        }
        Ok(())
    }

    /// Identifies the deployment by the engine's address, the stack and the project.
    fn deployment_key(&self) -> String {
        let engine = self.engine_log().address().unwrap_or_else(|| std::process::id().to_string());
        self.subject.urn.split("::").take(2).fold(engine, |key, part| key + " " + part)
    }

    /// Whether a Diff is a probe: no Check precedes it, and it only turns whole properties into unknowns.
    pub(in crate::lifecycle) fn is_probe(&self, edit: &Edit<'_>) -> bool {
        !self.progress().checked
            && edit.inputs.values().any(is_unknown)
            && edit.inputs.keys().eq(edit.old_inputs.keys())
            && edit.inputs.values().zip(edit.old_inputs.values()).all(|(new, old)| is_unknown(new) || new == old)
    }

    /// Reports a replacement only if there is evidence that Terraform would replace the resource.
    pub(in crate::lifecycle) async fn probe(&self, edit: &Edit<'_>) -> Result<DiffResponse, Failure> {
        let forecast = self.deployment.journal.load(&self.deployment_key());
        let mut predicted = edit.old_inputs.clone();
        let mut uncertain = Vec::new();
        for (name, input) in predicted.iter_mut().filter(|(name, _)| edit.inputs.get(*name).is_some_and(is_unknown)) {
            match forecast.predict(input) {
                Prediction::Unchanged => {}
                Prediction::Changed(value) => *input = value,
                Prediction::Uncertain if self.is_inside(&forecast, edit.outputs, name, input) => {
                    *input = PropertyValue::Unknown
                }
                Prediction::Uncertain => uncertain.push(name.clone()),
            }
        }
        let changes = predicted != *edit.old_inputs || self.status(edit.outputs)? == Status::Tainted;
        let response =
            if changes { self.diff_edit(&Edit { inputs: &predicted, ..*edit }).await? } else { no_changes() };
        if response.replaces.is_empty() {
            self.track(|progress| progress.outlives_dependency = true);
            self.warn_of_uncertain(edit, &uncertain).await;
        } else if let Err(Failure::Cancelled(message)) = self.publish_forecast(edit.outputs, predicted).await {
            // Other errors concern the old inputs, which the program may have corrected.
            return Err(Failure::Cancelled(message));
        }
        Ok(response)
    }

    /// Whether this object is part of a replaced one, and so cannot outlive it whichever output the program uses.
    ///
    /// An inline policy is: its `role` property holds the ID of a replaced role, and its own ID is `ROLE:NAME`.
    fn is_inside(&self, forecast: &Forecast, outputs: &PropertyMap, property: &str, input: &PropertyValue) -> bool {
        let (PropertyValue::String(parent), Some(id)) = (input.plain(), self.stored_id(outputs)) else { return false };
        forecast.has_object(&format!("{}:{property}", self.subject.package()), parent)
            && id.strip_prefix(parent.as_str()).is_some_and(|rest| rest.starts_with([':', '/', ',', '|']))
    }

    fn stored_id(&self, outputs: &PropertyMap) -> Option<String> {
        self.own_id(&inputs::root(outputs, self.fields(), inputs::Origin::State).0)
    }

    /// Warns if a change to the uncertain properties would have replaced the resource.
    async fn warn_of_uncertain(&self, edit: &Edit<'_>, uncertain: &[String]) {
        let mut inputs = edit.old_inputs.clone();
        inputs.extend(uncertain.iter().map(|name| (name.clone(), PropertyValue::Unknown)));
        if !uncertain.is_empty() && self.would_replace(edit.outputs, inputs, edit.ignored).await.unwrap_or(true) {
            self.warn_once(&format!(
                "{:?} will not be deleted before its dependency is replaced, because denobridge cannot \
                 determine whether its input `{}` will change.\nhint: to delete this resource first, add the \
                 dependency to this resource's `replaceWith` option, and run `pulumi up` once before you replace the \
                 dependency",
                self.subject.name,
                uncertain.join("` or `")
            ));
        }
    }

    async fn would_replace(
        &self,
        outputs: &PropertyMap,
        inputs: PropertyMap,
        ignored: &[PropertyPath],
    ) -> Result<bool, Failure> {
        Ok(self.trial_plan(&self.prior(outputs).await?, inputs, ignored).await?.action == Action::Replace)
    }
}

fn is_unknown(value: &PropertyValue) -> bool {
    matches!(value, PropertyValue::Unknown)
}
