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

/// Ten times as many objects may cost this many times as much.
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
    let hosts = [Tool::Terraform, Tool::Pulumi, Tool::LanguageHosts, Tool::PulumiPython, Tool::LanguagePackages];
    let tools = bench.install_tools(&[&hosts[..], &[Tool::Python, Tool::Provider("aws")]].concat())?;
    let (binary, mut table) = (bench.binary()?, Table::new("Import of AWS objects", &COLUMNS));
    let mut results = Vec::new();
    for per_type in OBJECTS_PER_TYPE.map(|count| bench.scaled(count)) {
        let (mut command, count) = (Command::new(tools.get(Tool::Python)?), per_type * TYPE_COUNT);
        command.args(["-m", "benchmark.account", &per_type.to_string()]).env("DENOBRIDGE", &binary);
        let [samples] = fixture::with_fixture(bench, command, |account: Account| {
            bench.measure_cases(&[()], |()| account.measure(binary.as_os_str(), count))
        })?;
        for step in ["import", "query", "plan"] {
            table.add_nested_row(&format!("{count} objects: {step}"), &samples, step)?;
        }
        let baseline = samples.median("query/cpu_s")? + samples.median("plan/cpu_s")?;
        table.add_target(
            &format!("{count} objects: CPU / query and plan"),
            samples.median("import/cpu_s")? / baseline,
            1.0,
        );
        results.push(samples);
    }
    for (name, path) in [("CPU", "import/cpu_s"), ("memory", "import/peak_mib")] {
        table.add_target(
            &format!("{name} for ten times the objects"),
            results[1].ratio(&results[0], path)?,
            MAX_GROWTH,
        );
    }
    Ok(table)
}

impl Account {
    fn measure(&self, binary: &OsStr, count: usize) -> Result<Value> {
        let (import, expected) = (
            format!("import aws --to terraform --write --type {}", self.types.join(",")),
            format!(" {count} to import"),
        );
        let workspace = &self.workspace;
        let import = workspace.measure_command(binary, &import, &expected)?;
        std::fs::remove_file(workspace.directory.join("imported.tf"))?;
        let query =
            workspace.measure_command("terraform".as_ref(), "query -generate-config-out=generated.tf", "list.")?;
        let plan = workspace.measure_command("terraform".as_ref(), "plan -no-color", &expected)?;
        std::fs::remove_file(workspace.directory.join("generated.tf"))?;
        Ok(json!({"import": import, "query": query, "plan": plan}))
    }
}
