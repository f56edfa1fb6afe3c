//! The pool with real scripts.

use crate::tests::{PoolFixture, RecordingLog, wait_until};
use crate::{CallOptions, Configuration, Limits, LogLevel, Pool, PoolOptions, ScriptErrorKind, ScriptSpec};
use denobridge_core::mask::Secrets;
use denobridge_process::children::{Watcher, WatcherProgram};
use futures::future::join_all;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

pub(super) async fn call(bench: &PoolFixture, spec: &ScriptSpec, method: &str, params: Value) -> Value {
    bench.pool.call(spec, method, &params, &CallOptions::default()).await.unwrap_or_else(|error| panic!("{error}"))
}

pub(super) async fn query_pid(bench: &PoolFixture, spec: &ScriptSpec) -> u64 {
    call(bench, spec, "pid", json!({})).await["pid"].as_u64().unwrap()
}

pub(super) fn count_distinct_pids(responses: &[Value]) -> usize {
    responses.iter().map(|response| response["pid"].as_u64().unwrap()).collect::<BTreeSet<_>>().len()
}

#[tokio::test]
async fn quick_calls_share_one_process() {
    let bench = PoolFixture::new(Limits::default());
    // Speed is relative to startup time, so a slow start keeps these calls fast on a busy machine.
    let slow_start =
        include_str!("../tests/testdata/server.ts").replace("let calls = 0;", "let calls = 0;\nawait sleep(4000);");
    let spec = bench.write_raw_script(&slow_start);
    let responses = join_all((0..200).map(|_| call(&bench, &spec, "pid", json!({})))).await;
    assert_eq!(count_distinct_pids(&responses), 1);
    assert_eq!(bench.pool.process_count(), 1);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn restarts_script_that_exits_after_call() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_script("case \"once\": setTimeout(() => Deno.exit(0)); return { pid: Deno.pid };");
    let mut responses = Vec::new();
    for _ in 0..5 {
        responses.push(call(&bench, &spec, "once", json!({})).await);
        // A call that reaches an exiting process must fail, because its effect is unknown.
        wait_until("its process ends", || bench.pool.live_process_count() == 0).await;
    }
    assert_eq!(count_distinct_pids(&responses), 5);
    bench.pool.shutdown().await;
}

/// A script whose "meet" method blocks until `count` processes are running it.
pub(super) fn barrier_script(bench: &PoolFixture) -> ScriptSpec {
    let meets = r#"case "meet": {
      Deno.writeTextFileSync(`here-${Deno.pid}`, "");
      const here = () => [...Deno.readDirSync(".")].filter((entry) => entry.name.startsWith("here-")).length;
      while (here() < params.count) await sleep(20);
      return { pid: Deno.pid };
    }"#;
    let mut spec = bench.write_script(meets);
    spec.permissions.allow = vec!["read".into(), "write".into()];
    spec
}

#[tokio::test]
async fn slow_calls_run_in_parallel() {
    let bench = PoolFixture::new(Limits::default());
    let spec = barrier_script(&bench);
    let responses = join_all((0..10).map(|_| call(&bench, &spec, "meet", json!({ "count": 10 })))).await;
    assert_eq!(count_distinct_pids(&responses), 10, "one call at a time per process");
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn respects_process_limit() {
    let bench = PoolFixture::new(Limits { processes: 2, ..Limits::default() });
    let spec = barrier_script(&bench);
    let responses = join_all((0..6).map(|_| call(&bench, &spec, "meet", json!({ "count": 2 })))).await;
    assert_eq!(count_distinct_pids(&responses), 2);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn concurrent_script_receives_calls_in_parallel() {
    let bench = PoolFixture::new(Limits::default());
    let spec = gated_script(&bench, "{ ok: true, concurrent: true }");
    let responses = join_all((0..50).map(|_| call(&bench, &spec, "barrier", json!({ "count": 50 })))).await;
    assert_eq!(count_distinct_pids(&responses), 1);
    // Abandoning one call does not affect the others.
    let options = CallOptions { time_limit: Some(Duration::from_millis(100)), ..CallOptions::default() };
    let (slow, late) = tokio::join!(call(&bench, &spec, "gate", json!({})), async {
        let late = bench.pool.call(&spec, "gate", &json!({}), &options).await;
        open_gate(&bench);
        late
    });
    assert!(slow["pid"].is_u64());
    let late = late.unwrap_err();
    assert!(matches!(late.kind, ScriptErrorKind::CallTimeout { .. }));
    assert_eq!(late.advice().unwrap(), "If the script needs more time, increase the timeout for this operation.");
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn isolates_fresh_scripts_and_distinct_specs() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_script("");
    let first = query_pid(&bench, &spec).await;
    assert_eq!(query_pid(&bench, &spec).await, first);
    let other = ScriptSpec { configuration_digest: "other".into(), ..spec.clone() };
    assert_ne!(query_pid(&bench, &other).await, first);
    let fresh = ScriptSpec { fresh: true, ..spec.clone() };
    assert_ne!(query_pid(&bench, &fresh).await, query_pid(&bench, &fresh).await);
    bench.pool.shutdown().await;
    assert_eq!(bench.pool.process_count(), 0);
    let error = bench.pool.call(&spec, "pid", &json!({}), &CallOptions::default()).await.unwrap_err();
    assert!(matches!(error.kind, ScriptErrorKind::ShutDown));
}

#[tokio::test]
async fn edited_script_gets_new_process() {
    let bench = PoolFixture::new(Limits::default());
    let spec = gated_script(&bench, "{ ok: true }");
    let first = query_pid(&bench, &spec).await;
    let slow = call(&bench, &spec, "gate", json!({ "text": "waiting" }));
    let edit = async {
        bench.log.wait_for("waiting").await;
        bench.write_script("case \"create\": return \"edited\";");
        let edited = call(&bench, &spec, "create", json!({})).await;
        open_gate(&bench);
        edited
    };
    let (slow, edited) = tokio::join!(slow, edit);
    assert_eq!(slow["pid"], first);
    assert_eq!(edited, "edited");
    wait_until("the old process ends", || bench.pool.process_count() == 1).await;
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn shuts_down_idle_processes() {
    let bench = PoolFixture::new(Limits { idle: Duration::from_millis(200), ..Limits::default() });
    let spec = bench.write_script("");
    let first = query_pid(&bench, &spec).await;
    wait_until("idle processes end", || bench.pool.process_count() == 0).await;
    wait_until("by themselves", || bench.log.lines_at(LogLevel::Debug).contains(&"script.ts: exited".into())).await;
    assert_ne!(query_pid(&bench, &spec).await, first);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn crash_fails_only_its_own_call() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_script("case \"create\": Deno.exit(3);");
    let first = query_pid(&bench, &spec).await;
    let error = bench.pool.call(&spec, "create", &json!({}), &CallOptions::default()).await.unwrap_err();
    assert!(matches!(error.kind, ScriptErrorKind::Ended { .. }));
    assert_ne!(query_pid(&bench, &spec).await, first);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn cancelled_call_retires_process() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_script("");
    let first = query_pid(&bench, &spec).await;

    let options = CallOptions::default();
    let params = json!({ "ms": 60_000 });
    let (cancelled, ()) = tokio::join!(bench.pool.call(&spec, "sleep", &params, &options), async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        options.cancel.cancel();
    });
    assert!(cancelled.unwrap_err().is_cancelled());
    let second = query_pid(&bench, &spec).await;
    assert_ne!(second, first);

    // Dropping the future also cancels the call.
    let dropped = call(&bench, &spec, "sleep", params);
    assert!(tokio::time::timeout(Duration::from_millis(100), dropped).await.is_err());
    assert_ne!(query_pid(&bench, &spec).await, second);

    for gone in [first, second] {
        let dir = std::path::PathBuf::from(format!("/proc/{gone}"));
        wait_until("the process is reaped", || !dir.exists()).await;
    }
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn startup_failure_fails_all_queued_calls() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_raw_script("await new Promise((r) => setTimeout(r, 300)); throw new Error(\"no\");\n");
    let options = CallOptions::default();
    let params = json!({});
    let results = join_all((0..50).map(|_| bench.pool.call(&spec, "pid", &params, &options))).await;
    assert!(
        results.iter().all(|result| matches!(result.as_ref().unwrap_err().kind, ScriptErrorKind::EndedAtStart { .. }))
    );
    assert_eq!(bench.log.lines_at(LogLevel::Debug).iter().filter(|line| line.contains(": starting ")).count(), 1);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn logs_output_at_declared_level() {
    let bench = PoolFixture::new(Limits::default());
    let message = r#"case "say": for (const level of ["", "<7>", "<6>", "<4>", "<3>"]) console.error(level + "said"); return {};"#;
    let spec = bench.write_script(message);
    call(&bench, &spec, "say", json!({})).await;
    bench.pool.shutdown().await;
    for level in [LogLevel::Info, LogLevel::Warning, LogLevel::Error] {
        assert_eq!(bench.log.lines_at(level), ["script.ts: said"], "{level:?}");
    }
    let debug = bench.log.lines_at(LogLevel::Debug);
    assert_eq!(debug.iter().filter(|line| *line == "script.ts: said").count(), 2, "{debug:?}");
}

#[tokio::test]
async fn sdk_console_logs_with_levels() {
    let bench = PoolFixture::new(Limits::default());
    let library = denobridge_test_support::project_root().join("script-sdk/mod.ts");
    let spec = bench.write_raw_script(&format!(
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
    call(&bench, &spec, "read", json!({ "props": {} })).await;
    bench.pool.shutdown().await;
    assert_eq!(bench.log.lines_at(LogLevel::Info), ["script.ts: found 1 { a: [ 1 ] }", "script.ts: { b: 2 }"]);
    assert_eq!(bench.log.lines_at(LogLevel::Warning), ["script.ts: careful", "script.ts:   of this"]);
    assert_eq!(bench.log.lines_at(LogLevel::Error), ["script.ts: broken"]);
    assert!(bench.log.lines_at(LogLevel::Debug).contains(&"script.ts: looking".to_owned()));
}

#[tokio::test]
async fn progress_precedes_response_in_order() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_script(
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
    let response = bench.pool.call(&spec, "invoke", &json!({}), &options).await.unwrap();
    assert_eq!(response, json!({ "done": true }));
    let mut expected: Vec<String> = (0..100).map(|number| format!("step {number}")).collect();
    expected.push("asked".into());
    assert_eq!(*seen.lock().unwrap(), expected);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn routes_concurrent_progress_by_request_id() {
    let bench = PoolFixture::new(Limits::default());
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
    let spec = bench.write_raw_script(&text);
    query_pid(&bench, &spec).await;
    let run = async |name: &str| {
        let seen = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&seen);
        let progress: super::super::ProgressSink = Arc::new(move |message| sink.lock().unwrap().push(message));
        let options = CallOptions { progress: Some(progress), ..CallOptions::default() };
        bench.pool.call(&spec, "invoke", &json!({ "name": name }), &options).await.unwrap();
        seen.lock().unwrap().clone()
    };
    let (one, two) = tokio::join!(run("one"), run("two"));
    assert_eq!((one, two), (vec!["one".to_owned()], vec!["two".to_owned()]));
    assert_eq!(bench.log.lines_at(LogLevel::Info), ["script.ts: lost", "script.ts: lost"]);
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn warns_on_duplicate_and_unknown_responses() {
    let bench = PoolFixture::new(Limits::default());
    let spec = bench.write_script("case \"create\": send({ id, result: 1 }); send({ id: 77, result: 2 }); return 3;");
    assert_eq!(call(&bench, &spec, "create", json!({})).await, json!(1));
    assert_eq!(call(&bench, &spec, "create", json!({})).await, json!(1));
    let warnings = bench.log.lines_at(LogLevel::Warning).join("\n");
    assert!(["ID 77", "ID 1"].iter().all(|id| warnings.lines().any(|line| line.ends_with(id))), "{warnings}");
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn kills_script_that_ignores_shutdown() {
    let bench = PoolFixture::new(Limits { stop: Duration::from_millis(300), ..Limits::default() });
    let text = include_str!("../tests/testdata/server.ts").replace("Deno.exit(0)", "setInterval(() => {}, 1000)");
    let spec = bench.write_raw_script(&text);
    let pid = query_pid(&bench, &spec).await;
    tokio::time::timeout(Duration::from_secs(30), bench.pool.shutdown()).await.unwrap();
    assert!(!std::path::PathBuf::from(format!("/proc/{pid}")).exists());
    assert!(
        bench
            .log
            .lines_at(LogLevel::Warning)
            .iter()
            .any(|line| line.contains("300ms of \"shutdown\" (`stop_timeout`)"))
    );
}

#[tokio::test]
async fn finds_config_beside_script() {
    let bench = PoolFixture::new(Limits::default());
    let mut spec = bench.write_script("case \"create\": return (await import(\"mapped\")).default;");
    let write = |name: &str, text: &str| std::fs::write(bench.dir.path().join(name), text).unwrap();
    write("deno.json", "{\"imports\": {\"mapped\": \"./mapped.ts\"}}");
    write("mapped.ts", "export default \"from the map\";");
    spec.script = bench.dir.path().join("script.ts").to_str().unwrap().into();
    spec.working_directory = Some("/".into());
    // A computed import is a read; a mapped one written as text is part of the module graph.
    spec.permissions.all = true;
    assert_eq!(call(&bench, &spec, "create", json!({})).await, "from the map");
    spec.config_file = Some("/dev/null".into());
    assert!(bench.pool.call(&spec, "create", &json!({}), &CallOptions::default()).await.is_err());
    bench.pool.shutdown().await;
}

/// A bench whose scripts are configured with a region and a token.
fn configured_fixture() -> PoolFixture {
    let mut bench = PoolFixture::new(Limits::default());
    let params = json!({ "config": { "region": "eu" }, "sensitiveConfig": { "token": "canary-token" } });
    let mut secrets = Secrets::default();
    secrets.add_text("canary-token");
    let configuration = Configuration { params, secrets };
    bench.pool = Pool::new(PoolOptions {
        limits: Limits::default(),
        log: bench.log.clone(),
        watcher: Watcher::new(WatcherProgram::None),
        configuration: Arc::new(configuration),
    });
    bench
}

#[tokio::test]
async fn configures_each_process_once() {
    let bench = configured_fixture();
    let spec = bench.write_script(
        "case \"configure\": told.push(params); return {};
         case \"told\": await sleep(300); return { pid: Deno.pid, told };",
    );
    let text = std::fs::read_to_string(bench.dir.path().join("script.ts")).unwrap();
    let text = text.replace("{ ok: true }", "{ ok: true, configure: true };\nconst told: any[] = []");
    let spec = ScriptSpec { script: bench.write_raw_script(&text).script, ..spec };
    let responses = join_all((0..4).map(|_| call(&bench, &spec, "told", json!({})))).await;
    for response in &responses {
        let expected = json!([{ "config": { "region": "eu" }, "sensitiveConfig": { "token": "canary-token" } }]);
        assert_eq!(response["told"], expected);
    }
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn skips_configure_unless_requested() {
    let bench = configured_fixture();
    let spec = bench.write_script("case \"configure\": Deno.exit(3);");
    query_pid(&bench, &spec).await;
    bench.pool.shutdown().await;
}

#[tokio::test]
async fn configure_error_redacts_secrets() {
    let bench = configured_fixture();
    let text = include_str!("../tests/testdata/server.ts")
        .replace("{ ok: true }", "{ ok: true, configure: true }")
        .replace("/* CASES */", "case \"configure\": throw new Error(`${params.sensitiveConfig.token} has expired`);");
    let spec = bench.write_raw_script(&text);
    let error = bench.pool.call(&spec, "pid", &json!({}), &CallOptions::default()).await.unwrap_err();
    insta::assert_snapshot!(error, @r#"
    Failed to configure script script.ts: "configure" failed: (sensitive) has expired (code -32000)
    hint: Check the provider's `config` and `sensitive_config`.
    "#);
    bench.pool.shutdown().await;
}

/// A script with three methods. "say" logs `text` and responds after `ms`. "gate" logs `text` and waits for
/// [`open_gate`]. "barrier" waits until it has been called `count` times.
fn gated_script(bench: &PoolFixture, health: &str) -> ScriptSpec {
    let cases = r#"case "say": console.error(`<4>${params.text}`); await sleep(params.ms); return { pid: Deno.pid };
    case "gate":
      console.error(`<4>${params.text}`);
      while (!await Deno.stat("open").catch(() => false)) await sleep(10);
      return { pid: Deno.pid };
    case "barrier": for (calls++; calls < params.count;) await sleep(10); return { pid: Deno.pid };"#;
    let mut spec = bench.write_raw_script(&script_source(cases).replace("{ ok: true }", health));
    spec.permissions.allow = vec!["read".into()];
    spec
}

fn open_gate(bench: &PoolFixture) {
    std::fs::write(bench.dir.path().join("open"), "").unwrap();
}

fn script_source(cases: &str) -> String {
    include_str!("../tests/testdata/server.ts").replace("/* CASES */", cases)
}

/// Calls "say" and returns the warnings and process events in the call's log.
async fn call_and_collect_logs(
    bench: &PoolFixture,
    spec: &ScriptSpec,
    text: &str,
    ms: u64,
) -> (Vec<String>, Vec<String>) {
    let log = Arc::new(RecordingLog::default());
    let options = CallOptions { log: Some(log.clone()), ..CallOptions::default() };
    bench.pool.call(spec, "say", &json!({ "text": text, "ms": ms }), &options).await.unwrap();
    (log.lines_at(LogLevel::Warning), log.lines_at(LogLevel::Debug))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn routes_output_to_call_log() {
    let bench = PoolFixture::new(Limits::default());
    let spec = gated_script(&bench, "{ ok: true }");
    // Sequential calls on one process, which responds right after logging.
    let mut starts = 0;
    for index in 0..50 {
        let (warnings, remarks) = call_and_collect_logs(&bench, &spec, &format!("quota of {index}"), 0).await;
        assert_eq!(warnings, [format!("script.ts: quota of {index}")]);
        starts += remarks.iter().filter(|line| line.starts_with("script.ts: starting ")).count();
    }
    assert_eq!(starts, 1, "under the call that it was for");
    // Concurrent calls, which may or may not share a process.
    let texts: Vec<String> = (0..6).map(|index| format!("quota of obj{index}")).collect();
    let logs = join_all(texts.iter().map(|text| call_and_collect_logs(&bench, &spec, text, 300))).await;
    for (text, (warnings, _)) in texts.iter().zip(logs) {
        assert_eq!(warnings, [format!("script.ts: {text}")]);
    }
    bench.pool.shutdown().await;
    assert_eq!(bench.log.lines_at(LogLevel::Warning), [""; 0]);
}

#[tokio::test]
async fn routes_ambiguous_output_to_provider_log() {
    let bench = PoolFixture::new(Limits::default());
    let spec = gated_script(&bench, "{ ok: true, concurrent: true }");
    assert_eq!(call_and_collect_logs(&bench, &spec, "alone", 0).await.0, ["script.ts: alone"]);
    let log = Arc::new(RecordingLog::default());
    let (params, options) =
        (json!({ "text": "slow" }), CallOptions { log: Some(log.clone()), ..CallOptions::default() });
    let (result, (quick, _)) = tokio::join!(bench.pool.call(&spec, "gate", &params, &options), async {
        log.wait_for("slow").await;
        let quick = call_and_collect_logs(&bench, &spec, "quick", 0).await;
        open_gate(&bench);
        quick
    });
    result.unwrap();
    let slow = log.lines_at(LogLevel::Warning);
    assert_eq!((slow, quick), (vec!["script.ts: slow".to_owned()], vec![]));
    assert_eq!(bench.log.lines_at(LogLevel::Warning), ["script.ts: quick"]);
    bench.pool.shutdown().await;
}
