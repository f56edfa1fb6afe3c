//! Runs a module of `tests/real/benchmark`, which deploys resources to servers on loopback.

use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use denobridge_bench_procfs::Process;
use serde::de::DeserializeOwned;

use crate::bench::BenchContext;
use crate::usage;

/// Calls `measure` with the line of JSON that `command` prints, while its servers are running.
pub(crate) fn with_fixture<D: DeserializeOwned, T>(
    bench: &BenchContext,
    mut command: Command,
    measure: impl FnOnce(D) -> Result<T>,
) -> Result<T> {
    println!("deploying the resources, which takes a few minutes …");
    usage::adopt_orphans()?;
    let unrelated = Process::current().children();
    command.current_dir(bench.project.path("tests/real")).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut fixture = command.spawn().context("failed to start Python")?;
    let measured = read_fixture_info(&mut fixture).and_then(measure);
    // `wait` closes the fixture's stdin, which stops its servers.
    fixture.wait()?;
    usage::kill_orphans(&unrelated)?;
    measured
}

fn read_fixture_info<D: DeserializeOwned>(fixture: &mut Child) -> Result<D> {
    let mut line = String::new();
    BufReader::new(fixture.stdout.as_mut().context("stdout is not piped")?).read_line(&mut line)?;
    ensure!(!line.is_empty(), "failed to deploy the resources; see the error above");
    Ok(serde_json::from_str(&line)?)
}
