//! `cargo xtask test`: the checks that must pass before a change lands. A missing tool fails the run. Slow tests are reported
//! as ignored unless `--all` is given.

mod licences;
mod links;
mod lint;
mod scripts;

use std::ffi::OsStr;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;

use crate::project::Project;
use crate::tools::{self, Paths, Tool};
use crate::{checklist, differential, process, released};

/// The test that mounts a small file system, which many containers forbid.
const FULL_DISK_TEST: &str = "faults::a_full_disk_is_told_and_leaves_nothing";

/// What to run.
#[derive(Args)]
pub struct Options {
    /// Leave out formatting, lints, links and licences, for quick turns while writing.
    #[arg(long)]
    no_lint: bool,
    /// Also run the slow tests: every re-encoded case, the cache test with the Go bridge, and the large AWS import.
    #[arg(long)]
    all: bool,
    /// Arguments for `cargo test`, such as a filter or `-p PACKAGE`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    cargo_test: Vec<String>,
}

/// Runs the checks, the cheapest first.
pub fn run(project: &Project, options: &Options) -> Result<()> {
    let is_full_run = options.cargo_test.is_empty();
    let mut wanted = Vec::new();
    if is_full_run {
        wanted.extend(Tool::real_infrastructure());
    } else if !options.no_lint {
        wanted.extend([Tool::Python, Tool::CondaEnvironment]);
    }
    wanted.extend(Tool::for_tests());
    wanted.extend(options.all.then_some(Tool::GoBridge));
    let mut parts = Parts::default();
    if !options.no_lint {
        parts.run("formatting, licences and links", || {
            process::run(project.cargo().args(["fmt", "--all", "--check"]))?;
            licences::check(project)?;
            links::check(project)
        })?;
    }
    let tools = parts.run("tools", || tools::install(project, &wanted))?;
    if !options.no_lint {
        parts.run("scripts", || scripts::check(project, tools.get(Tool::Deno)?))?;
        parts.run("Python and shell", || lint::check(project, &tools))?;
        parts.run("clippy", || {
            let clippy = ["clippy", "--workspace", "--all-targets", "--", "--deny", "warnings"];
            process::run(project.cargo().args(clippy))
        })?;
    }
    parts.run("tests", || cargo_test(project, &tools, options))?;
    // What was just tested in part may not even be built.
    if is_full_run {
        parts.run("full disk", || full_disk_test(project, &tools))?;
        parts.run("names in checklists", || checklist::check_names(project))?;
        parts.run("compatibility with releases", || released::check(project, &tools))?;
        parts.run("real providers", || differential::check(project, &tools, options.all))?;
    }
    parts.print();
    Ok(())
}

fn cargo_test(project: &Project, tools: &Paths, options: &Options) -> Result<()> {
    let arguments = &options.cargo_test;
    let mut test = project.cargo();
    // Backtraces would push the assertion messages out of a truncated log.
    test.arg("test").env("RUST_BACKTRACE", "0");
    // Cargo rejects a repeated flag.
    if !arguments.iter().any(|word| word == "--no-fail-fast") {
        test.arg("--no-fail-fast");
    }
    let names_a_package = |word: &String| word.starts_with("-p") || word.starts_with("--package");
    if !arguments.iter().take_while(|word| *word != "--").any(names_a_package) {
        test.arg("--workspace");
    }
    test.args(arguments);
    if options.all {
        if !arguments.iter().any(|word| word == "--") {
            test.arg("--");
        }
        test.args(["--include-ignored", "--skip", FULL_DISK_TEST]);
    }
    environment(&mut test, tools)?;
    process::run(&mut test)
}

fn full_disk_test(project: &Project, tools: &Paths) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let mut mount = Command::new("unshare");
    mount.args(["-rm", "mount", "-t", "tmpfs", "none"]).arg(folder.path());
    if let Err(error) = process::capture(&mut mount).and_then(process::Captured::success) {
        println!("skipped {FULL_DISK_TEST}: {error:#}");
        return Ok(());
    }
    let mut test = project.cargo();
    test.args(["test", "--workspace", "--test", "registry", "--", "--ignored", "--exact", FULL_DISK_TEST]);
    environment(&mut test, tools)?;
    process::run(&mut test)
}

/// Tells tests which tools to use.
pub fn environment(test: &mut Command, tools: &Paths) -> Result<()> {
    test.env("DENOBRIDGE_TEST_DENO", tools.get(Tool::Deno)?);
    test.env("DENOBRIDGE_TEST_TERRAFORM", tools.get(Tool::Terraform)?);
    test.env("DENOBRIDGE_TEST_PULUMI", tools.get(Tool::Pulumi)?);
    test.env("DENOBRIDGE_TEST_PULUMI_LANGUAGE_YAML", tools.get(Tool::PulumiYaml)?);
    test.env("DENOBRIDGE_TEST_TOOLS_BIN", tools.bin());
    // Snapshots and documentation are compared, never written, however the user's own environment is set.
    test.env("INSTA_UPDATE", "no").env_remove("UPDATE_DOCS");
    Ok(())
}

/// Runs the end-to-end cases that match `filter`, with one additional environment variable.
pub fn end_to_end(
    project: &Project,
    tools: &Paths,
    filter: &str,
    (variable, value): (&str, impl AsRef<OsStr>),
) -> Result<()> {
    let mut run = project.cargo();
    run.args(["test", "--workspace", "--test", "end_to_end", "--", filter]);
    environment(&mut run, tools)?;
    process::run(run.env(variable, value))
}

/// What was run so far, and how long it took.
#[derive(Default)]
struct Parts(Vec<(&'static str, Duration)>);

impl Parts {
    fn run<T>(&mut self, name: &'static str, part: impl FnOnce() -> Result<T>) -> Result<T> {
        println!("\n== {name}");
        let started = Instant::now();
        let result = part()?;
        self.0.push((name, started.elapsed()));
        Ok(result)
    }

    fn print(&self) {
        println!("\n== everything passed");
        for (name, took) in &self.0 {
            println!("{:>7.1} s  {name}", took.as_secs_f64());
        }
    }
}
