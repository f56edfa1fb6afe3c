//! Reads a preview from the engine's event log.

use std::collections::HashMap;
use std::io::BufRead;

use denobridge_hosts::pulumi_preview::{EngineEvent, Step, StepEvent, default_provider_package};
use serde_json::{Value as Json, json};

use super::{Preview, ResourceState};

/// Reads an event log, and returns the preview along with a document in the format of `pulumi preview --json`.
///
/// An incomplete log is an error, because a policy could miss a change.
pub(crate) fn read_event_log(log: impl BufRead) -> Result<(Preview, Json), String> {
    let mut steps = Vec::new();
    let mut outputs = HashMap::new();
    let mut summary = None;

    for event in serde_json::Deserializer::from_reader(log).into_iter::<EngineEvent>() {
        // Report only the line, because the parser's message can quote a value.
        let event = event.map_err(|error| format!("invalid event in line {}", error.line()))?;

        if event.summary_event.is_some() {
            summary = event.summary_event;
        }
        if let Some(StepEvent { metadata }) = event.resource_pre_event {
            steps.push(metadata);
        }

        // A step's outputs arrive in a separate event. A replacement has several steps with the same URN, so take the
        // outputs only from steps that describe the resulting resource.
        if let Some(StepEvent { metadata: Step { op, urn, new_state: Some(new), .. } }) = event.res_outputs_event
            && matches!(op.as_str(), "create" | "create-replacement" | "update" | "same" | "import")
        {
            outputs.insert(urn, new.outputs.unwrap_or_default());
        }
    }

    // Pulumi writes the summary after the last step, so a log without one was cut short.
    let summary = summary.ok_or("the event log is incomplete")?;

    // `pulumi preview --json` omits default providers.
    let listed_steps: Vec<_> =
        steps.iter().filter(|step| default_provider_package(&step.urn).is_none()).map(step_json).collect();
    let document = json!({"steps": listed_steps, "changeSummary": summary["resourceChanges"]});

    let preview = Preview::new(steps, outputs, HashMap::new())?;
    Ok((preview, document))
}

/// Formats the fields of a step that both of Pulumi's formats have.
fn step_json(step: &Step) -> Json {
    let state_json = |state: &ResourceState| {
        json!({
            "urn": state.urn, "id": state.id, "inputs": state.inputs, "outputs": state.outputs, "type": state.token,
            "parent": state.parent, "provider": state.provider, "custom": state.custom, "protect": state.protect,
            "retainOnDelete": state.retain_on_delete,
        })
    };

    let fields = [
        ("op", json!(step.op)),
        ("urn", json!(step.urn)),
        ("provider", json!(step.provider)),
        ("oldState", step.old_state.as_ref().map(state_json).into()),
        ("newState", step.new_state.as_ref().map(state_json).into()),
        ("diffReasons", json!(step.diff_reasons)),
        ("replaceReasons", json!(step.replace_reasons)),
    ];
    fields.into_iter().filter(|(_, value)| !value.is_null()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::Action;

    fn parse_actions(steps: &[(&str, &str, Json)]) -> Result<Vec<(String, Action)>, String> {
        let event = |(op, urn, old): &(&str, &str, Json)| {
            let step = json!({"op": op, "urn": urn, "type": "a:b:C", "old": old, "new": {"custom": true}});
            json!({"resourcePreEvent": {"metadata": step}}).to_string()
        };
        let log = steps.iter().map(event).collect::<String>() + r#"{"summaryEvent": {}}"#;
        Ok(read_event_log(log.as_bytes())?.0.changes.into_iter().map(|change| (change.urn, change.action)).collect())
    }

    #[test]
    fn replacement_is_one_change() {
        let old = || json!({"id": "1"});
        let steps = [("create-replacement", "a", old()), ("replace", "a", old()), ("delete-replaced", "a", old())];
        assert_eq!(parse_actions(&steps).unwrap(), [("a".to_owned(), Action::Replace)]);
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
        let expected = [
            ("a", Action::Replace),
            ("a", Action::Delete),
            ("former name", Action::Delete),
            ("retained", Action::NoOp),
        ];
        assert_eq!(parse_actions(&steps).unwrap(), expected.map(|(urn, action)| (urn.to_owned(), action)));
    }

    #[test]
    fn rejects_unknown_step_and_incomplete_log() {
        assert!(parse_actions(&[("merge", "a", Json::Null)]).unwrap_err().contains("not supported"));
        assert!(read_event_log(&b""[..]).unwrap_err().contains("incomplete"));
    }
}
