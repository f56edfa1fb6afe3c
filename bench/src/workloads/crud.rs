//! The plugin's CPU time for the lifecycle of a bridged resource.

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::engine::EngineRunner;
use crate::table::Table;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::GoBridge, Tool::TimeProvider])?;
    let (provider, count) = (tools.get(Tool::TimeProvider)?, bench.scaled(1000).to_string());
    let engine = EngineRunner::new(bench, &tools)?;
    let plugins = [engine.denobridge.as_path(), tools.get(Tool::GoBridge)?];
    let [ours, go] = bench.measure_cases(&plugins, |plugin| engine.measure(plugin, &[&"crud", &provider, &count]))?;

    let columns = ["check", "create", "diff", "read", "update", "delete", "cycle"].map(|call| (call, call));
    let mut table = Table::new(&format!("{count} time_offset resources: plugin CPU per call, µs"), &columns);
    table.add_row("denobridge", &ours)?;
    table.add_row("Go bridge", &go)?;
    table.add_target("whole cycle: CPU / Go bridge", ours.ratio(&go, "cycle")?, 0.2);
    Ok(table)
}
