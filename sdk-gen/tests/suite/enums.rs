//! Checks that enums stay usable as an API grows.

use std::sync::Arc;

use denobridge_core::cty::{Type, Value};
use denobridge_core::schema::{Annotations, Attribute, Nesting, ProviderSchema};
use denobridge_sdk_gen::{Refinements, SdkLanguage, adapt_schema, generate};
use serde_json::{Value as Json, json};

use crate::support::{acme_options, optional, schema};

const LANGUAGES: [SdkLanguage; 5] =
    [SdkLanguage::Dotnet, SdkLanguage::Go, SdkLanguage::Java, SdkLanguage::Nodejs, SdkLanguage::Python];

fn one_of(name: &str, values: &[&str]) -> Attribute {
    let enum_values = values.iter().map(Value::string).collect();
    let annotations = Annotations { enum_values, ..Annotations::default() };

    Attribute { annotations: Some(Arc::new(annotations)), ..optional(name, Type::String) }
}

fn objects(name: &str, attribute: Attribute) -> Attribute {
    Attribute { optional: true, ..Attribute::nested(name, Nesting::List, vec![attribute]) }
}

/// Generates a package whose resources have one attribute each.
fn package<const N: usize>(resources: [(&str, Attribute); N]) -> Json {
    let resources = resources.map(|(name, attribute)| (format!("acme_{name}").into(), schema(vec![attribute], vec![])));
    let provider = ProviderSchema { resources: resources.into(), ..ProviderSchema::default() };

    generate(&provider, &acme_options(), &Refinements::default()).unwrap().schema.to_value()
}

fn type_names(package: &Json) -> Vec<&str> {
    let types = package["types"].as_object().into_iter().flatten();
    types.map(|(token, _)| token.trim_start_matches("acme:index:")).collect()
}

fn reference(name: &str) -> Json {
    json!({ "$ref": format!("#/types/acme:index:{name}") })
}

#[test]
fn outputs_accept_unlisted_values() {
    let package = package([("user", one_of("role", &["admin"]))]);

    let user = &package["resources"]["acme:index:User"];
    assert_eq!(user["inputProperties"]["role"], reference("UserRoleEnum"));
    assert_eq!(user["properties"]["role"], json!({ "type": "string" }));
}

#[test]
fn nested_outputs_accept_unlisted_values() {
    let package = package([("user", objects("grants", one_of("role", &["admin"])))]);

    let user = &package["resources"]["acme:index:User"];
    assert_eq!(user["inputProperties"]["grants"]["items"], reference("UserGrants"));
    assert_eq!(user["properties"]["grants"]["items"], reference("UserGrantsReturned"));

    let types = &package["types"];
    assert_eq!(types["acme:index:UserGrants"]["properties"]["role"], reference("UserGrantsRoleEnum"));
    assert_eq!(types["acme:index:UserGrantsReturned"]["properties"]["role"], json!({ "type": "string" }));
}

#[test]
fn no_language_renames_members() {
    let values = [">", ">=", "Etc/GMT+9", "Etc/GMT-9", "input", "ptr", "toString", "-1", "1", "admin", ""];
    let name = optional("name", Type::String);
    let package = package([("user", one_of("role", &values)), ("user_role", name.clone()), ("user_role_admin", name)]);

    let members = &package["types"]["acme:index:UserRoleEnum"]["enum"];
    assert_eq!(members[0], json!({ "name": "GreaterThan", "value": ">" }));

    for language in LANGUAGES {
        let adapted = adapt_schema(package.to_string(), language).unwrap();
        assert_eq!(adapted.json, package.to_string(), "{language:?}");
        assert!(adapted.warnings.is_empty(), "{:?}", adapted.warnings);
    }
}

#[test]
fn ambiguous_members_give_primitive_type() {
    let package = package([("user", one_of("role", &["read-only", "read_only"]))]);

    assert_eq!(package["resources"]["acme:index:User"]["inputProperties"]["role"], json!({ "type": "string" }));
    assert!(type_names(&package).is_empty());
}

#[test]
fn collision_renames_both_types() {
    let enums = [("team", one_of("member_role", &["a"])), ("team_member", one_of("role", &["b"]))];
    assert_eq!(type_names(&package(enums)), ["MemberRoleOfTeamEnum", "RoleOfTeamMemberEnum"]);

    let name = optional("name", Type::String);
    let lists = [("team", objects("member_keys", name.clone())), ("team_member", objects("keys", name))];
    assert_eq!(type_names(&package(lists)), ["KeysOfTeamMember", "MemberKeysOfTeam"]);
}

#[test]
fn enum_avoids_resource_named_like_member() {
    let resources = [("user", one_of("role", &["admin"])), ("user_role_enum_admin", optional("name", Type::String))];

    assert_eq!(type_names(&package(resources)), ["RoleOfUserEnum"]);
}
