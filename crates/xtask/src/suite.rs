//! Builds and lists the test executables of the workspace.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use denobridge_test_support::Needs;
use serde_json::Value;

use crate::process;
use crate::project::Project;

/// Every test program and the tests in it.
pub(crate) struct TestSuite {
    programs: Vec<TestBinary>,
}

/// A program that Cargo built from one package's library, binary or integration test.
#[derive(Default)]
pub(crate) struct TestBinary {
    pub package: String,
    /// Cargo's kind of target, such as `lib` or `test`.
    pub kind: String,
    pub target: String,
    pub executable: PathBuf,
    /// The package directory, in which Cargo would run the executable.
    pub dir: PathBuf,
    pub tests: Vec<Test>,
}

/// A Rust test or an end-to-end case.
pub(crate) struct Test {
    pub name: String,
    pub needs: Needs,
}

impl TestSuite {
    /// Builds the test executables that Cargo's arguments in `targets` select, and lists their tests.
    pub(crate) fn build(project: &Project, targets: &[&str]) -> Result<Self> {
        let mut build = project.cargo();
        build.args(["test", "--no-run", "--message-format=json-render-diagnostics"]).args(targets);
        let messages = process::capture(build.stderr(std::process::Stdio::inherit()))?.into_stdout()?;

        let mut programs: Vec<TestBinary> = messages
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .filter_map(|message| parse_test_binary(&message))
            .collect();

        for program in &mut programs {
            program.load_tests(project)?;
        }

        programs.sort_by_key(TestBinary::label);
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
    let kind = message["target"]["kind"][0].as_str()?.to_owned();
    let target = message["target"]["name"].as_str()?.to_owned();
    let package = parse_package_name(message["package_id"].as_str()?)?.to_owned();
    Some(TestBinary { package, kind, target, executable, dir, tests: Vec::new() })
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
    /// The name in reports, such as `denobridge-core` for unit tests and `denobridge test bridge` for others.
    pub(crate) fn label(&self) -> String {
        let Self { package, kind, target, .. } = self;

        if kind == "lib" { package.clone() } else { format!("{package} {kind} {target}") }
    }

    /// Returns the arguments that run the selected tests. libtest-mimic accepts only one filter, so they skip all others.
    pub(crate) fn filter_arguments(&self, is_selected: impl Fn(&Test) -> bool) -> Vec<&str> {
        let skipped = self.tests.iter().filter(|test| !is_selected(test));

        ["--exact"].into_iter().chain(skipped.flat_map(|test| ["--skip", &test.name])).collect()
    }

    fn load_tests(&mut self, project: &Project) -> Result<()> {
        let list = self.output(project, &["--list"])?;
        self.tests = parse_list(&list).map(|name| Test { name: name.to_owned(), needs: Needs::default() }).collect();

        let ignored_list = self.output(project, &["--list", "--ignored"])?;
        let ignored: BTreeSet<&str> = parse_list(&ignored_list).collect();
        let is_ignored = |test: &Test| ignored.contains(test.name.as_str());

        // Under xtask, a test that has needs is ignored. Only a run prints the reason, which lists them.
        let report = self.output(project, &self.filter_arguments(is_ignored))?;
        for test in self.tests.iter_mut().filter(|test| is_ignored(test)) {
            test.needs = parse_needs(&report, &test.name)?;
        }

        Ok(())
    }

    fn output(&self, project: &Project, arguments: &[&str]) -> Result<String> {
        process::capture(self.command(project, arguments)?.arg("--color=never"))?.into_stdout()
    }

    /// Prepares to run the executable as `cargo test` would, in the directory of its package.
    pub(crate) fn command(&self, project: &Project, arguments: &[&str]) -> Result<Command> {
        let mut command = Command::new(&self.executable);
        project.share_build(&mut command);
        command.current_dir(&self.dir).args(arguments).env("CARGO_MANIFEST_DIR", &self.dir);
        command.env("CARGO", project.cargo().get_program());

        // Tests of procedural macros link to the compiler's shared libraries.
        if self.kind == "proc-macro" {
            let libraries = rustc_library_path(project)?;
            for variable in ["LD_LIBRARY_PATH", "DYLD_FALLBACK_LIBRARY_PATH"] {
                command.env(variable, &libraries);
            }
        }

        Ok(command)
    }
}

fn parse_list(list: &str) -> impl Iterator<Item = &str> {
    list.lines().filter_map(|line| line.strip_suffix(": test"))
}

/// Reads the line `test NAME ... ignored, needs TOOLS`. libtest-mimic pads the name, and puts the reason in parentheses.
fn parse_needs(report: &str, test: &str) -> Result<Needs> {
    let mut entries = report.lines().filter_map(|line| line.strip_prefix("test ")?.split_once(" ... ignored"));
    let entry = entries.find(|(name, _)| name.trim_end() == test);

    let (_, needs) = entry.and_then(|(_, reason)| reason.split_once("needs ")).with_context(|| {
        format!("{test} is ignored, so no command runs it\nhint: replace its `ignore` attribute with `#[needs(…)]`")
    })?;

    needs.trim_end_matches(')').parse()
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
    fn skips_unselected_cases() {
        let tests =
            ["pulumi/http", "pulumi/secrets"].map(|name| Test { name: name.to_owned(), needs: Needs::default() });
        let binary = TestBinary { tests: tests.into(), ..TestBinary::default() };

        let arguments = binary.filter_arguments(|test| test.name.ends_with("secrets"));

        assert_eq!(arguments, ["--exact", "--skip", "pulumi/http"]);
    }

    #[test]
    fn reads_needs_from_ignore_reasons() {
        let report = "test a (variant) ... ignored, needs go\n\
                      test a           ... ignored (needs deno, terraform)\n\
                      test b ... ignored\n\
                      test c ... ignored, needs luck\n";

        assert_eq!(parse_needs(report, "a").unwrap().to_string(), "deno, terraform");
        assert!(parse_needs(report, "b").unwrap_err().to_string().starts_with("b is ignored"));
        assert!(parse_needs(report, "c").unwrap_err().to_string().starts_with("unknown tool `luck`"));
    }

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
        assert_eq!(found.label(), "denobridge-terraform test suite");
        assert_eq!(found.dir, Path::new("/p/terraform"));
        assert!(parse_test_binary(&message(false)).is_none());
        assert_eq!(parse_package_name("path+file:///p/xtask#0.1.0"), Some("xtask"));
    }
}
