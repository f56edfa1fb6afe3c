//! The cost of a plugin before its first resource.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use denobridge_bench_procfs::Process;
use serde_json::{Value, json};

use crate::plugin::Plugin;
use crate::wire::GetSchemaRequest;
use crate::wire::parameterize_request::{Parameters, ParametersArgs, ParametersValue};

/// The wait before a measurement, so that it includes background work such as writing a cache.
const SETTLE_DELAY: Duration = Duration::from_millis(300);

pub(crate) async fn measure_idle(plugin: &Plugin) -> Result<Value> {
    tokio::time::sleep(SETTLE_DELAY).await;

    let processes = plugin.process.self_and_descendants();
    let memory = processes.into_iter().map(Process::pss_mib).sum::<Result<f64>>()?;

    Ok(json!({ "elapsed_ms": plugin.startup.as_secs_f64() * 1e3, "pss_mib": memory }))
}

pub(crate) async fn measure_parameterize(plugin: &mut Plugin, provider: &str) -> Result<Value> {
    let (_, name) = provider.rsplit_once("terraform-provider-").context("invalid provider file name")?;

    // Both bridges read this format. Without a `repairs` field, denobridge applies its default repairs.
    let parameter = json!({ "local": { "path": provider } });
    measure_stored(plugin, name, parameter.to_string()).await
}

pub(crate) async fn measure_stored(plugin: &mut Plugin, name: &str, parameter: String) -> Result<Value> {
    let value = parameter.into_bytes();
    let parameters = ParametersValue { name: name.to_owned(), version: "0.0.0".to_owned(), value };

    let started = Instant::now();
    let package = plugin.parameterize(Parameters::Value(parameters)).await?;
    ensure!(package == name, "expected the package {name}, got {package}");

    sample_usage(plugin, started.elapsed()).await
}

pub(crate) async fn measure_get_schema(plugin: &mut Plugin, provider: &str) -> Result<Value> {
    let (mut metrics, schema) = get_schema(plugin, vec![provider.to_owned()]).await?;

    let schema: Value = schema.parse().context("the schema is not valid JSON")?;
    let resources = schema["resources"].as_object().context("the schema has no resources")?;

    metrics["resources"] = json!(resources.len());
    Ok(metrics)
}

pub(crate) async fn measure_saved_schema(plugin: &mut Plugin, arguments: Vec<String>, file: &Path) -> Result<Value> {
    let (mut measurements, schema) = get_schema(plugin, arguments).await?;
    std::fs::write(file, &schema).with_context(|| format!("failed to write {}", file.display()))?;

    measurements["schema_mb"] = json!(schema.len() as f64 / 1e6);
    Ok(measurements)
}

/// Calls Parameterize and GetSchema. Returns the resource usage and the schema.
async fn get_schema(plugin: &mut Plugin, args: Vec<String>) -> Result<(Value, String)> {
    let started = Instant::now();
    let subpackage_name = plugin.parameterize(Parameters::Args(ParametersArgs { args })).await?;

    let request = GetSchemaRequest { subpackage_name, ..GetSchemaRequest::default() };
    let response = plugin.client.get_schema(request).await.context("GetSchema failed")?.into_inner();

    let usage = sample_usage(plugin, started.elapsed()).await?;
    Ok((usage, response.schema))
}

/// Returns the usage of the plugin and of its provider since they started.
async fn sample_usage(plugin: &Plugin, elapsed: Duration) -> Result<Value> {
    tokio::time::sleep(SETTLE_DELAY).await;

    let provider = plugin.provider_process().context("the provider is not running")?;
    Ok(json!({
        "elapsed_s": elapsed.as_secs_f64(),
        "plugin": process_usage(plugin.process)?,
        "provider": process_usage(provider)?,
    }))
}

fn process_usage(process: Process) -> Result<Value> {
    Ok(json!({ "cpu_s": process.cpu_time()?.as_secs_f64(), "peak_mib": process.peak_rss_mib()? }))
}
