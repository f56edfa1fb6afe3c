//! The provider's configuration.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use denobridge_core::Call;
use denobridge_core::call::{LogLevel, LogSink};
use denobridge_core::cty::{Type, Value};
use denobridge_framework::host::{HostOptions, Plan, ResourceState, Step};
use denobridge_test_macros::needs;
use serde_json::{Value as Json, json};
use tokio_util::sync::CancellationToken;

use super::{ProviderFixture, RESOURCE, start_host, value};
use denobridge_test_support::deno;

async fn configure_diagnostics(config: &Json) -> String {
    let host = start_host(HostOptions::default()).await;
    let step = host.configure(&value(config)).await;
    let lines = step
        .report
        .diagnostics
        .iter()
        .map(|diagnostic| format!("[{}] {}: {}", diagnostic.attribute, diagnostic.summary, diagnostic.detail));
    lines.collect::<Vec<_>>().join("\n")
}

#[needs(deno)]
#[tokio::test]
async fn rejects_invalid_limits() {
    let text = |limits: Json| async move {
        configure_diagnostics(&json!({ "deno_binary_path": deno(), "limits": limits })).await
    };
    assert_eq!(
        text(json!({ "start_timeout": 0 })).await,
        "[limits.start_timeout] Invalid limit: `limits.start_timeout` must be at least 0.001 and at most 1000000000 seconds."
    );
    let text_of_processes = text(json!({ "max_processes_per_script": 1.5 })).await;
    assert!(text_of_processes.contains("must be a positive integer"), "{text_of_processes}");
    assert!(text(json!({ "call_timeout": -1 })).await.contains("must be at least 0 (no limit)"));
    assert_eq!(text(json!({ "call_timeout": 0, "idle_timeout": 0.5, "max_message_bytes": 1000000 })).await, "");
}

#[needs(deno)]
#[tokio::test]
async fn warns_about_overridden_deno_version() {
    let text = |version: &'static str| async move {
        configure_diagnostics(&json!({ "deno_binary_path": deno(), "deno_version": version })).await
    };

    let conflict = text("^99").await;
    assert!(conflict.contains("`deno_version` requires ^99, but scripts run in Deno 2."), "{conflict}");
    assert_eq!(text(">=2").await, "");
    assert_eq!(text("latest").await, "");
}

#[needs(deno)]
#[tokio::test]
async fn warns_about_ignored_remote_options() {
    let remote = json!({ "url": "http://127.0.0.1:1/scripts/" });
    let warned_attributes = |provider: Json, config: Json| async move {
        let fixture = ProviderFixture::with_config(&provider).await;
        let config = fixture.resource().config(&value(&config)).unwrap();
        let diagnostics = fixture.resource().validate(&config).await.report.diagnostics;

        assert!(!diagnostics.has_errors(), "{diagnostics:?}");
        diagnostics.iter().map(|diagnostic| diagnostic.attribute.to_string()).collect::<Vec<_>>()
    };

    let path = "http://127.0.0.1:1/scripts/note";
    let mut options = json!({
        "path": path,
        "permissions": { "deny": ["net"] },
        "config_file": "deno.json",
        "transport": "jsonrpc",
        "detect_script_changes": true,
    });
    let configured = json!({ "remote": remote, "config": { "region": "eu" } });
    let expected = ["permissions", "config_file", "transport", "path", "detect_script_changes"];
    assert_eq!(warned_attributes(configured.clone(), options.clone()).await, expected);

    options["path"] = json!("note.ts");
    assert!(warned_attributes(configured, options).await.is_empty());

    let with_default_transport = json!({ "remote": remote, "transport": "jsonrpc" });
    assert!(warned_attributes(with_default_transport, json!({ "path": path })).await.is_empty());
}

#[needs(deno)]
#[tokio::test]
async fn validate_reports_invalid_configuration() {
    use denobridge_core::provider::ValidateProviderConfigRequest;
    let provider = super::generic_provider();
    for (invalid, attribute) in [
        (json!({ "limits": { "start_timeout": 0 } }), "limits.start_timeout"),
        (json!({ "transport": "smoke" }), "transport"),
        (json!({ "deno_version": "newest" }), "deno_version"),
        (json!({ "remote": { "url": "ftp://example.com" } }), "remote.url"),
    ] {
        let block = super::super::schema::provider().block;
        let config = denobridge_core::planning::conform_config(&block, &value(&invalid)).unwrap();
        let request = ValidateProviderConfigRequest { config: config.into() };
        let response = provider.validate_provider_config(&Call::new(), request).await.unwrap();
        let places: Vec<_> = response.diagnostics.iter().map(|diagnostic| diagnostic.attribute.to_string()).collect();
        assert_eq!(places, [attribute], "{invalid}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn error_names_exceeded_limit() {
    let fixture = ProviderFixture::with_config(&json!({ "limits": { "call_timeout": 0.2 } })).await;
    let text = std::fs::read_to_string(fixture.script_path()).unwrap();
    let hang = "if (method === \"modifyPlan\") await new Promise((done) => setTimeout(done, 60_000));\n    let answers";
    std::fs::write(fixture.script_path(), text.replace("let answers", hang)).unwrap();
    let (_, diagnostics) = fixture.plan(&fixture.config_with_props(&json!({})), None).await;
    let text = fixture.render_diagnostics(&diagnostics);
    assert!(text.contains("200ms") && text.contains("call_timeout"), "{text}");
}

#[needs(deno)]
#[tokio::test]
async fn missing_deno_fails_on_first_call() {
    let host = start_host(HostOptions::default()).await;
    let step = host.configure(&value(&json!({ "deno_binary_path": "/nonexistent/deno" }))).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    let resource = host.resource(RESOURCE, "r").unwrap();
    let dir = tempfile::tempdir().unwrap();
    let script = dir.path().join("a.ts");
    std::fs::write(&script, "").unwrap();
    let config = resource.config(&value(&json!({ "path": script }))).unwrap();
    let step = resource.plan(&config, None).await;
    let diagnostic = step.report.diagnostics.iter().next().unwrap();
    assert_eq!(diagnostic.summary, "Failed to start Deno");
    let detail = diagnostic.detail.replace(dir.path().to_str().unwrap(), "DIR");
    insta::assert_snapshot!(detail, @r#"
    Deno was not found.

    Failed to run DIR/a.ts: `deno_binary_path` is set to "/nonexistent/deno", which is not an executable file.

    hint: Correct the path, or unset it to use "deno" from PATH.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn plans_with_unknown_deno_path() {
    let host = start_host(HostOptions::default()).await;
    let config = Value::object([("deno_binary_path", Value::unknown(Type::String))]);
    let step = host.configure(&config).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    let resource = host.resource(RESOURCE, "r").unwrap();
    let config = resource.config(&value(&json!({ "path": "a.ts" }))).unwrap();
    assert!(resource.plan(&config, None).await.value.is_some());
}

/// The names of what a script sees of the environment.
async fn script_environment(config: &Json) -> BTreeSet<String> {
    let fixture = ProviderFixture::with_config(config).await;
    let text = std::fs::read_to_string(fixture.script_path()).unwrap();
    let names = "state: { names: Object.keys(Deno.env.toObject()) }";
    std::fs::write(fixture.script_path(), text.replace("state: { made: true } } };", &format!("{names} }} }};")))
        .unwrap();
    let config = fixture.config(&[("permissions", value(&json!({ "all": true })))]);
    let state = fixture.apply_ok(&config, None).await;
    let names = state.value.attribute("state").and_then(|state| state.attribute("names")).unwrap();
    names.as_elements().unwrap().iter().map(|name| name.as_str().unwrap().to_owned()).collect()
}

#[needs(deno)]
#[tokio::test]
async fn script_inherits_required_and_listed_variables() {
    let all = script_environment(&json!({})).await;
    let mut expected = script_environment(&json!({ "inherit_environment": [] })).await;
    assert!(expected.contains("PATH") && expected.is_subset(&all), "{expected:?}");
    let named = all.difference(&expected).next().expect("this process has further variables").clone();
    let found = script_environment(&json!({ "inherit_environment": [named] })).await;
    expected.insert(named);
    assert_eq!(found, expected);
}

/// Keeps every line, with its fields.
#[derive(Default)]
struct RecordingLog(std::sync::Mutex<Vec<String>>);

impl LogSink for RecordingLog {
    fn enabled(&self, _: LogLevel) -> bool {
        true
    }

    fn log(&self, level: LogLevel, module: &str, message: &str, fields: &[(&str, &str)]) {
        self.0.lock().unwrap().push(format!("{level:?} {module}: {message} {fields:?}"));
    }
}

#[needs(deno)]
#[tokio::test]
async fn logs_script_output_with_secrets_redacted() {
    let mut fixture = ProviderFixture::new().await;
    let kept = Arc::new(RecordingLog::default());
    fixture.host = fixture.host.with_call(Call::new().with_log(kept.clone()));
    let text = std::fs::read_to_string(fixture.script_path()).unwrap();
    let message = "console.error(`asked ${method} ${JSON.stringify(params)}`);\n    let answers";
    std::fs::write(fixture.script_path(), text.replace("let answers", message)).unwrap();
    fixture.set_responses(
        &json!({ "create": { "result": { "id": "x", "sensitiveState": { "token": "canary-state" } } } }),
    );
    let secret = ("write_only_props", value(&json!({ "password": "canary-props" })));
    let state = fixture.apply_ok(&fixture.config(&[secret]), None).await;
    fixture.refresh(&state).await;
    fixture.destroy(&state).await;
    let lines = kept.0.lock().unwrap();
    assert!(lines.iter().any(|line| line.starts_with("Debug script: ") && line.contains("asked create")), "{lines:#?}");
    assert!(lines.iter().any(|line| line.contains("json-rpc: call") && line.contains("create")), "{lines:#?}");
    let canary = lines.iter().find(|line| line.contains("canary"));
    assert_eq!(canary, None);
}

#[needs(deno)]
#[tokio::test]
async fn suggests_fix_for_misspelt_permission() {
    let fixture = ProviderFixture::new().await;
    for list in ["allow", "deny"] {
        let config = fixture.config(&[("permissions", value(&json!({ list: ["env", "wrte=out"] })))]);
        let text = fixture.render_diagnostics(&fixture.plan(&config, None).await.1);
        assert!(text.contains(&format!("`permissions.{list}`: unknown permission \"wrte\"")), "{text}");
        assert!(text.contains("hint: did you mean \"write\"?"), "{text}");
    }
}

impl ProviderFixture {
    /// From now on the script takes so long for a creation.
    fn set_create_delay(&self, milliseconds: u32) {
        let text = std::fs::read_to_string(self.script_path()).unwrap();
        let pause = format!("await new Promise((done) => setTimeout(done, {milliseconds}))");
        let slow = format!("if (method === \"create\") {pause};\n    let answers");
        std::fs::write(self.script_path(), text.replace("let answers", &slow)).unwrap();
    }

    /// Carries out a plan, in a call that is cancelled once the script has received `create`.
    async fn interrupted_apply(&self, plan: &Plan, config: &Value) -> Step<Option<ResourceState>> {
        let cancellation = CancellationToken::new();
        let host = self.host.with_call(Call::new().with_cancellation(cancellation.clone()));
        let resource = host.resource(RESOURCE, "r").unwrap();
        let interrupt = async {
            let calls = self.dir.path().join("calls.jsonl");
            let started = Instant::now();
            while !std::fs::read_to_string(&calls).unwrap_or_default().contains(r#""method":"create""#) {
                assert!(started.elapsed() < Duration::from_secs(60), "`create` was never called");
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            cancellation.cancel();
        };
        tokio::join!(interrupt, resource.apply(plan, config)).1
    }
}

#[needs(deno)]
#[tokio::test]
async fn stores_object_created_after_interrupt() {
    // The call outlasts the five seconds that a script has to exit.
    let fixture = ProviderFixture::new().await;
    fixture.set_create_delay(6000);
    let config = fixture.config_with_props(&json!({}));
    let plan = fixture.plan_ok(&config, None).await;
    let step = fixture.interrupted_apply(&plan, &config).await;
    assert!(!step.report.failed(), "{:?}", step.report.diagnostics);
    assert!(step.value.is_some_and(|state| !state.tainted));
}

#[needs(deno)]
#[tokio::test]
async fn operation_deadline_overrides_shorter_call_timeout() {
    let mut fixture = ProviderFixture::with_config(&json!({ "limits": { "call_timeout": 0.001 } })).await;
    fixture.set_create_delay(100);
    fixture.host = fixture.host.with_call(Call::new().with_deadline(Some(Instant::now() + Duration::from_secs(600))));
    assert!(!fixture.apply_ok(&fixture.config_with_props(&json!({})), None).await.tainted);
}

#[needs(deno)]
#[tokio::test]
async fn cancelled_and_timed_out_calls_terminate() {
    let mut fixture = ProviderFixture::with_config(&json!({ "limits": { "stop_timeout": 0.5 } })).await;
    fixture.set_create_delay(60_000);
    let config = fixture.config_with_props(&json!({}));
    let plan = fixture.plan_ok(&config, None).await;
    let started = Instant::now();

    let step = fixture.interrupted_apply(&plan, &config).await;
    assert!(step.value.is_none());
    let text = fixture.render_diagnostics(&step.report.diagnostics);
    assert!(text.contains("was cancelled") && text.contains("may have made changes"), "{text}");
    assert!(
        text.contains("did not stop within 500ms of cancellation") && text.contains("increase `stop_timeout`"),
        "{text}"
    );

    fixture.host = fixture.host.with_call(Call::new().with_deadline(Some(Instant::now() + Duration::from_millis(500))));
    let step = fixture.resource().apply(&plan, &config).await;
    let text = fixture.render_diagnostics(&step.report.diagnostics);
    assert!(text.contains("timed out") && !text.contains("call_timeout"), "{text}");
    assert!(started.elapsed() < Duration::from_secs(50));
}

#[needs(deno)]
#[tokio::test]
async fn cancelled_call_omits_timeout_hint() {
    let fixture = ProviderFixture::with_config(&json!({ "limits": { "call_timeout": 3, "stop_timeout": 60 } })).await;
    fixture.set_create_delay(60_000);
    let config = fixture.config_with_props(&json!({}));
    let plan = fixture.plan_ok(&config, None).await;
    let step = fixture.interrupted_apply(&plan, &config).await;
    let text = fixture.render_diagnostics(&step.report.diagnostics);
    assert!(text.contains("did not complete within 3s") && !text.to_lowercase().contains("increase"), "{text}");
}
