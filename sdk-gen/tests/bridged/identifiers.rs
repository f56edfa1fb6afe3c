//! The `identifiers` repair.

use std::sync::Arc;

use denobridge_core::cty::Type;
use denobridge_core::schema::ProviderSchema;
use denobridge_sdk_gen::{
    BridgedOptions, ObjectNames, Repairs, catalog_mapping, generate_bridged, needs_identifier_repair,
};
use serde_json::json;

use denobridge_test_fixtures::unusual_names::{bridged_options, component_schema, provider_schema};

fn provider_config_names(schema: &ProviderSchema) -> Arc<ObjectNames> {
    Arc::clone(&generate_bridged(schema, &bridged_options()).expect("a package").names.provider)
}

#[test]
fn renames_only_invalid_names() {
    let names = provider_config_names(&provider_schema());
    let found: Vec<_> = names.fields().map(|field| (&*field.pulumi, names.old_name(field))).collect();
    let expected = [
        ("idValue", Some("$id")),
        ("ref", Some("$ref")),
        ("sixQi", Some("6qi")),
        ("classValue", Some("@class")),
        ("aB", Some("a.b")),
        ("caf", Some("café")),
        ("größe", None),
        ("twoWords", Some("two words")),
        ("withDash2", Some("with-dash")),
        ("withDash", None),
        ("xRules", Some("x-rules")),
    ];
    assert_eq!(found, expected);
}

#[test]
fn numbering_ignores_attribute_order() {
    for order in [["a-b", "a.b"], ["a.b", "a-b"]] {
        let provider = component_schema(order.map(|name| (name, Type::String)));
        let names = provider_config_names(&ProviderSchema { provider, ..ProviderSchema::default() });
        assert_eq!(&*names.by_terraform("a.b").unwrap().pulumi, "aB2");
    }
}

#[test]
fn repairs_all_component_kinds() {
    let (all, empty) = (provider_schema(), ProviderSchema::default);
    let schemas = [
        ProviderSchema { provider: all.provider, ..empty() },
        ProviderSchema { resources: all.resources, ..empty() },
        ProviderSchema { data_sources: all.data_sources, ..empty() },
        ProviderSchema { ephemeral_resources: all.ephemeral_resources, ..empty() },
        ProviderSchema { actions: all.actions, ..empty() },
        ProviderSchema { list_resources: all.list_resources, ..empty() },
        ProviderSchema { functions: all.functions, ..empty() },
    ];
    for schema in schemas {
        assert!(needs_identifier_repair(&schema, &bridged_options()).unwrap());
        let repaired = generate_bridged(&schema, &bridged_options()).unwrap().schema.text().to_lowercase();
        for old in ["with-dash", "6qi", "$id", "x-rule", "café", "1st-input", "$func", "more..."] {
            assert!(!repaired.contains(old), "{old} in {repaired}");
        }
        let released = BridgedOptions { repairs: Repairs::all(), ..bridged_options() };
        assert!(generate_bridged(&schema, &released).unwrap().schema.text().contains("with-dash"));
    }
}

#[test]
fn undeclared_names_need_no_repair() {
    let tuple = Type::tuple([Type::object([("with-dash", Type::String)])]);
    let schema = ProviderSchema { provider: component_schema([("pair", tuple)]), ..provider_schema() };
    let options =
        BridgedOptions { excludes: ["odd_thing".to_owned(), "parse_input".to_owned()].into(), ..bridged_options() };
    assert!(!needs_identifier_repair(&schema, &options).unwrap());
    let released = BridgedOptions { repairs: Repairs::all(), ..options.clone() };
    assert_eq!(generate_bridged(&schema, &options).unwrap().names, generate_bridged(&schema, &released).unwrap().names);
}

#[test]
fn resolves_old_names_except_map_keys() {
    let names = provider_config_names(&provider_schema());
    for (old, current) in [
        (r#"["x-rules"][0]["3d"]["a.b"]"#, "xRules[0].threeD.aB"),
        (r#"xRules[*]["3d"].missing"#, "xRules[*].threeD.missing"),
        (r#"caf["6qi"]["6qi"]"#, r#"caf["6qi"].sixQi"#),
    ] {
        assert_eq!(names.current_path(&old.parse().unwrap()), current.parse().unwrap());
    }
}

#[test]
fn mapping_includes_nested_repaired_names() {
    let schema = provider_schema();
    let mapping =
        catalog_mapping(&schema.clone().into(), &generate_bridged(&schema, &bridged_options()).unwrap().names, "1.0.0")
            .unwrap();
    for fields in ["/config", "/resources/odd_thing/fields", "/dataSources/odd_thing/fields"] {
        let fields = mapping.pointer(fields).unwrap();
        assert_eq!(fields["with-dash"], json!({"name": "withDash2"}));
        assert_eq!(fields.get("with_dash"), None);
        assert_eq!(fields["x-rule"]["name"], "xRules");
        let nested = &fields["x-rule"]["element"]["element"]["fields"]["3d"];
        assert_eq!(nested["name"], "threeD");
        assert_eq!(nested["element"]["fields"]["$ref"], json!({"name": "ref"}));
    }
    assert_eq!(mapping["functions"], json!({"parse_input": {"tok": "odd:index/parseInput:parseInput"}}));
    assert_eq!(mapping["provider"]["functions"]["parse_input"]["summary"], "Parses the input.");
}
