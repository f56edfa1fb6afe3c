use super::*;
use crate::planning::{empty_block, proposed_new_state, unset_computed_blocks};

fn wrap_attribute(name: &str, value: Value) -> Value {
    object([(name, value)])
}

#[test]
fn handles_null_prior_and_config() {
    let schema = block(item_attributes(), vec![nested_block("list", Nesting::List, item_attributes())]);
    let null = Value::null(schema.implied_type());
    assert_eq!(proposed_new_state(&schema, &null, &null), null);
    let prior = empty_block(&schema).with_attribute("name", string("n"));
    assert_eq!(proposed_new_state(&schema, &prior, &null), prior);
    let config = empty_block(&schema).with_attribute("name", string("n"));
    assert_eq!(proposed_new_state(&schema, &null, &config), config);
}

#[test]
fn unset_computed_attributes_use_prior() {
    let schema = block(item_attributes(), Vec::new());
    let cases = [
        (item(string("old"), string("1")), item(string("new"), null_string()), item(string("new"), string("1"))),
        (item(string("old"), string("1")), item(null_string(), string("2")), item(null_string(), string("2"))),
        (
            item(string("old"), string("1")),
            item(unknown_string(), unknown_string()),
            item(unknown_string(), unknown_string()),
        ),
        (item(string("old"), null_string()), item(string("old"), null_string()), item(string("old"), null_string())),
    ];
    for (prior, config, expected) in cases {
        assert_eq!(proposed_new_state(&schema, &prior, &config), expected, "{prior:?} and {config:?}");
    }
}

#[test]
fn merges_collections_by_element() {
    for nesting in [Nesting::List, Nesting::Set, Nesting::Map] {
        let as_blocks = block(Vec::new(), vec![nested_block("x", nesting, item_attributes())]);
        let as_attribute = block(vec![nested_attribute("x", nesting, "o", item_attributes())], Vec::new());
        for schema in [as_blocks, as_attribute] {
            let prior =
                wrap_attribute("x", items(nesting, [item(string("a"), string("1")), item(string("b"), string("2"))]));
            let config = wrap_attribute(
                "x",
                items(
                    nesting,
                    [
                        item(string("a"), null_string()),
                        item(string("b"), null_string()),
                        item(string("c"), null_string()),
                    ],
                ),
            );
            let expected = items(
                nesting,
                [item(string("a"), string("1")), item(string("b"), string("2")), item(string("c"), null_string())],
            );
            assert_eq!(proposed_new_state(&schema, &prior, &config), wrap_attribute("x", expected), "{nesting:?}");
        }
    }
}

#[test]
fn element_matching_depends_on_nesting() {
    let prior = [item(string("a"), string("1")), item(string("b"), string("2"))];
    let config = [item(string("b"), null_string()), item(string("a"), null_string())];
    let schema = |nesting| block(vec![nested_attribute("x", nesting, "o", item_attributes())], Vec::new());
    let proposed = |nesting: Nesting| {
        let (prior, config) = (items(nesting, prior.clone()), items(nesting, config.clone()));
        proposed_new_state(&schema(nesting), &wrap_attribute("x", prior), &wrap_attribute("x", config))
    };
    let swapped = [item(string("b"), string("1")), item(string("a"), string("2"))];
    assert_eq!(proposed(Nesting::List), wrap_attribute("x", items(Nesting::List, swapped)));
    assert_eq!(proposed(Nesting::Set), wrap_attribute("x", items(Nesting::Set, prior.clone())));
}

#[test]
fn changed_set_element_ignores_prior() {
    let schema = block(vec![nested_attribute("x", Nesting::Set, "o", item_attributes())], Vec::new());
    let prior = wrap_attribute("x", items(Nesting::Set, [item(string("a"), string("1"))]));
    for config in [item(string("b"), null_string()), item(string("a"), string("9"))] {
        let config = wrap_attribute("x", items(Nesting::Set, [config]));
        assert_eq!(proposed_new_state(&schema, &prior, &config), config);
    }
}

#[test]
fn uses_prior_set_element_once() {
    let schema = block(vec![nested_attribute("x", Nesting::Set, "o", item_attributes())], Vec::new());
    let prior = wrap_attribute("x", items(Nesting::Set, [item(string("a"), string("1"))]));
    // Both configured elements could have become the prior one.
    let config =
        wrap_attribute("x", items(Nesting::Set, [item(string("a"), string("1")), item(string("a"), null_string())]));
    let expected = items(Nesting::Set, [item(string("a"), string("1")), item(string("a"), null_string())]);
    let proposed = proposed_new_state(&schema, &prior, &config);
    assert_eq!(proposed.attribute("x").map(|set| set.children().count()), Some(2), "{proposed:?} not {expected:?}");
}

#[test]
fn nested_sets_must_match_exactly() {
    let inner = vec![attribute("tags", Type::set(Type::String), "oc"), attribute("name", Type::String, "o")];
    let schema = block(vec![nested_attribute("x", Nesting::Set, "o", inner.clone())], Vec::new());
    let ty = Type::object([("name", Type::String), ("tags", Type::set(Type::String))]);
    let element = |tags| object([("name", string("a")), ("tags", tags)]);
    let prior = wrap_attribute("x", Value::set(ty.clone(), [element(Value::set(Type::String, [string("t")]))]));
    let config = wrap_attribute("x", Value::set(ty, [element(Value::null(Type::set(Type::String)))]));
    assert_eq!(proposed_new_state(&schema, &prior, &config), config);
}

#[test]
fn preserves_only_fully_computed_objects() {
    let with = |inner: &str| {
        block(vec![nested_attribute("x", Nesting::Single, "oc", vec![attribute("name", Type::String, inner)])], vec![])
    };
    let prior = wrap_attribute("x", object([("name", string("a"))]));
    let config = wrap_attribute("x", Value::null(Type::object([("name", Type::String)])));
    assert_eq!(proposed_new_state(&with("oc"), &prior, &config), prior);
    assert_eq!(proposed_new_state(&with("o"), &prior, &config), config, "somebody removed it from the configuration");
}

#[test]
fn preserves_unknown_and_null_collections() {
    let schema = block(
        vec![nested_attribute("attr", Nesting::List, "o", item_attributes())],
        vec![
            nested_block("blocks", Nesting::List, item_attributes()),
            nested_block("one", Nesting::Single, item_attributes()),
        ],
    );
    let list = |value| items(Nesting::List, [item(value, null_string())]);
    let prior =
        object([("attr", list(string("a"))), ("blocks", list(string("a"))), ("one", item(string("a"), string("1")))]);
    let config = object([
        ("attr", Value::null(Type::list(item_type()))),
        ("blocks", Value::unknown(Type::list(item_type()))),
        ("one", Value::null(item_type())),
    ]);
    assert_eq!(proposed_new_state(&schema, &prior, &config), config);
}

#[test]
fn dynamic_blocks_use_tuples_and_objects() {
    let content = vec![attribute("any", Type::Dynamic, "o"), attribute("id", Type::String, "oc")];
    let schema = block(
        Vec::new(),
        vec![nested_block("list", Nesting::List, content.clone()), nested_block("map", Nesting::Map, content)],
    );
    let element = |any: Value, id: Value| object([("any", any), ("id", id)]);
    let value = |id: fn() -> Value| {
        object([
            ("list", Value::tuple([element(string("s"), id()), element(Value::bool(true), id())])),
            ("map", object([("k", element(Value::number(1), id()))])),
        ])
    };
    assert_eq!(proposed_new_state(&schema, &value(|| string("1")), &value(null_string)), value(|| string("1")));
}

#[test]
fn preserves_config_marks() {
    let schema = block(item_attributes(), Vec::new());
    let secret = string("s").with_marks(crate::cty::Marks::SECRET);
    let proposed = proposed_new_state(&schema, &item(string("s"), string("1")), &item(secret.clone(), null_string()));
    assert_eq!(proposed, item(secret, string("1")));
}

#[test]
fn omitted_computed_blocks_become_null() {
    let mut computed = nested_block("list", Nesting::List, item_attributes());
    computed.block.computed = true;
    let plain = nested_block("other", Nesting::List, item_attributes());
    let schema = block(Vec::new(), vec![computed, plain]);
    let empty = || items(Nesting::List, []);
    let sent = unset_computed_blocks(&schema, &object([("list", empty()), ("other", empty())]));
    assert_eq!(sent, object([("list", Value::null(Type::list(item_type()))), ("other", empty())]));
    let full = object([("list", items(Nesting::List, [item(string("a"), null_string())])), ("other", empty())]);
    assert_eq!(unset_computed_blocks(&schema, &full), full);
}

#[test]
fn mismatched_values_do_not_panic() {
    let schema = block(item_attributes(), vec![nested_block("x", Nesting::Set, item_attributes())]);
    let odd = [
        string("t"),
        Value::tuple([]),
        Value::object::<&str>([]),
        Value::unknown(Type::Dynamic),
        wrap_attribute("x", string("y")),
    ];
    for prior in &odd {
        for config in &odd {
            let _ = proposed_new_state(&schema, prior, config);
            let _ = unset_computed_blocks(&schema, config);
            let _ = crate::planning::mark_sensitive(&schema, config);
            let _ = crate::planning::rules::plan_result(&schema, prior, config, prior);
            let _ = crate::planning::rules::apply_result(&schema, prior, config);
        }
    }
}
