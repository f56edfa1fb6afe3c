//! The cost of redaction with many secrets, against the cost with few.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use clap::Args;
use serde_json::Value;

use super::median_of;
use super::table::Table;
use xtask::process;
use xtask::project::{Profile, Project};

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

/// Runs the `redaction-cost` program with both numbers of secrets.
pub fn run(project: &Project, options: &Options) -> Result<Table> {
    let program = project.build(crate::PROGRAMS, "redaction-cost", Profile::Release)?;
    let rounds = |count| (0..options.rounds).map(|_| measure(&program, count)).collect::<Result<Value>>();
    let (few, many) = (rounds(FEW)?, rounds(MANY)?);
    let mut table = Table::new("Redaction, by number of secrets".to_owned(), &[&FEW.to_string(), &MANY.to_string()]);
    for (key, name) in [("call", "add and redact one secret"), ("search", "search 1 MiB")] {
        let (few, many) = (median_of(&few, key)?, median_of(&many, key)?);
        table.row(name, [few, many].map(|seconds| format!("{:.2} ms", seconds * 1e3)).into());
        table.target(format!("{name}, {MANY} secrets against {FEW}"), many / few, TARGET);
    }
    Ok(table)
}

fn measure(program: &Path, count: u32) -> Result<Value> {
    Ok(serde_json::from_str(&process::capture(Command::new(program).arg(count.to_string()))?.success()?)?)
}
