//! Sends the engine's request sequences to a plugin that serves [`SdkProvider`].

use std::sync::Arc;

use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::*;
use serde_json::Value as Json;
use tonic::Status;

use crate::sdk_provider::SdkProvider;
use crate::support::{TestServer, UNKNOWN_SENTINEL, error_detail, json_to_struct, struct_to_json};

/// A resource in the stack's state.
#[derive(Clone, Debug)]
pub(crate) struct StoredResource {
    pub urn: String,
    pub inputs: Json,
    pub outputs: Struct,
}

impl StoredResource {
    pub(crate) fn output(&self, name: &str) -> Json {
        struct_to_json(&self.outputs)[name].clone()
    }

    /// The state after a partial failure: the old inputs and the returned outputs.
    pub(crate) fn after_failure(&self, failure: &Status) -> Self {
        Self { outputs: error_detail::<ErrorResourceInitFailed>(failure).properties.unwrap(), ..self.clone() }
    }

    /// The same state under an alias.
    pub(crate) fn with_alias(&self, name: &str) -> Self {
        Self { outputs: self.outputs.clone(), ..Self::new(name, self.inputs.clone()) }
    }

    pub(crate) fn new(name: &str, inputs: Json) -> Self {
        Self {
            urn: format!("urn:pulumi:dev::project::sdk:index/thing:Thing::{name}"),
            inputs,
            outputs: Struct::default(),
        }
    }
}

/// One plugin process of one deployment.
pub(crate) struct PluginInstance(pub TestServer);

impl SdkProvider {
    pub(crate) async fn start_instance(&self) -> PluginInstance {
        PluginInstance(TestServer::serve(Arc::new(self.clone())).await)
    }

    /// Another provider instance in the same deployment.
    pub(crate) async fn start_peer_instance(&self, other: &PluginInstance) -> PluginInstance {
        PluginInstance(other.0.serve_peer(Arc::new(self.clone())).await)
    }

    /// Creates a resource in a deployment of its own.
    pub(crate) async fn deploy(&self, name: &str, inputs: Json) -> StoredResource {
        self.start_instance().await.create(&StoredResource::new(name, inputs), 0.0).await.unwrap()
    }
}

impl PluginInstance {
    /// Returns the checked inputs. A resource without outputs is new.
    pub(crate) async fn check(&mut self, stored: &StoredResource, inputs: &Json) -> Json {
        let request = CheckRequest {
            urn: stored.urn.clone(),
            olds: (stored.outputs != Struct::default()).then(|| json_to_struct(stored.inputs.clone())),
            old_outputs: Some(stored.outputs.clone()),
            news: Some(json_to_struct(inputs.clone())),
            ..Default::default()
        };
        let response = self.0.client.check(request).await.unwrap().into_inner();
        assert_eq!(response.failures, []);
        struct_to_json(&response.inputs.unwrap())
    }

    pub(crate) async fn diff(&mut self, stored: &StoredResource, inputs: Json, ignored: &[&str]) -> DiffResponse {
        self.try_diff(stored, inputs, ignored).await.unwrap()
    }

    pub(crate) async fn try_diff(
        &mut self,
        stored: &StoredResource,
        inputs: Json,
        ignored: &[&str],
    ) -> Result<DiffResponse, Status> {
        let request = DiffRequest {
            urn: stored.urn.clone(),
            olds: Some(stored.outputs.clone()),
            old_inputs: Some(json_to_struct(stored.inputs.clone())),
            news: Some(json_to_struct(inputs)),
            ignore_changes: ignored.iter().map(ToString::to_string).collect(),
            ..Default::default()
        };
        Ok(self.0.client.diff(request).await?.into_inner())
    }

    /// Check and Diff, followed by the second Check of a replacement.
    pub(crate) async fn register(&mut self, stored: &StoredResource, inputs: &Json) -> DiffResponse {
        let checked = self.check(stored, inputs).await;
        let diff = self.diff(stored, checked, &[]).await;
        if !diff.replaces.is_empty() {
            self.check(&StoredResource { outputs: Struct::default(), ..stored.clone() }, inputs).await;
        }
        diff
    }

    /// Whether the engine would delete a resource whose `zone` depends on the resource being replaced.
    pub(crate) async fn would_delete_dependent(&mut self, stored: &StoredResource) -> bool {
        let mut inputs = stored.inputs.clone();
        inputs["zone"] = UNKNOWN_SENTINEL.into();
        !self.diff(stored, inputs, &[]).await.replaces.is_empty()
    }

    pub(crate) async fn create(&mut self, new: &StoredResource, timeout: f64) -> Result<StoredResource, Status> {
        let properties = Some(json_to_struct(new.inputs.clone()));
        let request = CreateRequest { urn: new.urn.clone(), properties, timeout, ..Default::default() };
        Ok(StoredResource {
            outputs: self.0.client.create(request).await?.into_inner().properties.unwrap(),
            ..new.clone()
        })
    }

    /// The Create request of a preview.
    pub(crate) async fn preview_create(&mut self, new: &StoredResource) {
        let properties = Some(json_to_struct(new.inputs.clone()));
        let request = CreateRequest { urn: new.urn.clone(), properties, preview: true, ..Default::default() };
        self.0.client.create(request).await.unwrap();
    }

    /// Ends the deployment, and returns the warnings of all its instances.
    pub(crate) async fn finish(&mut self) -> Vec<String> {
        self.0.client.cancel(()).await.unwrap();
        let log = self.0.log.lock().unwrap();
        log.iter().filter(|line| line.severity() == LogSeverity::Warning).map(|line| line.message.clone()).collect()
    }

    pub(crate) async fn update(&mut self, stored: &StoredResource, inputs: &Json) -> Result<StoredResource, Status> {
        let request = UpdateRequest {
            urn: stored.urn.clone(),
            olds: Some(stored.outputs.clone()),
            old_inputs: Some(json_to_struct(stored.inputs.clone())),
            news: Some(json_to_struct(inputs.clone())),
            ..Default::default()
        };
        let outputs = self.0.client.update(request).await?.into_inner().properties.unwrap();
        Ok(StoredResource { urn: stored.urn.clone(), inputs: inputs.clone(), outputs })
    }

    /// Refreshes a resource, or imports `id` if the resource is new.
    pub(crate) async fn read(&mut self, stored: &StoredResource, id: &str) -> StoredResource {
        let (properties, inputs) = (Some(stored.outputs.clone()), Some(json_to_struct(stored.inputs.clone())));
        let request =
            ReadRequest { urn: stored.urn.clone(), id: id.to_owned(), properties, inputs, ..Default::default() };
        let response = self.0.client.read(request).await.unwrap().into_inner();
        StoredResource {
            urn: stored.urn.clone(),
            inputs: struct_to_json(&response.inputs.unwrap()),
            outputs: response.properties.unwrap(),
        }
    }

    pub(crate) async fn delete(&mut self, stored: &StoredResource) -> Result<(), Status> {
        let request = DeleteRequest {
            urn: stored.urn.clone(),
            properties: Some(stored.outputs.clone()),
            old_inputs: Some(json_to_struct(stored.inputs.clone())),
            resource_status_token: "step".to_owned(),
            ..Default::default()
        };
        self.0.client.delete(request).await.map(drop)
    }
}
