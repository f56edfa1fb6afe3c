//! Data sources.

use denobridge_core::cty::{Type, Value};
use denobridge_framework::host::HostOptions;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::super::{DATA_SOURCE, ProviderFixture, start_host, value};
use super::{error_diagnostics, warning_diagnostics};

async fn read(response: Json) -> (ProviderFixture, Option<Value>, String) {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "read": response }));
    let source = fixture.host.data_source(DATA_SOURCE, "d").unwrap();
    let config = source.config(&fixture.component_config(&json!({ "n": 1 }))).unwrap();
    let step = source.read(&config).await;
    let text = fixture.render_diagnostics(&step.report.diagnostics);
    (fixture, step.value, text)
}

#[needs(deno)]
#[tokio::test]
async fn sends_props_and_returns_result() {
    let (fixture, state, text) =
        read(json!({ "result": { "result": { "a": [1] }, "sensitiveResult": "canary" } })).await;
    assert_eq!(text, "");
    let state = state.unwrap();
    let list = Value::list(Type::Number, [Value::number(1)]);
    assert_eq!(state.attribute("result").unwrap(), &Value::object([("a", list)]));
    assert_eq!(state.attribute("sensitive_result").unwrap().clone().without_marks_deep(), Value::string("canary"));
    assert_eq!(fixture.take_calls(), [r#"read {"props":{"n":1}}"#]);
}

#[needs(deno)]
#[tokio::test]
async fn read_fails_while_deno_is_unknown() {
    let host = start_host(HostOptions::default()).await;
    let config = Value::object([("deno_binary_path", Value::unknown(Type::String))]);
    host.configure(&config).await.expect_ok();
    let source = host.data_source(DATA_SOURCE, "d").unwrap();
    // A script that is not there would be told first.
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/src/generic/tests/testdata/played.ts");
    let config = source.config(&value(&json!({ "path": script }))).unwrap();
    source.read(&config).await.expect_error("the data source cannot be read");
}

#[needs(deno)]
#[tokio::test]
async fn exact_numbers_survive_in_both_directions() {
    let (fixture, state, text) =
        read(json!({ "raw": r#"{"id":ID,"result":{"result":[123456789012345678901234567890.5, 0.1]}}"# })).await;
    assert_eq!(text, "");
    let number = |text: &str| Value::number(text.parse::<denobridge_core::cty::Number>().unwrap());
    let numbers = [number("123456789012345678901234567890.5"), number("0.1")];
    assert_eq!(state.unwrap().attribute("result").unwrap(), &Value::list(Type::Number, numbers));
    drop(fixture);
}

#[needs(deno)]
#[tokio::test]
async fn handles_responses_that_crash_go_provider() {
    for nothing in [json!({ "result": null }), json!({}), json!({ "result": {} })] {
        let (_, state, text) = read(nothing.clone()).await;
        assert_eq!((text.as_str(), state.unwrap().attribute("result").unwrap().is_null()), ("", true), "{nothing}");
    }
    let (_, state, text) = read(json!({ "error": { "code": -32010, "message": "no such thing" } })).await;
    assert!(state.is_none());
    insta::assert_snapshot!(text, @r#"
    error at []: Failed to read data
    Script FOLDER/played.ts reported an error.

    "read" failed: no such thing (code -32010)
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn tolerates_unexpected_notifications() {
    let notification = r#"{"jsonrpc":"2.0","method":"log","params":{"a":1}}"#;
    let message = r#"{"jsonrpc":"2.0","method":"invokeProgress","params":{"message":"half way"}}"#;
    let responses = r#"{"id":ID,"result":{"result":1}}"#;
    let (_, state, text) = read(json!({ "raw": format!("{notification}\n{message}\n{responses}") })).await;
    assert_eq!((text.as_str(), state.unwrap().attribute("result")), ("", Some(&Value::number(1))));
}

#[needs(deno)]
#[tokio::test]
async fn reports_diagnostics_at_attribute_paths() {
    let (_, state, text) = read(json!({ "result": { "result": 1, "diagnostics": warning_diagnostics() } })).await;
    assert_eq!(text, "warning at []: slow\nd");
    assert_eq!(state.unwrap().attribute("result"), Some(&Value::number(1)));
    let (_, state, text) = read(json!({ "result": { "result": 1, "diagnostics": error_diagnostics() } })).await;
    assert_eq!(text, "error at [props[\"n\"]]: broken\nd");
    assert!(state.is_none());
}

#[needs(deno)]
#[tokio::test]
async fn accepts_unwrapped_result_with_diagnostics() {
    let (_, state, _) =
        read(json!({ "result": { "a": 1, "sensitive": { "t": 2 }, "diagnostics": warning_diagnostics() } })).await;
    let state = state.unwrap();
    assert_eq!(state.attribute("result"), Some(&value(&json!({ "a": 1 }))));
    let sensitive = state.attribute("sensitive_result").unwrap().clone();
    assert_eq!(sensitive.without_marks_deep(), value(&json!({ "t": 2 })));
}
