//! Checks the names that every SDK of a package has. `cargo xtask languages` compiles the SDKs of the same packages.

use std::collections::BTreeSet;

use denobridge_core::cty::Type;
use denobridge_core::schema::{Annotations, Attribute, Description, FunctionSignature, Nesting, ProviderSchema};
use denobridge_sdk_gen::{ComponentKind, Package, Refinements, generate};
use serde_json::Value;

use crate::support::{acme_options, acme_schema, optional, schema};
use denobridge_test_fixtures::edge_cases;

fn golden_packages() -> Vec<Package> {
    let named = edge_cases::RESERVED_WORDS.into_iter().filter(|word| *word != "pulumi").map(edge_cases::package_named);
    named
        .chain([edge_cases::reserved_words_package(), edge_cases::all_features_package()])
        .map(|package| package.unwrap())
        .collect()
}

/// The classes that SDKs for .NET have: what each is called, what other members it has, and its properties.
fn dotnet_classes(schema: &Value) -> Vec<(String, &'static str, &Value)> {
    let provider = &schema["provider"];
    let mut classes = vec![
        ("Config".to_owned(), "", &schema["config"]["variables"]),
        ("Provider".to_owned(), "", &provider["properties"]),
        ("ProviderArgs".to_owned(), "Empty", &provider["inputProperties"]),
    ];
    for (token, one) in schema["resources"].as_object().into_iter().flatten() {
        classes.push((class_name(token), "Get", &one["properties"]));
        classes.push((format!("{}Args", class_name(token)), "Empty", &one["inputProperties"]));
    }
    for (token, one) in schema["functions"].as_object().into_iter().flatten() {
        let arguments = &one["inputs"]["properties"];
        classes.extend(["Args", "InvokeArgs"].map(|end| (format!("{}{end}", class_name(token)), "Empty", arguments)));
        classes.push((format!("{}Result", class_name(token)), "", &one["outputs"]["properties"]));
    }
    for (token, one) in schema["types"].as_object().into_iter().flatten() {
        let members = &one["properties"];
        classes.push((format!("{}Args", class_name(token)), "Empty", members));
        classes.extend(["", "Result"].map(|end| (format!("{}{end}", class_name(token)), "", members)));
    }
    classes
}

fn class_name(token: &str) -> String {
    capitalize(token.rsplit(':').next().unwrap())
}

fn capitalize(name: &str) -> String {
    name[..1].to_uppercase() + &name[1..]
}

/// What a property is called in .NET.
fn dotnet_member(name: &str, property: &Value) -> String {
    let given = property["language"]["csharp"]["name"].as_str().map(str::to_owned);
    given.unwrap_or_else(|| name.split('-').map(capitalize).collect())
}

#[test]
fn dotnet_members_differ_from_class_names() {
    for package in golden_packages() {
        let schema = package.schema.to_value();
        for (class, other, properties) in dotnet_classes(&schema) {
            let mut members = BTreeSet::from([other.to_owned()]);
            for (name, property) in properties.as_object().into_iter().flatten() {
                let field = dotnet_member(name, property);
                assert_ne!(field, class, "{}", package.names.package);
                assert!(members.insert(field), "{name} of {class} in {}", package.names.package);
            }
        }
    }
}

/// Java's generator writes every class into a file of its name, so two that differ in case only are one on many machines.
#[test]
fn java_classes_are_unique_ignoring_case() {
    for package in golden_packages() {
        let schema = package.schema.to_value();
        for part in [&["resources", "functions"][..], &["types"]] {
            let mut seen = BTreeSet::new();
            for (token, _) in part.iter().flat_map(|part| schema[part].as_object().into_iter().flatten()) {
                assert!(seen.insert(class_name(token).to_lowercase()), "{token}");
            }
        }
    }
}

#[test]
fn renames_dotnet_member_matching_class() {
    let package =
        generate(&acme_schema(vec![optional("thing", Type::String)], vec![]), &acme_options(), &Refinements::default())
            .unwrap();
    let properties = &package.schema.to_value()["resources"]["acme:index:Thing"];
    assert_eq!(properties["properties"]["thing"]["language"]["csharp"]["name"], "ThingValue");
    assert_eq!(properties["inputProperties"]["thing"]["language"], Value::Null, "arguments are another class");
    let taken = vec![optional("thing", Type::String), optional("thing_value", Type::String)];
    let package = generate(&acme_schema(taken, vec![]), &acme_options(), &Refinements::default()).unwrap();
    let properties = &package.schema.to_value()["resources"]["acme:index:Thing"]["properties"];
    assert_eq!(properties["thing"]["language"]["csharp"]["name"], "ThingValueValue");
}

#[test]
fn renames_reserved_resource_properties() {
    let names = ["constructor", "get", "get_provider", "id", "urn"].map(|name| optional(name, Type::String));
    let package = generate(&acme_schema(names.into(), vec![]), &acme_options(), &Refinements::default()).unwrap();
    let fields = &package.names.resource("acme:index:Thing").unwrap().fields;
    let pairs: Vec<_> = fields.properties().map(|field| (&*field.terraform, &*field.pulumi, &*field.script)).collect();
    insta::assert_debug_snapshot!(pairs);
}

#[test]
fn renames_python_reserved_names() {
    let names =
        ["str", "opts", "dict", "isinstance", "super", "resource_name", "exists", "items", "values", "warnings"];
    let everything: Vec<_> = names.iter().map(|name| optional(name, Type::String)).collect();
    let nested = Attribute { optional: true, ..Attribute::nested("part", Nesting::Single, everything.clone()) };
    let of = |more| schema(everything.iter().cloned().chain(more).collect(), vec![]);
    let provider = ProviderSchema {
        provider: of(None),
        resources: [("acme_thing".into(), of(Some(nested)))].into(),
        data_sources: [("acme_thing".into(), of(None))].into(),
        ..ProviderSchema::default()
    };
    let schema = generate(&provider, &acme_options(), &Refinements::default()).unwrap().schema.to_value();
    let renamed = |properties: &Value| -> Vec<String> {
        let all = properties.as_object().into_iter().flatten();
        all.filter_map(|(name, _)| name.strip_suffix("Value").map(str::to_owned)).collect()
    };
    assert_eq!(
        renamed(&schema["config"]["variables"]),
        ["isinstance", "opts", "resourceName", "str", "super", "warnings"]
    );
    let resource = &schema["resources"]["acme:index:Thing"]["inputProperties"];
    assert_eq!(renamed(resource), ["exists", "isinstance", "opts", "resourceName", "str", "super", "warnings"]);
    let data_source = &schema["functions"]["acme:index:getThing"]["inputs"]["properties"];
    assert_eq!(renamed(data_source), ["dict", "isinstance", "opts", "str"]);
    assert_eq!(renamed(&schema["types"]["acme:index:ThingPart"]["properties"]), ["items", "str", "values", "warnings"]);
}

/// Python could not use the rest; see the rule.
#[test]
fn widens_unions_unsupported_by_python() {
    let one_of = |name: &str, union_of: &[Type]| {
        let annotations = Annotations { union_of: union_of.to_vec(), ..Annotations::default() };
        Attribute { annotations: Some(annotations.into()), ..optional(name, Type::Dynamic) }
    };
    let (object, list) = (Type::object([("a", Type::String)]), Type::list(Type::String));
    let attributes = || {
        vec![
            one_of("plain", &[Type::String, Type::Number]),
            one_of("or_object", &[Type::String, object.clone()]),
            one_of("or_list", &[Type::String, list.clone()]),
        ]
    };
    let nested =
        |name: &str, attributes| Attribute { optional: true, ..Attribute::nested(name, Nesting::List, attributes) };
    let deep = nested("deep", vec![nested("deeper", attributes())]);
    let plain = nested("plain_part", vec![one_of("plain", &[Type::String, Type::Bool])]);
    let package = generate(
        &acme_schema(attributes().into_iter().chain([deep, plain]).collect(), vec![]),
        &acme_options(),
        &Refinements::default(),
    );
    let schema = package.unwrap().schema.to_value();
    let any = |property: &Value| property["$ref"] == "pulumi.json#/Any";
    let precise = |property: &Value| property["oneOf"].as_array().is_some_and(|types| types.len() == 2);
    let thing = &schema["resources"]["acme:index:Thing"];
    let deeper = &schema["types"]["acme:index:ThingDeepDeeper"]["properties"];
    for given in [&thing["inputProperties"], deeper] {
        assert!(precise(&given["plain"]) && precise(&given["orObject"]) && any(&given["orList"]), "{given:#}");
    }
    let returned = &schema["types"]["acme:index:ThingDeepDeeperReturned"]["properties"];
    for returned in [&thing["properties"], returned] {
        let (object, list) = (&returned["orObject"], &returned["orList"]);
        assert!(precise(&returned["plain"]) && any(object) && any(list), "{returned:#}");
    }
    // Types that come back otherwise than they are given are two all the way, and only those.
    let items = |property: &Value| property["items"]["$ref"].clone();
    assert_eq!(items(&thing["inputProperties"]["deep"]), "#/types/acme:index:ThingDeep");
    assert_eq!(items(&thing["properties"]["deep"]), "#/types/acme:index:ThingDeepReturned");
    let inside = &schema["types"]["acme:index:ThingDeepReturned"]["properties"]["deeper"];
    assert_eq!(items(inside), "#/types/acme:index:ThingDeepDeeperReturned");
    assert_eq!(items(&thing["properties"]["plainPart"]), "#/types/acme:index:ThingPlainPart");
    assert_eq!(schema["types"].as_object().map(serde_json::Map::len), Some(5));
}

fn schema_with_components(resources: &[&str], functions: &[&str]) -> ProviderSchema {
    let signature = FunctionSignature {
        parameters: vec![],
        variadic: None,
        returns: Type::String,
        summary: String::new(),
        description: Description::default(),
        deprecation: None,
    };
    ProviderSchema {
        resources: resources.iter().map(|name| (format!("acme_{name}").into(), schema(vec![], vec![]))).collect(),
        functions: functions.iter().map(|name| ((*name).into(), signature.clone())).collect(),
        ..ProviderSchema::default()
    }
}

#[test]
fn renames_reserved_component_names() {
    let functions = ["import", "provider", "delete", "list", "parse"];
    let schema = schema_with_components(&["provider", "config", "pulumi", "class"], &functions);
    let package = generate(&schema, &acme_options(), &Refinements::default()).unwrap();
    let mut names: Vec<_> =
        package.names.components().map(|names| format!("{} -> {}", names.type_name, names.token)).collect();
    names.sort();
    insta::assert_debug_snapshot!(names);
    assert!(package.names.token(ComponentKind::Function, "import").is_some());
}

#[test]
fn rejects_helper_class_collisions() {
    let refusal = |schema| generate(&schema, &acme_options(), &Refinements::default()).unwrap_err().to_string();
    insta::assert_snapshot!(refusal(schema_with_components(&["bucket", "bucket_args"], &[])), @r#"
    the resource acme_bucket and the resource acme_bucket_args both map to the class "BucketArgs" in generated SDKs
    hint: rename one of them
    "#);
    insta::assert_snapshot!(refusal(schema_with_components(&["parse_result"], &["parse"])), @r#"
    the resource acme_parse_result and the function parse both map to the class "ParseResult" in generated SDKs
    hint: rename one of them
    "#);
}

#[test]
fn overrides_reserved_package_names() {
    let language = |name| edge_cases::package_named(name).unwrap().schema.to_value()["language"].clone();
    assert_eq!(language("urn")["csharp"]["namespaces"]["urn"], "UrnPackage");
    assert_eq!(language("import")["go"]["importBasePath"], "example.com/pulumi-import/sdk/go/importpackage");
    assert_eq!(language("self")["csharp"].get("namespaces"), None);
    insta::assert_snapshot!(edge_cases::package_named("pulumi").unwrap_err(), @r#"invalid Pulumi package name "pulumi": the name is reserved"#);
}
