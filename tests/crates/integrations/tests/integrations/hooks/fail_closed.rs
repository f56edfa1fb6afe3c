//! Misconfigured hard policies deny, and reports respect the limits of integrations.

use denobridge_integrations::Hook;
use denobridge_integrations::configuration::ValueMode;
use serde_json::{Value as Json, json};

use super::fixture::{Fixture, existing_state, format_diagnostics, hard_integration, new};
use crate::support::FakeIntegration;

/// The behaviour of an integration that subscribes to `hooks` and does not implement `pre-apply`.
fn subscription_behavior(hooks: &[&str], filter: &Json) -> Json {
    json!({
        "initialize": {"result": {"name": "fake", "version": "1", "subscribed_hooks": hooks, "filter": filter}},
        "pre_apply_resource": {"error": {"code": -32601, "message": "not implemented"}},
    })
}

#[tokio::test]
async fn unusable_hard_integration_denies_configure() {
    for (subscribed, filter, configured, cause) in [
        (&["preApply"][..], Json::Null, None, "unknown hooks (`preApply`)"),
        (&[], Json::Null, None, "subscribes to no hooks"),
        (&["pre-apply"], Json::Null, Some(Hook::ApplyStageComplete), "`hooks` setting excludes"),
        (&["pre-plan"], json!({"types": []}), None, "filter matches nothing"),
        (&["pre-plan"], json!({"types": ["random_*"]}), None, "filter matches nothing"),
        (&["pre-apply"], json!({"actions": []}), None, "filter matches nothing"),
    ] {
        let mut fake = hard_integration(subscription_behavior(subscribed, &filter));
        fake.integration.hooks = configured.map(|hook| [hook].into());
        let fixture = Fixture::new(&[&fake]);
        let diagnostics = fixture.configure(false).await;
        assert!(
            diagnostics.has_errors() && format_diagnostics(&diagnostics)[0].contains(cause),
            "{cause}: {diagnostics:?}"
        );
        assert!(fixture.apply(None, Some(new("a"))).await.diagnostics.has_errors());
        assert!(fixture.store.requests.lock().unwrap().is_empty());
        fixture.finish().await;
    }
}

#[tokio::test]
async fn hard_integration_keeps_last_hook() {
    let fake = hard_integration(subscription_behavior(&["pre-apply"], &Json::Null));
    let fixture = Fixture::new(&[&fake]);
    fixture.configure(true).await;
    for name in ["a", "b"] {
        assert!(fixture.apply(None, Some(new(name))).await.diagnostics.has_errors());
    }
    assert_eq!(*fixture.store.requests.lock().unwrap(), ["configure"]);
    fixture.finish().await;
}

#[tokio::test]
async fn misspelled_soft_hook_warns() {
    let fake = FakeIntegration::new(subscription_behavior(&["preApply"], &Json::Null));
    let fixture = Fixture::new(&[&fake]);
    let diagnostics = fixture.configure(false).await;
    assert!(!diagnostics.has_errors() && format_diagnostics(&diagnostics)[0].contains("`preApply`"), "{diagnostics:?}");
    fixture.finish().await;
}

#[tokio::test]
async fn report_omits_values_hidden_from_integrations() {
    for (values, attributes) in [(ValueMode::None, None), (ValueMode::Redacted, Some(vec!["place".to_owned()]))] {
        let mut fake = FakeIntegration::new(json!({}));
        (fake.integration.values, fake.integration.attributes) = (values, attributes);
        let fixture = Fixture::new(&[&fake]);
        fixture.configure(false).await;
        fixture.plan(None, Some(new("private-name"))).await;
        fixture.read(existing_state("private-name")).await;
        fixture.finish().await;
        let report = Json::from(fixture.read_report()).to_string();
        assert!(!report.contains("private-name") && !report.contains("id-1"), "{report}");
        assert_eq!(report.contains("attic"), values == ValueMode::Redacted, "{report}");
    }
}
