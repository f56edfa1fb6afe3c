//! Runs the TypeScript and Python tests of the client libraries and example integrations.
// clippy does not see that helpers are part of tests.
#![allow(clippy::panic)]

use std::path::{Path, PathBuf};
use std::process::Command;

fn project_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

fn run_tests(dir: &str, mut command: Command) {
    let output = command.current_dir(project_root().join(dir)).output();
    let output = output.unwrap_or_else(|error| panic!("{command:?} in {dir}: {error}"));
    let message = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned()).concat();
    assert!(output.status.success(), "{command:?} in {dir}:\n{message}");
}

/// The tests of a folder in Python, of which every warning is an error.
fn run_python_tests(dir: &str) {
    let mut python = Command::new(if cfg!(windows) { "python" } else { "python3" });
    python.args(["-W", "error", "-m", "unittest"]).env("PYTHONDONTWRITEBYTECODE", "1");
    run_tests(dir, python);
}

/// The Deno of the other tests: `DENOBRIDGE_TEST_DENO`, or what `cargo xtask tools` has put into the project.
fn run_deno_tests(dir: &str, tests: &[&str]) {
    let installed = || project_root().join(".tools/bin").join(format!("deno{}", std::env::consts::EXE_SUFFIX));
    let deno = std::env::var_os("DENOBRIDGE_TEST_DENO").map_or_else(installed, PathBuf::from);
    let mut deno = Command::new(deno);
    deno.args(["test", "--quiet", "--allow-all"]).args(tests).env("NO_COLOR", "1");
    run_tests(dir, deno);
}

#[test]
fn typescript_library_tests_pass() {
    run_deno_tests("script-sdk", &["tests/integration_test.ts"]);
}

#[test]
fn python_library_tests_pass() {
    run_python_tests("clients/python");
}

#[test]
fn typescript_example_tests_pass() {
    run_deno_tests("examples", &["integrations"]);
}

#[test]
fn python_example_tests_pass() {
    run_python_tests("examples/integrations/audit");
    run_python_tests("examples/integrations/notifier");
}
