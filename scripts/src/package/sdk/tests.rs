use denobridge_core::Call;
use serde_json::json;

use super::*;
use crate::generic::{Runtime, ScriptedOptions};
use crate::package::folder::Manifest;
use crate::package::provider;
use crate::package::sdk::package_options;
use denobridge_core::provider::schema_of;

const USER: &str = "infra:index:User";

/// The Pulumi schema of a package with one resource, `User`.
async fn pulumi_schema(props: Json, target: Target) -> Json {
    script_schema(json!({ "kind": "resource", "props": props }), target).await
}

async fn script_schema(description: Json, target: Target) -> Json {
    let script = json!({ "file": "user.ts", "location": "/user.ts", "asks": [], "description": description });
    let package = serde_json::from_value(json!({ "name": "infra", "version": "1.0.0", "scripts": [script] })).unwrap();
    let provider = provider(&package, ScriptedOptions { runtime: Runtime::default(), deno: None }).unwrap();
    let schema = schema_of(&Call::new(), &*provider).await.unwrap();
    let options = package_options(&package, &Manifest::default()).unwrap();
    generate(&package, &schema, &options, target).unwrap().schema.to_value()
}

fn array(items: &Json) -> Json {
    json!({ "type": "array", "items": items })
}

fn type_ref(suffix: &str) -> Json {
    json!({ "$ref": format!("#/types/{USER}{suffix}") })
}

#[tokio::test]
async fn element_types_follow_target() {
    let (string, any) = (json!({ "type": "string" }), json!({ "$ref": "pulumi.json#/Any" }));
    let (roles, exact) = (json!({ "enum": ["read", "write"] }), type_ref("RolesItem"));
    let open = json!({ "oneOf": [string, exact] });
    let union = json!({ "oneOf": [string, { "type": "number" }] });
    let nullable = json!({ "type": ["string", "number", "null"] });
    let with_array = json!({ "oneOf": [string, array(&string)] });
    for (items, target, is_exact, input, output) in [
        (&roles, Target::Legacy, false, &string, &string),
        (&roles, Target::Portable, false, &string, &string),
        (&roles, Target::Standard, false, &open, &string),
        (&roles, Target::Nodejs, false, &open, &open),
        (&roles, Target::Portable, true, &exact, &exact),
        (&union, Target::Portable, false, &any, &any),
        (&union, Target::Standard, false, &union, &any),
        (&union, Target::Standard, true, &union, &union),
        (&nullable, Target::Standard, false, &any, &any),
        (&with_array, Target::Standard, true, &any, &any),
    ] {
        let props = json!({ "properties": { "roles": array(items) }, EXACT_TYPES: is_exact });
        let user = &pulumi_schema(props, target).await["resources"][USER];
        let actual = (&user["inputProperties"]["roles"]["items"], &user["properties"]["roles"]["items"]);
        assert_eq!(actual, (input, output), "{items} {target:?} exact={is_exact}");
    }
}

#[tokio::test]
async fn nested_collections_are_typed() {
    let by_zone = json!({ "type": "object", "additionalProperties": array(&json!({ "enum": [80, 443] })) });
    let rules = array(&json!({ "properties": { "byZone": by_zone } }));
    let schema = pulumi_schema(json!({ "properties": { "rules": rules } }), Target::Nodejs).await;
    let by_zone = &schema["types"][format!("{USER}Rules")]["properties"]["byZone"];
    let open = json!({ "oneOf": [{ "type": "number" }, type_ref("RulesByZoneItem")] });
    assert_eq!(by_zone["additionalProperties"], array(&open));
}

#[tokio::test]
async fn generated_type_names_avoid_conflicts() {
    let roles = array(&json!({ "enum": ["a-b", "a_b", "*", "output", "2x"] }));
    let props = json!({ "properties": { "roles": roles, "rolesItem": { "enum": ["x"] } } });
    let types = &pulumi_schema(props, Target::Portable).await["types"];
    assert_eq!(types[format!("{USER}RolesItem")]["enum"], json!([{ "value": "x" }]));
    let members = types[format!("{USER}RolesItemValue")]["enum"].as_array().unwrap();
    let names: Vec<_> = members.iter().map(|member| member["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["AB", "AB2", "Value", "ValueOutput", "Value2x"]);
}

#[test]
fn only_runtime_entry_selects_language() {
    for (yaml, target) in [
        ("name: shop\nruntime: dotnet\n", Target::Portable),
        ("runtime:\n  options: {}\n  name: \"java\"\n", Target::Portable),
        ("name: java\nruntime: { name: nodejs }\n", Target::Nodejs),
        ("runtime: go # was nodejs\ndescription: dotnet\n", Target::GoOrPython),
    ] {
        assert_eq!(Target::from_project_file(yaml), target, "{yaml}");
    }
}

#[tokio::test]
async fn only_typescript_uses_named_object_arguments() {
    let number = json!({ "type": "number" });
    let objects = array(&json!({ "properties": { "width": number }, "required": ["width"] }));
    for (schema, target, is_positional) in
        [(&objects, Target::Nodejs, false), (&objects, Target::Standard, true), (&number, Target::Nodejs, true)]
    {
        let area = json!({ "parameters": [{ "name": "size", "schema": schema }], "returns": number });
        let package = script_schema(json!({ "kind": "function", "functions": { "area": area } }), target).await;
        assert_eq!(package["functions"]["infra:index:area"]["multiArgumentInputs"].is_array(), is_positional);
    }
}
