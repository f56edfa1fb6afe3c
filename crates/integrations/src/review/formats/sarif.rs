//! SARIF 2.1.0, with one rule for each integration.

use std::collections::{BTreeSet, HashMap};

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value as Json, json};
use sha2::{Digest as _, Sha256};

use crate::ci_commands;
use crate::review::{Finding, Level, Review};

const ESCAPED_IN_PATH: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'.').remove(b'-').remove(b'_');

impl Review {
    /// Formats the review as SARIF.
    #[must_use]
    pub fn to_sarif(&self) -> String {
        // Denials, warnings and blind spots are SARIF results, and problems with the review are notifications.
        // Skip notes, since a check that passed must not become an alert.
        let (results, notifications): (Vec<_>, Vec<_>) = self
            .findings
            .iter()
            .filter(|finding| finding.level != Level::Note)
            .partition(|finding| finding.hook.is_some() && !finding.is_check_failure());

        let names: BTreeSet<_> = results.iter().map(|finding| finding.source()).collect();
        let rules: Json = names.into_iter().map(rule).collect();
        let results: Json = group_by_fingerprint(results).iter().map(|alert| self.sarif_result(alert)).collect();

        let run = json!({
            "tool": {"driver": {"name": "denobridge", "version": env!("CARGO_PKG_VERSION"), "rules": rules}},
            "invocations": [{
                "executionSuccessful": self.count(Level::Error) == 0,
                "toolExecutionNotifications": notifications.into_iter().map(|finding| notification(finding.level, &finding.describe())).collect::<Json>(),
            }],
            "results": results,
        });
        let log =
            json!({"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": [run]});
        ci_commands::escape_json(&format!("{log:#}\n"))
    }

    fn sarif_result(&self, alert: &Alert<'_>) -> Json {
        let finding = alert.finding;
        let (path, line) = self.position_of(finding).unwrap_or_default();
        let uri = utf8_percent_encode(&path, ESCAPED_IN_PATH).to_string();

        let region = json!({"startLine": line.unwrap_or(1)});
        let mut location = json!({"physicalLocation": {"artifactLocation": {"uri": uri}, "region": region}});
        if let Some(name) = finding.urn.as_ref().or(finding.address.as_ref()) {
            location["logicalLocations"] = json!([{"fullyQualifiedName": name, "kind": "resource"}]);
        }

        let mut result = notification(finding.level, &alert.descriptions.join("\n"));
        result["ruleId"] = finding.source().into();
        result["locations"] = json!([location]);
        // GitHub identifies an alert by this key only. Without it, the upload would hash the line's text.
        result["partialFingerprints"] = json!({"primaryLocationLineHash": alert.fingerprint});
        result["properties"] = json!({"root_module": finding.root_module, "hook": finding.hook});
        result
    }
}

/// The findings of one integration about one resource or stage.
struct Alert<'a> {
    fingerprint: String,
    /// The most severe finding.
    finding: &'a Finding,
    descriptions: Vec<String>,
}

/// Merges the findings that share a fingerprint, since GitHub would show only one of them.
fn group_by_fingerprint(findings: Vec<&Finding>) -> Vec<Alert<'_>> {
    let mut alerts = Vec::new();
    let mut indexes = HashMap::new();

    for finding in findings {
        let index = *indexes.entry(fingerprint(finding)).or_insert_with_key(|fingerprint| {
            alerts.push(Alert { fingerprint: fingerprint.clone(), finding, descriptions: Vec::new() });
            alerts.len() - 1
        });
        alerts[index].descriptions.push(finding.describe());
    }

    alerts
}

/// Hashes the root module, address and rule, so that an alert survives a moved block or a reworded message.
fn fingerprint(finding: &Finding) -> String {
    let root_module = finding.root_module.as_deref().or(finding.file.as_deref());
    let subject = finding.urn.as_deref().or(finding.address.as_deref()).or(finding.hook);

    let identity = json!([root_module, subject, finding.source()]);
    hex::encode(Sha256::digest(identity.to_string()))
}

fn rule(name: &str) -> Json {
    json!({
        "id": name,
        "shortDescription": {"text": format!("Policy {name}")},
        "fullDescription": {"text": format!("The integration {name} denied a change, warned about it, or could not see its values.")},
        "help": {"text": format!("Change the resource as the message describes, or contact the owner of {name}.")},
    })
}

fn notification(level: Level, text: &str) -> Json {
    let level = if level >= Level::Error { "error" } else { "warning" };
    // SARIF treats `[TEXT](URI)` as a link even in a plain-text message, so escape it.
    let text = text.replace("](", "\\](");

    json!({"level": level, "message": {"text": text}})
}
