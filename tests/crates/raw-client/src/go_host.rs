//! Runs `go-client/`, an independent host built on go-plugin and terraform-plugin-go. It calls every procedure of a known
//! provider and prints the responses.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value as Json;
use tokio::process::Command;
use tokio::sync::Mutex;

use crate::with_timeout;

/// The build timeout, which allows for module downloads.
const BUILD_TIMEOUT: Duration = Duration::from_secs(600);

/// Builds the host as `program`, unless this process has done so already.
async fn build(program: &Path) {
    static BUILT: Mutex<BTreeSet<std::path::PathBuf>> = Mutex::const_new(BTreeSet::new());
    let mut built = BUILT.lock().await;
    if built.contains(program) {
        return;
    }
    let mut build = Command::new("go");
    build
        .args(["build", "-mod=readonly", "-o"])
        .arg(program)
        .arg(".")
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/go-client"))
        .kill_on_drop(true);
    let output = tokio::time::timeout(BUILD_TIMEOUT, build.output()).await.expect("the build takes too long");
    let output = output.expect("go must be on PATH for these tests");
    assert!(output.status.success(), "go build:\n{}", String::from_utf8_lossy(&output.stderr));
    built.insert(program.to_owned());
}

/// Builds the host as `program`, runs it in `dir` and returns the responses by procedure. Its `-help` lists the arguments.
pub async fn collect_responses(program: &Path, arguments: &[&str], dir: &Path) -> Json {
    build(program).await;
    let mut run = Command::new(program);
    run.args(arguments).current_dir(dir).stdin(Stdio::null()).kill_on_drop(true);
    let output = with_timeout("the Go host", run.output()).await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap()
}

/// The procedures with unexpected responses.
pub fn mismatched_procedures(actual: &Json, expected: &Json) -> Vec<String> {
    let (actual, expected) = (actual.as_object().unwrap(), expected.as_object().unwrap());
    let names: BTreeSet<&String> = actual.keys().chain(expected.keys()).collect();
    names
        .into_iter()
        .filter(|&name| actual.get(name) != expected.get(name))
        .map(|name| format!("{name}: {:?}, expected {:?}", actual.get(name), expected.get(name)))
        .collect()
}
