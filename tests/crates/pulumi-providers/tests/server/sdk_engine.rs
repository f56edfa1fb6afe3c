//! Sends the engine's request sequences to a plugin that serves [`SdkProvider`].

use std::sync::Arc;

use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::*;
use serde_json::Value as Json;
use tonic::Status;

use crate::sdk_provider::SdkProvider;
use crate::support::{TestServer, UNKNOWN, detail, json_of, object};

/// A resource in the stack's state.
#[derive(Clone, Debug)]
pub struct Stored {
    pub urn: String,
    pub inputs: Json,
    pub outputs: Struct,
}

impl Stored {
    pub fn output(&self, name: &str) -> Json {
        json_of(&self.outputs)[name].clone()
    }

    /// The state after a partial failure: the old inputs and the returned outputs.
    pub fn after(&self, failure: &Status) -> Self {
        Self { outputs: detail::<ErrorResourceInitFailed>(failure).properties.unwrap(), ..self.clone() }
    }

    /// The same state under an alias.
    pub fn renamed(&self, name: &str) -> Self {
        Self { outputs: self.outputs.clone(), ..Self::new(name, self.inputs.clone()) }
    }

    pub fn new(name: &str, inputs: Json) -> Self {
        Self {
            urn: format!("urn:pulumi:dev::project::sdk:index/thing:Thing::{name}"),
            inputs,
            outputs: Struct::default(),
        }
    }
}

/// One plugin process of one deployment.
pub struct Run(pub TestServer);

impl SdkProvider {
    pub async fn run(&self) -> Run {
        Run(TestServer::serve(Arc::new(self.clone())).await)
    }

    /// Another provider instance in the same deployment.
    pub async fn run_beside(&self, other: &Run) -> Run {
        Run(other.0.serve_beside(Arc::new(self.clone())).await)
    }

    /// Creates a resource in a deployment of its own.
    pub async fn deployed(&self, name: &str, inputs: Json) -> Stored {
        self.run().await.create(&Stored::new(name, inputs), 0.0).await.unwrap()
    }
}

impl Run {
    /// Returns the checked inputs. A resource without outputs is new.
    pub async fn check(&mut self, stored: &Stored, inputs: &Json) -> Json {
        let request = CheckRequest {
            urn: stored.urn.clone(),
            olds: (stored.outputs != Struct::default()).then(|| object(stored.inputs.clone())),
            old_outputs: Some(stored.outputs.clone()),
            news: Some(object(inputs.clone())),
            ..Default::default()
        };
        let response = self.0.client.check(request).await.unwrap().into_inner();
        assert_eq!(response.failures, []);
        json_of(&response.inputs.unwrap())
    }

    pub async fn diff(&mut self, stored: &Stored, inputs: Json, ignored: &[&str]) -> DiffResponse {
        let request = DiffRequest {
            urn: stored.urn.clone(),
            olds: Some(stored.outputs.clone()),
            old_inputs: Some(object(stored.inputs.clone())),
            news: Some(object(inputs)),
            ignore_changes: ignored.iter().map(ToString::to_string).collect(),
            ..Default::default()
        };
        self.0.client.diff(request).await.unwrap().into_inner()
    }

    /// Check and Diff, followed by the second Check of a replacement.
    pub async fn register(&mut self, stored: &Stored, inputs: &Json) -> DiffResponse {
        let checked = self.check(stored, inputs).await;
        let diff = self.diff(stored, checked, &[]).await;
        if !diff.replaces.is_empty() {
            self.check(&Stored { outputs: Struct::default(), ..stored.clone() }, inputs).await;
        }
        diff
    }

    /// Whether the engine would delete a resource whose `zone` depends on the resource being replaced.
    pub async fn probe_deletes(&mut self, stored: &Stored) -> bool {
        let mut inputs = stored.inputs.clone();
        inputs["zone"] = UNKNOWN.into();
        !self.diff(stored, inputs, &[]).await.replaces.is_empty()
    }

    pub async fn create(&mut self, new: &Stored, timeout: f64) -> Result<Stored, Status> {
        let properties = Some(object(new.inputs.clone()));
        let request = CreateRequest { urn: new.urn.clone(), properties, timeout, ..Default::default() };
        Ok(Stored { outputs: self.0.client.create(request).await?.into_inner().properties.unwrap(), ..new.clone() })
    }

    pub async fn update(&mut self, stored: &Stored, inputs: &Json) -> Result<Stored, Status> {
        let request = UpdateRequest {
            urn: stored.urn.clone(),
            olds: Some(stored.outputs.clone()),
            old_inputs: Some(object(stored.inputs.clone())),
            news: Some(object(inputs.clone())),
            ..Default::default()
        };
        let outputs = self.0.client.update(request).await?.into_inner().properties.unwrap();
        Ok(Stored { urn: stored.urn.clone(), inputs: inputs.clone(), outputs })
    }

    /// Refreshes a resource, or imports `id` if the resource is new.
    pub async fn read(&mut self, stored: &Stored, id: &str) -> Stored {
        let (properties, inputs) = (Some(stored.outputs.clone()), Some(object(stored.inputs.clone())));
        let request =
            ReadRequest { urn: stored.urn.clone(), id: id.to_owned(), properties, inputs, ..Default::default() };
        let response = self.0.client.read(request).await.unwrap().into_inner();
        Stored {
            urn: stored.urn.clone(),
            inputs: json_of(&response.inputs.unwrap()),
            outputs: response.properties.unwrap(),
        }
    }

    pub async fn delete(&mut self, stored: &Stored) -> Result<(), Status> {
        let request = DeleteRequest {
            urn: stored.urn.clone(),
            properties: Some(stored.outputs.clone()),
            old_inputs: Some(object(stored.inputs.clone())),
            resource_status_token: "step".to_owned(),
            ..Default::default()
        };
        self.0.client.delete(request).await.map(drop)
    }
}
