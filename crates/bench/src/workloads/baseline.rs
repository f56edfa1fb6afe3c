//! Compares two denobridge executables, such as a static and a dynamic build.

use anyhow::{Context, Result};
use xtask::project::install_binary;
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::engine::EngineRunner;
use crate::samples::Samples;
use crate::table::Table;

/// The number of plugin starts per round. Startup times are short and noisy, and the first start reads from disk.
const STARTS_PER_ROUND: u32 = 25;

/// The largest ratio that can be attributed to noise between two runs of the same executable.
const NOISE_TOLERANCE: f64 = 1.1;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::TimeProvider])?;
    let provider = tools.get(Tool::TimeProvider)?;
    let count = bench.scaled(1000).to_string();
    let engine = EngineRunner::new(bench, &tools)?;

    let name = engine.denobridge.file_name().unwrap_or_default().to_string_lossy();
    let baseline = install_binary(
        bench.baseline_binary().context("this workload requires --baseline")?,
        &bench.create_temp_dir()?,
        &name,
    )?;
    let plugins = [engine.denobridge.as_path(), &baseline];

    let starts = bench.rounds() * bench.scaled(STARTS_PER_ROUND);
    let [start, baseline_start] = Samples::collect(starts, &plugins, |plugin| engine.measure(plugin, &[&"start"]))?;
    let [crud, baseline_crud] = bench
        .measure_cases(&plugins, |plugin| engine.measure(plugin, &[&"crud", &provider, &"time-offset", &count]))?;

    let columns = [("time to handshake, ms", "elapsed_ms"), ("idle PSS, MiB", "pss_mib")];
    let mut table = Table::new("The Pulumi plugin, compared with another build", &columns);
    table.add_row("denobridge", &start)?;
    table.add_row("baseline", &baseline_start)?;

    table.add_target("time / baseline", start.ratio(&baseline_start, "elapsed_ms")?, NOISE_TOLERANCE);
    table.add_target("memory / baseline", start.ratio(&baseline_start, "pss_mib")?, NOISE_TOLERANCE);
    table.add_target("lifecycle CPU / baseline", crud.ratio(&baseline_crud, "cycle")?, NOISE_TOLERANCE);
    Ok(table)
}
