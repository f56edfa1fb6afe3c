//! The interface to features that need Pulumi's protocols. This crate does not depend on those protocols.

use std::io;

use async_trait::async_trait;
use tokio::sync::{mpsc, oneshot};

use crate::pulumi_preview::{PreviewStep, Properties, ResourceChange};
use crate::run_state::CommandDir;

/// The parts of a Pulumi run that need the Pulumi protocol server.
#[async_trait]
pub trait PulumiSupport: Sync {
    /// Converts `changes` to preview steps. Resources get Terraform names if a plugin recorded their package in `dir`.
    async fn convert(&self, changes: &[ResourceChange], dir: &CommandDir) -> Result<Vec<PreviewStep>, String>;

    /// Serves the analyzer protocol until the receiver of `requests` is dropped. Returns the loopback port.
    fn serve_analyzer(&self, requests: mpsc::Sender<AnalyzerRequest>) -> io::Result<u16>;
}

/// A resource that the engine is about to process. The engine waits for the reply.
pub struct AnalyzerRequest {
    pub resource: AnalyzedResource,
    /// The channel for the decision. An error is a policy violation, which stops the update.
    pub reply: oneshot::Sender<Result<(), String>>,
}

/// The inputs of a resource and of its provider, without the values of secrets.
#[derive(Clone, PartialEq)]
pub struct AnalyzedResource {
    pub urn: String,
    pub inputs: Properties,
    /// `None` for a component.
    pub provider_inputs: Option<Properties>,
}
