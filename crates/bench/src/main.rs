//! `cargo xtask bench`: measures denobridge and its baselines in one run. Only the ratios carry over to other machines.

mod bench;
mod engine;
mod fixture;
mod package_project;
mod readme_script;
mod rest_server;
mod samples;
mod slow_server;
mod table;
mod terraform;
mod usage;
mod workloads;

use std::time::Instant;

use anyhow::{Result, ensure};
use clap::{Parser, ValueEnum as _};

use bench::{BenchContext, BenchOptions};
use workloads::Workload;

/// Run benchmarks and print each result with its target. Requires Linux.
#[derive(Parser)]
#[command(bin_name = "cargo xtask bench")]
struct Args {
    /// The workloads to run. By default, all of them run.
    workloads: Vec<Workload>,
    #[command(flatten)]
    options: BenchOptions,
    /// Exit with an error if a target is missed.
    #[arg(long)]
    check: bool,
}

fn main() -> Result<()> {
    let Args { mut workloads, options, check } = Args::parse();
    ensure!(cfg!(target_os = "linux"), "the benchmarks require Linux");

    if workloads.is_empty() {
        workloads = Workload::value_variants().to_vec();
        workloads.retain(|workload| options.baseline.is_some() || !matches!(workload, Workload::Baseline));
    }

    let bench = BenchContext::new(options)?;
    let mut tables = Vec::new();
    let mut failed = Vec::new();
    for workload in workloads {
        let started = Instant::now();
        // A full run takes hours, so one failure must not discard the other results.
        match workload.run(&bench) {
            Ok(table) => {
                println!("\n{table}({workload} took {} s)\n", started.elapsed().as_secs());
                tables.push(table);
            }
            Err(error) => {
                eprintln!("\nerror: {workload} failed: {error:#}\n");
                failed.push(workload.to_string());
            }
        }
    }

    let missed: usize = tables.iter().map(table::Table::missed_count).sum();
    ensure!(failed.is_empty(), "failed workloads: {}", failed.join(", "));
    ensure!(!check || missed == 0, "missed targets: {missed}");
    Ok(())
}
