//! Tests the minimal provider's lifecycle in the in-process host.
#![allow(clippy::unwrap_used)]

#[allow(dead_code)] // an example has a main function
#[path = "../src/main.rs"]
mod minimal;

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use denobridge_core::cty::Value;
use denobridge_core::planning::Action;
use denobridge_framework::host::{ConvergeResult, Host, HostOptions, ResourceState, Step};

fn temp_directory(name: &str) -> PathBuf {
    let dir = std::env::temp_dir().join(format!("denobridge-minimal-{name}-{}", std::process::id()));
    let _ = fs::remove_dir_all(&dir);
    fs::create_dir_all(&dir).unwrap();
    dir
}

async fn start_host(dir: &std::path::Path) -> Host {
    let provider = Arc::new(minimal::provider(dir.to_owned()).build().unwrap());
    Host::start(provider, HostOptions::default()).await.unwrap()
}

fn note_config(title: &str, text: Option<&str>) -> Value {
    let text = text.map(|text| ("text", Value::string(text)));
    Value::object([("title", Value::string(title))].into_iter().chain(text))
}

/// Returns the applied action and the new state.
fn expect_converged(step: Step<Option<ConvergeResult>>) -> (Action, ResourceState) {
    let ConvergeResult { action, state } = step.expect_some();
    (action, state)
}

#[tokio::test]
async fn manages_note_lifecycle() {
    let dir = temp_directory("life");
    let host = start_host(&dir).await;
    let note_host = host.resource("minimal_note", "one").unwrap();

    let (action, state) = expect_converged(note_host.converge(&note_config("first", None), None).await);
    assert_eq!(action, Action::Create);
    assert_eq!(state.value.attribute("text"), Some(&Value::string("")), "the default");
    assert_eq!(fs::read_to_string(dir.join("first")).unwrap(), "");

    let (action, state) =
        expect_converged(note_host.converge(&note_config("first", Some("hello")), Some(&state)).await);
    assert_eq!(action, Action::Update);
    assert_eq!(fs::read_to_string(dir.join("first")).unwrap(), "hello");
    let (action, state) =
        expect_converged(note_host.converge(&note_config("first", Some("hello")), Some(&state)).await);
    assert_eq!(action, Action::NoOp);

    // Out of the configuration again: back to the default.
    let (action, state) = expect_converged(note_host.converge(&note_config("first", None), Some(&state)).await);
    assert_eq!((action, state.value.attribute("text")), (Action::Update, Some(&Value::string(""))));

    let (action, state) =
        expect_converged(note_host.converge(&note_config("second", Some("hello")), Some(&state)).await);
    assert_eq!(action, Action::Replace);
    assert!(!dir.join("first").exists());

    fs::write(dir.join("second"), "drifted").unwrap();
    let drifted = note_host.refresh(&state).await.expect_some();
    assert_eq!(drifted.value.attribute("text"), Some(&Value::string("drifted")));
    let imported = note_host.import("second").await.expect_some();
    assert_eq!(imported.value, drifted.value);

    note_host.destroy(&drifted).await.expect_none();
    note_host.refresh(&drifted).await.expect_none();
    // Deleting a missing note succeeds.
    note_host.destroy(&drifted).await.expect_none();
    fs::remove_dir_all(dir).unwrap();
}

#[tokio::test]
async fn errors_include_path_and_cause() {
    let dir = temp_directory("failures");
    let host = start_host(&dir).await;
    let note_host = host.resource("minimal_note", "one").unwrap();
    let config = note_host.config(&note_config("not plain", None)).unwrap();
    let report = note_host.validate(&config).await.report;
    let refusal = report.diagnostics.errors().next().unwrap();
    assert_eq!(refusal.attribute.to_string(), "title");
    assert_eq!(refusal.detail, "\"title\" must contain only letters and digits.");

    let config = note_host.config(&note_config("first", None)).unwrap();
    let plan = note_host.plan(&config, None).await.expect_some();
    // The provider makes its directory anew, unless a file is in its place.
    fs::remove_dir_all(&dir).unwrap();
    fs::write(&dir, "").unwrap();
    let report = note_host.apply(&plan, &config).await.report;
    let failure = report.diagnostics.errors().next().unwrap();
    assert_eq!(failure.summary, "Failed to create minimal_note");
    assert!(failure.detail.contains("os error"), "{}", failure.detail);
    fs::remove_file(dir).unwrap();
}
