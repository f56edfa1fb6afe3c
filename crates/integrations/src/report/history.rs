//! Reconstructs a run from its JSONL report.

use std::collections::{BTreeMap, HashMap};
use std::io::{self, BufRead};

use serde_json::Value as Json;

use super::request::{RequestEntry, RequestKind};
use crate::{Hook, HookTiming};

/// The contents of a report.
#[derive(Debug, Default)]
pub(super) struct RunHistory {
    /// The run's properties, as names and values.
    pub(super) properties: Vec<(&'static str, String)>,
    /// When the first and the last line were written, in seconds since 1970.
    pub(super) times: Option<(f64, f64)>,
    pub(super) stages: Vec<StageEntry>,
    /// The requests, in order of first appearance.
    pub(super) requests: Vec<RequestEntry>,
    /// The position of the latest request with each [`request_key`].
    positions: HashMap<(RequestKind, String), usize>,
    pub(super) integrations: BTreeMap<String, ResponseStats>,
    /// The apply events that were sent early, during the check of a plan, keyed by sequence number.
    early_events: HashMap<u64, Json>,
}

/// A completed stage.
#[derive(Debug)]
pub(super) struct StageEntry {
    pub(super) stage: String,
    pub(super) provider: String,
    pub(super) summary: String,
    pub(super) milliseconds: f64,
}

/// An integration's response.
#[derive(Debug)]
pub(super) struct ResponseEntry {
    pub(super) hook: String,
    pub(super) integration: String,
    pub(super) effect: String,
    pub(super) messages: Vec<String>,
    pub(super) metadata: Option<String>,
    pub(super) milliseconds: f64,
}

/// The response statistics of one integration.
#[derive(Debug, Default)]
pub(super) struct ResponseStats {
    pub(super) calls: u64,
    pub(super) messages: u64,
    pub(super) failures: u64,
    pub(super) durations: Vec<f64>,
}

impl RunHistory {
    /// Streams the report. Skips invalid lines, such as one truncated by a killed process.
    ///
    /// # Errors
    /// Returns an error if reading the input failed.
    pub(super) fn read(lines: impl BufRead) -> io::Result<Self> {
        let mut history = Self::default();
        for line in lines.split(b'\n') {
            if let Ok(line) = serde_json::from_slice::<Json>(&line?) {
                history.add_line(&line);
            }
        }
        Ok(history)
    }

    fn add_line(&mut self, line: &Json) {
        if let Some(time) = line["time"].as_f64() {
            let (first, last) = self.times.unwrap_or((time, time));
            self.times = Some((first.min(time), last.max(time)));
        }

        match line["kind"].as_str() {
            Some("event") => self.add_event(line),
            Some("answer") => self.add_response(line),
            _ => {}
        }
    }

    fn add_event(&mut self, line: &Json) {
        let params = &line["params"];
        let run = &params["run"];
        if self.properties.is_empty() {
            self.properties = run_properties(run);
        }

        let hook = string_or_empty(&line["hook"]);
        if let Some(stage) = hook.strip_suffix("_stage_complete") {
            if stage != "init" {
                self.stages.push(StageEntry {
                    stage: stage.to_owned(),
                    // A run-wide stage covers all providers.
                    provider: run["provider"]["address"].as_str().unwrap_or("all").to_owned(),
                    summary: string_or_empty(&params["summary"]),
                    milliseconds: params["duration_ms"].as_f64().unwrap_or_default(),
                });
            }
            return;
        }

        let Some(hook) = Hook::parse(&hook) else { return };
        if params.get("resource").is_none() {
            return;
        }

        // A plan check sends apply events before anything is applied. They match no provider request, so store them
        // separately.
        if matches!(hook, Hook::PreApply | Hook::PreInvokeAction) && run["stage"] == "plan" {
            if let Some(seq) = run["seq"].as_u64() {
                self.early_events.insert(seq, line.clone());
            }
            return;
        }

        // Keys can repeat, so start a new request at each pre hook, or if the last request with this key has completed.
        let kind = RequestKind::from_hook(hook);
        let key = request_key(kind, line);
        let is_completed = self.positions.get(&key).is_some_and(|position| self.requests[*position].completed);
        if hook.moment() == HookTiming::Before || is_completed {
            self.positions.remove(&key);
        }

        self.request_mut(kind, line).add_event(hook, line);
    }

    fn add_response(&mut self, line: &Json) {
        let response = ResponseEntry {
            hook: string_or_empty(&line["hook"]),
            integration: string_or_empty(&line["integration"]),
            effect: string_or_empty(&line["effect"]),
            messages: line["messages"].as_array().into_iter().flatten().map(string_or_empty).collect(),
            metadata: line.get("metadata").map(ToString::to_string),
            milliseconds: line["duration_ms"].as_f64().unwrap_or_default(),
        };

        let stats = self.integrations.entry(response.integration.clone()).or_default();
        stats.calls += 1;
        stats.durations.push(response.milliseconds);

        // The effect "noted" means that the response was only logged. A null status means that the call failed.
        if response.effect != "noted" {
            stats.messages += 1;
        }
        if line["status"].is_null() {
            stats.failures += 1;
        }

        // List the response to an apply event from a plan check only if the response had an effect.
        if let Some(event) = line["seq"].as_u64().and_then(|seq| self.early_events.get(&seq)) {
            if response.effect != "noted" {
                self.requests.push(RequestEntry { responses: vec![response], ..RequestEntry::for_early_event(event) });
            }
            return;
        }

        let step = Hook::parse(&response.hook).map_or(RequestKind::Stage, RequestKind::from_hook);
        self.request_mut(step, line).responses.push(response);
    }

    fn request_mut(&mut self, step: RequestKind, line: &Json) -> &mut RequestEntry {
        let position = *self.positions.entry(request_key(step, line)).or_insert_with(|| {
            self.requests.push(RequestEntry::new(step, line));
            self.requests.len() - 1
        });
        &mut self.requests[position]
    }
}

/// Identifies a line's request. Stages, and lines written by older releases, are identified by their subject.
fn request_key(step: RequestKind, line: &Json) -> (RequestKind, String) {
    let id = match line.get("request") {
        Some(request) if step != RequestKind::Stage => request,
        _ => &line["subject"],
    };
    (step, string_or_empty(id))
}

impl ResponseEntry {
    pub(super) fn is_denial(&self) -> bool {
        self.effect.contains("denied") || self.effect.contains("halted") || self.effect == "failed"
    }
}

impl ResponseStats {
    /// Returns the median and maximum response times in milliseconds.
    pub(super) fn median_and_max(&self) -> (f64, f64) {
        let mut times = self.durations.clone();
        times.sort_by(f64::total_cmp);

        let median = times.get(times.len() / 2).copied().unwrap_or_default();
        let max = times.last().copied().unwrap_or_default();
        (median, max)
    }
}

fn run_properties(run: &Json) -> Vec<(&'static str, String)> {
    ["id", "host", "operation", "project", "workspace"]
        .into_iter()
        .map(|name| (name, string_or_empty(&run[name])))
        .filter(|(_, value)| !value.is_empty())
        .collect()
}

/// Returns a JSON string's value, or an empty string for other types.
pub(super) fn string_or_empty(json: &Json) -> String {
    json.as_str().unwrap_or_default().to_owned()
}
