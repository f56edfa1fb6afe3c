//! Turns the selected tests into jobs, in the order in which they start.

use std::cmp::Reverse;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use denobridge_test_support::TOOLS_DIR_ENV_VAR;

use super::area::{Area, REAL_PROVIDER_DIRS};
use super::jobs::{Job, Load};
use super::selection::{COMPILE_FAIL, END_TO_END, Tier};
use super::{Options, real_provider_command, scripts, set_test_env};
use crate::project::Project;
use crate::suite::{Test, TestBinary, TestSuite};
use crate::tools::{Tool, ToolPaths};
use crate::{differential, released, rustdoc};

/// The timeout of a suite that has a timeout for each test. It only ends a run whose test runner hangs.
const LONG_SUITE_TIMEOUT: Duration = Duration::from_secs(2 * 60 * 60);

/// The timeout of a suite that compiles code before its first test passes.
const BUILD_TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// The time for which the other suites may pass no test. Rust's test harness has no timeout of its own.
const SUITE_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The files in `tests/real` that run as suites of their own. Otherwise, their directory would end long after the others.
const LONG_REAL_FILES: [&str; 2] = ["scripts/test_resume.py", "scripts/test_keys.py"];

/// The Deno projects that have a `test` task.
const TYPESCRIPT_PROJECTS: [&str; 2] = ["libraries/typescript", "examples"];

/// Returns the jobs. The longest suites come first, so that no core is idle at the end.
pub(super) fn jobs(project: &Project, tools: &ToolPaths, suite: &TestSuite, options: &Options) -> Result<Vec<Job>> {
    let mut schedule = Schedule { project, tools, options, jobs: Vec::new() };
    let cases = suite.binaries().find(|binary| binary.target == END_TO_END);

    let mut other_binaries: Vec<_> = suite.binaries().filter(|binary| binary.target != END_TO_END).collect();
    other_binaries.sort_by_key(|binary| Reverse(binary.tests.iter().filter(|test| !test.needs.is_empty()).count()));

    if let Some(cases) = cases {
        schedule.add_rust("end-to-end cases", cases, |_| true)?;
    }
    if options.runs(Tier::Extended) {
        schedule.add_releases()?;
    }
    schedule.add_real_providers()?;

    if options.runs(Tier::Extended) {
        schedule.add_provider_alone();
        schedule.add_docs();
    }
    if options.runs(Tier::Default) || options.area == Some(Area::Scripts) {
        schedule.add_typescript()?;
    }

    for binary in &other_binaries {
        schedule.add_rust(&format!("{} with tools", binary.label()), binary, |test| !test.needs.is_empty())?;
    }
    for binary in &other_binaries {
        schedule.add_rust(&binary.label(), binary, |test| test.needs.is_empty())?;
    }

    Ok(schedule.jobs)
}

struct Schedule<'run> {
    project: &'run Project,
    tools: &'run ToolPaths,
    options: &'run Options,
    jobs: Vec<Job>,
}

impl Schedule<'_> {
    /// Adds a job for the selected tests that `includes` accepts, if there are any.
    fn add_rust(&mut self, name: &str, binary: &TestBinary, includes: impl Fn(&Test) -> bool) -> Result<()> {
        let is_selected = |test: &Test| includes(test) && self.options.selects(binary, test);
        let tests: Vec<&Test> = binary.tests.iter().filter(|test| is_selected(test)).collect();
        if tests.is_empty() {
            return Ok(());
        }

        let mut command = binary.command(self.project, &binary.filter_arguments(is_selected))?;
        set_test_env(command.arg("--include-ignored"));

        // A test that uses a tool without declaring it must fail here too, and not only in a fresh clone.
        if tests.iter().all(|test| test.needs.is_empty()) {
            command.env(TOOLS_DIR_ENV_VAR, self.project.path(".tools/undeclared"));
        }

        // The option is unstable, and the variable would make Cargo rebuild for the other tests that call it.
        if binary.kind == "lib" {
            command.env("RUSTC_BOOTSTRAP", "1").args(["-Zunstable-options", "--report-time"]);
        }

        // Clippy prints other type names than the compiler does.
        if binary.target == COMPILE_FAIL {
            command.env_remove("RUSTC_WORKSPACE_WRAPPER");
        }

        let job = if binary.target == END_TO_END {
            Job::new(name, command, Load::AllCores, LONG_SUITE_TIMEOUT).streaming()
        } else if binary.target == COMPILE_FAIL {
            Job::new(name, command, Load::AllCores, BUILD_TIMEOUT)
        } else {
            Job::new(name, command, Load::AllCores, SUITE_TIMEOUT)
        };
        self.jobs.push(job);

        Ok(())
    }

    fn add_typescript(&mut self) -> Result<()> {
        for dir in TYPESCRIPT_PROJECTS {
            let command = scripts::task_command(self.project, self.tools.get(Tool::Deno)?, dir, "test");
            self.jobs.push(Job::new(&format!("TypeScript: {dir}"), command, Load::OneCore, SUITE_TIMEOUT));
        }

        Ok(())
    }

    fn add_real_providers(&mut self) -> Result<()> {
        let markers = if self.options.runs(Tier::Slow) { "not languages" } else { "not (languages or slow)" };

        let is_selected = |dir: &&str| {
            self.options.runs(Tier::Extended) || self.options.area.is_some_and(|area| area.includes_real_dir(dir))
        };

        for dir in REAL_PROVIDER_DIRS.into_iter().filter(is_selected).collect::<Vec<_>>() {
            let separate = LONG_REAL_FILES.into_iter().filter(|file| file.starts_with(&format!("{dir}/")));

            for path in [dir].into_iter().chain(separate.clone()) {
                let mut command = if self.options.runs(Tier::Extended) {
                    differential::test_command(self.project, self.tools, markers)?
                } else {
                    real_provider_command(self.project)?
                };

                // pytest still runs an ignored file that is named as a path.
                command.arg(path).args(separate.clone().map(|file| format!("--ignore={file}")));
                self.add_serial(&format!("real providers: {path}"), command);
            }
        }

        Ok(())
    }

    fn add_releases(&mut self) -> Result<()> {
        let mut command = released::test_command(self.project, self.tools)?;
        if !self.options.runs(Tier::Slow) {
            command.args(["-m", "not slow"]);
        }

        self.add_serial("compatibility with releases", command);

        Ok(())
    }

    fn add_docs(&mut self) {
        if self.options.runs_linters() {
            self.jobs.push(Job::new("rustdoc", rustdoc::lint_command(self.project), Load::OneCore, BUILD_TIMEOUT));
        }

        let mut doctests = self.project.cargo();
        set_test_env(doctests.args(["test", "--workspace", "--doc", "--no-fail-fast"]));
        self.jobs.push(Job::new("doctests", doctests, Load::AllCores, BUILD_TIMEOUT));
    }

    /// Cargo merges the features of all crates that it builds together. A provider that depends on this repository gets
    /// only the features that the framework's crates declare.
    fn add_provider_alone(&mut self) {
        let mut check = self.project.cargo();
        check.args(["check", "--locked", "--package=denobridge-example-minimal"]);

        self.jobs.push(Job::new("a provider with only its own features", check, Load::AllCores, BUILD_TIMEOUT));
    }

    fn add_serial(&mut self, name: &str, command: Command) {
        self.jobs.push(Job::new(name, command, Load::OneCore, LONG_SUITE_TIMEOUT).streaming());
    }
}
