//! Check: validates a program's inputs.

use std::borrow::Cow;
use std::sync::Arc;

use denobridge_sdk_gen::PropertyPath;

use crate::deployment::DeleteFirstReason;
use crate::deployment::forecast::ReplacedOutputs;
use crate::deployment::shared_state::{CheckedLinks, DependentRisk, Parent};
use crate::errors::RequestError;
use crate::naming::autoname::AutonamingOptions;
use crate::naming::legacy_names;
use crate::property_value::{PropertyMap, PropertyValue};
use crate::proto::pulumirpc::CheckFailure;
use crate::replacement::conflict::ConflictDetector;
use crate::request::EngineRequest;
use crate::secrets::sensitive_inputs::mark_secret_inputs;
use crate::state;
use crate::translate::{inputs, outputs};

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
}
