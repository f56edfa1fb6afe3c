//! The Deno processes and memory that `pulumi up` needs for many different scripts.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;
use denobridge_bench_procfs::Process;
use serde_json::{Value, json};
use xtask::process;
use xtask::tools::{Tool, ToolPaths};

use crate::bench::BenchContext;
use crate::table::Table;
use crate::terraform::take_spawn_count;
use crate::usage;

const SCRIPT: &str = include_str!("../scripts/sdk_resource.ts");
const RESOURCES_PER_SCRIPT: usize = 4;
const MEGABYTES_PER_MEBIBYTE: f64 = 1.048_576;

/// Reading the PSS walks a process's page tables, so frequent samples would slow the workload down.
const SAMPLING_INTERVAL: Duration = Duration::from_millis(250);

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Deno, Tool::Pulumi, Tool::PulumiYaml])?;
    let scripts = bench.scaled(50);

    // The warm-up lets Deno compile and cache the SDK.
    measure(bench, &tools, &[0], None)?;

    let title = format!("`pulumi up --parallel 32` with {scripts} scripts of {RESOURCES_PER_SCRIPT} resources each");
    let columns = [
        ("peak Deno processes", "processes"),
        ("Deno starts", "starts"),
        ("peak PSS, MB", "memory_mb"),
        ("total CPU, s", "cpu_s"),
        ("elapsed, s", "elapsed_s"),
    ];
    let mut table = Table::new(&title, &columns);

    let resources = 0..scripts * RESOURCES_PER_SCRIPT;
    let grouped: Vec<usize> = resources.clone().map(|index| index / RESOURCES_PER_SCRIPT).collect();
    // This is the worst order for eviction: a script is needed again only after all the others.
    let interleaved = resources.map(|index| index % scripts).collect();

    for (name, order, slowdown) in [("grouped by script", grouped, 1.0), ("interleaved", interleaved, 1.3)] {
        let [limited, unlimited] =
            bench.measure_cases(&[None, Some("0")], |&limit| measure(bench, &tools, &order, limit))?;

        table.add_row(&format!("{name}: default limit"), &limited)?;
        table.add_row(&format!("{name}: no limit"), &unlimited)?;
        table.add_target(&format!("{name}: memory of the plugin and Deno, MB"), limited.median("memory_mb")?, 400.0);

        let label = format!("{name}: elapsed time / no limit");
        let ratio = limited.ratio(&unlimited, "elapsed_s")?;
        table.add_guard(&label, ratio, slowdown);
    }
    Ok(table)
}

/// Deploys one resource for each script number in `order`.
fn measure(bench: &BenchContext, tools: &ToolPaths, order: &[usize], limit: Option<&str>) -> Result<Value> {
    let dir = bench.create_temp_dir()?;
    write_project(bench, &dir, order)?;

    let pulumi = |arguments: &[&str]| {
        let mut command = Command::new(tools.get(Tool::Pulumi)?);
        xtask::pulumi::isolate(&mut command, &dir.join("home"), &dir);
        process::remove_env_vars(&mut command, &["DENOBRIDGE_"]);
        if let Some(limit) = limit {
            command.env("DENOBRIDGE_MAX_DENO_PROCESSES", limit);
        }
        command.current_dir(&dir).env("PATH", tools.path_env(&[&dir])?);
        command.args(arguments).args(["--non-interactive", "--color=never"]);
        anyhow::Ok(command)
    };
    process::capture(&mut pulumi(&["stack", "init", "bench"])?)?.into_stdout()?;

    let mut peak_processes = 0;
    let mut peak_memory: f64 = 0.0;
    let mut command = pulumi(&["up", "--yes", "--parallel=32"])?;
    let usage = usage::measure(&mut command, SAMPLING_INTERVAL, |running| {
        let with_name = |expected: &'static str| {
            running.iter().copied().filter(move |process| process.name().is_ok_and(|name| name == expected))
        };
        peak_processes = peak_processes.max(with_name("deno").count());

        let memory = with_name("deno").chain(with_name("pulumi-resource")).flat_map(Process::pss_mib).sum();
        peak_memory = peak_memory.max(memory);
    })?;

    // Pulumi counts the stack as a resource.
    usage.ensure_stdout_contains(&format!(" {} created", order.len() + 1))?;

    let mut measurements = usage.to_json();
    measurements["processes"] = json!(peak_processes);
    measurements["starts"] = json!(take_spawn_count(&dir)?);
    measurements["memory_mb"] = json!(peak_memory * MEGABYTES_PER_MEBIBYTE);
    Ok(measurements)
}

fn write_project(bench: &BenchContext, dir: &Path, order: &[usize]) -> Result<()> {
    bench.link_pulumi_plugin(dir)?;
    let script = SCRIPT.replace("../../../..", &bench.project.root().to_string_lossy());

    let mut resources = json!({});
    for (index, script_number) in order.iter().enumerate() {
        let path = format!("{script_number}.ts");
        std::fs::write(dir.join(&path), &script)?;

        let name = format!("r{index:04}");
        let properties = json!({ "path": path, "props": { "name": name }, "permissions": { "allow": ["write"] } });
        resources[name] = json!({ "type": "denobridge:index:Script", "properties": properties });
    }

    let program = json!({ "name": "bench", "runtime": "yaml", "resources": resources });
    std::fs::write(dir.join("Pulumi.yaml"), format!("{program:#}"))?;
    Ok(())
}
