use super::*;
use crate::cty::{Marks, Number, Refinement};
use crate::planning::Action;
use crate::planning::rules::{apply_result, final_plan};

fn check(schema: &Block, planned: &Value, actual: &Value) -> Vec<String> {
    format_violations(&apply_result(schema, planned, actual))
}

fn wrap_value(value: &Value) -> Value {
    object([("x", value.clone())])
}

/// Checks one attribute of a type.
fn check_value(planned: &Value, actual: &Value) -> Vec<String> {
    let schema = block(vec![attribute("x", Type::Dynamic, "oc")], Vec::new());
    check(&schema, &wrap_value(planned), &wrap_value(actual))
}

#[test]
fn rejects_changed_existence() {
    let schema = block(item_attributes(), Vec::new());
    let (null, some) = (Value::null(schema.implied_type()), item(null_string(), null_string()));
    assert_eq!(check(&schema, &null, &some), ["R11 root object was absent, but now present"]);
    assert_eq!(check(&schema, &some, &null), ["R11 root object was present, but now absent"]);
    assert_eq!(check(&schema, &null, &null), [""; 0]);
}

#[test]
fn rejects_changed_values() {
    let list = |items: Vec<Value>| Value::list(Type::String, items);
    let set = |items: Vec<Value>| Value::set(Type::String, items);
    let map = |key| Value::map(Type::String, [(key, string("v"))]);
    let cases = [
        (string("a"), string("a"), vec![]),
        (string("a"), string("b"), vec![r#"R11 x: was "a", but now "b""#]),
        (string("a"), null_string(), vec![r#"R11 x: was "a", but now null"#]),
        (null_string(), string("a"), vec![r#"R11 x: was null, but now "a""#]),
        (null_string(), null_string(), vec![]),
        (string("a"), unknown_string(), vec!["R11 x: was known, but now unknown"]),
        (unknown_string(), string("a"), vec![]),
        (unknown_string(), null_string(), vec![]),
        (
            unknown_string(),
            Value::bool(true),
            vec!["R11 x: wrong final value type: string is required, but received bool"],
        ),
        (Value::unknown(Type::Dynamic), Value::bool(true), vec![]),
        (Value::null(Type::Dynamic), Value::bool(true), vec![]),
        (list(vec![string("a"), unknown_string()]), list(vec![string("a"), string("b")]), vec![]),
        (list(vec![string("a")]), list(vec![]), vec!["R11 x: element 0 has vanished"]),
        (list(vec![]), list(vec![string("a")]), vec!["R11 x: new element 0 has appeared"]),
        (list(vec![string("a")]), list(vec![string("b")]), vec![r#"R11 x[0]: was "a", but now "b""#]),
        (map("k"), map("l"), vec![r#"R11 x: element "k" has vanished"#, r#"R11 x: new element "l" has appeared"#]),
        (
            set(vec![string("a")]),
            set(vec![string("b")]),
            vec![r#"R11 x: planned set element "a" does not correlate with any element in actual"#],
        ),
        (
            set(vec![string("a")]),
            set(vec![string("a"), string("b")]),
            vec![
                r#"R11 x: actual set element "b" does not correlate with any element in plan"#,
                "R11 x: length changed from 1 to 2",
            ],
        ),
        // An unknown element may become equal to another one.
        (set(vec![string("a"), unknown_string()]), set(vec![string("a")]), vec![]),
    ];
    for (planned, actual, wrong) in cases {
        assert_eq!(check_value(&planned, &actual), wrong, "{planned:?} became {actual:?}");
    }
}

#[test]
fn enforces_refinements() {
    let prefix = |prefix: &str| Refinement { string_prefix: Some(prefix.into()), ..Refinement::not_null() };
    let between = Refinement {
        number_min: Some((Number::from(1), true)),
        number_max: Some((Number::from(2), false)),
        ..Refinement::default()
    };
    let lengths = Refinement { length_min: Some(1), length_max: Some(2), ..Refinement::default() };
    let list = |count: usize| Value::list(Type::String, vec![string("a"); count]);
    let cases = [
        (Type::String, prefix("b-"), string("b-1"), true),
        (Type::String, prefix("b-"), string("c-1"), false),
        (Type::String, prefix("b-"), null_string(), false),
        (Type::Number, between.clone(), Value::number(1), true),
        (Type::Number, between.clone(), Value::number(2), false),
        (Type::Number, between.clone(), Value::number(0), false),
        (Type::Number, between, Value::null(Type::Number), true),
        (Type::list(Type::String), lengths.clone(), list(2), true),
        (Type::list(Type::String), lengths.clone(), list(0), false),
        (Type::list(Type::String), lengths, list(3), false),
    ];
    for (ty, refinement, actual, matches) in cases {
        let planned = Value::unknown_refined(ty, refinement);
        let found = check_value(&planned, &actual);
        assert_eq!(found.is_empty(), matches, "{planned:?} became {actual:?}: {found:?}");
    }
}

#[test]
fn violations_hide_sensitive_values() {
    let vague = ["R11 x: inconsistent values for sensitive attribute"];
    let schema = block(vec![attribute("x", Type::String, "os")], Vec::new());
    assert_eq!(check(&schema, &wrap_value(&string("hunter2")), &wrap_value(&string("b"))), vague);
    assert_eq!(check_value(&string("hunter2").with_marks(Marks::SENSITIVE), &string("b")), vague);
    let inner = vec![attribute("pin", Type::String, "os")];
    let schema = block(Vec::new(), vec![nested_block("x", Nesting::Set, inner)]);
    let pins = |pin| wrap_value(&Value::set(Type::object([("pin", Type::String)]), [object([("pin", string(pin))])]));
    let found = check(&schema, &pins("hunter2"), &pins("hunter3"));
    assert!(found.len() == 1 && !found[0].contains("hunter"), "{found:?}");
}

#[test]
fn checks_nested_blocks() {
    let schema = |nesting| block(Vec::new(), vec![nested_block("x", nesting, item_attributes())]);
    for nesting in [Nesting::List, Nesting::Set, Nesting::Map] {
        let planned = wrap_value(&items(nesting, [item(string("a"), unknown_string())]));
        let filled = wrap_value(&items(nesting, [item(string("a"), string("1"))]));
        let schema = schema(nesting);
        assert_eq!(check(&schema, &planned, &filled), [""; 0], "{nesting:?}");
        let more = wrap_value(&items(nesting, [item(string("a"), string("1")), item(string("b"), string("2"))]));
        assert!(!check(&schema, &planned, &more).is_empty(), "{nesting:?}");
        let unknown = wrap_value(&Value::unknown(nesting.wrap(item_type())));
        assert_eq!(check(&schema, &unknown, &more), [""; 0], "{nesting:?}");
    }
    let (two, one_left) = (
        wrap_value(&items(Nesting::List, [item(null_string(), null_string()), item(null_string(), null_string())])),
        wrap_value(&items(Nesting::List, [item(null_string(), null_string())])),
    );
    assert_eq!(check(&schema(Nesting::List), &two, &one_left), ["R11 x: block count changed from 2 to 1"]);
    let gone = wrap_value(&Value::null(item_type()));
    let there = wrap_value(&item(string("a"), null_string()));
    assert_eq!(check(&schema(Nesting::Single), &there, &gone), ["R11 x: was present, but now absent"]);
    assert_eq!(check(&schema(Nesting::Single), &wrap_value(&Value::unknown(item_type())), &gone), [""; 0]);
}

#[test]
fn rejects_null_computed_blocks() {
    let mut blocks = nested_block("x", Nesting::List, item_attributes());
    blocks.block.computed = true;
    let schema = block(Vec::new(), vec![blocks]);
    let ty = Type::list(item_type());
    let unknown = wrap_value(&Value::unknown(ty.clone()));
    assert_eq!(check(&schema, &unknown, &wrap_value(&Value::null(ty))), ["R11 x: null block value after apply"]);
    assert_eq!(
        check(&schema, &unknown, &wrap_value(&items(Nesting::List, [item(null_string(), null_string())]))),
        [""; 0]
    );
}

#[test]
fn checks_final_plan_consistency() {
    let schema = block(item_attributes(), Vec::new());
    let first = item(string("a"), unknown_string());
    let last = |first_action, last_action, last: &Value| {
        format_violations(&final_plan(&schema, (first_action, &first), (last_action, last)))
    };
    let same = item(string("a"), string("1"));
    assert_eq!(last(Action::Update, Action::Update, &same), [""; 0]);
    assert_eq!(last(Action::Update, Action::NoOp, &same), [""; 0]);
    assert_eq!(last(Action::Update, Action::Replace, &same), ["R9 the planned action changed from update to replace"]);
    assert_eq!(
        last(Action::Create, Action::Create, &item(string("b"), unknown_string())),
        [r#"R9 name: was "a", but now "b""#]
    );
}
