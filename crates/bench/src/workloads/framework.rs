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
    let host_program = bench.build(PROGRAMS_PACKAGE, "framework-bench-host")?;
    let rust_provider = bench.build(PROGRAMS_PACKAGE, "terraform-provider-bench")?;
    let go_provider = tools.get(Tool::BenchProvider)?;

    let mut host = Command::new(host_program);
    host.arg(calls.to_string()).arg(rust_provider).arg(go_provider);
    let [measurements] = bench.measure_cases(&[()], |()| samples::capture_json(&mut host))?;

    let title = format!("A provider with 500 resource types, {calls} calls of each kind");
    let mut table = Table::new(&title, &[("Rust", "rust"), ("Go", "go")]);

    // The host names the metrics. Lower is better for all of them.
    let first_round = &measurements.0[0];
    for (metric, _) in first_round.as_object().into_iter().flatten() {
        table.add_nested_row(metric, &measurements, metric)?;

        let ratio = measurements.median(&format!("{metric}/rust"))? / measurements.median(&format!("{metric}/go"))?;
        table.add_target(&format!("{metric}: Rust / Go"), ratio, 1.0);
    }
    Ok(table)
}
