//! Extracts exact resource addresses from Terraform's `-json` output.
//!
//! Providers receive no addresses, but Terraform prints a start event before each call. A call is matched by type and ID or,
//! without an ID, to the only unclaimed operation of its type. An ambiguous call gets no address.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::Value as Json;
use tokio::sync::Notify;

use crate::protocol::{Action, PlannedChange};

/// An address that Terraform reported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReportedAddress {
    pub(super) address: Arc<str>,
    pub(super) name: Arc<str>,
    pub(super) module: Option<Arc<str>>,
}

/// The output parsed so far.
#[derive(Default)]
pub struct Stream {
    state: Mutex<StreamState>,
    summarized: Notify,
}

#[derive(Default)]
struct StreamState {
    /// Maps a resource type and ID to the resource's address, or to `None` if several resources share that ID.
    by_id: HashMap<(String, String), Option<ReportedAddress>>,
    /// Operations in progress, by address and action.
    active: BTreeMap<(String, String), ActiveOperation>,
    planned: Vec<PlannedChange>,
    is_planned: bool,
}

struct ActiveOperation {
    type_name: String,
    address: ReportedAddress,
    is_taken: bool,
}

/// The relevant fields of an output line.
#[derive(Deserialize)]
struct OutputLine {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    hook: Option<HookPayload>,
    #[serde(default)]
    change: Option<HookPayload>,
    #[serde(default)]
    changes: Option<Json>,
}

#[derive(Deserialize)]
struct HookPayload {
    resource: ResourcePayload,
    #[serde(default)]
    action: String,
    #[serde(default)]
    id_key: String,
    #[serde(default)]
    id_value: String,
}

#[derive(Deserialize)]
struct ResourcePayload {
    addr: String,
    #[serde(default)]
    module: String,
    resource_type: String,
    resource_name: String,
}

impl Stream {
    /// Parses one output line. Unrecognized lines are ignored.
    pub fn take(&self, line: &[u8]) {
        let Ok(line) = serde_json::from_slice::<OutputLine>(line) else { return };
        let mut state = self.state.lock();

        match (line.kind.as_str(), line.hook, line.change) {
            ("refresh_start" | "refresh_complete", Some(hook), _) => state.record_id(&hook),
            ("apply_start", Some(hook), _) => state.begin_operation(hook),
            ("apply_complete" | "apply_errored", Some(hook), _) => state.end_operation(&hook),
            ("planned_change", _, Some(change)) => state.record_change(&change),
            ("change_summary", ..) if line.changes.is_some_and(|changes| changes["operation"] == "plan") => {
                state.is_planned = true;
                self.summarized.notify_one();
            }
            _ => {}
        }
    }

    /// Waits for the next plan summary.
    pub(super) async fn wait_for_summary(&self) {
        self.summarized.notified().await;
    }

    /// Returns the planned changes, once the summary has been printed.
    pub(super) fn planned_changes(&self) -> Option<Vec<PlannedChange>> {
        let state = self.state.lock();
        if state.is_planned { Some(state.planned.clone()) } else { None }
    }

    /// Finds a call's address by type and ID, or by type and action.
    pub(super) fn find_address(
        &self,
        type_name: &str,
        id: Option<&str>,
        action: Option<&str>,
    ) -> Option<ReportedAddress> {
        let mut state = self.state.lock();

        // Look the resource up by ID, unless it is being created: a new resource may reuse another resource's ID.
        if action != Some("create")
            && let Some(id) = id
            && let Some(reported) = state.by_id.get(&(type_name.to_owned(), id.to_owned()))
        {
            return reported.clone();
        }

        // Otherwise, claim the operation in progress with this type and action, if there is exactly one.
        let action = action?;
        let mut candidates = state.active.iter_mut().filter(|((_, active_action), active)| {
            active_action == action && active.type_name == type_name && !active.is_taken
        });
        let (_, operation) = candidates.next()?;
        if candidates.next().is_some() {
            return None;
        }

        operation.is_taken = true;
        Some(operation.address.clone())
    }
}

impl StreamState {
    fn record_id(&mut self, hook: &HookPayload) {
        // Terraform may display another attribute as the ID. Providers only report `id`.
        if hook.id_key != "id" || hook.id_value.is_empty() {
            return;
        }

        let reported = ReportedAddress::from(&hook.resource);
        let key = (hook.resource.resource_type.clone(), hook.id_value.clone());
        let address = self.by_id.entry(key).or_insert_with(|| Some(reported.clone()));

        // An ID that two resources share identifies neither.
        if address.as_ref() != Some(&reported) {
            *address = None;
        }
    }

    fn begin_operation(&mut self, hook: HookPayload) {
        self.record_id(&hook);

        let address = ReportedAddress::from(&hook.resource);
        let active = ActiveOperation { type_name: hook.resource.resource_type, address, is_taken: false };
        self.active.insert((hook.resource.addr, hook.action), active);
    }

    fn end_operation(&mut self, hook: &HookPayload) {
        self.active.remove(&(hook.resource.addr.clone(), hook.action.clone()));
        self.record_id(hook);
    }

    fn record_change(&mut self, change: &HookPayload) {
        let action = match change.action.as_str() {
            "create" => Action::Create,
            "update" => Action::Update,
            "replace" => Action::Replace,
            "delete" => Action::Delete,
            // Reads, moves and imports do not change the object.
            _ => return,
        };

        self.planned.push(PlannedChange { address: change.resource.addr.as_str().into(), action });
    }
}

impl From<&ResourcePayload> for ReportedAddress {
    fn from(resource: &ResourcePayload) -> Self {
        Self {
            address: resource.addr.as_str().into(),
            name: resource.resource_name.as_str().into(),
            module: if resource.module.is_empty() { None } else { Some(resource.module.as_str().into()) },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn output_line(kind: &str, address: &str, action: &str, id: &str) -> Vec<u8> {
        let module = address.rsplit_once(".t.").map(|(module, _)| module).unwrap_or_default();
        let resource = serde_json::json!({
            "addr": address, "module": module, "resource_type": "t", "resource_name": "a", "resource_key": null,
            "implied_provider": "t", "resource": "t.a",
        });
        let what = serde_json::json!({ "resource": resource, "action": action, "id_key": "id", "id_value": id });
        let field = if kind == "planned_change" { "change" } else { "hook" };
        serde_json::json!({ "@level": "info", "type": kind, field: what }).to_string().into_bytes()
    }

    fn address_string(reported: Option<ReportedAddress>) -> Option<String> {
        reported.map(|reported| reported.address.to_string())
    }

    #[test]
    fn locates_object_by_unique_id() {
        let stream = Stream::default();
        stream.take(&output_line("refresh_start", "t.a", "", "1"));
        stream.take(&output_line("refresh_start", "module.m[0].t.a", "", "2"));
        assert_eq!(address_string(stream.find_address("t", Some("1"), None)).as_deref(), Some("t.a"));
        let found = stream.find_address("t", Some("2"), Some("update")).unwrap();
        assert_eq!(
            (&*found.address, found.module.as_deref(), &*found.name),
            ("module.m[0].t.a", Some("module.m[0]"), "a")
        );
        assert_eq!(stream.find_address("other", Some("1"), None), None);
        stream.take(&output_line("apply_start", "t.b", "update", "1"));
        assert_eq!(stream.find_address("t", Some("1"), Some("update")), None, "two objects have it");
    }

    #[test]
    fn locates_sole_active_operation_without_id() {
        let stream = Stream::default();
        assert_eq!(stream.find_address("t", None, Some("create")), None);
        stream.take(&output_line("apply_start", "t.a", "create", ""));
        assert_eq!(stream.find_address("t", None, Some("delete")), None);
        assert_eq!(address_string(stream.find_address("t", None, Some("create"))).as_deref(), Some("t.a"));
        assert_eq!(stream.find_address("t", None, Some("create")), None, "another call has taken it");
        stream.take(&output_line("apply_start", "t.b", "create", ""));
        stream.take(&output_line("apply_start", "t.c", "create", ""));
        assert_eq!(stream.find_address("t", None, Some("create")), None, "it could be either");
        stream.take(&output_line("apply_complete", "t.b", "create", "9"));
        assert_eq!(address_string(stream.find_address("t", None, Some("create"))).as_deref(), Some("t.c"));
        assert_eq!(address_string(stream.find_address("t", Some("9"), None)).as_deref(), Some("t.b"));
    }

    #[test]
    fn reports_planned_changes_after_summary() {
        let stream = Stream::default();
        stream.take(&output_line("planned_change", "t.a", "create", ""));
        stream.take(&output_line("planned_change", "t.b", "read", ""));
        stream.take(b"not json");
        stream.take(br#"{"type":"change_summary","changes":{"add":1,"operation":"apply"}}"#);
        assert_eq!(stream.planned_changes(), None);
        stream.take(br#"{"type":"change_summary","changes":{"add":1,"operation":"plan"}}"#);
        assert_eq!(
            stream.planned_changes(),
            Some(vec![PlannedChange { address: "t.a".into(), action: Action::Create }])
        );
    }
}
