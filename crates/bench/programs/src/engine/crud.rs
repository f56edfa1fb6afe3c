//! The lifecycle of bridged resources that need no network.

use std::sync::{Arc, OnceLock};

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use denobridge_bench_programs::load;
use prost_types::Struct;
use serde_json::{Value, json};

use crate::plugin::{Client, Plugin};
use crate::properties::to_property_map;
use crate::wire::diff_response::DiffChanges;
use crate::wire::{CheckRequest, CreateRequest, DeleteRequest, DiffRequest, ReadRequest, UpdateRequest};

/// The resource type to measure.
#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum ResourceType {
    /// Exists only in the state, so denobridge does not guard it against deletions.
    TimeOffset,
    /// Stands for a remote object.
    EverythingLife,
}

impl ResourceType {
    fn token(self) -> &'static str {
        match self {
            Self::TimeOffset => "time:index/offset:Offset",
            Self::EverythingLife => "everything:index/life:Life",
        }
    }

    /// Returns the name of a numeric property that can be updated in place.
    fn updated_property(self) -> &'static str {
        match self {
            Self::TimeOffset => "offsetDays",
            Self::EverythingLife => "size",
        }
    }
}

/// The number of concurrent calls.
const PARALLEL: usize = 10;

/// The value of the updated property at creation.
const INITIAL_VALUE: u32 = 7;
/// The value of the updated property after the update.
const UPDATED_VALUE: u32 = 8;

/// Returns the plugin's CPU microseconds for each kind of call, and their sum as `cycle`.
pub(crate) async fn measure(plugin: &mut Plugin, provider: &str, kind: ResourceType, count: usize) -> Result<Value> {
    plugin.load_provider(provider).await?;
    plugin.configure().await?;

    let _warm_up = measure_lifecycle(plugin, kind, count.div_ceil(10)).await?;
    let calls = measure_lifecycle(plugin, kind, count).await?;

    let cycle: f64 = calls.iter().map(|(_, cpu)| cpu).sum();
    Ok(calls.into_iter().chain([("cycle", cycle)]).collect())
}

async fn measure_lifecycle(plugin: &Plugin, kind: ResourceType, count: usize) -> Result<[(&'static str, f64); 6]> {
    let resources: Arc<[Resource]> = (0..count).map(|number| Resource::new(kind, format!("r{number}"))).collect();
    let shared = (plugin.client.clone(), resources);

    macro_rules! run {
        ($method:ident) => {{
            let measurements =
                load::run(plugin.process, &shared, count, PARALLEL, |(client, resources), number| async move {
                    resources[number].$method(client).await.context(concat!(stringify!($method), " failed"))
                });
            (stringify!($method), measurements.await?.cpu_us)
        }};
    }

    Ok([run!(check), run!(create), run!(diff), run!(read), run!(update), run!(delete)])
}

struct Resource {
    kind: ResourceType,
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
            r#type: $resource.kind.token().to_owned(),
            $($field $(: $value)?,)*
            ..$request::default()
        }
    };
}

impl Resource {
    fn new(kind: ResourceType, name: String) -> Self {
        let urn = format!("urn:pulumi:dev::bench::{}::{name}", kind.token());
        Self { kind, name, urn, created: OnceLock::new() }
    }

    fn inputs(&self, number: u32) -> Option<Struct> {
        let mut inputs = match self.kind {
            ResourceType::TimeOffset => {
                json!({ "baseRfc3339": "2026-01-01T00:00:00Z", "triggers": { "release": "a" } })
            }
            ResourceType::EverythingLife => json!({ "name": self.name }),
        };

        inputs[self.kind.updated_property()] = number.into();
        to_property_map(&inputs)
    }

    fn ensure_applied(&self, outputs: &Struct, number: u32) -> Result<()> {
        let actual = outputs.fields.get(self.kind.updated_property());
        let expected = f64::from(number).into();

        ensure!(actual == Some(&expected), "the inputs were not applied: {outputs:?}");
        Ok(())
    }

    fn created_state(&self) -> Result<(String, Struct)> {
        self.created.get().cloned().context("the resource was not created")
    }

    async fn check(&self, mut client: Client) -> Result<()> {
        let request = request!(self, CheckRequest { news: self.inputs(INITIAL_VALUE), random_seed: vec![7; 32] });
        let response = client.check(request).await?.into_inner();

        ensure!(response.failures.is_empty(), "{:?}", response.failures);
        Ok(())
    }

    async fn create(&self, mut client: Client) -> Result<()> {
        let request = request!(self, CreateRequest { properties: self.inputs(INITIAL_VALUE) });
        let response = client.create(request).await?.into_inner();

        let outputs = response.properties.context("Create returned no outputs")?;
        self.ensure_applied(&outputs, INITIAL_VALUE)?;

        let _ = self.created.set((response.id, outputs));
        Ok(())
    }

    async fn diff(&self, mut client: Client) -> Result<()> {
        let (id, olds) = self.created_state()?;
        let old_inputs = self.inputs(INITIAL_VALUE);
        let news = self.inputs(UPDATED_VALUE);

        let request = request!(self, DiffRequest { id, olds: Some(olds), news, old_inputs });
        let response = client.diff(request).await?.into_inner();

        ensure!(response.changes() == DiffChanges::DiffSome, "Diff reported no changes");
        Ok(())
    }

    async fn read(&self, mut client: Client) -> Result<()> {
        let (id, outputs) = self.created_state()?;
        let inputs = self.inputs(INITIAL_VALUE);

        let request = request!(self, ReadRequest { id, properties: Some(outputs), inputs });
        let response = client.read(request).await?.into_inner();

        ensure!(!response.id.is_empty(), "the resource was not found");
        Ok(())
    }

    async fn update(&self, mut client: Client) -> Result<()> {
        let (id, olds) = self.created_state()?;
        let old_inputs = self.inputs(INITIAL_VALUE);
        let news = self.inputs(UPDATED_VALUE);

        let request = request!(self, UpdateRequest { id, olds: Some(olds), news, old_inputs });
        let response = client.update(request).await?.into_inner();

        let outputs = response.properties.unwrap_or_default();
        self.ensure_applied(&outputs, UPDATED_VALUE)
    }

    /// Deletes a similar object from an earlier deployment, because denobridge does not delete an object that the
    /// current deployment created.
    async fn delete(&self, mut client: Client) -> Result<()> {
        let removed = Self::new(self.kind, format!("removed-{}", self.name));
        let (mut id, mut outputs) = self.created_state()?;
        if let ResourceType::EverythingLife = self.kind {
            id = format!("life/{}", removed.name);
            outputs.fields.insert("id".to_owned(), id.clone().into());
            outputs.fields.insert("name".to_owned(), removed.name.clone().into());
        }

        // Without a token, the plugin would treat the request as one outside a deployment.
        let resource_status_token = removed.name.clone();
        let old_inputs = removed.inputs(INITIAL_VALUE);
        let request =
            request!(removed, DeleteRequest { id, properties: Some(outputs), old_inputs, resource_status_token });
        client.delete(request).await?;
        Ok(())
    }
}
