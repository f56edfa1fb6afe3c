//! The cost of redaction with many secrets, against the cost with few.

use anyhow::Result;
use clap::Args;
use serde_json::Value;

use super::median_of;
use super::table::Table;
use crate::process;
use crate::project::Project;

const FEW: u32 = 100;
const MANY: u32 = 10_000;

/// Allows for cache misses. Searching for each secret in turn would cost `MANY / FEW` times as much.
const TARGET: f64 = 4.0;

/// How much to measure.
#[derive(Args)]
pub struct Options {
    /// The number of runs. The table shows the medians.
    #[arg(long, default_value_t = 3)]
    rounds: usize,
    /// Fail when a target is missed.
    #[arg(long)]
    pub check: bool,
}

/// Runs the `redaction_cost` example with both numbers of secrets.
pub fn run(project: &Project, options: &Options) -> Result<Table> {
    let rounds = |count| (0..options.rounds).map(|_| measure(project, count)).collect::<Result<Value>>();
    let (few, many) = (rounds(FEW)?, rounds(MANY)?);
    let mut table = Table::new("Redaction, by number of secrets".to_owned(), &[&FEW.to_string(), &MANY.to_string()]);
    for (key, name) in [("call", "add and redact one secret"), ("search", "search 1 MiB")] {
        let (few, many) = (median_of(&few, key)?, median_of(&many, key)?);
        table.row(name, [few, many].map(|seconds| format!("{:.2} ms", seconds * 1e3)).into());
        table.target(format!("{name}, {MANY} secrets against {FEW}"), many / few, TARGET);
    }
    Ok(table)
}

fn measure(project: &Project, count: u32) -> Result<Value> {
    let mut cargo = project.cargo();
    cargo.args(["run", "--release", "--package", "denobridge-core", "--example", "redaction_cost", &count.to_string()]);
    Ok(serde_json::from_str(&process::capture(&mut cargo)?.success()?)?)
}
