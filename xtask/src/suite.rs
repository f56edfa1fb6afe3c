//! Builds and lists the test executables of the workspace.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Result, bail};
use serde_json::Value;

use crate::process;
use crate::project::Project;
use crate::test;
use crate::tools::ToolPaths;

/// Every test program and the tests in it.
pub(crate) struct TestSuite {
    programs: Vec<TestBinary>,
}

/// A program that Cargo built from one package's library, binary or integration test.
pub(crate) struct TestBinary {
    /// The package, target kind and target name, such as `denobridge test end_to_end`.
    pub label: String,
    executable: PathBuf,
    /// The package directory, in which Cargo would run the executable.
    dir: PathBuf,
    tests: Vec<String>,
}

impl TestSuite {
    /// Builds all test executables and lists their tests.
    pub(crate) fn build(project: &Project) -> Result<Self> {
        let mut build = project.cargo();
        build.args(["test", "--workspace", "--no-run", "--message-format=json-render-diagnostics"]);
        let messages = process::capture(build.stderr(std::process::Stdio::inherit()))?.into_stdout()?;

        let mut programs: Vec<TestBinary> = messages
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .filter_map(|message| parse_test_binary(&message))
            .collect();

        for program in &mut programs {
            let mut command = program.command(project, None, &["--list", "--format", "terse"])?;
            let list = process::capture(&mut command)?.into_stdout()?;
            program.tests = list.lines().filter_map(|line| line.strip_suffix(": test")).map(str::to_owned).collect();
        }

        programs.sort_by(|left, right| left.label.cmp(&right.label));
        Ok(Self { programs })
    }

    /// The test executables.
    pub(crate) fn binaries(&self) -> impl Iterator<Item = &TestBinary> {
        self.programs.iter()
    }
}

/// Parses a Cargo message that describes a test executable.
fn parse_test_binary(message: &Value) -> Option<TestBinary> {
    let executable = PathBuf::from(message["executable"].as_str()?);
    if message["profile"]["test"] != true {
        return None;
    }

    let dir = Path::new(message["manifest_path"].as_str()?).parent()?.to_path_buf();
    let kind = message["target"]["kind"][0].as_str()?;
    let target = message["target"]["name"].as_str()?;
    let package = parse_package_name(message["package_id"].as_str()?)?;
    Some(TestBinary { label: format!("{package} {kind} {target}"), executable, dir, tests: Vec::new() })
}

/// Extracts the name from a package ID such as `path+file:///folder/core#denobridge-core@0.1.0`. The ID omits a name
/// that equals the folder's, as in `…/core#0.1.0`.
fn parse_package_name(id: &str) -> Option<&str> {
    let (path, rest) = id.split_once('#')?;
    match rest.split_once('@') {
        Some((name, _)) => Some(name),
        None => path.rsplit('/').next(),
    }
}

impl TestBinary {
    /// Whether the executable is built from a package's `tests` directory.
    pub(crate) fn is_integration_test(&self) -> bool {
        self.label.contains(" test ")
    }

    /// The names of its tests.
    pub(crate) fn tests(&self) -> impl Iterator<Item = &str> {
        self.tests.iter().map(String::as_str)
    }

    /// Prepares to run the executable as `cargo test` would, in the directory of its package.
    pub(crate) fn command(&self, project: &Project, tools: Option<&ToolPaths>, arguments: &[&str]) -> Result<Command> {
        let mut command = Command::new(&self.executable);
        project.share_build(&mut command);
        command.current_dir(&self.dir).args(arguments).env("CARGO_MANIFEST_DIR", &self.dir);
        command.env("CARGO", project.cargo().get_program());

        // Tests of procedural macros link to the compiler's shared libraries.
        if self.label.contains(" proc-macro ") {
            let libraries = rustc_library_path(project)?;
            for variable in ["LD_LIBRARY_PATH", "DYLD_FALLBACK_LIBRARY_PATH"] {
                command.env(variable, &libraries);
            }
        }

        if let Some(tools) = tools {
            test::set_test_env(&mut command, tools)?;
        }
        Ok(command)
    }
}

/// The search path for the compiler's own libraries and the target's standard library.
fn rustc_library_path(project: &Project) -> Result<OsString> {
    let compiler = std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());

    let mut dirs = Vec::new();
    for (query, within) in [("sysroot", "lib"), ("target-libdir", "")] {
        let mut command = Command::new(&compiler);
        let message = process::capture(command.current_dir(project.root()).args(["--print", query]))?.into_stdout()?;
        if message.trim().is_empty() {
            bail!("`rustc --print {query}` printed nothing");
        }
        dirs.push(Path::new(message.trim()).join(within));
    }
    Ok(std::env::join_paths(dirs)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn finds_test_executables_in_cargo_messages() {
        let message = |test: bool| {
            json!({
                "package_id": "path+file:///p/terraform#denobridge-terraform@0.1.0",
                "manifest_path": "/p/terraform/Cargo.toml",
                "target": { "kind": ["test"], "name": "suite" },
                "profile": { "test": test },
                "executable": "/p/target/debug/deps/suite-1",
            })
        };
        let found = parse_test_binary(&message(true)).unwrap();
        assert_eq!(found.label, "denobridge-terraform test suite");
        assert!(found.is_integration_test());
        assert_eq!(found.dir, Path::new("/p/terraform"));
        assert!(parse_test_binary(&message(false)).is_none());
        assert_eq!(parse_package_name("path+file:///p/xtask#0.1.0"), Some("xtask"));
    }
}
