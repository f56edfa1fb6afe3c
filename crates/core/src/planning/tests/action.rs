use super::*;
use crate::cty::Path;
use crate::planning::{Action, decide_action};

fn schema() -> Block {
    let mut attributes = item_attributes();
    attributes.push(attribute("key", Type::String, "ow"));
    attributes.push(attribute("list", Type::list(Type::String), "o"));
    block(attributes, Vec::new())
}

fn state(name: Value, list: &[&str]) -> Value {
    object([
        ("name", name),
        ("id", string("1")),
        ("key", null_string()),
        ("list", Value::list(Type::String, list.iter().map(|item| string(item)))),
    ])
}

#[test]
fn derives_action_from_states() {
    let (null, a) = (Value::null(schema().implied_type()), state(string("a"), &[]));
    let cases = [
        (&null, &null, Action::NoOp),
        (&null, &a, Action::Create),
        (&a, &null, Action::Delete),
        (&a, &a, Action::NoOp),
        (&a, &state(string("b"), &[]), Action::Update),
        (&a, &state(unknown_string(), &[]), Action::Update),
    ];
    for (prior, planned, action) in cases {
        assert_eq!(decide_action(&schema(), prior, planned, &[]).action, action, "{prior:?} to {planned:?}");
    }
}

#[test]
fn replaces_on_changed_or_unknown_paths() {
    let name = Path::root().attribute("name");
    let key = Path::root().attribute("key");
    let second = Path::root().attribute("list").index(1);
    let prior = state(string("a"), &["x"]);
    let decide = |planned: Value, path: &Path| decide_action(&schema(), &prior, &planned, std::slice::from_ref(path));
    assert_eq!(decide(state(string("b"), &["x"]), &name).action, Action::Replace);
    assert_eq!(decide(state(unknown_string(), &["x"]), &name).action, Action::Replace);
    assert_eq!(decide(state(string("a"), &["x"]), &name).action, Action::NoOp, "nothing changes");
    assert_eq!(decide(state(string("a"), &["y"]), &name).action, Action::Update, "something else changes");
    assert_eq!(decide(state(string("a"), &["x"]), &key).action, Action::Replace, "write-only");
    assert_eq!(decide(state(string("a"), &["x", "y"]), &second).action, Action::Replace, "the element is new");
    let null = Value::null(schema().implied_type());
    let create = decide_action(&schema(), &null, &prior, &[Path::root().attribute("nowhere")]);
    assert_eq!((create.action, create.violations.len()), (Action::Create, 0), "ignored on create");
}

#[test]
fn rejects_missing_replacement_paths() {
    let prior = state(string("a"), &["x"]);
    let path = Path::root().attribute("list").index(1);
    let decision = decide_action(&schema(), &prior, &prior, &[path]);
    assert_eq!(
        format_violations(&decision.violations),
        [r#"R7 list[1]: "requires replacement" was indicated for an attribute path that does not exist"#]
    );
}

#[test]
fn deduplicates_replacement_paths() {
    let name = Path::root().attribute("name");
    let decision =
        decide_action(&schema(), &state(string("a"), &[]), &state(string("b"), &[]), &[name.clone(), name.clone()]);
    assert_eq!(decision.requires_replace, [name]);
}
