//! Packages, their schema, and the provider's own configuration.

use denobridge_core::cty::Value;
use denobridge_pulumi::proto::pulumirpc::parameterize_request::{Parameters, ParametersArgs, ParametersValue};
use denobridge_pulumi::proto::pulumirpc::{
    CheckRequest, ConfigureErrorMissingKeys, ConfigureRequest, GetSchemaRequest, ParameterizeRequest, PluginAttach,
    ProviderHandshakeRequest,
};
use serde_json::json;
use tonic::Code;

use crate::support::{TestServer, UNKNOWN_SENTINEL, error_detail, json_to_struct, secret, struct_to_json};

const PROVIDER_URN: &str = "urn:pulumi:dev::project::pulumi:providers:demo::default";

#[tokio::test]
async fn handshake_declares_capabilities() {
    let mut server = TestServer::start().await;
    let response = server.client.handshake(ProviderHandshakeRequest::default()).await.expect("shakes").into_inner();
    assert!(response.accept_secrets && response.accept_resources && !response.accept_outputs);
    server.client.attach(PluginAttach { address: String::new() }).await.expect("attaches");
    assert_eq!(server.client.get_plugin_info(()).await.expect("info").into_inner().version, "9.9.9");
}

#[tokio::test]
async fn caches_packages_by_name() {
    let mut server = TestServer::start().await;
    let arguments = |words: &[&str]| ParameterizeRequest {
        parameters: Some(Parameters::Args(ParametersArgs { args: words.iter().map(ToString::to_string).collect() })),
    };
    let first = server.client.parameterize(arguments(&["first"])).await.expect("parameterizes").into_inner();
    assert_eq!((first.name.as_str(), first.version.as_str()), ("first", "1.2.3"));
    let value = ParametersValue { name: "second".to_owned(), version: "9.9.9".to_owned(), value: b"second".to_vec() };
    let second = ParameterizeRequest { parameters: Some(Parameters::Value(value)) };
    for _ in 0..2 {
        let response = server.client.parameterize(second.clone()).await.expect("parameterizes").into_inner();
        assert_eq!((response.name.as_str(), response.version.as_str()), ("second", "1.2.3"));
    }
    for name in ["first", "second", ""] {
        let request = GetSchemaRequest { subpackage_name: name.to_owned(), ..GetSchemaRequest::default() };
        let schema = server.client.get_schema(request).await.expect("schema").into_inner().schema;
        let schema: serde_json::Value = serde_json::from_str(&schema).expect("JSON");
        assert_eq!(schema["name"], if name.is_empty() { "demo" } else { name });
        assert!(schema["resources"].get(format!("{}:index:Thing", schema["name"].as_str().expect("name"))).is_some());
    }
    let failure = server.client.parameterize(arguments(&[])).await.expect_err("refuses");
    assert_eq!((failure.code(), failure.message()), (Code::InvalidArgument, "name one package"));
    let request = GetSchemaRequest { subpackage_name: "third".to_owned(), ..GetSchemaRequest::default() };
    let failure = server.client.get_schema(request).await.expect_err("refuses");
    assert_eq!(
        failure.message(),
        "package third is not loaded in this plugin process (available: first, second, demo)"
    );
}

async fn check_config(server: &mut TestServer, news: serde_json::Value) -> (serde_json::Value, Vec<(String, String)>) {
    let request =
        CheckRequest { urn: PROVIDER_URN.to_owned(), news: Some(json_to_struct(news)), ..CheckRequest::default() };
    let response = server.client.check_config(request).await.expect("checks").into_inner();
    let failures = response.failures.into_iter().map(|failure| (failure.property, failure.reason)).collect();
    (struct_to_json(&response.inputs.expect("inputs")), failures)
}

#[tokio::test]
async fn check_config_returns_inputs_unchanged() {
    let mut server = TestServer::start().await;
    let given = json!({ "version": "1.2.3", "endpoint": UNKNOWN_SENTINEL, "regions": "[\"a\"]", "apiKey": "canary" });
    let (inputs, failures) = check_config(&mut server, given.clone()).await;
    assert_eq!(failures, []);
    let mut expected = given;
    expected["apiKey"] = secret(json!("canary"));
    assert_eq!(inputs, expected);
}

#[tokio::test]
async fn failures_name_invalid_settings() {
    let mut server = TestServer::start().await;
    let (_, failures) = check_config(&mut server, json!({ "regions": { "a": 1 }, "nope": 1, "__internal": {} })).await;
    let failures: Vec<_> = failures.iter().map(|(name, reason)| format!("{name}: {reason}")).collect();
    assert_eq!(
        failures,
        [
            "regions: expected an array, found an object",
            "nope: unknown property; valid properties: apiKey, endpoint, regions",
            "endpoint: missing required configuration value; set it with `pulumi config set demo:endpoint VALUE`",
        ]
    );
    let (_, failures) = check_config(&mut server, json!({ "endpoint": "e", "regions": "a, b" })).await;
    assert_eq!(failures, [("regions".to_owned(), "expected valid JSON".to_owned())]);
}

#[tokio::test]
async fn configure_accepts_every_encoding() {
    let mut server = TestServer::start().await;
    for regions in [json!(["a", "b"]), json!("[\"a\",\"b\"]"), json!(secret(json!("[\"a\",\"b\"]")))] {
        let args = json!({ "version": "1.2.3", "endpoint": secret(json!("e")), "regions": regions });
        let request = ConfigureRequest { args: Some(json_to_struct(args)), ..ConfigureRequest::default() };
        let response = server.client.configure(request).await.expect("configures").into_inner();
        assert!(response.accept_secrets && response.supports_preview);
        let settings = server.demo.settings.lock().expect("lock").take().expect("configured");
        assert_eq!(settings.attribute("endpoint").and_then(Value::as_str), Some("e"));
        let regions = settings.attribute("regions").expect("regions").as_elements().expect("list").to_vec();
        assert_eq!(regions.len(), 2);
    }
}

#[tokio::test]
async fn missing_keys_use_structured_error() {
    let mut server = TestServer::start().await;
    let request = ConfigureRequest {
        args: Some(json_to_struct(json!({}))),
        urn: Some(PROVIDER_URN.to_owned()),
        ..ConfigureRequest::default()
    };
    let failure = server.client.configure(request).await.expect_err("refuses");
    let missing: ConfigureErrorMissingKeys = error_detail(&failure);
    assert_eq!(missing.missing_keys[0].name, "demo:endpoint");
}
