//! Where diagnostics point, and what failures say.

use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{ProviderFixture, value};

async fn diagnostic_at(path: Json) -> String {
    let fixture = ProviderFixture::new().await;
    let diagnostic = json!({ "severity": "warning", "summary": "s", "detail": "d", "propPath": path });
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "diagnostics": [diagnostic] } } }));
    let config = fixture.config_with_props(&json!({ "rules": [{ "port": 1 }], "1": true, "v": 1 }));
    let (_, diagnostics) = fixture.plan(&config, None).await;
    fixture.render_diagnostics(&diagnostics)
}

#[needs(deno)]
#[tokio::test]
async fn maps_prop_paths_to_attributes() {
    for (path, location) in [
        (json!([]), "warning at []: s\nd"),
        (json!(null), "warning at []: s\nd"),
        (json!(["props"]), "warning at [props]: s\nd"),
        (json!(["nextProps", "v"]), "warning at [props[\"v\"]]: s\nd"),
        (json!(["currentProps", "v"]), "warning at [props[\"v\"]]: s\nd"),
        (json!(["v"]), "warning at [props[\"v\"]]: s\nd"),
        (json!(["props", "1"]), "warning at [props[\"1\"]]: s\nd"),
        (json!(["permissions", "all"]), "warning at [permissions[\"all\"]]: s\nd"),
        (json!(["nonsense"]), "warning at []: s\nd"),
        (
            json!(["props", "rules", "0", "port"]),
            "warning at [props[\"rules\"]]: s\nd\n\nAttribute path: props.rules[0].port",
        ),
        (json!(["props", "rules", 0]), "warning at [props[\"rules\"]]: s\nd\n\nAttribute path: props.rules[0]"),
    ] {
        assert_eq!(diagnostic_at(path.clone()).await, location, "{path}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn only_logs_informational_diagnostics() {
    let fixture = ProviderFixture::new().await;
    let diagnostics =
        json!([{ "severity": "info", "summary": "s", "detail": "d" }, { "severity": "ERROR", "summary": "e" }]);
    fixture.set_responses(&json!({ "modifyPlan": { "result": { "diagnostics": diagnostics } } }));
    let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({})), None).await;
    assert_eq!(fixture.render_diagnostics(&diagnostics), "error at []: e\n");
}

#[needs(deno)]
#[tokio::test]
async fn shows_diagnostics_without_valid_severity() {
    let fixture = ProviderFixture::new().await;

    for severity in [json!("fatal"), Json::Null] {
        let diagnostics = json!([{ "severity": severity, "summary": "No quota", "detail": "d" }]);
        fixture.set_responses(&json!({ "modifyPlan": { "result": { "diagnostics": diagnostics } } }));

        let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({})), None).await;
        let text = fixture.render_diagnostics(&diagnostics);
        assert!(text.starts_with("warning at []: No quota\nd\n\nThe diagnostic has no valid severity"), "{text}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn redacts_secrets_in_script_messages() {
    let fixture = ProviderFixture::new().await;
    let says = json!([{ "severity": "error", "summary": "bad canary-1", "detail": "password canary-1 refused" }]);
    fixture.set_responses(&json!({ "create": { "result": { "diagnostics": says } } }));
    let config = fixture.config(&[("write_only_props", value(&json!({ "password": "canary-1" })))]);
    let (_, diagnostics) = fixture.apply(&config, None).await;
    let text = fixture.render_diagnostics(&diagnostics);
    assert_eq!(text, "error at []: bad (sensitive)\npassword (sensitive) refused");
}

#[needs(deno)]
#[tokio::test]
async fn reports_missing_script() {
    let fixture = ProviderFixture::new().await;
    std::fs::remove_file(fixture.script_path()).unwrap();
    let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({})), None).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @"
    error at [path]: Failed to modify the plan
    Script FOLDER/played.ts does not exist.

    The file FOLDER/played.ts was not found.

    hint: Check `path`. Relative paths are resolved from the working directory.
    ");
}

#[needs(deno)]
#[tokio::test]
async fn reports_missing_permission() {
    let fixture = ProviderFixture::new().await;
    let config = fixture.config(&[("permissions", value(&json!({ "deny": ["write"] })))]);
    let (_, diagnostics) = fixture.plan(&config, None).await;
    let text = fixture.render_diagnostics(&diagnostics);
    assert!(text.starts_with("error at [permissions]: Failed to modify the plan\n"), "{text}");
    assert!(text.contains("blocked by `permissions.deny`"), "{text}");
}

#[needs(deno)]
#[tokio::test]
async fn quotes_invalid_json_response() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "modifyPlan": { "raw": "{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":{oops}}" } }));
    let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({})), None).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&diagnostics), @r#"
    error at []: Failed to modify the plan
    Script FOLDER/played.ts returned invalid JSON.

    Failed to parse the response to "modifyPlan" (key must be a string):
      {"jsonrpc":"2.0","id":1,"result":{oops}}

    hint: Write only JSON-RPC messages to stdout. Use console.error for logging.
    "#);
}
