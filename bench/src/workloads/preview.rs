//! A whole no-change preview of an AWS stack, without `--include`. `tests/real/benchmark` deploys the stacks to moto.
//!
//! A program that uses an SDK never loads the package schema. The YAML host always does: the engine calls GetSchema on
//! the first run and caches the result. The engine and the language host are the floor, which no bridge can avoid.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use denobridge_bench_procfs::Process;
use serde::Deserialize;
use serde_json::{Value, json};
use xtask::tools::Tool;

use crate::bench::Bench;
use crate::fixture;
use crate::table::Table;
use crate::usage;

const RESOURCES: u32 = 46;
const SAMPLING_INTERVAL: Duration = Duration::from_millis(10);

/// The total is exact, but each process is sampled. "other" is mostly the time after a process's last sample.
const COLUMNS: [(&str, &str); 8] = [
    ("total", "cpu_s"),
    ("engine", "engine"),
    ("language host", "host"),
    ("plugin", "plugin"),
    ("provider", "provider"),
    ("other", "other"),
    ("engine and host, %", "floor_percent"),
    ("elapsed, s", "elapsed_s"),
];

/// A command that previews a deployed stack, and fails if there are changes.
#[derive(Deserialize)]
struct Invocation {
    command: Vec<String>,
    directory: PathBuf,
    env: HashMap<String, String>,
}

#[derive(Deserialize)]
struct PulumiStack {
    sdk: Invocation,
    yaml: Invocation,
}

pub fn run(bench: &Bench) -> Result<Table> {
    let hosts = [Tool::Python, Tool::PulumiSdk, Tool::Pulumi, Tool::PulumiYaml, Tool::Terraform];
    let tools = bench.tools(&[&hosts[..], &[Tool::GoBridge, Tool::Provider("aws")]].concat())?;
    let count = bench.scaled(RESOURCES).min(RESOURCES as usize);
    let mut command = Command::new(tools.get(Tool::Python)?);
    command.args(["-m", "benchmark", &count.to_string()]);
    command.arg(tools.get(Tool::PulumiSdk)?).arg(bench.binary()?).arg(tools.get(Tool::GoBridge)?);
    fixture::with(bench, command, |stacks| compare(bench, stacks, count))
}

fn compare(
    bench: &Bench,
    (ours, go, terraform): (PulumiStack, PulumiStack, Invocation),
    count: usize,
) -> Result<Table> {
    let [ours, go] = bench.compare(&[ours, go], |stack| stack.measure(count))?;
    let [terraform] = bench.compare(&[terraform], |plan| plan.measure("No changes."))?;

    let mut table = Table::new(&format!("No-change preview of {count} AWS resources: CPU seconds"), &COLUMNS);
    for (name, part) in [("Python SDK", "sdk"), ("YAML, first run", "first_yaml"), ("YAML, later runs", "later_yaml")] {
        table.nested_row(&format!("{name}: denobridge"), &ours, part)?;
        table.nested_row(&format!("{name}: Go bridge"), &go, part)?;
        table.target(&format!("{name}: total CPU / Go bridge"), ours.ratio(&go, &format!("{part}/cpu_s"))?, 0.5);
    }
    table.row("terraform plan -refresh=false", &terraform)?;
    Ok(table)
}

impl PulumiStack {
    fn measure(&self, count: usize) -> Result<Value> {
        let engine_cache =
            Path::new(self.yaml.env.get("PULUMI_HOME").context("PULUMI_HOME is not set")?).join("schemas");
        if engine_cache.exists() {
            std::fs::remove_dir_all(&engine_cache)?;
        }
        // Pulumi counts the stack as a resource.
        let expected = format!(" {} unchanged", count + 1);
        let runs = [("sdk", &self.sdk), ("first_yaml", &self.yaml), ("later_yaml", &self.yaml)];
        runs.into_iter().map(|(part, preview)| Ok((part, preview.measure(&expected)?))).collect()
    }
}

impl Invocation {
    fn measure(&self, expected: &str) -> Result<Value> {
        let (program, arguments) = self.command.split_first().context("the command is empty")?;
        let mut command = Command::new(program);
        command.args(arguments).current_dir(&self.directory).env_clear().envs(&self.env);
        let mut latest = HashMap::new();
        let usage = usage::measure(&mut command, SAMPLING_INTERVAL, |running| {
            latest.extend(
                running.into_iter().filter_map(|process| Some((process, (role(process)?, process.cpu().ok()?)))),
            );
        })?;
        usage.expect_output(expected)?;

        let cpu_of =
            |role: &str| latest.values().filter(|sample| sample.0 == role).map(|sample| sample.1).sum::<Duration>();
        let (mut measured, mut other) = (usage.to_json(), usage.cpu);
        for role in ["engine", "host", "plugin", "provider"] {
            measured[role] = json!(cpu_of(role).as_secs_f64());
            other = other.saturating_sub(cpu_of(role));
        }
        measured["other"] = json!(other.as_secs_f64());
        measured["floor_percent"] = json!(100.0 * (cpu_of("engine") + cpu_of("host")).div_duration_f64(usage.cpu));
        Ok(measured)
    }
}

fn role(process: Process) -> Option<&'static str> {
    match process.name().ok()?.as_str() {
        "pulumi" | "terraform" => Some("engine"),
        "pulumi-language" | "python3" => Some("host"),
        "pulumi-resource" => Some("plugin"),
        _ => process.is_terraform_provider().then_some("provider"),
    }
}
