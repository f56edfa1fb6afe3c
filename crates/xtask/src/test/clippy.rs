//! Builds the workspace with Clippy as its compiler. A separate `cargo clippy` would analyze every crate a second time.

use std::io::{BufRead, BufReader};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use serde_json::Value as Json;

use crate::project::Project;

/// Builds every target of a [`Project::with_clippy`], and fails if there is a warning.
pub(super) fn build(project: &Project) -> Result<()> {
    let mut cargo = project.cargo();
    cargo.args(["build", "--workspace", "--lib", "--bins", "--tests", "--examples", "--keep-going"]);
    cargo.arg("--message-format=json").stdout(Stdio::piped());

    let mut child = cargo.spawn().context("failed to run Cargo")?;
    let messages = child.stdout.take().context("Cargo's output is not piped")?;

    // Cargo repeats the warnings of a crate that it does not rebuild.
    let mut has_warnings = false;
    for line in BufReader::new(messages).lines() {
        let Ok(message) = serde_json::from_str::<Json>(&line?) else { continue };

        if let Some(diagnostic) = message["message"]["rendered"].as_str() {
            eprintln!("{diagnostic}");
            has_warnings = true;
        }
    }

    ensure!(child.wait()?.success(), "the build failed");
    ensure!(!has_warnings, "the build has warnings");
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use denobridge_test_macros::needs;

    use super::*;

    #[needs(clippy)]
    #[test]
    fn fails_until_a_lint_is_fixed() {
        let dir = tempfile::tempdir().unwrap();
        let project = Project::with_root(dir.path()).with_clippy();
        let manifest = "[package]\nname = \"example\"\nedition = \"2024\"\n[lib]\npath = \"lib.rs\"\n";
        fs::write(project.path("Cargo.toml"), manifest).unwrap();

        fs::write(project.path("lib.rs"), "pub fn one() -> u8 { return 1; }").unwrap();
        for _ in 0..2 {
            assert_eq!(build(&project).unwrap_err().to_string(), "the build has warnings");
        }

        fs::write(project.path("lib.rs"), "pub fn one() -> u8 { 1 }").unwrap();
        build(&project).unwrap();
    }
}
