//! Reads while provider settings are unknown.

use denobridge_core::cty::{Type, Value};
use denobridge_test_macros::needs;
use serde_json::json;

use super::{DATA_SOURCE, ProviderFixture, deno, value};
use crate::client::values::to_json;

async fn configure_with_unknown(fixture: &ProviderFixture, setting: &str) {
    let config = value(&json!({ "deno_binary_path": deno() })).with_attribute(setting, Value::unknown(Type::String));
    assert!(!fixture.host.configure(&config).await.report.failed());
    fixture.take_calls();
}

async fn data_source_diagnostics(fixture: &ProviderFixture) -> String {
    let source = fixture.host.data_source(DATA_SOURCE, "d").unwrap();
    fixture.render_diagnostics(&source.read(&source.config(&fixture.raw_config(&[])).unwrap()).await.report.diagnostics)
}

#[needs(deno)]
#[tokio::test]
async fn skips_all_reads() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(
        &json!({ "health": { "result": { "ok": true, "configure": true } }, "configure": { "result": {} } }),
    );
    let state = fixture.apply_ok(&fixture.config_with_props(&json!({})), None).await;
    for setting in ["config", "sensitive_config", "deno_binary_path"] {
        configure_with_unknown(&fixture, setting).await;
        let (refreshed, diagnostics) = fixture.refresh(&state).await;
        assert_eq!(refreshed.unwrap().value, state.value);
        assert!(fixture.render_diagnostics(&diagnostics).starts_with("warning at []: Refresh skipped"));

        let id = to_json(&fixture.raw_config(&[("id", Value::string("x"))])).to_string();
        assert!(
            fixture
                .render_diagnostics(&fixture.resource().import(&id).await.report.diagnostics)
                .contains("cannot be imported")
        );
        assert!(data_source_diagnostics(&fixture).await.contains("`depends_on`"));
        assert!(fixture.take_methods().iter().all(|method| method == "configure"), "{setting}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn data_source_ignores_unused_config() {
    let fixture = ProviderFixture::new().await;
    configure_with_unknown(&fixture, "config").await;
    assert_eq!(data_source_diagnostics(&fixture).await, "");
    assert_eq!(fixture.take_methods(), ["read"]);
}
