//! The other kinds of components.

use denobridge_core::cty::{Type, Value};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, build_provider, package, script, value};
use crate::client::values::to_json;

fn zone_description(kind: &str) -> Json {
    json!({
        "kind": kind,
        "name": if kind == "datasource" { "GetZone" } else { "Zone" },
        "props": {
            "type": "object",
            "properties": { "zoneName": { "type": "string", "minLength": 2 }, "depth": { "type": "integer", "default": 1 }, "region": { "type": "string" } },
            "required": ["zoneName"],
        },
        "state": {
            "type": "object",
            "properties": { "region": { "type": "string" }, "hostNames": { "type": "array", "items": { "type": "string" } } },
            "required": ["hostNames"],
        },
        "sensitiveState": { "type": "object", "properties": { "apiKey": { "type": "string" } } },
    })
}

#[needs(deno)]
#[tokio::test]
async fn data_source_maps_result_to_attributes() {
    let fixture = PackageFixture::new(zone_description("datasource")).await;
    let response =
        json!({ "result": { "result": { "hostNames": ["a"], "region": "eu" }, "sensitiveResult": { "apiKey": "k" } } });
    fixture.set_responses(&json!({ "read": response }));
    let zone = fixture.host.data_source("infra_zone", "z").unwrap();
    let config = zone.config(&value(&json!({ "zone_name": "ab" }))).unwrap();
    let found = zone.read(&config).await.expect_some();
    let expected = json!({ "api_key": "k", "depth": 1, "host_names": ["a"], "region": "eu", "zone_name": "ab" });
    assert_eq!(to_json(&found), expected);
    assert_eq!(fixture.take_calls(), [r#"read {"props":{"depth":1,"zoneName":"ab"}}"#]);
    // Of what the program gives the script's own word does not count.
    let config = zone.config(&value(&json!({ "zone_name": "ab", "region": "us" }))).unwrap();
    assert_eq!(zone.read(&config).await.expect_some().attribute("region"), Some(&Value::string("us")));
    let short = zone.config(&value(&json!({ "zone_name": "a" }))).unwrap();
    let diagnostics = zone.validate(&short).await.report.diagnostics;
    assert_eq!(
        fixture.render_diagnostics(&diagnostics),
        "error at [zone_name]: Invalid attribute value\n`zone_name` must have at least 2 characters."
    );
    fixture.set_responses(&json!({ "read": { "result": { "result": { "hostNames": "a" } } } }));
    let diagnostics = zone.read(&config).await.report.diagnostics;
    assert!(
        fixture.render_diagnostics(&diagnostics).contains("schema: `result.hostNames` must be an array, not a string."),
        "{diagnostics:#?}"
    );
}

#[needs(deno)]
#[tokio::test]
async fn ephemeral_closes_after_invalid_result() {
    let fixture = PackageFixture::new(zone_description("ephemeral")).await;
    let zone = fixture.host.ephemeral_resource("infra_zone", "z").unwrap();
    let config = zone.config(&value(&json!({ "zone_name": "ab" }))).unwrap();
    fixture.set_responses(
        &json!({ "open": { "result": { "result": { "hostNames": ["a"] }, "privateData": { "lease": 1 } } } }),
    );
    let open = zone.open(&config).await.expect_some();
    assert_eq!(open.value.attribute("host_names").map(to_json), Some(json!(["a"])));
    zone.close(open).await.expect_ok();
    assert_eq!(
        fixture.take_calls(),
        [r#"open {"props":{"depth":1,"zoneName":"ab"}}"#, r#"close {"privateData":{"lease":1}}"#]
    );
    fixture.set_responses(&json!({ "open": { "result": { "result": {}, "privateData": { "lease": 2 } } } }));
    let diagnostics = zone.open(&config).await.report.diagnostics;
    assert!(
        fixture.render_diagnostics(&diagnostics).contains("`result.hostNames` is missing (expected an array)."),
        "{diagnostics:#?}"
    );
    assert_eq!(fixture.take_calls()[1], r#"close {"privateData":{"lease":2}}"#);
}

#[needs(deno)]
#[tokio::test]
async fn action_receives_props() {
    let fixture = PackageFixture::new(zone_description("action")).await;
    let action = fixture.host.action("infra_zone", "a").unwrap();
    let config = action.config(&value(&json!({ "zone_name": "ab", "depth": 3 }))).unwrap();
    action.invoke(&config).await.expect_ok();
    assert_eq!(fixture.take_calls(), [r#"invoke {"props":{"depth":3,"zoneName":"ab"}}"#]);
    let diagnostics =
        json!([{ "severity": "error", "summary": "s", "detail": "d", "propPath": ["props", "zoneName"] }]);
    fixture.set_responses(&json!({ "invoke": { "result": { "diagnostics": diagnostics } } }));
    let diagnostics = action.invoke(&config).await.report.diagnostics;
    assert_eq!(fixture.render_diagnostics(&diagnostics), "error at [zone_name]: s\nd");
}

#[needs(deno)]
#[tokio::test]
async fn list_returns_ids_and_attributes() {
    let description = json!({
        "kind": "resource",
        "props": { "properties": { "bucketName": { "type": "string" } } },
        "state": { "properties": { "etag": { "type": "string" } } },
        "list": { "properties": { "namePrefix": { "type": "string" }, "limit": { "type": "integer" } } },
    });
    let fixture = PackageFixture::new(description).await;
    let objects = json!([{ "id": "a", "props": { "bucketName": "n" }, "state": { "etag": "e" } }, { "id": "b" }]);
    fixture.set_responses(&json!({ "list": { "result": { "objects": objects } } }));
    let list = fixture.host.list_resource("infra_bucket", "l").unwrap();
    let config = list.config(&value(&json!({ "name_prefix": "n", "limit": 3 }))).unwrap();
    let found = list.list(&config, true, 10).await.expect_ok();
    assert_eq!(
        fixture.take_calls(),
        [r#"list {"props":{"limit":3,"namePrefix":"n"},"includeObject":true,"limit":10,"cursor":null}"#]
    );
    assert_eq!(found[0].identity, Value::object([("id", Value::string("a"))]));
    let object = found[0].object.as_ref().unwrap();
    assert_eq!(to_json(object), json!({ "bucket_name": "n", "etag": "e", "id": "a" }));
    assert!(found[1].object.is_none());
    let one = list.list(&config, false, 1).await.expect_ok();
    assert_eq!(one.len(), 1);
}

#[needs(deno)]
#[tokio::test]
async fn typed_functions_need_no_configuration() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("text.ts");
    let text = include_str!("../../generic/tests/testdata/played.ts");
    let responses = r#"({ call: { result: { result: params.function === "joinAll" ? params.arguments?.join("-") : params.arguments?.[0] } } })"#;
    let text = text
        .replace("method !== \"health\"", "false")
        .replace("let answers: any = {};", &format!("let answers: any = {responses};"));
    std::fs::write(&path, text).unwrap();
    let point = json!({ "type": "object", "properties": { "xPos": { "type": "number" }, "label": { "type": "string" } }, "required": ["xPos", "label"] });
    let description = json!({
        "kind": "function",
        "functions": {
            "joinAll": {
                "description": "Joins.\nAll.",
                "parameters": [{ "name": "firstWord", "schema": { "type": "string", "maxLength": 3 } }],
                "variadic": { "name": "words", "schema": { "type": ["string", "null"] } },
                "returns": { "type": "string" },
            },
            "same": { "parameters": [{ "name": "point", "schema": point }], "returns": point },
            "wrong": { "parameters": [{ "name": "value", "schema": { "type": "string" } }], "returns": { "type": "integer" } },
        },
    });
    let package = package(vec![script("text.ts", path.to_str().unwrap(), &[], description)]);
    let host =
        denobridge_framework::host::Host::start(build_provider(&package).unwrap(), Default::default()).await.unwrap();
    let signature = &host.schema().functions["join_all"];
    assert_eq!((&*signature.parameters[0].name, signature.summary.as_str()), ("first_word", "Joins."));
    assert!(signature.variadic.as_ref().unwrap().allow_null);
    let join = host.function("join_all").unwrap();
    let words = [Value::string("a"), Value::string("b"), Value::string("c")];
    assert_eq!(join.call(&words).await.expect_some(), Value::string("a-b-c"));
    let step = join.call(&[Value::string("long")]).await;
    step.expect_error("the value must have at most 3 characters");
    let point = Value::object([("x_pos", Value::number(1)), ("label", Value::string("l"))]);
    let same = host.function("same").unwrap();
    assert_eq!(
        host.schema().functions["same"].returns,
        Type::object([("x_pos", Type::Number), ("label", Type::String)])
    );
    assert_eq!(same.call(std::slice::from_ref(&point)).await.expect_some(), point);
    let step = host.function("wrong").unwrap().call(&[Value::string("x")]).await;
    step.expect_error(
        "script text.ts returned a value from wrong that does not match its schema: `result` must be an integer",
    );
}
