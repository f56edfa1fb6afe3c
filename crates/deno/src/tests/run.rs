//! The library's `run` logs a command's output, and stops all of its processes.

use std::time::Duration;

use denobridge_test_macros::needs;
use serde_json::{Value, json};

use crate::log::LogLevel;
use crate::tests::{PoolFixture, wait_until};
use crate::{CallOptions, InheritedEnv, Limits, ScriptError, ScriptSpec};

const SCRIPT: &str = r#"
import { resource } from "@denobridge/script-sdk";

const Any = { safeParse: (data) => ({ success: true, data }) };

export default resource(Any).methods({
  async create({ props, run, waitFor, reportId }) {
    if (props.id) await reportId(props.id);

    const start = () => run("/bin/sh", ["-c", props.command], props.options);
    await (props.wait ? waitFor("the command", start, props.wait) : start());
  },
});
"#;

/// A tool behind a wrapper. It takes a moment to clean up after SIGTERM.
const WRAPPED_TOOL: &str =
    "(trap '/bin/sleep 0.3; : > cleaned; exit' TERM; : > started; while :; do /bin/sleep 0.05; done); : > continued";

fn start(limits: Limits) -> (PoolFixture, ScriptSpec) {
    let fixture = PoolFixture::new(limits);
    let mut spec = fixture.write_raw_script(SCRIPT);

    // Cargo sets `LD_LIBRARY_PATH`.
    spec.inherited = InheritedEnv::Only(vec!["PATH".to_owned(), "HOME".to_owned()]);
    spec.permissions.allow = vec!["run=/bin/sh".to_owned()];
    (fixture, spec)
}

fn patient() -> CallOptions {
    let mut options = CallOptions { grace: Duration::MAX, ..CallOptions::default() };
    options.secrets.add_text("known-secret");
    options
}

async fn create(
    fixture: &PoolFixture,
    spec: &ScriptSpec,
    props: Value,
    options: &CallOptions,
) -> Result<Value, ScriptError> {
    fixture.pool.call(spec, "create", &json!({ "props": props }), options).await
}

/// Cancels a create once its command has started.
async fn interrupt(fixture: &PoolFixture, spec: &ScriptSpec, props: Value) {
    let options = patient();
    let cancel = async {
        wait_until("the command starts", || exists(fixture, "started")).await;
        options.cancel.cancel();
    };

    let (result, ()) = tokio::join!(create(fixture, spec, props, &options), cancel);
    result.unwrap_err();
}

fn exists(fixture: &PoolFixture, name: &str) -> bool {
    fixture.dir.path().join(name).exists()
}

fn log(fixture: &PoolFixture, level: LogLevel) -> Vec<String> {
    let lines = fixture.log.lines_at(level);
    lines.iter().filter_map(|line| Some(line.split_once(": output ")?.1.to_owned())).collect()
}

#[needs(deno)]
#[tokio::test]
async fn cancellation_reaches_only_its_own_command() {
    let (fixture, spec) = start(Limits::default());
    let options = patient();

    let other = json!({ "command": "until [ -e cleaned ]; do /bin/sleep 0.05; done; /bin/sleep 0.3" });
    let stop = async {
        interrupt(&fixture, &spec, json!({ "command": WRAPPED_TOOL })).await;
        assert!(exists(&fixture, "cleaned") && !exists(&fixture, "continued"));
    };

    let (result, ()) = tokio::join!(create(&fixture, &spec, other, &options), stop);
    result.unwrap();
}

#[needs(deno)]
#[tokio::test]
async fn timeouts_let_the_command_clean_up() {
    let (fixture, spec) = start(Limits::default());
    let props = json!({ "command": WRAPPED_TOOL, "wait": { "timeoutSeconds": 2 } });

    let error = create(&fixture, &spec, props, &patient()).await.unwrap_err();
    assert!(error.to_string().contains("Timed out waiting"), "{error}");
    assert!(exists(&fixture, "cleaned"));

    let (fixture, spec) = start(Limits::default());
    let options = CallOptions { time_limit: Some(Duration::from_secs(2)), ..patient() };

    create(&fixture, &spec, json!({ "command": WRAPPED_TOOL }), &options).await.unwrap_err();
    fixture.pool.shutdown().await;
    assert!(exists(&fixture, "cleaned"));
}

#[needs(deno)]
#[tokio::test]
async fn command_that_ignores_the_signal_is_killed() {
    let (fixture, spec) = start(Limits { stop: Duration::from_millis(300), ..Limits::default() });

    let command = "trap '' TERM; (while :; do : > started; /bin/sleep 0.05; done) & wait";
    interrupt(&fixture, &spec, json!({ "command": command })).await;

    std::fs::remove_file(fixture.dir.path().join("started")).unwrap();
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert!(!exists(&fixture, "started"));
}

#[needs(deno)]
#[tokio::test]
async fn cleanup_does_not_delay_a_reported_id() {
    let (fixture, spec) = start(Limits { stop: Duration::from_secs(60), ..Limits::default() });

    let command =
        "trap 'until [ -e release ]; do /bin/sleep 0.05; done; : > cleaned; exit' TERM; : > started; /bin/sleep 60";
    interrupt(&fixture, &spec, json!({ "command": command, "id": "a" })).await;

    std::fs::write(fixture.dir.path().join("release"), "").unwrap();
    fixture.pool.shutdown().await;
    assert!(exists(&fixture, "cleaned"));
}

#[needs(deno)]
#[tokio::test]
async fn stdout_is_logged_only_on_failure_or_request() {
    let cases: [(Value, u8, &[&str], &[&str]); 4] = [
        (json!({}), 0, &["err (sensitive)"], &[]),
        (json!({}), 1, &["err (sensitive)", "out"], &[]),
        (json!({ "stream": true }), 0, &[], &["err (sensitive)", "out"]),
        (json!({ "stream": true, "secret": true }), 1, &[], &[]),
    ];

    for (options, code, debug, shown) in cases {
        let (fixture, spec) = start(Limits::default());
        let command = format!(
            "printf 'output err known-' >&2; /bin/sleep 0.1; echo secret >&2; /bin/sleep 0.1; echo output out; exit {code}"
        );

        let result = create(&fixture, &spec, json!({ "command": command, "options": options }), &patient()).await;
        assert_eq!(result.is_ok(), code == 0);
        assert_eq!(log(&fixture, LogLevel::Debug), debug, "{options}");
        assert_eq!(log(&fixture, LogLevel::Info), shown, "{options}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn secret_result_is_redacted_at_once() {
    let (fixture, spec) = start(Limits::default());
    let body = r#"for (let index = 0; index < 30; index++) {
      console.error("output", await run("/bin/sh", ["-c", `echo token-number-${index + 10}`], { secret: true }));
    }"#;
    fixture.write_raw_script(&SCRIPT.replace("if (props.id) await reportId(props.id);", body));

    create(&fixture, &spec, json!({ "command": "true" }), &patient()).await.unwrap();
    fixture.pool.shutdown().await;
    assert_eq!(log(&fixture, LogLevel::Error), ["(sensitive)"; 30]);
}

#[needs(deno)]
#[tokio::test]
async fn loader_variable_has_a_hint() {
    let (fixture, mut spec) = start(Limits::default());
    spec.environment.push(("LD_LIBRARY_PATH".into(), "/opt/lib".into()));

    let error = create(&fixture, &spec, json!({ "command": "true" }), &patient()).await.unwrap_err();
    assert_eq!(error.advice().as_deref(), Some(ScriptError::LOADER_VARIABLE_HINT));
}

#[test]
fn loader_variable_blocks_only_restricted_commands() {
    for (grant, denial, value, is_blocked) in [
        ("run=sh", "net", "/opt", true),
        ("run=sh", "net", "", false),
        ("run", "net", "/opt", false),
        ("run", "run=curl", "/opt", true),
        ("all", "run=curl", "/opt", true),
        ("all", "run", "/opt", false),
        ("read", "run=curl", "/opt", false),
    ] {
        let mut spec = ScriptSpec {
            inherited: InheritedEnv::Only(Vec::new()),
            ..ScriptSpec::new(std::path::PathBuf::from("deno"), "script.ts")
        };
        spec.environment.push(("LD_LIBRARY_PATH".into(), value.into()));
        spec.permissions.allow = vec![grant.to_owned()];
        spec.permissions.deny = vec![denial.to_owned()];

        assert_eq!(!spec.variables_blocking_commands().is_empty(), is_blocked, "{grant} {denial} {value:?}");
    }
}
