//! Assesses blind spots: unknown or redacted values that a hook needed.

mod hints;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use denobridge_core::hinted::{HintLine, Hinted};
use parking_lot::Mutex;
use serde_json::Value as Json;

use super::effect::{HookPosition, ResponseEffect};
use super::unset_arguments::{Derivation, UnsetArguments};
use super::waiting::Waiting;
use super::{HookCall, candidates};
use crate::Hook;
use crate::configuration::{BlindSpotMode, FailMode, Integration};
use crate::process::redacted_line;
use crate::protocol::{HookResult, HostKind};
use crate::redaction::KnownSecrets;

/// The maximum number of blind spots that are reported for one response.
const MAX_REPORTED: usize = 20;

/// The maximum length of a path in a message, in characters.
const MAX_PATH_CHARS: usize = 200;

/// The fields of an event that describe the object after a planned change.
pub(super) const PLANNED_STATES: [&str; 2] = ["proposed_state", "planned_state"];

/// The fields of an event that are null if a reviewed file is outside a root module.
const LOCATION_FIELDS: [&str; 2] = ["run.root_module", "run.workspace"];

/// The part of an event from which literals are withheld.
const PLAN_CONFIGURATION: &str = "plan.configuration";

/// A blind spot to report.
pub(super) struct BlindSpot {
    /// [`ResponseEffect::Warning`], unless the check is undecided.
    pub(super) effect: ResponseEffect,
    /// A message that names the resource and the attribute. It omits the hook, so that duplicates are equal.
    pub(super) message: String,
    /// The message of a finding, which already has the resource's address.
    finding_message: String,
    hint: Option<String>,
    /// Whether the message covers a whole plan instead of one resource.
    pub(super) is_general: bool,
    /// Whether the check is undecided only if the apply cannot repeat it.
    pub(super) is_postponed: bool,
}

impl BlindSpot {
    fn general(message: String, hint: Option<&str>) -> Self {
        let hint = hint.map(str::to_owned);
        let effect = ResponseEffect::Warning;
        Self { effect, finding_message: message.clone(), message, hint, is_general: true, is_postponed: false }
    }

    pub(super) fn is_undecided(&self) -> bool {
        self.effect != ResponseEffect::Warning
    }

    pub(super) fn hint_line(&self) -> String {
        self.hint.as_deref().map(|hint| HintLine(hint).to_string()).unwrap_or_default()
    }

    pub(super) fn to_lines(&self) -> Vec<String> {
        self.lines(&self.message)
    }

    pub(super) fn to_finding_lines(&self) -> Vec<String> {
        self.lines(&self.finding_message)
    }

    fn lines(&self, message: &str) -> Vec<String> {
        [message.to_owned(), self.hint_line()].into_iter().filter(|line| !line.is_empty()).collect()
    }

    pub(super) fn to_hinted(&self) -> Hinted {
        Hinted::new(&self.message).or_optional_hint(self.hint.as_deref())
    }
}

/// Why an event lacks a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reason<'a> {
    Unknown,
    /// The value is unknown because the configuration does not set this argument.
    Unset(&'a str),
    Redacted,
    /// The value is the address of a request that matches several planned changes.
    Ambiguous,
    /// The event does not list the path, which may belong to an earlier event.
    Unlisted,
}

impl<'a> Reason<'a> {
    /// Looks up `path` in the lists of an event. Redaction takes precedence, because it outlasts the plan.
    fn of_path(hidden: &HiddenPaths, unset: Option<&'a UnsetArguments>, path: &str) -> Self {
        if path == candidates::BLIND_SPOT {
            return Self::Ambiguous;
        }
        if find_listed(&hidden.redacted, path).is_some() {
            return Self::Redacted;
        }
        let Some(listed) = find_listed(&hidden.unknown, path) else { return Self::Unlisted };

        let argument = planned_attribute(listed).and_then(|attribute| unset?.get(attribute));
        argument.map_or(Self::Unknown, Self::Unset)
    }

    fn description(self) -> &'static str {
        match self {
            Self::Unknown => "unknown",
            Self::Unset(_) => "unknown, because the argument is not set",
            Self::Redacted => "redacted",
            Self::Ambiguous => {
                "ambiguous, and the policy denies the change for only some of the resources that match it"
            }
            Self::Unlisted => "unknown or redacted",
        }
    }
}

/// One response of an integration, and the facts that decide how its blind spots are reported.
struct Assessment<'a> {
    call: &'a HookCall<'a>,
    integration: &'a Integration,
    mode: BlindSpotMode,
    waiting: Waiting,
    has_denied: bool,
    hidden: HiddenPaths,
    known: &'a KnownSecrets,
}

impl Assessment<'_> {
    /// Returns the report for a read of `path`, or `None` if the decision is postponed.
    fn assess_read(&self, path: &str) -> Option<BlindSpot> {
        if LOCATION_FIELDS.contains(&path) {
            let message = format!("read `{path}`, which is null because the file is not in a root module or project");
            let spot = BlindSpot::general(message, Some("pass --root-module or --plan-dir"));
            return Some(BlindSpot { effect: self.effect(Reason::Unknown), ..spot });
        }

        let unset =
            self.call.context.unset.filter(|_| self.has_denied || self.mode == BlindSpotMode::UndecidedUnlessUnset);
        let reason = Reason::of_path(&self.hidden, unset, path);

        match reason {
            _ if self.has_denied => Some(self.describe(path, reason)),
            Reason::Unknown if self.stays_unknown(path) => Some(self.describe(path, reason)),
            Reason::Unknown if planned_attribute(path).is_some() && self.waiting == Waiting::Possible => {
                self.call.context.postponed?;
                let spot = self.describe(path, reason);
                Some(BlindSpot { is_postponed: spot.is_undecided() && !self.is_result(path), ..spot })
            }
            Reason::Unset(argument) => {
                let argument = self.printable(argument);
                let type_name = self.call.type_name.unwrap_or_default();
                let message = format!(
                    "could not check `{argument}` of {type_name} where it is not set: the server chooses the value"
                );
                Some(BlindSpot::general(message, None))
            }
            _ => Some(self.describe(path, reason)),
        }
    }

    /// Returns `true` if a second check cannot know the value, so that waiting would only stop the apply halfway.
    fn stays_unknown(&self, path: &str) -> bool {
        let context = &self.call.context;
        let Some(attribute) = planned_attribute(path) else { return false };

        match (context.derivation(attribute), context.change) {
            (Some(Derivation::Prefix(_)), _) => true,
            (_, None) => false,
            (Some(Derivation::Tags), Some(change)) => change.has_final_tags(),
            (None, Some(change)) => {
                // A Pulumi preview also lacks the defaults of a provider whose settings are unknown.
                let is_pulumi = self.call.host.kind == HostKind::Pulumi;
                let is_result = if is_pulumi { attribute == "id" } else { self.is_result(path) };
                is_result && change.proposed.is_wholly_known()
            }
        }
    }

    /// Returns `true` if only the provider sets the attribute of `path`, so that a second plan is unlikely to know it.
    fn is_result(&self, path: &str) -> bool {
        let name = planned_attribute(path).and_then(|attribute| attribute.split(['.', '[']).next()).unwrap_or_default();
        let Some(change) = self.call.context.change else { return false };

        // A Pulumi preview has no schema, but it separates inputs from outputs.
        if self.call.host.kind == HostKind::Pulumi {
            return !change.may_configure(&[name]);
        }

        // Terraform's legacy plugin SDK declares `id` as optional.
        change
            .block
            .attribute(name)
            .is_some_and(|attribute| attribute.computed && (!attribute.optional || name == "id"))
    }

    /// Returns the effect of a blind spot. An undecided check has the effect of a missing response.
    fn effect(&self, reason: Reason<'_>) -> ResponseEffect {
        let is_strict = self.mode != BlindSpotMode::Warn || reason == Reason::Ambiguous;
        if !is_strict || self.integration.fail_mode != FailMode::Hard || self.has_denied {
            return ResponseEffect::Warning;
        }

        match HookPosition::from_hook(self.call.hook) {
            HookPosition::Before => ResponseEffect::Denied,
            HookPosition::AfterRead => ResponseEffect::Error,
            HookPosition::AfterPlanStage => ResponseEffect::ApplyDenied,
            // The change has been made, and an error would taint a new resource.
            HookPosition::AfterChange | HookPosition::AfterApplyStage => ResponseEffect::Warning,
        }
    }

    fn describe(&self, path: &str, reason: Reason<'_>) -> BlindSpot {
        let call = self.call;
        let effect = self.effect(reason);
        let attribute = planned_attribute(path).filter(|attribute| !attribute.is_empty());
        let attribute = self.printable(attribute.unwrap_or(path));

        // A provider's own event may lack the address that the checked plan has.
        let subject = match call.context.change {
            Some(change) => call.context.qualify(&change.address()),
            None => call.subject(),
        };

        let problem = match effect {
            _ if self.has_denied => "failed the check after reading",
            ResponseEffect::Warning => "could not check",
            _ => "cannot decide without",
        };
        let preposition = if call.type_name.is_some() { "of" } else { "at" };
        let cause = format!("the value is {}", reason.description());
        let message = format!("{problem} `{attribute}` {preposition} {subject}: {cause}");

        let finding_message =
            if call.type_name.is_some() { format!("{problem} `{attribute}`: {cause}") } else { message.clone() };
        let hint = self.hint(path, reason);
        BlindSpot { effect, message, finding_message, hint, is_general: false, is_postponed: false }
    }

    fn printable(&self, path: &str) -> String {
        redacted_line(path, MAX_PATH_CHARS, self.known)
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
#[derive(Default)]
pub(super) struct BlindSpots {
    warned: Mutex<HashSet<WarningKey>>,
    shown_hints: Mutex<HashSet<String>>,
}

impl BlindSpots {
    /// Returns the blind spots of a response to the event `payload`. Each warning is returned only once.
    pub(super) fn assess(
        &self,
        call: &HookCall<'_>,
        integration: &Integration,
        waiting: Waiting,
        response: &HookResult,
        payload: &str,
        known: &KnownSecrets,
    ) -> Vec<BlindSpot> {
        let mut paths = response.blind_spots.clone().unwrap_or_default();

        // A component without recorded inputs has no state, which a client could mistake for a deletion.
        let lacks_inputs = call.context.change.is_some_and(|change| change.is_component && !change.planned.is_known());
        if lacks_inputs && paths.is_empty() && response.used_unknown != Some(false) {
            paths.push(if call.hook == Hook::PrePlan { "proposed_state" } else { "planned_state" }.to_owned());
        }
        if paths.is_empty() && call.context.plan.is_none() {
            return Vec::new();
        }

        let assessment = Assessment {
            call,
            integration,
            mode: integration.blind_spots,
            waiting,
            has_denied: response.is_denial(),
            hidden: HiddenPaths::of_event(payload),
            known,
        };

        // The limit must not drop the only blind spot that blocks the operation.
        let mut spots: Vec<_> = paths.iter().filter_map(|path| assessment.assess_read(path)).collect();
        spots.sort_by_key(|spot| (!spot.is_undecided(), spot.is_postponed));
        spots.truncate(MAX_REPORTED);

        // A policy that passes the document to another program reports no reads.
        if !paths.iter().any(|path| is_literal(path)) {
            spots.extend(assessment.hidden.literals_warning());
        }

        // An undecided check is reported every time, because each one must block its operation.
        spots.retain(|spot| spot.is_undecided() || self.is_new_warning(call, integration, spot));

        // An error keeps its hint, because a host may show the error alone.
        for spot in spots.iter_mut().filter(|spot| !spot.is_undecided()) {
            spot.hint.take_if(|hint| !self.shown_hints.lock().insert(hint.clone()));
        }
        spots
    }

    fn is_new_warning(&self, call: &HookCall<'_>, integration: &Integration, spot: &BlindSpot) -> bool {
        self.warned.lock().insert(WarningKey {
            integration: Arc::clone(&integration.name),
            plan_file: call.context.unit.and_then(|unit| unit.plan_file.clone()),
            urn: call.context.change.filter(|_| !spot.is_general).and_then(|change| change.resource.urn.clone()),
            message: spot.message.clone(),
        })
    }
}

/// The paths that an event hides. Each starts with its state.
pub(super) struct HiddenPaths {
    unknown: PathList,
    redacted: PathList,
}

/// Maps the [`dotted`] form of each path to the event's spelling.
type PathList = HashMap<String, String>;

impl HiddenPaths {
    pub(super) fn of_event(payload: &str) -> Self {
        Self::of_json(&serde_json::from_str(payload).unwrap_or_default())
    }

    pub(super) fn of_json(event: &Json) -> Self {
        Self { unknown: full_paths(&event["unknown"]), redacted: full_paths(&event["redacted"]) }
    }

    pub(super) fn is_unknown(&self, path: &str) -> bool {
        find_listed(&self.unknown, path).is_some()
    }

    /// Returns `true` if `path` is unknown because the configuration does not set its argument.
    pub(super) fn is_unset_argument(&self, unset: Option<&UnsetArguments>, path: &str) -> bool {
        matches!(Reason::of_path(self, unset, path), Reason::Unset(_))
    }

    /// Returns a warning if literals are withheld from the event's plan document.
    pub(super) fn literals_warning(&self) -> Option<BlindSpot> {
        let message = "received the plan without the literals of its `configuration`".to_owned();
        let lacks_literals = self.redacted.values().any(|path| is_literal(path));
        lacks_literals.then(|| BlindSpot::general(message, Some(hints::WHOLE_PLAN_HINT)))
    }
}

fn full_paths(lists: &Json) -> PathList {
    let mut paths = PathList::new();

    for (state, listed) in lists.as_object().into_iter().flatten() {
        for path in listed.as_array().into_iter().flatten().filter_map(Json::as_str) {
            let separator = if path.is_empty() || path.starts_with('[') { "" } else { "." };
            let path = format!("{state}{separator}{path}");
            paths.insert(dotted(&path), path);
        }
    }
    paths
}

/// Returns `path` or its ancestor, if `listed` has one of them.
fn find_listed<'a>(listed: &'a PathList, path: &str) -> Option<&'a str> {
    let path = &*dotted(path);
    let ancestors = path.match_indices(['.', '[']).map(|(end, _)| &path[..end]);
    ancestors.chain([path]).find_map(|candidate| listed.get(candidate)).map(String::as_str)
}

/// Spells `tags["owner"]` as `tags.owner`, because `inspect` accepts both.
fn dotted(path: &str) -> String {
    let mut parts = path.split("[\"");
    let mut result = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        match part.split_once("\"]").filter(|(key, _)| !key.contains(['.', '[', '\\'])) {
            Some((key, rest)) => result.extend([".", key, rest]),
            None => result.extend(["[\"", part]),
        }
    }
    result
}

fn planned_attribute(path: &str) -> Option<&str> {
    PLANNED_STATES.iter().find_map(|state| strip_parent(path, state))
}

fn is_literal(path: &str) -> bool {
    strip_parent(path, PLAN_CONFIGURATION).is_some()
}

/// Returns `path` relative to `parent`, or `None` if it is neither `parent` nor one of its descendants.
fn strip_parent<'a>(path: &'a str, parent: &str) -> Option<&'a str> {
    let rest = path.strip_prefix(parent)?;
    if rest.is_empty() || rest.starts_with('[') { Some(rest) } else { rest.strip_prefix('.') }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use denobridge_core::cty::{Type, Value};
    use serde_json::json;

    use super::*;
    use crate::configuration::Program;
    use crate::engine::{CallContext, Label, Recheck};
    use crate::protocol::{Host, Operation, Phase, Run, Stage};

    fn policy(fail_mode: FailMode) -> Integration {
        Integration { fail_mode, replan_events: false, ..Integration::new("policy", Program::Command(Vec::new()), "") }
    }

    /// The state of one engine, and the mode of its integration.
    type Spots = (BlindSpots, BlindSpotMode);

    fn strict() -> Spots {
        with_mode(BlindSpotMode::Undecided)
    }

    fn with_mode(mode: BlindSpotMode) -> Spots {
        (BlindSpots::default(), mode)
    }

    /// Assesses a response to an event in which `acl` is unknown, `zone` is unset and `key` is redacted.
    ///
    /// The plan of `plan-stage-complete` lacks the variable `stage`.
    fn assess(
        (spots, mode): &Spots,
        integration: &Integration,
        (hook, recheck): (Hook, Option<Recheck>),
        status: &str,
        paths: &str,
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
        let unset = UnsetArguments::find(&Value::object([("zone", Value::unknown(Type::String))]), false, |_| true);
        let context = CallContext { recheck, unset: Some(&unset), ..CallContext::default() };
        let call = HookCall {
            type_name: Some("bucket"),
            label: Label::from_address("bucket.logs"),
            ..HookCall::for_stage(hook, &run, &host, &recipients, context)
        };

        let mut event = json!({
            "unknown": { "planned_state": ["acl", "key", "zone"], "proposed_state": ["acl"], "provider_config": [""] },
            "redacted": { "planned_state": ["key"] },
        });
        if hook == Hook::PlanStageComplete {
            event["redacted"]["plan"] = json!(["variables.stage.value"]);
        }
        let reads: Vec<_> = paths.split(' ').collect();

        let response = json!({ "status": status, "blind_spots": reads });
        let response = serde_json::from_value(response).unwrap();
        let integration = Integration { blind_spots: *mode, ..integration.clone() };
        let waiting = Waiting::new(&call, &integration, false);
        spots.assess(&call, &integration, waiting, &response, &event.to_string(), &KnownSecrets::default())
    }

    #[test]
    fn warns_once_per_attribute() {
        let spots = with_mode(BlindSpotMode::Warn);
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
    fn finds_a_key_in_either_spelling() {
        let event = json!({ "unknown": { "planned_state": ["tags[\"owner\"]", "tags[\"a.b\"]"] } });
        let hidden = HiddenPaths::of_event(&event.to_string());
        let is_unknown = |path| hidden.is_unknown(&format!("planned_state.tags{path}"));

        assert_eq!([".owner", "[\"owner\"]", "[\"a.b\"]"].map(is_unknown), [true; 3]);
        assert_eq!([".owners", ".a.b", ""].map(is_unknown), [false; 3]);
    }

    #[test]
    fn exempts_unset_arguments_on_request() {
        let check = |spots, paths| assess(spots, &policy(FailMode::Hard), (Hook::PostPlan, None), "pass", paths);
        let strict = strict();
        let lenient = with_mode(BlindSpotMode::UndecidedUnlessUnset);

        assert!(check(&strict, "planned_state.zone")[0].is_undecided());
        assert!(!check(&lenient, "planned_state.zone")[0].is_undecided());
        assert!(check(&lenient, "planned_state.zone").is_empty());

        let many = "planned_state.zone ".repeat(MAX_REPORTED) + "planned_state.acl";
        assert!(check(&lenient, &many)[0].is_undecided());
    }

    #[test]
    fn denial_names_the_unknown_value() {
        let rechecked = (Hook::PostPlan, Some(Recheck::Analyzer));
        let found =
            assess(&strict(), &policy(FailMode::Hard), rechecked, "fail", "planned_state.acl provider_config.region");

        assert_eq!(found[0].message, "failed the check after reading `acl` of bucket.logs: the value is unknown");
        assert!(found[0].hint_line().contains("a review cannot wait"));
        assert_eq!(found[1].hint, None);
    }

    #[test]
    fn denial_names_the_unset_argument() {
        let found = assess(&strict(), &policy(FailMode::Hard), (Hook::PostPlan, None), "fail", "planned_state.zone");

        assert!(found[0].message.ends_with("the argument is not set"));
        assert_eq!(found[0].hint, None);
    }

    #[test]
    fn hidden_variable_names_its_setting() {
        let stage = (Hook::PlanStageComplete, None);
        let found = assess(&strict(), &policy(FailMode::Hard), stage, "pass", "plan.variables.stage.value");

        assert_eq!(found[0].effect, ResponseEffect::ApplyDenied);
        assert!(found[0].hint_line().contains("`variables`"));
    }

    #[test]
    fn ambiguous_address_blocks_in_every_mode() {
        let spots = with_mode(BlindSpotMode::Warn);
        let found = assess(&spots, &policy(FailMode::Hard), (Hook::PreApply, None), "pass", candidates::BLIND_SPOT);
        assert_eq!(found[0].effect, ResponseEffect::Denied);
    }

    #[test]
    fn missing_root_module_is_undecided() {
        let found = assess(&strict(), &policy(FailMode::Hard), (Hook::PostPlan, None), "pass", "run.root_module");
        assert!(found[0].is_undecided());
    }

    #[test]
    fn finding_omits_the_resource() {
        let found = assess(&strict(), &policy(FailMode::Hard), (Hook::PostPlan, None), "pass", "planned_state.acl");
        assert_eq!(found[0].to_finding_lines()[0], "cannot decide without `acl`: the value is unknown");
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
