//! `cargo xtask test`: builds the selected tests, installs their tools and runs them. A missing tool fails the run.

mod area;
mod clippy;
mod durations;
mod jobs;
mod lint;
mod options;
mod schedule;
mod scripts;
mod selection;
mod slow_cases;
mod summary;
mod timings;

use std::ffi::OsStr;
use std::panic::resume_unwind;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::{env, io, thread};

use anyhow::{Context, Result, ensure};
use denobridge_test_support::{Need, Needs, OVERRIDE_ENV_VARS, TOOLS_DIR_ENV_VAR};

use self::area::Area;
pub(crate) use self::options::Options;
use self::selection::DEFAULT_CASES;
pub(crate) use self::selection::{END_TO_END, REENCODED_SUFFIX, Tier};
pub(crate) use self::timings::LISTED_TEST_COUNT;
use self::timings::Timings;
use crate::project::Project;
use crate::suite::{Test, TestSuite};
use crate::tools::{self, Tool, ToolPaths};
use crate::{differential, links, process};

/// Receives the durations of the latest run.
const TIMINGS_FILE: &str = "target/test-timings.txt";

/// Runs the static checks, then the tests.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    // A shell starts background jobs with SIGINT ignored. Tests would inherit that, but they do not inherit a handler.
    signal_hook::flag::register_conditional_default(signal_hook::consts::SIGINT, Arc::new(AtomicBool::new(true)))?;

    if let Some(arguments) = &options.real {
        return process::run(real_provider_command(project)?.args(arguments));
    }

    // Report missing prerequisites before the build.
    if options.runs(Tier::Extended) {
        ensure_system_meets(Need::ALL.iter().copied())?;
    } else if options.runs(Tier::Default) {
        ensure_system_meets([Need::PYTHON])?;
    }

    let project = if options.runs_linters() { &project.with_clippy() } else { project };
    let mut timings = Timings::default();
    if options.runs_linters() {
        timings.step("formatting, licences and links", |_| {
            process::run(project.cargo().args(["fmt", "--all", "--check"]))?;

            let tools = tools::install(project, &[Tool::CargoDeny, Tool::Lychee])?;
            lint::check_dependencies(project, &tools)?;
            links::check_markdown(tools.get(Tool::Lychee)?, project.root())
        })?;
    }

    let (suite, tools) = timings.step("build and tools", |parts| prepare(project, options, parts))?;
    let jobs = schedule::jobs(project, &tools, &suite, options)?;

    let cores = thread::available_parallelism()?.get();
    let finished = timings.step("tests", |parts| {
        let finished = jobs::run(jobs, cores, &mut io::stdout())?;
        for job in &finished {
            parts.add(&job.name, job.duration);
        }
        Ok(finished)
    })?;

    timings.add_longest_tests(finished.iter().flat_map(|job| job.tests.iter().cloned()));
    timings.save(&project.path(TIMINGS_FILE))?;
    summary::print(finished, &options.omitted())
}

fn prepare(project: &Project, options: &Options, timings: &mut Timings) -> Result<(TestSuite, ToolPaths)> {
    let mut tool_timings = Timings::default();

    // The build keeps the CPU busy during downloads, and the linters use the core that its last steps leave idle.
    let (suite, tools) = thread::scope(|scope| {
        let installation = scope.spawn(|| install_tools_and_lint(project, options, &mut tool_timings));
        let suite = timings.measure("build the workspace", || build(project, options))?;
        let tools = installation.join().unwrap_or_else(|panic| resume_unwind(panic))?;

        anyhow::Ok((suite, tools))
    })?;
    timings.extend(tool_timings);

    if let Some(cases) = suite.binaries().find(|binary| binary.target == END_TO_END) {
        selection::ensure_guards_in_ci(project, cases)?;
    }

    let selected = selected_tests(&suite, options)?;
    if options.selects_subset() {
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
fn install_tools_and_lint(project: &Project, options: &Options, timings: &mut Timings) -> Result<ToolPaths> {
    let required = if options.runs(Tier::Slow) {
        Tool::for_all_suites().collect()
    } else if options.runs(Tier::Extended) {
        Tool::for_ci().collect()
    } else if options.runs(Tier::Default) {
        vec![Tool::Deno, Tool::Terraform]
    } else if options.area == Some(Area::Scripts) {
        vec![Tool::Deno]
    } else {
        Vec::new()
    };

    let tools = tools::install(project, &required)?;
    for (tool, duration) in tools.installation_times() {
        timings.add(&format!("install {}", tool.name()), *duration);
    }

    if options.runs_linters() {
        timings.measure("lint TypeScript", || scripts::check(project, tools.get(Tool::Deno)?))?;
        timings.measure("lint Python, shell, Go and workflows", || lint::check(project, &tools))?;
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
pub(crate) fn install_needs<'suite>(project: &Project, tests: impl IntoIterator<Item = &'suite Test>) -> Result<()> {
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
        "these tests need {missing}, which this machine lacks\nhint: see the prerequisites in tests/README.md"
    );
    Ok(())
}

/// Returns the pytest command for a selection of real-provider tests, and installs the programs on the PATH of every
/// test. A test calls xtask to install each provider or server that it uses.
fn real_provider_command(project: &Project) -> Result<Command> {
    let required = [Tool::Python, Tool::Deno, Tool::Terraform, Tool::OpenTofu, Tool::PulumiYaml, Tool::Pulumi];
    let tools = tools::install(project, &required)?;

    let mut pytest = differential::test_command(project, &tools, "not languages")?;

    // The workspace's build replaces this executable, after which `current_exe` names a deleted file.
    let xtask = env::args_os().next().context("failed to find the xtask executable")?;
    pytest.env("DENOBRIDGE_TEST_INSTALLER", std::path::absolute(xtask)?);

    Ok(pytest)
}

/// Removes the user's settings that would change the result of a Rust test.
pub(crate) fn set_test_env(test: &mut Command) {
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
