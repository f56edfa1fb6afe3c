//! End-to-end tests with the real tools. A case is a directory with a script, `steps.sh`, and its output, `expected.txt`.
//!
//! A case runs in a copy of its directory, with the helpers in `tests/support/steps.sh`. Times, ports and paths in the output
//! are replaced with placeholders. `UPDATE_EXPECT=1` rewrites `expected.txt`; review the diff before you commit it. Recorded
//! script traffic and integration events are also validated against the published schemas.
//!
//! | Name | Directory | Subject |
//! |---|---|---|
//! | `framework/NAME/…` | `tests/cases/framework` | the provider in `framework/examples/NAME`, under both tools |
//! | `reports/…` | `tests/reports` | problems that users reported with the Go bridge |
//! | `compat/…` | `tests/compat/denobridge` | configurations written for the Go provider; see `compat.rs` |
//! | `opentofu/…` | `tests/opentofu` | OpenTofu |
//! | `peers/…`, `browser/…` | `tests/peers`, `tests/browser` | need extra tools: run the `cargo xtask` command of that name |
//! | any other | `tests/cases` | the area in the name |
//!
//! The `re-encoded` variant of a case encodes and decodes each value at the `Provider` trait, to check that nothing relies on
//! data that the protocol does not carry. Most of these variants need `--include-ignored`. A few cases also run on the oldest
//! supported Terraform (`Terraform 1.11`). The cases in `slow.txt` need `--include-ignored`, a name filter or `UPDATE_EXPECT`.

mod compat;
mod harness;
mod http_traffic;
mod integrations_report;
mod key_service;
mod kinds_plugin;
mod shell;
mod traffic;
mod transcript;

use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{env, fs};

use anyhow::{Context as _, Result};
use denobridge_test_support::project;
use libtest_mimic::{Arguments, Completion, Failed, Trial};

const SLOW_LIST: &str = "tests/end_to_end/slow.txt";

/// The number of slowest cases that a run prints.
const SLOWEST: usize = 20;

static DURATIONS: Mutex<Vec<(Duration, String)>> = Mutex::new(Vec::new());

fn main() -> ExitCode {
    let program = env::args_os().next();
    if denobridge_pulumi::plugin_name(program.as_deref()).as_deref() == Some(kinds_plugin::NAME) {
        return kinds_plugin::run();
    }
    run(&Arguments::from_args()).unwrap_or_else(|error| {
        eprintln!("failed to run the end-to-end tests: {error:#}");
        ExitCode::FAILURE
    })
}

fn run(arguments: &Arguments) -> Result<ExitCode> {
    let mut trials = shell::tests::trials();
    trials.extend(compat_trials()?);
    trials.extend(case_trials()?);
    if arguments.filter.is_none() && env::var_os("UPDATE_EXPECT").is_none() {
        ignore_slow(&mut trials)?;
    }
    let conclusion = libtest_mimic::run(arguments, trials);
    report_durations()?;
    Ok(conclusion.exit_code())
}

fn compat_trials() -> Result<Vec<Trial>> {
    let runner = Arc::new(compat::Runner::prepare()?);
    let trials = runner.cases().into_iter().map(|case| {
        let (runner, name) = (Arc::clone(&runner), format!("compat/{case}"));
        Trial::test(name.clone(), move || timed(name, || runner.run(&case)))
    });
    Ok(trials.collect())
}

fn case_trials() -> Result<Vec<Trial>> {
    let harness = Arc::new(harness::Harness::prepare()?);
    let mut trials = Vec::new();
    for case in harness.cases() {
        for mode in case.modes() {
            let (harness, case) = (Arc::clone(&harness), case.clone());
            let name = format!("{}{}", case.name, mode.suffix());
            let is_ignored = !case.runs_by_default(mode);
            let trial = Trial::ignorable_test(name.clone(), move || match harness.missing_tool(&case) {
                Some(reason) => Ok(Completion::ignored_with(reason)),
                None => timed(name, || harness.run(&case, mode)).map(|()| Completion::Completed),
            });
            trials.push(trial.with_ignored_flag(is_ignored));
        }
    }
    Ok(trials)
}

fn ignore_slow(trials: &mut Vec<Trial>) -> Result<()> {
    let list = fs::read_to_string(project().join(SLOW_LIST)).with_context(|| format!("failed to read {SLOW_LIST}"))?;
    for name in list.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let index = trials.iter().position(|trial| trial.name() == name);
        let index = index.with_context(|| format!("{SLOW_LIST} lists the unknown case `{name}`"))?;
        let trial = trials.remove(index).with_ignored_flag(true);
        trials.insert(index, trial);
    }
    Ok(())
}

fn timed(name: String, case: impl FnOnce() -> Result<()>) -> Result<(), Failed> {
    let started = Instant::now();
    let outcome = case();
    DURATIONS.lock().unwrap_or_else(PoisonError::into_inner).push((started.elapsed(), name));
    outcome.map_err(|error| format!("{error:#}").into())
}

/// After a large run, prints the slowest cases and writes the duration of every case to a file.
fn report_durations() -> Result<()> {
    let mut durations = DURATIONS.lock().unwrap_or_else(PoisonError::into_inner);
    if durations.len() < 2 * SLOWEST {
        return Ok(());
    }
    durations.sort_by(|one, other| other.cmp(one));
    let lines: Vec<_> =
        durations.iter().map(|(time, name)| format!("{:>7.1} s  {name}\n", time.as_secs_f64())).collect();
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("end-to-end-durations.txt");
    fs::write(&file, lines.concat()).with_context(|| format!("failed to write {}", file.display()))?;
    println!("slowest cases (all durations are in {}):\n{}", file.display(), lines[..SLOWEST].concat());
    Ok(())
}
