//! Uses Pulumi's update plan to block unpreviewed deletions, which policy packs never receive.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_core::hinted::Hinted;
use denobridge_core::well_known::NOT_IN_SAVED_PLAN;
use denobridge_hosts::pulumi_command::CommandLine;
use denobridge_hosts::pulumi_preview::EngineEvent;
use serde_json::{Map, Value as Json, json};

use super::{path_flag, preview};
use crate::enforcement::child::Termination;
use crate::enforcement::print_line;
use crate::protocol::Action;
use crate::pulumi_preview::{Preview, PreviewStep, Properties};

/// Pulumi's encoding of an unknown value. In a plan, it matches every value.
pub(super) const UNKNOWN: &str = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

/// The result of one preview and its update.
pub(super) struct UpdateResult {
    pub(super) termination: Termination,
    /// Whether the plan kept a provider from restoring an object that a replacement removed.
    pub(super) has_lost_objects: bool,
}

impl From<Termination> for UpdateResult {
    fn from(termination: Termination) -> Self {
        Self { termination, has_lost_objects: false }
    }
}

/// Returns the reason that the update needs an update plan, or `None` if it does not need one.
pub(super) fn reason(steps: &[PreviewStep], has_analyzer: bool) -> Option<String> {
    if !has_analyzer {
        return Some("this version of Pulumi cannot load denobridge's policy pack".to_owned());
    }

    let mut resources = steps.iter().filter(|step| !step.is_component);
    let unguarded_step =
        resources.find(|step| !step.is_guarded && !matches!(step.action, Action::Create | Action::Delete))?;
    Some(format!("nothing else keeps the provider {} from deleting a resource unchecked", unguarded_step.provider))
}

/// Relaxes the update plan in `file` so that it allows any outputs and, if the analyzer checks them, any inputs.
///
/// The plan format always constrains dependencies, options and the names of new properties.
pub(super) fn relax(file: &Path, preview: &Preview, steps: &[PreviewStep], has_analyzer: bool) -> io::Result<()> {
    let mut plan: Json = serde_json::from_slice(&std::fs::read(file)?)?;
    let Some(resources) = plan.get_mut("resourcePlans") else { return Ok(()) };

    for step in preview.steps.iter().filter(|step| step.new_state.is_some()) {
        let Some(resource) = resources.get_mut(&step.urn) else { continue };
        let Some(goal @ Json::Object(_)) = resource.get_mut("goal") else { continue };

        let old = step.old_state.as_ref();
        allow_any_values(&mut goal["outputDiff"], old.and_then(|old| old.outputs.as_ref()));
        if has_analyzer {
            allow_any_values(&mut goal["inputDiff"], old.and_then(|old| old.inputs.as_ref()));
        }
    }

    if steps.iter().any(|step| step.action == Action::Replace) {
        allow_repairs(resources, steps);
    }

    std::fs::write(file, plan.to_string())
}

/// Rewrites a plan's `diff` so that each of its properties, and each property in `old`, may have any value.
///
/// When a plan adds or updates a property with an unknown value, Pulumi also lets the property be unchanged or absent.
fn allow_any_values(diff: &mut Json, old: Option<&Properties>) {
    let mut adds = Map::new();
    if let Json::Object(added) = &diff["adds"] {
        for name in added.keys() {
            adds.insert(name.clone(), UNKNOWN.into());
        }
    }

    let updated = diff["updates"].as_object().into_iter().flat_map(Map::keys).map(String::as_str);
    let deleted = diff["deletes"].as_array().into_iter().flatten().filter_map(Json::as_str);
    let stored = old.into_iter().flatten().filter(|(_, value)| !value.is_null()).map(|(name, _)| name.as_str());

    let mut updates = Map::new();
    for name in updated.chain(deleted).chain(stored) {
        if !adds.contains_key(name) {
            updates.insert(name.to_owned(), UNKNOWN.into());
        }
    }

    *diff = json!({"adds": adds, "updates": updates});
}

/// Allows updates that restore objects removed by a replacement, such as the grants on a schema.
///
/// The preview cannot predict these updates. Only participating providers perform them, and integrations check each
/// update before it is applied.
fn allow_repairs(resources: &mut Json, steps: &[PreviewStep]) {
    for step in steps {
        // The resources of other plugins have a Pulumi token (`package:module:Type`) as their type.
        if step.action != Action::NoOp || step.type_name.contains(':') {
            continue;
        }

        if let Some(resource) = resources.get_mut(&*step.urn)
            && let Some(operations) = resource.get_mut("steps")
            && *operations == json!(["same"])
        {
            // A planned `update` also allows `same`.
            *operations = json!(["update"]);
        }
    }
}

/// Constrains the update to the plan. Returns the path of the update's event log.
pub(super) fn attach(update: &mut Command, line: &CommandLine, plan: &Path) -> PathBuf {
    update.arg(path_flag("plan", plan));
    if let Some(log) = line.option("event-log") {
        return line.working_dir().join(log);
    }

    let log = plan.with_file_name("update-events");
    preview::log_events(update, &log);
    log
}

/// Explains a failure caused by the update plan. An update that only skipped unneeded steps counts as successful.
pub(super) fn explain_result(mut termination: Termination, log: &Path, reason: &str) -> UpdateResult {
    let events = File::open(log).map(|log| UpdateEvents::read(BufReader::new(log))).unwrap_or_default();

    if matches!(termination, Termination::Code(1..)) {
        if events.has_only_unneeded_steps() {
            print_line(
                "denobridge run: the update is complete. The errors above only name previewed steps that it did not need",
            );
            termination = Termination::Code(0);
        } else if events.may_violate_plan() {
            let message = format!(
                "denobridge run: Pulumi stops an update that differs from its update plan. The checked preview is used \
                 as that plan, because {reason}"
            );
            let hint = "if the program differs from its preview on every run, pass `--no-update-plan` to \
                 `denobridge run`. All other checks still apply";
            print_line(&Hinted::new(message).or_hint(hint).to_string());
        }
    }

    UpdateResult { termination, has_lost_objects: events.has_lost_objects }
}

/// A summary of an update's event log. The engine reports plan violations only as text.
#[derive(Default)]
struct UpdateEvents {
    errors: Vec<String>,
    has_updated: bool,
    has_policy_violation: bool,
    has_lost_objects: bool,
}

impl UpdateEvents {
    fn read(log: impl BufRead) -> Self {
        let mut events = Self::default();

        for event in serde_json::Deserializer::from_reader(log).into_iter::<EngineEvent>() {
            let Ok(event) = event else { return Self::default() };
            let message = event.diagnostic_event["message"].as_str().unwrap_or_default();

            // The engine's final "update failed" line is not a separate error. That line may contain color directives.
            let is_closing_line = message.replace("<{%reset%}>", "").trim() == "update failed";
            let is_error = event.diagnostic_event["severity"] == "error" || event.res_op_failed_event.is_some();
            if is_error && !is_closing_line {
                events.errors.push(message.to_owned());
            }

            events.has_updated |= event.summary_event.is_some_and(|summary| summary["isPreview"] == false);
            events.has_policy_violation |= event.policy_event["enforcementLevel"] == "mandatory";
            events.has_lost_objects |= message.contains(NOT_IN_SAVED_PLAN);
        }

        events
    }

    /// Returns `true` if the update finished, and its only errors are about planned steps that it did not need.
    ///
    /// This happens when a value that was unknown in the preview makes a replacement unnecessary.
    fn has_only_unneeded_steps(&self) -> bool {
        self.has_updated
            && !self.has_policy_violation
            && !self.errors.is_empty()
            && self.errors.iter().all(|error| error.contains("expected resource operations for"))
    }

    fn may_violate_plan(&self) -> bool {
        // The engine reports no error if a stack's outputs violate the plan.
        if self.errors.is_empty() {
            return self.has_updated && !self.has_policy_violation;
        }

        self.errors.iter().any(|error| error.contains("violates plan") || error.contains("by the plan"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(message: &str) -> Json {
        json!({"diagnosticEvent": {"severity": "error", "message": message}})
    }

    #[test]
    fn other_failures_are_not_blamed_on_plan() {
        let unneeded = error("expected resource operations for b");
        let summary = json!({"summaryEvent": {"isPreview": false}});

        for failure in [error("role already exists"), json!({"policyEvent": {"enforcementLevel": "mandatory"}})] {
            let events = UpdateEvents::read(format!("{failure}{unneeded}{summary}").as_bytes());
            assert!(!events.has_only_unneeded_steps());
            assert!(!events.may_violate_plan());
        }
    }
}
