//! End-to-end tests with the real tools. A case is a directory with a script, `steps.sh`, and its output, `expected.txt`.
//!
//! A line such as `# needs: deno, terraform` in `steps.sh` declares the tools of a case.
//!
//! A case runs in a copy of its directory, with the helpers in `tests/support/steps.sh`. Times, ports and paths in the output
//! are replaced with placeholders. `cargo xtask generate --cases NAME` rewrites `expected.txt`; review the diff before you commit
//! it. Recorded script traffic and integration events are also validated against the published schemas.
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
//! data that the protocol does not carry. A few cases also run on the oldest supported Terraform (`Terraform 1.11`).

mod case;
mod compat;
mod harness;
mod http_traffic;
mod integrations_report;
mod key_service;
mod kinds_plugin;
mod programs;
mod rpc_traffic;
mod shell;
mod transcript;
mod trial;

use std::env;
use std::process::ExitCode;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use libtest_mimic::{Arguments, Completion, Failed, Trial};
use parking_lot::Mutex;

/// The number of slowest cases that a run prints.
const SLOWEST_CASE_COUNT: usize = 30;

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
    let mut trials = shell::tests::trials(arguments);
    trials.extend(compat_trials(arguments)?);
    trials.extend(case_trials(arguments)?);
    let conclusion = libtest_mimic::run(arguments, trials);
    report_durations();
    Ok(conclusion.exit_code())
}

fn compat_trials(arguments: &Arguments) -> Result<Vec<Trial>> {
    let runner = Arc::new(LazyLock::new(compat::CompatRunner::prepare));
    let needs = "deno, python, terraform".parse()?;

    let trials = compat::CompatRunner::cases().into_iter().map(|case| {
        let runner = Arc::clone(&runner);
        let name = format!("compat/{case}");

        trial::with_needs(name.clone(), &needs, arguments, move || run_timed(name, || prepared(&runner)?.run(&case)))
    });
    Ok(trials.collect())
}

fn case_trials(arguments: &Arguments) -> Result<Vec<Trial>> {
    let harness = Arc::new(LazyLock::new(harness::Harness::prepare));

    let mut trials = Vec::new();
    for case in case::find_all()? {
        for mode in case.modes() {
            let harness = Arc::clone(&harness);
            let case = case.clone();
            let name = format!("{}{}", case.name, mode.suffix());

            let trial =
                trial::with_needs(name.clone(), &case.needs(mode), arguments, move || match case.skip_reason() {
                    Some(reason) => Ok(Completion::ignored_with(reason)),
                    None => run_timed(name, || prepared(&harness)?.run(&case, mode)),
                });
            trials.push(trial);
        }
    }
    Ok(trials)
}

/// Returns the setup that the first case to run prepares, so that listing and ignoring cases needs no tool.
fn prepared<T>(setup: &Result<T>) -> Result<&T> {
    setup.as_ref().map_err(|error| anyhow!("{error:#}"))
}

fn run_timed(name: String, case: impl FnOnce() -> Result<()>) -> Result<Completion, Failed> {
    let started = Instant::now();
    let outcome = case();
    DURATIONS.lock().push((started.elapsed(), name.clone()));

    // The harness prints its messages only after the last case, which can be many minutes later.
    outcome.map(|()| Completion::Completed).map_err(|error| {
        println!("\n---- {name} failed ----\n{error:#}\n");
        Failed::without_message()
    })
}

/// Prints the slowest cases, in the format of pytest. `cargo xtask test` copies them to its table.
fn report_durations() {
    let mut durations = DURATIONS.lock();
    durations.sort_by(|one, other| other.cmp(one));

    for (time, name) in durations.iter().take(SLOWEST_CASE_COUNT) {
        println!("{:.2}s call     {name}", time.as_secs_f64());
    }
}
