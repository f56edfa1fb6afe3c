//! Whole life cycles of the tutorial's script under Terraform, compared with `local_file` or another executable.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::{Value as Json, json};
use xtask::project::install_binary;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::package_project::PackageProject;
use crate::readme_script;
use crate::table::Table;

const LOCAL_PROVIDER: Tool = Tool::Provider("local");

/// The provider's folder in a mirror. Terraform does not compare the version with the executable.
const LOCAL_MIRROR_DIR: &str = "mirror/registry.terraform.io/hashicorp/local/1.0.0";

/// Each step's Terraform command, and whether the files exist afterwards.
const STEPS: [(&[&str], bool); 3] = [
    (&["apply", "-auto-approve"], true),
    (&["plan", "-detailed-exitcode"], true),
    (&["destroy", "-auto-approve"], false),
];

const COLUMNS: [(&str, &str); 5] =
    [("apply", "apply"), ("plan", "plan"), ("destroy", "destroy"), ("total", "total"), ("peak PSS, MiB", "peak_mib")];

/// The most CPU that a stack may use, relative to the executable from `--baseline`.
const BASELINE_LIMIT: f64 = 1.05;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let table = Table::new("CPU seconds of all processes under Terraform", &COLUMNS);

    match bench.baseline_binary() {
        Some(baseline) => compare_with_baseline(bench, baseline, table),
        None => compare_with_local_file(bench, table),
    }
}

fn compare_with_baseline(bench: &BenchContext, baseline: &Path, mut table: Table) -> Result<Table> {
    let binary = bench.binary()?;

    for (count, scripts) in [(1, 1), (bench.scaled(200), 1), (bench.scaled(20), bench.scaled(20))] {
        let prepare = |binary| with_scripts(bench, binary, count, scripts, "shared");
        let projects = [prepare(&binary)?, prepare(baseline)?];
        let [current, other] = bench.measure_cases(&projects, |project| measure(project, count))?;

        let stack = format!("{count} of {scripts} scripts");
        table.add_row(&stack, &current)?;
        table.add_row(&format!("{stack}, baseline"), &other)?;
        table.add_target(&format!("CPU, {stack} / baseline"), current.ratio(&other, "total")?, BASELINE_LIMIT);
    }
    Ok(table)
}

fn compare_with_local_file(bench: &BenchContext, mut table: Table) -> Result<Table> {
    let binary = bench.binary()?;

    for count in [1, bench.scaled(200)] {
        let projects = [with_scripts(bench, &binary, count, 1, "shared")?, with_local_file(bench, count)?];
        let [script, native] = bench.measure_cases(&projects, |project| measure(project, count))?;

        table.add_row(&format!("{count} of one script"), &script)?;
        table.add_row(&format!("{count} × local_file"), &native)?;

        let label = format!("CPU, {count} of one script / local_file");
        let ratio = script.ratio(&native, "total")?;
        if count == 1 {
            table.add_guard(&label, ratio, 1.25);
        } else {
            table.add_target(&label, ratio, 0.45);
        }
    }

    let count = bench.scaled(20);
    let projects = [
        with_scripts(bench, &binary, count, count, "shared")?,
        with_scripts(bench, &binary, count, count, "isolated")?,
        with_local_file(bench, count)?,
    ];
    let [shared, isolated, native] = bench.measure_cases(&projects, |project| measure(project, count))?;

    table.add_row(&format!("{count} shared scripts"), &shared)?;
    table.add_row(&format!("{count} isolated scripts"), &isolated)?;
    table.add_row(&format!("{count} × local_file"), &native)?;
    table.add_target(&format!("CPU, {count} shared scripts / local_file"), shared.ratio(&native, "total")?, 1.1);
    Ok(table)
}

/// Prepares `count` resources, which use `scripts` scripts in turn.
fn with_scripts(
    bench: &BenchContext,
    binary: &Path,
    count: usize,
    scripts: usize,
    process: &str,
) -> Result<PackageProject> {
    let project = PackageProject::with_binary(bench, binary.to_owned())?;
    let manifest = json!({
        "edition": 3,
        "process": process,
        "config": { "properties": { "url": { "type": "string" } } },
        "permissions": { "*": ["read", "write"] },
    });
    readme_script::write_package(&project.dir.join("demo"), &manifest, scripts)?;

    let block = |index| {
        let kind = format!("demo_file{}", index % scripts);
        format!("resource {kind} r{index} {{\n path = \"{index}.txt\"\n text = \"Hello\"\n}}\n")
    };
    project.install("unused", &(0..count).map(block).collect::<String>())?;

    // The warm-up fills the caches of Deno and denobridge.
    project.terraform(&["plan"])?;
    Ok(project)
}

fn with_local_file(bench: &BenchContext, count: usize) -> Result<PackageProject> {
    let project = PackageProject::new(bench)?;
    let tools = bench.install_tools(&[LOCAL_PROVIDER])?;

    let arch = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    let dir = project.dir.join(LOCAL_MIRROR_DIR).join(format!("linux_{arch}"));
    fs::create_dir_all(&dir)?;
    install_binary(tools.get(LOCAL_PROVIDER)?, &dir, "terraform-provider-local")?;

    let block =
        |index| format!("resource local_file r{index} {{\n filename = \"{index}.txt\"\n content = \"Hello\"\n}}\n");
    fs::write(project.dir.join("main.tf"), (0..count).map(block).collect::<String>())?;

    project.terraform(&["init"])?;
    project.terraform(&["plan"])?;
    Ok(project)
}

/// Runs all steps, and returns the CPU seconds of each and the peak memory.
fn measure(project: &PackageProject, count: usize) -> Result<Json> {
    let mut measurements = json!({});
    let mut total = 0.0;
    let mut peak: f64 = 0.0;

    for (arguments, has_files) in STEPS {
        let name = arguments[0];
        let usage = project.terraform(arguments)?;

        let is_expected = |index| project.dir.join(format!("{index}.txt")).exists() == has_files;
        ensure!((0..count).all(is_expected), "the {name} left the wrong files");

        measurements[name] = usage["cpu_s"].clone();
        total += usage["cpu_s"].as_f64().unwrap_or(f64::NAN);
        peak = peak.max(usage["peak_mib"].as_f64().unwrap_or(f64::NAN));
    }

    measurements["total"] = json!(total);
    measurements["peak_mib"] = json!(peak);
    Ok(measurements)
}
