//! `denobridge import` of objects in moto, compared with Terraform's own code generation and one plan.

use std::ffi::OsStr;
use std::process::Command;

use anyhow::Result;
use serde::Deserialize;
use serde_json::{Value, json};
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::fixture::{self, Workspace};
use crate::table::Table;

const TYPE_COUNT: usize = 4;
const OBJECTS_PER_TYPE: [u32; 2] = [25, 250];

/// The maximum growth in cost for ten times as many objects.
const MAX_GROWTH: f64 = 11.0;

const COLUMNS: [(&str, &str); 3] =
    [("total CPU, s", "cpu_s"), ("elapsed, s", "elapsed_s"), ("the command's own peak, MiB", "peak_mib")];

#[derive(Deserialize)]
struct Account {
    #[serde(flatten)]
    workspace: Workspace,
    types: Vec<String>,
}

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[
        Tool::Terraform,
        Tool::Pulumi,
        Tool::LanguageHosts,
        Tool::PulumiPython,
        Tool::LanguagePackages,
        Tool::Python,
        Tool::Provider("aws"),
    ])?;
    let binary = bench.binary()?;

    let mut table = Table::new("Import of AWS objects", &COLUMNS);
    let mut results = Vec::new();
    for per_type in OBJECTS_PER_TYPE.map(|count| bench.scaled(count)) {
        let count = per_type * TYPE_COUNT;
        let mut command = Command::new(tools.get(Tool::Python)?);
        command.args(["-m", "benchmark.account", &per_type.to_string()]).env("DENOBRIDGE", &binary);
        let [samples] = fixture::with_fixture(bench, command, |account: Account| {
            bench.measure_cases(&[()], |()| account.measure(binary.as_os_str(), count))
        })?;

        for step in ["import", "query", "plan"] {
            table.add_nested_row(&format!("{count} objects: {step}"), &samples, step)?;
        }

        let baseline = samples.median("query/cpu_s")? + samples.median("plan/cpu_s")?;
        let ratio = samples.median("import/cpu_s")? / baseline;
        table.add_target(&format!("{count} objects: CPU / query and plan"), ratio, 1.0);
        results.push(samples);
    }

    for (name, path) in [("CPU", "import/cpu_s"), ("memory", "import/peak_mib")] {
        let growth = results[1].ratio(&results[0], path)?;
        table.add_target(&format!("{name} for ten times the objects"), growth, MAX_GROWTH);
    }
    Ok(table)
}

impl Account {
    fn measure(&self, binary: &OsStr, count: usize) -> Result<Value> {
        let workspace = &self.workspace;
        let expected = format!(" {count} to import");

        let arguments = format!("import aws --tool terraform --write --type {}", self.types.join(","));
        let import = workspace.measure_command(binary, &arguments, &expected)?;
        std::fs::remove_file(workspace.directory.join("imported.tf"))?;

        let query =
            workspace.measure_command("terraform".as_ref(), "query -generate-config-out=generated.tf", "list.")?;
        let plan = workspace.measure_command("terraform".as_ref(), "plan -no-color", &expected)?;
        std::fs::remove_file(workspace.directory.join("generated.tf"))?;

        Ok(json!({"import": import, "query": query, "plan": plan}))
    }
}
