//! `cargo xtask test`: builds the selected tests, installs their tools and runs them. A missing tool fails the run.

mod clippy;
mod jobs;
mod licences;
pub(crate) mod links;
mod lint;
mod options;
mod schedule;
mod scripts;
mod selection;
mod summary;

use std::ffi::OsStr;
use std::panic::resume_unwind;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Instant;
use std::{env, io, thread};

use anyhow::{Result, ensure};
use denobridge_test_support::{Need, Needs, OVERRIDE_ENV_VARS, TOOLS_DIR_ENV_VAR};

pub(crate) use self::options::Options;
use self::selection::{DEFAULT_CASES, END_TO_END, Tier};
use crate::project::Project;
use crate::suite::{Test, TestSuite};
use crate::tools::{self, Tool, ToolPaths};
use crate::{differential, process};

/// Runs the static checks, then the tests.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    // A shell starts background jobs with SIGINT ignored. Tests would inherit that, but they do not inherit a handler.
    signal_hook::flag::register_conditional_default(signal_hook::consts::SIGINT, Arc::new(AtomicBool::new(true)))?;

    if let Some(arguments) = &options.real {
        return run_real_provider_tests(project, arguments);
    }

    // Report missing prerequisites before the build.
    if options.runs(Tier::Extended) {
        ensure_system_meets(Need::ALL.iter().copied())?;
    } else if options.runs(Tier::Default) {
        ensure_system_meets([Need::PYTHON])?;
    }

    let project = if options.runs_linters() { &project.with_clippy() } else { project };
    if options.runs_linters() {
        step("formatting, licences and links", || {
            process::run(project.cargo().args(["fmt", "--all", "--check"]))?;
            licences::check(project)?;
            links::check(project)
        })?;
    }

    let (suite, tools) = step("build and tools", || prepare(project, options))?;
    let jobs = schedule::jobs(project, &tools, &suite, options)?;

    let cores = thread::available_parallelism()?.get();
    let finished = step("tests", || jobs::run(jobs, cores, &mut io::stdout()))?;

    summary::print(finished, &options.omitted())
}

fn prepare(project: &Project, options: &Options) -> Result<(TestSuite, ToolPaths)> {
    // The build keeps the CPU busy during downloads, and the linters use the core that its last steps leave idle.
    let (suite, tools) = thread::scope(|scope| {
        let installation = scope.spawn(|| install_tools_and_lint(project, options));
        let suite = build(project, options)?;
        let tools = installation.join().unwrap_or_else(|panic| resume_unwind(panic))?;

        anyhow::Ok((suite, tools))
    })?;

    let selected = selected_tests(&suite, options)?;
    if options.selects_area() {
        install_needs(project, selected)?;
    }

    Ok((suite, tools))
}

fn build(project: &Project, options: &Options) -> Result<TestSuite> {
    if options.runs_linters() {
        clippy::build(project)?;
    }

    TestSuite::build(project, &options.cargo_targets())
}

/// Installs the tools of whole tiers, then checks the TypeScript, Python, shell and Go files and the workflows.
fn install_tools_and_lint(project: &Project, options: &Options) -> Result<ToolPaths> {
    let required = if options.runs(Tier::Extended) {
        Tool::for_all_suites().collect()
    } else if options.runs(Tier::Default) {
        vec![Tool::Deno, Tool::Terraform]
    } else {
        Vec::new()
    };
    let tools = tools::install(project, &required)?;

    if options.runs_linters() {
        scripts::check(project, tools.get(Tool::Deno)?)?;
        lint::check(project, &tools)?;
    }

    Ok(tools)
}

fn selected_tests<'suite>(suite: &'suite TestSuite, options: &Options) -> Result<Vec<&'suite Test>> {
    let mut selected = Vec::new();
    for binary in suite.binaries() {
        selected.extend(binary.tests.iter().filter(|test| options.selects(binary, test)));
    }
    ensure!(
        !selected.is_empty(),
        "no Rust test or end-to-end case matches the selection\nhint: pass part of a name, such as `terraform/import`"
    );

    // A renamed case, or one that needs another tool, would otherwise leave the default tier unnoticed.
    if options.runs(Tier::Default) {
        for case in DEFAULT_CASES {
            ensure!(selected.iter().any(|test| test.name == *case), "the default tier cannot run its case {case}");
        }
    }

    Ok(selected)
}

/// Installs the tools that tests declare.
fn install_needs<'suite>(project: &Project, tests: impl IntoIterator<Item = &'suite Test>) -> Result<()> {
    let needs: Needs = tests.into_iter().flat_map(|test| test.needs.iter()).collect();
    ensure_system_meets(needs.iter())?;

    let paths = needs.iter().flat_map(|need| need.tools);
    let required = paths.map(|path| tools::owner_of(project, path)).collect::<Result<Vec<_>>>()?;

    tools::install(project, &required).map(drop)
}

/// Checks the needs that xtask cannot install.
fn ensure_system_meets(needs: impl IntoIterator<Item = Need>) -> Result<()> {
    let prerequisites: Needs = needs.into_iter().filter(|need| need.tools.is_empty()).collect();
    let missing = prerequisites.missing();

    ensure!(
        missing.is_empty(),
        "these tests need {missing}, which this machine lacks\nhint: see the prerequisites in docs/contributing/testing.md"
    );
    Ok(())
}

/// Installs the programs on the PATH of every test. A test calls xtask to install each provider or server that it uses.
fn run_real_provider_tests(project: &Project, arguments: &[String]) -> Result<()> {
    let required = [Tool::Python, Tool::Deno, Tool::Terraform, Tool::OpenTofu, Tool::PulumiYaml, Tool::Pulumi];
    let tools = tools::install(project, &required)?;

    let mut pytest = differential::test_command(project, &tools, "not languages")?;
    process::run(pytest.args(arguments).env("DENOBRIDGE_TEST_INSTALLER", env::current_exe()?))
}

/// Removes the user's settings that would change the result of a Rust test.
fn set_test_env(test: &mut Command) {
    test.env_remove(TOOLS_DIR_ENV_VAR);
    for (_, variable) in OVERRIDE_ENV_VARS {
        test.env_remove(variable);
    }

    // Backtraces would push the assertion messages out of a truncated log.
    test.env("RUST_BACKTRACE", "0");
    // Never update snapshots or documentation, even if the user's environment enables that.
    test.env("INSTA_UPDATE", "no").env_remove("UPDATE_DOCS");
}

/// Runs the end-to-end cases that match `filter`, with one additional environment variable. Installs their tools.
pub(crate) fn run_end_to_end(
    project: &Project,
    filter: &str,
    (variable, value): (&str, impl AsRef<OsStr>),
) -> Result<()> {
    let suite = TestSuite::build(project, &["--workspace", "--test", END_TO_END])?;

    for binary in suite.binaries() {
        let cases = binary.tests.iter().filter(|test| test.name.contains(filter));
        install_needs(project, cases)?;

        let mut command = binary.command(project, &["--include-ignored", filter])?;
        set_test_env(&mut command);
        process::run(command.env(variable, &value))?;
    }

    Ok(())
}

fn step<T>(name: &str, action: impl FnOnce() -> Result<T>) -> Result<T> {
    println!("\n== {name}");
    let started = Instant::now();

    let result = action()?;
    println!("== {name} took {} s", started.elapsed().as_secs());

    Ok(result)
}
