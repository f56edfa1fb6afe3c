//! A minimal Pulumi engine. It starts one plugin, runs one workload and prints the measurements as JSON.

mod crud;
mod null_engine;
mod plugin;
mod properties;
mod scaling;
mod startup;

/// Pulumi's protocol, from `proto/`.
#[allow(clippy::all, rust_2018_idioms)]
pub mod wire {
    tonic::include_proto!("pulumirpc");
}

use std::path::PathBuf;

use anyhow::Result;
use clap::{Parser, Subcommand};

use crate::plugin::Plugin;

#[derive(Parser)]
struct Args {
    plugin: PathBuf,
    #[command(subcommand)]
    workload: Workload,
}

/// Each `provider` is the path of an executable named `terraform-provider-NAME`.
#[derive(Subcommand)]
enum Workload {
    /// Leave the plugin idle.
    Start,
    /// Call Parameterize as a generated SDK does.
    Parameterize { provider: String },
    /// Call Parameterize and GetSchema as `pulumi package add` does.
    GetSchema { provider: String },
    /// Like `get-schema`, with the arguments of `pulumi package add`. Saves the schema to a file.
    SaveSchema {
        file: PathBuf,
        #[arg(allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
    /// Call Parameterize with the parameter that an SDK stores, as a preview does.
    ParameterizeStored { name: String, parameter: String },
    /// Run the lifecycle of resources of one type.
    Crud { provider: String, kind: crud::ResourceType, count: usize },
    /// Diff a set of changed objects with the `archive` provider.
    SetDiff { provider: String, count: usize },
    /// Create scripted resources that each have a secret.
    Secrets { script: String, count: usize },
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Args::parse();
    let engine_address = null_engine::spawn_server().await?;
    let plugin = &mut Plugin::start(&arguments.plugin, &engine_address).await?;

    let metrics = match arguments.workload {
        Workload::Start => startup::measure_idle(plugin).await,
        Workload::Parameterize { provider } => startup::measure_parameterize(plugin, &provider).await,
        Workload::GetSchema { provider } => startup::measure_get_schema(plugin, &provider).await,
        Workload::SaveSchema { file, arguments } => startup::measure_saved_schema(plugin, arguments, &file).await,
        Workload::ParameterizeStored { name, parameter } => startup::measure_stored(plugin, &name, parameter).await,
        Workload::Crud { provider, kind, count } => crud::measure(plugin, &provider, kind, count).await,
        Workload::SetDiff { provider, count } => scaling::measure_set_diff(plugin, &provider, count).await,
        Workload::Secrets { script, count } => scaling::measure_secrets(plugin, &script, count).await,
    };

    plugin.kill().await?;
    println!("{}", metrics?);
    Ok(())
}
