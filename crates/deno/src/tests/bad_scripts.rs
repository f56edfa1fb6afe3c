//! Misbehaving scripts and the exact errors that users see.

use crate::error::ScriptError;
use crate::tests::PoolFixture;
use crate::{CallOptions, Limits, LogLevel, ScriptSpec};
use denobridge_test_macros::needs;
use serde_json::{Value, json};
use std::path::Path;
use std::time::Duration;

struct CallOutcome {
    bench: PoolFixture,
    result: Result<Value, ScriptError>,
}

fn test_limits() -> Limits {
    Limits { call: Some(Duration::from_secs(60)), ..Limits::default() }
}

async fn run(bench: PoolFixture, spec: ScriptSpec, method: &str) -> CallOutcome {
    let result = bench.pool.call(&spec, method, &json!({}), &CallOptions::default()).await;
    // Leave no process behind, whatever the result.
    bench.pool.shutdown().await;
    CallOutcome { bench, result }
}

async fn run_raw_script(text: &str) -> CallOutcome {
    let fixture = PoolFixture::new(test_limits());
    let spec = fixture.write_raw_script(text);
    run(fixture, spec, "create").await
}

async fn run_case(cases: &str) -> CallOutcome {
    let fixture = PoolFixture::new(test_limits());
    let spec = fixture.write_script(cases);
    run(fixture, spec, "create").await
}

/// The error of a script that writes output and then hangs. Retries with longer timeouts until the error quotes output.
async fn timeout_error(limits: impl Fn(Duration) -> Limits, script: impl Fn(&PoolFixture) -> ScriptSpec) -> String {
    for limit in [300, 1500, 30_000].map(Duration::from_millis) {
        let fixture = PoolFixture::new(limits(limit));
        let spec = script(&fixture);
        let message = run(fixture, spec, "create").await.error_message();
        if message.contains(":\n  ") {
            return message.replace(&format!("{limit:?}"), "LIMIT");
        }
    }
    panic!("the error never quoted the script's output");
}

impl CallOutcome {
    fn error_message(&self) -> String {
        let dir = self.bench.dir.path().to_str().unwrap();
        self.result.as_ref().unwrap_err().to_string().replace(dir, "DIR")
    }

    fn warnings(&self) -> Vec<String> {
        self.bench.log.lines_at(LogLevel::Warning)
    }
}

#[needs(deno)]
#[tokio::test]
async fn script_missing() {
    let fixture = PoolFixture::new(test_limits());
    let spec = fixture.spec();
    let outcome = run(fixture, spec, "create").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts does not exist: The file DIR/script.ts was not found.
    hint: Check `path`. Relative paths are resolved from the working directory.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn deno_missing() {
    let fixture = PoolFixture::new(test_limits());
    let mut spec = fixture.write_script("");
    spec.deno = Path::new("/nonexistent/deno").into();
    let outcome = run(fixture, spec, "create").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts failed to start: Failed to run /nonexistent/deno: No such file or directory (os error 2).
    hint: Check that `deno_binary_path` points to a Deno 2 executable for this platform.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn syntax_error() {
    insta::assert_snapshot!(run_raw_script("const x: = 1;\n").await.error_message(), @r#"
    Script script.ts failed to start: The process terminated with exit code 1 before responding to "health".

    Recent stderr output:
      error: SyntaxError: Unexpected token `=`. Expected an identifier, void, yield, null, await, break, a string literal, a numeric literal, true, false, `, -, import, this, typeof, {, [, (
        |
      1 | const x: = 1;
        |          ~
          at file://DIR/script.ts:1:10
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn uncaught_throw() {
    insta::assert_snapshot!(run_raw_script("throw new Error(\"no luck\");\n").await.error_message(), @r#"
    Script script.ts failed to start: The process terminated with exit code 1 before responding to "health".

    Recent stderr output:
      error: Uncaught (in promise) Error: no luck
      throw new Error("no luck");
            ^
          at file://DIR/script.ts:1:7
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn immediate_exit() {
    insta::assert_snapshot!(run_raw_script("console.log(\"done\");\n").await.error_message(), @r#"
    Script script.ts failed to start: The process terminated with exit code 0 before responding to "health".

    Unexpected stdout output:
      done
    hint: The script must keep reading requests from stdin until it receives "shutdown".
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn unknown_permission() {
    let fixture = PoolFixture::new(test_limits());
    let mut spec = fixture.write_script("");
    spec.permissions.allow.push("fly".into());
    let outcome = run(fixture, spec, "create").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts failed to start: The process terminated with exit code 1 before responding to "health".

    Recent stderr output:
      error: unexpected argument '--allow-fly' found
        tip: a similar argument exists: '--allow-all'
    hint: Each `permissions` entry must be a Deno permission without the flag prefix, such as "read", "net=example.com:443" or "env=HOME".
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn http_script_without_health_route() {
    let outcome = run_raw_script("export default { fetch: () => new Response(null, { status: 404 }) };\n").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts failed to start: GET /health returned status 404; expected 204.
    hint: Add a GET /health route that returns status 204.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn failed_health_check() {
    let fixture = PoolFixture::new(test_limits());
    let spec = fixture.write_raw_script(&include_str!("testdata/server.ts").replace("{ ok: true }", "{ ok: \"yes\" }"));
    let outcome = run(fixture, spec, "create").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts failed to start: Invalid "health" response: expected {"ok": true}, found {"ok":"yes"}.
    hint: Return {"ok": true} from the script's "health" method.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn health_check_timeout() {
    let message = timeout_error(
        |limit| Limits { start: limit, ..test_limits() },
        |fixture| fixture.write_raw_script("console.error(\"waiting\");\nsetInterval(() => {}, 1000);\n"),
    )
    .await;
    insta::assert_snapshot!(message, @r#"
    Script script.ts failed to start: The initial "health" request timed out after LIMIT.

    Recent stderr output:
      waiting
    hint: Check that the script reads requests from stdin. If it needs more time, increase `start_timeout` in the provider's `limits`.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn throw_inside_method() {
    let outcome = run_case("case \"create\": throw new Error(\"disk full\");").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"Script script.ts reported an error: "create" failed: disk full (code -32000)"#);
}

#[needs(deno)]
#[tokio::test]
async fn error_with_code_and_data() {
    let outcome = run_case("case \"create\": throw { code: 7, message: \"quota\", data: { used: 3 } };").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts reported an error: "create" failed: quota (code 7)
    Error data: {"used":3}
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn sdk_internal_error() {
    let outcome = run_case(
        "case \"create\":
           send({ id, error: { code: -32603, message: \"Internal error\" } });
           await sleep(5);
           console.error(\"uncaught error\", new Error(\"disk full\"));
           return send;",
    )
    .await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts reported an error: "create" failed: Internal error
    Uncaught exception: Error: disk full
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn method_not_implemented() {
    let outcome = run_case("").await;
    assert!(outcome.result.as_ref().unwrap_err().is_method_not_found());
    insta::assert_snapshot!(outcome.error_message(), @r#"Script script.ts does not implement create: "create" failed: Method not found (code -32601)"#);
}

#[needs(deno)]
#[tokio::test]
async fn missing_result_and_string_id() {
    let outcome = run_case("case \"create\": send({ id: String(id) }); return send;").await;
    assert_eq!(outcome.result.unwrap(), Value::Null);
}

#[needs(deno)]
#[tokio::test]
async fn invalid_json() {
    let outcome =
        run_case("case \"create\": write('{\"jsonrpc\":\"2.0\",\"id\":1,\"result\":{id:1}}\\n'); return send;").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts returned invalid JSON: Failed to parse the response to "create" (key must be a string):
      {"jsonrpc":"2.0","id":1,"result":{id:1}}
    hint: Write only JSON-RPC messages to stdout. Use console.error for logging.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn stray_output_logs_warning() {
    let fixture = PoolFixture::new(test_limits());
    let server = include_str!("testdata/server.ts")
        .replace("/* CASES */", "case \"create\": console.log(\"creating\"); console.log({ a: 1 }); return 1;");
    let spec = fixture.write_raw_script(&format!("console.log(\"hello\");\n{server}"));
    let outcome = run(fixture, spec, "create").await;
    assert_eq!(*outcome.result.as_ref().unwrap(), json!(1));
    insta::assert_snapshot!(outcome.warnings().join("\n"), @r#"
    script.ts: ignoring non-JSON-RPC output on stdout: hello
    script.ts: ignoring non-JSON-RPC output on stdout: creating
    script.ts: ignoring non-JSON-RPC output on stdout: { a: 1 }
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn stray_output_inside_response() {
    let outcome = run_case(
        "case \"create\":
           write('{\"jsonrpc\":\"2.0\",\"id\":1,');
           console.log(\"creating now\");
           write('\"result\":1}\\n');
           return send;",
    )
    .await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts returned invalid JSON: Failed to parse the response to "create" (key must be a string):
      {"jsonrpc":"2.0","id":1,creating now
    hint: Write only JSON-RPC messages to stdout. Use console.error for logging.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn stray_line_inside_pretty_printed_response() {
    let outcome = run_case(
        "case \"create\":
           write('{\\n  \"jsonrpc\": \"2.0\",\\n  \"id\": 1,\\n');
           console.log(\"creating now\");
           write('  \"result\": 1\\n}\\n');
           return send;",
    )
    .await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts returned invalid JSON: Failed to parse the response to "create" (key must be a string):
      creating now
    hint: Write only JSON-RPC messages to stdout. Use console.error for logging.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn ten_megabyte_response() {
    let outcome = run_case("case \"create\": return { text: \"x\".repeat(10 << 20), n: [1.10, \"é\"] };").await;
    let result = outcome.result.unwrap();
    assert_eq!(result["text"].as_str().unwrap().len(), 10 << 20);
    assert_eq!(result["n"][1], "é");
}

#[needs(deno)]
#[tokio::test]
async fn response_exceeds_size_limit() {
    let fixture = PoolFixture::new(Limits { message_bytes: 1 << 20, ..test_limits() });
    let spec = fixture.write_script("case \"create\": return \"x\".repeat(2 << 20);");
    let outcome = run(fixture, spec, "create").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts exceeded the response size limit: The response to "create" exceeds the limit of 1048576 bytes.
    hint: Return less data, or increase `max_message_bytes` in the provider's `limits`.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn long_stderr_lines_do_not_block() {
    let outcome = run_case("case \"create\": console.error(\"x\".repeat(1 << 20)); return 1;").await;
    assert_eq!(*outcome.result.as_ref().unwrap(), json!(1));
    let logged: usize =
        outcome.bench.log.lines_at(LogLevel::Debug).iter().filter(|line| line.contains("xxx")).map(String::len).sum();
    assert!(logged > 1 << 20);
}

#[needs(deno)]
#[tokio::test]
async fn response_timeout() {
    let message = timeout_error(
        |limit| Limits { call: Some(limit), ..test_limits() },
        |fixture| fixture.write_script("case \"create\": console.error(\"still at it\"); await sleep(60000);"),
    )
    .await;
    insta::assert_snapshot!(message, @r#"
    Script script.ts timed out: "create" did not complete within LIMIT.

    Recent stderr output:
      still at it
    hint: If the script needs more time, increase `call_timeout` in the provider's `limits`.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn incomplete_response() {
    let message = timeout_error(
        |limit| Limits { call: Some(limit), ..test_limits() },
        |fixture| fixture.write_script("case \"create\": write('{\"id\":1,\"result\":{\"a\":'); return send;"),
    )
    .await;
    insta::assert_snapshot!(message, @r#"
    Script script.ts timed out: "create" did not complete within LIMIT. The response was incomplete:
      {"id":1,"result":{"a":
    hint: If the script needs more time, increase `call_timeout` in the provider's `limits`.
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn exit_during_call() {
    let outcome =
        run_case("case \"create\": console.error(\"giving up\"); write('{\"id\":1,\"result\":{\"a\":'); Deno.exit(3);")
            .await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts exited unexpectedly: The process terminated with exit code 3 during "create". The response was incomplete:
      {"id":1,"result":{"a":

    Recent stderr output:
      giving up
    "#);
}

#[cfg(unix)]
#[needs(deno)]
#[tokio::test]
async fn stdout_closed() {
    // A Deno script cannot really close its output, so a shell plays Deno: `sh run …` runs the file "run".
    let fixture = PoolFixture::new(test_limits());
    let mut spec = fixture.write_script("");
    let responses = "read line; echo '{\"id\":0,\"result\":{\"ok\":true}}'; read line; exec 1>&-; sleep 60";
    std::fs::write(fixture.dir.path().join("run"), responses).unwrap();
    spec.deno = Path::new("/bin/sh").into();
    let outcome = run(fixture, spec, "create").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"Script script.ts closed stdout unexpectedly: The process closed stdout during "create" without responding or exiting."#);
}

#[needs(deno)]
#[tokio::test]
async fn permission_denied_in_response() {
    let outcome = run_case("case \"create\": Deno.writeTextFileSync(\"/etc/hosts\", \"\");").await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts is missing a permission: "create" failed: Requires write access to "/etc/hosts", run again with the --allow-write flag.
    hint: To grant access, add "write=/etc/hosts" to `permissions.allow` (Deno's flag --allow-write=/etc/hosts).
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn permission_denied_behind_internal_error() {
    let outcome = run_case(
        "case \"create\":
           try { await fetch(\"https://example.com\"); } catch (error) { console.error(\"uncaught error\", error); }
           throw { code: -32603, message: \"Internal error\" };",
    )
    .await;
    insta::assert_snapshot!(outcome.error_message(), @r#"
    Script script.ts is missing a permission: "create" failed: NotCapable: Requires net access to "example.com:443", run again with the --allow-net flag.
    hint: To grant access, add "net=example.com:443" to `permissions.allow` (Deno's flag --allow-net=example.com:443).
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn permission_denied_at_startup() {
    insta::assert_snapshot!(run_raw_script("Deno.readTextFileSync(\"/etc/hosts\");\n").await.error_message(), @r#"
    Script script.ts is missing a permission: Startup failed: NotCapable: Requires read access to "/etc/hosts", run again with the --allow-read flag.
    hint: To grant access, add "read=/etc/hosts" to `permissions.allow` (Deno's flag --allow-read=/etc/hosts).
    "#);
}

#[needs(deno)]
#[tokio::test]
async fn errors_redact_secrets() {
    let fixture = PoolFixture::new(test_limits());
    let spec = fixture.write_script(
        "case \"create\":
           console.error(\"debug\", params.password);
           console.log(\"stray\", params.password);
           throw new Error(\"wrong password \" + params.password);",
    );
    let mut options = CallOptions::default();
    options.secrets.add_text("hunter2!");
    let error = fixture.pool.call(&spec, "create", &json!({ "password": "hunter2!" }), &options).await.unwrap_err();
    fixture.pool.shutdown().await;
    insta::assert_snapshot!(error.to_string(), @r#"Script script.ts reported an error: "create" failed: wrong password (sensitive) (code -32000)"#);
    for level in [LogLevel::Debug, LogLevel::Info, LogLevel::Warning] {
        assert!(fixture.log.lines_at(level).iter().all(|line| !line.contains("hunter2")));
    }
    assert!(fixture.log.lines_at(LogLevel::Debug).iter().any(|line| line.ends_with("debug (sensitive)")));
}

#[needs(deno)]
#[tokio::test]
async fn unclosed_object_does_not_block_response() {
    for stray in ["{\"a\":", "{\"jsonrpc\":\"2.0\"", "{\"jsonrpc\":\"2.0\"}"] {
        let outcome = run_case(&format!("case \"create\": console.log('{stray}'); return {{ id: \"x\" }};")).await;
        assert_eq!(outcome.result.as_ref().unwrap(), &json!({ "id": "x" }), "{stray}");
        let warning = format!("script.ts: ignoring non-JSON-RPC output on stdout: {stray}");
        assert_eq!(outcome.warnings(), [warning]);
    }
}
