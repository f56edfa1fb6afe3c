//! Workloads that detect quadratic cost by comparing a large input with a small one.

use std::process::Command;

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::{Bench, PROGRAMS};
use crate::engine::Engine;
use crate::samples;
use crate::table::Table;
use crate::terraform::SCRIPT;

const COLUMNS: [(&str, &str); 1] = [("plugin CPU, ms", "cpu_ms")];

/// The factor by which growth may exceed that of the input and still count as linear.
pub(super) const TOLERANCE: f64 = 1.5;

pub(super) fn sets(bench: &Bench) -> Result<Table> {
    let tools = bench.tools(&[Tool::GoBridge, Tool::Provider("archive")])?;
    let provider = tools.get(Tool::Provider("archive"))?;
    let engine = Engine::new(bench, &tools)?;
    let (ours, count) = (engine.denobridge.as_path(), bench.scaled(200));
    // The Go bridge takes minutes for the large set.
    let cases = [(ours, count), (ours, 10 * count), (tools.get(Tool::GoBridge)?, count)];
    let [small, large, go] = bench
        .compare(&cases, |(plugin, count)| engine.measure(plugin, &[&"set-diff", &provider, &count.to_string()]))?;

    let mut table = Table::new("Diff of a set in which every object changes", &COLUMNS);
    table.row(&format!("denobridge, {count} objects"), &small)?;
    table.row(&format!("denobridge, {} objects", 10 * count), &large)?;
    table.row(&format!("Go bridge, {count} objects"), &go)?;
    table.target("CPU growth for 10× the objects", large.ratio(&small, "cpu_ms")?, 10.0 * TOLERANCE);
    Ok(table)
}

pub(super) fn secrets(bench: &Bench) -> Result<Table> {
    let engine = Engine::new(bench, &bench.tools(&[Tool::Deno])?)?;
    let script = engine.directory.join("resource.ts");
    std::fs::write(&script, SCRIPT)?;
    let count = bench.scaled(100);
    let [small, large] = bench.compare(&[count, 4 * count], |count| {
        engine.measure(&engine.denobridge, &[&"secrets", &script, &count.to_string()])
    })?;

    let mut table = Table::new("Creating scripted resources that each have a secret and log three lines", &COLUMNS);
    table.row(&format!("{count} resources"), &small)?;
    table.row(&format!("{} resources", 4 * count), &large)?;
    table.target("CPU growth for 4× the resources", large.ratio(&small, "cpu_ms")?, 4.0 * TOLERANCE);
    Ok(table)
}

pub(super) fn redaction(bench: &Bench) -> Result<Table> {
    let program = bench.build(PROGRAMS, "redaction-cost")?;
    let count = bench.scaled(100);
    let [few, many] = bench
        .compare(&[count, 100 * count], |count| samples::from_command(Command::new(&program).arg(count.to_string())))?;

    let columns = [("add and redact a secret", "call_ms"), ("search 1 MiB", "search_ms")];
    let mut table = Table::new("Redaction time, ms", &columns);
    table.row(&format!("{count} secrets"), &few)?;
    table.row(&format!("{} secrets", 100 * count), &many)?;
    for (name, path) in columns {
        // The cost should be constant, apart from CPU cache misses.
        table.target(&format!("{name}: growth for 100× the secrets"), many.ratio(&few, path)?, 4.0);
    }
    Ok(table)
}
