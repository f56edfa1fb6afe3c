//! Test events, from a run report or the built-in samples.

use std::path::{Path, PathBuf};

use denobridge_core::hinted::Hint;
use denobridge_integrations::configuration::Integration;
use denobridge_integrations::protocol::{self, Action, Run, samples};
use denobridge_integrations::{CheckEvents, Hook};
use denobridge_process::user_file;
use serde::Deserialize;
use serde_json::Value as Json;
use thiserror::Error;

/// The events to send.
#[derive(Debug)]
pub(super) struct EventSet {
    pub(super) all: Vec<HookEvent>,
    /// Whether the events come from a report.
    are_recorded: bool,
}

/// One hook call.
#[derive(Debug)]
pub(super) struct HookEvent {
    pub(super) hook: Hook,
    /// The params, before an integration's settings are applied.
    params: Json,
    pub(super) summary: EventSummary,
    /// The event's label in the report, if any.
    label: Option<String>,
}

/// The fields needed to filter and display an event.
#[derive(Debug, Deserialize)]
pub(super) struct EventSummary {
    pub(super) run: Run,
    pub(super) resource: Option<protocol::Resource>,
    pub(super) action: Option<Action>,
}

/// An error while loading events.
#[derive(Debug, Error)]
pub(super) enum LoadEventsError {
    #[error("failed to read {}: {reason}", .path.display())]
    Unreadable { path: PathBuf, reason: std::io::Error },
    #[error("{}:{line}: invalid report entry: {reason}", .path.display())]
    Line { path: PathBuf, line: usize, reason: String },
    #[error("{} contains no events", .0.display())]
    Empty(PathBuf),
}

impl Hint for LoadEventsError {
    fn hint(&self) -> Option<String> {
        match self {
            Self::Unreadable { .. } => None,
            Self::Line { .. } | Self::Empty(_) => {
                Some("pass a RUN.jsonl file from the configured `report` directory".to_owned())
            }
        }
    }
}

impl EventSet {
    /// Reads the events of a run report, in their recorded order.
    pub(super) fn read(path: &Path) -> Result<Self, LoadEventsError> {
        let text = user_file::read_text(path)
            .map_err(|reason| LoadEventsError::Unreadable { path: path.to_owned(), reason })?;

        let mut events = Vec::new();
        for (index, line) in text.split('\n').enumerate() {
            if line.trim_ascii().is_empty() {
                continue;
            }

            match parse_line(line.as_bytes()) {
                Ok(Some(event)) => events.push(event),
                Ok(None) => {}
                Err(reason) => return Err(LoadEventsError::Line { path: path.to_owned(), line: index + 1, reason }),
            }
        }

        if events.is_empty() {
            return Err(LoadEventsError::Empty(path.to_owned()));
        }
        Ok(Self { all: events, are_recorded: true })
    }

    /// Returns a sample event for each hook.
    pub(super) fn samples() -> Self {
        let events = samples()
            .into_iter()
            .filter_map(|(hook, event)| HookEvent::from_params(hook, None, &event.params()).ok())
            .collect();
        Self { all: events, are_recorded: false }
    }

    /// Returns the params that `integration` receives for `event`.
    pub(super) fn params_for(&self, event: &HookEvent, integration: &Integration, adapter: &CheckEvents) -> Json {
        if self.are_recorded {
            adapter.recorded(integration, &event.params)
        } else {
            adapter.sample(integration, event.hook, &event.params)
        }
    }

    /// Explains why an integration received no events. `in_scope` is the number of events in its scope.
    pub(super) fn explain_no_events(&self, integration: &Integration, in_scope: usize) -> String {
        let noun = if self.are_recorded { "event" } else { "sample" };
        if in_scope > 0 {
            return format!("no {noun} matches the integration's hooks and filters");
        }

        // Run-wide stages have no provider and match every scope.
        let mut addresses: Vec<&str> = self
            .all
            .iter()
            .filter_map(|event| event.summary.run.provider.as_ref())
            .map(|provider| &*provider.address)
            .collect();
        addresses.sort_unstable();
        addresses.dedup();

        let scope = integration.providers.join(", ");
        format!("no {noun} matches the integration's scope ({scope}); the {noun}s are for {}", addresses.join(", "))
    }
}

/// Parses a report line. Returns `None` for valid entries that are not events, such as responses.
fn parse_line(text: &[u8]) -> Result<Option<HookEvent>, String> {
    let line: Json =
        serde_json::from_slice(text).map_err(|error| format!("invalid JSON at column {}", error.column().max(1)))?;

    match line["kind"].as_str() {
        Some("event") => {}
        // Every entry has a time, including kinds that later versions may add.
        Some(_) if line.get("time").is_some() => return Ok(None),
        _ => return Err("expected an object with the fields `time` and `kind` (\"event\" or \"answer\")".to_owned()),
    }

    let name = line["hook"].as_str().ok_or("expected `hook` to be a string such as \"pre_plan_resource\"")?;
    let hook =
        Hook::parse(name).ok_or_else(|| format!("unknown hook {name:?} (see crates/integrations/spec/protocol.md)"))?;
    let label = line["subject"].as_str().map(str::to_owned);
    let params = &line["params"];

    let event = HookEvent::from_params(hook, label, params).map_err(|()| {
        let reason = if params.get("run").is_none() {
            "missing field `run`"
        } else {
            "a field is missing or has the wrong type"
        };
        format!("invalid `params` for {name}: {reason} (see docs/reference/integration-protocol.schema.json)")
    })?;
    Ok(Some(event))
}

impl HookEvent {
    /// Fails if `params` lacks the fields common to all events.
    fn from_params(hook: Hook, label: Option<String>, params: &Json) -> Result<Self, ()> {
        let summary = EventSummary::deserialize(params).map_err(drop)?;

        let has_path_lists = ["redacted", "unknown"].iter().all(|name| params.get(name).is_none_or(Json::is_object));
        if !params.is_object() || !has_path_lists {
            return Err(());
        }

        Ok(Self { hook, params: params.clone(), summary, label })
    }

    /// The display name of the event's resource.
    pub(super) fn resource_name(&self) -> String {
        let Some(resource) = &self.summary.resource else { return String::new() };

        if let Some(label) = &self.label {
            return label.clone();
        }
        if let Some(name) = resource.address.as_ref().or(resource.urn.as_ref()) {
            return name.to_string();
        }

        match &resource.id {
            Some(id) => format!("{} {id}", resource.type_name),
            None => resource.type_name.to_string(),
        }
    }
}
