use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::cty::Marks;
use crate::planning::mark_sensitive;

/// Converts a value to JSON. Marked values become [`MASK`], and unknown values are labelled.
fn shown(value: &Value) -> Json {
    if value.marks() != Marks::NONE {
        return Json::String(MASK.to_owned());
    }

    match value.kind() {
        ValueKind::Null(_) => Json::Null,
        ValueKind::Unknown(..) => Json::String("(unknown)".to_owned()),
        ValueKind::Bool(value) => Json::Bool(*value),
        ValueKind::Number(number) => Json::String(number.to_string()),
        ValueKind::String(text) => Json::String(text.to_string()),
        ValueKind::List(_, items) | ValueKind::Set(_, items) | ValueKind::Tuple(items) => {
            Json::Array(items.iter().map(shown).collect())
        }
        ValueKind::Map(_, entries) | ValueKind::Object(entries) => {
            Json::Object(entries.iter().map(|(name, value)| (name.to_string(), shown(value))).collect())
        }
    }
}

fn test_block() -> Block {
    let mut keys = Attribute::new("keys", Type::map(Type::list(Type::String)));
    (keys.optional, keys.sensitive) = (true, true);
    let mut name = Attribute::new("name", Type::String);
    name.required = true;
    Block { attributes: vec![keys, name], ..Block::default() }
}

fn test_value() -> Value {
    let texts = Value::list(Type::String, ["canary-1", "x"].map(Value::string));
    Value::object([("keys", Value::map(Type::list(Type::String), [("k", texts)])), ("name", Value::string("visible"))])
}

#[test]
fn masks_nested_sensitive_values() {
    let marked = mark_sensitive(&test_block(), &test_value());
    assert_eq!(shown(&marked), json!({"keys": MASK, "name": "visible"}));
}

#[test]
fn masks_only_secrets_in_strings() {
    let secrets = Secrets::of(&test_block(), &test_value());
    for (text, masked) in [
        ("the key canary-1 of visible", "the key (sensitive) of visible"),
        ("canary-1canary-1", "(sensitive)(sensitive)"),
        ("x of xylophone, box (x)", "(sensitive) of xylophone, box ((sensitive))"),
    ] {
        assert_eq!(secrets.mask(text), masked);
    }
    assert_eq!(format!("{secrets:?}"), "2 secrets");
    assert_eq!(secrets.long().mask("x and canary-1"), "x and (sensitive)");
}

#[test]
fn masks_multiline_secrets_longest_first() {
    let mut secrets = Secrets::default();
    for secret in ["hunter2", "hunter2-and-more", "KEY START\n  abcdef\n}\n"] {
        secrets.add_text(secret);
    }
    let text = "a: hunter2, hunter2-and-more, abcdef }";
    assert_eq!(secrets.mask(text), "a: (sensitive), (sensitive), (sensitive) }");
}

#[test]
fn masks_escaped_secrets() {
    let mut secrets = Secrets::default();
    for secret in ["PASS\"word", "back\\slash\tab", "two\nlines \"a\"\n", "a\"b"] {
        secrets.add_text(secret);
    }
    let props = json!({"p": "PASS\"word", "b": "back\\slash\tab", "l": "two\nlines \"a\"\n", "s": "a\"b"});
    let masked = r#"{"p":"(sensitive)","b":"(sensitive)","l":"(sensitive)\n","s":"(sensitive)"}"#;
    assert_eq!(secrets.mask(&props.to_string()), masked);
    let body = json!({"body": props.to_string()}).to_string();
    let masked =
        r#"{"body":"{\"p\":\"(sensitive)\",\"b\":\"(sensitive)\",\"l\":\"(sensitive)\\n\",\"s\":\"(sensitive)\"}"}"#;
    assert_eq!(secrets.mask(&body), masked);
    let printed = r#"{ p: 'PASS"word', b: "back\\slash\tab", s: 'a"b', x: 'xa"bx' } ?p=PASS%22word"#;
    let masked = r#"{ p: '(sensitive)', b: "(sensitive)", s: '(sensitive)', x: 'xa"bx' } ?p=(sensitive)"#;
    assert_eq!(secrets.mask(printed), masked);
    assert_eq!(secrets.long().mask(r#"PASS\"word a\"b"#), r#"(sensitive) a\"b"#, "short ones are short escaped, too");
}

#[test]
fn masks_json_keys_and_values() {
    let mut secrets = Secrets::default();
    secrets.add_text("hunter2");
    secrets.add_text("12345");
    let json = json!({"a": ["my hunter2", 12345, 1, null], "hunter2": true});
    let masked = json!({"a": ["my (sensitive)", "(sensitive)", 1, null], "(sensitive)": true});
    assert_eq!(secrets.mask_json(json), masked);
}

#[test]
fn masks_secrets_from_stored_state() {
    let mut secrets = Secrets::default();
    secrets.add_stored(&test_block(), &json!({"keys": {"k": ["canary-1", 12345]}, "name": "visible"}));
    assert_eq!(secrets.mask("canary-1 and 12345 of visible"), "(sensitive) and (sensitive) of visible");
}

#[test]
fn masks_secrets_in_logs() {
    #[derive(Default)]
    struct CapturedLog(std::sync::Mutex<Vec<String>>);
    impl LogSink for CapturedLog {
        fn enabled(&self, level: LogLevel) -> bool {
            level > LogLevel::Debug
        }

        fn log(&self, _: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
            self.0.lock().unwrap().push(format!("{module}: {message} {fields:?}"));
        }
    }
    let lines = Arc::new(CapturedLog::default());
    let call = Secrets::of(&test_block(), &test_value()).out_of_log(Call::new().with_log(Arc::clone(&lines) as _));
    call.log(LogLevel::Debug, "test", "not even asked");
    call.log_sink().log(LogLevel::Info, "test", "got canary-1", &[("key", "canary-1"), ("name", "visible")]);
    let expected = r#"test: got (sensitive) [("key", "(sensitive)"), ("name", "visible")]"#;
    assert_eq!(*lines.0.lock().unwrap(), [expected]);
}

fn secrets(texts: &[&str]) -> Secrets {
    let mut secrets = Secrets::default();
    texts.iter().for_each(|text| secrets.add_text(text));
    secrets
}

#[test]
fn masks_overlapping_secrets() {
    assert_eq!(secrets(&["abcdefgh"]).mask_with(&secrets(&["ghijkl"]), "<abcdefghijkl>"), "<(sensitive)>");
    let text: String = (0..2000).map(|number| format!("{number}é")).collect();
    let (first, second) = (text.trim_end_matches("1999é"), text.trim_start_matches("0é"));
    assert_eq!(secrets(&[first, second]).mask(&text), MASK);
}

#[test]
fn masks_truncated_secrets() {
    let secrets = secrets(&["https://example.com/hooks/T0123456789"]);
    assert_eq!(secrets.mask("POST https://example.com/hooks/T012... failed"), "POST (sensitive)... failed");
    assert!(!secrets.contains("https://example.com/health"));
}

#[test]
fn finds_encoded_and_embedded_secrets() {
    let secrets = secrets(&["a<b>&ü c~*", r#"{"token":"canary-1","kind":"user"}"#]);
    for text in [r"a\u003cb\u003e\u0026ü c~*", r"a<b>&\u00fc c~*", "a%3Cb%3E%26%C3%BC+c~%2A", "canary-1"] {
        assert_eq!(secrets.mask(text), MASK);
    }
    for user in ["a", "ab", "abc"] {
        assert!(secrets.contains(&STANDARD.encode(format!("{user}:canary-1!"))));
    }
    assert!(!secrets.contains("the token of a user"));
}

#[test]
fn partitions_secrets_by_length() {
    let secrets = secrets(&["admin", "-----BEGIN CERTIFICATE-----\nMIIBsecret\nlast\n-----END CERTIFICATE-----"]);
    assert_eq!(secrets.short().mask("admin last"), "(sensitive) (sensitive)");
    assert!(!secrets.long().contains("admin last -----BEGIN CERTIFICATE-----\nMIIBpublic\n-----END CERTIFICATE-----"));
}

#[test]
fn preserves_attribute_names_and_earlier_redactions() {
    let secrets = secrets(&["password", "id", "sensitive", "canary-1", "canary-2"]);
    let json = json!({"db_password": "password", "id": MASK, "canary-1": 1, "canary-2": 2});
    assert_eq!(secrets.mask_json(json), json!({"db_password": MASK, "id": MASK, MASK: 1, "(sensitive) 4": 2}));
}

#[test]
fn adding_secret_does_not_affect_clones() {
    let mut secrets = secrets(&["canary-1"]);
    assert!(!secrets.contains("canary-2"));
    let clone = secrets.clone();
    secrets.add_text("canary-2");
    assert!(secrets.contains("canary-2") && !clone.contains("canary-2"));
}

#[test]
fn marks_follow_moved_and_reshaped_elements() {
    let user = |name: &str, pin: Value| Value::object([("name", Value::string(name)), ("pin", pin)]);
    let pin = || Value::number(1);
    let from = Value::tuple([user("a", pin().with_marks(Marks::SECRET)), user("b", pin())]);
    let carried = |value| shown(&carry_marks(&from, value));
    let unchanged = carried(from.clone().without_marks_deep());
    assert_eq!(unchanged, json!([{"name": "a", "pin": MASK}, {"name": "b", "pin": "1"}]));
    assert_eq!(carried(Value::tuple([user("b", pin()), user("a", pin())]))[1], json!({"name": "a", "pin": MASK}));
    assert_eq!(carried(Value::set(user("a", pin()).ty(), [user("a", pin())])), MASK);
    assert_eq!(carried(user("a", pin())), MASK);
}

proptest! {
    #[test]
    fn index_matches_naive_search(texts in prop::collection::vec("[aéè]{4,7}", 1..30), text in "[aéè]{0,80}") {
        let secrets = secrets(&texts.iter().map(String::as_str).collect::<Vec<_>>());
        let mut expected = BTreeSet::new();
        for (start, _) in text.char_indices() {
            let matching = texts.iter().filter(|secret| text[start..].starts_with(*secret));
            expected.extend(matching.flat_map(|secret| start..start + secret.len()));
        }
        prop_assert_eq!(find_secrets(&[secrets.index()], &text).into_iter().flatten().collect::<BTreeSet<_>>(), expected);
    }
}
