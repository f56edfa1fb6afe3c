//! One provider request in a report: its pre event, its post event and the responses of integrations.

use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::Value as Json;

use super::fingerprint::Fingerprint;
use super::history::{ResponseEntry, string_or_empty};
use crate::{Hook, HookTiming};

/// Returns a request number that is unique among all processes of a run: the process ID, then a 32-bit counter.
pub(crate) fn next_request_number() -> u64 {
    static COUNTER: AtomicU32 = AtomicU32::new(0);

    let process = u64::from(std::process::id());
    let counter = u64::from(COUNTER.fetch_add(1, Ordering::Relaxed));
    (process << u32::BITS) | counter
}

/// Formats a request number as `PROCESS-COUNTER`, the form that reports store.
pub(super) fn request_id(number: u64) -> String {
    let process = number >> u32::BITS;
    let counter = number & u64::from(u32::MAX);
    format!("{process}-{counter}")
}

/// Extracts the process ID from a `PROCESS-COUNTER` request ID.
fn parse_process_id(request_id: &str) -> Option<u32> {
    let (process, _) = request_id.split_once('-')?;
    process.parse().ok()
}

/// The provider operation that a pair of hooks surrounds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum RequestKind {
    Refresh,
    Plan,
    Apply,
    Read,
    Open,
    Invoke,
    #[default]
    Stage,
}

impl RequestKind {
    pub(crate) fn from_hook(hook: Hook) -> Self {
        match hook {
            Hook::PreRefresh | Hook::PostRefresh => Self::Refresh,
            Hook::PrePlan | Hook::PostPlan => Self::Plan,
            Hook::PreApply | Hook::PostApply => Self::Apply,
            Hook::PreReadDataSource | Hook::PostReadDataSource => Self::Read,
            Hook::PreOpenEphemeral | Hook::PostOpenEphemeral => Self::Open,
            Hook::PreInvokeAction | Hook::PostInvokeAction => Self::Invoke,
            _ => Self::Stage,
        }
    }
}

/// How a request ended, from the most to the least severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RequestStatus {
    Denied,
    Failed,
    /// The request has no post event: the run was halted, or the process was killed.
    Incomplete,
    Warned,
    Succeeded,
}

#[derive(Debug, Default)]
pub(super) struct RequestEntry {
    pub(super) step: RequestKind,
    pub(super) subject: String,
    /// The provider process. Older reports do not record it.
    pub(super) process: Option<u32>,
    /// The resource type, qualified by its project, root module, plan file and component kind. Requests share a row of
    /// the HTML report only if this value is equal.
    pub(super) qualified_type: String,
    /// The URN or Terraform address.
    pub(super) address: Option<String>,
    /// The resource's ID before the request was made.
    pub(super) id: Option<String>,
    pub(super) action: Option<String>,
    /// The existing object, if there is one.
    pub(super) current: Option<Fingerprint>,
    /// The planned object, or the configuration of a data source, ephemeral resource or action.
    pub(super) desired: Fingerprint,
    pub(super) drift: Vec<String>,
    pub(super) diagnostics: Vec<String>,
    pub(super) milliseconds: Option<f64>,
    pub(super) responses: Vec<ResponseEntry>,
    /// Whether the request is part of a destroy command. Such a command plans twice, and only the last plan counts.
    pub(super) in_destroy: bool,
    pub(super) completed: bool,
    pub(super) failed: bool,
}

impl RequestEntry {
    /// Starts a request from its first line.
    pub(super) fn new(step: RequestKind, line: &Json) -> Self {
        let resource = &line["params"]["resource"];
        let run = &line["params"]["run"];
        let subject = string_or_empty(&line["subject"]);
        let is_stage = step == RequestKind::Stage;
        let unit = ["project", "root_module", "plan_file"].map(|field| run[field].as_str());

        // The refresh, plan and apply of a resource share a row.
        let kind = if matches!(step, RequestKind::Refresh | RequestKind::Plan) { RequestKind::Apply } else { step };

        Self {
            step,
            address: if is_stage { Some(subject.clone()) } else { None },
            subject,
            process: line["request"].as_str().and_then(parse_process_id),
            qualified_type: format!("{unit:?} {kind:?} {}", resource["type"]),
            id: resource["id"].as_str().map(str::to_owned),
            in_destroy: run["operation"] == "destroy",
            completed: is_stage,
            ..Self::default()
        }
    }

    /// Returns an entry for the responses to an event that was sent during a check, before any provider request.
    pub(super) fn for_early_event(line: &Json) -> Self {
        Self { address: resource_address(line), completed: true, ..Self::new(RequestKind::Plan, line) }
    }

    pub(super) fn add_event(&mut self, hook: Hook, line: &Json) {
        if let Some(address) = resource_address(line) {
            self.address = Some(address);
            self.subject = string_or_empty(&line["subject"]);
        }

        // Fingerprint the states, so that requests without an address can be matched to the same resource.
        let params = &line["params"];
        let first_state = |keys: &[&str]| keys.iter().map(|key| &params[key]).find(|state| !state.is_null());
        let current = match self.step {
            RequestKind::Refresh => first_state(&["new_state", "prior_state"]),
            _ => first_state(&["prior_state"]),
        };
        self.current = current.map(Fingerprint::from_state);
        if let Some(desired) = first_state(&["planned_state", "proposed_state", "config"]) {
            self.desired = Fingerprint::from_state(desired);
        }

        let list = |key: &str| params[key].as_array().into_iter().flatten();
        self.action = params["action"].as_str().map(str::to_owned);
        self.drift = list("drift").map(string_or_empty).collect();
        self.diagnostics = list("diagnostics").map(|diagnostic| string_or_empty(&diagnostic["summary"])).collect();
        self.failed = list("diagnostics").any(|diagnostic| diagnostic["severity"] == "error");
        self.milliseconds = params["duration_ms"].as_f64();
        self.completed = hook.moment() == HookTiming::After;
    }

    pub(super) fn status(&self) -> RequestStatus {
        if self.responses.iter().any(ResponseEntry::is_denial) {
            RequestStatus::Denied
        } else if self.failed {
            RequestStatus::Failed
        } else if !self.completed {
            RequestStatus::Incomplete
        } else if self.responses.iter().any(|response| response.effect != "noted") {
            RequestStatus::Warned
        } else {
            RequestStatus::Succeeded
        }
    }

    /// Returns the operation's name on the page.
    pub(super) fn operation(&self) -> &str {
        match self.step {
            RequestKind::Apply => self.action.as_deref().unwrap_or("apply"),
            RequestKind::Refresh => "refresh",
            RequestKind::Plan => "plan",
            RequestKind::Read => "read",
            RequestKind::Open => "open",
            RequestKind::Invoke => "invoke",
            RequestKind::Stage => "stage",
        }
    }
}

fn resource_address(line: &Json) -> Option<String> {
    let resource = &line["params"]["resource"];
    let address = resource["urn"].as_str().or(resource["address"].as_str())?;
    Some(address.to_owned())
}
