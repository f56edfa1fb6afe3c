use super::*;
use crate::planning::conform_config;

fn config_errors(schema: &Block, value: &Value) -> Vec<String> {
    conform_config(schema, value).unwrap_err().iter().map(ToString::to_string).collect()
}

#[test]
fn fills_missing_attributes_and_converts_values() {
    let schema = block(
        vec![
            attribute("name", Type::String, "r"),
            attribute("count", Type::Number, "o"),
            attribute("tags", Type::list(Type::String), "o"),
            attribute("id", Type::String, "c"),
            attribute("any", Type::Dynamic, "o"),
        ],
        vec![nested_block("list", Nesting::List, item_attributes())],
    );
    let any = object([("k", Value::tuple([Value::number(1), string("x")]))]);
    let written = object([
        ("name", Value::number(5)),
        ("tags", Value::tuple([string("a"), Value::bool(true)])),
        ("any", any.clone()),
        ("list", Value::tuple([object([("name", string("n"))])])),
    ]);
    let expected = object([
        ("name", string("5")),
        ("count", Value::null(Type::Number)),
        ("tags", Value::list(Type::String, [string("a"), string("true")])),
        ("id", null_string()),
        ("any", any),
        ("list", items(Nesting::List, [item(string("n"), null_string())])),
    ]);
    let config = conform_config(&schema, &written).unwrap();
    assert_eq!(config, expected);
    assert!(crate::planning::rules::object_conforms(&schema, &config).is_empty());
}

#[test]
fn reports_all_errors_with_paths() {
    let mut many = nested_block("nic", Nesting::List, vec![attribute("port", Type::Number, "r")]);
    many.min_items = 1;
    many.max_items = 2;
    let schema = block(
        vec![
            attribute("path", Type::String, "r"),
            attribute("id", Type::String, "c"),
            nested_attribute("permissions", Nesting::Single, "o", vec![attribute("all", Type::Bool, "o")]),
        ],
        vec![many],
    );
    let nic = |port: Value| object([("port", port)]);
    let written = object([
        ("id", string("x")),
        ("permissions", object([("all", string("maybe")), ("alow", Value::bool(true))])),
        ("nic", Value::tuple([nic(Value::number(1)), nic(string("http")), object([])])),
        ("props", string("p")),
    ]);
    let found = config_errors(&schema, &written);
    let expected = [
        r#"path: the argument "path" is required, but it is not set"#,
        r#"id: "id" is computed by the provider and cannot be set"#,
        r#"permissions.all: inappropriate value for attribute "all""#,
        r#"permissions.alow: an argument named "alow" is not expected here"#,
        r#"nic[1].port: inappropriate value for attribute "port""#,
        r#"nic[2].port: the argument "port" is required, but it is not set"#,
        r#"nic: no more than 2 "nic" blocks are allowed, but there are 3"#,
        r#"props: an argument named "props" is not expected here"#,
    ];
    assert_eq!(found.len(), expected.len(), "{found:#?}");
    for (found, expected) in found.iter().zip(expected) {
        assert!(found.starts_with(expected), "{found} does not start with {expected}");
    }
    assert!(
        config_errors(&schema, &object([("path", string("p"))]))[0].contains("at least 1 \"nic\" blocks are required")
    );
}

#[test]
fn rejects_required_nulls_and_invalid_shapes() {
    let schema = block(vec![attribute("path", Type::String, "r")], Vec::new());
    assert_eq!(config_errors(&schema, &object([("path", null_string())])).len(), 1);
    assert_eq!(config_errors(&schema, &string("x")), ["expected an object, found a string"]);
    let blocks = block(Vec::new(), vec![nested_block("x", Nesting::Map, item_attributes())]);
    let found = config_errors(&blocks, &object([("x", string("y"))]));
    assert_eq!(found, [r#"x: inappropriate value for "x": a map is required, not a string"#]);
}

#[test]
fn preserves_unknown_values_and_marks() {
    let schema = block(
        vec![attribute("path", Type::String, "r"), nested_attribute("n", Nesting::List, "o", item_attributes())],
        Vec::new(),
    );
    let secret = string("s").with_marks(crate::cty::Marks::SECRET);
    let written = object([("path", secret.clone()), ("n", Value::unknown(Type::Dynamic))]);
    let config = conform_config(&schema, &written).unwrap();
    assert_eq!(config, object([("path", secret), ("n", Value::unknown(Type::list(item_type())))]));
}
