//! Validates the events in a case's reports against the integration protocol schema.

use std::path::Path;

use anyhow::{Context as _, Result, bail};
use serde_json::{Value as Json, json};

/// Checks all reports below `dir` and returns the number of events.
///
/// # Errors
/// Lists every violation.
pub(crate) fn check(project: &Path, dir: &Path) -> Result<usize> {
    let mut reports = Vec::new();
    collect_reports(dir, &mut reports)?;
    if reports.is_empty() {
        return Ok(0);
    }
    let file = project.join("docs/reference/integration-protocol.schema.json");
    let mut schema: Json = serde_json::from_str(&std::fs::read_to_string(&file)?)?;
    schema["$ref"] = json!("#/$defs/to_integration");
    schema.as_object_mut().context("the schema is not an object")?.remove("anyOf");
    let validator = jsonschema::validator_for(&schema).context("invalid protocol schema")?;
    let (mut seen, mut wrong) = (0, Vec::new());
    for line in reports.iter().flat_map(|report| report.lines()) {
        // Some cases have other files of that kind, such as an audit log.
        let Ok(line) = serde_json::from_str::<Json>(line) else { continue };
        if line["kind"] == "event" {
            seen += 1;
            let message = json!({ "jsonrpc": "2.0", "id": seen, "method": line["hook"], "params": line["params"] });
            wrong.extend(validator.iter_errors(&message).map(|error| format!("{error}\n  {message}")));
        }
    }
    if wrong.is_empty() { Ok(seen) } else { bail!("the events violate the protocol schema:\n{}", wrong.join("\n")) }
}

/// Reads all files that may be reports.
fn collect_reports(dir: &Path, reports: &mut Vec<String>) -> Result<()> {
    for entry in std::fs::read_dir(dir)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "jsonl") {
            reports.push(std::fs::read_to_string(&path)?);
        } else if path.is_dir() && !path.is_symlink() {
            collect_reports(&path, reports)?;
        }
    }
    Ok(())
}
