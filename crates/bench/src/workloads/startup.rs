//! The startup time and idle memory of the Pulumi plugin.

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::engine::EngineRunner;
use crate::samples::Samples;
use crate::table::Table;

/// The number of plugin starts per round. Startup times are short and noisy, and the first start reads from disk.
const STARTS_PER_ROUND: u32 = 9;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::GoBridge])?;
    let engine = EngineRunner::new(bench, &tools)?;

    let plugins = [engine.denobridge.as_path(), tools.get(Tool::GoBridge)?];
    let starts = bench.rounds() * bench.scaled(STARTS_PER_ROUND);
    let [ours, go] = Samples::collect(starts, &plugins, |plugin| engine.measure(plugin, &[&"start"]))?;

    let columns = [("time to handshake, ms", "elapsed_ms"), ("idle PSS, MiB", "pss_mib")];
    let mut table = Table::new("Starting the Pulumi plugin", &columns);
    table.add_row("denobridge", &ours)?;
    table.add_row("Go bridge", &go)?;
    table.add_target("time / Go bridge", ours.ratio(&go, "elapsed_ms")?, 0.1);
    table.add_target("memory / Go bridge", ours.ratio(&go, "pss_mib")?, 0.2);
    Ok(table)
}
