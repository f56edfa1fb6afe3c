//! The overhead of running scripts.

use std::process::Command;

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::{BenchContext, PROGRAMS_PACKAGE};
use crate::samples;
use crate::table::Table;
use crate::terraform::{self, NOOP_SCRIPT, PHASES, RESOURCE_HEADER, TerraformRunner, create_project, script_config};

/// The baseline is `time_static`, a Go resource that does no work. The built-in `terraform_data` shows Terraform's own cost.
pub(super) fn run_terraform(bench: &BenchContext) -> Result<Table> {
    let terraform = TerraformRunner::new(bench)?;
    // Terraform itself takes minutes to destroy a few thousand data sources.
    let [count, reads, scripts] = [500, 500, 100].map(|size| bench.scaled(size));
    let native = |kind: &str, body: &str| format!("resource \"{kind}\" \"bench\" {{\ncount = {count}\n{body}\n}}\n");
    let many_scripts = create_project(bench, &script_config(RESOURCE_HEADER, scripts, "${count.index}.ts"))?;
    (0..scripts).try_for_each(|index| std::fs::write(many_scripts.join(format!("{index}.ts")), NOOP_SCRIPT))?;
    let (reads_name, scripts_name) = (format!("{reads} data source reads"), format!("{scripts} different scripts"));
    let cases = [
        ("scripted", create_project(bench, &script_config(RESOURCE_HEADER, count, "resource.ts"))?),
        ("time_static", create_project(bench, &native("time_static", ""))?),
        ("terraform_data", create_project(bench, &native("terraform_data", r#"input = "item-${count.index}""#))?),
        (
            reads_name.as_str(),
            create_project(bench, &script_config(r#"data "denobridge_datasource""#, reads, "resource.ts"))?,
        ),
        (scripts_name.as_str(), many_scripts),
    ];
    let measured = bench.measure_cases(&cases, |(_, dir)| terraform.measure_lifecycle(dir, 10))?;

    let mut table = terraform::lifecycle_table(
        &format!("{count} resources under Terraform"),
        &cases.map(|case| case.0),
        &measured,
    )?;
    let [ours, go, ..] = &measured;
    for phase in PHASES {
        let limit = if phase == "apply" { 0.35 } else { 0.7 };
        table.add_target(&format!("{phase}: CPU / time_static"), ours.ratio(go, &format!("{phase}/cpu_s"))?, limit);
    }
    Ok(table)
}

/// The baseline is the async client, which uses the same runtime as the pool. The other clients show the floor.
pub(super) fn run_calls(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Deno])?;
    let (script, count) = (bench.create_temp_dir()?.join("resource.ts"), bench.scaled(5000));
    std::fs::write(&script, NOOP_SCRIPT)?;
    let mut command = Command::new(bench.build(PROGRAMS_PACKAGE, "script-calls")?);
    command.arg(tools.get(Tool::Deno)?).arg(script).arg(count.to_string());
    let [measured] = bench.measure_cases(&[()], |()| samples::capture_json(&mut command))?;

    let columns = ["pool", "async", "blocking", "pipelined"].map(|client| (client, client));
    let mut table = Table::new(&format!("{count} script calls through the pool and through minimal clients"), &columns);
    table.add_row("time per call, µs", &measured)?;
    table.add_target("pool / async client", measured.median("pool")? / measured.median("async")?, 1.2);
    Ok(table)
}
