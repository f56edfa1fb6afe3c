//! Functions.

use denobridge_core::cty::{Type, Value};
use denobridge_framework::host::{Host, HostOptions};
use denobridge_test_macros::needs;
use serde_json::json;

use super::super::{FUNCTION, ProviderFixture, start_host, value};

/// No permissions are needed to answer, but the script must not write down its calls.
fn write_function_script(fixture: &ProviderFixture) -> Value {
    let text = std::fs::read_to_string(fixture.script_path()).unwrap();
    let responses = r#"({ call: { result: { result: { function: params.function, got: params.arguments } } } })"#;
    let text = text
        .replace("method !== \"health\"", "false")
        .replace("let answers: any = {};", &format!("let answers: any = {responses};"));
    std::fs::write(fixture.script_path(), text).unwrap();
    Value::string(fixture.script_path().to_str().unwrap())
}

#[needs(deno)]
#[tokio::test]
async fn passes_all_value_kinds_without_configuration() {
    let fixture = ProviderFixture::new().await;
    let script = write_function_script(&fixture);
    let host: Host = start_host(HostOptions::default()).await;
    let function = host.function(FUNCTION).unwrap();
    let arguments = [
        script.clone(),
        Value::string("f"),
        Value::null(Type::Dynamic),
        value(&json!([1, "a"])),
        value(&json!({ "a": null })),
    ];
    let result = function.call(&arguments).await.expect_some();
    assert_eq!(result.attribute("function"), Some(&Value::string("f")));
    assert_eq!(result.attribute("got"), Some(&value(&json!([null, [1, "a"], { "a": null }]))));
    let result = function.call(&arguments[..2]).await.expect_some();
    assert_eq!(result.attribute("got"), Some(&Value::tuple([])));
}

#[needs(deno)]
#[tokio::test]
async fn skips_call_with_unknown_arguments() {
    let host = start_host(HostOptions::default()).await;
    let arguments = [Value::string("/nonexistent.ts"), Value::string("f"), Value::unknown(Type::String)];
    let result = host.function(FUNCTION).unwrap().call(&arguments).await.expect_some();
    assert!(!result.is_known());
}

#[needs(deno)]
#[tokio::test]
async fn reports_missing_script() {
    let host = start_host(HostOptions::default()).await;
    let arguments = [Value::string("/nonexistent.ts"), Value::string("f")];
    let step = host.function(FUNCTION).unwrap().call(&arguments).await;
    step.expect_error("Script /nonexistent.ts does not exist");
}
