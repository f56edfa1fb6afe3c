//! The CPU time that `denobridge run` adds to an apply when it enforces a hard policy.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use serde_json::json;

use crate::bench::BenchContext;
use crate::table::Table;
use crate::terraform::{INTEGRATIONS_FILE, TerraformRunner, create_project};
use crate::usage;

const MANUAL_COMMANDS: &str =
    "terraform plan -out=tfplan && terraform show -json tfplan > /dev/null && terraform apply tfplan";

/// The built-in `terraform_data` is the cheapest resource, so it shows the largest relative cost.
pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let (terraform, denobridge) = (TerraformRunner::new(bench)?, bench.binary()?);
    let policy = bench.build("denobridge-integrations-testing", "fake-integration")?;
    let integrations = json!({"integration": [{"name": "policy", "command": [policy, "{}"], "fail_mode": "hard"}]});
    let [small, large] = [500, 2000].map(|size| bench.scaled(size));
    let cases = [(large, false), (large, true), (small, true)];
    let measured = bench.measure_cases(&cases, |(count, is_checked)| {
        let body = format!("count = {count}\ninput = \"item-${{count.index}}\"");
        let dir = create_project(bench, &format!("resource \"terraform_data\" \"bench\" {{\n{body}\n}}\n"))?;
        std::fs::write(dir.join(INTEGRATIONS_FILE), integrations.to_string())?;
        let mut command = terraform.command(if *is_checked { &denobridge } else { Path::new("sh") }, &dir)?;
        match is_checked {
            true => {
                command.args(["run", "--integrations", INTEGRATIONS_FILE, "--", "terraform", "apply", "-auto-approve"])
            }
            false => command.args(["-c", MANUAL_COMMANDS]),
        };
        let mut own = Duration::ZERO;
        // The first process is the command itself. It is idle while Terraform applies, so the last sample is exact.
        let usage = usage::measure(&mut command, Duration::from_millis(50), |processes| {
            own = own.max(processes.first().and_then(|process| process.cpu_time().ok()).unwrap_or_default());
        })?;
        usage.ensure_stdout_contains(&format!("{count} added"))?;
        let mut measured = usage.to_json();
        measured["own_ms"] = json!(own.as_secs_f64() * 1e3 / *count as f64);
        Ok(measured)
    })?;

    let columns = [("total CPU, s", "cpu_s"), ("wrapper's CPU per resource, ms", "own_ms")];
    let mut table = Table::new("An apply with a hard policy", &columns);
    for ((count, is_checked), samples) in cases.iter().zip(&measured) {
        table.add_row(
            &format!("{count} resources, {}", if *is_checked { "denobridge run" } else { "by hand" }),
            samples,
        )?;
    }
    let [by_hand, checked, fewer] = &measured;
    table.add_target("CPU, denobridge run / by hand", checked.ratio(by_hand, "cpu_s")?, 1.1);
    table.add_target(&format!("CPU per resource, {large} / {small} resources"), checked.ratio(fewer, "own_ms")?, 1.25);
    Ok(table)
}
