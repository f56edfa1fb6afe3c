//! The commands that a library script runs cannot disturb the protocol, and their stderr explains a failure.

use denobridge_test_macros::needs;
use serde_json::{Value, json};

use crate::call_record::CallRecord;
use crate::tests::{PoolFixture, oldest_deno};
use crate::{CallOptions, Limits, Permissions, ScriptError, ScriptSpec};

/// A data source that runs a shell command with the script's own standard streams.
const SCRIPT: &str = r#"
import { DatasourceProvider } from "LIBRARY";

new DatasourceProvider({
  async read({ command, echo }) {
    const { code } = await new Deno.Command("/bin/sh", { args: ["-c", command], clearEnv: true }).spawn().status;
    console.log("first line\nlogged stdout");
    if (code !== 0) throw new Error(`exit code ${code}`);
    return { echo };
  },
});
"#;

fn start() -> (PoolFixture, ScriptSpec) {
    let fixture = PoolFixture::new(Limits::default());
    let library = denobridge_test_support::project_root().join("libraries/typescript/mod.ts");
    let mut spec = fixture.write_raw_script(&SCRIPT.replace("LIBRARY", library.to_str().unwrap()));

    let deny = ["read", "write", "net", "env"].map(str::to_owned).to_vec();
    spec.permissions = Permissions { all: false, allow: vec!["run".to_owned()], deny };
    (fixture, spec)
}

async fn read(fixture: &PoolFixture, spec: &ScriptSpec, props: Value) -> (Result<Value, ScriptError>, Option<String>) {
    let mut options = CallOptions::default();
    options.secrets.add_text("known-secret");

    let record = CallRecord::default();
    let result = fixture.pool.call_with_record(spec, "read", &json!({ "props": props }), &options, &record).await;
    (result, record.stderr_excerpt())
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn command_output_is_never_a_response() {
    let (fixture, mut spec) = start();

    for deno in [spec.deno.clone(), oldest_deno().into()] {
        spec.deno = deno;
        let command = r#"for id in 0 1 2 3; do echo "{\"id\":$id,\"result\":{}}"; done; printf '{"id":'; exit 3"#;
        let (result, _) = read(&fixture, &spec, json!({ "command": command })).await;

        let error = result.unwrap_err().to_string();
        assert!(error.contains("exit code 3\n    at read (script.ts:8:"), "{error}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn commands_read_an_empty_stdin() {
    let (fixture, spec) = start();
    let echo = "é🙂\n".repeat(100_000);

    let reader = read(&fixture, &spec, json!({ "command": "/bin/cat > received" }));
    let other = read(&fixture, &spec, json!({ "command": "true", "echo": echo }));
    let ((first, _), (second, _)) = tokio::join!(reader, other);

    first.unwrap();
    assert!(second.unwrap()["result"]["echo"] == echo);
    assert_eq!(std::fs::read_to_string(fixture.dir.path().join("received")).unwrap(), "");
}

#[needs(deno)]
#[tokio::test]
async fn excerpt_has_only_the_redacted_stderr_of_the_call() {
    let (fixture, spec) = start();
    read(&fixture, &spec, json!({ "command": "echo earlier call >&2" })).await.0.unwrap();

    let command = "echo new-secret; echo bad token known-secret >&2; printf unfinished >&2; exit 1";
    let (_, excerpt) = read(&fixture, &spec, json!({ "command": command })).await;
    assert_eq!(excerpt.unwrap(), "Recent stderr output:\n  bad token (sensitive)\n  unfinished");
}

#[needs(deno)]
#[tokio::test]
async fn excerpt_is_bounded_and_names_overlapping_calls() {
    let (fixture, spec) = start();

    let waiting = "until [ -e done ]; do /bin/sleep 0.05; done";
    let flooding = "i=0; while [ $i -lt 99 ]; do i=$((i + 1)); printf '%0600d\\n' $i >&2; done; : > done; exit 1";
    let first = read(&fixture, &spec, json!({ "command": waiting }));
    let second = read(&fixture, &spec, json!({ "command": flooding }));
    let (_, (_, excerpt)) = tokio::join!(first, second);

    let excerpt = excerpt.unwrap();
    assert!(excerpt.starts_with("Recent stderr output, including that of concurrent calls:"), "{excerpt}");
    assert_eq!(excerpt.lines().count(), 21);
    assert!(excerpt.lines().all(|line| line.chars().count() <= 503));
}

#[needs(deno)]
#[tokio::test]
async fn crash_error_omits_stdout() {
    let (fixture, spec) = start();

    let command = "echo new-secret; echo out of memory >&2; kill -KILL $PPID";
    let error = read(&fixture, &spec, json!({ "command": command })).await.0.unwrap_err().to_string();
    assert!(error.contains("out of memory") && !error.contains("new-secret"), "{error}");
}

#[needs(deno)]
#[tokio::test]
async fn hint_names_the_program_that_node_could_not_run() {
    let fixture = PoolFixture::new(Limits::default());
    let script = denobridge_test_support::project_root().join("libraries/typescript/tests/scripts/denied.ts");
    let mut spec = ScriptSpec { script: script.to_str().unwrap().to_owned(), ..fixture.spec() };
    spec.config_file = Some(crate::command::NO_CONFIG.to_owned());
    spec.permissions.allow = vec!["env".to_owned()];

    let error = read(&fixture, &spec, json!({ "name": "shell" })).await.0.unwrap_err().to_string();
    assert!(error.contains("add \"run=/bin/sh\""), "{error}");
}

/// A data source that obtains a secret, and then passes it to a shell command.
const RUN_SCRIPT: &str = r#"
import { dataSource } from "@denobridge/script-sdk";

const Any = { safeParse: (data) => ({ success: true, data }) };

export default dataSource(Any, Any).methods({
  async read({ props, run }) {
    const TOKEN = await run("/bin/sh", ["-c", "echo obtained-token-value"], { secret: true });
    return { result: await run("/bin/sh", ["-c", props.command], { env: { TOKEN }, secret: props.secret }) };
  },
});
"#;

#[needs(deno)]
#[tokio::test]
async fn run_quotes_both_streams_only_in_the_excerpt() {
    let (fixture, spec) = start();
    fixture.write_raw_script(RUN_SCRIPT);

    let command = r"echo first; seq 30; printf '\033[31mknown-secret\n'; echo used $TOKEN >&2; exit 3";
    let (result, excerpt) = read(&fixture, &spec, json!({ "command": command })).await;

    let error = result.unwrap_err().to_string();
    assert!(error.contains("`/bin/sh` exited with code 3\n    at read (script.ts:9:"), "{error}");
    assert!(!error.contains("used"), "{error}");

    let excerpt = excerpt.unwrap();
    assert!(excerpt.starts_with("Recent stdout of the command:\n  first\n"), "{excerpt}");
    assert!(excerpt.contains("  9\n  … (the debug log has the other lines)\n  12\n"), "{excerpt}");
    assert!(excerpt.ends_with("  (sensitive)\n\nRecent stderr of the command:\n  used (sensitive)"), "{excerpt}");
    assert_eq!(denobridge_core::excerpt::remove(&excerpt), "");

    let (result, excerpt) = read(&fixture, &spec, json!({ "command": command, "secret": true })).await;
    assert!(result.unwrap_err().to_string().contains("its output is secret"));
    assert_eq!(excerpt, None);
}

#[needs(deno)]
#[tokio::test]
async fn child_process_stderr_is_only_in_the_excerpt() {
    let (fixture, mut spec) = start();
    let exec = r#"(await import("node:child_process")).execSync(props.command); const TOKEN"#;
    fixture.write_raw_script(&RUN_SCRIPT.replace("const TOKEN", exec));
    spec.permissions = Permissions { all: true, ..Permissions::default() };

    let (result, excerpt) = read(&fixture, &spec, json!({ "command": "echo reason $((6 * 7)) >&2; exit 3" })).await;

    assert!(!result.unwrap_err().to_string().contains("reason 42"));
    assert_eq!(excerpt.unwrap(), "Recent stderr of the command:\n  reason 42");
}
