//! Measures the redaction engine for `cargo xtask bench redaction`. The argument is the number of secrets.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use denobridge_bench_programs::{SAMPLE_LOG_LINE, fake_private_key};
use denobridge_core::mask::Secrets;
use serde_json::json;

fn main() -> Result<()> {
    let count: usize = std::env::args().nth(1).context("expected the number of secrets")?.parse()?;
    let keys: Vec<String> = (0..count).map(fake_private_key).collect();

    let mut secrets = Secrets::default();
    let start = Instant::now();
    for key in &keys {
        secrets.add_text(key);
        let message = format!("{SAMPLE_LOG_LINE}{key}");
        ensure!(!secrets.clone().mask(&message).contains(key), "a secret was not redacted");
    }
    let call_ms = start.elapsed().as_secs_f64() * 1e3 / count as f64;

    // Search 1 MiB of log output that contains no secrets.
    let log = SAMPLE_LOG_LINE.repeat((1 << 20) / SAMPLE_LOG_LINE.len());
    let start = Instant::now();
    ensure!(secrets.mask(&log) == log, "a log without secrets was changed");
    let search_ms = start.elapsed().as_secs_f64() * 1e3;

    println!("{}", json!({ "call_ms": call_ms, "search_ms": search_ms }));
    Ok(())
}
