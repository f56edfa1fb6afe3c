//! Requests whose cost must grow linearly. The measurements exclude startup, which would hide the growth.

use anyhow::{Result, ensure};
use denobridge_bench_programs::{SAMPLE_LOG_LINE, fake_private_key};
use serde_json::{Value, json};

use crate::plugin::Plugin;
use crate::properties::{to_property_map, wrap_secret};
use crate::wire::diff_response::DiffChanges;
use crate::wire::{CreateRequest, DiffRequest};

pub(crate) async fn measure_set_diff(plugin: &mut Plugin, provider: &str, count: usize) -> Result<Value> {
    plugin.load_provider(provider).await?;
    plugin.configure().await?;

    let _warm_up = diff_archive(plugin, 1).await?;
    diff_archive(plugin, count).await
}

async fn diff_archive(plugin: &mut Plugin, count: usize) -> Result<Value> {
    let archive = |content: &str| {
        let sources = (0..count).map(|n| json!({ "filename": format!("f{n}"), "content": format!("{content}{n}") }));
        to_property_map(&json!({ "type": "zip", "outputPath": "out.zip", "sources": sources.collect::<Value>() }))
    };
    let request = DiffRequest {
        urn: "urn:pulumi:dev::bench::archive:index/file:File::archive".to_owned(),
        id: "archive".to_owned(),
        olds: archive("old"),
        old_inputs: archive("old"),
        news: archive("new"),
        ..DiffRequest::default()
    };

    let before = plugin.process.cpu_time()?;
    let response = plugin.client.diff(request).await?.into_inner();
    let cpu = plugin.process.cpu_time()? - before;

    let set_changed = response.diffs.iter().any(|name| name == "sources");
    ensure!(response.changes() == DiffChanges::DiffSome && set_changed, "Diff did not report the changed set");

    Ok(json!({ "cpu_ms": cpu.as_secs_f64() * 1e3 }))
}

pub(crate) async fn measure_secrets(plugin: &mut Plugin, script: &str, count: usize) -> Result<Value> {
    plugin.configure().await?;
    create_with_secret(plugin, script, 0).await?;

    let before = plugin.process.cpu_time()?;
    for number in 1..=count {
        create_with_secret(plugin, script, number).await?;
    }
    let cpu = plugin.process.cpu_time()? - before;

    Ok(json!({ "cpu_ms": cpu.as_secs_f64() * 1e3 }))
}

async fn create_with_secret(plugin: &mut Plugin, script: &str, number: usize) -> Result<()> {
    let name = format!("r{number}");
    let props = json!({
        "name": name,
        "key": wrap_secret(&fake_private_key(number)),
        "log": SAMPLE_LOG_LINE.repeat(3).trim_end(),
    });
    let request = CreateRequest {
        urn: format!("urn:pulumi:dev::bench::denobridge:index:Script::{name}"),
        properties: to_property_map(&json!({ "path": script, "props": props, "permissions": { "allow": ["write"] } })),
        ..CreateRequest::default()
    };

    let id = plugin.client.create(request).await?.into_inner().id;
    ensure!(id == name, "expected the ID {name}, got {id}");
    Ok(())
}
