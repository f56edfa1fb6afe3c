//! Killed processes, full disks and output floods must produce clear errors without losing data or leaking processes.

use crate::tests::server::{MockResponse, MockServer};
use crate::tests::{PoolFixture, wait_until};
use crate::{CallOptions, Limits, LogLevel, ScriptSpec};
use denobridge_test_macros::needs;
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;
use tokio_util::sync::CancellationToken;

fn test_limits() -> Limits {
    Limits { call: Some(Duration::from_secs(60)), ..Limits::default() }
}

fn with_all_permissions(mut spec: ScriptSpec) -> ScriptSpec {
    spec.permissions.all = true;
    spec
}

async fn call(fixture: &PoolFixture, spec: &ScriptSpec, method: &str) -> Result<Value, String> {
    let outcome = fixture.pool.call(spec, method, &json!({}), &CallOptions::default()).await;
    outcome.map_err(|error| error.to_string())
}

async fn wait_for_exit(id: &Value) {
    let location = format!("/proc/{id}");
    wait_until(&format!("process {id} exits"), || !Path::new(&location).exists()).await;
}

const KILL_SELF: &str = "Deno.kill(Deno.pid, \"SIGKILL\");";

#[needs(deno)]
#[tokio::test]
async fn killed_during_startup() {
    let fixture = PoolFixture::new(test_limits());
    let spec =
        with_all_permissions(fixture.write_raw_script(&format!("{KILL_SELF}\nawait new Promise(() => {{}});\n")));
    let error = call(&fixture, &spec, "create").await.unwrap_err();
    insta::assert_snapshot!(error, @r#"
    Script script.ts failed to start: The process terminated with signal 9 before responding to "health".
    "#);
    assert_eq!(fixture.pool.process_count(), 0);
}

#[needs(deno)]
#[tokio::test]
async fn killed_during_call_idle_and_shutdown() {
    let fixture = PoolFixture::new(test_limits());
    let dies = format!(
        "case \"create\": {KILL_SELF} return;\ncase \"last\": globalThis.dies = true; return {{ pid: Deno.pid }};"
    );
    let spec = with_all_permissions(fixture.write_script(&dies));
    insta::assert_snapshot!(call(&fixture, &spec, "create").await.unwrap_err(), @r#"
    Script script.ts exited unexpectedly: The process terminated with signal 9 during "create".
    "#);
    let first = call(&fixture, &spec, "pid").await.unwrap()["pid"].clone();
    let process = rustix::process::Pid::from_raw(first.as_i64().unwrap() as i32).unwrap();
    rustix::process::kill_process(process, rustix::process::Signal::KILL).unwrap();
    wait_for_exit(&first).await;
    wait_until("the pool notices the exit", || fixture.pool.live_process_count() == 0).await;
    let second = call(&fixture, &spec, "pid").await.unwrap()["pid"].clone();
    assert_ne!(first, second);
    let at_the_end = fixture.write_script(&format!("case \"shutdown\": {KILL_SELF} return;"));
    let third = call(&fixture, &with_all_permissions(at_the_end), "pid").await.unwrap()["pid"].clone();
    fixture.pool.shutdown().await;
    wait_for_exit(&second).await;
    wait_for_exit(&third).await;
    let warnings = fixture.log.lines_at(LogLevel::Warning);
    assert!(warnings.is_empty(), "{warnings:?}");
}

#[needs(deno)]
#[tokio::test]
async fn subprocesses_exit_with_script() {
    let fixture = PoolFixture::new(test_limits());
    let forks = "case \"fork\": return { pid: new Deno.Command(\"sleep\", { args: [\"600\"] }).spawn().pid };";
    let spec = with_all_permissions(fixture.write_script(forks));
    // The subprocess holds the script's pipes open.
    let child = call(&fixture, &spec, "fork").await.unwrap()["pid"].clone();
    fixture.pool.shutdown().await;
    wait_for_exit(&child).await;
}

#[needs(deno)]
#[tokio::test]
async fn response_survives_output_flood() {
    let fixture = PoolFixture::new(test_limits());
    let flood = r#"
    case "create": {
      const line = new TextEncoder().encode("noise ".repeat(1000) + "\n");
      for (let count = 0; count < 2000; count++) {
        Deno.stdout.writeSync(line);
        Deno.stderr.writeSync(line);
      }
      return { id: "made" };
    }"#;
    let spec = fixture.write_script(flood);
    assert_eq!(call(&fixture, &spec, "create").await.unwrap(), json!({ "id": "made" }));
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn hundred_megabyte_response() {
    let fixture = PoolFixture::new(test_limits());
    let spec =
        fixture.write_script("case \"create\": return { id: \"made\", state: { text: \"x\".repeat(100_000_000) } };");
    let response = call(&fixture, &spec, "create").await.unwrap();
    assert_eq!(response["state"]["text"].as_str().map(str::len), Some(100_000_000));
    call(&fixture, &spec, "pid").await.unwrap();
    fixture.pool.shutdown().await;
}

#[needs(deno)]
#[tokio::test]
async fn ignores_malformed_shutdown_response() {
    let fixture = PoolFixture::new(test_limits());
    let spec = fixture
        .write_script("case \"shutdown\": write('{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":oh}\\n'); Deno.exit(0);");
    call(&fixture, &spec, "pid").await.unwrap();
    fixture.pool.shutdown().await;
    assert!(fixture.log.lines_at(LogLevel::Warning).is_empty(), "{:?}", fixture.log.lines_at(LogLevel::Warning));
    assert!(fixture.log.lines_at(LogLevel::Debug).iter().any(|line| line.contains("malformed message")));
}

/// A script whose "wait" method returns on a cancellation notification.
fn cancellable_script(fixture: &PoolFixture, health: &str) -> ScriptSpec {
    let script = include_str!("testdata/server.ts").replace("{ ok: true }", health);
    let waits = "case \"wait\": console.error(\"waiting\"); return await new Promise((done) => (globalThis as any).told = (which: any) => done({ told: which === id }));";
    let script = script.replace("/* CASES */", waits);
    let notices =
        "if (method === \"$/cancelRequest\") { (globalThis as any).told(params.id); continue; }\n    call(id,";
    fixture
        .write_raw_script(&script.replace("call(id, method, params).then", &format!("{notices} method, params).then")))
}

#[needs(deno)]
#[tokio::test]
async fn notifies_cancellable_script_and_accepts_response() {
    for health in ["{ ok: true, cancel: true }", "{ ok: true, cancel: true, concurrent: true }"] {
        let fixture = PoolFixture::new(test_limits());
        let spec = cancellable_script(&fixture, health);
        let options =
            CallOptions { cancel: CancellationToken::new(), grace: Duration::from_secs(60), ..CallOptions::default() };
        let cancel = options.cancel.clone();
        let params = json!({});
        // Cancel the call rather than startup.
        call(&fixture, &spec, "pid").await.unwrap();
        let (result, ()) = tokio::join!(fixture.pool.call(&spec, "wait", &params, &options), async {
            fixture.log.wait_for("waiting").await;
            cancel.cancel();
        });
        assert_eq!(result.unwrap(), json!({ "told": true }), "{health}");
        fixture.pool.shutdown().await;
    }
}

#[needs(deno)]
#[tokio::test]
async fn skips_cancel_notification_unless_supported() {
    let fixture = PoolFixture::new(test_limits());
    let spec = cancellable_script(&fixture, "{ ok: true }");
    let options = CallOptions { grace: Duration::from_millis(300), ..CallOptions::default() };
    let cancel = options.cancel.clone();
    let params = json!({});
    let (result, ()) = tokio::join!(fixture.pool.call(&spec, "wait", &params, &options), async {
        fixture.log.wait_for("waiting").await;
        cancel.cancel();
    });
    assert!(result.unwrap_err().is_cancelled());
}

#[cfg(target_os = "linux")]
#[needs(deno)]
#[tokio::test]
async fn script_survives_full_disk_error() {
    let fixture = PoolFixture::new(test_limits());
    let writes = "case \"create\": Deno.writeTextFileSync(\"/dev/full\", \"x\"); return { id: \"made\" };";
    let spec = with_all_permissions(fixture.write_script(writes));
    insta::assert_snapshot!(call(&fixture, &spec, "create").await.unwrap_err(), @r#"
    Script script.ts reported an error: "create" failed: No space left on device (os error 28): writefile '/dev/full'
    "#);
    call(&fixture, &spec, "pid").await.unwrap();
    fixture.pool.shutdown().await;
}

/// Sixteen scripts start concurrently. All respond, and no process remains.
#[needs(deno)]
#[tokio::test]
async fn concurrent_cold_starts() {
    let fixture = PoolFixture::new(test_limits());
    let script = include_str!("testdata/server.ts");
    let specs: Vec<_> = (0..16)
        .map(|index| {
            let name = format!("script{index}.ts");
            std::fs::write(fixture.dir.path().join(&name), script).unwrap();
            ScriptSpec { script: name, ..fixture.spec() }
        })
        .collect();
    let responses = futures::future::join_all(specs.iter().map(|spec| call(&fixture, spec, "pid"))).await;
    let mut ids: Vec<Value> = responses.into_iter().map(|result| result.unwrap()["pid"].clone()).collect();
    fixture.pool.shutdown().await;
    for id in &ids {
        wait_for_exit(id).await;
    }
    ids.sort_by_key(Value::as_i64);
    ids.dedup();
    assert_eq!(ids.len(), 16);
    assert!(fixture.log.lines_at(LogLevel::Warning).is_empty(), "{:?}", fixture.log.lines_at(LogLevel::Warning));
}

/// The working directory of a test that [`rerun_with_full_disk`] starts.
const FULL_DISK_ENV_VAR: &str = "DENOBRIDGE_TEST_FULL_DISK";

/// Runs a test again where no file can grow beyond 512 bytes, as on a disk that is full.
fn rerun_with_full_disk(test: &str, dir: &Path) {
    // The signal would end the process before it could see the error.
    let command = format!("trap '' XFSZ; ulimit -f 1; exec \"$0\" --include-ignored --exact tests::faults::{test}");
    let output = std::process::Command::new("sh")
        .args(["-c", &command])
        .arg(std::env::current_exe().unwrap())
        .env(FULL_DISK_ENV_VAR, dir)
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && stdout.contains(" 1 passed"), "{stdout}");
}

#[tokio::test]
async fn full_disk_leaves_no_partial_install() {
    use crate::install::{Cache, Installer, ReleaseSource};
    let Some(dir) = std::env::var_os(FULL_DISK_ENV_VAR) else {
        return rerun_with_full_disk("full_disk_leaves_no_partial_install", tempfile::tempdir().unwrap().path());
    };
    let dir = Path::new(&dir);
    let server = MockServer::start(|request| match request.path.ends_with(".sha256sum") {
        true => MockResponse::Text(200, "0".repeat(64)),
        false => MockResponse::Text(200, "x".repeat(100_000)),
    })
    .await;
    let installer = Installer::new(ReleaseSource::Mirror { base: server.address.clone() }, Cache::new(dir)).unwrap();
    let requested = crate::VersionRequest::parse(Some("2.1.4")).unwrap();
    let error = installer.install(&requested, Duration::from_secs(30)).await.unwrap_err();
    let text = error.to_string();
    assert!(text.contains("archive.zip") && text.contains("File too large"), "{text}");
    assert!(error.advice().contains("DENOBRIDGE_CACHE"), "{}", error.advice());
    let left: Vec<_> = std::fs::read_dir(dir.join("deno")).unwrap().flatten().map(|e| e.file_name()).collect();
    assert_eq!(left, ["v2.1.4.lock"]);
}

/// Calls a script that Deno has to download first, with its cache in a folder.
async fn call_remote_module(cache: &Path) -> Result<Value, String> {
    let fixture = PoolFixture::new(test_limits());
    let server = MockServer::start(|_| MockResponse::Text(200, include_str!("testdata/server.ts").to_owned())).await;
    let mut spec =
        with_all_permissions(ScriptSpec { script: format!("{}/script.ts", server.address), ..fixture.spec() });
    spec.environment = [("DENO_DIR", cache.as_os_str()), ("RUST_BACKTRACE", "0".as_ref())]
        .map(|(name, value)| (name.into(), value.to_owned()))
        .into();
    let result = call(&fixture, &spec, "pid").await;
    fixture.pool.shutdown().await;
    result.map_err(|error| error.replace(&server.address, "[SERVER]"))
}

#[needs(deno)]
#[tokio::test]
async fn module_download_recovers_from_full_disk() {
    let Some(dir) = std::env::var_os(FULL_DISK_ENV_VAR) else {
        let dir = tempfile::tempdir().unwrap();
        rerun_with_full_disk("module_download_recovers_from_full_disk", dir.path());
        call_remote_module(dir.path()).await.unwrap();
        return;
    };
    let error = call_remote_module(Path::new(&dir)).await.unwrap_err();
    assert!(
        error.starts_with("Script [SERVER]/script.ts failed to start: The process terminated with exit code 1"),
        "{error}"
    );
    assert!(error.contains("File too large (os error 27)"), "{error}");
    assert!(
        error.ends_with(
            "Deno's cache is out of disk space. Free up space or set DENO_DIR to a directory on another disk, then try again."
        ),
        "{error}"
    );
}

#[needs(deno)]
#[tokio::test]
async fn local_script_runs_on_full_disk() {
    if std::env::var_os(FULL_DISK_ENV_VAR).is_none() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("script.ts"), include_str!("testdata/server.ts")).unwrap();
        return rerun_with_full_disk("local_script_runs_on_full_disk", dir.path());
    }
    let dir = std::env::var(FULL_DISK_ENV_VAR).unwrap();
    let fixture = PoolFixture::new(test_limits());
    let script = format!("{dir}/script.ts");
    let mut spec = ScriptSpec { script, ..fixture.spec() };
    spec.environment = vec![("DENO_DIR".into(), format!("{dir}/cache").into())];
    call(&fixture, &spec, "pid").await.unwrap();
    fixture.pool.shutdown().await;
}
