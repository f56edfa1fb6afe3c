//! The lifecycle and failure handling of a real integration process.

use std::sync::Arc;
use std::time::Duration;

use denobridge_core::call::LogLevel;
use denobridge_integrations::Hook;
use denobridge_integrations::configuration::{FailMode, Program};
use denobridge_integrations::process::{Failure, Limits};
use denobridge_integrations::protocol::{Action, Filter, ShutdownReason, Status};
use serde_json::{Value as Json, json};

use crate::support::{FAKE_PROGRAM, FakeIntegration, is_group_alive, wait_until};

fn hook_params() -> Arc<str> {
    r#"{"resource":{"type":"time_static"}}"#.into()
}

async fn call_pre_plan(client: &denobridge_integrations::process::Client) -> Result<Status, Failure> {
    client.call(Hook::PrePlan, &hook_params()).await.map(|result| result.status)
}

#[tokio::test]
async fn initializes_once_before_hooks() {
    let fake = FakeIntegration::new(json!({"initialize": {"delay": 100}}));
    let client = fake.client();
    let calls = (0..20).map(|_| call_pre_plan(&client));
    let results = futures::future::join_all(calls).await;
    assert!(results.iter().all(|result| *result == Ok(Status::Pass)), "{results:?}");
    let methods = fake.called_methods();
    assert_eq!(methods[..2], ["started", "initialize"]);
    assert_eq!(methods[2..], ["pre_plan_resource"; 20]);
    let received = fake.received_messages();
    insta::assert_snapshot!(serde_json::to_string_pretty(&received[1]).unwrap());
    let ids: Vec<u64> = received[1..].iter().map(|line| line["id"].as_u64().unwrap()).collect();
    assert!(ids.is_sorted_by(|left, right| left < right), "{ids:?}");
}

#[tokio::test]
async fn calls_only_enabled_hooks() {
    let subscribed = json!(["pre-plan", "post_plan_resource", "pre-invoke-action", "pre-destroy"]);
    let result = json!({"name": "x", "version": "1", "subscribed_hooks": subscribed, "future": true});
    let mut fake = FakeIntegration::new(json!({"initialize": {"result": result}}));
    fake.integration.hooks = Some([Hook::PrePlan, Hook::PreApply, Hook::PreInvokeAction].into());
    let client = fake.client();
    for hook in Hook::ALL {
        assert_eq!(client.wants(*hook, None, None).await, Ok(*hook == Hook::PrePlan), "{hook}");
    }
    assert_eq!(client.take_remarks(), ["ignoring subscriptions to unknown hooks: `pre-destroy`"]);
    assert_eq!(client.take_remarks(), Vec::<String>::new());
    let without = FakeIntegration::new(json!({"initialize": {"result": result}}));
    assert_eq!(without.client().wants(Hook::PostPlan, None, None).await, Ok(true), "all that it subscribed to");
}

#[tokio::test]
async fn respects_event_filter() {
    let filter = Filter { types: Some(vec!["a".into()]), actions: Some(vec![Action::Delete]) };
    let result = json!({"name": "x", "version": "1", "subscribed_hooks": ["pre-apply"], "filter": filter});
    let fake = FakeIntegration::new(json!({"initialize": {"result": result}}));
    let client = fake.client();
    assert_eq!(client.wants(Hook::PreApply, Some("a"), Some(Action::Delete)).await, Ok(true));
    assert_eq!(client.wants(Hook::PreApply, Some("b"), Some(Action::Delete)).await, Ok(false));
    assert_eq!(client.wants(Hook::PreApply, Some("a"), Some(Action::Create)).await, Ok(false));
}

#[tokio::test]
async fn startup_failure_disables_and_reports_once() {
    let version = json!({"name": "x", "version": "1", "subscribed_hooks": [], "protocol_version": 2});
    let mut absent = FakeIntegration::new(json!({}));
    absent.integration.program = Program::Command(vec!["/nonexistent/program".into()]);
    let mut silent =
        FakeIntegration::new(json!({"initialize": {"silent": true, "stderr": "loading"}})).with_timeout(1500);
    silent.limits.start = Duration::from_millis(100);
    let mut messages = Vec::new();
    for fake in [
        FakeIntegration::new(json!({"initialize": {"result": version}})),
        absent,
        silent,
        FakeIntegration::new(json!({"initialize": {"stderr": "no licence\nin /etc", "die": 3}})),
        FakeIntegration::new(json!({"initialize": {"error": {"code": -32000, "message": "no licence"}}})),
        FakeIntegration::new(json!({"initialize": {"line": r#"{"jsonrpc":"2.0","ready":true}"#}})),
    ] {
        let client = fake.client();
        let failure = client.wants(Hook::PrePlan, None, None).await.unwrap_err();
        messages.push(failure.to_string());
        let because = Arc::new(failure);
        assert_eq!(call_pre_plan(&client).await, Err(Failure::Disabled { because: Arc::clone(&because) }));
        assert_eq!(client.wants(Hook::PreApply, None, None).await, Err(Failure::Disabled { because }));
        for process in fake.process_ids() {
            wait_until("the process is gone", || !is_group_alive(process)).await;
        }
        assert!(fake.process_ids().len() <= 1, "it is not started again");
    }
    insta::assert_snapshot!(messages.join("\n"));
}

#[tokio::test]
async fn only_one_waiter_receives_startup_error() {
    let fake = FakeIntegration::new(json!({"initialize": {"delay": 50, "error": {"code": 1, "message": "no"}}}));
    let client = fake.client();
    let results = futures::future::join_all((0..5).map(|_| client.wants(Hook::PrePlan, None, None))).await;
    let disabled = results.iter().filter(|result| matches!(result, Err(Failure::Disabled { .. }))).count();
    assert_eq!(disabled, 4, "{results:?}");
}

#[tokio::test]
async fn starts_on_first_use() {
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.hooks = Some([Hook::PreApply].into());
    let client = fake.client();
    assert_eq!(client.wants(Hook::PrePlan, None, None).await, Ok(false));
    assert!(!client.is_started());
    client.shutdown(ShutdownReason::Complete).await;
    assert_eq!(fake.called_methods(), Vec::<String>::new());
    let client = fake.client();
    assert_eq!(client.wants(Hook::PreApply, None, None).await, Ok(true));
    assert!(client.is_started());
}

#[tokio::test]
async fn shutdown_notifies_and_kills_descendants() {
    let fake = FakeIntegration::new(json!({"initialize": {"fork": true}}));
    let client = fake.client();
    call_pre_plan(&client).await.unwrap();
    client.shutdown(ShutdownReason::Interrupted).await;
    assert_eq!(fake.received_messages().last().unwrap()["params"], json!({"reason": "interrupted"}));
    // It holds the streams open.
    wait_until("what it has started is gone, too", || !is_group_alive(fake.process_ids()[0])).await;
    assert!(fake.log.contains("exited (exit status: 0)"), "{:?}", fake.log.lines());
    assert_eq!(call_pre_plan(&client).await, Err(Failure::ShutDown));
    client.shutdown(ShutdownReason::Complete).await;
    assert_eq!(fake.called_methods(), ["started", "initialize", "pre_plan_resource", "shutdown"]);
}

#[tokio::test]
async fn shutdown_escalates_to_sigkill() {
    let limits = Limits::default();
    assert!(limits.grace + limits.termination < Duration::from_secs(3), "a stubborn child is gone within 3 s");
    let limits = Limits { grace: Duration::from_millis(200), termination: Duration::from_millis(100), ..limits };
    for (trap, how) in [("", "SIGTERM"), ("trap '' TERM; ", "SIGKILL")] {
        let mut fake = FakeIntegration::new(json!({"shutdown": {"stay": true}}));
        let Program::Command(words) = &mut fake.integration.program else { panic!() };
        let behaviour = words[1].clone();
        *words = ["sh", "-c", &format!("{trap}exec \"$0\" \"$1\""), FAKE_PROGRAM, &behaviour].map(str::to_owned).into();
        fake.limits = limits.clone();
        if how == "SIGTERM" {
            fake.limits.termination = Duration::from_secs(30);
        }
        let client = fake.client();
        call_pre_plan(&client).await.unwrap();
        client.shutdown(ShutdownReason::Complete).await;
        assert!(!is_group_alive(fake.process_ids()[0]));
        let expected = if how == "SIGTERM" { "(signal: 15 (SIGTERM))" } else { "ignored SIGTERM" };
        assert!(fake.log.contains(expected), "{:?}", fake.log.lines());
    }
}

#[tokio::test]
async fn exits_when_client_is_dropped() {
    let fake = FakeIntegration::new(json!({"initialize": {"fork": true}, "pre_apply_resource": {"silent": true}}));
    let client = fake.client();
    call_pre_plan(&client).await.unwrap();
    drop(client);
    wait_until("the group is gone", || !is_group_alive(fake.process_ids()[0])).await;

    let fake = FakeIntegration::new(json!({"initialize": {"silent": true}}));
    let client = fake.client();
    let starting = tokio::spawn({
        let client = Arc::clone(&client);
        async move { client.wants(Hook::PrePlan, None, None).await }
    });
    wait_until("it is starting", || fake.called_methods().len() == 2).await;
    client.shutdown(ShutdownReason::Interrupted).await;
    assert_eq!(starting.await.unwrap(), Err(Failure::ShutDown));
    wait_until("the group is gone", || !is_group_alive(fake.process_ids()[0])).await;
}

#[tokio::test]
async fn discards_late_response() {
    let late = json!({"delay": 1500, "result": {"status": "fail"}});
    let fake =
        FakeIntegration::new(json!({"pre_plan_resource": [late, {"result": {"status": "warn"}}]})).with_timeout(1000);
    let client = fake.client();
    let failure = call_pre_plan(&client).await.unwrap_err();
    assert_eq!(
        failure.to_string(),
        "`pre_plan_resource` timed out after 1s\nhint: increase the integration's `timeout`"
    );
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Warn));
    wait_until("it answers late", || fake.log.contains("ignoring late response to request 2")).await;
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Warn));
    let cancel = fake.received_messages().into_iter().find(|line| line["method"] == "cancel").unwrap();
    assert_eq!(cancel, json!({"jsonrpc": "2.0", "method": "cancel", "params": {"id": 2}}));
}

#[tokio::test]
async fn logs_stray_output() {
    let script =
        format!("echo ready; read a; echo '[INFO] starting'; echo '{INITIALIZE_RESPONSE}'; exec cat > /dev/null");
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.program = Program::Command(["sh", "-c", &script].map(str::to_owned).into());

    fake.client().start().await.unwrap();
    assert!(fake.log.contains("ready") && fake.log.contains("[INFO] starting"));
}

#[tokio::test]
async fn repeated_timeouts_disable_soft_integration() {
    let silent = json!({"pre_plan_resource": {"silent": true}});
    let mut fake = FakeIntegration::new(silent.clone()).with_timeout(100);
    fake.integration.give_up_after = 2;
    let client = fake.client();
    let late = Failure::Timeout { method: "pre_plan_resource", limit: Duration::from_millis(100) };
    client.start().await.unwrap();
    for expected in [&late, &late] {
        assert_eq!(call_pre_plan(&client).await.as_ref(), Err(expected));
    }
    let failure = call_pre_plan(&client).await.unwrap_err();
    assert!(failure.is_lasting());
    assert_eq!(
        failure.to_string(),
        "the integration is disabled for the rest of this run: 2 consecutive calls timed out after 0.1s each\n\
         hint: increase the integration's `timeout` or `give_up_after`"
    );
    assert_eq!(client.call(Hook::PreApply, &hook_params()).await.unwrap_err(), failure, "at no hook");
    let request_count = fake.called_methods().iter().filter(|method| *method == "pre_plan_resource").count();
    assert_eq!((request_count, fake.process_ids().len()), (2, 1));
    assert!(is_group_alive(fake.process_ids()[0]));
    client.shutdown(ShutdownReason::Complete).await;
    assert_eq!(fake.called_methods().last().unwrap(), "shutdown", "it is told that it is over, as any other");
    assert!(!is_group_alive(fake.process_ids()[0]));

    // An integration stays enabled if it responds in between, is hard, or sets `give_up_after = 0`.
    let now_and_then = json!({"pre_plan_resource": [{"silent": true}, {}, {"silent": true}, {}]});
    let mut patient = FakeIntegration::new(silent.clone()).with_timeout(100);
    patient.integration.give_up_after = 0;
    let mut hard = FakeIntegration::new(silent).with_timeout(100);
    hard.integration.fail_mode = FailMode::Hard;
    let mut sometimes = FakeIntegration::new(now_and_then).with_timeout(300);
    sometimes.integration.give_up_after = 2;
    for fake in [patient, hard, sometimes] {
        let client = fake.client();
        client.start().await.unwrap();
        for _ in 0..4 {
            let response = call_pre_plan(&client).await;
            assert!(matches!(response, Ok(_) | Err(Failure::Timeout { .. })), "{response:?}");
        }
    }
}

#[tokio::test]
async fn dropping_call_cancels_request() {
    let fake = FakeIntegration::new(json!({"pre_plan_resource": {"silent": true}}));
    let client = fake.client();
    tokio::select! {
        result = call_pre_plan(&client) => panic!("unexpected response: {result:?}"),
        () = wait_until("the request arrives", || fake.called_methods().len() == 3) => {}
    }
    wait_until("it is told", || fake.called_methods().contains(&"cancel".to_owned())).await;
}

#[tokio::test]
async fn blocked_stdin_respects_timeout() {
    let mut fake = FakeIntegration::new(json!({"pre_plan_resource": {"stop_reading": true}})).with_timeout(200);
    fake.limits.grace = Duration::from_millis(100);
    fake.integration.give_up_after = 0;
    let client = fake.client();
    let large: Arc<str> = format!("{{\"x\":\"{}\"}}", "x".repeat(1 << 20)).into();
    let calls = (0..40).map(|_| client.call(Hook::PrePlan, &large));
    let results = futures::future::join_all(calls).await;
    assert!(results.iter().all(|result| matches!(result, Err(Failure::Timeout { .. }))), "{results:?}");
    assert!(Arc::strong_count(&large) <= 2, "nothing waits to be written but what has been begun");
    client.shutdown(ShutdownReason::Complete).await;
    assert!(!is_group_alive(fake.process_ids()[0]));
}

#[tokio::test]
async fn restarts_after_crash_on_first_call() {
    let fake = FakeIntegration::new(json!({"pre_plan_resource": [{"die": 1}, {}]}));
    let client = fake.client();
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass));
    let life = ["started", "initialize", "pre_plan_resource"];
    assert_eq!(fake.called_methods(), [life, life].concat());
}

#[tokio::test]
async fn disables_after_two_restarts() {
    let fake =
        FakeIntegration::new(json!({"pre_plan_resource": {"stderr": "panic: \u{1b}[1mno rules\u{1b}[0m", "die": 70}}));
    let client = fake.client();
    let failure = call_pre_plan(&client).await.unwrap_err();
    let next = call_pre_plan(&client).await.unwrap_err();
    assert_eq!(fake.process_ids().len(), 3);
    let last = call_pre_plan(&client).await.unwrap_err();
    assert!(matches!(last, Failure::Disabled { .. }));
    insta::assert_snapshot!(format!("{failure}\n{next}\n{last}"));
}

#[tokio::test]
async fn restarts_after_exit_between_calls() {
    let fake =
        FakeIntegration::new(json!({"pre_plan_resource": {"line": "{\"id\":$id,\"result\":{\"status\":\"pass\"}}"}}));
    let client = fake.client();
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass));
    nix::sys::signal::kill(nix::unistd::Pid::from_raw(fake.process_ids()[0]), nix::sys::signal::SIGKILL).unwrap();
    wait_until("its end is noticed", || fake.log.contains("SIGKILL")).await;
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass));
    assert_eq!(fake.process_ids().len(), 2);
}

#[tokio::test]
async fn restart_respects_call_timeout() {
    let fake = FakeIntegration::new(json!({"initialize": [{}, {"silent": true}], "pre_plan_resource": {"die": 1}}))
        .with_timeout(2000);
    let failure = call_pre_plan(&fake.client()).await.unwrap_err();
    assert!(matches!(failure, Failure::Crashed { restarts: 1, .. }), "{failure:?}");
}

#[tokio::test]
async fn invalid_response_fails_only_current_call() {
    let mut messages = Vec::new();
    for step in [
        json!({"line": r#"[{"jsonrpc":"2.0","id":$id,"result":{"status":"pass"}}]"#}),
        json!({"line": r#"{"jsonrpc":"2.0","id":$id,"#}),
        json!({"id": 4711}),
        json!({"id": "x"}),
        json!({"result": {"status": "maybe"}}),
        json!({"result": {"status": "pass", "action": "explode"}}),
        json!({"result": "pass"}),
        json!({"result": null}),
        json!({"error": {"code": -32000, "message": "rules\nare broken"}}),
    ] {
        let fake = FakeIntegration::new(json!({"pre_plan_resource": [step, {}]}));
        let client = fake.client();
        messages.push(call_pre_plan(&client).await.unwrap_err().to_string());
        assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass), "the same process goes on");
        assert_eq!(fake.process_ids().len(), 1);
    }
    insta::assert_snapshot!(messages.join("\n"));
}

#[tokio::test]
async fn restarts_after_oversized_line() {
    let mut fake = FakeIntegration::new(json!({"pre_plan_resource": [{"oversize": 300_000}, {}]}));
    fake.limits.line = 100_000;
    let client = fake.client();
    let failure = call_pre_plan(&client).await.unwrap_err();
    assert!(failure.to_string().contains("line exceeds the limit of 100000 bytes: xxx"), "{failure}");
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass));
    assert_eq!(fake.process_ids().len(), 2);
    let long: Arc<str> = "x".repeat(100_000).into();
    let failure = client.call(Hook::PrePlan, &long).await.unwrap_err();
    assert_eq!(
        failure.to_string(),
        "failed to send `pre_plan_resource`: the request is 100083 bytes, but the limit is 100000\nhint: list only the \
         attributes that the integration needs in its `attributes` setting, or set `values = \"none\"`"
    );
}

#[tokio::test]
async fn stdout_flood_kills_integration() {
    let flood = json!({"stream": "stdout", "line": r#"{"jsonrpc":"2.0"}"#, "times": 1_000_000});
    let fake = FakeIntegration::new(json!({"pre_plan_resource": [{"flood": flood}, {}]}));
    let client = fake.client();
    assert!(matches!(call_pre_plan(&client).await, Err(Failure::Protocol { .. })));
    wait_until("it is ended", || fake.log.contains("was killed because it sent too many invalid messages")).await;
    assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass));
    assert_eq!(fake.process_ids().len(), 2);
}

#[tokio::test]
async fn rate_limits_log_flood() {
    for (stream, line) in [
        ("stderr", "noise".to_owned()),
        ("stdout", "noise".to_owned()),
        ("stdout", json!({"method": "log", "params": {"level": "info", "message": "noise"}}).to_string()),
    ] {
        let flood = json!({"stream": stream, "line": line, "times": 50_000});
        let mut fake = FakeIntegration::new(json!({"pre_plan_resource": {"flood": flood}}));
        (fake.limits.log_burst, fake.limits.log_rate) = (20, 1);
        let client = fake.client();
        assert_eq!(call_pre_plan(&client).await, Ok(Status::Pass), "its answer comes all the same");
        client.shutdown(ShutdownReason::Complete).await;
        let lines = fake.log.lines();
        assert!(lines.len() < 100, "{stream}: {} lines", lines.len());
        assert!(lines.contains(&"integration.fake: noise".to_owned()), "{stream}: {lines:?}");
    }
}

#[tokio::test]
async fn logs_messages_as_single_lines() {
    let step = json!({"stderr": "one\u{1b}[1m\ntwo", "log": {"level": "WARN", "message": "three\nfour"}});
    let fake = FakeIntegration::new(json!({"pre_plan_resource": step}));
    let client = fake.client();
    call_pre_plan(&client).await.unwrap();
    client.shutdown(ShutdownReason::Complete).await;
    assert!(
        fake.log
            .lines_at(LogLevel::Debug)
            .starts_with(&["integration.fake: one", "integration.fake: two"].map(str::to_owned))
    );
    assert_eq!(fake.log.lines_at(LogLevel::Warn), ["integration.fake: three four"]);
}

#[tokio::test]
async fn drops_unimplemented_hook() {
    let unknown = json!({"error": {"code": -32601, "message": "what?"}});
    let fake = FakeIntegration::new(json!({"pre_plan_resource": unknown}));
    let client = fake.client();
    assert_eq!(client.wants(Hook::PrePlan, None, None).await, Ok(true));
    assert_eq!(
        futures::future::join(call_pre_plan(&client), call_pre_plan(&client)).await,
        (Ok(Status::Pass), Ok(Status::Pass))
    );
    assert_eq!(client.wants(Hook::PrePlan, None, None).await, Ok(false));
    assert_eq!(client.wants(Hook::PreApply, None, None).await, Ok(true));
    assert_eq!(
        client.take_remarks(),
        ["skipping hook `pre-plan`: the integration subscribes to it but does not implement `pre_plan_resource`"]
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn limits_concurrent_calls() {
    let mut fake = FakeIntegration::new(json!({"*": {"delay": 1}}));
    // Counting the times takes the fake longer, the more there have been.
    let Program::Command(words) = &mut fake.integration.program else { panic!() };
    words[1] = json!({"on": {"post_plan_resource": {"delay": 1}}}).to_string();
    let client = fake.client();
    let params = hook_params();
    let results = futures::future::join_all((0..2000).map(|_| client.call(Hook::PostPlan, &params))).await;
    let most = |result: Result<denobridge_integrations::protocol::HookResult, Failure>| {
        result.unwrap().metadata.unwrap()["in_flight"].as_u64().unwrap()
    };
    let most = results.into_iter().map(most).max().unwrap();
    assert!((2..=16).contains(&most), "{most}");
    client.shutdown(ShutdownReason::Complete).await;
}

#[tokio::test]
async fn accepts_out_of_order_responses() {
    // The first request only receives its response after a third request, which follows the second response.
    let respond = |id, status| format!("echo '{}'", json!({"id": id, "result": {"status": status}}));
    let (first, second, third) = (respond(2, "fail"), respond(3, "warn"), respond(4, "pass"));
    let script =
        format!("read a; echo '{INITIALIZE_RESPONSE}'; read a; read a; {second}; read a; {first}; {third}; read a");
    let mut fake = FakeIntegration::new(json!({}));
    fake.integration.program = Program::Command(vec!["sh".into(), "-c".into(), script]);
    let client = fake.client();
    client.wants(Hook::PrePlan, None, None).await.unwrap();
    let order = std::sync::Mutex::new(Vec::new());
    let one = |hook| {
        let (client, order) = (&client, &order);
        async move {
            let status = client.call(hook, &hook_params()).await.unwrap().status;
            order.lock().unwrap().push(status);
        }
    };
    futures::future::join(one(Hook::PrePlan), async {
        one(Hook::PreApply).await;
        call_pre_plan(&client).await.unwrap();
    })
    .await;
    assert_eq!(*order.lock().unwrap(), [Status::Warn, Status::Fail]);
}

fn random_line(seed: &mut u64) -> Vec<u8> {
    let mut next = || {
        // The generator of Marsaglia, which needs no library.
        *seed ^= *seed << 13;
        *seed ^= *seed >> 7;
        *seed ^= *seed << 17;
        *seed
    };
    let pieces: [&[u8]; 16] = [
        b"{",
        b"}",
        b"[",
        b"]",
        b"\"id\":",
        b"\"result\":",
        b"\"error\":",
        b"\"status\":\"pass\"",
        b"\"method\":\"log\"",
        b",",
        b"1",
        b"null",
        b"\xff\xfe",
        b"\x00\x1b[",
        b"\"",
        b"\\u0000",
    ];
    (0..next() % 30).flat_map(|_| pieces[usize::try_from(next() % 16).unwrap()].to_vec()).collect()
}

#[tokio::test]
async fn survives_random_output() {
    let dir = tempfile::tempdir().unwrap();
    let mut seed = 88_172_645_463_325_252;
    for round in 0..10 {
        let mut text: Vec<u8> = (0..60).flat_map(|_| [random_line(&mut seed), b"\n".to_vec()].concat()).collect();
        text.retain(|byte| *byte != 0 || round % 2 == 0);
        let file = dir.path().join(format!("{round}"));
        std::fs::write(&file, text).unwrap();
        let mut fake = FakeIntegration::new(json!({})).with_timeout(300);
        let script =
            format!("read a; echo '{INITIALIZE_RESPONSE}'; read b; cat {}; exec cat > /dev/null", file.display());
        fake.integration.program = Program::Command(vec!["sh".into(), "-c".into(), script]);
        fake.limits.grace = Duration::from_millis(100);
        let client = fake.client();
        for _ in 0..3 {
            // Any result is acceptable, as long as the call returns.
            let _ = call_pre_plan(&client).await;
        }
        client.shutdown(ShutdownReason::Complete).await;
    }
}

const INITIALIZE_RESPONSE: &str = r#"{"id":1,"result":{"name":"x","version":"1","subscribed_hooks":["pre-plan"]}}"#;

#[tokio::test]
async fn closing_stdin_or_stdout_kills_the_integration() {
    for steps in
        [format!("exec <&-; echo '{INITIALIZE_RESPONSE}'"), format!("echo '{INITIALIZE_RESPONSE}'; read a; exec >&-")]
    {
        let mut fake = FakeIntegration::new(json!({}));
        fake.limits.restarts = 0;
        fake.integration.program =
            Program::Command(vec!["sh".into(), "-c".into(), format!("read a; {steps}; sleep 60")]);
        let failure = call_pre_plan(&fake.client()).await.unwrap_err().to_string();
        assert!(failure.contains("was killed because it closed stdin or stdout"), "{failure}");
    }
}

#[tokio::test]
async fn ignores_unknown_fields() {
    let result = json!({"status": "warn", "message": "a", "messages": ["b"], "metadata": {"k": [1]}, "later": {}});
    let fake = FakeIntegration::new(json!({"pre_plan_resource": {"result": result}}));
    let result = fake.client().call(Hook::PrePlan, &hook_params()).await.unwrap();
    assert_eq!(denobridge_integrations::process::lines(&result), ["a", "b"]);
    assert_eq!(result.metadata.map(Json::Object), Some(json!({"k": [1]})));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sequential_calls_are_fast() {
    let mut fake = FakeIntegration::new(json!({}));
    let Program::Command(words) = &mut fake.integration.program else { panic!() };
    words.truncate(1);
    let client = fake.client();
    let params: Arc<str> = format!("{{\"x\":\"{}\"}}", "x".repeat(2000)).into();
    let mut times = Vec::new();
    for _ in 0..1000 {
        let started = std::time::Instant::now();
        client.call(Hook::PrePlan, &params).await.unwrap();
        times.push(started.elapsed());
    }
    times.sort_unstable();
    // How long is shown by `cargo xtask bench integrations`; here only that nothing waits for a clock.
    println!("median {:?}, the slowest of twenty {:?}", times[500], times[950]);
    assert!(times[500] < Duration::from_millis(50), "{:?}", times[500]);
}
