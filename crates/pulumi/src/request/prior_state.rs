//! Converts stored outputs and program inputs to the values in provider requests.

use std::sync::Arc;

use bytes::Bytes;
use denobridge_core::CallError;
use denobridge_core::configured_paths::ConfiguredPaths;
use denobridge_core::cty::{Value, json};
use denobridge_core::hinted::Hinted;
use denobridge_core::planning::rules;
use denobridge_core::provider::{RawState, UpgradeResourceStateRequest};
use denobridge_core::recording::MarkedState;
use denobridge_sdk_gen::spelling::StoredSpelling;
use denobridge_sdk_gen::{ComponentKind, PropertyPath};

use super::EngineRequest;
use super::former_type::{former_type, migrate_state};
use super::takeover::{foreign_state, is_foreign};
use super::upgrade_input::upgrade_input;
use crate::errors::RequestError;
use crate::inputs::unknown_properties::{self, UnknownProperty};
use crate::inputs::{ignore_changes, stored_assets, unknowns};
use crate::property_value::PropertyMap;
use crate::resource::{PriorState, ResourceEdit};
use crate::state::moved_secrets::StoredScalars;
use crate::state::outline::Outline;
use crate::state::{self, StateError};
use crate::translate::{TranslateError, align, inputs, outputs};

impl EngineRequest {
    /// Returns the state of a resource that does not exist.
    pub(crate) fn null_state(&self) -> Result<PriorState, RequestError> {
        let ty = self.state_type(self.schema()?);
        Ok(PriorState::new(Value::null(ty), Bytes::new()))
    }

    /// Rejects state written by a newer provider version, which this version cannot interpret.
    pub(crate) fn ensure_version_supported(
        &self,
        subject: &str,
        stored: i64,
        supported: i64,
    ) -> Result<(), RequestError> {
        if stored <= supported {
            return Ok(());
        }

        let message = format!(
            "{subject} was created by a newer provider version (schema version {stored}; this provider supports up \
             to {supported})"
        );
        let hint = "upgrade the provider to the version that wrote the state, or later";
        Err(self.hinted_error(Hinted::new(message).or_hint(hint)))
    }

    /// Reads the state from `outputs` and upgrades it to the current schema. The secret marks in `old_inputs` identify
    /// the nested values that are secret.
    pub(crate) async fn prior_state(
        &self,
        outputs: &PropertyMap,
        old_inputs: &PropertyMap,
    ) -> Result<PriorState, RequestError> {
        self.upgraded_state(outputs, old_inputs, None).await
    }

    /// Like [`Self::prior_state`], for a request that has the program's new inputs.
    pub(crate) async fn state_before(&self, edit: &ResourceEdit<'_>) -> Result<PriorState, RequestError> {
        self.upgraded_state(edit.outputs, edit.old_inputs, Some(edit.inputs)).await
    }

    /// Compares inputs or outputs with the schema. A bridged provider's state has its own record of former schemas.
    pub(crate) fn outline(&self, properties: &PropertyMap) -> Outline {
        if self.is_bridged() { Outline::default() } else { Outline::of(properties, self.fields()) }
    }

    async fn upgraded_state(
        &self,
        outputs: &PropertyMap,
        old_inputs: &PropertyMap,
        inputs: Option<&PropertyMap>,
    ) -> Result<PriorState, RequestError> {
        // Outputs that another resource type wrote need a state move instead of an upgrade.
        if is_foreign(self, outputs) {
            return foreign_state(self, outputs, old_inputs).await;
        }
        if let Some(former) = former_type(self, outputs) {
            let moved = migrate_state(self, former, outputs).await?;
            let nothing = Value::null(moved.value.ty());
            let value = StoredScalars::of(outputs, old_inputs).mark_moved_secrets(moved.value, &nothing, self.fields());
            return Ok(PriorState { value, ..moved });
        }

        let stored = state::read(self.conventions(), outputs, self.fields())?;
        let schema = self.schema()?;
        self.ensure_version_supported("the stored state", stored.kept.schema_version, schema.version)?;
        let is_current = stored.kept.schema_version == schema.version;

        // Only reject mismatched outputs for bridged providers. Native providers validate the state themselves, because
        // a script may change a type without increasing its schema version.
        if is_current
            && self.is_bridged()
            && let Some(problem) = stored.problems.first()
        {
            return Err(StateError::Output(problem.clone()).into());
        }

        let outline = self.outline(outputs);
        let has_other_schema = !is_current || outline.has_undeclared || !stored.problems.is_empty();
        let scalars = if has_other_schema { StoredScalars::of(outputs, old_inputs) } else { StoredScalars::default() };

        // Raw state has no secret marks, so attach the decoded state for recordings to know which values to redact.
        let mut call = self.call.clone().with_extension(Arc::new(MarkedState(scalars.with_secrets(&stored.value))));
        call = call.with_extension(Arc::new(StoredSpelling::Pulumi));

        let configured = self.outline(old_inputs).paths;
        let block = &self.schema()?.block;
        let is_output = |path: &String| block.attribute(path).is_some_and(|found| !found.required && !found.optional);

        if outline.has_undeclared || configured.iter().any(is_output) {
            let current = inputs.map(|inputs| self.outline(inputs).paths);
            call = call.with_extension(Arc::new(ConfiguredPaths { stored: configured, current }));
        }

        let (call, raw) =
            if is_current { (call, stored.raw.clone()) } else { upgrade_input(self, call, outputs, &stored).await };
        let request = UpgradeResourceStateRequest {
            type_name: Arc::clone(&self.type_name),
            version: stored.kept.schema_version,
            raw_state: RawState { json: raw, ..RawState::default() },
        };

        let upgrade = self.call_provider(|provider, _| {
            let response = provider.upgrade_resource_state(&call, request);
            async move {
                match response.await {
                    // A provider without this RPC has only one schema version.
                    Err(CallError::Unimplemented { .. }) if is_current => Ok(None),
                    other => other.map(Some),
                }
            }
        });

        let value = match upgrade.await? {
            None => json::decode(&stored.raw, &self.state_type(schema)).map_err(StateError::Raw)?,
            Some(response) => {
                self.check_diagnostics(&response.diagnostics)?;
                let value = self.decode(&response.upgraded_state, &self.state_type(schema))?;
                self.ensure_no_violations(&rules::upgraded_state(&schema.block, &value))?;
                value
            }
        };

        // Restore the secret marks that raw state lost, and move each collection's mark to the secrets inside it.
        let value = self.secrets().narrow_marks(align::with_marks_of(&value, &stored.value), old_inputs);
        let value = scalars.mark_moved_secrets(value, &stored.value, self.fields());

        let state::StateMetadata { private, private_is_secret, identity, .. } = stored.kept;
        let identity = self.load_identity(identity).await?;
        Ok(PriorState { value, private, private_is_secret, identity })
    }

    /// Removes and returns the unknown properties, if the conventions allow them.
    pub(crate) fn take_unknown_properties(&self, inputs: &mut PropertyMap) -> Vec<UnknownProperty> {
        // Function arguments and provider settings are always validated by name.
        let is_strict = matches!(self.kind(), None | Some(ComponentKind::Function));
        if is_strict || !self.conventions().ignores_unknown_properties() {
            return Vec::new();
        }

        unknown_properties::take(inputs, self.fields())
    }

    /// Converts inputs to a configuration, with an error for each invalid property.
    pub(crate) fn inputs_to_config(&self, properties: &PropertyMap) -> (Value, Vec<TranslateError>) {
        let (config, errors) = inputs::root(properties, self.fields(), inputs::Origin::Program);
        match self.schema() {
            Ok(schema) if self.is_bridged() => (unknowns::expand_unknown_blocks(&schema.block, &config), errors),
            _ => (config, errors),
        }
    }

    /// Converts checked inputs to a configuration. The prior state supplies ignored properties and the details that
    /// Pulumi values cannot represent.
    pub(crate) fn config_with_prior(
        &self,
        mut properties: PropertyMap,
        prior: &Value,
        ignored: &[PropertyPath],
    ) -> Result<Value, RequestError> {
        self.take_unknown_properties(&mut properties);

        // Ignored properties and assets that arrive without content take their values from the state.
        if !ignored.is_empty() || properties.values().any(stored_assets::lacks_content) {
            let stored = outputs::root(prior, self.fields());
            ignore_changes::reset_ignored_inputs(&mut properties, &stored, ignored, self.fields());
            stored_assets::restore(&mut properties, &stored);
        }

        let (mut config, errors) = self.inputs_to_config(&properties);
        if !errors.is_empty() {
            let reasons: Vec<_> = errors.iter().map(|error| format!("property `{}`: {error}", error.path())).collect();
            return Err(self.provider_error(&reasons));
        }

        // Recover the exact types and numbers from the prior state, since Pulumi values do not preserve them.
        for field in self.fields().fields() {
            if let Some(value) = config.attribute(&field.terraform)
                && let Some(prior) = prior.attribute(&field.terraform)
                && !value.is_null()
            {
                let aligned = align::with_prior(value, prior);
                config = config.with_attribute(Arc::clone(&field.terraform), aligned);
            }
        }

        Ok(config)
    }
}
