//! The overhead of running scripts.

use std::process::Command;

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::{Bench, PROGRAMS};
use crate::samples;
use crate::table::Table;
use crate::terraform::{self, PHASES, RESOURCE, SCRIPT, Terraform, project, script_configuration};

/// The baseline is `time_static`, a Go resource that does no work. The built-in `terraform_data` shows Terraform's own cost.
pub(super) fn terraform_overhead(bench: &Bench) -> Result<Table> {
    let terraform = Terraform::new(bench)?;
    // Terraform itself takes minutes to destroy a few thousand data sources.
    let [count, reads, scripts] = [500, 500, 100].map(|size| bench.scaled(size));
    let native = |kind: &str, body: &str| format!("resource \"{kind}\" \"bench\" {{\ncount = {count}\n{body}\n}}\n");
    let many_scripts = project(bench, &script_configuration(RESOURCE, scripts, "${count.index}.ts"))?;
    (0..scripts).try_for_each(|index| std::fs::write(many_scripts.join(format!("{index}.ts")), SCRIPT))?;
    let (reads_name, scripts_name) = (format!("{reads} data source reads"), format!("{scripts} different scripts"));
    let cases = [
        ("scripted", project(bench, &script_configuration(RESOURCE, count, "resource.ts"))?),
        ("time_static", project(bench, &native("time_static", ""))?),
        ("terraform_data", project(bench, &native("terraform_data", r#"input = "item-${count.index}""#))?),
        (
            reads_name.as_str(),
            project(bench, &script_configuration(r#"data "denobridge_datasource""#, reads, "resource.ts"))?,
        ),
        (scripts_name.as_str(), many_scripts),
    ];
    let measured = bench.compare(&cases, |(_, directory)| terraform.lifecycle(directory, 10))?;

    let mut table =
        terraform::table(&format!("{count} resources under Terraform"), &cases.map(|case| case.0), &measured)?;
    let [ours, go, ..] = &measured;
    for phase in PHASES {
        let limit = if phase == "apply" { 0.35 } else { 0.7 };
        table.target(&format!("{phase}: CPU / time_static"), ours.ratio(go, &format!("{phase}/cpu_s"))?, limit);
    }
    Ok(table)
}

/// The baseline is the async client, which uses the same runtime as the pool. The other clients show the floor.
pub(super) fn calls(bench: &Bench) -> Result<Table> {
    let tools = bench.tools(&[Tool::Deno])?;
    let (script, count) = (bench.directory()?.join("resource.ts"), bench.scaled(5000));
    std::fs::write(&script, SCRIPT)?;
    let mut command = Command::new(bench.build(PROGRAMS, "script-calls")?);
    command.arg(tools.get(Tool::Deno)?).arg(script).arg(count.to_string());
    let [measured] = bench.compare(&[()], |()| samples::from_command(&mut command))?;

    let columns = ["pool", "async", "blocking", "pipelined"].map(|client| (client, client));
    let mut table = Table::new(&format!("{count} script calls through the pool and through minimal clients"), &columns);
    table.row("time per call, µs", &measured)?;
    table.target("pool / async client", measured.median("pool")? / measured.median("async")?, 1.2);
    Ok(table)
}
