//! What Terraform's types cannot say, said in words at the attribute.

use denobridge_core::cty::{Type, Value};
use serde_json::{Value as Json, json};

use super::*;
use crate::package::schema::read_object;

fn object_validator(properties: Json, more: Json) -> ObjectValidator {
    let mut schema = json!({ "type": "object", "properties": properties });
    if let (Some(schema), Json::Object(more)) = (schema.as_object_mut(), more) {
        schema.extend(more);
    }
    let location = SchemaLocation::new("bucket.ts", "props");
    let properties = read_object(&schema, &location).unwrap();
    ObjectValidator::new(&schema, &properties, &location).unwrap()
}

fn value(json: &Json) -> Value {
    values::from_json(json).unwrap()
}

/// The problems of one property `p` with that schema, without its name.
fn violation_messages(schema: Json, given: Json) -> Vec<String> {
    let checker = object_validator(json!({ "p": schema }), json!({}));
    checker.check(&value(&json!({ "p": given }))).into_iter().map(|problem| problem.rule).collect()
}

#[test]
fn describes_constraint_violations() {
    let kinds = json!([
        { "type": "object", "properties": { "kind": { "const": "disk" }, "size": { "type": "integer", "minimum": 1 } }, "required": ["kind", "size"] },
        { "type": "object", "properties": { "kind": { "const": "net" }, "host": { "type": "string" } }, "required": ["kind", "host"] },
    ]);
    let cases = [
        (json!({ "type": "string", "minLength": 3 }), json!("ab"), "must have at least 3 characters"),
        (json!({ "type": "string", "maxLength": 1 }), json!("ab"), "must have at most 1 character"),
        (json!({ "type": "string", "pattern": "^[a-z]+$" }), json!("A"), "must match the pattern `^[a-z]+$`"),
        (json!({ "type": "string", "format": "ipv4" }), json!("x"), "must be an IPv4 address"),
        (json!({ "type": "string", "format": "email" }), json!("x"), "must be an email address"),
        (json!({ "type": "string", "format": "idn-email" }), json!("x"), "must be an email address"),
        (json!({ "type": "string", "format": "idn-hostname" }), json!("a b"), "must be a host name"),
        (json!({ "type": "integer", "minimum": 1 }), json!(0), "must be at least 1"),
        (json!({ "type": "number", "exclusiveMaximum": 10 }), json!(10), "must be less than 10"),
        (json!({ "type": "integer" }), json!(1.5), "must be an integer"),
        (json!({ "type": "number", "multipleOf": 0.5 }), json!(0.7), "must be a multiple of 0.5"),
        (
            json!({ "type": "array", "items": { "type": "string" }, "minItems": 1 }),
            json!([]),
            "must have at least 1 element",
        ),
        (
            json!({ "type": "array", "items": { "type": "string" }, "uniqueItems": true }),
            json!(["a", "a"]),
            "must not contain duplicate elements",
        ),
        (
            json!({ "type": "object", "additionalProperties": { "type": "string" }, "maxProperties": 0 }),
            json!({ "a": "b" }),
            "must have at most 0 entries",
        ),
        (
            json!({ "type": "object", "additionalProperties": {}, "propertyNames": { "maxLength": 1 } }),
            json!({ "ab": 1 }),
            "has an invalid key: the key must have at most 1 character",
        ),
        (json!({ "type": ["string", "integer"] }), json!(true), "must be an integer or a string"),
        (
            json!({ "anyOf": [{ "type": "string" }, { "type": "integer" }] }),
            json!(true),
            "must be a string or an integer",
        ),
        (
            json!({ "anyOf": [{ "type": "string", "minLength": 3 }, { "type": "integer" }] }),
            json!("a"),
            "must have at least 3 characters",
        ),
        (json!({ "oneOf": kinds }), json!({ "kind": "disk", "size": 0 }), "must be at least 1"),
        (json!({ "oneOf": kinds }), json!({ "kind": "net" }), "is missing the required field `host`"),
        (
            json!({ "oneOf": kinds }),
            json!({ "kind": "tape" }),
            "must be an object with `kind` \"disk\", `size` or an object with `kind` \"net\", `host`",
        ),
        (json!({ "not": { "type": "string" } }), json!("a"), "must not match the schema in `not`"),
        (json!({ "enum": ["a", 1] }), json!("b"), "must be \"a\" or 1"),
    ];
    for (schema, given, expected) in cases {
        assert_eq!(violation_messages(schema.clone(), given.clone()), [expected], "{schema} {given}");
    }
}

#[test]
fn numbers_are_compared_exactly() {
    let limit = json!({ "type": "integer", "maximum": 9007199254740993u64 });
    assert_eq!(violation_messages(limit.clone(), json!(9007199254740993u64)), [""; 0]);
    assert_eq!(violation_messages(limit, json!(9007199254740994u64)), ["must be at most 9007199254740993"]);
}

#[test]
fn errors_have_paths_and_omit_values() {
    let checker = object_validator(
        json!({
            "mainZone": { "type": "object", "properties": { "hostNames": { "type": "array", "items": { "type": "string", "minLength": 9 } } } },
            "apiToken": { "x-sensitive": true, "type": "string", "pattern": "^t-" },
        }),
        json!({}),
    );
    let given = json!({ "mainZone": { "hostNames": ["long enough", "canary-1"] }, "apiToken": "canary-2" });
    let found = checker.check_values(&value(&given), &Value::null(Type::Dynamic));
    let messages: Vec<String> = found.iter().map(|found| format!("[{}] {}", found.attribute, found.detail)).collect();
    assert_eq!(
        messages,
        [
            "[api_token] `api_token` must match the pattern `^t-`.",
            "[main_zone[\"host_names\"]] `main_zone.host_names[1]` must have at least 9 characters.",
        ]
    );
}

#[test]
fn skips_constraints_on_unknown_values() {
    let checker = object_validator(
        json!({
            "zone": { "type": "object", "minProperties": 5, "properties": { "a": { "type": "string", "minLength": 3 }, "b": { "type": "string", "minLength": 3 } } },
            "other": { "type": "string", "minLength": 3 },
        }),
        json!({ "minProperties": 9 }),
    );
    let zone = Value::object([("a", Value::unknown(Type::String)), ("b", Value::string("x"))]);
    let given = Value::object([("zone", zone), ("other", Value::string("y"))]);
    let messages: Vec<String> = checker.check(&given).iter().map(|problem| problem.path.to_string()).collect();
    assert_eq!(messages, ["other", "zone.b"], "neither of the whole, nor of the zone, nor of a");
    let unknown = Value::object([("zone", Value::unknown(Type::Dynamic)), ("other", Value::string("long"))]);
    assert_eq!(checker.check(&unknown), []);
    assert_eq!(checker.check(&Value::unknown(Type::Dynamic)), []);
}

#[test]
fn skips_errors_covered_by_attribute() {
    let zone = json!({ "type": "object", "properties": { "name": { "type": "string" } }, "required": ["name"] });
    let checker = object_validator(
        json!({ "zone": zone, "kind": { "enum": ["a", "b"] } }),
        json!({ "required": ["kind", "zone"] }),
    );
    assert_eq!(checker.check(&value(&json!({ "zone": {} }))), []);
    assert_eq!(checker.check(&value(&json!({ "zone": { "name": "x" }, "kind": "c" }))), []);
    // Of conditions the attribute knows nothing.
    let checker = self::object_validator(
        json!({ "a": { "type": "string" }, "b": { "type": "string" } }),
        json!({ "dependentRequired": { "a": ["b"] } }),
    );
    let rules: Vec<String> =
        checker.check(&value(&json!({ "a": "x" }))).into_iter().map(|problem| problem.rule).collect();
    assert_eq!(rules, ["is missing the required field `b`"]);
}

#[test]
fn invalid_schema_error_names_file() {
    let schema = json!({ "type": "object", "properties": { "p": { "type": "string", "pattern": "(" } } });
    let location = SchemaLocation::new("bucket.ts", "props");
    let error = ObjectValidator::new(&schema, &[], &location).err().unwrap().to_string();
    assert!(error.starts_with("bucket.ts: props: invalid schema: "), "{error}");
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let remote = json!({ "$ref": format!("http://{}/schema.json", server.local_addr().unwrap()) });
    assert!(ObjectValidator::new(&remote, &[], &location).is_err(), "nothing is fetched");
}

#[test]
fn checks_single_values() {
    let schema = json!({ "$ref": "#/$defs/Ports", "$defs": { "Ports": { "type": "array", "items": { "type": "integer", "maximum": 9 } } } });
    let checker = ValueValidator::new(&schema, &SchemaLocation::new("f.ts", "functions")).unwrap();
    assert_eq!(checker.check(&value(&json!([1, 10]))), ["`[1]` must be at most 9"]);
    assert_eq!(checker.check(&value(&json!("x"))), ["must be a list"]);
}

#[test]
fn reports_misspelt_type_with_path() {
    let schema = json!({ "properties": { "url": { "type": "strng" } } });
    let error = ObjectValidator::new(&schema, &[], &SchemaLocation::new("denobridge.json", "config"))
        .err()
        .unwrap()
        .to_string();
    assert!(error.contains(r#"unknown type "strng" at /properties/url/type"#), "{error}");
}

#[test]
fn enforces_javascript_patterns() {
    let cases = [
        (r"^[\w-.]+$", "a-b.c", "a b"),
        (r"^[.-\d]+$", "1-2.", "a"),
        (r"^[^[\]]+$", "a", "a["),
        (r"^a[^]$", "a\n", "a"),
        (r"^\_\i[\w-.]$", "_i-", "_j-"),
        (r"^(?!-)[\w-.]+$", "a-", "-a"),
    ];

    for (pattern, valid, invalid) in cases {
        let schema = json!({ "type": "string", "pattern": pattern });
        assert!(violation_messages(schema.clone(), json!(valid)).is_empty(), "{pattern}");
        assert_eq!(violation_messages(schema, json!(invalid)).len(), 1, "{pattern}");
    }
}

#[test]
fn compiles_every_javascript_pattern() {
    let cases = [
        (r"^[^\uD800-\uDFFF]+$", "a"),
        (r"^{a}$", "{a}"),
        (r"^[^\0]+$", "a"),
        (r"(?<=a+)b", "aab"),
        (r"^(?<x>a)\k<x>$", "aa"),
        (r"^[\p{L}--[a-z]]$", "A"),
        (r"^\p{L}{1,9000}$", "a"),
    ];

    for (pattern, valid) in cases {
        assert!(violation_messages(json!({ "pattern": pattern }), json!(valid)).is_empty(), "{pattern}");

        let map = json!({ "patternProperties": { pattern: { "type": "number" } }, "additionalProperties": false });
        assert!(violation_messages(map, json!({ valid: 1 })).is_empty(), "{pattern}");
    }
}
