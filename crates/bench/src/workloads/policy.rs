//! The CPU time that `denobridge run` adds to an apply when it enforces a hard policy.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use xtask::process;
use xtask::project::install_binary;
use xtask::terraform::quote_hcl;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::samples::Samples;
use crate::table::Table;
use crate::terraform::{INTEGRATIONS_FILE, TerraformRunner, create_project};
use crate::usage::{self, CommandUsage};

const MANUAL_COMMANDS: &str =
    "terraform plan -out=tfplan && terraform show -json tfplan > /dev/null && terraform apply tfplan";

const MANUAL_REVIEW: &str = "terraform plan -out=tfplan && terraform show -json tfplan > /dev/null";

const CHECKED_APPLY: [&str; 7] =
    ["run", "--integrations", INTEGRATIONS_FILE, "--", "terraform", "apply", "-auto-approve"];

/// A configuration whose plan sends no request.
const AWS_CONFIGURATION: &str = r#"provider "aws" {
  region                      = "us-east-1"
  access_key                  = "unused"
  secret_key                  = "unused"
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
}

resource "aws_sqs_queue" "bench" {
  count = 10
  name  = "queue-${count.index}"
}
"#;

/// The `count` in [`AWS_CONFIGURATION`].
const QUEUE_COUNT: usize = 10;

const DENIAL: &str = "queues are not allowed";

/// Measures an apply of `terraform_data` resources, which are the cheapest and so show the largest relative overhead, and
/// a denied apply with the AWS provider, whose startup dominates.
pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let terraform = TerraformRunner::new(bench)?;
    let denobridge = bench.binary()?;
    let policy = bench.build("denobridge-integrations-testing", "fake-integration")?;
    let integrations = json!({"integration": [{"name": "policy", "command": [policy, "{}"], "fail_mode": "hard"}]});

    let small = bench.scaled(500);
    let large = bench.scaled(2000);
    let cases = [(large, false), (large, true), (small, true)];
    let measurements = bench.measure_cases(&cases, |(count, is_checked)| {
        let body = format!("count = {count}\ninput = \"item-${{count.index}}\"");
        let dir = create_project(bench, &format!("resource \"terraform_data\" \"bench\" {{\n{body}\n}}\n"))?;
        std::fs::write(dir.join(INTEGRATIONS_FILE), integrations.to_string())?;

        let program = if *is_checked { &denobridge } else { Path::new("sh") };
        let mut command = terraform.command(program, &dir)?;
        if *is_checked {
            command.args(CHECKED_APPLY);
        } else {
            command.args(["-c", MANUAL_COMMANDS]);
        }

        let (usage, wrapper_cpu, outcome) = measure_wrapper(&mut command)?;
        outcome?;
        usage.ensure_stdout_contains(&format!("{count} added"))?;
        Ok(to_measurements(&usage, wrapper_cpu, *count))
    })?;

    let columns = [("total CPU, s", "cpu_s"), ("wrapper's CPU per resource, ms", "own_ms")];
    let mut table = Table::new("An apply with a hard policy", &columns);
    for ((count, is_checked), samples) in cases.iter().zip(&measurements) {
        let mode = if *is_checked { "denobridge run" } else { "by hand" };
        table.add_row(&format!("{count} resources, {mode}"), samples)?;
    }

    let [by_hand, checked, fewer] = &measurements;
    table.add_guard("CPU, denobridge run / by hand", checked.ratio(by_hand, "cpu_s")?, 1.11);
    table.add_target(&format!("CPU per resource, {large} / {small} resources"), checked.ratio(fewer, "own_ms")?, 1.25);

    let [reviewed, denied] = measure_denied_apply(bench, &terraform, &denobridge, &policy)?;
    table.add_row("AWS plan and show, by hand", &reviewed)?;
    table.add_row("AWS denied apply, denobridge run", &denied)?;
    table.add_target("CPU, warm denied AWS apply / by hand", denied.ratio(&reviewed, "cpu_s")?, 1.2);
    Ok(table)
}

/// Measures a plan and `show -json` by hand, and a denied apply whose schemas are cached.
fn measure_denied_apply(
    bench: &BenchContext,
    terraform: &TerraformRunner,
    denobridge: &Path,
    policy: &Path,
) -> Result<[Samples; 2]> {
    let dir = create_project(bench, AWS_CONFIGURATION)?;
    let cli_configuration = create_aws_mirror(bench)?;
    let cache = bench.create_temp_dir()?;

    let behavior = json!({"on": {"post_plan_resource": {"result": {"status": "fail", "message": DENIAL}}}});
    let integration = json!({"name": "policy", "command": [policy, behavior.to_string()], "fail_mode": "hard"});
    std::fs::write(dir.join(INTEGRATIONS_FILE), json!({"integration": [integration]}).to_string())?;

    let command = |program: &Path, arguments: &[&str]| -> Result<Command> {
        let mut command = terraform.command(program, &dir)?;
        command.args(arguments).env("TF_CLI_CONFIG_FILE", &cli_configuration).env("DENOBRIDGE_CACHE", &cache);
        Ok(command)
    };
    process::capture(&mut command(Path::new("sh"), &["-c", "terraform init"])?)?.into_stdout()?;

    let measure = |is_checked: &bool| -> Result<Value> {
        let (usage, wrapper_cpu, outcome) = if *is_checked {
            measure_wrapper(&mut command(denobridge, &CHECKED_APPLY)?)?
        } else {
            measure_wrapper(&mut command(Path::new("sh"), &["-c", MANUAL_REVIEW])?)?
        };

        if *is_checked {
            ensure!(outcome.is_err_and(|error| error.to_string().contains(DENIAL)), "the apply was not denied");
        } else {
            outcome?;
        }
        usage.ensure_stdout_contains(&format!("{QUEUE_COUNT} to add"))?;
        Ok(to_measurements(&usage, wrapper_cpu, QUEUE_COUNT))
    };

    // Fill the cache.
    measure(&true)?;
    bench.measure_cases(&[false, true], measure)
}

/// Returns a CLI configuration that installs the AWS provider from a mirror. Development overrides are never cached.
fn create_aws_mirror(bench: &BenchContext) -> Result<PathBuf> {
    let provider = Tool::Provider("aws");
    let tools = bench.install_tools(&[provider])?;
    let mirror = bench.create_temp_dir()?;

    let arch = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    let package = mirror.join(format!("registry.terraform.io/hashicorp/aws/1.0.0/linux_{arch}"));
    std::fs::create_dir_all(&package)?;
    install_binary(tools.get(provider)?, &package, "terraform-provider-aws")?;

    let path = mirror.join("terraform.rc");
    let method = format!("filesystem_mirror {{ path = {} }}", quote_hcl(&mirror.display()));
    std::fs::write(&path, format!("provider_installation {{\n  {method}\n}}\n"))?;
    Ok(path)
}

/// Runs a command. Returns its cost, the CPU time of its own process, and its failure, if any.
fn measure_wrapper(command: &mut Command) -> Result<(CommandUsage, Duration, Result<()>)> {
    // The first process is the command itself. It is idle while Terraform applies, so the last sample is exact.
    let mut wrapper_cpu = Duration::ZERO;
    let (usage, outcome) = usage::measure_with_status(command, Duration::from_millis(50), |processes| {
        if let Some(wrapper) = processes.first()
            && let Ok(cpu) = wrapper.cpu_time()
        {
            wrapper_cpu = wrapper_cpu.max(cpu);
        }
    })?;

    Ok((usage, wrapper_cpu, outcome))
}

fn to_measurements(usage: &CommandUsage, wrapper_cpu: Duration, resources: usize) -> Value {
    let mut measurements = usage.to_json();
    measurements["own_ms"] = json!(wrapper_cpu.as_secs_f64() * 1e3 / resources as f64);
    measurements
}
