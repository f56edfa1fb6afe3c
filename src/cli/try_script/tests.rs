//! Runs `denobridge try` with a real script and Deno. Snapshots omit the folder and durations.

use std::io::{self, Write};
use std::path::Path;
use std::sync::{Arc, Mutex};

use clap::Parser;
use denobridge_process::children::{Watcher, WatcherProgram};
use denobridge_script_provider::generic::Runtime;
use denobridge_test_macros::needs;
use denobridge_test_support::deno;
use serde_json::{Value as Json, json};
use tokio_util::sync::CancellationToken;

use super::{InterruptHandler, Printer, Style, TryArgs, run_with};

#[derive(Parser)]
struct TestCli {
    #[command(flatten)]
    arguments: TryArgs,
}

#[derive(Clone, Default)]
struct SharedBuffer(Arc<Mutex<Vec<u8>>>);

impl Write for SharedBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A folder with the script of these tests in it.
struct Fixture(tempfile::TempDir);

impl Fixture {
    fn new() -> Self {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("note.ts"), include_str!("testdata/note.ts")).unwrap();
        Self(dir)
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    fn props(&self, name: &str, text: &str) -> Json {
        json!({ "path": self.path(name), "text": text })
    }

    /// Runs the command; whether all was well, and what it showed.
    async fn run(&self, arguments: &[&str]) -> (bool, String) {
        self.run_until(&CancellationToken::new(), arguments).await
    }

    async fn run_until(&self, stop: &CancellationToken, arguments: &[&str]) -> (bool, String) {
        let (script, deno) = (self.path("note.ts"), deno());
        let mut fixed = vec!["try", &script, "--deno", deno.to_str().unwrap()];
        if !self.0.path().join("deno.json").exists() {
            fixed.extend(["--config-file", "/dev/null"]);
        }
        let arguments = TestCli::parse_from(fixed.iter().chain(arguments)).arguments;
        let shown = SharedBuffer::default();
        let printer = Arc::new(Printer::new(Box::new(shown.clone()), Style::PLAIN, arguments.verbosity()));
        // A test program is no watcher.
        let runtime = Runtime::with_watcher(Watcher::new(WatcherProgram::None));
        let mut interrupts = InterruptHandler::default();
        interrupts.stop = stop.clone();
        let good = run_with(&arguments, &printer, &interrupts, &runtime).await;
        let shown = String::from_utf8(shown.0.lock().unwrap().clone()).unwrap();
        assert_eq!(shown.contains("│ starting "), arguments.verbose && shown.contains('→'), "{shown}");
        if shown.contains("→ create ") {
            assert!(shown.contains("  │ writing "), "the script's own words are missing in\n{shown}");
        }
        (good, self.normalize(&shown))
    }

    /// Without what differs from run to run.
    fn normalize(&self, shown: &str) -> String {
        let shown = shown.replace(self.0.path().to_str().unwrap(), "FOLDER");
        let times = regex::Regex::new(r"\(\d+ ms\)").unwrap();
        let shown = times.replace_all(&shown, "(N ms)");
        // Log lines come by another pipe than answers: their place among them is not certain.
        let kept = shown.lines().filter(|line| !line.starts_with("  │ "));
        kept.collect::<Vec<_>>().join("\n")
    }

    /// Runs a step with a state file.
    async fn run_step(&self, props: &Json, more: &[&str]) -> (bool, String) {
        let (props, state) = (props.to_string(), self.path("state.json"));
        let fixed = ["--allow", "read,write", "--state", &state, "--props", &props];
        self.run(&fixed.iter().chain(more).copied().collect::<Vec<_>>()).await
    }
}

fn planned_action(shown: &str) -> &str {
    shown.lines().find_map(|line| line.strip_prefix("plan: ")).unwrap_or_else(|| panic!("no plan in\n{shown}"))
}

#[needs(deno)]
#[tokio::test]
async fn runs_full_lifecycle() {
    let fixture = Fixture::new();
    let versions = [fixture.props("a", "one"), fixture.props("a", "two"), fixture.props("b", "two")]
        .map(|props| props.to_string());
    let (good, shown) = fixture
        .run(&["--allow", "read,write", "--props", &versions[0], "--then", &versions[1], "--then", &versions[2]])
        .await;
    insta::assert_snapshot!(shown);
    assert!(good);
    assert!(!Path::new(&fixture.path("a")).exists() && !Path::new(&fixture.path("b")).exists());
}

#[needs(deno)]
#[tokio::test]
async fn detects_drift_on_read() {
    let fixture = Fixture::new();
    let mut props = fixture.props("a", "one");
    props["mischief"] = json!("drift");
    let (good, shown) = fixture.run(&["--allow", "read,write", "--props", &props.to_string()]).await;
    insta::assert_snapshot!(shown);
    assert!(!good);
    assert!(!Path::new(&fixture.path("a")).exists(), "what was made is deleted also when something went wrong");
}

#[needs(deno)]
#[tokio::test]
async fn cleans_up_partial_create() {
    let fixture = Fixture::new();
    let mut props = fixture.props("a", "one");
    props["mischief"] = json!("half");
    let (good, shown) = fixture.run(&["--allow", "read,write", "--props", &props.to_string()]).await;
    insta::assert_snapshot!(shown);
    assert!(!good);
    assert!(!Path::new(&fixture.path("a")).exists());
}

#[needs(deno)]
#[tokio::test]
async fn reports_exception_and_missing_permission() {
    let fixture = Fixture::new();
    let mut props = fixture.props("a", "one");
    let (good, shown) = fixture.run(&["--allow", "read", "--props", &props.to_string()]).await;
    insta::assert_snapshot!("a_missing_permission", shown);
    assert!(!good);
    props["mischief"] = json!("throw");
    let (good, shown) = fixture.run(&["--allow-all", "--props", &props.to_string()]).await;
    insta::assert_snapshot!("a_throw", shown);
    assert!(!good);
}

#[needs(deno)]
#[tokio::test]
async fn runs_steps_with_state_file() {
    let fixture = Fixture::new();
    let (one, two) = (fixture.props("a", "one"), fixture.props("a", "two"));
    let file = fixture.path("a");
    let (good, shown) = fixture.run_step(&one, &["--plan"]).await;
    assert!(good && planned_action(&shown) == "create" && !Path::new(&file).exists(), "{shown}");
    assert!(!Path::new(&fixture.path("state.json")).exists(), "a plan stores nothing");
    let (good, shown) = fixture.run_step(&one, &[]).await;
    assert!(good && std::fs::read_to_string(&file).unwrap() == "one", "{shown}");
    let (good, shown) = fixture.run_step(&one, &[]).await;
    assert!(good && planned_action(&shown) == "no change", "{shown}");
    let (good, shown) = fixture.run_step(&two, &[]).await;
    assert!(good && planned_action(&shown) == "update" && std::fs::read_to_string(&file).unwrap() == "two", "{shown}");
    std::fs::write(&file, "edited").unwrap();
    let (good, shown) = fixture.run_step(&two, &["--refresh"]).await;
    assert!(good && shown.contains(r#"~ props.text = "two" -> "edited""#), "{shown}");
    let (good, shown) = fixture.run_step(&two, &[]).await;
    assert!(good && planned_action(&shown) == "update" && std::fs::read_to_string(&file).unwrap() == "two", "{shown}");
    let (good, shown) = fixture.run_step(&fixture.props("b", "two"), &[]).await;
    assert!(good && planned_action(&shown) == "replace" && !Path::new(&file).exists(), "{shown}");
    std::fs::remove_file(fixture.path("b")).unwrap();
    let (good, shown) = fixture.run_step(&fixture.props("b", "two"), &[]).await;
    assert!(good && shown.contains("the object no longer exists") && planned_action(&shown) == "create", "{shown}");
    let (good, shown) = fixture.run_step(&two, &["--destroy"]).await;
    assert!(good && !Path::new(&fixture.path("b")).exists(), "{shown}");
    assert!(!Path::new(&fixture.path("state.json")).exists());
    let (good, shown) = fixture.run_step(&two, &["--destroy"]).await;
    assert!(good && shown.contains("there is nothing to delete"), "{shown}");
}

#[needs(deno)]
#[tokio::test]
async fn plan_is_empty_after_import() {
    let fixture = Fixture::new();
    let file = fixture.path("a");
    std::fs::write(&file, "one").unwrap();
    let props = fixture.props("a", "one");
    let (good, shown) = fixture.run_step(&props, &["--import", &file]).await;
    assert!(good && shown.contains("✓ imported"), "{shown}");
    let (good, shown) = fixture.run_step(&props, &["--plan"]).await;
    assert!(good && planned_action(&shown) == "no change", "{shown}");
    let (good, shown) = fixture.run_step(&props, &["--import", &file]).await;
    assert!(!good && shown.contains("already tracks an object"), "{shown}");
}

#[needs(deno)]
#[tokio::test]
async fn stores_and_replaces_partially_created_object() {
    let fixture = Fixture::new();
    let mut props = fixture.props("a", "one");
    props["mischief"] = json!("half");
    let (good, shown) = fixture.run_step(&props, &[]).await;
    assert!(!good && Path::new(&fixture.path("state.json")).exists(), "{shown}");
    let (good, shown) = fixture.run_step(&fixture.props("a", "one"), &["--plan"]).await;
    assert!(good && planned_action(&shown) == "replace" && shown.contains("tainted by a failed create"), "{shown}");
}

#[needs(deno)]
#[tokio::test]
async fn interrupt_waits_for_create_and_stores_it() {
    let fixture = Fixture::new();
    let (good, _) = fixture.run_step(&fixture.props("a", "one"), &[]).await;
    assert!(good);
    let before = std::fs::read(fixture.path("state.json")).unwrap();
    let mut props = fixture.props("b", "two");
    props["mischief"] = json!("slow");
    let (props, state, stop) = (props.to_string(), fixture.path("other.json"), CancellationToken::new());
    let interrupt = async {
        while !Path::new(&fixture.path("b")).exists() {
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
        stop.cancel();
    };
    let arguments = ["--allow", "read,write", "--state", &state, "--props", &props];
    let ((good, shown), ()) = tokio::join!(fixture.run_until(&stop, &arguments), interrupt);

    assert!(good && shown.contains("✓ created"), "{shown}");
    assert!(std::fs::read_to_string(&state).unwrap().contains("length"), "{shown}");
    assert_eq!(std::fs::read(fixture.path("state.json")).unwrap(), before);
}

#[needs(deno)]
#[tokio::test]
async fn redacts_secrets() {
    let fixture = Fixture::new();
    let props = fixture.props("a", "one").to_string();
    let secret = r#"{"pin":"canary-8471"}"#;
    let (good, shown) =
        fixture.run(&["--allow", "read,write", "--props", &props, "--write-only-props", secret, "--verbose"]).await;
    assert!(good && shown.contains("(sensitive)"), "{shown}");
    assert!(!shown.contains("canary"), "{shown}");
}

#[needs(deno)]
#[tokio::test]
async fn rejects_invalid_arguments_before_running() {
    let fixture = Fixture::new();
    let cases: [(&[&str], &str); 4] = [
        (&["--props", "{"], "--props: invalid JSON"),
        (&["--props", "[1]"], "--props: a JSON object is required"),
        (&["--props-file", "nowhere.json"], "failed to read --props-file nowhere.json"),
        (&["--allow", "wrte"], "\"wrte\" is not a Deno permission"),
    ];
    for (arguments, expected) in cases {
        let (good, shown) = fixture.run(arguments).await;
        assert!(!good && shown.contains(expected), "{arguments:?}: {shown}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn grants_only_the_requested_permissions() {
    let fixture = Fixture::new();
    let props = fixture.props("a", "one").to_string();

    for (requests, is_enough) in [(json!(["read", "write"]), true), (json!(["read"]), false)] {
        let manifest = json!({ "permissions": { "note.ts": requests, "other.ts": ["write"] } });
        std::fs::write(fixture.path("denobridge.json"), manifest.to_string()).unwrap();

        let (has_passed, shown) = fixture.run(&["--allow-requested", "--props", &props]).await;
        assert_eq!(has_passed, is_enough, "{shown}");
    }
}

#[needs(deno)]
#[tokio::test]
async fn undefined_method_is_shown_only_if_verbose() {
    let fixture = Fixture::new();
    let script = include_str!("testdata/note.ts").replace("case \"modifyPlan\"", "case \"other\"");
    std::fs::write(fixture.path("note.ts"), script).unwrap();
    let props = fixture.props("a", "one").to_string();

    let (has_passed, shown) = fixture.run(&["--allow", "read,write", "--props", &props]).await;
    assert!(has_passed && shown.contains("→ create ") && !shown.contains("modifyPlan"), "{shown}");

    let (_, shown) = fixture.run(&["--allow", "read,write", "--props", &props, "--verbose"]).await;
    assert!(shown.contains("modifyPlan is not implemented"), "{shown}");
}

#[needs(deno)]
#[tokio::test]
async fn explains_byte_order_mark_in_config() {
    let fixture = Fixture::new();
    let props = fixture.props("a", "one").to_string();

    for (config, is_valid) in [(&b"{}"[..], true), (b"\xef\xbb\xbf{}", false), (b"\xff\xfe{\0}\0", false)] {
        std::fs::write(fixture.path("deno.json"), config).unwrap();

        let (has_passed, shown) = fixture.run(&["--plan", "--props", &props]).await;
        assert_eq!(has_passed, is_valid, "{shown}");
        assert_eq!(shown.contains("starts with a byte order mark"), !is_valid, "{shown}");
    }
}
