//! Tests of generated package schemas.

use std::sync::Arc;

use denobridge_core::cty::{Number, ObjectType, Type, Value};
use denobridge_core::schema::{Annotations, Attribute, Block, Description, FunctionSignature, Nesting, ProviderSchema};
use denobridge_sdk_gen::{ComponentKind, PackageOptions, Refinements, SchemaError, generate};
use serde_json::json;

use crate::support::{acme_options, acme_schema, block, computed, generic_options, generic_schema, optional, required};

fn with_annotations(attribute: Attribute, annotations: Annotations) -> Attribute {
    Attribute { annotations: Some(Arc::new(annotations)), ..attribute }
}

fn pretty_json(schema: &serde_json::Value) -> String {
    format!("{schema:#}")
}

#[test]
fn generates_generic_provider_schema() {
    let package = generate(&generic_schema(), &generic_options(), &Refinements::default()).unwrap();
    insta::assert_snapshot!(pretty_json(&package.schema.to_value()));
}

#[test]
fn generation_is_deterministic() {
    let first = generate(&generic_schema(), &generic_options(), &Refinements::default()).unwrap().schema;
    assert_eq!(first, generate(&generic_schema(), &generic_options(), &Refinements::default()).unwrap().schema);
}

#[test]
fn inputs_declare_portable_defaults() {
    let with = |name: &str, ty: Type, default: Value, more: Annotations| {
        let given = Attribute { computed: true, ..optional(name, ty) };
        with_annotations(given, Annotations { default: Some(default), ..more })
    };
    let whole = || Annotations { whole_number: true, ..Annotations::default() };
    let one_of = |word: &str| Annotations { enum_values: vec![Value::string(word)], ..Annotations::default() };
    let none = Annotations::default;
    let text = || Value::list(Type::String, [Value::string("a")]);
    let attributes = vec![
        with("text", Type::String, Value::string("red"), none()),
        with("flag", Type::Bool, Value::bool(true), none()),
        with("ratio", Type::Number, Value::number("0.5".parse::<Number>().unwrap()), none()),
        with("count_of", Type::Number, Value::number(3), whole()),
        // What no language, or not every one, can say.
        with("large", Type::Number, Value::number(i64::from(i32::MAX) + 1), whole()),
        with("exact", Type::Number, Value::number("0.12345678901234567890123".parse::<Number>().unwrap()), none()),
        with("list", Type::list(Type::String), text(), none()),
        with("allowed", Type::String, Value::string("low"), one_of("low")),
        Attribute { sensitive: true, ..with("secret", Type::String, Value::string("x"), none()) },
    ];
    let package = generate(&acme_schema(attributes, vec![]), &acme_options(), &Refinements::default()).unwrap();
    let thing = &package.schema.to_value()["resources"]["acme:index:Thing"];
    let defaults = |properties: &serde_json::Value| -> serde_json::Value {
        let all = properties.as_object().into_iter().flatten();
        all.filter_map(|(name, property)| Some((name.clone(), property.get("default")?.clone()))).collect()
    };
    let expected = json!({ "countOf": 3, "flag": true, "ratio": 0.5, "text": "red" });
    assert_eq!(defaults(&thing["inputProperties"]), expected);
    assert_eq!(defaults(&thing["properties"]), json!({}));
}

#[test]
fn wraps_primitive_results_when_enabled() {
    let signature = |returns| FunctionSignature {
        parameters: vec![],
        variadic: None,
        returns,
        summary: String::new(),
        description: Description::default(),
        deprecation: None,
    };
    let functions = [("label", Type::String), ("labels", Type::list(Type::String)), ("any", Type::Dynamic)];
    let schema = ProviderSchema {
        functions: functions.map(|(name, ty)| (name.into(), signature(ty))).into(),
        ..ProviderSchema::default()
    };
    let options = PackageOptions { primitive_results_in_objects: true, ..acme_options() };
    let functions =
        generate(&schema, &options, &Refinements::default()).unwrap().schema.to_value()["functions"].clone();
    assert_eq!(functions["acme:index:label"]["outputs"]["properties"], json!({ "result": { "type": "string" } }));
    assert_eq!(functions["acme:index:labels"]["outputs"]["type"], "array");
    assert_eq!(functions["acme:index:any"]["outputs"]["properties"], json!(null));
}

#[test]
fn generates_nested_blocks_and_types() {
    let mut rule = block(
        "rule",
        Nesting::List,
        vec![
            required("from_port", Type::Number),
            computed("rule_id", Type::String),
            Attribute { write_only: true, ..required("pass_phrase", Type::String) },
        ],
    );
    rule.min_items = 1;
    rule.block.blocks = vec![block("match_label", Nesting::Map, vec![required("label_value", Type::String)])];
    rule.block.description = Description::from("A rule.");
    rule.block.deprecation = Some(String::new());
    let endpoint = Type::Object(Arc::new(ObjectType {
        attributes: [("host_name".into(), Type::String), ("port".into(), Type::Number)].into(),
        optional: ["port".into()].into(),
    }));
    let schema = acme_schema(
        vec![
            required("end_points", Type::map(Type::list(endpoint.clone()))),
            computed("seen_at", Type::set(endpoint)),
            optional("pair", Type::tuple([Type::String, Type::object([("some_key", Type::Bool)]), Type::String])),
            optional("triple", Type::tuple([Type::Number, Type::Number, Type::Number])),
            optional("anything", Type::list(Type::Dynamic)),
        ],
        vec![
            rule,
            block("single_one", Nesting::Single, vec![optional("a", Type::String)]),
            block("group_one", Nesting::Group, vec![]),
            block("set_one", Nesting::Set, vec![optional("b", Type::Dynamic)]),
        ],
    );
    insta::assert_snapshot!(pretty_json(
        &generate(&schema, &acme_options(), &Refinements::default()).unwrap().schema.to_value()
    ));
}

#[test]
fn generates_annotations_and_provider_config() {
    let mut schema = acme_schema(
        vec![
            with_annotations(
                required("size", Type::String),
                Annotations {
                    enum_values: vec![Value::string("small"), Value::string("*/*"), Value::string("")],
                    replaces: true,
                    ..Annotations::default()
                },
            ),
            with_annotations(
                optional("level", Type::Number),
                Annotations { enum_values: vec![Value::number(1), Value::number(2)], ..Annotations::default() },
            ),
            with_annotations(
                optional("target", Type::Dynamic),
                Annotations {
                    union_of: vec![Type::String, Type::object([("some_key", Type::String)]), Type::list(Type::Number)],
                    ..Annotations::default()
                },
            ),
            with_annotations(required("name", Type::String), Annotations { autonamed: true, ..Annotations::default() }),
            Attribute { deprecation: Some("Use size.".to_owned()), ..optional("scale", Type::Number) },
            Attribute { computed: true, ..optional("zone", Type::String) },
        ],
        vec![],
    );
    schema.provider.block = Block {
        attributes: vec![
            required("api_url", Type::String),
            Attribute { sensitive: true, ..optional("api_token", Type::String) },
            optional("version", Type::Number),
            Attribute {
                required: true,
                ..Attribute::nested("retry", Nesting::Single, vec![required("max", Type::Number)])
            },
        ],
        ..Block::default()
    };
    insta::assert_snapshot!(pretty_json(
        &generate(&schema, &acme_options(), &Refinements::default()).unwrap().schema.to_value()
    ));
}

#[test]
fn escapes_shortcodes_in_descriptions() {
    let text = "See {{% ref #/resources/x %}}, {{%/ref %}} and {{% example %}}.\n";
    let schema =
        acme_schema(vec![Attribute { description: Description::from(text), ..optional("a", Type::String) }], vec![]);
    let package = generate(&schema, &acme_options(), &Refinements::default()).unwrap();
    assert_eq!(
        package.schema.to_value()["resources"]["acme:index:Thing"]["inputProperties"]["a"]["description"],
        json!("See {{ % ref #/resources/x %}}, {{ %/ref %}} and {{% example %}}.")
    );
}

#[test]
fn rejects_mismatched_enum_values() {
    let with_values = |values| {
        let attribute = with_annotations(
            optional("level", Type::Number),
            Annotations { enum_values: values, ..Annotations::default() },
        );
        generate(&acme_schema(vec![attribute], vec![]), &acme_options(), &Refinements::default())
            .unwrap_err()
            .to_string()
    };
    insta::assert_snapshot!(with_values(vec![Value::number(1), Value::string("2")]), @"resource acme_thing, level: invalid enum: value 2 is not a number");
    insta::assert_snapshot!(with_values(vec![Value::null(Type::Number)]), @"resource acme_thing, level: invalid enum: value 1 is null or unknown");
    insta::assert_snapshot!(with_values(vec![Value::number(7), Value::number(7)]), @"resource acme_thing, level: invalid enum: value 2 is a duplicate");
}

#[test]
fn rejects_invalid_options() {
    let refused = |change: fn(&mut denobridge_sdk_gen::PackageOptions)| {
        let mut options = generic_options();
        change(&mut options);
        generate(&generic_schema(), &options, &Refinements::default()).unwrap_err()
    };
    let error = refused(|options| options.name = "pulumi".to_owned());
    assert!(matches!(error, SchemaError::InvalidPackageName { .. }), "{error}");
    let error = refused(|options| options.name = "my package".to_owned());
    assert!(matches!(error, SchemaError::InvalidPackageName { .. }), "{error}");
    let error = refused(|options| options.version = "v1.0.0".to_owned());
    assert!(matches!(error, SchemaError::InvalidVersion { .. }), "{error}");
    let error = refused(|options| options.parameterization.as_mut().unwrap().version = "1.0".to_owned());
    assert!(matches!(error, SchemaError::InvalidVersion { .. }), "{error}");
}

#[test]
fn omits_excluded_kinds() {
    let mut options = generic_options();
    options.without = [ComponentKind::Resource].into();
    let package = generate(&generic_schema(), &options, &Refinements::default()).unwrap();
    assert_eq!(package.schema.to_value()["resources"], serde_json::Value::Null);
    assert_eq!(package.names.components().len(), 0);
}
