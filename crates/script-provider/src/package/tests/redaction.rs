//! `x-sensitive` reaches the schema, and keeps values out of errors and the trace log.

use denobridge_core::cty::Marks;
use denobridge_core::provider::CallFunctionRequest;
use denobridge_core::schema::{Attribute, AttributeType};
use denobridge_hosts::tool::Tool;
use denobridge_test_macros::needs;

use super::*;
use crate::generic::tests::captured_log::CapturedLog;

#[needs(deno)]
#[tokio::test]
async fn redacts_sensitive_values_but_not_names() {
    let object = |properties: Json| json!({ "type": "object", "properties": properties });
    let sensitive = |ty: &str| json!({ "type": ty, "x-sensitive": true });
    let props = object(json!({ "password": sensitive("string"), "flag": sensitive("boolean") }));
    let state = object(json!({ "apiKey": sensitive("string"), "note": { "type": "string" } }));
    let dir = tempfile::tempdir().unwrap();
    let package = PackageFixture::package(
        &dir,
        &PackageFixture::requested_permissions(&dir),
        json!({ "kind": "resource", "props": props, "state": state }),
    );
    let log = Arc::new(CapturedLog::default());
    let mut fixture = PackageFixture::unconfigured(dir, &package).await;
    fixture.host = Host::start(build_provider(&package).unwrap(), log.host_options()).await.unwrap();
    assert!(!fixture.configure(&json!({ "permissions": { "all": true } })).await.has_errors());
    let state = json!({ "apiKey": "canary-1", "note": "is canary-1" });
    fixture.set_responses(&json!({ "create": { "result": { "id": "x", "state": state } } }));
    fixture.apply_ok(&json!({ "password": "password", "flag": true }), None).await;
    let log = log.take();
    assert!(log.contains(r#"{"flag":"(sensitive)","password":"(sensitive)"}"#), "{log}");
    assert!(log.contains(r#"{"apiKey":"(sensitive)","note":"is (sensitive)"}"#), "{log}");
}

fn object(properties: &Json) -> Json {
    json!({ "type": "object", "properties": properties })
}

fn secret() -> Json {
    json!({ "type": "string", "x-sensitive": true })
}

fn sensitive_paths(attributes: &[Attribute]) -> Vec<String> {
    let mut paths = Vec::new();
    for attribute in attributes {
        if attribute.sensitive {
            paths.push(attribute.name.to_string());
        } else if let AttributeType::Nested(nested) = &attribute.ty {
            paths.extend(sensitive_paths(&nested.attributes).iter().map(|path| format!("{}.{path}", attribute.name)));
        }
    }
    paths
}

async fn start(package: &ScriptPackage) -> Host {
    Host::start(build_provider(package).unwrap(), HostOptions::default()).await.unwrap()
}

/// Returns the paths of the sensitive attributes of a resource.
async fn resource_secrets(props: &Json, state: &Json) -> Vec<String> {
    let description = json!({ "kind": "resource", "props": props, "state": state });
    let host = start(&package(vec![script("thing.ts", "/thing.ts", &[], description)])).await;
    sensitive_paths(&host.schema().resources["infra_thing"].block.attributes)
}

#[needs(deno)]
#[tokio::test]
async fn marks_hide_the_nearest_attribute() {
    let text = json!({ "type": "string" });
    let login = object(&json!({ "user": text, "key": secret() }));
    let cases = [
        (json!({ "type": "array", "items": login }), vec!["a.key"]),
        (json!({ "prefixItems": [login] }), vec!["a"]),
        (json!({ "prefixItems": [text], "items": secret() }), vec!["a"]),
        (json!({ "properties": { "b": text }, "additionalProperties": secret() }), vec!["a"]),
        (json!({ "type": "object", "patternProperties": { "^k": secret() } }), vec!["a"]),
        (json!({ "type": ["array", "string"], "items": secret() }), vec!["a"]),
        (json!({ "anyOf": [text, { "anyOf": [text, { "prefixItems": [login] }] }] }), vec!["a"]),
        (json!({ "properties": { "user": text, "key": text }, "anyOf": [login, {}] }), vec!["a.key"]),
        (json!({ "$ref": "#/$defs/Node" }), vec!["a.key", "a.next"]),
        (json!({ "$ref": "#/$defs/Secret", "x-sensitive": false }), vec![]),
        (json!({ "prefixItems": [text], "examples": [[secret()]] }), vec![]),
    ];

    let node = object(&json!({ "key": secret(), "next": { "$ref": "#/$defs/Node" } }));
    for (schema, expected) in cases {
        let props = json!({ "properties": { "a": schema, "b": text }, "$defs": { "Node": node, "Secret": secret() } });
        assert_eq!(resource_secrets(&props, &Json::Null).await, expected, "{schema}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn either_declaration_hides_a_field() {
    let text = json!({ "type": "string" });
    let fields = |key: &Json| object(&json!({ "key": key, "login": object(&json!({ "key": key, "user": text })) }));

    assert_eq!(resource_secrets(&fields(&text), &fields(&secret())).await, ["key", "login.key"]);
    assert_eq!(resource_secrets(&fields(&secret()), &fields(&text)).await, ["key", "login.key"]);
    assert!(resource_secrets(&fields(&text), &fields(&text)).await.is_empty());

    let props = object(&json!({ "key": text, "name": text }));
    let state = json!({ "properties": { "key": text, "token": text }, "x-sensitive": true });
    assert_eq!(resource_secrets(&props, &state).await, ["key", "token"]);
}

#[needs(deno)]
#[tokio::test]
async fn marked_config_hides_settings_without_moving_them() {
    let dir = tempfile::tempdir().unwrap();
    let description = json!({ "kind": "resource", "props": object(&json!({})) });
    let mut package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description);
    package.config =
        Some(json!({ "properties": { "url": { "type": "string" }, "key": secret() }, "x-sensitive": true }));

    let config = json!({ "url": "canary-1", "key": "canary-2", "permissions": { "all": true } });
    let fixture = PackageFixture::with_package(dir, &package, &config).await;
    assert_eq!(sensitive_paths(&fixture.host.schema().provider.block.attributes), ["url", "key", "deno.remote.token"]);

    let health = json!({ "result": { "ok": true, "configure": true } });
    let create = json!({ "result": { "id": "x" } });
    fixture.set_responses(&json!({ "health": health, "configure": { "result": {} }, "create": create }));
    fixture.apply_ok(&json!({}), None).await;
    let configure = r#"configure {"config":{"url":"canary-1"},"sensitiveConfig":{"key":"canary-2"}}"#;
    assert!(fixture.take_calls().iter().any(|call| call == configure));
}

#[needs(deno)]
#[tokio::test]
async fn functions_hide_marked_arguments_and_results() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("keys.ts");
    let responses = r#"({ call: {
        derive: { result: { result: { key: "canary-1" } } },
        reject: { error: { code: 1, message: `rejected ${params?.arguments?.[0]}` } },
        plain: { result: { result: "public" } },
    }[params?.function as string] })"#;
    let source = include_str!("../../generic/tests/testdata/played.ts")
        .replace("method !== \"health\"", "false")
        .replace("let answers: any = {};", &format!("let answers: any = {responses};"));
    std::fs::write(&path, source).unwrap();

    let functions = json!({
        "derive": { "parameters": [], "returns": object(&json!({ "key": secret() })) },
        "reject": { "parameters": [{ "name": "key", "schema": secret() }], "returns": { "type": "string" } },
        "plain": { "parameters": [], "returns": { "type": "string" } },
    });
    let description = json!({ "kind": "function", "functions": functions });
    let package = package(vec![script("keys.ts", path.to_str().unwrap(), &[], description)]);

    let warnings = crate::package::schema_warnings(&package, Tool::Terraform);
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].contains("`functions.derive`"));

    let log = Arc::new(CapturedLog::default());
    let provider = build_provider(&package).unwrap();
    let host = Host::start(Arc::clone(&provider), log.host_options()).await.unwrap();

    // Call the provider directly, because the host drops marks as Terraform's protocol does.
    for (name, marks) in [("derive", Marks::SENSITIVE), ("plain", Marks::default())] {
        let request = CallFunctionRequest { name: name.into(), arguments: Vec::new() };
        let response = provider.call_function(&log.host_options().call, request).await.unwrap();
        assert_eq!(response.result.decode(&Type::Dynamic).unwrap().marks(), marks, "{name}");
    }

    let rejected = host.function("reject").unwrap().call(&[Value::string("canary-2")]).await;
    rejected.expect_error("rejected (sensitive)");

    let log = log.take();
    assert!(log.contains("public") && !log.contains("canary"), "{log}");
}
