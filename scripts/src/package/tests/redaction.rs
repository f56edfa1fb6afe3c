//! Sensitive fields stay out of the trace log.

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
