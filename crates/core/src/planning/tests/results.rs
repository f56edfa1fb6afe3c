use super::*;
use crate::planning::rules::*;
use crate::planning::{Action, unknowns_as_null, write_only_nulled};
use crate::provider::{Deferred, ImportedResource};
use crate::schema::{IdentityAttribute, IdentitySchema};

fn schema() -> Block {
    block(vec![attribute("name", Type::String, "o"), attribute("key", Type::String, "ow")], Vec::new())
}

fn value(name: Value, key: Value) -> Value {
    object([("name", name), ("key", key)])
}

#[test]
fn checks_type_conformance() {
    let cases = [
        (value(string("a"), null_string()), vec![]),
        (Value::null(Type::Dynamic), vec![]),
        (string("a"), vec!["R1 an object is required, but received string"]),
        (object([("name", null_string())]), vec![r#"R1 missing attribute "key""#]),
        (value(Value::bool(true), null_string()), vec!["R1 name: string is required, but received bool"]),
        (value(Value::null(Type::Number), null_string()), vec!["R1 name: string is required, but received number"]),
        (
            value(null_string(), null_string()).with_attribute("z", null_string()),
            vec![r#"R1 unsupported attribute "z""#],
        ),
    ];
    for (value, wrong) in cases {
        assert_eq!(format_violations(&object_conforms(&schema(), &value)), wrong, "{value:?}");
    }
    let deep = block(vec![attribute("x", Type::list(Type::object([("n", Type::Number)])), "o")], Vec::new());
    let invalid = object([("x", Value::list(Type::Dynamic, [object([("n", string("1"))])]))]);
    assert_eq!(
        format_violations(&object_conforms(&deep, &invalid)),
        ["R1 x[0].n: number is required, but received string"]
    );
}

#[test]
fn checks_nested_block_types() {
    let with = |nesting, attributes| block(Vec::new(), vec![nested_block("x", nesting, attributes)]);
    let good = object([("x", items(Nesting::List, [item(null_string(), null_string())]))]);
    assert_eq!(format_violations(&object_conforms(&with(Nesting::List, item_attributes()), &good)), [""; 0]);
    assert_eq!(object_conforms(&with(Nesting::Set, item_attributes()), &good).len(), 1);
    let dynamic = vec![attribute("any", Type::Dynamic, "o")];
    let tuple = object([("x", Value::tuple([object([("any", string("a"))]), object([("any", Value::bool(true))])]))]);
    assert_eq!(format_violations(&object_conforms(&with(Nesting::List, dynamic.clone()), &tuple)), [""; 0]);
    let invalid = object([("x", Value::tuple([object([("other", string("a"))])]))]);
    assert_eq!(object_conforms(&with(Nesting::List, dynamic), &invalid).len(), 2);
}

#[test]
fn write_only_values_must_be_null() {
    assert_eq!(format_violations(&write_only_null(&schema(), &value(string("a"), null_string()))), [""; 0]);
    let broken = value(string("a"), string("hunter2"));
    let found = format_violations(&write_only_null(&schema(), &broken));
    assert_eq!(found, ["R6 key: write-only attributes must be null in every response"]);
    assert_eq!(write_only_nulled(&schema(), &broken), value(string("a"), null_string()));
    let inside = block(
        vec![nested_attribute("n", Nesting::List, "o", vec![attribute("key", Type::String, "ow")])],
        vec![nested_block("b", Nesting::Map, vec![attribute("key", Type::String, "ow")])],
    );
    let key = |key| object([("key", key)]);
    let ty = Type::object([("key", Type::String)]);
    let deep =
        object([("n", Value::list(ty.clone(), [key(string("s"))])), ("b", Value::map(ty, [("k", key(string("s")))]))]);
    let places: Vec<_> = write_only_null(&inside, &deep).iter().map(|found| found.path.to_string()).collect();
    assert_eq!(places, ["n[0].key", "b[\"k\"].key"]);
    assert!(write_only_null(&inside, &write_only_nulled(&inside, &deep)).is_empty());
}

#[test]
fn clearing_write_only_preserves_existing_nulls() {
    let any = block(vec![attribute("any", Type::Dynamic, "ow")], Vec::new());
    for (configured, stored) in [
        (null_string(), null_string()),
        (Value::null(Type::Dynamic), Value::null(Type::Dynamic)),
        (string("hunter2"), Value::null(Type::Dynamic)),
        (unknown_string(), Value::null(Type::Dynamic)),
    ] {
        assert_eq!(write_only_nulled(&any, &object([("any", configured)])), object([("any", stored)]));
    }
}

#[test]
fn rejects_unknowns_after_apply() {
    let open = value(unknown_string(), null_string());
    let found = known_after_apply(Action::Update, &open);
    assert_eq!((found.len(), found[0].path.to_string()), (1, "name".to_owned()));
    assert_eq!(unknowns_as_null(&open), value(null_string(), null_string()));
    let (null, there) = (Value::null(schema().implied_type()), value(null_string(), null_string()));
    assert_eq!(format_violations(&known_after_apply(Action::Delete, &null)), [""; 0]);
    assert_eq!(format_violations(&known_after_apply(Action::Create, &there)), [""; 0]);
    assert_eq!(
        format_violations(&known_after_apply(Action::Delete, &there)),
        ["R10 after a delete, the provider returned a non-null object"]
    );
    assert_eq!(
        format_violations(&known_after_apply(Action::Update, &null)),
        ["R10 the provider returned a null object after a create or update"]
    );
}

#[test]
fn validates_refreshed_and_upgraded_state() {
    let null = Value::null(schema().implied_type());
    let broken = value(unknown_string(), string("s"));
    for check in [read_result, upgraded_state] {
        assert_eq!(format_violations(&check(&schema(), &null)), [""; 0]);
        assert_eq!(format_violations(&check(&schema(), &value(string("a"), null_string()))), [""; 0]);
        assert_eq!(check(&schema(), &broken).len(), 2, "an unknown and a write-only value");
    }
}

#[test]
fn validates_import_results() {
    let found = |name: &str| ImportedResource { type_name: name.into(), ..Default::default() };
    let there = value(string("a"), null_string());
    let check = |found: &[ImportedResource], state: &Value, by_identity| {
        format_violations(&imported(&schema(), found, state, true, by_identity))
    };
    assert_eq!(check(&[found("t")], &there, false), [""; 0]);
    assert_eq!(check(&[], &there, false), ["R13 the import returned no resources"]);
    assert_eq!(check(&[found("t"), found("t")], &there, false), ["R13 the import returned more than one resource"]);
    assert_eq!(check(&[found("")], &there, false), ["R13 the import returned a resource without a type name"]);
    assert_eq!(check(&[found("t")], &there, true), ["R13 the import by identity returned no identity"]);
    assert_eq!(check(&[found("t")], &Value::null(Type::Dynamic), false), ["R13 the import returned a null resource"]);
}

#[test]
fn validates_data_and_ephemeral_results() {
    assert_eq!(format_violations(&data_result(&schema(), &value(string("a"), null_string()))), [""; 0]);
    assert_eq!(
        format_violations(&data_result(&schema(), &Value::null(schema().implied_type()))),
        ["R15 the provider returned a null object"]
    );
    assert_eq!(data_result(&schema(), &value(unknown_string(), null_string())).len(), 1);
    let computed = block(item_attributes(), Vec::new());
    let config = item(string("a"), null_string());
    assert_eq!(format_violations(&ephemeral_result(&computed, &config, &item(string("a"), unknown_string()))), [""; 0]);
    assert_eq!(
        format_violations(&ephemeral_result(&computed, &config, &item(string("b"), null_string()))),
        [r#"R15 name: planned value "b" does not match config value "a""#]
    );
}

#[test]
fn validates_identity_results() {
    let attribute = IdentityAttribute {
        name: "id".into(),
        ty: Type::String,
        required_for_import: true,
        optional_for_import: false,
        description: String::new(),
    };
    let identity = IdentitySchema { version: 0, attributes: vec![attribute] };
    let check = |value: &Value, may_be_unknown| format_violations(&identity_result(&identity, value, may_be_unknown));
    assert_eq!(check(&object([("id", string("1"))]), false), [""; 0]);
    assert_eq!(check(&Value::null(Type::Dynamic), false), [""; 0]);
    assert_eq!(check(&object([("id", unknown_string())]), true), [""; 0]);
    assert_eq!(check(&object([("id", unknown_string())]), false), ["R16 id: the identity contains an unknown value"]);
    assert_eq!(check(&object([("id", Value::bool(true))]), false), ["R16 id: string is required, but received bool"]);
    let secret = object([("id", string("1").with_marks(crate::cty::Marks::SECRET))]);
    assert_eq!(check(&secret, false), ["R16 an identity cannot be sensitive"]);
}

#[test]
fn rejects_unrequested_deferral() {
    assert!(deferral(false, None).is_empty());
    assert!(deferral(true, Some(Deferred::Unknown)).is_empty());
    assert_eq!(format_violations(&deferral(false, Some(Deferred::AbsentPrerequisite))).len(), 1);
}

#[test]
fn diagnostic_includes_resource_path_and_rule() {
    let found = known_after_apply(Action::Create, &value(unknown_string(), null_string()));
    let diagnostic = found[0].to_diagnostic("denobridge_resource.x");
    assert_eq!(diagnostic.summary, "Provider returned invalid result object after apply");
    assert_eq!(diagnostic.attribute.to_string(), "name");
    for part in ["denobridge_resource.x", "name:", "bug in the provider"] {
        assert!(diagnostic.detail.contains(part), "{part} in {}", diagnostic.detail);
    }
}
