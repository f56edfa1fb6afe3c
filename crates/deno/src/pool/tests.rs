//! The pool with real scripts.

use crate::tests::{PoolFixture, RecordingLog, wait_until};
use crate::{CallOptions, Configuration, Limits, LogLevel, Pool, PoolOptions, ScriptErrorKind, ScriptSpec};
use denobridge_core::mask::Secrets;
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_test_macros::needs;
use futures::future::join_all;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

pub(super) async fn call(fixture: &PoolFixture, spec: &ScriptSpec, method: &str, params: Value) -> Value {
    fixture.pool.call(spec, method, &params, &CallOptions::default()).await.unwrap_or_else(|error| panic!("{error}"))
}

pub(super) async fn query_pid(fixture: &PoolFixture, spec: &ScriptSpec) -> u64 {
    call(fixture, spec, "pid", json!({})).await["pid"].as_u64().unwrap()
}

pub(super) fn count_distinct_pids(responses: &[Value]) -> usize {
    responses.iter().map(|response| response["pid"].as_u64().unwrap()).collect::<BTreeSet<_>>().len()
}

#[needs(deno)]
#[tokio::test]
async fn quick_calls_share_one_process() {
    let fixture = PoolFixture::new(Limits::default());
    // Speed is relative to startup time, so a slow start keeps these calls fast on a busy machine.
    let slow_start =
        include_str!("../tests/testdata/server.ts").replace("let calls = 0;", "let calls = 0;\nawait sleep(4000);");
    let spec = fixture.write_raw_script(&slow_start);
    let responses = join_all((0..200).map(|_| call(&fixture, &spec, "pid", json!({})))).await;
    assert_eq!(count_distinct_pids(&responses), 1);
    assert_eq!(fixture.pool.process_count(), 1);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn restarts_script_that_exits_after_call() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_script("case \"once\": setTimeout(() => Deno.exit(0)); return { pid: Deno.pid };");
    let mut responses = Vec::new();
    for _ in 0..5 {
        responses.push(call(&fixture, &spec, "once", json!({})).await);
        // A call that reaches an exiting process must fail, because its effect is unknown.
        wait_until("its process ends", || fixture.pool.live_process_count() == 0).await;
    }
    assert_eq!(count_distinct_pids(&responses), 5);
    fixture.pool.shutdown().await;
}

/// A script whose "meet" method blocks until `count` processes are running it.
pub(super) fn barrier_script(fixture: &PoolFixture) -> ScriptSpec {
    let meets = r#"case "meet": {
      Deno.writeTextFileSync(`here-${Deno.pid}`, "");
      const here = () => [...Deno.readDirSync(".")].filter((entry) => entry.name.startsWith("here-")).length;
      while (here() < params.count) await sleep(20);
      return { pid: Deno.pid };
    }"#;
    let mut spec = fixture.write_script(meets);
    spec.permissions.allow = vec!["read".into(), "write".into()];
    spec
}

#[needs(deno)]
#[tokio::test]
async fn slow_calls_run_in_parallel() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = barrier_script(&fixture);
    let responses = join_all((0..10).map(|_| call(&fixture, &spec, "meet", json!({ "count": 10 })))).await;
    assert_eq!(count_distinct_pids(&responses), 10, "one call at a time per process");
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn respects_process_limit() {
    let fixture = PoolFixture::new(Limits { processes: 2, ..Limits::default() });
    let spec = barrier_script(&fixture);
    let responses = join_all((0..6).map(|_| call(&fixture, &spec, "meet", json!({ "count": 2 })))).await;
    assert_eq!(count_distinct_pids(&responses), 2);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn concurrent_script_receives_calls_in_parallel() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = gated_script(&fixture, "{ ok: true, concurrent: true }");
    let responses = join_all((0..50).map(|_| call(&fixture, &spec, "barrier", json!({ "count": 50 })))).await;
    assert_eq!(count_distinct_pids(&responses), 1);
    // Abandoning one call does not affect the others.
    let options = CallOptions { time_limit: Some(Duration::from_millis(100)), ..CallOptions::default() };
    let (slow, late) = tokio::join!(call(&fixture, &spec, "gate", json!({})), async {
        let late = fixture.pool.call(&spec, "gate", &json!({}), &options).await;
        open_gate(&fixture);
        late
    });
    assert!(slow["pid"].is_u64());
    let late = late.unwrap_err();
    assert!(matches!(late.kind, ScriptErrorKind::CallTimeout { .. }));
    assert_eq!(late.advice().unwrap(), "If the script needs more time, increase the timeout for this operation.");
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn isolates_fresh_scripts_and_distinct_specs() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_script("");
    let first = query_pid(&fixture, &spec).await;
    assert_eq!(query_pid(&fixture, &spec).await, first);
    let other = ScriptSpec { configuration_digest: "other".into(), ..spec.clone() };
    assert_ne!(query_pid(&fixture, &other).await, first);
    let fresh = ScriptSpec { fresh: true, ..spec.clone() };
    assert_ne!(query_pid(&fixture, &fresh).await, query_pid(&fixture, &fresh).await);
    fixture.pool.shutdown().await;
    assert_eq!(fixture.pool.process_count(), 0);
    let error = fixture.pool.call(&spec, "pid", &json!({}), &CallOptions::default()).await.unwrap_err();
    assert!(matches!(error.kind, ScriptErrorKind::ShutDown));
}

#[needs(deno)]
#[tokio::test]
async fn edited_script_gets_new_process() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = gated_script(&fixture, "{ ok: true }");
    let first = query_pid(&fixture, &spec).await;
    let slow = call(&fixture, &spec, "gate", json!({ "text": "waiting" }));
    let edit = async {
        fixture.log.wait_for("waiting").await;
        fixture.write_script("case \"create\": return \"edited\";");
        let edited = call(&fixture, &spec, "create", json!({})).await;
        open_gate(&fixture);
        edited
    };
    let (slow, edited) = tokio::join!(slow, edit);
    assert_eq!(slow["pid"], first);
    assert_eq!(edited, "edited");
    wait_until("the old process ends", || fixture.pool.process_count() == 1).await;
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn shuts_down_idle_processes() {
    let fixture = PoolFixture::new(Limits { idle: Duration::from_millis(200), ..Limits::default() });
    let spec = fixture.write_script("");
    let first = query_pid(&fixture, &spec).await;
    wait_until("idle processes end", || fixture.pool.process_count() == 0).await;
    wait_until("by themselves", || fixture.log.lines_at(LogLevel::Debug).contains(&"script.ts: exited".into())).await;
    assert_ne!(query_pid(&fixture, &spec).await, first);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn crash_fails_only_its_own_call() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_script("case \"create\": Deno.exit(3);");
    let first = query_pid(&fixture, &spec).await;
    let error = fixture.pool.call(&spec, "create", &json!({}), &CallOptions::default()).await.unwrap_err();
    assert!(matches!(error.kind, ScriptErrorKind::Ended { .. }));
    assert_ne!(query_pid(&fixture, &spec).await, first);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn cancelled_call_retires_process() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_script("");
    let first = query_pid(&fixture, &spec).await;

    let options = CallOptions::default();
    let params = json!({ "ms": 60_000 });
    let (cancelled, ()) = tokio::join!(fixture.pool.call(&spec, "sleep", &params, &options), async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        options.cancel.cancel();
    });
    assert!(cancelled.unwrap_err().is_cancelled());
    let second = query_pid(&fixture, &spec).await;
    assert_ne!(second, first);

    // Dropping the future also cancels the call.
    let dropped = call(&fixture, &spec, "sleep", params);
    assert!(tokio::time::timeout(Duration::from_millis(100), dropped).await.is_err());
    assert_ne!(query_pid(&fixture, &spec).await, second);

    for gone in [first, second] {
        let dir = std::path::PathBuf::from(format!("/proc/{gone}"));
        wait_until("the process is reaped", || !dir.exists()).await;
    }
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn startup_failure_fails_all_queued_calls() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_raw_script("await new Promise((r) => setTimeout(r, 300)); throw new Error(\"no\");\n");
    let options = CallOptions::default();
    let params = json!({});
    let results = join_all((0..50).map(|_| fixture.pool.call(&spec, "pid", &params, &options))).await;
    assert!(
        results.iter().all(|result| matches!(result.as_ref().unwrap_err().kind, ScriptErrorKind::EndedAtStart { .. }))
    );
    assert_eq!(fixture.log.lines_at(LogLevel::Debug).iter().filter(|line| line.contains(": starting ")).count(), 1);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn logs_output_at_declared_level() {
    let fixture = PoolFixture::new(Limits::default());
    let message = r#"case "say": for (const level of ["", "<7>", "<6>", "<4>", "<3>"]) console.error(level + "said"); return {};"#;
    let spec = fixture.write_script(message);
    call(&fixture, &spec, "say", json!({})).await;
    fixture.pool.shutdown().await;
    for level in [LogLevel::Info, LogLevel::Warning, LogLevel::Error] {
        assert_eq!(fixture.log.lines_at(level), ["script.ts: said"], "{level:?}");
    }
    let debug = fixture.log.lines_at(LogLevel::Debug);
    assert_eq!(debug.iter().filter(|line| *line == "script.ts: said").count(), 2, "{debug:?}");
}

#[needs(deno)]
#[tokio::test]
async fn sdk_console_logs_with_levels() {
    let fixture = PoolFixture::new(Limits::default());
    let library = denobridge_test_support::project_root().join("libraries/typescript/mod.ts");
    let spec = fixture.write_raw_script(&format!(
        r#"import {{ DatasourceProvider }} from "file://{}";
        new DatasourceProvider({{
          read() {{
            console.debug("looking");
            console.log("found %d", 1, {{ a: [1] }});
            console.info({{ b: 2 }});
            console.warn("careful\n  of this");
            console.error(new Error("broken").message);
            return Promise.resolve({{}});
          }},
        }});
        "#,
        library.display()
    ));
    call(&fixture, &spec, "read", json!({ "props": {} })).await;
    fixture.pool.shutdown().await;
    assert_eq!(fixture.log.lines_at(LogLevel::Info), ["script.ts: found 1 { a: [ 1 ] }", "script.ts: { b: 2 }"]);
    assert_eq!(fixture.log.lines_at(LogLevel::Warning), ["script.ts: careful", "script.ts:   of this"]);
    assert_eq!(fixture.log.lines_at(LogLevel::Error), ["script.ts: broken"]);
    assert!(fixture.log.lines_at(LogLevel::Debug).contains(&"script.ts: looking".to_owned()));
}

#[needs(deno)]
#[tokio::test]
async fn progress_precedes_response_in_order() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_script(
        "case \"invoke\":
           for (let i = 0; i < 100; i++) send({ method: \"invokeProgress\", params: { message: `step ${i}` } });
           send({ id: \"a\", method: \"invokeProgress\", params: { message: \"asked\" } });
           send({ id: \"b\", method: \"unknown\" });
           send({ method: \"unknown\" });
           return { done: true };",
    );
    let seen = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&seen);
    let progress: super::super::ProgressSink = Arc::new(move |message| sink.lock().unwrap().push(message));
    let options = CallOptions { progress: Some(progress), ..CallOptions::default() };
    let response = fixture.pool.call(&spec, "invoke", &json!({}), &options).await.unwrap();
    assert_eq!(response, json!({ "done": true }));
    let mut expected: Vec<String> = (0..100).map(|number| format!("step {number}")).collect();
    expected.push("asked".into());
    assert_eq!(*seen.lock().unwrap(), expected);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn routes_concurrent_progress_by_request_id() {
    let fixture = PoolFixture::new(Limits::default());
    let text =
        include_str!("../tests/testdata/server.ts").replace("{ ok: true }", "{ ok: true, concurrent: true }").replace(
            "/* CASES */",
            "case \"invoke\":
           for (calls++; calls < 3;) await sleep(10);
           send({ method: \"invokeProgress\", params: { message: \"lost\" } });
           send({ method: \"invokeProgress\", params: { message: params.name, requestId: id } });
           for (calls++; calls < 5;) await sleep(10);
           return null;",
        );
    let spec = fixture.write_raw_script(&text);
    query_pid(&fixture, &spec).await;
    let run = async |name: &str| {
        let seen = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&seen);
        let progress: super::super::ProgressSink = Arc::new(move |message| sink.lock().unwrap().push(message));
        let options = CallOptions { progress: Some(progress), ..CallOptions::default() };
        fixture.pool.call(&spec, "invoke", &json!({ "name": name }), &options).await.unwrap();
        seen.lock().unwrap().clone()
    };
    let (one, two) = tokio::join!(run("one"), run("two"));
    assert_eq!((one, two), (vec!["one".to_owned()], vec!["two".to_owned()]));
    assert_eq!(fixture.log.lines_at(LogLevel::Info), ["script.ts: lost", "script.ts: lost"]);
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn warns_on_duplicate_and_unknown_responses() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = fixture.write_script("case \"create\": send({ id, result: 1 }); send({ id: 77, result: 2 }); return 3;");
    assert_eq!(call(&fixture, &spec, "create", json!({})).await, json!(1));
    assert_eq!(call(&fixture, &spec, "create", json!({})).await, json!(1));
    let warnings = fixture.log.lines_at(LogLevel::Warning).join("\n");
    assert!(["ID 77", "ID 1"].iter().all(|id| warnings.lines().any(|line| line.ends_with(id))), "{warnings}");
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn kills_script_that_ignores_shutdown() {
    let fixture = PoolFixture::new(Limits { stop: Duration::from_millis(300), ..Limits::default() });
    let text = include_str!("../tests/testdata/server.ts").replace("Deno.exit(0)", "setInterval(() => {}, 1000)");
    let spec = fixture.write_raw_script(&text);
    let pid = query_pid(&fixture, &spec).await;
    tokio::time::timeout(Duration::from_secs(30), fixture.pool.shutdown()).await.unwrap();
    assert!(!std::path::PathBuf::from(format!("/proc/{pid}")).exists());
    assert!(
        fixture
            .log
            .lines_at(LogLevel::Warning)
            .iter()
            .any(|line| line.contains("300ms of \"shutdown\" (`stop_timeout`)"))
    );
}

#[needs(deno)]
#[tokio::test]
async fn finds_config_beside_script() {
    let fixture = PoolFixture::new(Limits::default());
    let mut spec = fixture.write_script("case \"create\": return (await import(\"mapped\")).default;");
    let write = |name: &str, text: &str| std::fs::write(fixture.dir.path().join(name), text).unwrap();
    write("deno.json", "{\"imports\": {\"mapped\": \"./mapped.ts\"}}");
    write("mapped.ts", "export default \"from the map\";");
    spec.script = fixture.dir.path().join("script.ts").to_str().unwrap().into();
    spec.working_directory = Some("/".into());
    // A computed import is a read; a mapped one written as text is part of the module graph.
    spec.permissions.all = true;
    assert_eq!(call(&fixture, &spec, "create", json!({})).await, "from the map");
    spec.config_file = Some("/dev/null".into());
    assert!(fixture.pool.call(&spec, "create", &json!({}), &CallOptions::default()).await.is_err());
    fixture.pool.shutdown().await;
}

/// A bench whose scripts are configured with a region and a token.
fn configured_fixture() -> PoolFixture {
    let mut fixture = PoolFixture::new(Limits::default());
    let params = json!({ "config": { "region": "eu" }, "sensitiveConfig": { "token": "canary-token" } });
    let mut secrets = Secrets::default();
    secrets.add_text("canary-token");
    let configuration = Configuration { params, secrets };
    fixture.pool = Pool::new(PoolOptions {
        limits: Limits::default(),
        log: fixture.log.clone(),
        watcher: Watcher::new(WatcherProgram::None),
        configuration: Arc::new(configuration),
    });
    fixture
}

#[needs(deno)]
#[tokio::test]
async fn configures_each_process_once() {
    let fixture = configured_fixture();
    let spec = fixture.write_script(
        "case \"configure\": told.push(params); return {};
         case \"told\": await sleep(300); return { pid: Deno.pid, told };",
    );
    let text = std::fs::read_to_string(fixture.dir.path().join("script.ts")).unwrap();
    let text = text.replace("{ ok: true }", "{ ok: true, configure: true };\nconst told: any[] = []");
    let spec = ScriptSpec { script: fixture.write_raw_script(&text).script, ..spec };
    let responses = join_all((0..4).map(|_| call(&fixture, &spec, "told", json!({})))).await;
    for response in &responses {
        let expected = json!([{ "config": { "region": "eu" }, "sensitiveConfig": { "token": "canary-token" } }]);
        assert_eq!(response["told"], expected);
    }
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn skips_configure_unless_requested() {
    let fixture = configured_fixture();
    let spec = fixture.write_script("case \"configure\": Deno.exit(3);");
    query_pid(&fixture, &spec).await;
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn configure_error_redacts_secrets() {
    let fixture = configured_fixture();
    let text = include_str!("../tests/testdata/server.ts")
        .replace("{ ok: true }", "{ ok: true, configure: true }")
        .replace("/* CASES */", "case \"configure\": throw new Error(`${params.sensitiveConfig.token} has expired`);");
    let spec = fixture.write_raw_script(&text);
    let error = fixture.pool.call(&spec, "pid", &json!({}), &CallOptions::default()).await.unwrap_err();
    insta::assert_snapshot!(error, @r#"
    Failed to configure script script.ts: "configure" failed: (sensitive) has expired (code -32000)
    hint: Check the provider's `config` and `sensitive_config`.
    "#);
    fixture.pool.shutdown().await;
}

/// A script with three methods. "say" logs `text` and responds after `ms`. "gate" logs `text` and waits for
/// [`open_gate`]. "barrier" waits until it has been called `count` times.
fn gated_script(fixture: &PoolFixture, health: &str) -> ScriptSpec {
    let cases = r#"case "say": console.error(`<4>${params.text}`); await sleep(params.ms); return { pid: Deno.pid };
    case "gate":
      console.error(`<4>${params.text}`);
      while (!await Deno.stat("open").catch(() => false)) await sleep(10);
      return { pid: Deno.pid };
    case "barrier": for (calls++; calls < params.count;) await sleep(10); return { pid: Deno.pid };"#;
    let mut spec = fixture.write_raw_script(&script_source(cases).replace("{ ok: true }", health));
    spec.permissions.allow = vec!["read".into()];
    spec
}

fn open_gate(fixture: &PoolFixture) {
    std::fs::write(fixture.dir.path().join("open"), "").unwrap();
}

fn script_source(cases: &str) -> String {
    include_str!("../tests/testdata/server.ts").replace("/* CASES */", cases)
}

/// Calls "say" and returns the warnings and process events in the call's log.
async fn call_and_collect_logs(
    fixture: &PoolFixture,
    spec: &ScriptSpec,
    text: &str,
    ms: u64,
) -> (Vec<String>, Vec<String>) {
    let log = Arc::new(RecordingLog::default());
    let options = CallOptions { log: Some(log.clone()), ..CallOptions::default() };
    fixture.pool.call(spec, "say", &json!({ "text": text, "ms": ms }), &options).await.unwrap();
    (log.lines_at(LogLevel::Warning), log.lines_at(LogLevel::Debug))
}

#[needs(deno)]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routes_output_to_call_log() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = gated_script(&fixture, "{ ok: true }");
    // Sequential calls on one process, which responds right after logging.
    let mut starts = 0;
    for index in 0..50 {
        let (warnings, remarks) = call_and_collect_logs(&fixture, &spec, &format!("quota of {index}"), 0).await;
        assert_eq!(warnings, [format!("script.ts: quota of {index}")]);
        starts += remarks.iter().filter(|line| line.starts_with("script.ts: starting ")).count();
    }
    assert_eq!(starts, 1, "under the call that it was for");
    // Concurrent calls, which may or may not share a process.
    let texts: Vec<String> = (0..6).map(|index| format!("quota of obj{index}")).collect();
    let logs = join_all(texts.iter().map(|text| call_and_collect_logs(&fixture, &spec, text, 300))).await;
    for (text, (warnings, _)) in texts.iter().zip(logs) {
        assert_eq!(warnings, [format!("script.ts: {text}")]);
    }
    fixture.pool.shutdown().await;
    assert_eq!(fixture.log.lines_at(LogLevel::Warning), [""; 0]);
}

#[needs(deno)]
#[tokio::test]
async fn routes_ambiguous_output_to_provider_log() {
    let fixture = PoolFixture::new(Limits::default());
    let spec = gated_script(&fixture, "{ ok: true, concurrent: true }");
    assert_eq!(call_and_collect_logs(&fixture, &spec, "alone", 0).await.0, ["script.ts: alone"]);
    let log = Arc::new(RecordingLog::default());
    let (params, options) =
        (json!({ "text": "slow" }), CallOptions { log: Some(log.clone()), ..CallOptions::default() });
    let (result, (quick, _)) = tokio::join!(fixture.pool.call(&spec, "gate", &params, &options), async {
        log.wait_for("slow").await;
        let quick = call_and_collect_logs(&fixture, &spec, "quick", 0).await;
        open_gate(&fixture);
        quick
    });
    result.unwrap();
    let slow = log.lines_at(LogLevel::Warning);
    assert_eq!((slow, quick), (vec!["script.ts: slow".to_owned()], vec![]));
    assert_eq!(fixture.log.lines_at(LogLevel::Warning), ["script.ts: quick"]);
    fixture.pool.shutdown().await;
}
