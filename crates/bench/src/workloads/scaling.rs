//! Workloads that detect quadratic cost by comparing a large input with a small one.

use std::process::Command;

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::{BenchContext, PROGRAMS_PACKAGE};
use crate::engine::EngineRunner;
use crate::samples;
use crate::table::Table;
use crate::terraform::NOOP_SCRIPT;

const COLUMNS: [(&str, &str); 1] = [("plugin CPU, ms", "cpu_ms")];

/// The factor by which growth may exceed that of the input and still count as linear.
pub(super) const GROWTH_TOLERANCE: f64 = 1.5;

pub(super) fn run_sets(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::GoBridge, Tool::Provider("archive")])?;
    let provider = tools.get(Tool::Provider("archive"))?;
    let engine = EngineRunner::new(bench, &tools)?;
    let denobridge = engine.denobridge.as_path();
    let count = bench.scaled(200);

    // The Go bridge takes minutes for the large set.
    let cases = [(denobridge, count), (denobridge, 10 * count), (tools.get(Tool::GoBridge)?, count)];
    let [small, large, go] = bench.measure_cases(&cases, |(plugin, count)| {
        engine.measure(plugin, &[&"set-diff", &provider, &count.to_string()])
    })?;

    let mut table = Table::new("Diff of a set in which every object changes", &COLUMNS);
    table.add_row(&format!("denobridge, {count} objects"), &small)?;
    table.add_row(&format!("denobridge, {} objects", 10 * count), &large)?;
    table.add_row(&format!("Go bridge, {count} objects"), &go)?;
    table.add_target("CPU growth for 10× the objects", large.ratio(&small, "cpu_ms")?, 10.0 * GROWTH_TOLERANCE);
    Ok(table)
}

pub(super) fn run_secrets(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::Deno])?;
    let engine = EngineRunner::new(bench, &tools)?;
    let script = engine.dir.join("resource.ts");
    std::fs::write(&script, NOOP_SCRIPT)?;

    let count = bench.scaled(100);
    let [small, large] = bench.measure_cases(&[count, 4 * count], |count| {
        engine.measure(&engine.denobridge, &[&"secrets", &script, &count.to_string()])
    })?;

    let mut table = Table::new("Creating scripted resources that each have a secret and log three lines", &COLUMNS);
    table.add_row(&format!("{count} resources"), &small)?;
    table.add_row(&format!("{} resources", 4 * count), &large)?;
    table.add_target("CPU growth for 4× the resources", large.ratio(&small, "cpu_ms")?, 4.0 * GROWTH_TOLERANCE);
    Ok(table)
}

pub(super) fn run_redaction(bench: &BenchContext) -> Result<Table> {
    let program = bench.build(PROGRAMS_PACKAGE, "redaction-cost")?;
    let count = bench.scaled(100);
    let [few, many] = bench.measure_cases(&[count, 100 * count], |count| {
        samples::capture_json(Command::new(&program).arg(count.to_string()))
    })?;

    let columns = [("add and redact a secret", "call_ms"), ("search 1 MiB", "search_ms")];
    let mut table = Table::new("Redaction time, ms", &columns);
    table.add_row(&format!("{count} secrets"), &few)?;
    table.add_row(&format!("{} secrets", 100 * count), &many)?;

    for (name, path) in columns {
        // The cost should be constant, apart from CPU cache misses.
        table.add_target(&format!("{name}: growth for 100× the secrets"), many.ratio(&few, path)?, 4.0);
    }
    Ok(table)
}
