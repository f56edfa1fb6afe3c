//! Secrets that match an unmarked argument of their own resource.

use super::*;

const LONG_SECRET: &str = "correct-horse-battery";

/// Returns the visible metadata of a Secret whose `data` holds `secret`, and whose other fields all equal `text`.
fn visible_metadata(secret: &str, text: &str, expressions: &serde_json::Value) -> serde_json::Value {
    let computed = |name| Attribute { computed: true, ..optional_attribute(name, Type::String) };
    let metadata = block_with([optional_attribute("namespace", Type::String), computed("name"), computed("uid")]);
    let block = Block {
        blocks: vec![nested_block("metadata", Nesting::Single, metadata)],
        ..block_with([sensitive(optional_attribute("data", Type::String))])
    };

    let fields = ["namespace", "name", "uid"].map(|name| (name, Value::string(text)));
    let value = Value::object([("data", Value::string(secret)), ("metadata", Value::object(fields))]);

    let mut known = KnownSecrets::default().scoped();
    known.learn(&block, &value);
    known.reveal(UnmarkedInputs::new(&block, &value, ConfiguredNames::from_expressions(expressions).as_ref()));

    assert_eq!(known.scrub(secret), "(sensitive)");
    project(&block, &value, &REDACTED_VIEW, &known).value["metadata"].take()
}

fn expressions() -> serde_json::Value {
    json!({ "metadata": [{ "name": { "references": ["var.name"] } }] })
}

#[test]
fn short_secret_hides_only_computed_values() {
    for (secret, text) in [("orders", "orders"), ("orders", "orders-db"), ("web", "web")] {
        let expected = json!({ "namespace": text, "name": text, "uid": "(sensitive)" });
        assert_eq!(visible_metadata(secret, text, &expressions()), expected);
    }
}

#[test]
fn computed_attribute_needs_a_configuration() {
    let expected = json!({ "namespace": "orders", "name": "(sensitive)", "uid": "(sensitive)" });
    assert_eq!(visible_metadata("orders", "orders", &json!(null)), expected);
}

#[test]
fn long_secret_hides_arguments() {
    let visible = visible_metadata(LONG_SECRET, &format!("user:{LONG_SECRET}@host"), &expressions());
    assert!(!visible.to_string().contains(LONG_SECRET), "{visible}");
}
