//! Parses and normalizes the transcripts of compatibility cases.

use std::collections::BTreeMap;

use serde_json::Value as Json;

/// The output of one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Step {
    /// The text after `==`.
    pub name: String,
    /// The reason for differing from the Go provider: the lines that start with `#`.
    pub reason: Vec<String>,
    /// Everything else.
    pub lines: Vec<String>,
}

/// Reads a transcript.
pub(crate) fn parse(text: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for line in text.lines().map(str::trim_end).filter(|line| !line.is_empty()) {
        if let Some(name) = line.strip_prefix("== ") {
            steps.push(Step { name: name.to_owned(), reason: Vec::new(), lines: Vec::new() });
        } else if let Some(step) = steps.last_mut() {
            let kind = if line.starts_with('#') { &mut step.reason } else { &mut step.lines };
            kind.push(line.to_owned());
        }
    }
    steps
}

/// Writes a transcript.
pub(crate) fn render(steps: &[Step]) -> String {
    let step = |step: &Step| {
        let lines: Vec<&str> = step.reason.iter().chain(&step.lines).map(String::as_str).collect();
        format!("== {}\n{}\n", step.name, lines.join("\n"))
    };
    steps.iter().map(step).collect::<Vec<_>>().join("\n")
}

pub(crate) fn index_by_name(steps: Vec<Step>) -> BTreeMap<String, Step> {
    steps.into_iter().map(|step| (step.name.clone(), step)).collect()
}

/// Whether the order of lines is significant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LineOrder {
    /// The order must match.
    AsPrinted,
    /// Several objects were processed in an arbitrary order.
    None,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct CompareOptions {
    /// Whether the order of lines is significant.
    pub order: LineOrder,
    /// Ignore lines with this prefix, which the current host does not print.
    pub without: Option<&'static str>,
}

/// Normalizes a step: removes fields that extend the Go provider's contract, and null fields that the Go provider omits.
pub(crate) fn normalize_step(step: &Step, options: CompareOptions) -> Vec<String> {
    let printed = |line: &&String| options.without.is_none_or(|without| !line.starts_with(without));
    let lines = step.lines.iter().filter(printed);
    let mut lines: Vec<String> = lines.map(|line| normalize_call(line).unwrap_or_else(|| line.clone())).collect();
    if options.order == LineOrder::None {
        lines.sort();
    }
    lines
}

/// The fields of `read` that extend the Go provider's contract.
const EXTENSION_FIELDS: [&str; 2] = ["state", "sensitiveState"];

fn normalize_call(line: &str) -> Option<String> {
    let (method, params) = line.strip_prefix("  rpc ")?.split_once(" {")?;
    let Ok(Json::Object(mut params)) = serde_json::from_str(&format!("{{{params}")) else { return None };
    let reads = ["read", "POST /read"].contains(&method);
    // An import sends null props explicitly.
    params.retain(|name, value| !value.is_null() || (reads && name == "props"));
    if reads {
        params.retain(|name, _| !EXTENSION_FIELDS.contains(&name.as_str()));
    }
    Some(format!("  rpc {method} {}", Json::Object(params)))
}
