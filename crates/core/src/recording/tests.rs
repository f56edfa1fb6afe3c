use std::sync::{Arc, Mutex};

use serde_json::json;

use super::*;
use crate::cty::{Marks, Refinement, Type, Value};

fn record_value(placeholders: &Placeholders, value: &Value, ty: &Type) -> Json {
    let json = to_json(value, ty, placeholders);
    let text = json.to_string();
    serde_json::from_str(&text).unwrap()
}

#[test]
fn round_trips_recorded_values() {
    let ty = Type::object([
        ("any", Type::Dynamic),
        ("big", Type::Number),
        ("list", Type::list(Type::Bool)),
        ("map", Type::map(Type::String)),
        ("none", Type::String),
        ("pair", Type::tuple([Type::String, Type::Dynamic])),
        ("set", Type::set(Type::Number)),
        ("soon", Type::String),
        ("soon_something", Type::Dynamic),
    ]);
    let refinement = Refinement { not_null: true, ..Refinement::default() };
    let value = Value::object([
        ("any", Value::list(Type::Number, [Value::number(1)])),
        ("big", Value::number("123456789012345678901234567890.123".parse::<crate::cty::Number>().unwrap())),
        ("list", Value::list(Type::Bool, [Value::bool(true), Value::unknown(Type::Bool)])),
        ("map", Value::map(Type::String, [("$type", Value::string("a")), ("b", Value::null(Type::String))])),
        ("none", Value::null(Type::String)),
        ("pair", Value::tuple([Value::string("x"), Value::bool(false)])),
        ("set", Value::set(Type::Number, [Value::number(2), Value::number(1)])),
        ("soon", Value::unknown_refined(Type::String, refinement)),
        ("soon_something", Value::unknown(Type::Dynamic)),
    ]);
    let json = record_value(&Placeholders::default(), &value, &ty);
    assert_eq!(json["any"], json!({"$type": ["list", "number"], "$value": [1]}));
    assert_eq!(json["big"].to_string(), "123456789012345678901234567890.123");
    assert_eq!(json["list"], json!([true, {"$unknown": true}]));
    assert_eq!(json["map"], json!({"$$type": "a", "b": null}));
    assert_eq!(from_json(&json, &ty).unwrap(), value);
    let wrong = from_json(&json!({"list": [true, "maybe"]}), &ty).unwrap_err();
    assert!(wrong.starts_with(".list: [1]: "), "{wrong}");
}

#[test]
fn marked_values_get_typed_placeholders() {
    let placeholders = Placeholders::default();
    let ty =
        Type::object([("a", Type::map(Type::String)), ("b", Type::Number), ("c", Type::Bool), ("d", Type::Dynamic)]);
    let value = Value::object([
        ("a", Value::map(Type::String, [("k", Value::string("hunter2"))]).with_marks(Marks::SENSITIVE)),
        ("b", Value::number(80).with_marks(Marks::SECRET)),
        ("c", Value::bool(true).with_marks(Marks::SECRET)),
        ("d", Value::string("hunter2").with_marks(Marks::SECRET)),
    ]);
    let json = record_value(&placeholders, &value, &ty);
    let expected = json!({
        "a": {"k": "denobridge-secret-1"},
        "b": 900_000_001,
        "c": false,
        "d": {"$type": "string", "$value": "denobridge-secret-1"},
    });
    assert_eq!(json, expected);
    assert!(from_json(&json, &ty).is_ok(), "placeholders can be played");
    assert_eq!(record_value(&placeholders, &value, &ty), json, "the same secret has the same placeholder");
    let other = Value::bool(false).with_marks(Marks::SECRET);
    assert_eq!(record_value(&placeholders, &other, &Type::Bool), json!(true), "two bools are told apart");
}

#[test]
fn replaces_known_secrets_everywhere() {
    let placeholders = Placeholders::default();
    placeholders.text("pass\"word");
    placeholders.text("hunter2");
    placeholders.text("hunter2-and-more");
    placeholders.text("ab");
    placeholders.replace(&mut json!([1_234_567, 80]));
    let inner = json!({"p": "pass\"word", "n": 80}).to_string();
    let mut document = json!({
        "type_name": "ab",
        "message": "hunter2-and-more, xhunter2x, ab but not cab, 1234567 and 80",
        "text": inner,
        "twice": Json::from(inner.clone()).to_string(),
        "base64": "aHVudGVyMg==",
        "members": {"pass\"word": [1_234_567.0, 80, true]},
    });
    placeholders.mask(&mut document, &["type_name"]);
    let shown = serde_json::to_string_pretty(&document).unwrap();
    for secret in ["hunter2", "pass", "word", "aHVudGVyMg", "1234567"] {
        assert!(!shown.contains(secret), "{secret} in {shown}");
    }
    assert_eq!(document["type_name"], "ab");
    assert_eq!(
        document["message"],
        "denobridge-secret-3, xdenobridge-secret-2x, denobridge-secret-4 but not cab, 900000001 and 80"
    );
    assert_eq!(document["text"], json!({"p": "denobridge-secret-1", "n": 80}).to_string());
    assert_eq!(document["base64"], "ZGVub2JyaWRnZS1zZWNyZXQtMg==");
    assert_eq!(
        document["members"]["denobridge-secret-1"],
        json!([900_000_001, 80, true]),
        "short numbers are secret in their place"
    );
    let again = document.clone();
    placeholders.mask(&mut document, &[]);
    assert_eq!(document["text"], again["text"], "placeholders are not looked into");
}

#[test]
fn json_secrets_remain_valid_json() {
    let placeholders = Placeholders::default();
    let secret = r#"{"token":"canary","level":[7,true]}"#;
    let placeholder = placeholders.text(secret);
    assert_eq!(placeholder, r#"{"token":"denobridge-secret-1","level":[900000001,false]}"#);
    assert_eq!(placeholders.text("canary"), "denobridge-secret-1", "what is in it has the same placeholder by itself");
    assert_eq!(placeholders.masked(&format!("got {secret}")), format!("got {placeholder}"));
}

/// Providers that are made with terraform-plugin-sdk have `{"schema_version":"1"}` in their private data.
#[test]
fn skips_copies_of_short_numbers() {
    let placeholders = Placeholders::default();
    assert_eq!(placeholders.text(r#"{"schema_version":"1"}"#), r#"{"schema_version":"denobridge-secret-1"}"#);
    assert_eq!(placeholders.text("1"), "denobridge-secret-1");
    placeholders.text("1234");
    let mut document = json!({"version": "1", "pin": "1234"});
    placeholders.mask(&mut document, &[]);
    assert_eq!(document, json!({"version": "1", "pin": "denobridge-secret-2"}));
}

#[test]
fn restores_request_marks_on_response() {
    let secret = |value: Value| value.with_marks(Marks::SECRET);
    let requested = Value::object([
        ("port", secret(Value::number(80))),
        ("list", Value::list(Type::String, [Value::string("a"), secret(Value::string("b"))])),
        ("gone", secret(Value::string("c"))),
    ]);
    let response = Value::object([
        ("port", Value::number(80)),
        ("list", Value::list(Type::String, [Value::string("a"), Value::string("b")])),
        ("gone", Value::null(Type::String)),
    ]);
    let carried = carry_marks(&requested, response);
    assert_eq!(
        format!("{carried:?}"),
        r#"{"gone": null(string), "list": list["a", (sensitive)], "port": (sensitive)}"#
    );
}

#[test]
fn differences_include_paths() {
    let recorded = json!({"config": {"a": 1, "b": ["x", "y"], "gone": true}, "meta": "{\"v\":1}", "same": 2.0});
    let now = json!({"config": {"a": 1.0, "b": ["x", "z"], "t.1": 0}, "meta": "{\"v\":2}", "same": 2});
    let messages: Vec<_> = differences(&recorded, &now).iter().map(ToString::to_string).collect();
    let expected = [
        r#"config.b[1]: recorded "y", now "z""#,
        "config.gone: recorded true, now nothing",
        r#"config["t.1"]: recorded nothing, now 0"#,
        "meta.v: recorded 1, now 2",
    ];
    assert_eq!(messages, expected);
}

#[test]
fn hidden_values_match_any_non_null() {
    let recorded = json!({"a": {"$hidden": true}, "b": {"$hidden": true}, "text": "{\"c\":{\"$hidden\":true}}"});
    let now = json!({"a": "whatever", "b": null, "text": "{\"c\":7}"});
    let messages: Vec<_> = differences(&recorded, &now).iter().map(|difference| difference.path.clone()).collect();
    assert_eq!(messages, ["b"]);
}

#[test]
fn writes_one_line_per_call() {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let kept = Arc::clone(&lines);
    let recorder = Recorder::new("p1".to_owned(), move |line: &str| kept.lock().unwrap().push(line.to_owned()));
    recorder.placeholders().text("canary");
    let start = recorder.begin();
    let error = CallError::Unavailable { message: "gone with canary".to_owned() };
    recorder.end(
        start,
        Exchange {
            side: CallProtocol::Seam,
            procedure: "ReadResource".to_owned(),
            resource: Some("x_y".to_owned()),
            subject: None,
            request: json!({"type_name": "x_y", "current_state": {"a": "canary"}}),
            answer: Err(error_to_json(&error)),
        },
    );
    let line = lines.lock().unwrap().concat();
    let mut json: Json = serde_json::from_str(&line).unwrap();
    assert!(json["started_us"].as_u64() <= json["ended_us"].as_u64());
    for name in ["started_us", "ended_us"] {
        json.as_object_mut().unwrap().remove(name);
    }
    let expected = json!({
        "format": 1, "kind": "seam", "process": "p1", "call": 0, "procedure": "ReadResource", "resource": "x_y",
        "request": {"type_name": "x_y", "current_state": {"a": "denobridge-secret-1"}},
        "error": {"kind": "unavailable", "message": "gone with denobridge-secret-1"},
    });
    assert_eq!(json, expected);
    assert_eq!(error_from_json(&error_to_json(&error)), error);
}

#[test]
fn scopes_short_secrets_to_resource() {
    let placeholders = Placeholders::default();
    placeholders.assign(Some("a"), &json!({"password": placeholders.text("admin")}));
    for (subject, expected) in [(Some("a"), "no denobridge-secret-1"), (Some("b"), "no admin"), (None, "no admin")] {
        let mut message = json!("no admin");
        placeholders.mask_call(subject, &mut [&mut message]);
        assert_eq!(message, expected);
    }
}

#[test]
fn replaces_secrets_in_map_keys() {
    let placeholders = Placeholders::default();
    placeholders.replace(&mut json!(["swordfish", "sha256sum", "string"]));
    let ty = Type::object([("sha256sum", Type::map(Type::Dynamic))]);
    let value = Value::object([("sha256sum", Value::map(Type::Dynamic, [("swordfish", Value::string("x"))]))]);
    let mut message = json!({"config": to_json(&value, &ty, &placeholders)});
    placeholders.mask_call(None, &mut [&mut message]);
    assert_eq!(message["config"], json!({"sha256sum": {"denobridge-secret-1": {"$type": "string", "$value": "x"}}}));
}
