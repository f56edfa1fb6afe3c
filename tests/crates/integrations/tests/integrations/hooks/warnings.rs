//! Tests the warnings of a provider that runs without `denobridge run`.

use std::fs;
use std::sync::Arc;

use denobridge_core::call::PulumiMethod;
use denobridge_integrations::configuration::Configuration;
use denobridge_integrations::protocol::HostKind;
use denobridge_integrations::{Engine, EngineOptions};
use serde_json::json;

use super::fixture::{
    Fixture, PROVIDER_ADDRESS, StubProvider, engine_options, existing_state, format_diagnostics, hard_integration,
    named_pulumi_call,
};

/// Starts another provider process of the same run.
fn next_process(earlier: &Fixture) -> Fixture {
    Fixture::in_dir(&[], StubProvider::default(), Arc::clone(&earlier.dir))
}

#[tokio::test]
async fn empty_configuration_warns_once_per_run() {
    for (text, expected) in [("# [[integration]]", 1), ("report = 'report'", 0)] {
        let dir = Arc::new(tempfile::tempdir().unwrap());
        let mut messages = Vec::new();

        for applies in [false, true] {
            let configuration = Configuration::parse(&dir.path().join("policy.toml"), text).unwrap();
            let options = EngineOptions { configuration, ..engine_options(&[], &dir) };
            let engine = Engine::new(options);

            let store = StubProvider::default();
            let process = Fixture::with_engine(engine, PROVIDER_ADDRESS, store, Arc::clone(&dir), HostKind::Terraform);
            messages.extend(format_diagnostics(&process.configure(applies).await));
            process.finish().await;
        }

        assert_eq!(messages.len(), expected, "{messages:?}");
        assert!(messages.iter().all(|message| message.contains("policy.toml declares no integrations")));
    }
}

#[tokio::test]
async fn unwritable_page_warns_before_exit() {
    let process = Fixture::new(&[]);
    fs::create_dir_all(process.dir.path().join("report/run-1.html")).unwrap();

    let messages = format_diagnostics(&process.configure(false).await);

    assert_eq!(messages.len(), 1, "{messages:?}");
    assert!(messages[0].contains("failed to write the report") && messages[0].contains("run-1.html"), "{messages:?}");
}

#[tokio::test]
async fn outdated_page_is_marked_incomplete() {
    let plan = Fixture::new(&[]);
    let report = plan.dir.path().join("report");
    let read_page = || fs::read_to_string(report.join("run-1.html")).unwrap();

    plan.configure(false).await;
    plan.finish().await;
    assert!(read_page().contains("no denials"));

    // This page remains if the host kills the process.
    let apply = next_process(&plan);
    apply.configure(true).await;
    assert!(read_page().contains(">incomplete<"));

    // Another process renders the page, and then the last process fails to.
    let other = next_process(&plan);
    other.configure(true).await;
    other.finish().await;
    fs::remove_file(report.join("run-1.jsonl")).unwrap();
    apply.finish().await;
    assert!(read_page().contains("failed to write this page"));
}

#[tokio::test]
async fn unplanned_pulumi_deletion_sends_plan_events() {
    for (hooks, actions, expected) in
        [(json!(["post-plan"]), json!(["delete"]), [1, 1]), (json!(["post-plan"]), json!(["create"]), [0, 0])]
    {
        let result = json!({"name": "fake", "version": "1", "subscribed_hooks": hooks, "filter": {"actions": actions}});
        let denial = json!({"result": {"status": "fail", "message": "must stay"}});
        let fake = hard_integration(json!({"initialize": {"result": result}, "post_plan_resource": denial}));
        let dir = Arc::new(tempfile::tempdir().unwrap());
        let process = Fixture::for_host(&[&fake], StubProvider::default(), dir, HostKind::Pulumi);
        process.configure(false).await;

        let mut counts = Vec::new();
        for name in ["database", "cache"] {
            let call = named_pulumi_call(name, PulumiMethod::Delete, false);
            let response = process.apply_with_call(&call, Some(existing_state("a")), None).await;

            let messages = format_diagnostics(&response.diagnostics);
            assert!(messages.iter().all(|message| message.contains("must stay")), "{messages:?}");
            counts.push(messages.len());
        }

        assert_eq!(counts, expected, "{hooks} {actions}");
        process.finish().await;
    }
}
