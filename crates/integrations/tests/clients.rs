//! Runs the Python tests of the client library and example integrations.
// clippy does not see that helpers are part of tests.
#![allow(clippy::panic)]

use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_test_macros::needs;

fn project_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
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

#[needs(python)]
#[test]
fn python_library_tests_pass() {
    run_python_tests("libraries/python");
}

#[needs(python)]
#[test]
fn python_example_tests_pass() {
    run_python_tests("examples/integrations/audit");
    run_python_tests("examples/integrations/notifier");
}
