//! Extends events with fields that come from a saved plan or the working directory.
//!
//! The fields are added to the JSON, because the code that builds an event knows neither the plan nor the recipient.

use std::sync::Arc;

use serde::Serialize;
use serde_json::{Value as Json, json};

use super::PostponedChecks;
use super::blind_spots::PLANNED_STATES;
use super::unset_arguments::{Derivation, UnsetArguments, without_indices};
use crate::configuration::{Inclusion, Integration};
use crate::redaction::{self, KnownSecrets, View};
use crate::saved_plan::{InstanceChange, ProviderSettings, SavedPlan};
use crate::unit::Unit;

/// The root module, plan and planned change that a hook call refers to.
#[derive(Clone, Copy, Default)]
pub(crate) struct CallContext<'a> {
    pub(crate) unit: Option<&'a Unit>,
    /// The planned change of the event's resource.
    pub(crate) change: Option<&'a InstanceChange>,
    /// The provider's settings, used when `change` is `None`.
    pub(crate) settings: Option<&'a ProviderSettings>,
    /// The unset arguments of the event's planned state.
    pub(crate) unset: Option<&'a UnsetArguments>,
    /// The saved plan, if the recipients set `include = ["plan"]`.
    pub(crate) plan: Option<&'a SavedPlan>,
    /// Whether the call checks a finished plan. A check continues after a denial, to report every violation.
    pub(crate) is_check: bool,
    /// The source of the events that this command sends for `change` once its inputs are known, if any.
    pub(crate) recheck: Option<Recheck>,
    /// Collects the checks that rely on `recheck`, if that second check is not certain yet.
    pub(crate) postponed: Option<&'a PostponedChecks>,
    /// The planned changes that a provider's request may belong to, if it has no address.
    pub(crate) candidates: &'a [Arc<InstanceChange>],
}

/// The source of a second check of a change, which precedes the change itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recheck {
    /// A participating provider, which sends `pre-apply` and repeats its plan events.
    Provider,
    /// The policy pack of `denobridge run`, which sends the plan events and `pre-apply` again.
    Analyzer,
}

impl CallContext<'_> {
    /// Serializes `event` and adds the context fields that every recipient receives.
    pub(super) fn annotate(&self, event: impl Serialize) -> Json {
        // Cannot fail: all map keys are strings.
        let mut event = serde_json::to_value(event).unwrap_or_default();

        if let Some(unit) = self.unit {
            event["run"]["root_module"] = json!(unit.root_module);
            if let Some(file) = &unit.plan_file {
                event["run"]["plan_file"] = json!(file);
            }
        }

        let Some(change) = self.change else { return event };
        if let Some(previous) = &change.previous {
            previous.annotate(&mut event);
        }
        if change.is_import {
            event["import"] = true.into();
        }
        if change.is_removal {
            event["removed_from_state"] = true.into();
        }

        event
    }

    /// Returns the event with the data that `integration` requests through `include`, or `None` if none applies.
    pub(super) fn with_inclusions(
        &self,
        integration: &Integration,
        known: &KnownSecrets,
        event: impl FnOnce() -> Json,
    ) -> Option<Json> {
        let includes_settings = integration.includes(Inclusion::ProviderSettings);

        // The caller sets `plan` only for recipients with `include = ["plan"]`.
        if let Some(plan) = self.plan {
            let mut event = event();
            let document = plan.visible_document(integration, includes_settings, known);
            event["plan"] = document.value;
            event["redacted"]["plan"] = document.redacted.into();
            return Some(event);
        }
        if !includes_settings {
            return None;
        }

        // Only events that propose or describe a resource change carry the provider's settings.
        let mut event = event();
        if event.get("proposed_state").is_none() && !event["action"].is_string() {
            return None;
        }

        // Prefer the settings of the change's own provider. If no settings are available, report them as unknown.
        let unknown = ProviderSettings::unknown();
        let settings = match self.change {
            Some(change) => &*change.provider_settings,
            None => self.settings.unwrap_or(&unknown),
        };
        let state = redaction::project(&settings.block, &settings.value, &View::from(integration), known);

        event["provider_config"] = state.value;
        event["redacted"]["provider_config"] = state.redacted.into();
        event["unknown"]["provider_config"] = state.unknown.into();
        Some(event)
    }

    /// Lists the unknown values of `event` that come from the configuration, as opposed to the provider.
    pub(super) fn add_unknown_arguments(&self, event: &mut Json) {
        // A provider has the evaluated configuration, but a finished plan often cannot prove that an argument is set.
        let planned = self.change.filter(|_| self.is_check);
        let is_argument = |path: &str| match self.unset {
            Some(unset) if unset.get(path).is_some() => false,
            Some(unset) if unset.is_configured(path) => true,
            _ => planned.is_some_and(|change| change.may_configure(&Vec::from_iter(without_indices(path).split('.')))),
        };

        let arguments = select_unknown(event, |path| is_argument(path) || self.derivation(path).is_some());
        if !arguments.is_empty() {
            event["unknown_arguments"] = arguments.into();
        }
    }

    /// Adds the cause of each unknown value that the provider derives from another argument.
    pub(super) fn add_derived_causes(&self, event: &mut Json) {
        for path in select_unknown(event, |path| self.derivation(path).is_some()) {
            event["unknown_causes"][path] = "derived".into();
        }
    }

    /// Returns the argument from which the provider derives the unknown attribute at `path`, if there is one.
    pub(super) fn derivation(&self, path: &str) -> Option<Derivation> {
        let unset = self.unset;
        if unset.is_some_and(|unset| unset.get(path).is_some() || unset.is_configured(path)) {
            return None;
        }

        unset
            .and_then(|unset| unset.derivation(path))
            .or_else(|| self.change?.find_prefix(path).map(Derivation::Prefix))
    }

    /// Prefixes `subject` with its root module, unless the root module is the working directory.
    pub(super) fn qualify(&self, subject: &str) -> String {
        match self.unit {
            Some(Unit { root_module: Some(root), is_elsewhere: true, .. }) => format!("{root}: {subject}"),
            _ => subject.to_owned(),
        }
    }
}

/// Returns the full path of each unknown planned value whose path within its state satisfies `predicate`.
fn select_unknown(event: &Json, predicate: impl Fn(&str) -> bool) -> Vec<String> {
    let mut selected = Vec::new();
    for state in PLANNED_STATES {
        let paths = event["unknown"][state].as_array().into_iter().flatten().filter_map(Json::as_str);
        selected.extend(paths.filter(|path| predicate(path)).map(|path| format!("{state}.{path}")));
    }
    selected
}
