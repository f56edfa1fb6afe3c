//! The overhead of running scripts.

use std::process::Command;

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::{BenchContext, PROGRAMS_PACKAGE};
use crate::samples;
use crate::table::Table;
use crate::terraform::{self, NOOP_SCRIPT, RESOURCE_HEADER, TerraformRunner, create_project, script_config};

/// Compares scripted resources with `time_static`, a Go resource that does no work. The built-in `terraform_data` shows
/// Terraform's own cost.
pub(super) fn run_terraform(bench: &BenchContext) -> Result<Table> {
    const PARALLELISM: usize = 10;

    let terraform = TerraformRunner::new(bench)?;
    let count = bench.scaled(500);
    // Terraform itself takes minutes to destroy a few thousand data sources.
    let reads = bench.scaled(500);
    let scripts = bench.scaled(100);

    let many_scripts = create_project(bench, &script_config(RESOURCE_HEADER, scripts, "${count.index}.ts"))?;
    for index in 0..scripts {
        std::fs::write(many_scripts.join(format!("{index}.ts")), NOOP_SCRIPT)?;
    }

    let native = |kind: &str, body: &str| format!("resource \"{kind}\" \"bench\" {{\ncount = {count}\n{body}\n}}\n");
    let reads_config = script_config(r#"data "denobridge_datasource""#, reads, "resource.ts");
    let reads_name = format!("{reads} data source reads");
    let scripts_name = format!("{scripts} different scripts");

    let cases = [
        ("scripted", create_project(bench, &script_config(RESOURCE_HEADER, count, "resource.ts"))?),
        ("time_static", create_project(bench, &native("time_static", ""))?),
        ("terraform_data", create_project(bench, &native("terraform_data", r#"input = "item-${count.index}""#))?),
        (reads_name.as_str(), create_project(bench, &reads_config)?),
        (scripts_name.as_str(), many_scripts),
    ];
    let measurements = bench.measure_cases(&cases, |(_, dir)| terraform.measure_lifecycle(dir, PARALLELISM))?;

    let title = format!("{count} resources under Terraform");
    let names = cases.map(|(name, _)| name);
    let mut table = terraform::lifecycle_table(&title, &names, &measurements)?;

    let [scripted, time_static, ..] = &measurements;
    table.add_target("plan: CPU / time_static", scripted.ratio(time_static, "plan/cpu_s")?, 0.7);

    // Terraform itself dominates the phases that write the state.
    for (phase, limit) in [("apply", 0.35), ("destroy", 0.7)] {
        let ratio = scripted.ratio(time_static, &format!("{phase}/provider_cpu_s"))?;
        table.add_target(&format!("{phase}: CPU without Terraform / time_static"), ratio, limit);
    }
    Ok(table)
}

/// Compares calls through the pool with a minimal async client on the same runtime. The other clients give lower
/// bounds.
pub(super) fn run_calls(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Deno])?;
    let count = bench.scaled(5000);
    let script = bench.create_temp_dir()?.join("resource.ts");
    std::fs::write(&script, NOOP_SCRIPT)?;

    let mut command = Command::new(bench.build(PROGRAMS_PACKAGE, "script-calls")?);
    command.arg(tools.get(Tool::Deno)?).arg(script).arg(count.to_string());
    let [measurements] = bench.measure_cases(&[()], |()| samples::capture_json(&mut command))?;

    let columns = ["pool", "async", "blocking", "pipelined"].map(|client| (client, client));
    let mut table = Table::new(&format!("{count} script calls through the pool and through minimal clients"), &columns);
    table.add_row("time per call, µs", &measurements)?;
    table.add_target("pool / async client", measurements.median("pool")? / measurements.median("async")?, 1.2);
    Ok(table)
}
