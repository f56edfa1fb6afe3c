//! The collector with a real Deno.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;

use denobridge_core::Call;
use denobridge_deno::DenoSource;
use denobridge_process::children::WatcherProgram;
use denobridge_script_provider::package::Kind;
use denobridge_test_macros::needs;
use serde_json::json;

use super::*;

/// A folder of scripts, a cache, and a Deno whose starts are counted.
struct CollectorFixture {
    temp: tempfile::TempDir,
    deno: PathBuf,
    limit: Duration,
}

impl CollectorFixture {
    fn new(files: &[(&str, &str)]) -> Self {
        let temp = tempfile::tempdir().unwrap();
        let deno = temp.path().join("counted-deno");
        let starts = temp.path().join("starts");
        let script = format!(
            "#!/bin/sh\necho \"$*\" >> '{}'\nexec '{}' \"$@\"\n",
            starts.display(),
            denobridge_test_support::deno().display()
        );
        denobridge_test_support::write_executable(&deno, script).unwrap();
        let fixture = Self { temp, deno, limit: Duration::from_secs(60) };
        fixture.write("deno.json", &json!({ "imports": { "sdk": sdk_url() } }).to_string());
        files.iter().for_each(|(name, text)| fixture.write(name, text));
        fixture
    }

    fn package_dir(&self) -> PathBuf {
        self.temp.path().join("infra")
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.package_dir().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// The starts to ask scripts, apart from those that ask Deno for its version or a module graph.
    fn collector_invocations(&self) -> Vec<String> {
        let mut starts = self.deno_invocations();
        starts.retain(|arguments| arguments != "--version" && !arguments.starts_with("info "));
        starts
    }

    fn deno_invocations(&self) -> Vec<String> {
        let text = fs::read_to_string(self.temp.path().join("starts")).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    fn collector(&self) -> Collector {
        Collector::new(CollectorOptions {
            deno: DenoSearch {
                source: DenoSource::from_environment(self.deno.to_str()),
                ..DenoSearch::from_environment()
            }
            .into(),
            cache: Some(self.temp.path().join("cache")),
            limit: self.limit,
            watcher: Watcher::new(WatcherProgram::None),
        })
    }

    async fn collect(&self, files: &[&str]) -> Vec<Outcome> {
        let files: Vec<String> = files.iter().map(|file| (*file).to_owned()).collect();
        let collected = self.collector().collect(&Call::new(), &self.package_dir(), None, &files).await.unwrap();
        assert!(collected.iter().map(|script| &script.file).eq(&files));
        collected.into_iter().map(|script| script.outcome).collect()
    }
}

fn sdk_url() -> String {
    Url::from_file_path(denobridge_test_support::project_root().join("libraries/typescript/mod.ts")).unwrap().into()
}

fn expect_description(outcome: &Outcome) -> &Description {
    match outcome {
        Outcome::Described(description) => description,
        other => panic!("{other:?}"),
    }
}

fn expect_failure(outcome: &Outcome) -> &str {
    match outcome {
        Outcome::Failed(message) => message,
        other => panic!("{other:?}"),
    }
}

const ACTION_SCRIPT: &str = r#"
import { ActionProvider } from "sdk";
console.log("loading");
export default new ActionProvider({ invoke() {} }, {
  name: "Act",
  schema: { props: { type: "object", properties: { size: { type: "integer", default: 12345678901234567 } } } },
});
"#;

/// A script without the library, which answers as `ANSWER` says.
fn raw_script(response: &str) -> String {
    format!(
        r#"
        const answers: Record<string, unknown> = {{ health: {{ result: {{ ok: true }} }}, schema: {response} }};
        for await (const text of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {{
          const {{ id, method }} = JSON.parse(text);
          console.log(JSON.stringify({{ jsonrpc: "2.0", id, ...answers[method] as object }}, null, 2));
        }}
        "#
    )
}

#[needs(deno)]
#[tokio::test]
async fn classifies_all_scripts_in_one_process() {
    let fixture = CollectorFixture::new(&[
        ("action.ts", ACTION_SCRIPT),
        ("bare.ts", "import { ActionProvider } from 'sdk';\nnew ActionProvider({ invoke() {} });"),
        ("hand.ts", &raw_script(r#"{ result: { kind: "datasource", state: { type: "object" } } }"#)),
        ("hand_bare.ts", &raw_script("{ error: { code: -32601, message: 'none' } }")),
        ("helper.ts", "export { default as action } from './action.ts';"),
        ("served.ts", "export default { fetch: () => new Response('{}') };"),
        (
            "served_described.ts",
            r#"export default { fetch(request: Request) {
              return new URL(request.url).pathname === "/schema" ? Response.json({ kind: "action" }) : new Response();
            } };"#,
        ),
        ("tool.ts", "Deno.exit(0);"),
    ]);
    let files =
        ["helper.ts", "action.ts", "bare.ts", "hand.ts", "hand_bare.ts", "served.ts", "served_described.ts", "tool.ts"];
    let found = fixture.collect(&files).await;
    assert_eq!(found[0], Outcome::NotAScript, "it imports a script, and is none");
    let action = expect_description(&found[1]);
    assert_eq!((action.kind, action.name.as_deref()), (Kind::Action, Some("Act")));
    assert_eq!(action.props.as_ref().unwrap()["properties"]["size"]["type"], "integer");
    assert_eq!(found[2], Outcome::Undescribed);
    assert_eq!(expect_description(&found[3]).kind, Kind::Datasource);
    assert_eq!((&found[4], &found[5]), (&Outcome::Undescribed, &Outcome::Undescribed));
    assert_eq!(expect_description(&found[6]).kind, Kind::Action);
    assert_eq!(found[7], Outcome::NotAScript);
    assert_eq!(fixture.collector_invocations().len(), 1);
}

#[needs(deno)]
#[tokio::test]
async fn isolates_script_failures() {
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let host = server.local_addr().unwrap().to_string();
    let mut fixture = CollectorFixture::new(&[
        ("exits.ts", "Deno.exit(3);"),
        ("good.ts", ACTION_SCRIPT),
        ("imports.ts", &format!("import 'http://{host}/a.ts';")),
        ("late.ts", "await new Promise((resolve) => setTimeout(resolve, 1_000_000));"),
        ("missing.ts", "import './nowhere.ts';"),
        ("reads.ts", "Deno.readTextFileSync('good.ts');"),
        ("sick.ts", &raw_script("{}").replace("{ ok: true }", "{ ok: false }")),
        ("syntax.ts", "const = 1;"),
        ("throws.ts", "\nthrow new TypeError('no such thing');"),
        ("throws_later.ts", "setTimeout(() => { throw new Error('late'); }); await new Promise(() => {});"),
        (
            "two.ts",
            "import { ActionProvider } from 'sdk';\nfor (let i = 0; i < 2; i++) new ActionProvider({ invoke() {} });",
        ),
        ("wrong.ts", &raw_script("{ result: { kind: 'bucket' } }")),
    ]);
    fixture.limit = Duration::from_secs(8);
    let files = [
        "exits.ts",
        "imports.ts",
        "late.ts",
        "missing.ts",
        "reads.ts",
        "sick.ts",
        "syntax.ts",
        "throws.ts",
        "throws_later.ts",
        "two.ts",
        "wrong.ts",
        "good.ts",
    ];
    let found = fixture.collect(&files).await;
    assert_eq!(expect_description(&found[11]).kind, Kind::Action);
    let place = Url::from_file_path(fixture.package_dir()).unwrap();
    let reported = files.iter().zip(&found).take(11);
    let reported = reported.map(|(file, outcome)| {
        format!("{file}: {}\n", expect_failure(outcome).replace(place.as_str(), "file:///FOLDER"))
    });
    insta::assert_snapshot!(reported.collect::<String>().replace(&host, "HOST"));
}

#[needs(deno)]
#[tokio::test]
async fn blocking_script_restarts_deno() {
    let mut fixture = CollectorFixture::new(&[("busy.ts", "for (;;);"), ("good.ts", ACTION_SCRIPT)]);
    fixture.limit = Duration::from_secs(8);
    let found = fixture.collect(&["busy.ts", "good.ts"]).await;
    assert!(
        expect_failure(&found[0])
            .starts_with("timed out after 8s waiting for the schema (timeout set by DENOBRIDGE_DESCRIBE_")
    );
    assert_eq!(expect_description(&found[1]).kind, Kind::Action);
    assert_eq!(fixture.collector_invocations().len(), 2);
}

#[needs(deno)]
#[tokio::test]
async fn starts_deno_once_then_uses_cache() {
    let names: Vec<String> = (0..100).map(|number| format!("script{number}.ts")).collect();
    let fixture = CollectorFixture::new(&names.iter().map(|name| (name.as_str(), ACTION_SCRIPT)).collect::<Vec<_>>());
    let files: Vec<&str> = names.iter().map(String::as_str).collect();
    let first = fixture.collect(&files).await;
    assert_eq!(first.iter().map(expect_description).count(), 100);
    assert_eq!(fixture.collector_invocations().len(), 1);
    let cold = fixture.deno_invocations();
    assert_eq!(fixture.collect(&files).await, first);
    assert_eq!(fixture.deno_invocations(), cold, "known");
    fixture.write("script7.ts", &ACTION_SCRIPT.replace("\"Act\"", "\"Other\""));
    assert_eq!(expect_description(&fixture.collect(&files).await[7]).name.as_deref(), Some("Other"));
    assert_eq!(fixture.collector_invocations().len(), 2, "changed");
}

#[needs(deno)]
#[tokio::test]
async fn computed_imports_are_never_stale() {
    // Deno denies the imports that the fingerprint cannot follow.
    for (specifier, expected) in [
        ("`./parts/${part}.ts`", "New"),
        ("'./parts/' + part + '.ts'", "New"),
        ("['.', 'parts', part + '.ts'].join('/')", "Denied"),
        ("`${import.meta.dirname}/parts/${part}.ts`", "Denied"),
        ("`file://${import.meta.dirname}/parts/${part}.ts`", "Denied"),
    ] {
        let load = format!(
            "const part = 'a'; const {{ name }} = await import({specifier}).catch(() => ({{ name: 'Denied' }}));"
        );
        let script = load + &ACTION_SCRIPT.replace("\"Act\"", "name");
        let fixture = CollectorFixture::new(&[("a.ts", &script), ("parts/a.ts", "export const name = 'Old';")]);
        fixture.collect(&["a.ts"]).await;

        fixture.write("parts/a.ts", "export const name = 'New';");
        let found = fixture.collect(&["a.ts"]).await;
        assert_eq!(expect_description(&found[0]).name.as_deref(), Some(expected), "{specifier}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn failures_are_not_cached() {
    let fixture = CollectorFixture::new(&[("a.ts", "import './later.ts';")]);
    expect_failure(&fixture.collect(&["a.ts"]).await[0]);
    fixture.write("later.ts", "");
    assert_eq!(fixture.collect(&["a.ts"]).await, [Outcome::NotAScript]);
}

#[needs(deno)]
#[tokio::test]
async fn subdir_uses_own_config() {
    let fixture = CollectorFixture::new(&[
        ("a.ts", "import 'one';"),
        ("inner/b.ts", "import 'two';"),
        ("inner/deno.json", r#"{ "imports": { "two": "../empty.ts" } }"#),
        ("empty.ts", ""),
    ]);
    fixture.write("deno.json", r#"{ "imports": { "one": "./empty.ts" } }"#);
    assert_eq!(fixture.collect(&["a.ts", "inner/b.ts"]).await, [Outcome::NotAScript, Outcome::NotAScript]);
    assert_eq!(fixture.collector_invocations().len(), 2);
}

#[needs(deno)]
#[tokio::test]
async fn reports_invalid_configuration_once() {
    let fixture = CollectorFixture::new(&[("a.ts", "")]);
    fixture.write("deno.json", "{");
    let files = ["a.ts".to_owned()];
    let error = fixture.collector().collect(&Call::new(), &fixture.package_dir(), None, &files).await.unwrap_err();
    assert!(matches!(&error, CollectError::Ended { .. }), "{error}");
    assert!(error.to_string().contains("deno.json"), "{error}");
}

#[needs(deno)]
#[tokio::test]
async fn collects_remote_scripts_by_url() {
    let fixture = CollectorFixture::new(&[]);
    let server = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let addresses = ["a.ts", "none.ts"].map(|file| format!("http://{}/{file}", server.local_addr().unwrap()));
    std::thread::spawn(move || {
        for mut stream in server.incoming().flatten() {
            let head: String =
                BufReader::new(&stream).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
            let (status, body) = match head.split(' ').nth(1) {
                Some("/a.ts") => (200, "import './b.ts';"),
                Some("/b.ts") => (200, ""),
                _ => (404, ""),
            };
            let _ = write!(stream, "HTTP/1.1 {status} -\r\nConnection: close\r\n\r\n{body}");
        }
    });
    let found = fixture.collector().collect_remote(&Call::new(), None, &addresses).await.unwrap();
    assert_eq!(found[0].outcome, Outcome::NotAScript);
    assert!(expect_failure(&found[1].outcome).contains("none.ts"), "{found:?}");
}

#[needs(deno)]
#[tokio::test]
async fn cancellation_returns_promptly() {
    let fixture =
        CollectorFixture::new(&[("late.ts", "await new Promise((resolve) => setTimeout(resolve, 1_000_000));")]);
    let call = Call::new();
    let (collector, files) = (fixture.collector(), ["late.ts".to_owned()]);
    let dir = fixture.package_dir();
    let (outcome, ()) = tokio::join!(collector.collect(&call, &dir, None, &files), async {
        let started = std::time::Instant::now();
        while fixture.collector_invocations().is_empty() {
            assert!(started.elapsed() < fixture.limit, "Deno was never started");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        call.cancellation().cancel();
    });
    assert!(matches!(outcome, Err(CollectError::Cancelled)));
}

#[needs(deno)]
#[tokio::test]
async fn scripts_see_facts_but_no_variables() {
    let script = r#"
        import os from "node:os";
        import process, { env } from "node:process";
        import { ActionProvider } from "sdk";

        os.cpus(), os.hostname(), os.release(), process.getuid(), process.umask();
        process.env.OWN = "own";

        const seen = [Deno.env.get("PATH"), process.env.HOME, env.PATH, { ...env }, os.homedir()];
        new ActionProvider({ invoke() {} }, { schema: { props: { type: "object", examples: seen } } });
    "#;
    let fixture = CollectorFixture::new(&[("facts.ts", script), ("network.ts", "Deno.networkInterfaces();")]);

    let found = fixture.collect(&["facts.ts", "network.ts"]).await;

    let props = expect_description(&found[0]).props.as_ref().unwrap();
    assert_eq!(props["examples"], json!([null, null, null, { "OWN": "own" }, "~"]));
    assert!(expect_failure(&found[1]).contains("sys=networkInterfaces"));
}

#[needs(deno)]
#[tokio::test]
async fn background_work_fails_no_script() {
    let pause = "await new Promise((resolve) => setTimeout(resolve, 50));";

    for work in ["Deno.readTextFile('a')", "{ throw 'no stack'; }", "Deno.exit(1)", "process.exit(1)"] {
        let fixture = CollectorFixture::new(&[
            ("client.ts", &format!("export const client = setInterval(() => {work}, 1); {pause}")),
            ("owner.ts", &format!("import './client.ts'; {pause} {ACTION_SCRIPT}")),
            ("other.ts", &format!("{pause} {ACTION_SCRIPT}")),
            ("plain.ts", pause),
        ]);

        let found = fixture.collect(&["client.ts", "owner.ts", "other.ts", "plain.ts"]).await;

        assert!(
            matches!(
                found[..],
                [Outcome::NotAScript, Outcome::Described(_), Outcome::Described(_), Outcome::NotAScript]
            ),
            "{work}: {found:?}"
        );
    }
}

#[needs(deno)]
#[tokio::test]
async fn hints_name_the_library_or_variable() {
    let fixture = CollectorFixture::new(&[
        ("package.json", r#"{ "dependencies": { "@acme/addon": "1" } }"#),
        ("node_modules/@acme/addon/package.json", r#"{ "name": "@acme/addon", "version": "1.0.0" }"#),
        ("node_modules/@acme/addon/index.js", "require('os').networkInterfaces();"),
        ("library.ts", "import '@acme/addon';"),
        ("variable.ts", "if (!process.env.TOKEN) throw new Error('no token');"),
    ]);

    let found = fixture.collect(&["library.ts", "variable.ts"]).await;

    assert!(expect_failure(&found[0]).contains(r#"await import("@acme/addon")"#), "{found:?}");
    assert!(expect_failure(&found[1]).contains("code that requires TOKEN into"), "{found:?}");
}

#[needs(deno)]
#[tokio::test]
async fn deep_schema_error_names_the_limit() {
    let script = |levels: usize| {
        let props = format!("{}{{}}{}", "{ properties: { a: ".repeat(levels), " } }".repeat(levels));
        raw_script(&format!("{{ result: {{ kind: 'action', props: {props} }} }}"))
    };
    let fixture = CollectorFixture::new(&[("deep.ts", &script(200)), ("shallow.ts", &script(60))]);

    let found = fixture.collect(&["deep.ts", "shallow.ts"]).await;
    let message = expect_failure(&found[0]);
    assert!(message.contains("recursion limit exceeded") && message.contains("at most 60 levels"), "{message}");
    assert_eq!(expect_description(&found[1]).kind, Kind::Action);
}
