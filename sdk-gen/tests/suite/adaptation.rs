//! Checks the changes for one SDK language. `cargo xtask languages` compiles SDKs with the same kinds of changes.

use denobridge_core::cty::Type;
use denobridge_core::schema::ProviderSchema;
use denobridge_sdk_gen::{Refinements, SdkLanguage, adapt_schema, generate};
use serde_json::{Value, json};

use crate::support::{acme_options, acme_schema, optional, schema};

fn adapt(package: &Value, language: SdkLanguage) -> Value {
    let adapted = adapt_schema(package.to_string(), language).unwrap();
    serde_json::from_str(&adapted.json).unwrap()
}

fn generate_for(provider: &ProviderSchema, language: SdkLanguage) -> Value {
    let mut refinements = Refinements::default();
    refinements.language = Some(language);

    generate(provider, &acme_options(), &refinements).unwrap().schema.to_value()
}

fn with_resource_input(property: &Value) -> Value {
    json!({ "resources": { "acme:index:Thing": { "inputProperties": { "value": property } } } })
}

fn resource_input(package: &Value) -> &Value {
    &package["resources"]["acme:index:Thing"]["inputProperties"]["value"]
}

#[test]
fn primitive_result_moves_into_an_object_only_where_needed() {
    let function = json!({ "inputs": { "properties": {} }, "outputs": { "type": "boolean" } });
    let package = json!({ "parameterization": { "parameter": "" }, "functions": { "acme:index:exists": function } });

    for language in [SdkLanguage::Go, SdkLanguage::Java] {
        let outputs = &adapt(&package, language)["functions"]["acme:index:exists"]["outputs"];
        assert_eq!(outputs["properties"]["result"], json!({ "type": "boolean" }), "{language:?}");
    }
    for language in [SdkLanguage::Nodejs, SdkLanguage::Python, SdkLanguage::Yaml, SdkLanguage::All] {
        assert_eq!(adapt(&package, language), package, "{language:?}");
    }

    let shared = adapt_schema(package.to_string(), SdkLanguage::All).unwrap();
    assert!(shared.warnings[0].contains("go, java"), "{:?}", shared.warnings);
}

#[test]
fn go_loses_only_the_collections_that_its_library_lacks() {
    let list_of = |items: Value| json!({ "type": "array", "items": items });
    let three_levels = list_of(list_of(list_of(json!({ "type": "string" }))));

    let package = with_resource_input(&three_levels);
    assert_eq!(adapt(&package, SdkLanguage::Go), package);

    let package = with_resource_input(&list_of(three_levels));
    let expected = list_of(list_of(json!({ "$ref": "pulumi.json#/Any" })));
    assert_eq!(resource_input(&adapt(&package, SdkLanguage::Go)), &expected);
}

#[test]
fn wide_integers_are_numbers_where_integers_have_32_bits() {
    let package = with_resource_input(&json!({ "type": "number", "x-wide-integer": true }));

    assert_eq!(resource_input(&adapt(&package, SdkLanguage::Java))["type"], "number");
    assert_eq!(resource_input(&adapt(&package, SdkLanguage::Go))["type"], "integer");
}

#[test]
fn integer_input_enum_has_doubles_in_java() {
    let mut package = with_resource_input(&json!({ "$ref": "#/types/acme:index:Port" }));
    package["types"] = json!({ "acme:index:Port": { "type": "integer", "enum": [{ "value": 80 }] } });

    assert_eq!(adapt(&package, SdkLanguage::Java)["types"]["acme:index:Port"]["type"], "number");
    assert_eq!(adapt(&package, SdkLanguage::Go)["types"]["acme:index:Port"]["type"], "integer");
}

#[test]
fn colliding_type_is_renamed_with_its_references() {
    let outputs =
        json!({ "type": "object", "properties": { "item": { "$ref": "#/types/acme:index:GetThingResult" } } });
    let package = json!({
        "functions": { "acme:index:getThing": { "outputs": outputs } },
        "types": { "acme:index:GetThingResult": { "type": "object", "properties": {} } },
    });

    let adapted = adapt(&package, SdkLanguage::Java);
    let reference = &adapted["functions"]["acme:index:getThing"]["outputs"]["properties"]["item"]["$ref"];
    assert_eq!(reference, "#/types/acme:index:GetThingResultItem");
    assert!(adapted["types"]["acme:index:GetThingResultItem"].is_object());
}

#[test]
fn property_is_renamed_only_for_the_language_that_rejects_it() {
    let provider = acme_schema(vec![optional("yield", Type::String)], Vec::new());

    for (language, name) in [(SdkLanguage::Java, "yieldValue"), (SdkLanguage::Go, "yield")] {
        let package = generate_for(&provider, language);
        assert!(package["resources"]["acme:index:Thing"]["inputProperties"][name].is_object(), "{language:?}");
    }
}

#[test]
fn function_named_like_a_keyword_gives_a_warning_if_it_was_not_renamed() {
    let package = json!({ "functions": { "acme:index/new:new": {} } });

    for (language, count) in [(SdkLanguage::Java, 1), (SdkLanguage::Nodejs, 1), (SdkLanguage::Python, 0)] {
        assert_eq!(adapt_schema(package.to_string(), language).unwrap().warnings.len(), count, "{language:?}");
    }
}

#[test]
fn renamed_resource_has_its_usual_token_as_an_alias() {
    let resources = [("acme_doc".into(), schema(Vec::new(), Vec::new()))].into();
    let provider = ProviderSchema { resources, ..ProviderSchema::default() };

    let package = generate_for(&provider, SdkLanguage::Go);
    assert_eq!(package["resources"]["acme:index:DocResource"]["aliases"], json!([{ "type": "acme:index:Doc" }]));

    let unrenamed = generate_for(&provider, SdkLanguage::Python);
    let warnings = adapt_schema(unrenamed.to_string(), SdkLanguage::Go).unwrap().warnings;
    assert!(warnings[0].contains("acme:index:Doc collides"), "{warnings:?}");
}
