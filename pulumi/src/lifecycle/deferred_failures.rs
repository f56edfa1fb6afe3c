//! Lets Diff decide about the validation failures of values that may come from the state.
//!
//! The engine replaces ignored properties with the stored inputs before Check, but only Diff receives `ignoreChanges`.
//! After an import, those inputs can be invalid, as when the provider cannot read a required password.

use denobridge_core::cty::Value;
use denobridge_core::planning;
use denobridge_sdk_gen::PropertyPath;

use super::check::CheckedInputs;
use crate::assets;
use crate::errors::RequestError;
use crate::naming::autoname::AutonamingOptions;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::request::EngineRequest;

impl EngineRequest {
    /// Defers the `failures` if they are all about unchanged properties. Returns those that Check must report.
    pub(super) async fn defer_stored_failures(
        &self,
        failures: Vec<CheckFailure>,
        inputs: &PropertyMap,
        naming: &AutonamingOptions,
    ) -> Result<Vec<CheckFailure>, RequestError> {
        let is_unchanged = |failure: &CheckFailure| {
            let plain = |inputs: &PropertyMap| inputs.get(&failure.property).map(PropertyValue::without_secrets);
            self.fields().by_pulumi(&failure.property).is_some() && plain(inputs) == plain(&naming.old_inputs)
        };

        let precedes_diff = self.deployment.command.is_update && !naming.is_new() && !self.is_action();
        if failures.is_empty() || !precedes_diff || !failures.iter().all(is_unchanged) {
            return Ok(failures);
        }

        let mut loaded = inputs.clone();
        assets::load(&mut loaded).await?;
        let Ok(config) = self.config_with_prior(loaded, &self.null_state()?.value, &[]) else { return Ok(failures) };

        self.with_progress(|progress| progress.deferred_failures = failures);
        if planning::conform_config(&self.schema()?.block, &config).is_ok() {
            return Ok(Vec::new());
        }

        // The validation stopped at the schema, so the provider has yet to see the changed properties.
        let diagnostics = self.validate(&CheckedInputs { config, own: Value::object::<&str>([]) }).await?;
        let mut remaining = self.report_diagnostics(&diagnostics);
        remaining.retain(|failure| !failure.property.is_empty() && !is_unchanged(failure));

        Ok(remaining)
    }

    /// Reports the deferred failures, except those in properties with an `ignored` path.
    pub(super) fn report_deferred_failures(&self, ignored: &[PropertyPath]) -> Result<(), RequestError> {
        let is_ignored = |property: &str| {
            ignored.iter().filter_map(PropertyPath::first_property).any(|name| name == property || name == "*")
        };

        let reasons: Vec<_> = self
            .with_progress(|progress| std::mem::take(&mut progress.deferred_failures))
            .iter()
            .filter(|failure| !is_ignored(&failure.property))
            .map(|failure| format!("property `{}`: {}", failure.property, failure.reason))
            .collect();

        if reasons.is_empty() { Ok(()) } else { Err(self.provider_error(&reasons)) }
    }
}
