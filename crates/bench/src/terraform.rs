//! Measures the lifecycle of a Terraform configuration.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use denobridge_bench_procfs::Process;
use serde_json::{Value, json};
use xtask::project::install_binary;
use xtask::terraform::{isolate, render_cli_config};
use xtask::tools::{Tool, ToolPaths};

use crate::bench::BenchContext;
use crate::samples::Samples;
use crate::table::Table;
use crate::usage;

/// A resource script that does no work.
pub(crate) const NOOP_SCRIPT: &str = include_str!("scripts/resource.ts");

/// The block header of a scripted resource.
pub(crate) const RESOURCE_HEADER: &str = r#"resource "denobridge_resource""#;

/// The Terraform commands of a lifecycle. The plan must be empty.
pub(crate) const PHASES: [&str; 3] = ["apply", "plan", "destroy"];

/// The file that declares a configuration's integrations, if it has any.
pub(crate) const INTEGRATIONS_FILE: &str = "integrations.json";

const SAMPLING_INTERVAL: Duration = Duration::from_millis(25);

/// Terraform, with denobridge and the `time` provider installed.
pub(crate) struct TerraformRunner {
    tools: ToolPaths,
    cli_configuration: PathBuf,
}

impl TerraformRunner {
    pub(crate) fn new(bench: &BenchContext) -> Result<Self> {
        let tools = bench.install_tools(&[Tool::Terraform, Tool::Deno, Tool::TimeProvider])?;
        let dir = bench.create_temp_dir()?;
        install_binary(&bench.binary()?, &dir, "terraform-provider-denobridge")?;

        let overrides = [("brad-jones/denobridge", dir.as_path()), ("hashicorp/time", tools.bin_dir())];
        let path = dir.join("terraform.rc");
        std::fs::write(&path, render_cli_config(&overrides))?;

        Ok(Self { tools, cli_configuration: path })
    }

    /// Returns the measurements of each phase.
    pub(crate) fn measure_lifecycle(&self, dir: &Path, parallelism: usize) -> Result<Value> {
        let mut metrics = json!({});
        for phase in PHASES {
            metrics[phase] = self.measure_phase(dir, phase, parallelism)?;
        }
        Ok(metrics)
    }

    /// Returns a command that finds Terraform on its PATH and uses the installed providers.
    pub(crate) fn command(&self, program: &Path, dir: &Path) -> Result<Command> {
        let mut command = Command::new(program);
        isolate(&mut command, &self.cli_configuration);
        xtask::process::remove_env_vars(&mut command, &["DENOBRIDGE_"]);
        command.current_dir(dir).env("PATH", self.tools.path_env(&[])?);
        Ok(command)
    }

    fn measure_phase(&self, dir: &Path, phase: &str, parallelism: usize) -> Result<Value> {
        let mut command = self.command(self.tools.get(Tool::Terraform)?, dir)?;
        command.args([phase, "-input=false", "-no-color", &format!("-parallelism={parallelism}")]);
        command.arg(if phase == "plan" { "-detailed-exitcode" } else { "-auto-approve" });
        if dir.join(INTEGRATIONS_FILE).exists() {
            command.env("DENOBRIDGE_INTEGRATIONS", dir.join(INTEGRATIONS_FILE));
        }

        let mut peak = 0.0;
        let mut host_cpu = TerraformCpu::default();
        let usage = usage::measure(&mut command, SAMPLING_INTERVAL, |processes| {
            host_cpu.sample(&processes);

            let providers = processes.into_iter().filter(|process| process.is_terraform_provider());
            peak = providers.flat_map(Process::peak_rss_mib).fold(peak, f64::max);
        })?;

        // A failed integration may only cause a warning. Terraform always warns about development overrides.
        let mut warnings = usage.stdout.split("Warning: ").skip(1);
        ensure!(warnings.all(|text| text.starts_with("Provider development")), "unexpected warning:\n{}", usage.stdout);

        let mut measurements = usage.to_json();
        measurements["provider_cpu_s"] = json!(host_cpu.remaining_secs(usage.cpu));
        measurements["peak_mib"] = json!(peak);
        measurements["deno_starts"] = json!(take_spawn_count(dir)?);
        Ok(measurements)
    }
}

/// The CPU time of Terraform's own process.
#[derive(Default)]
pub(crate) struct TerraformCpu(Duration);

impl TerraformCpu {
    pub(crate) fn sample(&mut self, running: &[Process]) {
        let hosts = running.iter().filter(|process| process.name().is_ok_and(|name| name == "terraform"));
        self.0 = hosts.flat_map(|host| host.cpu_time()).fold(self.0, Duration::max);
    }

    /// Returns the other processes' part of `total`. This includes what Terraform used after the last sample.
    pub(crate) fn remaining_secs(&self, total: Duration) -> f64 {
        total.saturating_sub(self.0).as_secs_f64()
    }
}

/// Counts and clears the lines that the benchmark scripts append to a log when they start.
pub(crate) fn take_spawn_count(dir: &Path) -> Result<usize> {
    let log = dir.join("starts.log");
    let starts = if log.exists() { std::fs::read_to_string(&log)?.lines().count() } else { 0 };

    std::fs::write(log, "")?;
    Ok(starts)
}

/// Creates a directory with `configuration` and the script `resource.ts`.
pub(crate) fn create_project(bench: &BenchContext, configuration: &str) -> Result<PathBuf> {
    let dir = bench.create_temp_dir()?;
    std::fs::write(dir.join("main.tf"), configuration)?;
    std::fs::write(dir.join("resource.ts"), NOOP_SCRIPT)?;
    Ok(dir)
}

/// Returns a configuration with `count` instances of a block that runs `script`.
pub(crate) fn script_config(block: &str, count: usize, script: &str) -> String {
    format!(
        r#"terraform {{
  required_providers {{
    denobridge = {{ source = "brad-jones/denobridge" }}
  }}
}}
{block} "bench" {{
  count       = {count}
  path        = "${{path.module}}/{script}"
  props       = {{ name = "item-${{count.index}}" }}
  permissions = {{ allow = ["write"] }}
}}
"#
    )
}

/// Returns a table with a row for each phase of each named lifecycle.
pub(crate) fn lifecycle_table(title: &str, names: &[&str], lifecycles: &[Samples]) -> Result<Table> {
    let columns = [
        ("total CPU, s", "cpu_s"),
        ("without Terraform, s", "provider_cpu_s"),
        ("elapsed, s", "elapsed_s"),
        ("provider peak, MiB", "peak_mib"),
        ("Deno starts", "deno_starts"),
    ];

    let mut table = Table::new(title, &columns);
    for phase in PHASES {
        for (name, samples) in names.iter().zip(lifecycles) {
            table.add_nested_row(&format!("{phase}: {name}"), samples, phase)?;
        }
    }
    Ok(table)
}
