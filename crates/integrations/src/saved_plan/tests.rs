use serde_json::{Value as Json, json};

use super::SavedPlan;
use super::arguments::{PlanArgs, PlanUsage};
use crate::configuration::{DynamicMode, ValueMode};
use crate::protocol::Action;
use crate::redaction::{KnownSecrets, View, path_text, project};

fn find_plan_file(line: &str, environment: &[(&str, &str)]) -> Option<(PlanUsage, String)> {
    let variable =
        |name: &str| environment.iter().find(|(other, _)| *other == name).map(|(_, value)| (*value).to_owned());
    PlanArgs::parse(&shlex::split(line).unwrap(), variable).map(|arguments| (arguments.usage, arguments.file))
}

#[test]
fn finds_plan_file_for_every_flag_spelling() {
    for line in ["plan -out p", "plan -out=p", "plan --out p", "-chdir=apply plan --out=p -json", "plan -out=q -out p"]
    {
        assert_eq!(find_plan_file(line, &[]), Some((PlanUsage::Writes, "p".into())), "{line}");
    }
    for line in [
        "apply p",
        "'' apply p",
        "apply -lock p",
        "apply --parallelism 1 p",
        "apply p -no-color",
        "apply -- p",
        "apply -new 1 p",
    ] {
        assert_eq!(find_plan_file(line, &[]), Some((PlanUsage::Applies, "p".into())), "{line}");
    }
    for line in ["", "plan", "plan -out=", "plan -var -out=p", "apply -replace a.b", "-help apply p", "show p"] {
        assert_eq!(find_plan_file(line, &[]), None, "{line}");
    }
}

#[test]
fn environment_arguments_follow_terraform_precedence() {
    let environment = [("TF_CLI_ARGS_plan", "-out 'a b'"), ("TF_CLI_ARGS_apply", "p"), ("TF_CLI_ARGS", "-out=all")];
    assert_eq!(find_plan_file("plan", &environment[..2]).unwrap().1, "a b");
    assert_eq!(find_plan_file("apply", &environment[..2]).unwrap().1, "p");
    assert_eq!(find_plan_file("plan", &environment).unwrap().1, "all");
    assert_eq!(find_plan_file("plan -out=own", &environment).unwrap().1, "own");
}

fn plan_json(change: &Json) -> Json {
    let module = json!({"resources": [{"address": "box.a", "expressions": {"tags": {}, "ports": {}}}]});
    json!({
        "format_version": "1.2",
        "planned_values": {},
        "configuration": {"root_module": {"module_calls": {"m": {"module": module}}}},
        "resource_changes": [{
            "address": r#"module.m["x\"]."].box.a[0]"#, "mode": "managed", "type": "box", "name": "a",
            "provider_name": "acme", "change": change,
        }],
    })
}

fn decode(document: &Json) -> Result<SavedPlan, String> {
    let schemas = json!({"provider_schemas": {"acme": {"resource_schemas": {"box": {"block": {"attributes": {
        "id": {"type": "string", "computed": true},
        "tags": {"type": ["map", "string"]},
        "ports": {"type": ["list", "number"]},
    }}}}}}});
    SavedPlan::decode(&serde_json::from_value(document.clone()).unwrap(), &serde_json::from_value(schemas).unwrap())
}

fn replacement_plan() -> SavedPlan {
    decode(&plan_json(&json!({
        "actions": ["create", "delete"],
        "before": {"id": "old", "tags": {"pin": "1"}},
        "after": {"tags": {"pin": "1", "team": "web"}, "ports": [80, 7]},
        "after_unknown": {"id": true, "tags": {"later": true}},
        "after_sensitive": {"tags": {"pin": true, "later": true}, "ports": [false, true]},
        "replace_paths": [["tags", "team"], ["ports", 0]],
    })))
    .unwrap()
}

#[test]
fn decoded_change_matches_provider_plan() {
    let change = &replacement_plan().changes[0];
    assert_eq!(change.action, Some(Action::Replace));
    assert_eq!(change.requires_replace.iter().map(path_text).collect::<Vec<_>>(), [r#"tags["team"]"#, "ports[0]"]);
    assert!(!change.planned.attribute("id").unwrap().is_known());
    assert_eq!(change.proposed.attribute("id").unwrap().as_str(), Some("old"));
    assert_eq!(change.proposed.attribute("tags"), change.planned.attribute("tags"));
}

#[test]
fn marks_redact_later_events_by_position() {
    let change = &replacement_plan().changes[0];
    let mut params = json!({
        "prior_state": {"id": "old", "tags": {"pin": "1"}},
        "new_state": {"id": "new", "tags": {"later": "2", "pin": "1", "team": "web"}, "ports": [80, 7]},
        "redacted": {"prior_state": [], "new_state": []},
    });
    assert!(change.matches(Some(Action::Create), &params));
    assert!(!change.matches(Some(Action::Update), &params));
    assert!(!change.matches(None, &json!({"new_state": {"ports": [81]}})));
    change.redact(&mut params, &KnownSecrets::default());
    assert_eq!(params["prior_state"], json!({"id": "old", "tags": {}}));
    assert_eq!(params["new_state"], json!({"id": "new", "tags": {"team": "web"}, "ports": [80, null]}));
    assert_eq!(params["redacted"]["new_state"], json!([r#"tags["later"]"#, r#"tags["pin"]"#, "ports[1]"]));
}

#[test]
fn redacts_short_secrets_within_their_resource() {
    let mut params = json!({
        "new_state": {"result": ["1", "10"]},
        "diagnostics": [{"summary": "invalid pin 1"}],
        "redacted": {"new_state": []},
    });
    replacement_plan().changes[0].redact(&mut params, &KnownSecrets::default());
    assert_eq!(params["new_state"], json!({"result": ["(sensitive)", "10"]}));
    assert_eq!(params["diagnostics"][0]["summary"], "invalid pin (sensitive)");
    assert_eq!(params["redacted"]["new_state"], json!(["result[0]"]));
}

#[test]
fn create_and_forget_is_replacement() {
    for actions in [["create", "forget"], ["forget", "create"]] {
        let plan = decode(&plan_json(&json!({"actions": actions}))).unwrap();
        assert_eq!(plan.changes[0].action, Some(Action::Replace));
    }
}

#[test]
fn rejects_unsupported_documents() {
    for (document, expected) in [
        (json!({"format_version": "1.0", "values": {}}), "not a plan"),
        (json!({"format_version": "2.0", "planned_values": {}}), "\"2.0\""),
        (plan_json(&json!({"actions": ["rebuild"]})), "rebuild"),
    ] {
        assert!(decode(&document).err().unwrap().contains(expected), "{expected}");
    }
}

#[test]
fn decodes_action_invocations() {
    let mut document = plan_json(&json!({"actions": ["no-op"]}));
    document["action_invocations"] = json!([{
        "address": "module.m.action.box_wipe.all", "type": "box_wipe", "name": "all", "provider_name": "acme",
        "config_values": {"key": "secret"}, "config_sensitive": {"key": true}, "config_unknown": {"host": true},
    }]);
    let plan = SavedPlan::decode_without_schemas(&serde_json::from_value(document).unwrap()).unwrap();
    let [invocation] = &plan.invocations[..] else { panic!("expected one invocation") };
    assert_eq!(invocation.resource.module_path.as_deref(), Some("module.m"));
    assert!(invocation.has_sensitive_values() && !invocation.planned.attribute("host").unwrap().is_known());
}

#[test]
fn plan_without_schemas_hides_only_marked_values() {
    let document = plan_json(&json!({
        "actions": ["create"],
        "after": {"metadata_options": [{"http_tokens": "optional"}], "tags": {"pin": "1"}},
        "after_sensitive": {"tags": {"pin": true}},
    }));
    let plan = SavedPlan::decode_without_schemas(&serde_json::from_value(document).unwrap()).unwrap();
    let change = &plan.changes[0];

    let view = View { values: Default::default(), attributes: None, dynamic: Default::default() };
    let state = project(&change.block, &change.planned, &view, &KnownSecrets::default());
    assert_eq!(state.value["metadata_options"], json!([{"http_tokens": "optional"}]));
    assert_eq!(state.redacted, [r#"tags["pin"]"#]);
}

#[test]
fn plan_without_schemas_proposes_no_removed_value() {
    let document = plan_json(&json!({
        "actions": ["update"],
        "before": {"id": "a", "note": "old", "size": 5, "zone": "b", "disk": [{"size": 1}]},
        "after": {"id": "a", "note": null, "size": 1, "disk": []},
        "after_unknown": {"zone": true},
        "after_sensitive": {},
    }));
    let plan = SavedPlan::decode_without_schemas(&serde_json::from_value(document).unwrap()).unwrap();
    let change = &plan.changes[0];

    let view = View { values: Default::default(), attributes: None, dynamic: Default::default() };
    let state = project(&change.block, &change.proposed, &view, &KnownSecrets::default());
    assert_eq!(state.value, json!({"id": "a", "note": null, "disk": []}));
    assert_eq!(state.unknown, ["size", "zone"]);
}

const COMMON_PASSWORD: &str = "postgres";
const DEFAULT_VIEW: View<'_> = View { values: ValueMode::Redacted, attributes: None, dynamic: DynamicMode::Walk };

fn database_plan(engine: &str, marks: &Json) -> SavedPlan {
    let after = json!({"id": format!("{engine}-1"), "tags": {"engine": engine, "login": COMMON_PASSWORD}});
    decode(&plan_json(&json!({"actions": ["create"], "after": after, "after_sensitive": marks}))).unwrap()
}

fn run_with_secret(secret: &str) -> KnownSecrets {
    let known = KnownSecrets::default();
    known.learn_text(secret);
    known
}

#[test]
fn short_secret_spares_unmarked_inputs() {
    let (short, long) = ("fifteen-letters", "sixteen-letters!");
    let own_mark = json!({"tags": {"login": true}});

    for (secret, marks, expected) in [
        (short, json!({}), vec!["id"]),
        (long, json!({}), vec!["id", r#"tags["engine"]"#]),
        (COMMON_PASSWORD, own_mark, vec!["id", r#"tags["login"]"#]),
    ] {
        let plan = database_plan(&format!("aurora-{secret}"), &marks);
        let change = &plan.changes[0];
        let known = change.scoped_secrets(&run_with_secret(secret));

        assert_eq!(project(&change.block, &change.planned, &DEFAULT_VIEW, &known).redacted, expected);
        assert_eq!(known.scrub(secret), "(sensitive)");
    }
}

#[test]
fn apply_restores_unambiguous_inputs() {
    let event = json!({
        "planned_state": {"id": "(sensitive)", "tags": {"engine": "(sensitive)"}},
        "redacted": {"planned_state": ["id", r#"tags["engine"]"#]},
    });
    let restore = |plans: &[SavedPlan]| {
        let changes: Vec<_> = plans.iter().flat_map(|plan| plan.changes.clone()).collect();
        let mut params = event.clone();
        super::restore_inputs(&mut params, &changes, &run_with_secret(COMMON_PASSWORD));
        params
    };
    let unmarked = |engine| database_plan(engine, &json!({}));

    let restored = restore(&[unmarked("postgres")]);
    assert_eq!(restored["planned_state"], json!({"id": "(sensitive)", "tags": {"engine": "postgres"}}));
    assert_eq!(restored["redacted"]["planned_state"], json!(["id"]));

    assert_eq!(restore(&[unmarked("postgres"), unmarked("aurora-postgresql")]), event);
    assert_eq!(restore(&[database_plan("postgres", &json!({"tags": {"engine": true}}))]), event);
    assert_eq!(restore(&[database_plan("postgres", &json!({"tags": {"login": true}}))]), event);
}

const IMAGE: &str = "registry.example.invalid/web:1.4";

#[test]
fn prior_mark_spares_only_planned_arguments() {
    let state = json!({"id": IMAGE, "tags": {"image": IMAGE}});
    let marks = json!({"tags": {"image": true}});
    let change = json!({"actions": ["update"], "before": state, "after": state, "before_sensitive": marks});
    let change = &decode(&plan_json(&change)).unwrap().changes[0];

    let known = change.scoped_secrets(&KnownSecrets::default());
    let planned = || project(&change.block, &change.planned, &DEFAULT_VIEW, &known.for_new_state()).value;
    assert_eq!(planned(), json!({"id": "(sensitive)", "tags": {"image": IMAGE}}));
    assert!(!project(&change.block, &change.prior, &DEFAULT_VIEW, &known).value.to_string().contains(IMAGE));

    known.learn_text(IMAGE);
    assert_eq!(planned()["tags"]["image"], "(sensitive)");
}

#[test]
fn only_deletion_has_prior_arguments() {
    let before = json!({"tags": {"engine": COMMON_PASSWORD, "image": IMAGE, "copy": IMAGE}});
    let marks = json!({"tags": {"image": true}});

    for (action, after, engine) in [("delete", json!(null), COMMON_PASSWORD), ("update", json!({}), "(sensitive)")] {
        let change = json!({"actions": [action], "before": before, "after": after, "before_sensitive": marks});
        let change = &decode(&plan_json(&change)).unwrap().changes[0];
        let known = change.scoped_secrets(&run_with_secret(COMMON_PASSWORD));

        let prior = project(&change.block, &change.prior, &DEFAULT_VIEW, &known).value;
        assert_eq!(prior["tags"], json!({"engine": engine, "copy": "(sensitive)"}));
    }
}
