//! Loading a large provider. Every Pulumi command calls Parameterize, and `pulumi package add` also calls GetSchema.

use std::fs::File;

use anyhow::{Result, ensure};
use xtask::tools::Tool;

use crate::bench::BenchContext;
use crate::engine::EngineRunner;
use crate::samples::Samples;
use crate::table::Table;

const COLUMNS: [(&str, &str); 5] = [
    ("plugin CPU, s", "plugin/cpu_s"),
    ("plugin peak, MiB", "plugin/peak_mib"),
    ("provider CPU, s", "provider/cpu_s"),
    ("provider peak, MiB", "provider/peak_mib"),
    ("elapsed, s", "elapsed_s"),
];

#[derive(Clone, Copy, PartialEq)]
enum Case {
    ColdCache,
    /// Uses the cache that the preceding case filled.
    WarmCache,
    GoBridge,
}

pub(super) fn run_aws(bench: &BenchContext) -> Result<Table> {
    let mut table = Table::new("Loading the AWS provider", &COLUMNS);
    let [cold, warm, go] = measure(bench, &mut table, Tool::Provider("aws"), "parameterize")?;
    let [schema, _, go_schema] = measure(bench, &mut table, Tool::Provider("aws"), "get-schema")?;

    // denobridge also exposes actions as resources.
    ensure!(schema.ratio(&go_schema, "resources")? >= 1.0, "denobridge generated fewer resources than the Go bridge");

    for (name, denobridge, go, cpu_limit, memory_limit) in [
        ("Parameterize, cold cache", &cold, &go, 0.3, 0.5),
        ("Parameterize, warm cache", &warm, &go, 0.05, 0.2),
        ("Parameterize and GetSchema, cold cache", &schema, &go_schema, 0.05, 0.15),
    ] {
        table.add_target(&format!("{name}: CPU / Go bridge"), denobridge.ratio(go, "plugin/cpu_s")?, cpu_limit);
        table.add_target(
            &format!("{name}: memory / Go bridge"),
            denobridge.ratio(go, "plugin/peak_mib")?,
            memory_limit,
        );
    }
    Ok(table)
}

pub(super) fn run_google(bench: &BenchContext) -> Result<Table> {
    let mut table = Table::new("Loading the Google provider, with schema repairs", &COLUMNS);
    let [cold, _, go] = measure(bench, &mut table, Tool::GoogleProvider, "parameterize")?;
    table.add_target("Parameterize, cold cache: CPU / Go bridge", cold.ratio(&go, "plugin/cpu_s")?, 0.3);
    Ok(table)
}

/// Runs a subcommand of the engine for each [`Case`] and adds the rows to `table`.
fn measure(bench: &BenchContext, table: &mut Table, provider: Tool, subcommand: &str) -> Result<[Samples; 3]> {
    let tools = bench.install_tools(&[Tool::GoBridge, provider])?;
    let go_bridge = tools.get(Tool::GoBridge)?;
    let provider = tools.get(provider)?;
    let engine = EngineRunner::new(bench, &tools)?;

    // Filling the page cache is much cheaper than a warm-up round.
    for executable in [provider, go_bridge, &engine.denobridge] {
        std::io::copy(&mut File::open(executable)?, &mut std::io::sink())?;
    }

    let measurements = bench.measure_cases(&[Case::ColdCache, Case::WarmCache, Case::GoBridge], |&case| {
        if case == Case::ColdCache && engine.cache_dir().exists() {
            std::fs::remove_dir_all(engine.cache_dir())?;
        }

        let plugin = if case == Case::GoBridge { go_bridge } else { &engine.denobridge };
        engine.measure(plugin, &[&subcommand, &provider])
    })?;

    for (name, samples) in ["denobridge, cold cache", "denobridge, warm cache", "Go bridge"].iter().zip(&measurements) {
        table.add_row(&format!("{subcommand}: {name}"), samples)?;
    }
    Ok(measurements)
}
