//! A minimal Terraform host that measures two providers with the same schema, over protocol 6 without TLS.
//!
//! It prints a JSON object that maps the name of each metric to the values of both providers.

mod plugin;
mod requests;

/// Protocol 6, from `proto/`.
#[allow(clippy::all, rust_2018_idioms)]
pub mod wire {
    tonic::include_proto!("tfplugin6");
}

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use clap::Parser;
use denobridge_bench_programs::load::{self, Measurement};
use serde_json::json;

use crate::plugin::Plugin;
use crate::wire::get_provider_schema::Response as ProviderSchema;

const PARALLEL_READS: usize = 1_000;

/// Terraform's default parallelism.
const PARALLEL_CHANGES: usize = 10;

#[derive(Parser)]
struct Args {
    /// The number of calls of each kind.
    calls: usize,
    rust_provider: PathBuf,
    go_provider: PathBuf,
}

#[tokio::main]
async fn main() -> Result<()> {
    let Args { calls, rust_provider, go_provider } = Args::parse();

    let (rust, rust_schema) = measure(&rust_provider, calls).await.context("failed to measure the Rust provider")?;
    let (go, go_schema) = measure(&go_provider, calls).await.context("failed to measure the Go provider")?;
    if let Some(difference) = requests::first_difference(&rust_schema, &go_schema) {
        bail!("the providers have different schemas: {difference}");
    }

    let mut metrics = json!({});
    for ((name, rust_value), (_, go_value)) in rust.into_iter().zip(go) {
        metrics[name] = json!({ "rust": rust_value, "go": go_value });
    }

    println!("{metrics}");
    Ok(())
}

/// Returns a provider's metrics and its normalized schema.
async fn measure(provider: &Path, calls: usize) -> Result<(Vec<(String, f64)>, ProviderSchema)> {
    let mut plugin = Plugin::start(provider).await?;
    let schema = plugin.get_schema().await?;
    let mut metrics = vec![
        ("time to schema, ms".to_owned(), plugin.started.elapsed().as_secs_f64() * 1e3),
        ("CPU to schema, ms".to_owned(), plugin.process.cpu_time()?.as_secs_f64() * 1e3),
        ("memory after schema, MiB".to_owned(), plugin.process.rss_mib()?),
    ];

    plugin.configure().await?;
    let _warm_up = measure_calls(&plugin, calls.div_ceil(10)).await?;
    for (kind, measurements) in measure_calls(&plugin, calls).await? {
        metrics.push((format!("CPU per {kind}, µs"), measurements.cpu_us));
        metrics.push((format!("time per {kind}, µs"), measurements.elapsed_us));
        metrics.push((format!("p99 {kind} latency, µs"), measurements.p99_us));
    }

    metrics.push(("final memory, MiB".to_owned(), plugin.process.rss_mib()?));
    plugin.kill().await?;
    Ok((metrics, requests::normalize_schema(schema)))
}

async fn measure_calls(plugin: &Plugin, calls: usize) -> Result<[(&'static str, Measurement); 3]> {
    let Plugin { process, client, .. } = plugin;
    Ok([
        ("read", load::run(*process, client, calls, PARALLEL_READS, requests::read).await?),
        ("plan", load::run(*process, client, calls, PARALLEL_CHANGES, requests::plan).await?),
        ("apply", load::run(*process, client, calls, PARALLEL_CHANGES, requests::apply).await?),
    ])
}
