//! Packages with a module for each service.

use std::collections::{BTreeMap, BTreeSet};

use denobridge_core::cty::Type;
use denobridge_core::schema::ProviderSchema;
use denobridge_sdk_gen::{BridgedOptions, Package, SchemaError, generate_bridged, generate_bridged_lazily};
use denobridge_test_fixtures::recorded;
use denobridge_test_fixtures::unusual_names::{self, bridged_options, component_schema, generate_with_modules};
use serde_json::{Value, json};

fn schema_json(package: &Package) -> Value {
    serde_json::from_str(package.schema.text()).expect("a valid schema")
}

fn schema_with_resources(names: &[&str]) -> ProviderSchema {
    let resources = names.iter().map(|name| ((*name).into(), component_schema([("value", Type::String)])));
    ProviderSchema { resources: resources.collect(), ..ProviderSchema::default() }
}

fn tokens(package: &Package) -> BTreeSet<String> {
    package.names.components().map(|names| names.token.to_string()).collect()
}

/// Numbers types by their content, so that two schemas can be compared. Descriptions and .NET names depend on class
/// names, so they are ignored.
#[derive(Default)]
struct TypeInterner {
    numbers: BTreeMap<String, usize>,
}

impl TypeInterner {
    fn normalize(&mut self, value: &Value, schema: &Value, known: &mut BTreeMap<String, usize>) -> Value {
        let Some(fields) = value.as_object() else { return value.clone() };
        let mut shape = json!({});
        for (key, field) in fields {
            if let Some(token) = field.as_str().and_then(|it| it.strip_prefix("#/types/")) {
                if !known.contains_key(token) {
                    let ty = &schema["types"][token.replace("%2F", "/")];
                    assert!(ty.is_object(), "{token} is not declared");
                    let (content, next) = (self.normalize(ty, schema, known).to_string(), self.numbers.len());
                    known.insert(token.to_owned(), *self.numbers.entry(content).or_insert(next));
                }
                shape[key] = json!(known[token]);
            } else if key != "aliases" && !(key == "description" && field.is_string()) && field.get("csharp").is_none()
            {
                shape[key] = self.normalize(field, schema, known);
            }
        }
        shape
    }
}

#[test]
fn tokens_follow_documented_rule() {
    for (name, token) in [
        ("odd_s3_bucket", "odd:s3/bucket:Bucket"),
        ("odd_iam_role_policy", "odd:iam/rolePolicy:RolePolicy"),
        ("odd_vpc", "odd:vpc/vpc:Vpc"),
        ("odd_vpc_vpc", "odd:vpc/vpcVpc:VpcVpc"),
        ("odd_s3_object", "odd:s3/s3Object:S3Object"),
        ("odd_lambda_alias", "odd:lambda/alias:Alias"),
        ("odd_default_vpc", "odd:defaultservice/vpc:Vpc"),
        ("odd_config_rule", "odd:configservice/rule:Rule"),
    ] {
        assert_eq!(
            tokens(&generate_with_modules(&schema_with_resources(&[name]), &bridged_options()).unwrap()),
            [token.to_owned()].into()
        );
    }
}

#[test]
fn tokens_ignore_other_components() {
    let schema = unusual_names::services_schema();
    let all = tokens(&generate_with_modules(&schema, &bridged_options()).unwrap());
    for name in schema.resources.keys() {
        let alone = tokens(&generate_with_modules(&schema_with_resources(&[name]), &bridged_options()).unwrap());
        assert!(alone.is_subset(&all), "{alone:?}");
    }
}

#[test]
fn rejects_colliding_tokens() {
    let schema = schema_with_resources(&["odd_db_read_only", "odd_db_readonly"]);
    assert!(matches!(generate_with_modules(&schema, &bridged_options()), Err(SchemaError::TokenCollision { .. })));
    let options = BridgedOptions { excludes: ["*_readonly".to_owned()].into(), ..bridged_options() };
    assert_eq!(
        tokens(&generate_with_modules(&schema, &options).unwrap()),
        ["odd:db/readOnly:ReadOnly".to_owned()].into()
    );
}

#[test]
fn resolves_flat_and_module_tokens() {
    let flat = |schema: ProviderSchema| generate_bridged_lazily(&schema.into(), &bridged_options(), None).unwrap();
    let schema = schema_with_resources(&["odd_s3_bucket", "odd_vpc"]);
    for package in [generate_with_modules(&schema, &bridged_options()).unwrap(), flat(schema)] {
        for token in ["odd:s3/bucket:Bucket", "odd:index/s3Bucket:S3Bucket"] {
            assert_eq!(&*package.names.resource(token).unwrap().type_name, "odd_s3_bucket");
        }
    }
    // `object` is a reserved class name, so both types would be `s3.S3Object`.
    let ambiguous = flat(schema_with_resources(&["odd_s3_object", "odd_s3_s3_object"]));
    assert!(ambiguous.names.resource("odd:s3/s3Object:S3Object").is_none());
}

#[test]
fn identical_nested_types_are_shared() {
    let schema = schema_json(&generate_with_modules(&unusual_names::services_schema(), &bridged_options()).unwrap());
    let properties = &schema["resources"]["odd:kms/alias:Alias"]["properties"];
    assert_eq!(properties["rules"]["items"]["$ref"], properties["fallback"]["$ref"]);
    let listed = &schema["types"]["odd:kms/listAliasResultResource:listAliasResultResource"]["properties"];
    assert_eq!(listed["fallback"]["$ref"].as_str(), Some(properties["fallback"]["$ref"].as_str().unwrap()));
}

#[test]
fn resources_match_their_aliases() {
    for provider in recorded::PROVIDERS.map(recorded::load_schema).into_iter().chain([unusual_names::provider_schema()])
    {
        let package = generate_with_modules(&provider, &bridged_options()).unwrap();
        let (grouped, flat) =
            (schema_json(&package), schema_json(&generate_bridged(&provider, &bridged_options()).unwrap()));
        let resources = grouped["resources"].as_object().unwrap();
        assert_eq!(resources.len(), flat["resources"].as_object().unwrap().len());
        let (mut shapes, mut in_grouped, mut in_flat) = (TypeInterner::default(), BTreeMap::new(), BTreeMap::new());
        for (token, resource) in resources {
            let alias = resource["aliases"][0]["type"].as_str().unwrap();
            let expected = shapes.normalize(&flat["resources"][alias], &flat, &mut in_flat);
            assert_eq!(shapes.normalize(resource, &grouped, &mut in_grouped), expected, "{token}");
        }
        // This verifies the references of functions.
        shapes.normalize(&grouped["functions"], &grouped, &mut in_grouped);
    }
}

#[test]
fn functions_preserve_calling_convention() {
    let functions = &schema_json(
        &generate_with_modules(&unusual_names::services_schema(), &bridged_options()).unwrap(),
    )["functions"];
    for name in ["exists", "count", "label"] {
        assert_eq!(functions[format!("odd:functions/{name}:{name}")]["outputs"], json!({"$ref": "pulumi.json#/Any"}));
    }
    let count = &functions["odd:functions/count:count"];
    assert_eq!(count["multiArgumentInputs"], json!(["value"]));
    assert_eq!(count["inputs"]["properties"]["value"]["$ref"], "pulumi.json#/Any");
}

#[test]
fn patterns_select_components() {
    let schema = schema_with_resources(&["odd_s3_bucket", "odd_s3_bucket_acl", "odd_s3control_job", "odd_vpc"]);
    let (includes, excludes) = (["odd_s3_*".to_owned()].into(), ["*_acl".to_owned()].into());
    let package = generate_bridged(&schema, &BridgedOptions { includes, excludes, ..bridged_options() }).unwrap();
    assert_eq!(tokens(&package), ["odd:index/s3Bucket:S3Bucket".to_owned()].into());
}

#[test]
fn deprecation_messages_have_no_markup() {
    let mut provider = schema_with_resources(&["odd_old_thing", "odd_new_thing"]);
    let block = &mut provider.resources.get_mut("odd_old_thing").unwrap().block;
    block.deprecation = Some("Use `odd_new_thing` and its `display_name`.".into());
    block.attributes[0].deprecation = block.deprecation.clone();
    let schema = schema_json(&generate_bridged(&provider, &bridged_options()).unwrap());
    let resource = &schema["resources"]["odd:index/oldThing:OldThing"];
    for deprecated in [resource, &resource["inputProperties"]["value"]] {
        // No resource has `display_name`, so the message must not invent `displayName`.
        assert_eq!(deprecated["deprecationMessage"], "Use `odd.NewThing` and its `display_name`.");
    }
}
