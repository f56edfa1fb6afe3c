//! Errors for invalid and colliding names.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Annotations, Attribute, Nesting, ProviderSchema};
use denobridge_sdk_gen::{ComponentKind, Refinements, generate};

use crate::support::{acme_options, acme_schema, block, computed, optional, schema};

fn generate_error(schema: &ProviderSchema) -> String {
    generate(schema, &acme_options(), &Refinements::default()).unwrap_err().to_string()
}

fn named_attribute(name: &str, pulumi: Option<&str>, script: Option<&str>) -> Attribute {
    let annotations = Annotations {
        pulumi_name: pulumi.map(Into::into),
        script_name: script.map(Into::into),
        ..Annotations::default()
    };
    Attribute { annotations: Some(Arc::new(annotations)), ..optional(name, Type::String) }
}

#[test]
fn rejects_colliding_attribute_names() {
    let schema = acme_schema(vec![optional("sha_256", Type::String), optional("sha256", Type::String)], vec![]);
    insta::assert_snapshot!(generate_error(&schema), @r#"
    resource acme_thing: "sha256" and "sha_256" both map to the name "sha256" in Pulumi programs
    hint: rename one of them
    "#);
}

#[test]
fn rejects_case_insensitive_name_collisions() {
    let schema = acme_schema(vec![optional("foo_bar", Type::String), optional("foobar", Type::String)], vec![]);
    insta::assert_snapshot!(generate_error(&schema), @r#"
    resource acme_thing: "foo_bar" and "foobar" both map to the name "foobar" in Pulumi programs
    hint: rename one of them
    "#);
}

#[test]
fn rejects_duplicate_script_names() {
    let schema = acme_schema(
        vec![named_attribute("first", None, Some("same")), named_attribute("second", None, Some("same"))],
        vec![],
    );
    insta::assert_snapshot!(generate_error(&schema), @r#"
    resource acme_thing: "first" and "second" both map to the name "same" in scripts
    hint: rename one of them
    "#);
}

#[test]
fn rejects_attribute_and_block_collision() {
    let schema = acme_schema(vec![optional("rule", Type::String)], vec![block("rule", Nesting::List, vec![])]);
    insta::assert_snapshot!(generate_error(&schema), @r#"
    resource acme_thing: "rule" and "rule" both map to the name "rule" in Terraform
    hint: rename one of them
    "#);
}

#[test]
fn rejects_nested_name_collisions() {
    let inner = Type::object([("a_b", Type::String), ("a__b", Type::String)]);
    let schema = acme_schema(vec![], vec![block("rule", Nesting::List, vec![optional("items", Type::list(inner))])]);
    insta::assert_snapshot!(generate_error(&schema), @r#"
    resource acme_thing, rule.items.*: "a__b" and "a_b" both map to the name "aB" in Pulumi programs
    hint: rename one of them
    "#);
}

#[test]
fn explicit_name_resolves_collision() {
    let schema = acme_schema(
        vec![named_attribute("sha_256", Some("digest"), Some("digest")), optional("sha256", Type::String)],
        vec![],
    );
    let package = generate(&schema, &acme_options(), &Refinements::default()).unwrap();
    let fields = &package.names.resource("acme:index:Thing").unwrap().fields;
    assert_eq!(&*fields.by_pulumi("digest").unwrap().terraform, "sha_256");
    assert_eq!(&*fields.by_script("digest").unwrap().terraform, "sha_256");
    assert_eq!(&*fields.by_pulumi("sha256").unwrap().terraform, "sha256");
}

#[test]
fn rejects_explicit_reserved_names() {
    insta::assert_snapshot!(generate_error(&acme_schema(vec![named_attribute("a", Some("urn"), None)], vec![])), @r#"
    resource acme_thing: "a" maps to "urn", which is a reserved name in Pulumi
    hint: choose another name
    "#);
    let nested = Attribute::nested("outer", Nesting::Single, vec![named_attribute("a", Some("pulumi"), None)]);
    insta::assert_snapshot!(generate_error(&acme_schema(vec![nested], vec![])), @r#"
    resource acme_thing, outer: "a" maps to "pulumi", which is a reserved name in Pulumi
    hint: choose another name
    "#);
}

#[test]
fn rejects_collision_with_renamed_reserved_name() {
    let schema = acme_schema(vec![optional("urn", Type::String), optional("urn_value", Type::String)], vec![]);
    insta::assert_snapshot!(generate_error(&schema), @r#"
    resource acme_thing: "urn" and "urn_value" both map to the name "urnValue" in Pulumi programs
    hint: rename one of them
    "#);
}

#[test]
fn rejects_invalid_pulumi_names() {
    insta::assert_snapshot!(generate_error(&acme_schema(vec![optional("_1", Type::String)], vec![])), @r#"
    resource acme_thing: invalid Pulumi name "_1" for "_1": names must contain at least one ASCII letter
    hint: choose another name
    "#);
    insta::assert_snapshot!(generate_error(&acme_schema(vec![optional("__meta", Type::String)], vec![])), @r#"
    resource acme_thing: invalid Pulumi name "__meta" for "__meta": names that start with two underscores are reserved for engine and provider metadata
    hint: choose another name
    "#);
    insta::assert_snapshot!(generate_error(&acme_schema(vec![named_attribute("a", Some("a b"), None)], vec![])), @r#"
    resource acme_thing: invalid Pulumi name "a b" for "a": names must not contain whitespace or control characters
    hint: choose another name
    "#);
}

#[test]
fn rejects_case_insensitive_token_collisions() {
    let resources = ["acme_web_server", "acme_webserver"].map(|name| (name.into(), schema(vec![], vec![]))).into();
    let schema = ProviderSchema { resources, ..ProviderSchema::default() };
    insta::assert_snapshot!(generate_error(&schema), @r#"
    the resource acme_web_server and the resource acme_webserver both map to the Pulumi token "acme:index:Webserver"
    hint: rename one of them
    "#);
}

#[test]
fn rejects_invalid_resource_names() {
    let cases = [
        ("acme_3des", r#""3des" for resource "acme_3des": names must start with an ASCII letter"#),
        ("acme_größe", r#""Größe" for resource "acme_größe": only ASCII letters, digits and underscores are allowed"#),
    ];
    for (name, expected) in cases {
        let schema =
            ProviderSchema { resources: [(name.into(), schema(vec![], vec![]))].into(), ..ProviderSchema::default() };
        let expected = format!("invalid Pulumi name {expected}\nhint: set another name in the package options");
        assert_eq!(generate_error(&schema), expected);
        let mut options = acme_options();
        options.component_names.insert((ComponentKind::Resource, name.to_owned()), "Other".to_owned());
        assert!(
            generate(&schema, &options, &Refinements::default()).unwrap().names.resource("acme:index:Other").is_some()
        );
    }
}

#[test]
fn rejects_colliding_type_tokens() {
    let inner = |name: &str| Attribute { optional: true, ..Attribute::nested(name, Nesting::Single, vec![]) };
    let schema = ProviderSchema {
        resources: [
            ("acme_foo".into(), schema(vec![inner("bar_baz")], vec![])),
            ("acme_foo_bar".into(), schema(vec![inner("baz")], vec![])),
            // The first two are renamed, and one then takes this name.
            ("acme_bar".into(), schema(vec![inner("baz_of_foo")], vec![])),
        ]
        .into(),
        ..ProviderSchema::default()
    };
    insta::assert_snapshot!(generate_error(&schema), @r#"
    Bar.BazOfFoo and Foo.BarBaz both map to the Pulumi token "acme:index:BarBazOfFoo"
    hint: rename one of them
    "#);
}

#[test]
fn rejects_excessive_nesting() {
    let deep = (0..200).fold(computed("leaf", Type::String), |inner, _| Attribute {
        optional: true,
        ..Attribute::nested("level", Nesting::Single, vec![inner])
    });
    let message = generate_error(&acme_schema(vec![deep], vec![]));
    assert!(message.ends_with("the schema is nested more than 128 levels deep"), "{message}");
}
