//! Builds diagnostics from failed calls, invalid responses and the diagnostics that scripts report.

use std::sync::Arc;

use denobridge_core::call::LogLevel;
use denobridge_core::cty::{Path, PathStep, Value, ValueKind};
use denobridge_core::excerpt::{MAX_MESSAGE_LENGTH, shorten};
use denobridge_core::hinted::{HintLine, Hinted, hint_offset};
use denobridge_core::mask::Secrets;
use denobridge_core::url::redact_urls;
use denobridge_core::{Call, Diagnostic, Diagnostics, Severity};
use serde_json::Value as Json;

use super::SCRIPT_ATTRIBUTES;
use super::response::{InvalidResponse, ScriptDiagnostic};
use denobridge_deno::{ScriptError, ScriptErrorKind};

/// The hint for a stored object whose script is missing.
const MISSING_SCRIPT_HINT: &str = "if the script has moved, update `path` and apply once without a refresh \
                                   (`-refresh=false` in Terraform). If it cannot be restored, remove the object from \
                                   the state.";

/// A script method that the provider calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ScriptMethod {
    Create,
    Find,
    Read,
    Update,
    Delete,
    ModifyPlan,
    /// `read` of a data source.
    ReadData,
    Open,
    Renew,
    Close,
    Invoke,
    CallFunction,
    List,
    Evaluate,
    MigrateState,
    HashContents,
    Validate,
}

impl ScriptMethod {
    /// Returns the method's name in the contract.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Find => "find",
            Self::Read | Self::ReadData => "read",
            Self::Update => "update",
            Self::Delete => "delete",
            Self::ModifyPlan => "modifyPlan",
            Self::Open => "open",
            Self::Renew => "renew",
            Self::Close => "close",
            Self::Invoke => "invoke",
            Self::CallFunction => "call",
            Self::List => "list",
            Self::Evaluate => "evaluate",
            Self::MigrateState => "migrateState",
            Self::HashContents => "hashContents",
            Self::Validate => "validate",
        }
    }

    /// Returns the diagnostic summary for a failure.
    fn error_summary(self) -> &'static str {
        match self {
            Self::Create => "Failed to create resource",
            Self::Find => "Failed to look for an existing object",
            Self::Read => "Failed to read resource",
            Self::Update => "Failed to update resource",
            Self::Delete => "Failed to delete resource",
            Self::ModifyPlan => "Failed to modify the plan",
            Self::ReadData => "Failed to read data",
            Self::Open => "Failed to open data",
            Self::Renew => "Failed to renew",
            Self::Close => "Failed to close",
            Self::Invoke => "Failed to invoke action",
            Self::CallFunction => "Failed to call function",
            Self::List => "Failed to list resources",
            Self::Evaluate => "Failed to evaluate a schema function",
            Self::MigrateState => "Failed to migrate the state",
            Self::HashContents => "Failed to hash the contents",
            Self::Validate => "Failed to validate the configuration",
        }
    }

    /// Returns the response fields that hold the method's plain and sensitive outputs, if it has any.
    pub(crate) fn result_fields(self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::Create | Self::Read | Self::Update => Some(("state", "sensitiveState")),
            Self::ReadData | Self::Open => Some(("result", "sensitiveResult")),
            Self::Delete
            | Self::Find
            | Self::ModifyPlan
            | Self::Renew
            | Self::Close
            | Self::Invoke
            | Self::CallFunction
            | Self::List
            | Self::Evaluate
            | Self::MigrateState
            | Self::HashContents
            | Self::Validate => None,
        }
    }

    pub(crate) fn error(self, detail: impl Into<String>) -> Diagnostic {
        Diagnostic::error(self.error_summary(), detail)
    }

    /// Returns the error for a call that needs the provider's configuration.
    pub(crate) fn unconfigured_error(self) -> Diagnostic {
        self.error("The provider has not been configured yet.")
    }

    /// Returns the diagnostic for a failed call. `hint` from the script's owner overrides the default hint.
    pub(crate) fn error_diagnostic(self, error: &ScriptError, hint: Option<String>) -> Diagnostic {
        let hint = hint.or_else(|| match &error.kind {
            // These methods use the path in the state, not the one in the configuration.
            ScriptErrorKind::Missing { .. } if matches!(self, Self::Read | Self::Delete) => {
                let cause = Hinted::new("Relative paths are resolved from the working directory.");
                Some(cause.or_hint(MISSING_SCRIPT_HINT).spaced().to_string())
            }
            _ => error.advice().map(|hint| HintLine(hint).to_string()),
        });

        let mut detail = format!("{}.\n\n{}", error.summary(), error.detail());
        if let Some(hint) = hint {
            detail = format!("{detail}\n\n{hint}");
        }

        match &error.kind {
            ScriptErrorKind::Deno(_) | ScriptErrorKind::NotStarted { .. } => {
                Diagnostic::error("Failed to start Deno", detail)
            }
            ScriptErrorKind::Missing { .. } => self.error(detail).at(Path::root().attribute("path")),
            ScriptErrorKind::PermissionDenied { .. } => self.error(detail).at(Path::root().attribute("permissions")),
            _ => self.error(detail),
        }
    }

    pub(crate) fn invalid_response(self, script: &str, error: &InvalidResponse) -> Diagnostic {
        let message = format!("Script {script} returned an invalid response to \"{}\": {error}.", self.name());
        let hint = "this is a bug in the script; `denobridge contract` prints the expected format";
        self.error(Hinted::new(message).or_hint(hint).spaced())
    }
}

/// Converts a script's diagnostics to provider diagnostics.
pub(crate) struct DiagnosticConverter<'r> {
    /// The provider call in progress. An informational diagnostic is written to its log.
    pub call: &'r Call,
    /// The script's path as configured.
    pub script: &'r str,
    /// The resource's attributes, to distinguish indexes from names in paths.
    pub object: &'r Value,
    /// The secrets to redact.
    pub secrets: &'r Secrets,
    /// The paths of unknown values, each starting with an attribute name.
    pub unknown: &'r [Vec<Json>],
    /// Whether to keep full paths, for typed components that map them to their own attributes.
    pub whole_paths: bool,
}

impl DiagnosticConverter<'_> {
    /// Returns the diagnostics to show, in the script's order.
    pub(crate) fn convert_all(&self, reported: Vec<ScriptDiagnostic>) -> Diagnostics {
        reported.into_iter().filter_map(|reported| self.convert(reported)).collect()
    }

    fn convert(&self, reported: ScriptDiagnostic) -> Option<Diagnostic> {
        let ScriptDiagnostic { severity, summary, mut detail, prop_path, .. } = reported;
        let severity = match severity.to_ascii_lowercase().as_str() {
            "error" => Severity::Error,
            "warning" => Severity::Warning,
            // Terraform has no informational diagnostics.
            level @ ("trace" | "debug" | "info") => {
                let message = self.redact(format!("{}: {level}: {summary}: {detail}", redact_urls(self.script)));
                self.call.log(LogLevel::Info, "script", &message);
                return None;
            }
            // The script may have meant an error, so show the diagnostic. Failing the operation would be a guess.
            _ => {
                let note = Hinted::new("The diagnostic has no valid severity, so it did not fail the operation.")
                    .or_hint("set `severity` to \"error\" or \"warning\" in the script");
                detail = format!("{detail}\n\n{}", note.spaced()).trim_start().to_owned();
                Severity::Warning
            }
        };

        if summary == ZOD_ISSUE_SUMMARY {
            // The script received null in place of each unknown value, so validation issues about those are spurious.
            if self.is_unknown_path(&prop_path) {
                return None;
            }

            // A validation message such as "Too small" does not name its field.
            let field: Path = prop_path.iter().map(script_path_step).collect();
            if !field.is_root() {
                detail = format!("`{field}`: {detail}");
            }
        }

        let path = self.convert_path(&prop_path);
        let detail = shorten(&self.redact(detail), MAX_MESSAGE_LENGTH);
        let (attribute, detail) = if self.whole_paths { (path, detail) } else { display_location(path, detail) };
        let summary = shorten(&self.redact(summary), MAX_MESSAGE_LENGTH);
        Some(Diagnostic { severity, summary, detail, attribute })
    }

    fn redact(&self, text: String) -> String {
        self.secrets.mask(&text).into_owned()
    }

    /// Converts a script's `propPath` to an attribute path.
    fn convert_path(&self, prop_path: &[Json]) -> Path {
        let Some((first, rest)) = prop_path.split_first() else { return Path::root() };
        let name = attribute_name(first.as_str().unwrap_or_default());

        // Paths under `props.writeOnly` belong to the separate `write_only_props` attribute.
        if name == "props"
            && let [second, inner @ ..] = rest
            && second == "writeOnly"
            && self.object.attribute("write_only_props").is_some()
        {
            return self.attribute_path("write_only_props", inner);
        }
        if self.object.attribute(name).is_some() || SCRIPT_ATTRIBUTES.contains(&name) {
            return self.attribute_path(name, rest);
        }

        // Some scripts omit the leading attribute name.
        let props = self.object.attribute("props").and_then(Value::as_entries);
        if props.is_some_and(|props| props.contains_key(name)) {
            return self.attribute_path("props", prop_path);
        }

        Path::root()
    }

    fn attribute_path(&self, attribute: &str, rest: &[Json]) -> Path {
        let mut path = Path::root().attribute(attribute);
        let mut value = self.object.attribute(attribute);
        for segment in rest {
            let step = path_step(value, segment);
            value = value.and_then(|value| value.step(&step));
            path.push(step);
        }
        path
    }

    /// Returns `true` if a path is at or inside an unknown value.
    fn is_unknown_path(&self, prop_path: &[Json]) -> bool {
        let segment_text = |segment: &Json| match segment {
            Json::String(text) => text.clone(),
            other => other.to_string(),
        };
        let steps: Vec<String> = prop_path.iter().map(segment_text).collect();
        let root = steps.first().map(|first| attribute_name(first)).unwrap_or_default();

        // Look for an unknown path that is a prefix of `prop_path`. The first segments are compared by attribute name,
        // because `nextProps` and `props` refer to the same attribute.
        self.unknown.iter().any(|unknown| {
            let unknown_root = unknown.first().and_then(Json::as_str).map(attribute_name);
            if unknown.len() > steps.len() || unknown_root != Some(root) {
                return false;
            }
            unknown.iter().zip(&steps).skip(1).all(|(segment, step)| segment_text(segment) == *step)
        })
    }
}

/// The summary that the Go provider's TypeScript library uses for Zod issues.
pub(crate) const ZOD_ISSUE_SUMMARY: &str = "Zod Validation Issue";

/// Returns the attribute that corresponds to a field of the contract.
fn attribute_name(name: &str) -> &str {
    match name {
        "nextProps" | "currentProps" => "props",
        "writeOnlyProps" | "nextWriteOnlyProps" => "write_only_props",
        "sensitiveState" | "currentSensitiveState" => "sensitive_state",
        "currentState" => "state",
        other => other,
    }
}

/// Converts a path segment for display, treating every name as an attribute, as a script would.
fn script_path_step(segment: &Json) -> PathStep {
    match path_step(None, segment) {
        PathStep::Key(name) => PathStep::Attribute(name),
        index => index,
    }
}

/// Converts a path segment to a step into `value`. A numeric segment is an index, unless `value` is an object or map.
fn path_step(value: Option<&Value>, segment: &Json) -> PathStep {
    let (name, index) = match segment {
        Json::String(text) => (Arc::from(text.as_str()), text.parse().ok()),
        other => (Arc::from(other.to_string()), other.as_i64()),
    };

    match (value.map(Value::kind), index) {
        (Some(ValueKind::Object(_)), _) => PathStep::Attribute(name),
        (Some(ValueKind::Map(..)), _) => PathStep::Key(name),
        (_, Some(index)) => PathStep::Index(index),
        (_, None) => PathStep::Key(name),
    }
}

/// The number of path steps that Terraform can locate in source code: an attribute and one of its direct elements.
const MAX_LOCATABLE_STEPS: usize = 2;

/// Truncates a path so that Terraform can show its source line. Terraform requires elements to be addressed by key.
pub(crate) fn truncate_path(path: &Path) -> Path {
    let mut truncated: Path = path.steps().iter().take(MAX_LOCATABLE_STEPS).cloned().collect();
    if let [_, PathStep::Attribute(name)] = truncated.steps() {
        let name = Arc::clone(name);
        truncated.pop();
        truncated.push(PathStep::Key(name));
    }
    truncated
}

/// Truncates a path for display, and adds the full path to the detail.
pub(crate) fn display_location(path: Path, detail: String) -> (Path, String) {
    let truncated = truncate_path(&path);
    if path.steps().len() <= MAX_LOCATABLE_STEPS {
        return (truncated, detail);
    }
    (truncated, append_note(&detail, &format!("Attribute path: {path}")))
}

/// Adds a paragraph to a diagnostic's detail, keeping any hint last.
///
/// The hint must be found in the text: scripts and [`HintProvider`](super::runtime::HintProvider) supply it already rendered.
pub(crate) fn append_note(detail: &str, note: &str) -> String {
    let (text, hint) = detail.split_at(hint_offset(detail).unwrap_or(detail.len()));
    let paragraphs = [text.trim_end(), note, hint.trim_start()];
    paragraphs.into_iter().filter(|paragraph| !paragraph.is_empty()).collect::<Vec<_>>().join("\n\n")
}
