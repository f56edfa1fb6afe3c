//! The lifecycle of a `time_offset` resource, which needs no network.

use std::sync::{Arc, OnceLock};

use anyhow::{Context, Result, ensure};
use denobridge_bench_programs::load;
use prost_types::Struct;
use serde_json::{Value, json};

use crate::plugin::{Client, Plugin};
use crate::properties::to_property_map;
use crate::wire::diff_response::DiffChanges;
use crate::wire::{CheckRequest, CreateRequest, DeleteRequest, DiffRequest, ReadRequest, UpdateRequest};

const TOKEN: &str = "time:index/offset:Offset";

/// The number of concurrent calls.
const PARALLEL: usize = 10;

/// Returns the plugin's CPU microseconds for each kind of call, and their sum as `cycle`.
pub(crate) async fn measure(plugin: &mut Plugin, provider: &str, count: usize) -> Result<Value> {
    plugin.load_provider(provider).await?;
    plugin.configure().await?;
    let _warm_up = measure_lifecycle(plugin, count.div_ceil(10)).await?;
    let calls = measure_lifecycle(plugin, count).await?;
    let cycle: f64 = calls.iter().map(|(_, cpu)| cpu).sum();
    Ok(calls.into_iter().chain([("cycle", cycle)]).collect())
}

async fn measure_lifecycle(plugin: &Plugin, count: usize) -> Result<[(&'static str, f64); 6]> {
    let resources: Arc<[OffsetResource]> = (0..count).map(OffsetResource::new).collect();
    let shared = (plugin.client.clone(), resources);
    macro_rules! run {
        ($method:ident) => {{
            let measured =
                load::run(plugin.process, &shared, count, PARALLEL, |(client, resources), number| async move {
                    resources[number].$method(client).await.context(concat!(stringify!($method), " failed"))
                });
            (stringify!($method), measured.await?.cpu_us)
        }};
    }
    Ok([run!(check), run!(create), run!(diff), run!(read), run!(update), run!(delete)])
}

struct OffsetResource {
    name: String,
    urn: String,
    /// The ID and outputs that Create returned.
    created: OnceLock<(String, Struct)>,
}

/// Builds a request with the three fields that identify the resource.
macro_rules! request {
    ($resource:expr, $request:ident { $($field:ident $(: $value:expr)?),* }) => {
        $request {
            urn: $resource.urn.clone(),
            name: $resource.name.clone(),
            r#type: TOKEN.to_owned(),
            $($field $(: $value)?,)*
            ..$request::default()
        }
    };
}

impl OffsetResource {
    fn new(number: usize) -> Self {
        let name = format!("r{number}");
        let urn = format!("urn:pulumi:dev::bench::{TOKEN}::{name}");
        Self { name, urn, created: OnceLock::new() }
    }

    fn created_state(&self) -> Result<(String, Struct)> {
        self.created.get().cloned().context("the resource was not created")
    }

    async fn check(&self, mut client: Client) -> Result<()> {
        let request = request!(self, CheckRequest { news: offset_inputs(7), random_seed: vec![7; 32] });
        let response = client.check(request).await?.into_inner();
        ensure!(response.failures.is_empty(), "{:?}", response.failures);
        Ok(())
    }

    async fn create(&self, mut client: Client) -> Result<()> {
        let request = request!(self, CreateRequest { properties: offset_inputs(7) });
        let response = client.create(request).await?.into_inner();
        let outputs = response.properties.context("Create returned no outputs")?;
        ensure!(outputs.fields.contains_key("rfc3339"), "rfc3339 is missing from {outputs:?}");
        let _ = self.created.set((response.id, outputs));
        Ok(())
    }

    async fn diff(&self, mut client: Client) -> Result<()> {
        let (id, olds) = self.created_state()?;
        let request =
            request!(self, DiffRequest { id, olds: Some(olds), news: offset_inputs(8), old_inputs: offset_inputs(7) });
        let response = client.diff(request).await?.into_inner();
        ensure!(response.changes() == DiffChanges::DiffSome, "Diff reported no changes");
        Ok(())
    }

    async fn read(&self, mut client: Client) -> Result<()> {
        let (id, outputs) = self.created_state()?;
        let request = request!(self, ReadRequest { id, properties: Some(outputs), inputs: offset_inputs(7) });
        let response = client.read(request).await?.into_inner();
        ensure!(!response.id.is_empty(), "the resource was not found");
        Ok(())
    }

    async fn update(&self, mut client: Client) -> Result<()> {
        let (id, olds) = self.created_state()?;
        let request = request!(
            self,
            UpdateRequest { id, olds: Some(olds), news: offset_inputs(8), old_inputs: offset_inputs(7) }
        );
        let outputs = client.update(request).await?.into_inner().properties.unwrap_or_default();
        ensure!(outputs.fields.get("day") == Some(&9.0_f64.into()), "the offset was not updated: {outputs:?}");
        Ok(())
    }

    async fn delete(&self, mut client: Client) -> Result<()> {
        let (id, outputs) = self.created_state()?;
        // Without a token, the plugin would treat the request as one outside a deployment.
        let resource_status_token = self.name.clone();
        let request = request!(
            self,
            DeleteRequest { id, properties: Some(outputs), old_inputs: offset_inputs(7), resource_status_token }
        );
        client.delete(request).await?;
        Ok(())
    }
}

/// Changing `days` updates the resource in place.
fn offset_inputs(days: u32) -> Option<Struct> {
    to_property_map(
        &json!({ "baseRfc3339": "2026-01-01T00:00:00Z", "offsetDays": days, "triggers": { "release": "a" } }),
    )
}
