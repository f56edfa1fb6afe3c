//! Follows a replacement and its dependents from the engine's decision to the deletion.
//!
//! Before a delete-first replacement, the engine *probes* each dependent (`calculateDependentReplacements`): it calls
//! Diff with every dependent property unknown, and deletes the dependents that report a replacement. Terraform only
//! treats the attributes that change as unknown. The replaced resource therefore publishes a forecast, and a probe
//! restores every value that is not certain to change. The server may still remove a kept dependent, so one message
//! names them all.
//!
//! A kept dependent's own Diff has the real inputs. If a preview replaces it there, the update does so in the probe.

use denobridge_core::hinted::Hinted;
use denobridge_hosts::pulumi_state::{urn_name, urn_token};

use super::tracking::forecast::{ReplacedOutputs, ReplacementForecast};
use super::tracking::reach::Reach;
use super::tracking::shared_state::{Cascade, CascadeId, DependentRisk, Event, KeptDependent, Parent, Replacement};
use super::tracking::{Replacements, stack_records};
use crate::deployment::Deployment;
use crate::deployment::digest::{Digest, ResourceKey};
use crate::engine::EngineLog;
use crate::property_value::PropertyMap;
use crate::proto::pulumirpc::LogSeverity;
use crate::request::EngineRequest;

/// Tracks the replacements of a deployment, on behalf of the resource with this URN.
pub(crate) struct CascadeTracker<'a> {
    pub(crate) deployment: &'a Deployment,
    pub(crate) replacements: &'a Replacements,
    pub(crate) log: &'a EngineLog,
    pub(crate) urn: &'a str,
}

impl<'a> CascadeTracker<'a> {
    pub(crate) fn of(request: &'a EngineRequest, replacements: &'a Replacements) -> Self {
        Self { deployment: &request.deployment, replacements, log: &request.engine, urn: &request.subject.urn }
    }

    /// Starts the resource's replacement. The probes that follow belong to it.
    pub(super) fn begin(&self, parent: Parent, old: Option<ResourceKey>, is_gone: bool, outputs: ReplacedOutputs) {
        let forecast = ReplacementForecast::new(outputs, None);
        self.replacements.objects.remove(self.urn);
        self.deployment.preview.mark_shown(self.urn);
        self.replacements.journal.append(Event::ReplacementBegan { parent, old, is_gone, forecast });

        if let Some(error) = self.replacements.journal.error() {
            let problem = format!(
                "failed to share replacements with other provider instances, so their resources are not checked: \
                 {error}"
            );
            let message = Hinted::new(problem).or_hint("set TMPDIR to a writable directory");
            self.log.warn_once("", message);
        }
    }

    /// Returns the resource's replacement, if the engine has decided on one.
    pub(super) fn replacement(&self) -> Option<Replacement> {
        self.replacements.journal.state().replacement(self.urn)
    }

    /// Returns the risk to a dependent that is being probed.
    pub(super) fn risk(&self) -> DependentRisk {
        let state = self.replacements.journal.state();
        state.probing_cascade().map(|cascade| cascade.parent.risk).unwrap_or_default()
    }

    /// Returns the resource whose existing object the engine deletes after the current probes, if there is one.
    pub(super) fn parent_to_delete(&self) -> Option<Parent> {
        let state = self.replacements.journal.state();
        let parent = state.probing_cascade().map(|cascade| cascade.parent.clone()).unwrap_or_default();

        let replacement = parent.urn.as_ref().and_then(|urn| state.replacement(urn));
        let is_gone = replacement.is_some_and(|replacement| replacement.is_gone);
        (parent.risk == DependentRisk::Pending && !is_gone).then_some(parent)
    }

    /// Returns the probes that kept a resource although its parent's object is deleted.
    pub(super) fn probes_before_deletion(&self, key: &ResourceKey) -> Vec<KeptDependent> {
        let state = self.replacements.journal.state();
        let probes = state.probes_of(key).into_iter();

        probes
            .filter(|(cascade, dependent)| cascade.parent.risk == DependentRisk::Pending && !dependent.is_skipped)
            .map(|(_, dependent)| dependent.clone())
            .collect()
    }

    /// Returns `old_inputs` with unknowns in place of the parts of the probed `properties` that are certain to change.
    pub(super) fn predict(&self, old_inputs: &PropertyMap, properties: &[String]) -> PropertyMap {
        let mut inputs = old_inputs.clone();
        if let Some(cascade) = self.replacements.journal.state().probing_cascade() {
            for (_, input) in inputs.iter_mut().filter(|(name, _)| properties.contains(name)) {
                *input = cascade.forecast.predict(input);
            }
        }
        inputs
    }

    /// Adds a dependent that the engine will delete first. `outputs` is `None` if its new object could not be planned.
    pub(super) fn replace_dependent(
        &self,
        old: ResourceKey,
        is_remote: bool,
        is_gone: bool,
        outputs: Option<ReplacedOutputs>,
    ) {
        let forecast = outputs.map(|outputs| {
            let state = self.replacements.journal.state();
            ReplacementForecast::new(outputs, state.probing_cascade().map(|cascade| &cascade.forecast))
        });

        self.replacements.objects.remove(self.urn);
        self.deployment.preview.mark_shown(self.urn);
        self.deployment.preview.mark_replaced_with_parent(old.urn);

        let urn = self.urn.to_owned();
        self.replacements.journal.append(Event::DependentReplaced { urn, old, is_remote, is_gone, forecast });
    }

    /// Makes every plugin process check the resources that use this one.
    pub(super) fn mark_endangered(&self, reach: Reach) {
        // Released plugins reject a new event. This one matches no resource and has no record, so it is not announced.
        let dependent = KeptDependent { endangered: Some(self.urn.to_owned()), reach, ..KeptDependent::default() };
        self.replacements.journal.append(Event::DependentKept(dependent));
    }

    /// Adds a provider instance whose settings use the replaced resource.
    pub(crate) fn keep_provider(&self, instance: Digest) {
        if self.risk() != DependentRisk::None {
            self.replacements.journal.append(Event::ProviderKept { name: urn_name(self.urn).to_owned(), instance });
        }
    }

    /// Ends the probes of the previous replacement. The engine has finished them when it sends the next Check.
    pub(crate) fn end_probes(&self) {
        self.announce_for_other_plugin();

        let is_probing = self.replacements.journal.state().probing.is_some();
        if is_probing {
            self.replacements.journal.append(Event::ProbesEnded);
        }
    }

    /// Logs the kept dependents of a parent that belongs to another plugin.
    ///
    /// They are normally logged by the parent's Create or Delete, which this plugin never receives.
    pub(crate) fn announce_for_other_plugin(&self) {
        let cascade = {
            let state = self.replacements.journal.state();
            state.probing.filter(|id| state.cascade(*id).parent.urn.is_none())
        };
        if let Some(cascade) = cascade {
            self.announce(cascade);
        }
    }

    /// Logs the kept dependents of a replacement, unless they were already announced.
    pub(super) fn announce(&self, id: CascadeId) {
        {
            let state = self.replacements.journal.state();
            let cascade = state.cascade(id);
            if cascade.is_announced {
                return;
            }

            if let Some((severity, message)) = announcement(cascade) {
                self.log.line(severity, cascade.parent.urn.as_deref().unwrap_or_default(), message);
            }
        }

        self.replacements.journal.append(Event::DependentsAnnounced(id));
    }

    /// Logs and records the kept dependents before the old object is deleted.
    pub(super) fn begin_deletion(&self, replacement: Replacement) {
        self.announce(replacement.cascade);

        {
            let state = self.replacements.journal.state();
            let cascade = state.cascade(replacement.cascade);
            if !cascade.has_started {
                let keys: Vec<_> = cascade.kept.iter().filter_map(|dependent| dependent.record).collect();
                self.record(&keys);
            }
        }

        self.replacements.journal.append(Event::DeletionBegan(replacement.id));
    }

    /// Makes later updates on this machine check whether the resources exist.
    pub(super) fn record(&self, keys: &[ResourceKey]) {
        let Some(records) = stack_records(self.deployment, self.urn) else { return };
        if let Err(error) = records.add(keys) {
            let problem = format!("failed to record the dependents that the next update must check: {error}");
            let hint = "make PULUMI_HOME writable, or run `pulumi up --refresh` after this update";
            let message = Hinted::new(problem).or_hint(hint);
            self.log.warn_once("", message);
        }
    }
}

/// Returns the message that names the dependents that may be lost.
fn announcement(cascade: &Cascade) -> Option<(LogSeverity, String)> {
    let remote: Vec<_> = cascade.kept.iter().filter(|dependent| dependent.record.is_some()).collect();

    // Resources of different types can have the same name.
    let parent_name = cascade.parent.urn.as_deref().map(urn_name);
    let is_shared = |name: &str| parent_name == Some(name) && remote.iter().any(|dependent| dependent.name == name);
    let label = |name: &str, token: Option<&str>| match token {
        Some(token) if is_shared(name) => format!("{token} {name:?}"),
        _ => format!("{name:?}"),
    };

    let mut names: Vec<_> = remote.iter().map(|dependent| label(&dependent.name, dependent.token.as_deref())).collect();
    names.extend(cascade.providers.iter().map(|name| format!("the resources of provider {name:?}")));

    let subject = match names.split_last()? {
        (last, []) => last.clone(),
        (last, others) => format!("{} and {last}", others.join(", ")),
    };
    let is_singular = remote.len() == 1 && cascade.providers.is_empty();
    let (their, them) = if is_singular { ("its", "it") } else { ("their", "them") };

    let parent = match &cascade.parent.urn {
        Some(urn) => label(urn_name(urn), Some(urn_token(urn))),
        None => format!("{their} dependency"),
    };
    let cause = match cascade.parent.risk {
        DependentRisk::Pending => format!("if the server removes {them} when {parent} is deleted"),
        DependentRisk::Past => format!("because {parent} no longer exists"),
        DependentRisk::None | DependentRisk::Unpreviewed => return None,
    };

    // A later update can only recover dependents with an on-disk record. No record is written for the resources of a
    // dependent provider, or if the parent belongs to another plugin.
    let is_recorded = cascade.parent.urn.is_some() && cascade.providers.is_empty();
    let has_skipped = remote.iter().any(|dependent| dependent.is_skipped);
    let recovery = match (is_recorded, has_skipped) {
        (true, false) => "This update, or else the next one on this machine, creates each missing one again.",
        (true, true) => "If this command skips a missing one, the next `pulumi up` on this machine creates it again.",
        (false, _) => "This update creates each missing one again, unless it skips that resource or fails first.",
    };

    // The loss is expected if the program chose to delete first, or if the parent was already gone.
    let is_expected = cascade.parent.order_is_explicit || cascade.parent.risk == DependentRisk::Past;
    let severity = if is_expected && !has_skipped { LogSeverity::Info } else { LogSeverity::Warning };
    let problem = format!("{subject} may be lost, with {their} data, {cause}. {recovery}");
    let hint = "to find any other loss, run `pulumi up --refresh` afterwards";
    let message = Hinted::new(problem).or_hint(hint);
    Some((severity, message.to_string()))
}
