//! The cost of a plan whose resources each have their own script.

use std::fs;

use anyhow::Result;
use serde_json::json;

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::table::Table;

const SCRIPT: &str = include_str!("../scripts/file.ts");

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let count = bench.scaled(20);
    let projects = [deploy(bench, count, 1)?, deploy(bench, count, count)?];
    let [one, many] = bench.measure_cases(&projects, PackageProject::plan)?;

    let title = format!("`terraform plan` of {count} unchanged resources");
    let mut table = Table::new(&title, &[("total CPU, s", "cpu_s"), ("peak RSS, MiB", "peak_mib")]);
    table.add_row("1 script", &one)?;
    table.add_row(&format!("{count} scripts"), &many)?;

    table.add_target(&format!("CPU, {count} scripts / 1"), many.ratio(&one, "cpu_s")?, 1.5);
    table.add_target(&format!("memory, {count} scripts / 1"), many.ratio(&one, "peak_mib")?, 1.5);
    Ok(table)
}

/// Creates `count` files with a package of `scripts` equal scripts.
fn deploy(bench: &BenchContext, count: usize, scripts: usize) -> Result<PackageProject> {
    let project = PackageProject::new(bench)?;
    let package = project.dir.join("demo");
    let manifest = json!({
        "config": { "properties": { "url": { "type": "string" } } },
        "permissions": { "*": ["read", "write"] },
    });
    fs::create_dir(&package)?;
    fs::write(package.join("denobridge.json"), manifest.to_string())?;

    let source = SCRIPT.replace("../../../script-sdk/mod.ts", "@denobridge/script-sdk");
    for index in 0..scripts {
        fs::write(package.join(format!("file{index}.ts")), &source)?;
    }

    let mut blocks = String::new();
    for index in 0..count {
        let kind = format!("demo_file{}", index % scripts);
        blocks.push_str(&format!("resource {kind} r{index} {{\n path = \"{index}.txt\"\n text = \"a\"\n}}\n"));
    }

    project.deploy("unused", &blocks)?;
    Ok(project)
}
