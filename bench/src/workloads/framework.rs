//! The same provider, built with the Rust framework and with terraform-plugin-framework.

use std::process::Command;

use anyhow::Result;
use xtask::tools::Tool;

use crate::bench::{BenchContext, PROGRAMS_PACKAGE};
use crate::samples;
use crate::table::Table;

pub(super) fn run(bench: &BenchContext) -> Result<Table> {
    let tools = bench.install_tools(&[Tool::BenchProvider])?;
    let calls = bench.scaled(10_000);
    // The host is optimized too, because latency includes its time.
    let mut host = Command::new(bench.build(PROGRAMS_PACKAGE, "framework-bench-host")?);
    host.arg(calls.to_string()).arg(bench.build(PROGRAMS_PACKAGE, "terraform-provider-bench")?);
    host.arg(tools.get(Tool::BenchProvider)?);
    let [measured] = bench.measure_cases(&[()], |()| samples::capture_json(&mut host))?;

    let title = format!("A provider with 500 resource types, {calls} calls of each kind");
    let mut table = Table::new(&title, &[("Rust", "rust"), ("Go", "go")]);
    // The host names the metrics. Lower is better for all of them.
    for metric in measured.0[0].as_object().into_iter().flat_map(|metrics| metrics.keys()) {
        table.add_nested_row(metric, &measured, metric)?;
        let ratio = measured.median(&format!("{metric}/rust"))? / measured.median(&format!("{metric}/go"))?;
        table.add_target(&format!("{metric}: Rust / Go"), ratio, 1.0);
    }
    Ok(table)
}
