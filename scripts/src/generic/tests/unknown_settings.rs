//! Reads while provider settings are unknown.

use denobridge_core::cty::{Type, Value};
use serde_json::json;

use super::super::values::to_json;
use super::{DATA_SOURCE, ProviderFixture, deno, value};

async fn configure_with_unknown(stage: &ProviderFixture, setting: &str) {
    let config = value(&json!({ "deno_binary_path": deno() })).with_attribute(setting, Value::unknown(Type::String));
    assert!(!stage.host.configure(&config).await.report.failed());
    stage.take_calls();
}

async fn data_source_diagnostics(stage: &ProviderFixture) -> String {
    let source = stage.host.data_source(DATA_SOURCE, "d").unwrap();
    stage.render_diagnostics(&source.read(&source.config(&stage.raw_config(&[])).unwrap()).await.report.diagnostics)
}

#[tokio::test]
async fn skips_all_reads() {
    let stage = ProviderFixture::new().await;
    stage.set_responses(
        &json!({ "health": { "result": { "ok": true, "configure": true } }, "configure": { "result": {} } }),
    );
    let state = stage.apply_ok(&stage.config_with_props(&json!({})), None).await;
    for setting in ["config", "sensitive_config", "deno_binary_path"] {
        configure_with_unknown(&stage, setting).await;
        let (refreshed, diagnostics) = stage.refresh(&state).await;
        assert_eq!(refreshed.unwrap().value, state.value);
        assert!(stage.render_diagnostics(&diagnostics).starts_with("warning at []: Refresh skipped"));

        let id = to_json(&stage.raw_config(&[("id", Value::string("x"))])).to_string();
        assert!(
            stage
                .render_diagnostics(&stage.resource().import(&id).await.report.diagnostics)
                .contains("cannot be imported")
        );
        assert!(data_source_diagnostics(&stage).await.contains("`depends_on`"));
        assert!(stage.take_methods().iter().all(|method| method == "configure"), "{setting}");
    }
}

#[tokio::test]
async fn data_source_ignores_unused_config() {
    let stage = ProviderFixture::new().await;
    configure_with_unknown(&stage, "config").await;
    assert_eq!(data_source_diagnostics(&stage).await, "");
    assert_eq!(stage.take_methods(), ["read"]);
}
