//! Reads the changes of a preview from the engine's event log.

use std::collections::{HashMap, HashSet};
use std::io::BufRead;

use denobridge_core::well_known::PROVIDER_TOKEN_PREFIX;
use denobridge_integrations::protocol::Action;
use denobridge_pulumi::NOT_IN_SAVED_PLAN;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value as Json};

/// What the engine plans to do with a resource that a provider manages.
#[derive(Debug)]
pub(super) struct ResourceChange {
    pub(super) urn: String,
    pub(super) token: String,
    pub(super) action: Action,
    pub(super) old: Option<ResourceState>,
    pub(super) new: Option<ResourceState>,
    /// The properties that cause a replacement.
    pub(super) keys: Vec<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct ResourceState {
    pub(super) id: String,
    pub(super) inputs: Option<Map<String, Json>>,
    pub(super) outputs: Option<Map<String, Json>>,
    custom: bool,
    retain_on_delete: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct EngineEvent {
    resource_pre_event: Option<StepEvent>,
    res_outputs_event: Option<StepEvent>,
    summary_event: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct StepEvent {
    metadata: StepMetadata,
}

#[derive(Deserialize)]
struct StepMetadata {
    op: String,
    urn: String,
    #[serde(rename = "type")]
    token: String,
    old: Option<ResourceState>,
    new: Option<ResourceState>,
    keys: Option<Vec<String>>,
}

/// An unknown step or an incomplete log is an error, because a policy could miss a change.
pub(super) fn read_changes(log: impl BufRead) -> Result<Vec<ResourceChange>, String> {
    let (mut steps, mut outputs, mut is_complete) = (Vec::new(), HashMap::new(), false);
    for event in serde_json::Deserializer::from_reader(log).into_iter::<EngineEvent>() {
        // The parser's message can quote a value.
        let event = event.map_err(|error| format!("invalid event in line {}", error.line()))?;
        is_complete |= event.summary_event.is_some();
        steps.extend(event.resource_pre_event.map(|event| event.metadata));
        if let Some(StepEvent { metadata: StepMetadata { op, urn, new: Some(new), .. } }) = event.res_outputs_event
            && matches!(op.as_str(), "create" | "create-replacement" | "update" | "same" | "import")
        {
            outputs.insert(urn, new.outputs);
        }
    }
    if !is_complete {
        return Err("the event log is incomplete".to_owned());
    }
    steps.retain(|step| {
        !step.token.starts_with(PROVIDER_TOKEN_PREFIX) && step.new.iter().chain(&step.old).any(|state| state.custom)
    });
    let replacements = || steps.iter().filter(|step| step.op == "replace");
    let replaced: HashSet<_> = replacements().map(|step| step.urn.clone()).collect();
    // The deletion of any other object is a change of its own: it was pending, or the resource has been renamed.
    let replaced_ids: HashSet<_> = replacements().map(object_key).collect();
    let mut changes = Vec::new();
    for step in steps {
        let is_retained = step.old.as_ref().is_some_and(|old| old.retain_on_delete);
        let action = match step.op.as_str() {
            "same" | "import" => Action::NoOp,
            "create" => Action::Create,
            "update" => Action::Update,
            "create-replacement" if replaced.contains(&step.urn) => continue,
            // Even if the old object is retained, the new one may overwrite it.
            "replace" | "create-replacement" => Action::Replace,
            "delete-replaced" if replaced_ids.contains(&object_key(&step)) => continue,
            "delete" | "delete-replaced" if !is_retained => Action::Delete,
            // These change only the state.
            "delete"
            | "delete-replaced"
            | "discard"
            | "discard-replaced"
            | "import-replacement"
            | "read"
            | "read-replacement"
            | "refresh"
            | "remove-pending-replace"
            | "diff" => continue,
            op => return Err(format!("the step {op:?} for {} is not supported", step.urn)),
        };
        let StepMetadata { urn, token, old, new, keys, .. } = step;
        let new = new.filter(|_| action != Action::Delete);
        let new = new.map(|new| ResourceState { outputs: outputs.remove(&urn).flatten(), ..new });
        let old = old.filter(|_| action != Action::Create);
        changes.push(ResourceChange { urn, token, action, old, new, keys: keys.unwrap_or_default() });
    }
    Ok(changes)
}

/// A failure that an update plan causes.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum PlanFailure {
    /// The update ran to its end, but a value that was unknown in the preview made a replacement unnecessary.
    UnneededSteps,
    /// The engine stopped at a difference from the plan.
    Violation,
}

/// Classifies the errors in the event log of a failed update.
pub(super) fn classify_failure(log: impl BufRead) -> Option<PlanFailure> {
    let (mut errors, mut has_updated) = (Vec::new(), false);
    for event in serde_json::Deserializer::from_reader(log).into_iter::<Json>() {
        let event = event.ok()?;
        let (diagnostic, summary) = (&event["diagnosticEvent"], &event["summaryEvent"]);
        if diagnostic["severity"] == "error" || event["resOpFailedEvent"].is_object() {
            errors.push(diagnostic["message"].as_str().unwrap_or_default().to_owned());
        }
        has_updated |= summary["isPreview"] == false;
    }
    // The engine's closing line may have color directives.
    errors.retain(|error| error.replace("<{%reset%}>", "").trim() != "update failed");
    let is_unneeded = |error: &String| error.contains("expected resource operations for");
    if has_updated && !errors.is_empty() && errors.iter().all(is_unneeded) {
        return Some(PlanFailure::UnneededSteps);
    }
    let is_violation = |error: &String| ["violates plan", "by the plan"].iter().any(|text| error.contains(text));
    // After any other error, the steps that depend on the failed one are missing too.
    errors.iter().any(is_violation).then_some(PlanFailure::Violation)
}

/// Whether a provider found an object that a replacement has removed, and that the update plan kept it from creating.
pub(super) fn has_lost_objects(log: impl BufRead) -> bool {
    let mut events = serde_json::Deserializer::from_reader(log).into_iter::<Json>().map_while(Result::ok);
    events
        .any(|event| event["diagnosticEvent"]["message"].as_str().is_some_and(|text| text.contains(NOT_IN_SAVED_PLAN)))
}

/// Identifies the existing object of a step.
fn object_key(step: &StepMetadata) -> (String, Option<String>) {
    (step.urn.clone(), step.old.as_ref().map(|old| old.id.clone()))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn parse_actions(steps: &[(&str, &str, Json)]) -> Result<Vec<(String, Action)>, String> {
        let event = |(op, urn, old): &(&str, &str, Json)| {
            let step = json!({"op": op, "urn": urn, "type": "a:b:C", "old": old, "new": {"custom": true}});
            json!({"resourcePreEvent": {"metadata": step}}).to_string()
        };
        let log = steps.iter().map(event).collect::<String>() + r#"{"summaryEvent": {}}"#;
        Ok(read_changes(log.as_bytes())?.into_iter().map(|change| (change.urn, change.action)).collect())
    }

    #[test]
    fn replacement_is_one_change() {
        let old = || json!({"id": "1"});
        let steps = [("create-replacement", "a", old()), ("replace", "a", old()), ("delete-replaced", "a", old())];
        assert_eq!(parse_actions(&steps).unwrap(), [("a".to_owned(), Action::Replace)]);
    }

    #[test]
    fn provider_error_is_not_plan_failure() {
        let error = |message| json!({"diagnosticEvent": {"severity": "error", "message": message}}).to_string();
        let log = error("role already exists") + &error("expected resource operations for b");
        assert_eq!(classify_failure(log.as_bytes()), None);
    }

    #[test]
    fn detects_replacement_of_retained_object() {
        let steps = [("replace", "a", json!({"id": "1", "retainOnDelete": true}))];
        assert_eq!(parse_actions(&steps).unwrap(), [("a".to_owned(), Action::Replace)]);
    }

    #[test]
    fn every_deleted_object_is_reported() {
        let steps = [
            ("replace", "a", json!({"id": "1"})),
            ("delete-replaced", "a", json!({"id": "pending"})),
            ("delete-replaced", "former name", json!({"id": "1"})),
            ("delete", "retained", json!({"retainOnDelete": true})),
        ];
        let expected = [("a", Action::Replace), ("a", Action::Delete), ("former name", Action::Delete)];
        assert_eq!(parse_actions(&steps).unwrap(), expected.map(|(urn, action)| (urn.to_owned(), action)));
    }

    #[test]
    fn rejects_unknown_step_and_incomplete_log() {
        assert!(parse_actions(&[("merge", "a", Json::Null)]).unwrap_err().contains("not supported"));
        assert!(read_changes(&b""[..]).unwrap_err().contains("incomplete"));
    }
}
