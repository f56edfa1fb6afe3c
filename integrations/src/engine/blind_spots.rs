//! Assesses blind spots: unknown or redacted values that a hook needed.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use denobridge_core::hinted::{HintLine, Hinted};
use parking_lot::Mutex;
use serde_json::Value as Json;

use super::effect::{HookPosition, ResponseEffect};
use super::{HookCall, Recheck};
use crate::Hook;
use crate::configuration::{DynamicMode, FailMode, Integration, ValueMode};
use crate::process::redacted_line;
use crate::protocol::{Action, HookResponse, HostKind, RequestedAction, Status};
use crate::redaction::KnownSecrets;
use crate::saved_plan::DeletionOrder;

/// The maximum number of blind spots that are reported for one response.
const MAX_REPORTED: usize = 20;

/// The maximum length of a path in a message, in characters.
const MAX_PATH_CHARS: usize = 200;

/// The fields of an event that describe the object after a planned change.
const PLANNED_STATES: [&str; 2] = ["proposed_state", "planned_state"];

/// A blind spot to report.
pub(super) struct BlindSpot {
    /// [`ResponseEffect::Warning`], unless the check is undecided.
    pub(super) effect: ResponseEffect,
    /// A message that names the resource and the attribute. It omits the hook, so that duplicates are equal.
    pub(super) message: String,
    /// The message of a finding, which already has the resource's address.
    finding_message: String,
    hint: &'static str,
}

impl BlindSpot {
    pub(super) fn is_undecided(&self) -> bool {
        self.effect != ResponseEffect::Warning
    }

    pub(super) fn hint_line(&self) -> String {
        HintLine(self.hint).to_string()
    }

    pub(super) fn to_lines(&self) -> Vec<String> {
        vec![self.message.clone(), self.hint_line()]
    }

    pub(super) fn to_finding_lines(&self) -> Vec<String> {
        vec![self.finding_message.clone(), self.hint_line()]
    }

    pub(super) fn to_hinted(&self) -> Hinted {
        Hinted::new(&self.message).or_hint(self.hint)
    }
}

/// Why an event lacks a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reason {
    Unknown,
    Redacted,
    /// The event does not list the path, which may belong to an earlier event.
    Unlisted,
}

impl Reason {
    /// Looks up `path` in the lists of `event`. Redaction takes precedence, because it outlasts the plan.
    fn of_path(event: &Json, path: &str) -> Self {
        if is_listed(&event["redacted"], path) {
            Self::Redacted
        } else if is_listed(&event["unknown"], path) {
            Self::Unknown
        } else {
            Self::Unlisted
        }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Redacted => "redacted",
            Self::Unlisted => "unknown or redacted",
        }
    }
}

/// Returns the fix for an unknown value.
fn unknown_hint(is_preview_file: bool) -> &'static str {
    if is_preview_file {
        "a preview's JSON also omits defaults; set the attribute to a known value, use `denobridge run -- pulumi up`, \
         or handle it in the policy with `inspect`"
    } else {
        "set the attribute to a known value, apply its dependencies first, or handle it in the policy with `inspect`"
    }
}

/// Returns the fix for a redacted value. It names only the settings that could reveal the value.
fn redacted_hint(integration: &Integration, host: HostKind) -> &'static str {
    let is_restricted = integration.values == ValueMode::None
        || integration.attributes.is_some()
        || integration.dynamic == DynamicMode::Omit;

    if is_restricted {
        "handle it in the policy with `inspect`; if it is not a secret, check the integration's `values`, \
         `attributes` and `dynamic` settings"
    } else if integration.values == ValueMode::Full {
        "handle it in the policy with `inspect`; no setting reveals this secret"
    } else if host == HostKind::Pulumi {
        "handle it in the policy with `inspect`; `values = \"full\"` reveals sensitive attributes and fields that are \
         redacted by name, but never a Pulumi secret"
    } else {
        "handle it in the policy with `inspect`; `values = \"full\"` reveals sensitive values and fields that are \
         redacted by name, such as `*_token`"
    }
}

fn hint(call: &HookCall<'_>, integration: &Integration, reason: Reason) -> &'static str {
    let has_plan_file = call.context.unit.is_some_and(|unit| unit.plan_file.is_some());

    match reason {
        Reason::Unknown => unknown_hint(has_plan_file && call.host.kind == HostKind::Pulumi),
        Reason::Redacted => redacted_hint(integration, call.host.kind),
        Reason::Unlisted => "handle unknown and redacted values in the policy with `inspect`",
    }
}

/// Identifies a warning that has been reported.
#[derive(PartialEq, Eq, Hash)]
struct WarningKey {
    integration: Arc<str>,
    plan_file: Option<Arc<str>>,
    urn: Option<Arc<str>>,
    message: String,
}

/// Decides which blind spots to report, and their effect.
pub(super) struct BlindSpots {
    /// The integrations that set `blind_spots = "undecided"`.
    strict: BTreeSet<Arc<str>>,
    warned: Mutex<HashSet<WarningKey>>,
}

impl BlindSpots {
    pub(super) fn new(strict: BTreeSet<Arc<str>>) -> Self {
        Self { strict, warned: Mutex::default() }
    }

    /// Returns the blind spots of a response to the event `payload`. Each warning is returned only once.
    pub(super) fn assess(
        &self,
        call: &HookCall<'_>,
        integration: &Integration,
        response: &HookResponse,
        payload: &str,
        known: &KnownSecrets,
    ) -> Vec<BlindSpot> {
        if response.blind_spots.is_empty() {
            return Vec::new();
        }

        let event: Json = serde_json::from_str(payload).unwrap_or_default();
        let effect = self.effect(call.hook, integration, response);
        let is_rechecked = is_rechecked(call, integration);

        let mut spots = Vec::new();
        for path in &response.blind_spots {
            let reason = Reason::of_path(&event, path);
            let planned_attribute = PLANNED_STATES.iter().find_map(|state| strip_parent(path, state));
            if is_rechecked && reason == Reason::Unknown && planned_attribute.is_some() {
                continue;
            }

            let attribute = planned_attribute.filter(|attribute| !attribute.is_empty()).unwrap_or(path);
            let attribute = redacted_line(attribute, MAX_PATH_CHARS, known);
            spots.push(describe(call, effect, &attribute, reason, hint(call, integration, reason)));
        }

        // An undecided check is reported every time, because each one must block its operation.
        spots.truncate(MAX_REPORTED);
        spots.retain(|spot| spot.is_undecided() || self.is_new_warning(call, integration, spot));
        spots
    }

    /// Returns the effect of a blind spot. An undecided check has the effect of a missing response.
    fn effect(&self, hook: Hook, integration: &Integration, response: &HookResponse) -> ResponseEffect {
        let is_strict = integration.fail_mode == FailMode::Hard && self.strict.contains(&integration.name);
        let has_denied =
            response.result.status == Status::Fail || response.result.action == Some(RequestedAction::Halt);
        if !is_strict || has_denied {
            return ResponseEffect::Warning;
        }

        match HookPosition::from_hook(hook) {
            HookPosition::Before => ResponseEffect::Denied,
            HookPosition::AfterRead => ResponseEffect::Error,
            HookPosition::AfterPlanStage => ResponseEffect::ApplyDenied,
            // The change has been made, and an error would taint a new resource.
            HookPosition::AfterChange | HookPosition::AfterApplyStage => ResponseEffect::Warning,
        }
    }

    fn is_new_warning(&self, call: &HookCall<'_>, integration: &Integration, spot: &BlindSpot) -> bool {
        self.warned.lock().insert(WarningKey {
            integration: Arc::clone(&integration.name),
            plan_file: call.context.unit.and_then(|unit| unit.plan_file.clone()),
            urn: call.context.change.and_then(|change| change.resource.urn.clone()),
            message: spot.message.clone(),
        })
    }
}

/// Returns `true` if this command is certain to call the same hook again before it applies the change.
///
/// Another hook does not count, because it may check other values.
fn is_rechecked(call: &HookCall<'_>, integration: &Integration) -> bool {
    let change = call.context.change;
    let order = change.map(|change| change.deletion_order).unwrap_or_default();

    // A check that follows the deletion of a replaced object comes too late.
    match (call.context.recheck, call.hook) {
        (Some(Recheck::Analyzer), Hook::PrePlan | Hook::PostPlan | Hook::PreApply) => {
            order != DeletionOrder::BeforePlan
        }
        (Some(Recheck::Provider), Hook::PreApply) => order == DeletionOrder::AfterCreation,
        (Some(Recheck::Provider), Hook::PrePlan | Hook::PostPlan) => {
            let action = change.and_then(|change| change.action);
            let is_planned_again = matches!(action, Some(Action::Create | Action::Update | Action::Replace));
            integration.replan_events && is_planned_again && order != DeletionOrder::BeforePlan
        }
        _ => false,
    }
}

fn describe(
    call: &HookCall<'_>,
    effect: ResponseEffect,
    attribute: &str,
    reason: Reason,
    hint: &'static str,
) -> BlindSpot {
    // A provider's own event may lack the address that the checked plan has.
    let subject = match call.context.change {
        Some(change) => call.context.qualify(&change.address()),
        None => call.subject(),
    };

    let problem = if effect == ResponseEffect::Warning { "could not check" } else { "cannot decide without" };
    let preposition = if call.type_name.is_some() { "of" } else { "at" };
    let cause = format!("the value is {}", reason.description());
    let message = format!("{problem} `{attribute}` {preposition} {subject}: {cause}");

    let finding_message =
        if call.type_name.is_some() { format!("{problem} `{attribute}`: {cause}") } else { message.clone() };
    BlindSpot { effect, message, finding_message, hint }
}

/// Returns `true` if `lists`, an event's `unknown` or `redacted` field, has `path` or one of its ancestors.
fn is_listed(lists: &Json, path: &str) -> bool {
    lists.as_object().into_iter().flatten().any(|(state, listed)| {
        let Some(attribute) = strip_parent(path, state) else { return false };

        let mut listed = listed.as_array().into_iter().flatten().filter_map(Json::as_str);
        listed.any(|parent| parent.is_empty() || strip_parent(attribute, parent).is_some())
    })
}

/// Returns `path` relative to `parent`, or `None` if it is neither `parent` nor one of its descendants.
fn strip_parent<'a>(path: &'a str, parent: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(parent)?;
    if rest.is_empty() || rest.starts_with('[') { Some(rest) } else { rest.strip_prefix('.') }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::configuration::Program;
    use crate::engine::{CallContext, Label};
    use crate::protocol::{Host, Operation, Phase, Run, Stage};

    fn policy(fail_mode: FailMode) -> Integration {
        Integration { fail_mode, ..Integration::new("policy", Program::Command(Vec::new()), "") }
    }

    fn strict() -> BlindSpots {
        BlindSpots::new(["policy".into()].into())
    }

    /// Assesses a response to an event in which `acl` is unknown and `key` is redacted.
    fn assess(
        spots: &BlindSpots,
        integration: &Integration,
        (hook, recheck): (Hook, Option<Recheck>),
        status: &str,
        path: &str,
    ) -> Vec<BlindSpot> {
        let host = Host { name: "terraform".to_owned(), version: None, kind: HostKind::Terraform };
        let run = Run {
            id: "run".into(),
            seq: 0,
            host: host.kind,
            operation: Operation::Apply,
            stage: Stage::Plan,
            pass: 1,
            phase: Phase::Plan,
            workspace: None,
            project: None,
            provider: None,
        };

        let recipients = BTreeSet::new();
        let context = CallContext { recheck, ..CallContext::default() };
        let call = HookCall {
            type_name: Some("bucket"),
            label: Label::from_address("bucket.logs"),
            ..HookCall::for_stage(hook, &run, &host, &recipients, context)
        };

        let event = json!({
            "unknown": { "planned_state": ["acl", "key"], "proposed_state": ["acl"], "provider_config": [""] },
            "redacted": { "planned_state": ["key"] },
        });
        let response = HookResponse::from_json(&json!({ "status": status, "blind_spots": [path] })).unwrap();
        spots.assess(&call, integration, &response, &event.to_string(), &KnownSecrets::default())
    }

    #[test]
    fn warns_once_per_attribute() {
        let spots = BlindSpots::new(BTreeSet::new());
        let messages = |hook, path| -> Vec<String> {
            let found = assess(&spots, &policy(FailMode::Hard), (hook, None), "pass", path);
            found.into_iter().map(|spot| spot.message).collect()
        };

        assert_eq!(
            messages(Hook::PrePlan, "proposed_state.acl"),
            ["could not check `acl` of bucket.logs: the value is unknown"]
        );
        assert_eq!(messages(Hook::PostPlan, "planned_state.acl"), [""; 0]);
        assert_eq!(
            messages(Hook::PostPlan, "planned_state.key[0]"),
            ["could not check `key[0]` of bucket.logs: the value is redacted"]
        );
        assert_eq!(
            messages(Hook::PostPlan, "planned_state.acls\u{1b}[0m"),
            ["could not check `acls` of bucket.logs: the value is unknown or redacted"]
        );
    }

    #[test]
    fn finding_omits_the_resource() {
        let found = assess(&strict(), &policy(FailMode::Hard), (Hook::PostPlan, None), "pass", "planned_state.acl");
        assert_eq!(found[0].to_finding_lines()[0], "cannot decide without `acl`: the value is unknown");
    }

    #[test]
    fn hints_match_the_cause() {
        let hint = |values, host| redacted_hint(&Integration { values, ..policy(FailMode::Hard) }, host);

        assert!(hint(ValueMode::Redacted, HostKind::Terraform).contains("redacted by name"));
        assert!(hint(ValueMode::Redacted, HostKind::Pulumi).contains("never a Pulumi secret"));
        assert!(hint(ValueMode::Full, HostKind::Pulumi).contains("no setting reveals"));
        assert!(hint(ValueMode::None, HostKind::Terraform).contains("`attributes`"));
        assert!(unknown_hint(true).contains("omits defaults"));
    }

    #[test]
    fn blocks_only_open_decisions() {
        let table = [
            (FailMode::Hard, Hook::PreApply, "pass", ResponseEffect::Denied),
            (FailMode::Hard, Hook::PostPlan, "warn", ResponseEffect::Error),
            (FailMode::Hard, Hook::PlanStageComplete, "pass", ResponseEffect::ApplyDenied),
            (FailMode::Hard, Hook::PostPlan, "fail", ResponseEffect::Warning),
            (FailMode::Hard, Hook::PostApply, "pass", ResponseEffect::Warning),
            (FailMode::Soft, Hook::PreApply, "pass", ResponseEffect::Warning),
        ];

        for (fail_mode, hook, status, effect) in table {
            let found = assess(&strict(), &policy(fail_mode), (hook, None), status, "planned_state.acl");
            assert_eq!(found[0].effect, effect, "{fail_mode:?} {hook} {status}");
        }
    }

    #[test]
    fn defers_only_certain_rechecks() {
        let table = [
            (Hook::PostPlan, Some(Recheck::Analyzer), "planned_state.acl", true),
            (Hook::PreApply, Some(Recheck::Provider), "planned_state.acl", true),
            (Hook::PostPlan, Some(Recheck::Provider), "planned_state.acl", false),
            (Hook::PreApply, None, "planned_state.acl", false),
            (Hook::PreApply, Some(Recheck::Analyzer), "planned_state.key", false),
            (Hook::PreApply, Some(Recheck::Provider), "provider_config.region", false),
        ];

        // The assessments share their state, to show that a repeated blind spot blocks again.
        let spots = strict();
        for (hook, recheck, path, is_deferred) in table {
            let found = assess(&spots, &policy(FailMode::Hard), (hook, recheck), "pass", path);
            assert_eq!(found.is_empty(), is_deferred, "{hook} {recheck:?} {path}");
        }
    }
}
