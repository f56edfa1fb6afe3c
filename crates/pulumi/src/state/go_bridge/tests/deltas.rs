//! Tests of each kind of delta, and of invalid deltas.

use denobridge_core::cty::{Marks, Number, Type};
use denobridge_core::mask::Secrets;
use denobridge_core::schema::{Attribute, NestedBlock, Nesting};

use super::*;
use prost::Message as _;

use crate::Conventions;
use crate::property_value::wire;
use crate::proto::Struct;
use crate::state::{ResourceStatus, StoredIdentity, write};

fn attribute(name: &str, ty: Type) -> Attribute {
    Attribute { optional: true, ..Attribute::new(name, ty) }
}

fn single_attribute_names(name: &str, ty: Type) -> Arc<ObjectNames> {
    object_names(Block { attributes: vec![attribute(name, ty)], ..Block::default() })
}

fn block(name: &str, nesting: Nesting, max_items: u64) -> NestedBlock {
    let block = Block { attributes: vec![attribute("in_block", Type::String)], ..Block::default() };
    NestedBlock { name: name.into(), nesting, block, min_items: 0, max_items }
}

/// The outputs of a state with one attribute or block, as JSON. They read back as that state.
fn encode_outputs(names: &ObjectNames, value: Value) -> Json {
    let name = names.fields().next().expect("a field").terraform.clone();
    let value = Value::object([(name, value)]);
    let outputs = write(GoBridge, &value, names, &StateMetadata::default(), &Default::default()).outputs;
    let stored = read(GoBridge, &outputs, names).expect("reads");
    assert_eq!(decode_state(&stored, names), value.without_marks_deep());
    to_display_json(&PropertyValue::Object(outputs))
}

fn number(text: &str) -> Value {
    Value::number(text.parse::<Number>().expect("a number"))
}

#[test]
fn records_collection_kinds() {
    let maps = single_attribute_names("foo_bar", Type::map(Type::list(Type::String)));
    let value = Value::map(Type::list(Type::String), [("a_b", Value::list(Type::String, [Value::null(Type::String)]))]);
    assert_eq!(
        encode_outputs(&maps, value),
        json!({ "fooBar": { "a_b": [null] }, DELTA: { "obj": { "ps": { "fooBar": { "map": { "el": { "a_b": { "arr": {} } } } } } } } })
    );
    let empty = encode_outputs(&single_attribute_names("size", Type::set(Type::Number)), Value::set(Type::Number, []));
    assert_eq!(
        empty,
        json!({ "sizes": [], DELTA: { "obj": { "ps": { "sizes": { "arr": {} } }, "renamed": { "sizes": "size" } } } })
    );
    let objects = single_attribute_names("x", Type::object([("sha_256", Type::String), ("no", Type::Bool)]));
    let value = Value::object([("sha_256", Value::string("s")), ("no", Value::null(Type::Bool))]);
    assert_eq!(
        encode_outputs(&objects, value),
        json!({
            "x": { "sha256": "s" },
            DELTA: { "obj": { "ps": { "x": { "obj": {
                "ps": { "no": { "secret": { "replace": { "raw": null } } } },
                "renamed": { "sha256": "sha_256" },
            } } } } },
        })
    );
}

#[test]
fn flattened_block_round_trips_as_array() {
    let names = object_names(Block { blocks: vec![block("one", Nesting::List, 1)], ..Block::default() });
    let object = Value::object([("in_block", Value::string("x"))]);
    let value = Value::list(object.ty(), [object.clone()]);
    assert_eq!(
        encode_outputs(&names, value),
        json!({ "one": { "inBlock": "x" }, DELTA: { "obj": { "ps": { "one": { "plu": { "i": { "obj": {} } } } } } } })
    );
    assert_eq!(
        encode_outputs(&names, Value::list(object.ty(), [])),
        json!({ DELTA: { "obj": { "ps": { "one": { "secret": { "replace": { "raw": [] } } } } } } })
    );
    // Where the property is null, the Go bridge says that there is no element.
    let null = json!({ "one": null, DELTA: { "obj": { "ps": { "one": { "plu": { "i": {} } } } } } });
    let stored = read(GoBridge, &properties(&null), &names).expect("reads");
    assert_eq!(stored.raw, r#"{"one":[]}"#);
}

#[test]
fn empty_blocks_become_empty_outputs() {
    let list = object_names(Block { blocks: vec![block("one", Nesting::List, 0)], ..Block::default() });
    let expected =
        json!({ "ones": [], DELTA: { "obj": { "ps": { "ones": { "arr": {} } }, "renamed": { "ones": "one" } } } });
    assert_eq!(encode_outputs(&list, Value::list(Type::object([("in_block", Type::String)]), [])), expected);
    let map = object_names(Block { blocks: vec![block("one", Nesting::Map, 0)], ..Block::default() });
    let expected = json!({ "one": {}, DELTA: { "obj": { "ps": { "one": { "map": {} } } } } });
    assert_eq!(encode_outputs(&map, Value::map::<&str>(Type::object([("in_block", Type::String)]), [])), expected);
}

#[test]
fn sets_preserve_stored_order() {
    let object = Type::object([("a", Type::String), ("b", Type::String)]);
    let inner = Type::list(Type::set(Type::String));
    let attributes = vec![attribute("size", Type::set(object.clone())), attribute("x", inner)];
    let names = object_names(Block { attributes, ..Block::default() });
    let element = |a: &str, b: Value| Value::object([("a", Value::string(a)), ("b", b)]);
    let sizes = [element("1", Value::null(Type::String)), element("2", Value::string("two"))];
    let texts = Value::set(Type::String, ["a", "b", "c"].map(Value::string));
    let value = Value::object([
        ("size", Value::set(object, sizes).with_marks(Marks::SECRET)),
        ("x", Value::list(texts.ty(), [texts])),
    ]);
    let mut outputs = write(GoBridge, &value, &names, &StateMetadata::default(), &Default::default()).outputs;
    let kept = |stored: Json, outputs: &mut PropertyMap| {
        crate::state::keep_order(GoBridge, outputs, &properties(&stored), &names);
        to_display_json(&PropertyValue::Object(outputs.clone()))
    };
    let before = to_display_json(&PropertyValue::Object(outputs.clone()));
    let others = json!({ "sizes": [{ "a": "2" }, { "a": "1" }], "xes": [["c", "b"]] });
    assert_eq!(kept(others, &mut outputs), before);
    let stored = json!({ "sizes": [{ "a": "2", "b": "two" }, { "a": "1" }], "xes": [["c", "a", "b"]] });
    let after = kept(stored.clone(), &mut outputs);
    assert_eq!(after["sizes"], json!({ "secret": stored["sizes"] }));
    assert_eq!(after["xes"], stored["xes"]);
    let read = read(GoBridge, &outputs, &names).expect("reads");
    assert_eq!(decode_state(&read, &names), value.without_marks_deep());
}

#[test]
fn numbers_preserve_precision() {
    let names = single_attribute_names("size", Type::Number);
    let plain = json!({ "size": 0.1, DELTA: { "obj": {} } });
    assert_eq!(encode_outputs(&names, number("0.1")), plain);
    let long = "12345678901234567890123";
    assert_eq!(
        encode_outputs(&names, number(long)),
        json!({
            "size": serde_json::from_str::<Json>("12345678901234568000000").expect("JSON"),
            DELTA: { "obj": { "ps": { "size": { "secret": { "replace": {
                "raw": serde_json::from_str::<Json>("12345678901234568000000").expect("JSON"),
                "text": long,
            } } } } } },
        })
    );
    let beyond = format!("1{}", "0".repeat(400));
    assert_eq!(
        encode_outputs(&names, number(&beyond)),
        json!({ "size": beyond, DELTA: { "obj": { "ps": { "size": { "num": {} } } } } })
    );
}

#[test]
fn dynamic_values_preserve_types() {
    let names = single_attribute_names("any", Type::Dynamic);
    let replaced = |raw: Json| json!({ "obj": { "ps": { "any": { "secret": { "replace": { "raw": raw } } } } } });
    let list = Value::list(Type::String, [Value::string("a")]);
    let raw = json!({ "value": ["a"], "type": ["list", "string"] });
    assert_eq!(encode_outputs(&names, list), json!({ "any": ["a"], DELTA: replaced(raw) }));
    assert_eq!(encode_outputs(&names, Value::null(Type::Dynamic)), json!({ DELTA: replaced(Json::Null) }));
    let null = json!({ "value": null, "type": "string" });
    assert_eq!(encode_outputs(&names, Value::null(Type::String)), json!({ DELTA: replaced(null) }));
}

#[test]
fn omits_unset_timeouts() {
    let timeouts = Block { attributes: vec![attribute("create", Type::String)], ..Block::default() };
    let timeouts =
        NestedBlock { name: "timeouts".into(), nesting: Nesting::Single, block: timeouts, min_items: 0, max_items: 0 };
    let attributes = vec![attribute("x", Type::String)];
    let names = object_names(Block { attributes, blocks: vec![timeouts], ..Block::default() });
    let with = |timeouts: Value| {
        let value = Value::object([("x", Value::string("x")), ("timeouts", timeouts)]);
        let outputs = write(GoBridge, &value, &names, &StateMetadata::default(), &Default::default()).outputs;
        let raw = read(GoBridge, &outputs, &names).expect("reads").raw;
        (to_display_json(&outputs[DELTA]), String::from_utf8(raw.to_vec()).expect("text"))
    };
    let unset = with(Value::null(Type::object([("create", Type::String)])));
    assert_eq!(unset, (json!({ "obj": {} }), r#"{"x":"x"}"#.to_owned()));
    let set = with(Value::object([("create", Value::null(Type::String))]));
    assert_eq!(set.1, r#"{"timeouts":{"create":null},"x":"x"}"#);
}

#[test]
fn marks_replace_key_secret() {
    let names = single_attribute_names("replace", Type::map(Type::String));
    let value = Value::map(Type::String, [("a", Value::string("b"))]);
    let expected = json!({ "obj": { "ps": { "secret": { "replace": { "map": {} } } } } });
    assert_eq!(encode_outputs(&names, value)[DELTA], expected);
}

#[test]
fn nested_secret_marks_only_output() {
    let names = single_attribute_names("x", Type::list(Type::String));
    let value = Value::list(Type::String, [Value::string("a").with_marks(Marks::SECRET)]);
    let expected = json!({ "xes": { "secret": ["a"] }, DELTA: { "obj": { "ps": { "xes": { "arr": {} } }, "renamed": { "xes": "x" } } } });
    assert_eq!(encode_outputs(&names, value), expected);
}

#[test]
fn writes_metadata_only_when_present() {
    let names = single_attribute_names("x", Type::String);
    let value = Value::object([("x", Value::string("a"))]);
    let metadata = |schema_version, private: &'static str| StateMetadata {
        schema_version,
        private: private.into(),
        ..StateMetadata::default()
    };
    let identity = |schema_version| StoredIdentity { schema_version, raw: json!({ "key": "k" }) };
    for (metadata, expected) in [
        (metadata(0, ""), None),
        (metadata(3, ""), Some(r#"{"schema_version":"3"}"#)),
        (metadata(3, "{}"), Some(r#"{"private_state":"e30=","schema_version":"3"}"#)),
        (StateMetadata { identity: Some(identity(0)), ..metadata(0, "") }, Some(r#"{"identity":{"key":"k"}}"#)),
        (
            StateMetadata { identity: Some(identity(2)), ..metadata(3, "") },
            Some(r#"{"schema_version":"3","identity":{"key":"k"},"identity_schema_version":"2"}"#),
        ),
    ] {
        let outputs = write(GoBridge, &value, &names, &metadata, &Default::default()).outputs;
        assert_eq!(outputs.get(META), expected.map(PropertyValue::from).as_ref());
        assert_eq!(read(GoBridge, &outputs, &names).expect("reads").kept, metadata);
    }
}

#[test]
fn encrypts_metadata_that_contains_a_secret() {
    let names = single_attribute_names("x", Type::list(Type::String));
    let value = Value::object([("x", Value::list(Type::String, [Value::string("canary").with_marks(Marks::SECRET)]))]);

    let mut settings = Secrets::default();
    settings.add_text("provider-token");

    let private = |text: &'static str| StateMetadata { private: text.into(), ..StateMetadata::default() };
    let identity = |text: &str| StateMetadata {
        identity: Some(StoredIdentity { schema_version: 0, raw: json!({ "key": text }) }),
        ..StateMetadata::default()
    };

    for (metadata, is_secret) in [
        (private(r#"{"etag":"public"}"#), false),
        (private(r#"{"etag":"canary"}"#), true),
        // terraform-plugin-framework encodes each value in base64.
        (private(r#"{"etag":"ImNhbmFyeSI="}"#), true),
        (private(r#"{"etag":"provider-token"}"#), true),
        (StateMetadata { private_is_secret: true, ..private("digest") }, true),
        (identity("public"), false),
        (identity("users/canary"), true),
        (identity("provider-token"), true),
    ] {
        let mut outputs = write(GoBridge, &value, &names, &metadata, &settings).outputs;
        ResourceStatus::Tainted.write_to(&mut outputs).expect("marks");
        assert_eq!(outputs[META].is_secret(), is_secret, "{metadata:?}");

        let private_is_secret = is_secret && !metadata.private.is_empty();
        let stored = read(GoBridge, &outputs, &names).expect("reads").kept;
        assert_eq!(stored, StateMetadata { private_is_secret, ..metadata });
    }
}

#[test]
fn missing_delta_falls_back_to_schema() {
    let names = single_attribute_names("foo_bar", Type::String);
    let outputs = properties(&json!({ META: "{\"schema_version\":\"1\"}", "fooBar": "x", "wasThere": { "a": 1 } }));
    let stored = read(GoBridge, &outputs, &names).expect("reads");
    assert_eq!(stored.raw, r#"{"foo_bar":"x","was_there":{"a":1}}"#);
    assert_eq!(stored.kept.schema_version, 1);
}

#[test]
fn rebuilds_state_from_older_schema() {
    let old = single_attribute_names("old_name", Type::list(Type::Number));
    let value = Value::object([("old_name", Value::list(Type::Number, [number("1")]))]);
    let outputs = write(GoBridge, &value, &old, &StateMetadata::default(), &Default::default()).outputs;
    let stored = read(GoBridge, &outputs, &single_attribute_names("new_name", Type::String)).expect("reads");
    assert_eq!(stored.raw, r#"{"old_name":[1]}"#);
}

fn read_error(outputs: &Json) -> String {
    let names = single_attribute_names("x", Type::list(Type::String));
    match read(GoBridge, &properties(outputs), &names) {
        Ok(stored) => panic!("reads as {:?}", stored.raw),
        Err(StateError::Delta(error)) => error.to_string(),
        Err(other) => other.to_string(),
    }
}

#[test]
fn delta_errors_include_path_and_hint() {
    let delta = |x: Json, delta: Json| json!({ "x": x, DELTA: { "obj": { "ps": { "x": delta } } } });
    assert_eq!(
        read_error(&delta(json!("edited"), json!({ "arr": {} }))),
        "output `__pulumi_raw_state_delta` in the stored state does not match the other outputs at `x`: expected an \
         array, found a string\nhint: if you edited the state manually, also remove `__pulumi_raw_state_delta` from \
         this resource's outputs (`pulumi stack export`, edit, `pulumi stack import`) to rebuild the state from the \
         remaining outputs"
    );
    for (outputs, expected) in [
        (delta(json!({}), json!({})), "at `x`: the delta does not specify whether"),
        (delta(json!([]), json!({ "arr": { "el": { "1": { "num": {} } } } })), "at `x`: index 1 is out of range"),
        (delta(json!(["a"]), json!({ "arr": { "el": { "0": { "num": {} } } } })), "at `x[0]`: expected a number"),
        (delta(json!("a"), json!({ "map": {} })), "at `x`: expected an object, found a string"),
        (delta(json!("a"), json!({ "asset": { "kind": 1 } })), "at `x`: an asset cannot be stored"),
        (delta(json!("a"), json!("b")), "at `x`: invalid content"),
        (json!({ META: "{\"private_state\":\"%\"}" }), "`private_state` is not base64"),
        (json!({ META: "{\"schema_version\":\"x\"}" }), "`schema_version` is not an integer"),
    ] {
        let message = read_error(&outputs);
        assert!(message.contains(expected), "{message}");
    }
}

#[test]
fn ignores_non_attribute_properties() {
    let outputs = json!({ "x": "a", "extra": {}, DELTA: { "obj": { "ignored": ["extra", "extra"] } } });
    let stored = read(GoBridge, &properties(&outputs), &single_attribute_names("x", Type::String)).expect("reads");
    assert_eq!(stored.raw, r#"{"x":"a"}"#);
}

/// A delta cannot distinguish Terraform names that map to the same property.
#[test]
fn ambiguous_names_embed_full_state() {
    let object = Type::object([("a_b", Type::String), ("aB", Type::String)]);
    // Without the repair that tells them apart, both attributes are the property `aB`.
    let names = object_names_with_repairs(
        Block { attributes: vec![attribute("x", object)], ..Block::default() },
        Repairs::none(),
    );
    let value = Value::object([("a_b", Value::string("1")), ("aB", Value::string("2"))]);
    let outputs = encode_outputs(&names, value);
    assert_eq!(outputs[DELTA]["secret"]["replace"]["raw"], json!({ "x": { "a_b": "1", "aB": "2" } }));
}

/// The delta takes three levels for each of the value's.
#[test]
fn deep_value_delta_round_trips() {
    let deep = (0..59).fold(Type::String, |ty, _| Type::map(ty));
    let value = (0..59).fold(Value::string("x"), |value, _| Value::map(value.ty(), [("k", value)]));
    let names = single_attribute_names("deep", deep);
    let outputs =
        write(GoBridge, &Value::object([("deep", value)]), &names, &StateMetadata::default(), &Default::default())
            .outputs;
    assert_eq!(outputs[DELTA].nesting(), 179);
    let message = wire::encode(&outputs).encode_to_vec();
    let received = wire::decode(Some(Struct::decode(message.as_slice()).expect("a message"))).expect("decodes");
    assert_eq!(received, outputs);
    assert_eq!(
        read(GoBridge, &received, &names).expect("reads").raw,
        read(GoBridge, &outputs, &names).expect("reads").raw
    );
}

/// The examples of `spec/stored-state.md` are true.
#[test]
fn documented_examples_are_accurate() {
    let text = include_str!("../../../../spec/stored-state.md");
    let blocks: Vec<Json> = text
        .split("```json\n")
        .skip(1)
        .filter_map(|rest| serde_json::from_str(rest.split("```").next()?).ok())
        .collect();
    let [own, foreign, raw] = blocks.as_slice() else { panic!("{} examples", blocks.len()) };
    let stored =
        read(Conventions::Own, &properties(own), &single_attribute_names("state", Type::Dynamic)).expect("reads");
    let size = stored.value.attribute("state").and_then(|state| state.attribute("size"));
    assert_eq!(size, Some(&number("12345678901234567001")));
    let stored = read(GoBridge, &properties(foreign), &single_attribute_names("x", Type::String)).expect("reads");
    assert_eq!(serde_json::from_slice::<Json>(&stored.raw).expect("JSON"), *raw);
    assert_eq!(
        stored.kept,
        StateMetadata { schema_version: 3, private: "{\"a\":1}".into(), ..StateMetadata::default() }
    );
}
