//! Warnings about deprecated components, props and settings.

use denobridge_core::Diagnostics;
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};

use super::PackageFixture;

/// Returns a schema with a deprecated field, a nested one, and one that has a default.
fn schema() -> Json {
    let rule = json!({ "type": "object", "properties": { "port": { "type": "integer", "deprecated": true } } });

    json!({
        "properties": {
            "name": { "type": "string" },
            "oldName": { "type": "string", "x-deprecated": "Use name." },
            "size": { "type": "integer", "default": 1, "deprecated": true },
            "rules": { "type": "array", "items": rule },
        },
    })
}

fn details(diagnostics: &Diagnostics) -> Vec<&str> {
    assert!(!diagnostics.has_errors(), "{diagnostics:#?}");
    diagnostics.iter().map(|warning| warning.detail.as_str()).collect()
}

/// Returns configurations of [`schema`], each with its warnings.
fn cases() -> [(Json, Vec<&'static str>); 3] {
    [
        (json!({ "name": "a", "rules": [{}] }), vec![]),
        (json!({ "old_name": "a" }), vec![r#""old_name" is deprecated. Use name."#]),
        (json!({ "rules": [{}, { "port": 1 }] }), vec![r#""rules[1].port" is deprecated."#]),
    ]
}

#[needs(deno)]
#[tokio::test]
async fn configured_prop_warns_once() {
    let fixture = PackageFixture::new(json!({ "kind": "resource", "props": schema() })).await;

    for (written, expected) in cases() {
        let step = fixture.resource().validate(&fixture.config(&written)).await;
        assert_eq!(details(&step.report.diagnostics), expected);
    }
}

#[needs(deno)]
#[tokio::test]
async fn deprecated_resource_warns() {
    let description = json!({ "kind": "resource", "deprecated": "Use uploads.", "props": schema() });
    let fixture = PackageFixture::new(description).await;

    let step = fixture.resource().validate(&fixture.config(&json!({}))).await;
    assert_eq!(details(&step.report.diagnostics), ["Use uploads."]);
}

#[needs(deno)]
#[tokio::test]
async fn configured_setting_warns_once() {
    for (mut written, expected) in cases() {
        let dir = tempfile::tempdir().unwrap();
        let unused = json!({ "kind": "resource", "deprecated": true, "props": schema() });
        let mut package = PackageFixture::package(&dir, &PackageFixture::requested_permissions(&dir), unused);
        package.config = Some(schema());
        let fixture = PackageFixture::unconfigured(dir, &package).await;

        written["permissions"] = json!({ "all": true });
        assert_eq!(details(&fixture.configure(&written).await), expected);
    }
}
