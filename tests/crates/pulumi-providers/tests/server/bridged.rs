//! Asking a foreign provider under Pulumi: what its tests share.

use std::sync::Arc;

use denobridge_pulumi::proto::Struct;
use denobridge_pulumi::proto::pulumirpc::*;
use serde_json::{Value as Json, json};
use tonic::{Response, Status};

use crate::bridged_provider::{AcmeProvider, BridgedSource};
use crate::support::{TestServer, json_to_struct, struct_to_json};

/// A protocol server with a foreign provider behind it. Tests of one resource type say which.
pub(crate) struct BridgedServer {
    pub server: TestServer,
    pub acme: Arc<AcmeProvider>,
    pub urn: String,
}

pub(crate) fn provider_urn(name: &str) -> String {
    format!("urn:pulumi:dev::project::pulumi:providers:acme::{name}")
}

impl BridgedServer {
    /// A resource called `t` of a type, such as `server:Server`.
    pub(crate) async fn start(token: &str) -> Self {
        let acme = Arc::new(AcmeProvider::default());
        let server = TestServer::serve(Arc::new(BridgedSource(Arc::clone(&acme)))).await;
        Self { server, acme, urn: format!("urn:pulumi:dev::project::acme:index/{token}::t") }
    }

    pub(crate) async fn start_default() -> Self {
        Self::start("server:Server").await
    }

    pub(crate) async fn check_with(&mut self, request: CheckRequest) -> (Json, Vec<(String, String)>) {
        let request = CheckRequest { urn: self.urn.clone(), ..request };
        let response = self.server.client.check(request).await.expect("checks").into_inner();
        (struct_to_json(&response.inputs.expect("inputs")), failure_pairs(response.failures))
    }

    pub(crate) async fn check(&mut self, news: Json) -> (Json, Vec<(String, String)>) {
        self.check_with(CheckRequest {
            news: Some(json_to_struct(news)),
            random_seed: b"seed".to_vec(),
            ..Default::default()
        })
        .await
    }

    pub(crate) async fn check_config(&mut self, provider: &str, news: Json) -> (Json, Vec<(String, String)>) {
        let request =
            CheckRequest { urn: provider_urn(provider), news: Some(json_to_struct(news)), ..Default::default() };
        let response = self.server.client.check_config(request).await.expect("checks").into_inner();
        (struct_to_json(&response.inputs.expect("inputs")), failure_pairs(response.failures))
    }

    pub(crate) async fn configure(&mut self, args: Json) {
        let request = ConfigureRequest {
            args: Some(json_to_struct(args)),
            urn: Some(provider_urn("default")),
            ..Default::default()
        };
        self.server.client.configure(request).await.expect("configures");
    }

    pub(crate) async fn create_with(
        &mut self,
        inputs: Json,
        preview: bool,
        timeout: f64,
    ) -> Result<CreateResponse, Status> {
        let properties = Some(json_to_struct(inputs));
        let request = CreateRequest { urn: self.urn.clone(), properties, preview, timeout, ..Default::default() };
        self.server.client.create(request).await.map(Response::into_inner)
    }

    /// The outputs of a new resource.
    pub(crate) async fn create(&mut self, inputs: Json) -> Struct {
        self.create_with(inputs, false, 0.0).await.expect("creates").properties.expect("outputs")
    }

    pub(crate) async fn diff(&mut self, olds: &Struct, old_inputs: Json, news: Json, ignored: &[&str]) -> DiffResponse {
        self.try_diff(olds, old_inputs, news, ignored).await.expect("diffs")
    }

    pub(crate) async fn try_diff(
        &mut self,
        olds: &Struct,
        old_inputs: Json,
        news: Json,
        ignored: &[&str],
    ) -> Result<DiffResponse, Box<tonic::Status>> {
        let request = DiffRequest {
            urn: self.urn.clone(),
            olds: Some(olds.clone()),
            old_inputs: Some(json_to_struct(old_inputs)),
            news: Some(json_to_struct(news)),
            ignore_changes: ignored.iter().map(ToString::to_string).collect(),
            ..Default::default()
        };
        Ok(self.server.client.diff(request).await?.into_inner())
    }

    pub(crate) async fn update(
        &mut self,
        olds: &Struct,
        news: Json,
        ignored: &[&str],
        timeout: f64,
    ) -> Result<Struct, Status> {
        let request = UpdateRequest {
            urn: self.urn.clone(),
            olds: Some(olds.clone()),
            news: Some(json_to_struct(news)),
            ignore_changes: ignored.iter().map(ToString::to_string).collect(),
            timeout,
            ..Default::default()
        };
        self.server.client.update(request).await.map(|response| response.into_inner().properties.expect("outputs"))
    }

    pub(crate) async fn read(&mut self, id: &str, properties: Option<Struct>, inputs: Option<Json>) -> ReadResponse {
        let (urn, inputs) = (self.urn.clone(), inputs.map(json_to_struct));
        let request = ReadRequest { id: id.to_owned(), urn, properties, inputs, ..Default::default() };
        self.server.client.read(request).await.expect("reads").into_inner()
    }

    pub(crate) async fn import(&mut self, id: &str) -> Result<ReadResponse, Status> {
        let properties = Some(json_to_struct(json!({})));
        let request = ReadRequest { id: id.to_owned(), urn: self.urn.clone(), properties, ..Default::default() };
        self.server.client.read(request).await.map(Response::into_inner)
    }

    pub(crate) async fn delete(&mut self, outputs: Struct, timeout: f64) {
        let request = DeleteRequest { urn: self.urn.clone(), properties: Some(outputs), timeout, ..Default::default() };
        self.server.client.delete(request).await.expect("deletes");
    }

    pub(crate) async fn invoke(&mut self, function: &str, args: Json, preview: bool) -> Result<InvokeResponse, Status> {
        let request =
            InvokeRequest { tok: format!("acme:index/{function}"), args: Some(json_to_struct(args)), preview };
        self.server.client.invoke(request).await.map(Response::into_inner)
    }
}

pub(crate) fn failure_pairs(failures: Vec<CheckFailure>) -> Vec<(String, String)> {
    failures.into_iter().map(|failure| (failure.property, failure.reason)).collect()
}
