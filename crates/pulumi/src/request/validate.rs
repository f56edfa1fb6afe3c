//! Converts a program's inputs to a configuration, and validates it with the provider.

use std::collections::HashSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::provider::*;
use denobridge_core::{Diagnostics, DynamicValue, planning};
use denobridge_sdk_gen::{ComponentKind, ObjectNames, PropertyPath};

use super::{CAPABILITIES, EngineRequest};
use crate::assets;
use crate::errors::{RequestError, format_diagnostic};
use crate::inputs::unknowns;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::CheckFailure;
use crate::translate::inputs;

/// Validated inputs, converted for the provider.
#[derive(Clone, Debug)]
pub(crate) struct CheckedInputs {
    /// The configuration.
    pub(crate) config: Value,
    /// The Pulumi-only [`own`](denobridge_sdk_gen::ComponentNames::own) inputs, which are not sent to the provider.
    pub(crate) own: Value,
}

impl EngineRequest {
    /// Returns the validated inputs or the validation failures.
    pub(crate) async fn check_inputs(
        &self,
        inputs: &PropertyMap,
    ) -> Result<Result<CheckedInputs, Vec<CheckFailure>>, RequestError> {
        let mut loaded = inputs.clone();
        assets::load(&mut loaded).await?;

        // Split off the inputs that the provider never receives: Pulumi-only options and ignored extra properties.
        let pulumi_names = self.pulumi_only_names();
        let pulumi_inputs = take_pulumi_inputs(&mut loaded, &pulumi_names);
        for property in self.take_unknown_properties(&mut loaded) {
            self.warn_once(&property.warning());
        }

        let (pulumi_config, mut errors) = inputs::root(&pulumi_inputs, &pulumi_names, inputs::Origin::Program);
        let (config, config_errors) = self.inputs_to_config(&loaded);
        errors.extend(config_errors);
        if !errors.is_empty() {
            let failures = errors.iter().map(|error| check_failure(&error.path(), &error.to_string())).collect();
            return Ok(Err(failures));
        }

        if let Err(problems) = planning::conform_config(&self.schema()?.block, &config) {
            let failures = problems.iter().map(|problem| {
                // Reword the error for a missing argument, because its message uses the Terraform attribute name.
                let missing = problem.summary == "Missing required argument";
                let reason = if missing { "missing required property" } else { &problem.message };
                self.check_failure(&problem.path, reason)
            });
            return Ok(Err(failures.collect()));
        }

        let checked = CheckedInputs { config, own: pulumi_config };

        // Drop diagnostics about unknown blocks. The update validates those blocks once they are known.
        let block = &self.schema()?.block;
        let diagnostics = self
            .validate(&checked)
            .await?
            .into_iter()
            .filter(|diagnostic| !unknowns::refers_to_unknown_blocks(block, &checked.config, diagnostic))
            .collect();

        let failures = self.report_diagnostics(&diagnostics);
        Ok(if failures.is_empty() { Ok(checked) } else { Err(failures) })
    }

    /// Calls the provider's validation RPC.
    pub(crate) async fn validate(&self, checked: &CheckedInputs) -> Result<Diagnostics, RequestError> {
        macro_rules! call_provider {
            ($procedure:ident($request:expr)) => {{
                let request = $request;
                self.call_provider(|provider, call| provider.$procedure(call, request)).await?.diagnostics
            }};
        }

        let type_name = Arc::clone(&self.type_name);
        let config = DynamicValue::from(checked.config.clone());
        let diagnostics = match self.kind() {
            // A request without a component is about the provider itself.
            None => call_provider!(validate_provider_config(ValidateProviderConfigRequest { config })),
            Some(ComponentKind::Resource) => {
                let request = ValidateResourceConfigRequest { type_name, config, client_capabilities: CAPABILITIES };
                call_provider!(validate_resource_config(request))
            }
            Some(ComponentKind::DataSource) => {
                let request = ValidateDataResourceConfigRequest { type_name, config };
                call_provider!(validate_data_resource_config(request))
            }
            Some(ComponentKind::EphemeralResource) => {
                let request = ValidateEphemeralResourceConfigRequest { type_name, config };
                call_provider!(validate_ephemeral_resource_config(request))
            }
            Some(ComponentKind::Action) => {
                let request = ValidateActionConfigRequest { type_name, config };
                call_provider!(validate_action_config(request))
            }
            Some(ComponentKind::ListResource) => {
                let option =
                    |name: &str| checked.own.attribute(name).cloned().map(DynamicValue::from).unwrap_or_default();
                let request = ValidateListResourceConfigRequest {
                    type_name,
                    config,
                    include_resource_object: option("include_resource"),
                    limit: option("limit"),
                };
                call_provider!(validate_list_resource_config(request))
            }
            // Functions have no validation RPC.
            Some(ComponentKind::Function) => Diagnostics::new(),
        };

        self.register_value_secrets(&checked.config);
        Ok(diagnostics)
    }

    /// Converts error diagnostics to check failures, and logs warnings.
    pub(crate) fn report_diagnostics(&self, diagnostics: &Diagnostics) -> Vec<CheckFailure> {
        self.log_warnings(diagnostics);

        let mut failures: Vec<CheckFailure> = Vec::new();
        let mut seen = HashSet::new();
        for error in diagnostics.errors() {
            let text = self.translate_message(&format_diagnostic(error, &ObjectNames::default()));
            let failure = self.check_failure(&error.attribute, &text);

            // Some providers repeat an error for each list element.
            if seen.insert((failure.property.clone(), failure.reason.clone())) {
                failures.push(failure);
            }
        }

        failures
    }

    fn check_failure(&self, path: &Path, reason: &str) -> CheckFailure {
        check_failure(&self.fields().to_pulumi(path), reason)
    }
}

/// Removes and returns the Pulumi-only inputs.
pub(crate) fn take_pulumi_inputs(inputs: &mut PropertyMap, names: &ObjectNames) -> PropertyMap {
    names.fields().filter_map(|field| inputs.remove_entry(&*field.pulumi)).collect()
}

/// Builds a check failure. The engine only displays values of top-level properties, so a nested path goes in the
/// reason.
pub(crate) fn check_failure(path: &PropertyPath, reason: &str) -> CheckFailure {
    let property = path.first_property().unwrap_or_default().to_owned();
    let reason = if path.steps().len() > 1 { format!("{reason} (at `{path}`)") } else { reason.to_owned() };
    CheckFailure { property, reason }
}
