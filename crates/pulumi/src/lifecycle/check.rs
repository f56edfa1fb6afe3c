//! Check: validates a program's inputs.

use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::Arc;

use denobridge_core::cty::{Path, Value};
use denobridge_core::planning;
use denobridge_core::provider::*;
use denobridge_core::{Diagnostics, DynamicValue};
use denobridge_sdk_gen::{ComponentKind, ObjectNames, PropertyPath, Shape};

use crate::assets;
use crate::deployment::DeleteFirstReason;
use crate::deployment::forecast::ReplacedOutputs;
use crate::deployment::shared_state::{CheckedLinks, DependentRisk, Parent};
use crate::errors::{RequestError, format_diagnostic};
use crate::inputs::unknowns;
use crate::naming::autoname::AutonamingOptions;
use crate::naming::legacy_names;
use crate::property_value::{Output, PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::replacement::conflict::ConflictDetector;
use crate::request::{CAPABILITIES, EngineRequest};
use crate::state;
use crate::translate::{inputs, outputs};

/// Validated inputs, converted for the provider.
#[derive(Clone, Debug)]
pub(crate) struct CheckedInputs {
    /// The configuration.
    pub(crate) config: Value,
    /// The Pulumi-only [`own`](denobridge_sdk_gen::ComponentNames::own) inputs, which are not sent to the provider.
    pub(crate) own: Value,
}

impl EngineRequest {
    /// Validates inputs and returns them with generated names added and sensitive values marked secret.
    pub(crate) async fn check(
        &self,
        inputs: PropertyMap,
        naming: &AutonamingOptions,
    ) -> Result<(PropertyMap, Vec<CheckFailure>), RequestError> {
        self.register_secrets(&[&inputs]);
        self.cascades().end_probes();

        // Diff warns for an existing resource, because only that request has its `ignoreChanges`.
        if naming.is_new() {
            self.warn_about_name_conflicts(&inputs, &[]);
        }

        // The second Check of a replacement has no old inputs.
        if !self.progress().checked {
            self.warn_about_rounded_inputs(&inputs, &naming.old_inputs);
        }

        let naming = &*self.with_renamed_names(naming, &inputs).await?;
        let original_inputs = inputs.clone();
        let mut inputs = inputs;
        let (mut is_auto_named, naming_failure) = match naming.apply(&self.subject, self.fields(), &mut inputs) {
            Ok(names) => (!names.is_empty(), None),
            Err(failure) => (false, Some(failure)),
        };
        let mut failures = self.check_inputs(&inputs).await?.err().unwrap_or_default();

        // A generated name may conflict with `name_prefix` or break the provider's naming rules. Such errors are not
        // the user's, so validate again without the name.
        if !failures.is_empty() && is_auto_named && self.check_inputs(&original_inputs).await?.is_ok() {
            inputs = original_inputs;
            failures.clear();
            is_auto_named = false;
        }

        // A naming failure supersedes the validation failures of the same property.
        if let Some(naming_failure) = naming_failure {
            failures.retain(|failure| failure.property != naming_failure.property);
            failures.insert(0, naming_failure);
        }

        let failures = self.defer_stored_failures(failures, &inputs, naming).await?;

        // Record the unknown inputs, so that Diff can tell them from the unknown values of a probe.
        let unknown_inputs = inputs
            .iter()
            .filter(|(_, value)| matches!(value.plain(), PropertyValue::Unknown))
            .map(|(name, _)| name.clone())
            .collect();
        let stored = if naming.old_outputs.is_empty() { None } else { Some(Arc::new(naming.old_outputs.clone())) };
        let previous = self.with_progress(|progress| {
            progress.checked = true;
            progress.unknown_inputs = unknown_inputs;
            progress.auto_named = is_auto_named && naming.is_enabled();
            std::mem::replace(&mut progress.stored, stored)
        });

        if naming.is_new() && failures.is_empty() && !self.is_action() {
            // A second Check, without the old state, means that the engine has decided on a replacement.
            match previous {
                Some(old) if self.is_foreign(&old) => return Err(self.foreign_replacement_error()),
                Some(old) => self.begin_replacement(&old, inputs.clone()).await?,
                None => self.begin_targeted_replacement(),
            }
        }

        Ok((mark_secret_inputs(inputs, self.fields()), failures))
    }

    /// Lets an auto-named property keep the value that was generated under its former name.
    async fn with_renamed_names<'n>(
        &self,
        naming: &'n AutonamingOptions,
        inputs: &PropertyMap,
    ) -> Result<Cow<'n, AutonamingOptions>, RequestError> {
        let AutonamingOptions { old_inputs, old_outputs, .. } = naming;
        let mut result = Cow::Borrowed(naming);

        for field in self.fields().fields().filter(|field| field.is_autonamed()) {
            let is_set = inputs.contains_key(&*field.pulumi) || old_inputs.contains_key(&*field.pulumi);
            if is_set || !state::is_ours(old_outputs) || !self.outline(old_inputs).has_undeclared {
                continue;
            }

            let prior = self.prior_state(old_outputs, old_inputs).await?;
            if let Some(name) = outputs::property_in(self.fields(), field, &prior.value) {
                result.to_mut().old_inputs.insert(field.pulumi.to_string(), name);
            }
        }
        Ok(result)
    }

    /// Warns about properties that are set under both their old and their repaired name.
    ///
    /// The engine copies the `ignored` properties from the stored inputs, so their old names are not the program's.
    pub(crate) fn warn_about_name_conflicts(&self, inputs: &PropertyMap, ignored: &[PropertyPath]) {
        for conflict in legacy_names::find_conflicts(self.fields(), inputs) {
            let path = self.fields().current_path(&conflict.path);
            if !ignored.iter().any(|pattern| pattern.contains(&path)) {
                self.warn_once(&conflict.warning());
            }
        }
    }

    /// Starts a replacement, before the engine deletes anything. Fails if the new object cannot be planned.
    async fn begin_replacement(&self, old_outputs: &PropertyMap, inputs: PropertyMap) -> Result<(), RequestError> {
        let progress = self.progress();

        // Diff did not receive the program's values of ignored properties, so policies must check this plan.
        let request = if progress.ignored.is_empty() { self.speculative() } else { self.clone().with_preview(true) };
        let mut outputs = request.replaced_outputs(old_outputs, inputs).await?;

        // After an empty diff, only an explicit option causes a replacement. A missing object has nothing to lose.
        let is_unpreviewed = progress.has_changes == Some(true) && !progress.is_gone && self.is_unpreviewed();
        self.with_progress(|progress| progress.is_unpreviewed = is_unpreviewed);

        // Delete would stop too, but by then the engine has deleted the dependents that belong to other plugins.
        let must_stop = is_unpreviewed && !self.may_create_first();
        if must_stop && progress.deletes_first.is_some() {
            return Err(self.unpreviewed_deletion_error(&self.subject.name));
        }

        let parent = Parent { is_unpreviewed: must_stop, ..self.as_parent(progress.deletes_first.as_ref()) };
        if progress.deletes_first.is_some() {
            self.warn_if_command_unreadable();
        }

        let is_gone = matches!(parent.risk, DependentRisk::Past | DependentRisk::Unpreviewed);
        if let Some(DeleteFirstReason::WithParent(stored_urn)) = progress.deletes_first {
            self.deployment.preview.mark_replaced_with_parent(stored_urn);
        } else if (is_gone || self.is_state_only()) && !parent.order_is_explicit {
            // A dependent can only block the deletion of an object that exists on a server.
            outputs = ReplacedOutputs::default();
        }
        self.cascades().begin(parent, Some(self.keys().stored(old_outputs)), progress.is_gone, outputs);

        // Log at info level, because the program may override the order and the engine does not report whether it does.
        if let Some(DeleteFirstReason::Conflict(common)) = progress.deletes_first {
            self.info_once(&format!(
                "the replacement of {:?} has the same {common}, so by default the old object is deleted first, with \
                 anything inside it",
                self.subject.name
            ));
            self.flush_log().await;
        }
        Ok(())
    }

    /// Starts a replacement if `--replace` names the resource. The engine then sends one Check, without the old state.
    fn begin_targeted_replacement(&self) {
        let cascades = self.cascades();
        if self.deployment.command.replaces(&self.subject.urn) && cascades.replacement().is_none() {
            let is_gone = false;
            cascades.begin(self.as_parent(None), None, is_gone, ReplacedOutputs::default());
        }
    }

    fn as_parent(&self, deletes_first: Option<&DeleteFirstReason>) -> Parent {
        let risk = match deletes_first {
            Some(DeleteFirstReason::Gone { is_previewed: true }) => DependentRisk::Past,
            Some(DeleteFirstReason::Gone { is_previewed: false }) => DependentRisk::Unpreviewed,
            // The update probes this resource's dependents for its parent, so they have that parent's risk.
            Some(DeleteFirstReason::WithParent(_)) => DependentRisk::Pending,
            _ if !self.deletes_remote_object() => DependentRisk::None,
            _ => DependentRisk::Pending,
        };
        Parent {
            urn: Some(self.subject.urn.clone()),
            risk,
            order_is_explicit: deletes_first.is_none(),
            is_unpreviewed: false,
            links: if self.progress().is_gone { CheckedLinks::None } else { self.checked_links(deletes_first) },
        }
    }

    /// Plans the new object of a replacement, to find out which outputs change.
    pub(super) async fn replaced_outputs(
        &self,
        old_outputs: &PropertyMap,
        inputs: PropertyMap,
    ) -> Result<ReplacedOutputs, RequestError> {
        let plan = self.plan_creation(inputs).await?;
        let (old, _) = inputs::root(old_outputs, self.fields(), inputs::Origin::State);
        let id = self.id_attribute(&old);
        Ok(ConflictDetector::new(self.fields(), &old, id.as_deref(), &plan).replaced_outputs())
    }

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

/// Marks sensitive and write-only inputs as secret, because Pulumi stores inputs.
pub(crate) fn mark_secret_inputs(inputs: PropertyMap, names: &ObjectNames) -> PropertyMap {
    inputs
        .into_iter()
        .map(|(name, value)| {
            let value = match names.by_pulumi(&name) {
                Some(field) if field.sensitive && !matches!(value, PropertyValue::Null) => value.into_secret(),
                Some(field) => mark_nested_secrets(value, &field.shape),
                None => value,
            };
            (name, value)
        })
        .collect()
}

fn mark_nested_secrets(value: PropertyValue, shape: &Shape) -> PropertyValue {
    match (value, shape) {
        (PropertyValue::Secret(inner), _) => PropertyValue::Secret(inner),
        (PropertyValue::Output(Output { value: Some(inner), secret, dependencies }), shape) => {
            let value = Some(Box::new(mark_nested_secrets(*inner, shape)));
            PropertyValue::Output(Output { value, secret, dependencies })
        }
        (PropertyValue::Object(entries), Shape::Object(names)) => {
            PropertyValue::Object(mark_secret_inputs(entries, names))
        }
        (PropertyValue::Object(entries), Shape::Map(element)) => PropertyValue::Object(
            entries.into_iter().map(|(key, value)| (key, mark_nested_secrets(value, element))).collect(),
        ),
        (PropertyValue::Array(items), Shape::List(element) | Shape::Set(element)) => {
            PropertyValue::Array(items.into_iter().map(|item| mark_nested_secrets(item, element)).collect())
        }
        // A flattened list or set is represented by its single element.
        (value @ PropertyValue::Object(_), Shape::List(element) | Shape::Set(element)) => {
            mark_nested_secrets(value, element)
        }
        (value, _) => value,
    }
}
