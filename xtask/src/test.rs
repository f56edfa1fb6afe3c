//! `cargo xtask test`: the checks that must pass before a change lands. A missing tool fails the run.

mod clippy;
mod jobs;
mod licences;
pub(crate) mod links;
mod lint;
mod scripts;

use std::cmp::Reverse;
use std::ffi::OsStr;
use std::panic::resume_unwind;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Args;

use self::jobs::{FinishedJob, Job, Load};
use crate::project::Project;
use crate::suite::{TestBinary, TestSuite};
use crate::tools::{self, Tool, ToolPaths};
use crate::{differential, process, released};

/// The programs that tests run and that xtask does not install.
const SYSTEM_PROGRAMS: [&str; 4] = ["pgrep", "pkill", "ps", "strip"];

/// The test that mounts a small file system, which many containers forbid.
const FULL_DISK_TEST: &str = "failures::full_disk_leaves_no_partial_install";

/// The longest test executable.
const END_TO_END_LABEL: &str = "denobridge test end_to_end";

/// The test of the derive's compile errors. It builds the framework again, so it runs only with `--all`.
const COMPILE_FAIL_LABEL: &str = "denobridge-framework test compile_fail";

/// The timeout of a suite that has a timeout for each test. It only ends a run whose test runner hangs.
const LONG_SUITE_TIMEOUT: Duration = Duration::from_secs(2 * 60 * 60);

/// The timeout of the other suites. Rust's test harness has no timeout, but names the tests that run for over a minute.
const SUITE_TIMEOUT: Duration = Duration::from_secs(20 * 60);

/// The suffix of the variant that repeats a case with re-encoded requests.
const REENCODED_SUFFIX: &str = " (re-encoded)";

/// An end-to-end case runs first if its name contains one of these words, which indicate lost data or leaked secrets.
const CRITICAL_KEYWORDS: [&str; 13] = [
    "canary",
    "credentials",
    "damaged",
    "delete",
    "interrupted",
    "killed",
    "move",
    "partial",
    "replace",
    "secret",
    "sensitive",
    "upgrade",
    "write_only",
];

/// The re-encoded variants that run without `--all` contain one of these words.
const REENCODED_KEYWORDS: [&str; 2] = ["/life_cycle", "/secrets"];

/// Further end-to-end cases that do not fit into the time limit of CI, and run only with `--all`.
const SLOW_CASES: [&str; 3] = ["install/dist", "opentofu/stored_state", "reports/U43_large_messages"];

/// Selects the end-to-end cases of `--quick`, without their variants, whose names have a suffix in parentheses.
const QUICK_CASE_ARGS: [&str; 3] = ["/life_cycle", "--skip", "("];

/// The slowest unit tests, which `--quick` skips.
const QUICK_SKIPPED_TESTS: [&str; 5] = [
    "starts_deno_once_then_uses_cache",
    "concurrent_installs_download_once",
    "blocking_script_restarts_deno",
    "hundred_megabyte_response",
    "redacts_random_secrets",
];

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Skip the formatting, lint, documentation and licence checks.
    #[arg(long)]
    no_lint: bool,
    /// Run only the Rust formatting, link and licence checks, most unit tests and the end-to-end lifecycle cases.
    #[arg(long, conflicts_with_all = ["all", "cargo_test"])]
    quick: bool,
    /// Also run the slowest tests, which do not fit into the time limit of CI.
    #[arg(long)]
    all: bool,
    /// Arguments for `cargo test`, such as a filter or `-p PACKAGE`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    cargo_test: Vec<String>,
}

impl Options {
    fn runs_linters(&self) -> bool {
        !self.no_lint && !self.quick
    }

    fn runs_every_suite(&self) -> bool {
        self.cargo_test.is_empty() && !self.quick
    }

    fn tools(&self) -> Vec<Tool> {
        if self.runs_every_suite() {
            return Tool::for_all_suites().collect();
        }

        let mut required = Vec::new();
        if self.runs_linters() {
            required.extend([Tool::Python, Tool::CondaEnvironment, Tool::Actionlint]);
        }
        required.extend(Tool::for_tests());
        if !self.quick {
            required.push(Tool::GoBridge);
        }
        required
    }
}

/// Runs the static checks, then the tests.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    for program in SYSTEM_PROGRAMS {
        ensure!(
            process::find_on_path(program).is_some(),
            "`{program}` was not found on PATH\nhint: install the prerequisites in docs/contributing/testing.md"
        );
    }

    // A shell starts background jobs with SIGINT ignored. Tests would inherit that, but they do not inherit a handler.
    signal_hook::flag::register_conditional_default(signal_hook::consts::SIGINT, Arc::new(AtomicBool::new(true)))?;

    let project = if options.runs_linters() { &project.with_clippy() } else { project };
    let mut steps = StepTimings::default();
    if !options.no_lint {
        steps.run("formatting, licences and links", || {
            process::run(project.cargo().args(["fmt", "--all", "--check"]))?;
            licences::check(project)?;
            links::check(project)
        })?;
    }

    // The build keeps the CPU busy during downloads, and the linters use the core that its last steps leave idle.
    let tools = thread::scope(|scope| {
        let tools = scope.spawn(|| install_tools_and_lint(project, options));
        steps.run("build", || build(project, options))?;
        steps.run("remaining tools and linters", || tools.join().unwrap_or_else(|panic| resume_unwind(panic)))
    })?;

    if options.cargo_test.is_empty() {
        let suite = steps.run("test list", || TestSuite::build(project))?;
        steps.run("tests", || run_suites(project, &tools, &suite, options))?;
    } else {
        if options.runs_linters() {
            steps.run("rustdoc", || process::run(&mut released::rustdoc_lint_command(project)))?;
        }
        steps.run("tests", || run_cargo_test(project, &tools, options))?;
    }
    if options.runs_every_suite() {
        steps.run("full disk", || run_full_disk_test(project, &tools))?;
    }

    steps.print();
    if options.quick {
        println!(
            "not run: linters, TypeScript tests, doctests, Rust tests in `tests` directories, the slowest unit tests, \
             most end-to-end cases, release compatibility and real providers\nhint: run `cargo xtask test` before you commit"
        );
    } else if options.runs_every_suite() && !options.all {
        println!(
            "not run: the slow real-provider tests and cases, most re-encoded cases and the derive's compile errors\n\
             hint: pass --all to run them"
        );
    }
    Ok(())
}

fn build(project: &Project, options: &Options) -> Result<()> {
    if options.runs_linters() {
        clippy::build(project)
    } else if options.cargo_test.is_empty() {
        process::run(project.cargo().args(["test", "--workspace", "--no-run"]))
    } else {
        Ok(())
    }
}

/// Installs the tools, then checks the TypeScript, Python, shell and Go files and the workflows.
fn install_tools_and_lint(project: &Project, options: &Options) -> Result<ToolPaths> {
    let tools = tools::install(project, &options.tools())?;

    if options.runs_linters() {
        scripts::check(project, tools.get(Tool::Deno)?)?;
        lint::check(project, &tools)?;
    }

    Ok(tools)
}

fn run_suites(project: &Project, tools: &ToolPaths, suite: &TestSuite, options: &Options) -> Result<()> {
    let selected = select_jobs(project, tools, suite, options)?;
    let cores = thread::available_parallelism()?.get();

    report_results(jobs::run(selected, cores, &mut std::io::stdout())?)
}

/// Returns the suites to run. Tests for lost data and leaked secrets come first. The longest suites follow, so that no
/// core is idle at the end.
fn select_jobs(project: &Project, tools: &ToolPaths, suite: &TestSuite, options: &Options) -> Result<Vec<Job>> {
    let job = |name: &str, binary: &TestBinary, arguments: &[&str]| {
        let timeout = if binary.label == END_TO_END_LABEL { LONG_SUITE_TIMEOUT } else { SUITE_TIMEOUT };
        binary.command(project, Some(tools), arguments).map(|command| Job::new(name, command, Load::AllCores, timeout))
    };
    let serial_job = |name: &str, command: Command| Job::new(name, command, Load::OneCore, LONG_SUITE_TIMEOUT);

    let end_to_end = suite
        .binaries()
        .find(|binary| binary.label == END_TO_END_LABEL)
        .context("Cargo did not build the end-to-end tests")?;
    let other_binaries = suite.binaries().filter(|binary| binary.label != END_TO_END_LABEL);

    if options.quick {
        let mut jobs = vec![job(END_TO_END_LABEL, end_to_end, &QUICK_CASE_ARGS)?];
        for binary in other_binaries.filter(|binary| !binary.is_integration_test()) {
            jobs.push(job(&binary.label, binary, &skip_arguments(QUICK_SKIPPED_TESTS))?);
        }
        return Ok(jobs);
    }

    let is_selected = |name: &str| options.all || !is_slow(name);
    let critical_cases = select_cases(end_to_end.tests(), |name| is_selected(name) && is_critical(name));
    let other_cases = select_cases(end_to_end.tests(), |name| is_selected(name) && !is_critical(name));
    let other_markers = if options.all { "not (critical or languages)" } else { "not (critical or languages or slow)" };

    let mut doctests = project.cargo();
    doctests.args(["test", "--workspace", "--doc", "--no-fail-fast"]);
    set_test_env(&mut doctests, tools)?;

    let mut jobs = vec![
        job("end-to-end cases: data loss and secrets", end_to_end, &critical_cases)?,
        serial_job("real providers: data loss and secrets", differential::test_command(project, tools, "critical")?),
        serial_job("real providers: other tests", differential::test_command(project, tools, other_markers)?),
        job("end-to-end cases: other cases", end_to_end, &other_cases)?,
    ];
    if options.runs_linters() {
        jobs.push(serial_job("rustdoc", released::rustdoc_lint_command(project)));
    }
    jobs.push(serial_job("compatibility with releases", released::test_command(project, tools)?));
    jobs.push(Job::new("doctests", doctests, Load::AllCores, SUITE_TIMEOUT));

    for binary in other_binaries {
        if binary.label != COMPILE_FAIL_LABEL {
            jobs.push(job(&binary.label, binary, &[])?);
        } else if options.all {
            // Clippy prints other type names than the compiler does.
            let mut command = binary.command(project, Some(tools), &[])?;
            command.env_remove("RUSTC_WORKSPACE_WRAPPER");
            jobs.push(Job::new(&binary.label, command, Load::AllCores, SUITE_TIMEOUT));
        }
    }

    Ok(jobs)
}

/// Returns `true` if an end-to-end case tests for lost data or leaked secrets.
fn is_critical(name: &str) -> bool {
    CRITICAL_KEYWORDS.iter().any(|keyword| name.contains(keyword))
}

/// Returns `true` if a case runs only with `--all`.
fn is_slow(name: &str) -> bool {
    if name.ends_with(REENCODED_SUFFIX) {
        return !REENCODED_KEYWORDS.iter().any(|keyword| name.contains(keyword));
    }

    SLOW_CASES.contains(&name)
}

/// Returns the arguments that run the selected cases. The harness accepts only one filter, so they skip all other cases.
fn select_cases<'a>(names: impl Iterator<Item = &'a str>, is_selected: impl Fn(&str) -> bool) -> Vec<&'a str> {
    let mut arguments = vec!["--exact"];
    arguments.extend(skip_arguments(names.filter(|name| !is_selected(name))));
    arguments
}

fn skip_arguments<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
    names.into_iter().flat_map(|name| ["--skip", name]).collect()
}

/// Prints the durations, then repeats the output of failed suites, so that a truncated log still shows it.
fn report_results(mut finished: Vec<FinishedJob>) -> Result<()> {
    finished.sort_by_key(|job| Reverse(job.duration));
    println!("\nsuite durations (suites overlap):");
    for job in &finished {
        print_duration(&job.name, job.duration);
    }

    let mut failed = Vec::new();
    for job in finished {
        if let Err(error) = job.result {
            println!("\n-- output of {}\n{error:#}", job.name);
            failed.push(job.name);
        }
    }

    ensure!(failed.is_empty(), "test suites failed: {}", failed.join(", "));
    Ok(())
}

fn print_duration(name: &str, duration: Duration) {
    println!("{:>7.1} s  {name}", duration.as_secs_f64());
}

fn run_cargo_test(project: &Project, tools: &ToolPaths, options: &Options) -> Result<()> {
    let arguments = &options.cargo_test;
    let mut test = project.cargo();
    test.arg("test");

    // Cargo rejects a repeated flag.
    if !arguments.iter().any(|argument| argument == "--no-fail-fast") {
        test.arg("--no-fail-fast");
    }
    let is_package_flag = |argument: &String| argument.starts_with("-p") || argument.starts_with("--package");
    if !arguments.iter().take_while(|argument| *argument != "--").any(is_package_flag) {
        test.arg("--workspace");
    }

    test.args(arguments);
    set_test_env(&mut test, tools)?;
    process::run(&mut test)
}

fn run_full_disk_test(project: &Project, tools: &ToolPaths) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let mut mount = Command::new("unshare");
    mount.args(["-rm", "mount", "-t", "tmpfs", "none"]).arg(dir.path());
    if let Err(error) = process::capture(&mut mount).and_then(process::CommandOutput::into_stdout) {
        println!("skipped {FULL_DISK_TEST}: {error:#}");
        return Ok(());
    }

    let mut test = project.cargo();
    test.args(["test", "--workspace", "--test", "registry", "--", "--ignored", "--exact", FULL_DISK_TEST]);
    set_test_env(&mut test, tools)?;
    process::run(&mut test)
}

/// Sets the tool paths and other variables for tests.
pub(crate) fn set_test_env(test: &mut Command, tools: &ToolPaths) -> Result<()> {
    test.env("DENOBRIDGE_TEST_DENO", tools.get(Tool::Deno)?);
    test.env("DENOBRIDGE_TEST_TERRAFORM", tools.get(Tool::Terraform)?);
    test.env("DENOBRIDGE_TEST_PULUMI", tools.get(Tool::Pulumi)?);
    test.env("DENOBRIDGE_TEST_PULUMI_LANGUAGE_YAML", tools.get(Tool::PulumiYaml)?);
    test.env("DENOBRIDGE_TEST_TOOLS_BIN", tools.bin_dir());

    // Backtraces would push the assertion messages out of a truncated log.
    test.env("RUST_BACKTRACE", "0");
    // Never update snapshots or documentation, even if the user's environment enables that.
    test.env("INSTA_UPDATE", "no").env_remove("UPDATE_DOCS");
    Ok(())
}

/// Runs the end-to-end cases that match `filter`, with one additional environment variable.
pub(crate) fn run_end_to_end(
    project: &Project,
    tools: &ToolPaths,
    filter: &str,
    (variable, value): (&str, impl AsRef<OsStr>),
) -> Result<()> {
    let mut run = project.cargo();
    run.args(["test", "--workspace", "--test", "end_to_end", "--", filter]);
    set_test_env(&mut run, tools)?;
    process::run(run.env(variable, value))
}

/// The completed steps and their durations.
#[derive(Default)]
struct StepTimings(Vec<(&'static str, Duration)>);

impl StepTimings {
    fn run<T>(&mut self, name: &'static str, step: impl FnOnce() -> Result<T>) -> Result<T> {
        println!("\n== {name}");
        let started = Instant::now();
        let result = step()?;
        self.0.push((name, started.elapsed()));
        Ok(result)
    }

    fn print(&self) {
        println!("\n== everything passed");
        for (name, elapsed) in &self.0 {
            print_duration(name, *elapsed);
        }
        print_duration("total", self.0.iter().map(|(_, elapsed)| elapsed).sum());
    }
}

#[cfg(test)]
mod tests {
    use super::{is_critical, is_slow, select_cases};

    #[test]
    fn skips_unselected_cases() {
        let arguments = select_cases(["pulumi/http", "pulumi/secrets"].into_iter(), is_critical);
        assert_eq!(arguments, ["--exact", "--skip", "pulumi/http"]);
    }

    #[test]
    fn selects_slow_cases() {
        assert!(is_slow("install/dist"));
        assert!(is_slow("pulumi/http (re-encoded)"));
        assert!(!is_slow("pulumi/http"));
        assert!(!is_slow("pulumi/life_cycle (re-encoded)"));
    }
}
