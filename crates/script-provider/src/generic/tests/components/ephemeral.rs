//! Ephemeral resources.

use std::time::{Duration, SystemTime};

use denobridge_framework::host::{EphemeralResourceHost, OpenResource};
use denobridge_test_macros::needs;
use serde_json::json;

use super::super::{EPHEMERAL_RESOURCE, ProviderFixture, value};
use super::{error_diagnostics, warning_diagnostics};

fn resource_host(fixture: &ProviderFixture) -> EphemeralResourceHost<'_> {
    fixture.host.ephemeral_resource(EPHEMERAL_RESOURCE, "e").unwrap()
}

async fn open(fixture: &ProviderFixture) -> (Option<OpenResource>, String) {
    let resource = resource_host(fixture);
    let config = resource.config(&fixture.component_config(&json!({ "n": 1 }))).unwrap();
    let step = resource.open(&config).await;
    (step.value, fixture.render_diagnostics(&step.report.diagnostics))
}

#[needs(deno)]
#[tokio::test]
async fn lifecycle_uses_latest_private_data() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({
        "open": { "result": { "result": 1, "sensitiveResult": "t", "renewAt": 4102444800_i64, "privateData": { "lease": 1 } } },
        "renew": { "result": { "renewAt": 4102444900_i64, "privateData": { "lease": 2 } } },
    }));
    let resource = resource_host(&fixture);
    let first = open(&fixture).await.0.unwrap();
    assert_eq!(first.value.attribute("result"), Some(&value(&json!(1))));
    assert_eq!(first.renew_at, Some(SystemTime::UNIX_EPOCH + Duration::from_secs(4102444800)));
    let renewed = resource.renew(first.clone()).await.expect_ok();
    assert_eq!(renewed.renew_at, Some(SystemTime::UNIX_EPOCH + Duration::from_secs(4102444900)));
    // As Terraform does: with the private data of the opening.
    resource.close(first).await.expect_ok();
    assert_eq!(
        fixture.take_calls(),
        [r#"open {"props":{"n":1}}"#, r#"renew {"privateData":{"lease":1}}"#, r#"close {"privateData":{"lease":2}}"#]
    );
}

#[needs(deno)]
#[tokio::test]
async fn concurrent_leases_are_independent() {
    let fixture = ProviderFixture::new().await;
    let opened = |lease| json!({ "result": { "renewAt": 4102444800_i64, "privateData": { "lease": lease } } });
    fixture.set_responses(
        &json!({ "open": [opened("a"), opened("b")], "renew": { "result": { "privateData": { "lease": "b2" } } } }),
    );
    let (a, b) = (open(&fixture).await.0.unwrap(), open(&fixture).await.0.unwrap());
    resource_host(&fixture).renew(b.clone()).await.expect_ok();
    resource_host(&fixture).close(a).await.expect_ok();
    resource_host(&fixture).close(b).await.expect_ok();
    let calls = fixture.take_calls();
    assert_eq!(calls[3..], [r#"close {"privateData":{"lease":"a"}}"#, r#"close {"privateData":{"lease":"b2"}}"#]);
}

#[needs(deno)]
#[tokio::test]
async fn private_data_and_close_are_optional() {
    let fixture = ProviderFixture::new().await;
    let not_found = json!({ "error": { "code": -32601, "message": "Method not found" } });
    fixture.set_responses(&json!({ "close": not_found }));
    let opened = open(&fixture).await.0.unwrap();
    assert_eq!(opened.renew_at, None);
    resource_host(&fixture).close(opened).await.expect_ok();
    assert_eq!(fixture.take_calls()[1], "close {}");
}

#[needs(deno)]
#[tokio::test]
async fn handles_close_responses() {
    let fixture = ProviderFixture::new().await;
    // The last is what a handler that returns nothing comes to: an answer without a result.
    for good in
        [json!({ "result": null }), json!({ "result": {} }), json!({ "raw": "{\"jsonrpc\":\"2.0\",\"id\":ID}" })]
    {
        fixture.set_responses(&json!({ "close": good }));
        let opened = open(&fixture).await.0.unwrap();
        resource_host(&fixture).close(opened).await.expect_ok();
    }
    fixture.set_responses(&json!({ "close": { "result": { "diagnostics": warning_diagnostics() } } }));
    let opened = open(&fixture).await.0.unwrap();
    let step = resource_host(&fixture).close(opened).await;
    assert_eq!(fixture.render_diagnostics(&step.report.diagnostics), "warning at []: slow\nd");
    fixture.set_responses(&json!({ "close": { "result": { "done": false } } }));
    let opened = open(&fixture).await.0.unwrap();
    resource_host(&fixture).close(opened).await.expect_error("`done: false`");
}

#[needs(deno)]
#[tokio::test]
async fn reports_failed_renewal_on_close() {
    let fixture = ProviderFixture::new().await;
    let error = json!({ "error": { "code": -32000, "message": "the server is down" } });
    fixture.set_responses(
        &json!({ "open": { "result": { "renewAt": 4102444800_i64, "privateData": 1 } }, "renew": error }),
    );
    let opened = open(&fixture).await.0.unwrap();
    resource_host(&fixture).renew(opened.clone()).await.expect_error("the server is down");
    let step = resource_host(&fixture).close(opened).await;
    insta::assert_snapshot!(fixture.render_diagnostics(&step.report.diagnostics), @r#"
    warning at []: Failed to renew
    The last renewal failed before the resource was closed.

    Script FOLDER/played.ts reported an error.

    "renew" failed: the server is down (code -32000)
    "#);
    assert_eq!(fixture.take_calls()[2], r#"close {"privateData":1}"#);
}

#[needs(deno)]
#[tokio::test]
async fn closes_after_invalid_open_response() {
    let fixture = ProviderFixture::new().await;
    fixture.set_responses(&json!({ "open": { "result": { "renewAt": "soon", "privateData": { "lease": 1 } } } }));
    let (opened, text) = open(&fixture).await;
    assert!(opened.is_none());
    assert!(text.contains("`renewAt` must be a Unix timestamp in seconds, not a string"), "{text}");
    assert_eq!(fixture.take_calls()[1..], [r#"close {"privateData":{"lease":1}}"#]);
    fixture.set_responses(&json!({ "open": { "result": { "result": 1, "diagnostics": error_diagnostics() } } }));
    let (opened, text) = open(&fixture).await;
    assert!(opened.is_none());
    assert_eq!(text, "error at [props[\"n\"]]: broken\nd");
    assert_eq!(fixture.take_methods(), ["open"]);
}

#[needs(deno)]
#[tokio::test]
async fn open_resource_pins_process() {
    let fixture = ProviderFixture::new().await;
    let resource = resource_host(&fixture);
    let use_other_process = async |index: usize| {
        let permissions = value(&json!({ "all": true, "deny": [format!("net=127.0.0.1:{}", index + 1)] }));
        let config = resource.config(&fixture.raw_config(&[("permissions", permissions)])).unwrap();
        resource.close(resource.open(&config).await.expect_ok().unwrap()).await.expect_ok();
        fixture.take_raw_calls()[0]["pid"].clone()
    };
    let opened = open(&fixture).await.0.unwrap();
    let pid = fixture.take_raw_calls()[0]["pid"].clone();
    let closed_pid = use_other_process(0).await;
    for index in 1..=25 {
        use_other_process(index).await;
    }
    resource.close(opened).await.expect_ok();
    assert_eq!(fixture.take_raw_calls()[0]["pid"], pid);
    assert_ne!(use_other_process(0).await, closed_pid);
}

#[needs(deno)]
#[tokio::test]
async fn reports_renewal_warning_once_on_close() {
    let fixture = ProviderFixture::new().await;
    let quiet = json!({ "result": { "renewAt": 4102444800_i64 } });
    let warns = json!({ "result": { "renewAt": 4102444800_i64, "diagnostics": warning_diagnostics() } });

    for (renewals, expected) in [([&quiet, &quiet, &quiet], ""), ([&warns, &warns, &quiet], "warning at []: slow\nd")] {
        fixture.set_responses(&json!({ "open": quiet }));
        let opened = open(&fixture).await.0.unwrap();

        for renewal in renewals {
            fixture.set_responses(&json!({ "renew": renewal }));
            resource_host(&fixture).renew(opened.clone()).await.expect_ok();
        }

        let step = resource_host(&fixture).close(opened).await;
        assert_eq!(fixture.render_diagnostics(&step.report.diagnostics), expected);
    }
}
