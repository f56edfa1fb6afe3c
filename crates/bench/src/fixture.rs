//! Runs a module of `tests/real/benchmark`, which deploys resources to servers on loopback.

use std::collections::HashMap;
use std::ffi::OsStr;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use denobridge_bench_procfs::Process;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::bench::BenchContext;
use crate::usage;

/// The folder and the environment for commands that use a fixture's servers.
#[derive(Deserialize)]
pub(crate) struct Workspace {
    pub directory: PathBuf,
    env: HashMap<String, String>,
}

impl Workspace {
    /// Runs a command that must print `expected`. Returns its usage, including the peak memory of its main process.
    pub(crate) fn measure_command(&self, program: &OsStr, arguments: &str, expected: &str) -> Result<Value> {
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).current_dir(&self.directory).env_clear().envs(&self.env);

        let mut peak: f64 = 0.0;
        let usage = usage::measure(&mut command, Duration::from_millis(50), |processes| {
            // The command's own process is listed before its descendants.
            if let Some(process) = processes.first()
                && let Ok(memory) = process.peak_rss_mib()
            {
                peak = peak.max(memory);
            }
        })?;
        usage.ensure_stdout_contains(expected)?;

        let mut measurements = usage.to_json();
        measurements["peak_mib"] = json!(peak);
        Ok(measurements)
    }
}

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
    let measurements = read_fixture_info(&mut fixture).and_then(measure);

    // `wait` closes the fixture's stdin, which stops its servers.
    fixture.wait()?;
    usage::kill_orphans(&unrelated)?;
    measurements
}

fn read_fixture_info<D: DeserializeOwned>(fixture: &mut Child) -> Result<D> {
    let stdout = fixture.stdout.as_mut().context("stdout is not piped")?;

    let mut line = String::new();
    BufReader::new(stdout).read_line(&mut line)?;
    ensure!(!line.is_empty(), "failed to deploy the resources; see the error above");

    Ok(serde_json::from_str(&line)?)
}
