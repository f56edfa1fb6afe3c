//! The plugin's CPU time for the lifecycle of a bridged resource.

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::engine::EngineRunner;
use crate::table::Table;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::GoBridge, Tool::TimeProvider, Tool::EverythingProvider])?;
    let count = bench.scaled(1000).to_string();
    let engine = EngineRunner::new(bench, &tools)?;
    let plugins = [engine.denobridge.as_path(), tools.get(Tool::GoBridge)?];

    let columns = ["check", "create", "diff", "read", "update", "delete", "cycle"].map(|call| (call, call));
    let mut table = Table::new(&format!("{count} resources in one deployment: plugin CPU per call, µs"), &columns);

    let resources = [(Tool::TimeProvider, "time-offset", 0.2), (Tool::EverythingProvider, "everything-life", 0.33)];
    for (provider, kind, recorded) in resources {
        let provider = tools.get(provider)?;
        let [ours, go] =
            bench.measure_cases(&plugins, |plugin| engine.measure(plugin, &[&"crud", &provider, &kind, &count]))?;

        table.add_row(&format!("{kind}, denobridge"), &ours)?;
        table.add_row(&format!("{kind}, Go bridge"), &go)?;

        let label = format!("{kind} cycle: CPU / Go bridge");
        let ratio = ours.ratio(&go, "cycle")?;
        table.add_guard(&label, ratio, recorded);
    }
    Ok(table)
}
