use denobridge_core::Call;
use serde_json::json;

use super::*;
use crate::generic::{GenericOptions, Runtime};
use crate::package::manifest::Manifest;
use crate::package::provider;
use crate::package::sdk::package_options;
use denobridge_core::provider::schema_of;

const USER_TOKEN: &str = "infra:index:User";

/// The Pulumi schema of a package with one resource, `User`.
async fn pulumi_schema(props: Json, target: SdkTarget) -> Json {
    script_schema(json!({ "kind": "resource", "props": props }), target).await
}

async fn script_schema(description: Json, target: SdkTarget) -> Json {
    named_schema(description, &DeclaredSdkNames::default(), target).await
}

async fn named_schema(description: Json, names: &DeclaredSdkNames, target: SdkTarget) -> Json {
    let script = json!({ "file": "user.ts", "location": "/user.ts", "asks": [], "description": description });
    let mut package =
        serde_json::from_value(json!({ "name": "infra", "version": "1.0.0", "scripts": [script] })).unwrap();
    names.store(&mut package);

    let provider = provider(&package, GenericOptions { runtime: Runtime::default(), deno: None }).unwrap();
    let schema = schema_of(&Call::new(), &*provider).await.unwrap();
    let options = package_options(&package, &Manifest::default()).unwrap();
    generate(&package, &schema, &options, target, None).unwrap().schema.to_value()
}

fn array(items: &Json) -> Json {
    json!({ "type": "array", "items": items })
}

fn type_ref(suffix: &str) -> Json {
    json!({ "$ref": format!("#/types/{USER_TOKEN}{suffix}") })
}

#[tokio::test]
async fn element_types_follow_target() {
    let (string, any) = (json!({ "type": "string" }), json!({ "$ref": "pulumi.json#/Any" }));
    let (roles, exact) = (json!({ "enum": ["read", "write"] }), type_ref("RolesEnum"));
    let open = json!({ "oneOf": [string, exact] });
    let union = json!({ "oneOf": [string, { "type": "number" }] });
    let nullable = json!({ "type": ["string", "number", "null"] });
    let with_array = json!({ "oneOf": [string, array(&string)] });
    for (items, target, is_exact, input, output) in [
        (&roles, SdkTarget::Legacy, false, &string, &string),
        (&roles, SdkTarget::Portable, false, &string, &string),
        (&roles, SdkTarget::Standard, false, &open, &string),
        (&roles, SdkTarget::Nodejs, false, &open, &open),
        (&roles, SdkTarget::Portable, true, &exact, &string),
        (&union, SdkTarget::Portable, false, &any, &any),
        (&union, SdkTarget::Standard, false, &union, &any),
        (&union, SdkTarget::Standard, true, &union, &union),
        (&nullable, SdkTarget::Standard, false, &any, &any),
        (&with_array, SdkTarget::Standard, true, &any, &any),
    ] {
        let props = json!({ "properties": { "roles": array(items) }, EXACT_TYPES: is_exact });
        let user = &pulumi_schema(props, target).await["resources"][USER_TOKEN];
        let actual = (&user["inputProperties"]["roles"]["items"], &user["properties"]["roles"]["items"]);
        assert_eq!(actual, (input, output), "{items} {target:?} exact={is_exact}");
    }
}

#[tokio::test]
async fn nested_collections_are_typed() {
    let by_zone = json!({ "type": "object", "additionalProperties": array(&json!({ "enum": [80, 443] })) });
    let rules = array(&json!({ "properties": { "byZone": by_zone } }));
    let schema = pulumi_schema(json!({ "properties": { "rules": rules } }), SdkTarget::Nodejs).await;
    let by_zone = &schema["types"][format!("{USER_TOKEN}Rules")]["properties"]["byZone"];
    let open = json!({ "oneOf": [{ "type": "number" }, type_ref("RulesByZoneEnum")] });
    assert_eq!(by_zone["additionalProperties"], array(&open));
}

#[test]
fn detects_language_from_runtime() {
    for (yaml, target) in [
        ("name: shop\nruntime: dotnet\n", SdkTarget::Portable),
        ("runtime:\n  options: {}\n  name: \"java\"\n", SdkTarget::Portable),
        ("name: java\nruntime: { name: nodejs }\n", SdkTarget::Nodejs),
        ("runtime: go # was nodejs\ndescription: dotnet\n", SdkTarget::GoOrPython),
    ] {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("Pulumi.yaml"), yaml).unwrap();
        assert_eq!(SdkTarget::from_project(&Environment::new([], dir.path())), target, "{yaml}");
    }
}

#[tokio::test]
async fn only_typescript_uses_named_object_arguments() {
    let number = json!({ "type": "number" });
    let objects = array(&json!({ "properties": { "width": number }, "required": ["width"] }));
    for (schema, target, is_positional) in [
        (&objects, SdkTarget::Nodejs, false),
        (&objects, SdkTarget::Standard, true),
        (&number, SdkTarget::Nodejs, true),
    ] {
        let area = json!({ "parameters": [{ "name": "size", "schema": schema }], "returns": number });
        let package = script_schema(json!({ "kind": "function", "functions": { "area": area } }), target).await;
        assert_eq!(package["functions"]["infra:index:area"]["multiArgumentInputs"].is_array(), is_positional);
    }
}

/// The resource `User`, and the package's types.
async fn exact_schema(props: Json, state: Json) -> (Json, Json) {
    let description = json!({ "kind": "resource", "props": props, "state": state });

    let schema = script_schema(description, SdkTarget::Portable).await;
    (schema["resources"][USER_TOKEN].clone(), schema["types"].clone())
}

#[tokio::test]
async fn integers_hold_declared_range() {
    for (bounds, expected) in [
        (json!({}), "number"),
        (json!({ "minimum": 0 }), "number"),
        (json!({ "minimum": 0, "maximum": 2_147_483_648_u32 }), "number"),
        (json!({ "minimum": i32::MIN, "maximum": i32::MAX }), "integer"),
        (json!({ "exclusiveMinimum": 0, "exclusiveMaximum": 2_147_483_648_u32 }), "integer"),
        (json!({ "enum": [1, 2] }), "integer"),
    ] {
        let mut size = bounds.clone();
        size["type"] = "integer".into();
        let nullable = json!({ "anyOf": [size, { "type": "null" }] });
        let state =
            json!({ "properties": { "size": size, "disks": array(&json!({ "properties": { "size": nullable } })) } });

        let (user, types) = exact_schema(json!({}), state).await;
        assert_eq!(user["properties"]["size"]["type"], expected, "{bounds}");
        assert_eq!(types[format!("{USER_TOKEN}Disks")]["properties"]["size"]["type"], expected, "{bounds}");
    }
}

#[tokio::test]
async fn nullable_outputs_are_optional() {
    let string = json!({ "type": "string" });
    let props = json!({
        "properties": { "name": string, "plan": { "type": "string", "default": "free" }, "zone": string, "rack": string },
        "required": ["name"],
    });
    let owner = json!({ "properties": { "login": string, "email": string }, "required": ["login"] });
    let state = json!({
        "properties": { "zone": string, "rack": string, "note": string, "host": { "type": ["string", "null"] }, "owner": owner },
        "required": ["zone", "host", "owner"],
    });

    let (user, types) = exact_schema(props, state).await;
    assert_eq!(user["required"], json!(["name", "owner", "plan", "zone"]));
    assert_eq!(types[format!("{USER_TOKEN}Owner")]["required"], json!(["login"]));
}

/// Like [`exact_schema`], from the properties of both schemas.
async fn user_schema(properties: Json, state: Json, target: SdkTarget) -> (Json, Json) {
    let props = json!({ "properties": properties });
    let description = json!({ "kind": "resource", "props": props, "state": { "properties": state } });

    let schema = script_schema(description, target).await;
    (schema["resources"][USER_TOKEN].clone(), schema["types"].clone())
}

/// A list of objects that Terraform cannot express, because `labels` is free-form.
fn pools() -> Json {
    let size = json!({ "type": "string", "description": "The machine size." });
    let properties = json!({ "size": size, "labels": {}, "values": { "type": "boolean" } });
    array(&json!({ "properties": properties, "required": ["size"] }))
}

#[tokio::test]
async fn types_dynamic_collections() {
    let (user, types) = user_schema(json!({ "pools": pools() }), json!({}), SdkTarget::Portable).await;
    assert_eq!(user["inputProperties"]["pools"], array(&type_ref("Pools")));
    assert_eq!(user["properties"]["pools"], array(&type_ref("Pools")));

    let properties = json!({
        "labels": { "$ref": "pulumi.json#/Any" },
        "size": { "type": "string", "description": "The machine size." },
        "valuesValue": { "type": "boolean" },
    });
    let expected = json!({ "type": "object", "properties": properties, "required": ["size"] });
    assert_eq!(types[format!("{USER_TOKEN}Pools")], expected);
}

#[tokio::test]
async fn types_nested_collections() {
    let map = |values: &Json| json!({ "type": "object", "additionalProperties": values });
    let zones = map(&array(&json!({ "properties": { "pools": pools() } })));
    let state = json!({ "layout": { "properties": { "zones": zones } } });

    let (_, types) = user_schema(json!({}), state, SdkTarget::Portable).await;
    let type_named = |name: &str| &types[format!("{USER_TOKEN}{name}")];
    assert_eq!(type_named("Layout")["properties"]["zones"], map(&array(&type_ref("LayoutZones"))));
    assert_eq!(type_named("LayoutZones")["properties"]["pools"], array(&type_ref("LayoutZonesPools")));
    assert_eq!(type_named("LayoutZonesPools")["required"], json!(["size"]));
}

#[tokio::test]
async fn ambiguous_objects_stay_untyped() {
    let untyped = json!({ "type": "object", "additionalProperties": { "$ref": "pulumi.json#/Any" } });
    let other_fields = array(&json!({ "properties": { "labels": {} } }));
    let similar_names = array(&json!({ "properties": { "userName": {}, "username": {} } }));

    for (prop, state) in [(pools(), json!({ "pools": other_fields })), (similar_names, json!({}))] {
        let (user, _) = user_schema(json!({ "pools": prop }), state, SdkTarget::Portable).await;
        assert_eq!(user["inputProperties"]["pools"], array(&untyped), "{prop}");
    }
}

#[tokio::test]
async fn earlier_stored_package_keeps_untyped_collections() {
    let (user, _) = exact_schema(json!({ "properties": { "pools": pools() }, "x-edition": 1 }), json!({})).await;

    assert_eq!(user["inputProperties"]["pools"]["items"]["type"], "object");
}

#[tokio::test]
async fn open_objects_in_dynamic_values_are_maps() {
    let untyped = json!({ "type": "object", "additionalProperties": { "$ref": "pulumi.json#/Any" } });
    let open = json!({ "properties": { "maxSize": { "type": "number" }, "labels": {} }, "additionalProperties": {} });
    let holders = array(&json!({ "properties": { "options": open } }));

    let props = json!({ "pools": array(&open), "holders": holders, "options": open });
    let (user, types) = user_schema(props, json!({}), SdkTarget::Portable).await;

    assert_eq!(user["inputProperties"]["pools"], array(&untyped));
    assert_eq!(types[format!("{USER_TOKEN}Holders")]["properties"]["options"], untyped);

    // A nested attribute has no place for extra keys.
    assert_eq!(user["inputProperties"]["options"], type_ref("Options"));
}

#[tokio::test]
async fn opens_element_enums() {
    let string = json!({ "type": "string" });
    let exact = type_ref("RolesEnum");
    let open = json!({ "oneOf": [string, exact] });

    for (values, is_exact, input, output) in [
        (["read", "write"], true, &exact, &string),
        (["read", "write"], false, &open, &open),
        (["read", "READ"], false, &string, &string),
    ] {
        let roles = json!({ "type": "array", "items": { "enum": values }, EXACT_TYPES: is_exact });
        let (user, _) = user_schema(json!({ "roles": roles }), json!({}), SdkTarget::Nodejs).await;

        let actual = (&user["inputProperties"]["roles"]["items"], &user["properties"]["roles"]["items"]);
        assert_eq!(actual, (input, output), "{values:?} exact={is_exact}");
    }
}

#[tokio::test]
async fn documents_imports() {
    let section = "\n\n## Import\n\n```sh\npulumi import infra:index:User example '{team}/{id}'\n```";

    for (component, has_section) in [
        (json!({ "importId": "{team}/{id}" }), true),
        (json!({ "importId": "{team}/{id}", "missingMethods": ["read"] }), false),
        (json!({}), false),
    ] {
        let props = json!({ "properties": {}, "x-component": component });
        let schema = pulumi_schema(props, SdkTarget::Portable).await;

        let description = schema["resources"][USER_TOKEN]["description"].as_str().unwrap_or_default();
        assert_eq!(description.contains("## Import"), has_section, "{description}");
        assert_eq!(description.ends_with(section), has_section, "{description}");
    }
}

#[tokio::test]
async fn sdk_names_change_only_language_options() {
    let names = json!({ "nodejs": "@acme/infra", "python": "acme_infra", "go": "example.com/Acme/sdk/v2/infra" });
    let declared = serde_json::from_value(names.clone()).unwrap();

    for description in [
        json!({ "kind": "resource", "props": { "properties": { "name": { "type": "string" } } } }),
        json!({ "kind": "datasource", "state": { "properties": { "name": { "type": "string" } } } }),
        json!({ "kind": "function", "functions": { "now": { "parameters": [], "returns": {} } } }),
    ] {
        let mut expected = script_schema(description.clone(), SdkTarget::Portable).await;
        expected["language"]["nodejs"]["packageName"] = names["nodejs"].clone();
        expected["language"]["python"]["packageName"] = names["python"].clone();
        expected["language"]["go"]["importBasePath"] = names["go"].clone();

        assert_eq!(named_schema(description, &declared, SdkTarget::Portable).await, expected);
    }
}
