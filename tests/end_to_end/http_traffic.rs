//! Validates recorded HTTP traffic with scripts against the OpenAPI contract.

use std::path::Path;

use anyhow::{Context as _, Result, bail};
use denobridge_script_provider::contracts::Contract;
use serde_json::Value as Json;

use crate::rpc_traffic::find_schema_violation;

/// Checks recorded requests, a JSON object on each line: `method`, `path`, `body` as text, `status`, `answer` as text.
///
/// # Errors
/// Lists every violation.
pub(crate) fn check(project: &Path, recorded: &str) -> Result<()> {
    let file = project.join("crates/script-provider/spec").join(Contract::Http.file_name());
    let text = std::fs::read_to_string(&file).with_context(|| format!("failed to read {}", file.display()))?;
    let document: Json = serde_json::from_str(&text)?;
    let mut wrong = Vec::new();
    for line in recorded.lines() {
        let exchange: Json = serde_json::from_str(line).with_context(|| format!("invalid JSON: {line}"))?;
        wrong.extend(find_exchange_violation(&exchange, &document).map(|problem| format!("{problem}\n  {line}")));
    }
    match (recorded.is_empty(), wrong.is_empty()) {
        (true, _) => bail!("nothing was recorded"),
        (false, true) => Ok(()),
        (false, false) => bail!("the traffic violates the contract:\n{}", wrong.join("\n")),
    }
}

fn find_exchange_violation(exchange: &Json, document: &Json) -> Option<String> {
    let text = |name: &str| exchange[name].as_str().unwrap_or_default();
    let operation = &document["paths"][text("path")][text("method").to_lowercase()];
    if operation.is_null() {
        return Some(format!("undocumented operation {} {}", text("method"), text("path")));
    }
    let body = &operation["requestBody"]["content"]["application/json"]["schema"];
    if !body.is_null()
        && let Some(problem) = find_json_violation(text("body"), body, document)
    {
        return Some(format!("request: {problem}"));
    }
    let status = exchange["status"].to_string();
    let responses = &operation["responses"];
    let documented = [status.clone(), format!("{}XX", &status[..1])].iter().find_map(|status| responses.get(status));
    let Some(response) = documented else { return Some(format!("undocumented status {status}")) };
    let problem = find_response_violation(text("answer"), &response["content"], document)?;
    Some(format!("response: {problem}"))
}

fn find_response_violation(response: &str, content: &Json, document: &Json) -> Option<String> {
    if let Some(media) = content.get("application/json") {
        return find_json_violation(response, &media["schema"], document);
    }
    match content.get("application/jsonl") {
        Some(media) => response.lines().find_map(|line| find_json_violation(line, &media["schema"], document)),
        None => (!response.is_empty()).then(|| "expected an empty body".to_owned()),
    }
}

fn find_json_violation(text: &str, schema: &Json, document: &Json) -> Option<String> {
    match serde_json::from_str(text) {
        Ok(json) => find_schema_violation(&json, schema, document),
        Err(error) => Some(format!("invalid JSON {text:?}: {error}")),
    }
}
