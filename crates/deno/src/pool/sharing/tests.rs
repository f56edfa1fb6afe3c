use std::time::Duration;

use denobridge_test_macros::needs;
use serde_json::{Value, json};

use crate::call_record::CallRecord;
use crate::object_id::ReportedId;
use crate::pool::tests::call;
use crate::tests::{PoolFixture, oldest_deno};
use crate::{CallOptions, Limits, ScriptSpec};

const LIBRARY: &str = "@denobridge/script-sdk";

fn write_source(fixture: &PoolFixture, name: &str, source: &str) -> ScriptSpec {
    let path = fixture.dir.path().join(format!("{name}.ts"));
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(&path, source).unwrap();

    let mut spec = ScriptSpec { script: path.to_str().unwrap().to_owned(), ..fixture.spec() };
    spec.permissions.allow = vec!["env=MODE".into(), "run".into()];
    spec
}

/// Writes a resource that runs `top` as it loads and `body` in each call, and reports its process.
fn write_script(fixture: &PoolFixture, name: &str, top: &str, body: &str) -> ScriptSpec {
    let source = format!(
        r#"import {{ resource }} from "{LIBRARY}";
        {top}
        const Any = {{ safeParse: (data) => ({{ success: true, data }}) }};
        async function handle(call) {{
          {body};
          return {{ state: {{ name: "{name}", pid: Deno.pid, loaded: globalThis.loaded }} }};
        }}
        export default resource(Any, Any).methods({{ create: handle, read: handle }});"#
    );
    write_source(fixture, name, &source)
}

/// Writes a class that is not exported, and that reports its process and its props.
fn write_class(fixture: &PoolFixture, name: &str, library: &str, options: &str) -> ScriptSpec {
    let source = format!(
        r#"import {{ ResourceProvider }} from "{library}";
        await new Promise((resolve) => setTimeout(resolve, 50));
        const create = (props) => ({{ id: "a", state: {{ name: "{name}", pid: Deno.pid, size: String(props.size) }} }});
        new ResourceProvider({{ create }}, {{ {options} }});"#
    );
    write_source(fixture, name, &source)
}

/// Returns a pool in which a correct script shares its process with another one.
fn with_neighbour(top: &str, body: &str) -> (PoolFixture, ScriptSpec, ScriptSpec) {
    let fixture = PoolFixture::new(Limits::default());
    let correct = write_script(&fixture, "correct", "", "");
    let neighbour = write_script(&fixture, "nested/neighbour", top, body);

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
async fn shares_every_call_and_loads_on_demand() {
    let (fixture, first, second) = with_neighbour("globalThis.loaded = true;", "await call.run('echo')");

    let read = state(&fixture, &first, "read").await;
    assert_eq!(read["loaded"], Value::Null);

    let created = state(&fixture, &second, "create").await;
    assert_eq!(created, json!({ "name": "nested/neighbour", "pid": read["pid"], "loaded": true }));

    let created = state(&fixture, &first, "create").await;
    assert_eq!(created, json!({ "name": "correct", "pid": read["pid"], "loaded": true }));
    assert_eq!(fixture.pool.process_count(), 1);
}

#[needs(deno)]
#[tokio::test]
async fn classes_keep_their_own_provider_and_options() {
    let fixture = PoolFixture::new(Limits::default());
    let exact = write_class(&fixture, "exact", LIBRARY, "exactIntegers: true");
    let plain = write_class(&fixture, "plain", LIBRARY, "");
    fixture.pool.allow_sharing([exact.clone(), plain.clone()]);

    let create = |spec| call(&fixture, spec, "create", json!({ "props": { "size": 9_007_199_254_740_993_u64 } }));
    let (first, second) = tokio::join!(create(&exact), create(&plain));

    let pid = &first["state"]["pid"];
    assert_eq!(first["state"], json!({ "name": "exact", "pid": pid, "size": "9007199254740993" }));
    assert_eq!(second["state"], json!({ "name": "plain", "pid": pid, "size": "9007199254740992" }));
    assert!(!fixture.pool.lifecycle(&plain, &CallOptions::default()).await.unwrap().reads);
}

#[needs(deno)]
#[tokio::test]
async fn incompatible_scripts_have_their_own_process() {
    let fixture = PoolFixture::new(Limits::default());
    let first = write_class(&fixture, "first", LIBRARY, "");
    let compat = write_class(&fixture, "compat", &format!("{LIBRARY}/compat"), "");
    let mut restricted = write_class(&fixture, "restricted", LIBRARY, "");
    restricted.permissions.allow.pop();
    let other_project = write_class(&fixture, "project/other", LIBRARY, "");
    std::fs::write(fixture.dir.path().join("project/deno.json"), "{}").unwrap();

    let main = write_script(&fixture, "main", "globalThis.loaded = import.meta.main;", "");

    let scripts = [first, compat, restricted, other_project, main];
    fixture.pool.allow_sharing(scripts.clone());
    for script in &scripts {
        state(&fixture, script, "create").await;
    }

    assert_eq!(fixture.pool.process_count(), scripts.len());
}

#[needs(deno)]
#[tokio::test]
async fn failed_load_fails_only_its_own_calls() {
    for (top, expected) in [
        ("throw new Error('at the top');", "Startup failed: at the top"),
        ("import './missing.ts';", "missing.ts"),
        ("const = 1;", "neighbour.ts"),
        ("Deno.readTextFileSync('secret');", "missing a permission"),
    ] {
        let (fixture, correct, broken) = with_neighbour(top, "");

        for _ in 0..2 {
            let (error, result) = tokio::join!(read_error(&fixture, &broken), state(&fixture, &correct, "read"));
            assert!(error.contains(expected), "{error}");
            assert_eq!(result["name"], "correct");
        }
        assert_eq!(fixture.pool.process_count(), 1);
    }
}

#[needs(deno)]
#[tokio::test]
async fn waiting_scripts_survive_a_fatal_load() {
    for (ending, expected) in [("Deno.exit(7)", "exit code 7"), ("await new Promise(() => {})", "timed out")] {
        let fixture = PoolFixture::new(Limits { start: Duration::from_secs(8), ..Limits::default() });
        let top = format!("console.log('loading'); await new Promise((done) => setTimeout(done, 500)); {ending};");
        let broken = write_script(&fixture, "broken", &top, "");
        let correct = write_script(&fixture, "correct", "", "");
        fixture.pool.allow_sharing([correct.clone(), broken.clone()]);

        let later_read = async {
            fixture.log.wait_for("broken.ts: loading").await;
            state(&fixture, &correct, "read").await
        };
        let (error, result) = tokio::join!(read_error(&fixture, &broken), later_read);

        assert!(error.contains(expected), "{error}");
        assert_eq!(result["name"], "correct");
    }
}

#[needs(deno)]
#[tokio::test]
async fn failed_call_is_not_repeated() {
    let (fixture, _, failing) = with_neighbour("let calls = 0;", "throw new Error(`call ${++calls}`)");

    for expected in ["call 1", "call 2"] {
        let error = read_error(&fixture, &failing).await;
        assert!(error.contains(expected) && error.contains("nested/neighbour.ts:"), "{error}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn exit_keeps_the_ids_of_other_scripts() {
    let fixture = PoolFixture::new(Limits::default());
    let body = "await call.reportId('made'); console.log('reported'); await new Promise(() => {})";
    let creating = write_script(&fixture, "creating", "", body);
    let exiting = write_script(&fixture, "exiting", "", "Deno.exit(7)");
    fixture.pool.allow_sharing([creating.clone(), exiting.clone()]);

    let id = ReportedId::default();
    let mut record = CallRecord::default();
    record.reported_id = Some(id.clone());

    let params = json!({ "props": {} });
    let options = CallOptions::default();
    let exit = async {
        fixture.log.wait_for("creating.ts: reported").await;
        read_error(&fixture, &exiting).await
    };
    let (created, _) =
        tokio::join!(fixture.pool.call_with_record(&creating, "create", &params, &options, &record), exit);

    assert!(created.unwrap_err().to_string().contains("exit code 7"));
    assert_eq!(id.get().as_deref(), Some("made"));
}

#[needs(deno)]
#[tokio::test]
async fn edited_script_is_reloaded() {
    let (fixture, first, second) = with_neighbour("", "");
    state(&fixture, &first, "read").await;
    state(&fixture, &second, "read").await;

    write_script(&fixture, "nested/neighbour", "", "return { state: 'edited' }");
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
    assert_eq!(fixture.pool.process_count(), 2);
}

/// Writes a class whose `configure` counts its calls in the file `logins`, and then runs `body`.
fn write_login(fixture: &PoolFixture, body: &str) -> ScriptSpec {
    let logins = fixture.dir.path().join("logins");
    let options =
        format!("async configure() {{ Deno.writeTextFileSync({logins:?}, 'x', {{ append: true }}); {body} }}");

    let mut spec = write_class(fixture, "login", LIBRARY, &options);
    spec.permissions.allow.push("write".into());
    spec
}

#[needs(deno)]
#[tokio::test]
async fn configure_that_threw_is_not_repeated() {
    let cases = [
        (true, "throw new Error('no')", false),
        (false, "throw new Error('no')", false),
        (false, "throw new DOMException('slow', 'TimeoutError')", true),
        (false, "Deno.exit(1)", true),
    ];

    for (is_shared, body, repeats) in cases {
        let fixture = PoolFixture::new(Limits::default());
        let spec = write_login(&fixture, body);
        if is_shared {
            let other = ScriptSpec { script: write_script(&fixture, "other", "", "").script, ..spec.clone() };
            fixture.pool.allow_sharing([spec.clone(), other]);
        }

        for _ in 0..2 {
            let errors = futures::future::join_all((0..3).map(|_| read_error(&fixture, &spec))).await;
            assert!(errors.iter().all(|error| error.contains("Failed to configure")), "{errors:?}");
        }

        let logins = std::fs::read(fixture.dir.path().join("logins")).unwrap().len();
        assert_eq!(logins > 1, repeats, "{is_shared} {body}");
        assert_eq!(fixture.pool.is_shared(&spec), is_shared);
    }
}

#[needs(deno)]
#[tokio::test]
async fn pinned_process_is_never_idle() {
    for is_shared in [true, false] {
        let idle = Duration::from_millis(50);
        let fixture = PoolFixture::new(Limits { idle, ..Limits::default() });
        let spec = write_script(&fixture, "tunnel", "", "");
        if is_shared {
            fixture.pool.allow_sharing([spec.clone(), write_script(&fixture, "other", "", "")]);
        }

        let pin = fixture.pool.pin(&spec);
        let first = state(&fixture, &spec, "read").await["pid"].take();
        tokio::time::sleep(4 * idle).await;
        assert_eq!(state(&fixture, &spec, "read").await["pid"], first);

        drop(pin);
        while state(&fixture, &spec, "read").await["pid"] == first {
            tokio::time::sleep(4 * idle).await;
        }
    }
}

#[needs(deno)]
#[tokio::test]
async fn script_saved_while_loading_restarts_once() {
    let top = "Deno.writeTextFileSync(new URL('loads', import.meta.url), 'x', { append: true });
               await new Promise((resolve) => setTimeout(resolve, 500));";
    let fixture = PoolFixture::new(Limits::default());
    let mut specs = [write_script(&fixture, "saved", top, ""), write_script(&fixture, "other", "", "")];
    specs.iter_mut().for_each(|spec| spec.permissions.allow.push("write".into()));
    fixture.pool.allow_sharing(specs.clone());

    let loads = fixture.dir.path().join("loads");
    let save_and_call = async {
        while !loads.exists() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        write_script(&fixture, "saved", top, "// Edited\n");
        state(&fixture, &specs[0], "read").await
    };
    tokio::join!(state(&fixture, &specs[0], "read"), save_and_call);

    assert_eq!(std::fs::read(loads).unwrap().len(), 2);
}
