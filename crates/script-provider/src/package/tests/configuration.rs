//! The provider's configuration.

use denobridge_core::cty::{Type, Value};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::{PackageFixture, value};
use denobridge_test_support::deno;

fn description() -> Json {
    json!({ "kind": "resource", "props": { "properties": { "name": { "type": "string" } } } })
}

fn config_schema() -> Json {
    json!({
        "properties": {
            "endPoint": { "type": "string", "format": "uri" },
            "token": { "type": "string", "x-sensitive": true },
            "retries": { "type": "integer", "default": 3 },
            "version": { "type": "string" },
        },
        "required": ["endPoint", "retries"],
    })
}

#[needs(deno)]
#[tokio::test]
async fn scripts_receive_plain_and_sensitive_config() {
    let dir = tempfile::tempdir().unwrap();
    let mut package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description());
    package.config = Some(config_schema());
    let given =
        json!({ "end_point": "https://a.example", "token": "t", "infra_version": "2", "permissions": { "all": true } });
    let fixture = PackageFixture::unconfigured(dir, &package).await;
    fixture.set_responses(
        &json!({ "health": { "result": { "ok": true, "configure": true } }, "configure": { "result": {} } }),
    );
    let diagnostics = fixture.configure(&given).await;
    assert!(diagnostics.is_empty(), "{diagnostics:#?}");
    fixture.apply_ok(&json!({ "name": "a" }), None).await;
    let message = r#"configure {"config":{"endPoint":"https://a.example","retries":3,"version":"2"},"sensitiveConfig":{"token":"t"}}"#;
    assert!(fixture.take_calls().iter().any(|call| call == message));
}

#[needs(deno)]
#[tokio::test]
async fn reports_errors_at_attribute() {
    let dir = tempfile::tempdir().unwrap();
    let mut package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description());
    package.config = Some(config_schema());
    let fixture = PackageFixture::unconfigured(dir, &package).await;
    let diagnostics = fixture
        .configure(
            &json!({ "end_point": "nowhere", "deno": { "transport": "pigeon" }, "permissions": { "all": true } }),
        )
        .await;
    let messages: Vec<String> =
        diagnostics.iter().map(|diagnostics| format!("[{}] {}", diagnostics.attribute, diagnostics.summary)).collect();
    assert_eq!(messages, ["[end_point] Invalid attribute value", "[deno.transport] Unknown transport"]);
}

#[needs(deno)]
#[tokio::test]
async fn denies_ungranted_permission_with_hint() {
    let dir = tempfile::tempdir().unwrap();
    let package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description());
    let fixture = PackageFixture::unconfigured(dir, &package).await;
    let read = format!("read={}", fixture.dir.path().display());
    let warnings = fixture.configure(&json!({ "permissions": { "allow": [read] } })).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&warnings), @r#"
    warning at []: Requested permissions not granted
    Package infra requests permissions that the provider configuration does not grant:
      - bucket.ts: write=FOLDER

    hint: grant the permissions in the provider configuration:
      Terraform, in provider "infra": permissions = { allow = ["read=FOLDER", "write=FOLDER"] }
      Pulumi: pulumi config set infra:permissions '{"allow":["read=FOLDER","write=FOLDER"]}'
    "#);
    let (_, said) = fixture.plan(&fixture.config(&json!({ "name": "a" })), None).await;
    let said = fixture.render_diagnostics(&said);
    assert!(said.contains("Package infra requests this permission for bucket.ts, but it is not granted."), "{said}");
    assert!(said.starts_with("error at []"), "there is no attribute for it: {said}");
}

#[needs(deno)]
#[tokio::test]
async fn denies_unrequested_permissions() {
    let dir = tempfile::tempdir().unwrap();
    let requested = vec![format!("read={}", dir.path().display())];
    let package = PackageFixture::package(&dir, &requested, description());
    let fixture = PackageFixture::unconfigured(dir, &package).await;
    let warnings = fixture.configure(&json!({ "permissions": { "all": true, "allow": ["write"] } })).await;
    assert!(warnings.is_empty(), "{warnings:#?}");
    let (_, said) = fixture.plan(&fixture.config(&json!({ "name": "a" })), None).await;
    let said = fixture.render_diagnostics(&said);
    assert!(said.contains("Package infra does not request this permission, so it cannot be granted."), "{said}");
}

#[needs(deno)]
#[tokio::test]
async fn unknown_grants_skip_script_calls() {
    let dir = tempfile::tempdir().unwrap();
    let package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), description());
    let fixture = PackageFixture::unconfigured(dir, &package).await;
    let allow = Value::unknown(Type::list(Type::String));
    let given = value(&json!({ "deno": { "deno_binary_path": deno() } }))
        .with_attribute("permissions", Value::object([("allow", allow)]));
    let step = fixture.host.configure(&given).await;
    assert!(step.report.diagnostics.is_empty(), "{:#?}", step.report.diagnostics);
    fixture.plan_ok(&fixture.config(&json!({ "name": "a" })), None).await;
    assert!(fixture.take_calls().is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn net_permission_uses_configured_host() {
    let dir = tempfile::tempdir().unwrap();
    let mut package = PackageFixture::package(&dir, &["net={endPoint}".to_owned()], description());
    package.config = Some(config_schema());
    let fixture = PackageFixture::unconfigured(dir, &package).await;
    let configure = async |allow: &str| {
        let given = json!({ "end_point": "https://a.example/api", "permissions": { "allow": [allow] } });
        fixture.render_diagnostics(&fixture.configure(&given).await)
    };
    assert!(configure("read").await.contains("bucket.ts: net=a.example:443\n"));
    assert_eq!(configure("net={endPoint}").await, "");
    assert!(configure("net={other}").await.contains("does not declare"));
    package.config = None;
    assert!(super::build_provider(&package).err().unwrap().to_string().contains("requires a string setting"));
}

#[needs(deno)]
#[tokio::test]
async fn one_warning_lists_all_ignored_keywords() {
    let properties = json!({ "first": { "x-sensitve": true }, "second": { "writeOnly": true } });
    let description = json!({ "kind": "resource", "props": { "type": "object", "properties": properties } });

    let dir = tempfile::tempdir().unwrap();
    let package = PackageFixture::package(&dir, &[], description);
    let fixture = PackageFixture::unconfigured(dir, &package).await;

    let warnings = fixture.configure(&json!({})).await;

    let text = fixture.render_diagnostics(&warnings);
    assert_eq!(warnings.len(), 1, "{text}");
    assert!(text.contains("props.first") && text.contains("props.second"), "{text}");
}
