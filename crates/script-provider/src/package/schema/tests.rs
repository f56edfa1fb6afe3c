//! The table of `docs/scripts/schemas.md`, row by row.

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{Attribute, AttributeType, Nesting};
use serde_json::{Value as Json, json};

use super::*;
use crate::client::values;
use crate::package::ProviderError;

fn read_props(schema: &Json) -> Result<Vec<Property>, ProviderError> {
    read_object(schema, &SchemaLocation::new("bucket.ts", "props"))
}

/// The only property of a schema, whose definitions may be `$defs`.
fn read_property(schema: &Json) -> Property {
    let whole = json!({
        "properties": { "p": schema },
        "required": ["p"],
        "$defs": {
            "Port": { "type": "integer" },
            "Tree": { "type": "object", "properties": { "children": { "type": "array", "items": { "$ref": "#/$defs/Tree" } } } },
        },
    });
    read_props(&whole).unwrap_or_else(|error| panic!("{schema}: {error}")).remove(0)
}

fn input_attribute(schema: &Json) -> Attribute {
    build_attribute(&read_property(schema), AttributeRole::Input)
}

/// The type, and the types of a union.
fn render_type(schema: &Json) -> String {
    let attribute = input_attribute(schema);
    let ty = match &attribute.ty {
        AttributeType::Plain(ty) => ty.to_string(),
        AttributeType::Nested(nested) => {
            let inner: Vec<String> =
                nested.attributes.iter().map(|inner| format!("{}: {}", inner.name, inner.implied_type())).collect();
            format!("{:?} {{{}}}", nested.nesting, inner.join(", "))
        }
    };
    let annotations = attribute.annotations.as_ref().unwrap();
    let union: Vec<String> = annotations.union_of.iter().map(Type::to_string).collect();
    let whole = if annotations.whole_number { " whole" } else { "" };
    let union = if union.is_empty() { String::new() } else { format!(" of {}", union.join(" | ")) };
    format!("{ty}{union}{whole}")
}

#[test]
fn maps_schema_types() {
    let object = json!({ "type": "object", "properties": { "maxSize": { "type": "number" } } });
    let open = json!({ "type": "object", "properties": { "any": true } });
    let cases = [
        (json!({ "type": "string" }), "string"),
        (json!({ "type": "boolean" }), "bool"),
        (json!({ "type": "number" }), "number"),
        (json!({ "type": "integer" }), "number whole"),
        (object.clone(), "Single {max_size: number}"),
        (json!({ "properties": { "a": { "type": "string" } } }), "Single {a: string}"),
        (json!({ "type": "object", "additionalProperties": { "type": "string" } }), "map(string)"),
        (json!({ "type": "object", "additionalProperties": object }), "Map {max_size: number}"),
        (json!({ "type": "object", "additionalProperties": true }), "dynamic of map(dynamic)"),
        (json!({ "type": "object" }), "dynamic of map(dynamic)"),
        (json!({ "type": "array", "items": { "type": "string" } }), "list(string)"),
        (json!({ "type": "array", "items": object }), "List {max_size: number}"),
        (json!({ "type": "array", "items": { "type": "array", "items": { "type": "number" } } }), "list(list(number))"),
        (
            json!({ "type": "array", "items": { "type": "array", "items": object } }),
            "dynamic of list(list(map(dynamic)))",
        ),
        (json!({ "type": "array", "items": open }), "dynamic of list(map(dynamic))"),
        (json!({ "type": "array", "items": {} }), "dynamic of list(dynamic)"),
        (json!({ "type": "array" }), "dynamic of list(dynamic)"),
        (json!({ "type": "array", "prefixItems": [{ "type": "string" }] }), "dynamic of list(dynamic)"),
        (open, "Single {any: dynamic}"),
        (json!({ "enum": ["a", "b"] }), "string"),
        (json!({ "const": 3 }), "number whole"),
        (json!({ "enum": [1, 2.5] }), "number"),
        (json!({ "enum": [true] }), "bool"),
        (json!({ "enum": ["a", 1] }), "dynamic of string | number"),
        (json!({ "anyOf": [{ "type": "string" }, { "type": "null" }] }), "string"),
        (json!({ "type": ["string", "null"] }), "string"),
        (json!({ "oneOf": [{ "type": "string" }, { "type": "integer" }] }), "dynamic of string | number"),
        (json!({ "type": ["string", "boolean", "null"] }), "dynamic of string | bool"),
        (json!({ "anyOf": [{ "type": "string", "minLength": 2 }, { "type": "string", "pattern": "x" }] }), "string"),
        (json!({ "anyOf": [{ "const": "a" }, { "const": "b" }, { "type": "null" }] }), "string"),
        (json!({ "anyOf": [object, object] }), "dynamic of map(dynamic)"),
        (
            json!({ "anyOf": [{ "type": "array", "items": { "type": "string" } }, { "type": "string" }] }),
            "dynamic of list(string) | string",
        ),
        (json!({ "anyOf": [{ "type": "string" }, {}] }), "dynamic"),
        (json!({ "type": "string", "anyOf": [{ "minLength": 1 }, { "pattern": "x" }] }), "string"),
        (
            json!({ "allOf": [object, { "properties": { "b": { "type": "string" } } }] }),
            "Single {max_size: number, b: string}",
        ),
        (json!({ "$ref": "#/$defs/Port", "description": "d" }), "number whole"),
        (json!({ "$ref": "#/$defs/Tree" }), "Single {children: dynamic}"),
        (json!({}), "dynamic"),
        (json!(true), "dynamic"),
    ];
    for (schema, expected) in cases {
        assert_eq!(render_type(&schema), expected, "{schema}");
    }
}

#[test]
fn maps_required_and_optional() {
    let flags = |schema: &Json| {
        let attribute = input_attribute(schema);
        (attribute.required, attribute.optional, attribute.computed)
    };
    assert_eq!(flags(&json!({ "type": "string" })), (true, false, false));
    assert_eq!(flags(&json!({ "type": ["string", "null"] })), (false, true, false));
    assert_eq!(flags(&json!({ "type": "string", "default": "a" })), (false, true, true));
    let optional = read_props(&json!({ "properties": { "p": { "type": "string" } } })).unwrap().remove(0);
    assert!(build_attribute(&optional, AttributeRole::Input).optional);
    let found =
        build_attribute(&read_property(&json!({ "type": "string" })), AttributeRole::Computed { sensitive: true });
    assert_eq!((found.required, found.computed, found.sensitive), (false, true, true));
    let secret = build_attribute(
        &read_property(&json!({ "type": "object", "properties": { "a": { "type": "string" } } })),
        AttributeRole::WriteOnly,
    );
    let AttributeType::Nested(nested) = &secret.ty else { panic!("{secret:?}") };
    assert!(secret.write_only && secret.required && nested.nesting == Nesting::Single);
    assert!(nested.attributes[0].write_only && nested.attributes[0].optional);
}

#[test]
fn maps_metadata_to_annotations() {
    let attribute = input_attribute(&json!({
        "type": "string", "title": "T", "x-deprecated": "Use q.", "x-sensitive": true, "x-replaces": true,
        "x-autonamed": true, "enum": ["a", "b", null], "default": "b",
    }));
    let annotations = attribute.annotations.as_ref().unwrap();
    assert_eq!(attribute.description.text, "T");
    assert_eq!(attribute.deprecation.as_deref(), Some("Use q."));
    assert!(attribute.sensitive && annotations.replaces && annotations.autonamed);
    assert_eq!(annotations.enum_values, [Value::string("a"), Value::string("b")]);
    assert_eq!(annotations.default, Some(Value::string("b")));
    let described = input_attribute(
        &json!({ "anyOf": [{ "type": "string", "description": "in" }, { "type": "null" }], "description": "out", "deprecated": true }),
    );
    assert_eq!((described.description.text.as_str(), described.deprecation.as_deref()), ("out", Some("")));
    // What is secret inside of something that is no attribute of its own makes the whole secret.
    for schema in [
        json!({ "type": "array", "items": { "type": "string", "x-sensitive": true } }),
        json!({ "anyOf": [{ "type": "string" }, { "type": "object", "properties": { "key": { "x-sensitive": true } } }] }),
        json!({ "type": "array", "items": { "type": "object", "properties": { "any": true, "key": { "type": "string", "x-sensitive": true } } } }),
    ] {
        assert!(input_attribute(&schema).sensitive, "{schema}");
    }
}

#[test]
fn derives_terraform_and_pulumi_names() {
    let properties =
        read_props(&json!({ "properties": { "maxSize": {}, "max_count": {}, "URLPath": {}, "__x": {} } })).unwrap();
    let names: Vec<_> = properties.iter().map(|p| (&*p.script, &*p.terraform, &*p.pulumi)).collect();
    assert_eq!(
        names,
        [
            ("maxSize", "max_size", "maxSize"),
            ("max_count", "max_count", "max_count"),
            ("URLPath", "url_path", "URLPath"),
            ("__x", "__x", "__x"),
        ]
    );
}

#[test]
fn rejects_unsupported_schemas() {
    let error = |schema: Json| read_props(&schema).unwrap_err().to_string();
    let of = |schema: Json| error(json!({ "properties": { "zone": schema } }));
    insta::assert_snapshot!(error(json!({ "type": "string" })), @r#"bucket.ts: props: expected an object schema with `properties`: `type` must be "object""#);
    insta::assert_snapshot!(error(json!({ "properties": { "maxSize": {}, "max_size": {} } })), @r#"
    bucket.ts: props.max_size: the Terraform name "max_size" conflicts with "maxSize"
    hint: rename one of the properties
    "#);
    insta::assert_snapshot!(of(json!({ "properties": { "größe": {} } })), @"bucket.ts: props.zone.größe: invalid Terraform attribute name: must contain only ASCII letters, digits and underscores, and must not start with a digit");
    insta::assert_snapshot!(of(json!(false)), @"bucket.ts: props.zone: the schema does not allow any value");
    insta::assert_snapshot!(of(json!(5)), @"bucket.ts: props.zone: invalid schema: expected an object or `true`");
    insta::assert_snapshot!(of(json!({ "$ref": "https://example.com/zone.json" })), @r##"
    bucket.ts: props.zone: external `$ref` "https://example.com/zone.json" is not supported
    hint: use a local reference such as "#/$defs/…"
    "##);
    insta::assert_snapshot!(of(json!({ "$ref": "#/$defs/Zone" })), @r##"bucket.ts: props.zone: `$ref` target "#/$defs/Zone" not found"##);
    insta::assert_snapshot!(of(json!({ "type": "object", "properties": { "size": { "type": "integer" } }, "default": { "size": "big" } })), @"bucket.ts: props.zone: invalid default value: `size` must be an integer, not a string");
}

/// A schema with a nested object, a list of them, a map, and anything.
fn sample_properties() -> Vec<Property> {
    let zone = json!({
        "type": "object",
        "properties": {
            "zoneName": { "type": "string" },
            "maxSize": { "type": "integer", "default": 3 },
            "owner": { "type": ["string", "null"] },
        },
        "required": ["zoneName", "owner"],
    });
    read_props(&json!({
        "properties": {
            "mainZone": zone,
            "zones": { "type": "array", "items": zone },
            "byName": { "type": "object", "additionalProperties": zone },
            "labels": { "type": "object", "additionalProperties": { "type": "string" } },
            "any": true,
        },
        "required": ["mainZone"],
    }))
    .unwrap()
}

fn value(json: &Json) -> Value {
    values::from_json(json).unwrap()
}

#[test]
fn conversion_only_renames_fields() {
    let shape = Shape::Object(sample_properties().into());
    let script = json!({
        "any": { "maxSize": [1, "a"] },
        "byName": { "keyOne": { "maxSize": 5, "owner": "me", "zoneName": "b" } },
        "labels": { "camelCase": "x" },
        "mainZone": { "maxSize": 12345678901234567890u64, "owner": null, "zoneName": "a" },
        "zones": [{ "owner": null, "zoneName": "c" }],
    });
    let mut mismatches = Vec::new();
    let typed = from_script(&shape, &value(&script), OnMissing::Report, &mut mismatches);
    assert_eq!(mismatches, []);
    assert_eq!(typed.ty().without_optional(), typed.ty());
    assert!(typed.ty().conforms_to(&shape.ty()));
    let main = typed.attribute("main_zone").unwrap();
    assert_eq!(main.attribute("zone_name"), Some(&Value::string("a")));
    assert_eq!(main.attribute("max_size").unwrap().as_number().unwrap().to_string(), "12345678901234567890");
    assert_eq!(
        typed.attribute("labels").unwrap().as_entries().unwrap().keys().next().map(|key| &**key),
        Some("camelCase")
    );
    assert_eq!(values::to_json(&to_script(&shape, &typed)), script);
    let filled = with_defaults(&shape, &typed);
    let zones = filled.attribute("zones").unwrap().as_elements().unwrap();
    assert_eq!(zones[0].attribute("max_size"), Some(&Value::number(3)));
}

#[test]
fn omits_unset_fields_unless_required() {
    let properties = sample_properties();
    let zone = Value::object([
        ("zone_name", Value::unknown(Type::String)),
        ("max_size", Value::null(Type::Number)),
        ("owner", Value::null(Type::String)),
    ]);
    let object = Value::object([("main_zone", zone), ("labels", Value::null(Type::map(Type::String)))]);
    let (json, unknown) = values::to_json_with_unknowns(&to_script_object(&properties, &object, &|_| true), "props");
    assert_eq!(json, json!({ "mainZone": { "owner": null, "zoneName": null } }));
    assert_eq!(json!(unknown), json!([["props", "mainZone", "zoneName"]]));
}

#[test]
fn reports_mismatches_and_keeps_valid_values() {
    let shape = Shape::Object(sample_properties().into());
    let script = json!({
        "mainZone": { "maxSize": 1.5, "owner": 5 },
        "zones": [{ "zoneName": "a", "owner": null }, "b"],
        "byName": { "k": { "zoneName": [], "owner": null } },
        "labels": [],
    });
    let mut mismatches = Vec::new();
    let typed = from_script(&shape, &value(&script), OnMissing::Report, &mut mismatches);
    let messages: Vec<String> = mismatches.iter().map(ToString::to_string).collect();
    assert_eq!(
        messages,
        [
            "`mainZone.zoneName` is missing (expected a string)",
            "`mainZone.maxSize` must be an integer, not a fractional number",
            "`mainZone.owner` must be a string, not a number",
            "`zones[1]` must be an object, not a string",
            "`byName[\"k\"].zoneName` must be a string, not an array",
            "`labels` must be an object, not an array",
        ]
    );
    assert!(typed.ty().conforms_to(&shape.ty()));
    assert_eq!(
        typed.attribute("zones").unwrap().as_elements().unwrap()[0].attribute("zone_name"),
        Some(&Value::string("a"))
    );
}

#[test]
fn resolves_attribute_paths() {
    let properties = sample_properties();
    let at = |steps: &[&str]| {
        let steps: Vec<String> = steps.iter().map(|step| (*step).to_owned()).collect();
        resolve_path(&properties, &steps).path.to_string()
    };
    assert_eq!(at(&["mainZone", "zoneName"]), "main_zone.zone_name");
    assert_eq!(at(&["zones", "1", "maxSize"]), "zones[1].max_size");
    assert_eq!(at(&["byName", "keyOne", "maxSize"]), "by_name[\"keyOne\"].max_size");
    assert_eq!(at(&["any", "maxSize", "0"]), "any[\"maxSize\"][0]");
    assert_eq!(at(&["mainZone", "nothing"]), "main_zone");
    assert_eq!(at(&[]), "");
}
