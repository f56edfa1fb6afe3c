use serde_json::{Value as Json, json};

use super::history::RunHistory;
use super::request::RequestStatus::{self, Denied, Failed, Incomplete, Succeeded};

/// The pre and post event of a request. All resources have the same label.
fn request_events(id: &str, step: &str, mut params: Json) -> [Json; 2] {
    params["resource"]["type"] = "thing".into();
    ["pre", "post"].map(|moment| {
        let hook = format!("{moment}_{step}_resource");
        json!({"kind": "event", "hook": hook, "request": id, "subject": "thing", "params": params})
    })
}

fn create_events(id: &str, step: &str, size: u8) -> [Json; 2] {
    request_events(id, step, json!({"action": "create", "planned_state": {"size": size}}))
}

fn existing_resource_events(id: &str, step: &str, action: Option<&str>, size: u8) -> [Json; 2] {
    request_events(id, step, json!({"resource": {"id": "same"}, "action": action, "prior_state": {"size": size}}))
}

fn with_failure([pre, mut post]: [Json; 2]) -> [Json; 2] {
    post["params"]["diagnostics"] = json!([{"severity": "error", "summary": "no quota"}]);
    [pre, post]
}

/// Compares the status and the operations of each row.
#[track_caller]
fn assert_rows(lines: &[[Json; 2]], expected: &[(RequestStatus, &str)]) {
    let lines: Vec<String> = lines.iter().flatten().map(Json::to_string).collect();
    let history = RunHistory::read(lines.join("\n").as_bytes()).unwrap();
    let rows = super::rows::group_requests(&history.requests);
    let rows = rows.iter().map(|row| {
        (row.status(), row.requests.iter().map(|request| request.operation()).collect::<Vec<_>>().join(" "))
    });
    let expected = expected.iter().map(|(status, operations)| (*status, (*operations).to_owned()));
    assert_eq!(rows.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
}

#[test]
fn identical_resources_get_separate_rows() {
    let mut lines = [
        create_events("1-0", "plan", 1),
        create_events("1-1", "plan", 1),
        create_events("2-0", "apply", 1),
        with_failure(create_events("2-1", "apply", 1)),
    ];
    let expected = [(Failed, "plan create"), (Succeeded, "plan create")];
    assert_rows(&lines, &expected);
    for line in lines.iter_mut().flatten() {
        line.as_object_mut().unwrap().remove("request");
    }
    assert_rows(&lines, &expected);
}

#[test]
fn concurrent_requests_sort_failures_first() {
    let [[first, succeeded], [killed, _], [denied, _]] = ["1-0", "1-1", "1-2"].map(|id| create_events(id, "apply", 1));
    let [last, failed] = with_failure(create_events("1-3", "apply", 1));
    let denial = json!({"kind": "answer", "hook": "pre_apply_resource", "request": "1-2", "effect": "denied"});
    let lines = [[first, killed], [denied, last], [denial, succeeded], [failed, Json::Null]];
    assert_rows(&lines, &[Denied, Failed, Incomplete, Succeeded].map(|status| (status, "create")));
}

#[test]
fn replacement_keeps_both_outcomes() {
    let lines = [
        existing_resource_events("1-0", "refresh", None, 1),
        existing_resource_events("1-1", "refresh", None, 2),
        existing_resource_events("1-2", "plan", Some("replace"), 2),
        existing_resource_events("1-3", "plan", Some("no-op"), 1),
        with_failure(existing_resource_events("2-0", "apply", Some("delete"), 2)),
        create_events("2-1", "apply", 3),
    ];
    assert_rows(&lines, &[(Failed, "refresh plan delete create"), (Succeeded, "refresh plan")]);
}

#[test]
fn ambiguous_failure_is_not_attributed_to_replacement() {
    let replace = |id| existing_resource_events(id, "plan", Some("replace"), 1);
    let lines = [replace("1-0"), replace("1-1"), with_failure(create_events("2-0", "apply", 1))];
    assert_rows(&lines, &[(Failed, "create"), (Succeeded, "plan"), (Succeeded, "plan")]);
}

#[test]
fn urns_separate_same_named_resources() {
    let read = |id, urn: &str| request_events(id, "refresh", json!({"resource": {"urn": urn, "address": "thing"}}));
    let lines = [read("1-0", "a$thing"), with_failure(read("2-0", "b$thing")), read("2-1", "b$thing")];
    assert_rows(&lines, &[(Failed, "refresh refresh"), (Succeeded, "refresh")]);
}

#[test]
fn destroy_plans_share_one_row() {
    let mut lines = [
        existing_resource_events("1-0", "plan", Some("update"), 1),
        existing_resource_events("2-0", "plan", Some("delete"), 1),
    ];
    lines.iter_mut().flatten().for_each(|line| line["params"]["run"]["operation"] = "destroy".into());
    assert_rows(&lines, &[(Succeeded, "plan plan")]);
}
