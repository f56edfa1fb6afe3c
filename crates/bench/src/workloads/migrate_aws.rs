//! Whole migrations of an AWS workspace, with their rehearsals. `tests/real/benchmark` deploys the resources to moto.
//!
//! The language hosts for Python and TypeScript generate and compile the SDKs, but use packages that are already installed.

use std::ffi::OsStr;
use std::process::Command;

use anyhow::Result;
use serde_json::Value;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::fixture::{self, Workspace};
use crate::table::Table;

const SERVICE_COUNT: u32 = 5;
const RESOURCES_PER_SERVICE: usize = 10;
const LANGUAGES: [&str; 3] = ["yaml", "python", "typescript"];

/// The maximum CPU time of a migration, as a multiple of the CPU time of `terraform plan`.
const MAX_CPU_RATIO: f64 = 10.0;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[
        Tool::Terraform,
        Tool::Pulumi,
        Tool::PulumiYaml,
        Tool::LanguageHosts,
        Tool::PulumiPython,
        Tool::Python,
        Tool::LanguagePackages,
        Tool::Provider("aws"),
    ])?;
    let binary = bench.binary()?;
    let services = bench.scaled(SERVICE_COUNT);

    let mut command = Command::new(tools.get(Tool::Python)?);
    command.args(["-m", "benchmark.migration", &services.to_string()]).env("DENOBRIDGE", &binary);

    fixture::with_fixture(bench, command, |workspace: Workspace| {
        let mut round = 0;
        let [samples] = bench.measure_cases(&[()], |()| {
            round += 1;
            measure_round(&workspace, binary.as_os_str(), round)
        })?;

        let title = format!("Migration of {} AWS resources", services * RESOURCES_PER_SERVICE);
        let mut table = Table::new(&title, &[("total CPU, s", "cpu_s"), ("elapsed, s", "elapsed_s")]);
        table.add_nested_row("terraform plan", &samples, "plan")?;

        for step in LANGUAGES.into_iter().chain(["terraform"]) {
            table.add_nested_row(&format!("to {step}"), &samples, step)?;
            let ratio = samples.median(&format!("{step}/cpu_s"))? / samples.median("plan/cpu_s")?;
            table.add_target(&format!("to {step}: CPU / plan"), ratio, MAX_CPU_RATIO);
        }
        Ok(table)
    })
}

/// Measures a plan, a migration to each Pulumi language, and a migration back. Each round uses new directories.
fn measure_round(workspace: &Workspace, binary: &OsStr, round: usize) -> Result<Value> {
    let mut measurements = Value::Null;
    measurements["plan"] = workspace.measure_command("terraform".as_ref(), "-chdir=tf plan", "No changes.")?;

    for language in LANGUAGES {
        let arguments = format!("migrate to-pulumi --from tf --to {language}{round} --language {language} --write");
        measurements[language] = workspace.measure_command(binary, &arguments, "shows no changes.")?;
    }

    let arguments = format!("migrate to-terraform --from yaml{round} --to back{round} --tool terraform --write");
    measurements["terraform"] = workspace.measure_command(binary, &arguments, "shows no changes.")?;
    Ok(measurements)
}
