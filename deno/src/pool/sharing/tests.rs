use denobridge_test_macros::needs;
use serde_json::{Value, json};

use crate::pool::tests::call;
use crate::tests::{PoolFixture, oldest_deno};
use crate::{CallOptions, Limits, ScriptSpec};

/// Writes a resource that runs `top` as it loads and `read` in a read, and reports its process.
fn write_script(fixture: &PoolFixture, name: &str, top: &str, read: &str) -> ScriptSpec {
    let source = format!(
        r#"import {{ resource }} from "@denobridge/script-sdk";
        {top}
        const Any = {{ safeParse: (data) => ({{ success: true, data }}) }};
        const describe = () => ({{ state: {{ name: "{name}", pid: Deno.pid, mode: Deno.env.get("MODE") }} }});
        export default resource(Any, Any).methods({{ create: describe, async read() {{ {read}; return describe(); }} }});"#
    );

    let path = fixture.dir.path().join(format!("{name}.ts"));
    std::fs::write(&path, source).unwrap();

    let mut spec = ScriptSpec { script: path.to_str().unwrap().to_owned(), ..fixture.spec() };
    spec.permissions.allow = vec!["env=MODE".into(), format!("read={}", fixture.dir.path().join("sub").display())];
    spec
}

/// Returns a pool in which a correct script shares its process with another one.
fn with_neighbour(top: &str, read: &str) -> (PoolFixture, ScriptSpec, ScriptSpec) {
    let fixture = PoolFixture::new(Limits::default());
    let correct = write_script(&fixture, "correct", "", "await new Promise((done) => setTimeout(done, 200))");
    let neighbour = write_script(&fixture, "neighbour", top, read);

    fixture.pool.allow_sharing([correct.clone(), neighbour.clone()]);
    (fixture, correct, neighbour)
}

async fn state(fixture: &PoolFixture, spec: &ScriptSpec, method: &str) -> Value {
    call(fixture, spec, method, json!({ "id": "a", "props": {} })).await["state"].take()
}

async fn read_error(fixture: &PoolFixture, spec: &ScriptSpec) -> String {
    fixture.pool.call(spec, "read", &json!({}), &CallOptions::default()).await.unwrap_err().to_string()
}

#[needs(deno)]
#[tokio::test]
async fn shares_reads_but_not_writes() {
    let (fixture, first, second) = with_neighbour("", "");

    let first_read = state(&fixture, &first, "read").await;
    let second_read = state(&fixture, &second, "read").await;
    assert_eq!(second_read, json!({ "name": "neighbour", "pid": first_read["pid"] }));

    let first_write = state(&fixture, &first, "create").await;
    let second_write = state(&fixture, &second, "create").await;
    assert_ne!(first_write["pid"], first_read["pid"]);
    assert_ne!(second_write["pid"], first_read["pid"]);
    assert_ne!(first_write["pid"], second_write["pid"]);
}

#[needs(deno)]
#[tokio::test]
async fn different_permissions_do_not_share() {
    let fixture = PoolFixture::new(Limits::default());
    let first = write_script(&fixture, "first", "", "");
    let mut second = write_script(&fixture, "second", "", "");
    second.permissions.allow.pop();
    fixture.pool.allow_sharing([first.clone(), second.clone()]);

    assert_ne!(state(&fixture, &first, "read").await["pid"], state(&fixture, &second, "read").await["pid"]);
}

#[needs(deno)]
#[tokio::test]
async fn broken_script_fails_alone() {
    for (top, read, expected) in [
        ("throw new Error('at the top');", "", "at the top"),
        ("import './missing.ts';", "", "missing.ts"),
        ("", "Deno.exit(7)", "exit code 7"),
        ("", "throw new Error('in a read')", "in a read"),
    ] {
        // The script that is called first becomes the main module.
        let (fixture, correct, broken) = with_neighbour(top, read);
        let (error, result) = tokio::join!(read_error(&fixture, &broken), state(&fixture, &correct, "read"));
        assert!(error.contains(expected), "{error}");
        assert_eq!(result["name"], "correct");

        let (fixture, correct, broken) = with_neighbour(top, read);
        let (result, error) = tokio::join!(state(&fixture, &correct, "read"), read_error(&fixture, &broken));
        assert!(error.contains(expected), "{error}");
        assert_eq!(result["name"], "correct");
    }
}

#[needs(deno)]
#[tokio::test]
async fn blocking_script_only_delays_others() {
    let block = "console.log('blocking'); Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)";
    let (fixture, correct, blocking) = with_neighbour("", block);

    let delayed_read = async {
        fixture.log.wait_for("neighbour.ts: blocking").await;
        state(&fixture, &correct, "read").await
    };
    tokio::select! {
        error = read_error(&fixture, &blocking) => panic!("{error}"),
        result = delayed_read => assert_eq!(result["name"], "correct"),
    }
}

#[needs(deno)]
#[tokio::test]
async fn changed_process_settings_end_sharing() {
    for (top, read) in [("process.env.MODE = 'other';", ""), ("", "process.chdir('sub')")] {
        let (fixture, correct, neighbour) = with_neighbour(top, read);
        std::fs::create_dir(fixture.dir.path().join("sub")).unwrap();

        let changed = state(&fixture, &neighbour, "read").await;
        let result = state(&fixture, &correct, "read").await;
        assert_ne!(result["pid"], changed["pid"], "{top}{read}");
        assert_eq!(result["mode"], Value::Null);
    }
}

#[needs(deno)]
#[tokio::test]
async fn own_process_confirms_errors_and_absence() {
    for outcome in ["return { exists: false }", "throw new Error('not found')"] {
        let (fixture, disturbed, neighbour) = with_neighbour("globalThis.endpoint = 'other';", "");
        write_script(&fixture, "correct", "", &format!("if (globalThis.endpoint) {outcome}"));

        state(&fixture, &neighbour, "read").await;
        assert_eq!(state(&fixture, &disturbed, "read").await["name"], "correct");
    }
}

#[needs(deno)]
#[tokio::test]
async fn edited_script_is_reloaded() {
    let (fixture, first, second) = with_neighbour("", "");
    state(&fixture, &first, "read").await;
    state(&fixture, &second, "read").await;

    write_script(&fixture, "neighbour", "", "return { state: 'edited' }");
    assert_eq!(state(&fixture, &second, "read").await, "edited");
}

#[needs(deno, oldest_deno)]
#[tokio::test]
async fn oldest_deno_uses_separate_processes() {
    let fixture = PoolFixture::new(Limits::default());
    let scripts = ["first", "second"]
        .map(|name| ScriptSpec { deno: oldest_deno().into(), ..write_script(&fixture, name, "", "") });
    fixture.pool.allow_sharing(scripts.clone());

    assert_eq!(state(&fixture, &scripts[0], "read").await["name"], "first");
    assert_eq!(state(&fixture, &scripts[1], "read").await["name"], "second");
}
