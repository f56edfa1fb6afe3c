//! Supplies `denobridge run` with Pulumi's packages and its analyzer protocol.

use std::io;

use async_trait::async_trait;
use denobridge_integrations::enforcement::{AnalyzedResource, AnalyzerRequest, PulumiSupport};
use denobridge_integrations::pulumi_preview::{PreviewStep, Properties, ResourceChange};
use denobridge_integrations::run_state::CommandDir;
use denobridge_pulumi::analyzer::{self, Policy};
use tokio::sync::{Mutex, mpsc, oneshot};

use super::PackageRecord;
use super::preview_names::{NamedPackage, to_preview_steps};

/// Loads and caches the packages that plugins have recorded during a Pulumi command.
#[derive(Default)]
pub struct RecordedPackages(Mutex<Vec<(PackageRecord, NamedPackage)>>);

#[async_trait]
impl PulumiSupport for RecordedPackages {
    async fn convert(&self, changes: &[ResourceChange], dir: &CommandDir) -> Result<Vec<PreviewStep>, String> {
        let mut loaded = self.0.lock().await;

        // Read the records on every call, because an update can use a package that its preview did not.
        for record in PackageRecord::read_all(dir).map_err(|error| error.to_string())? {
            let is_used = changes.iter().any(|change| !change.is_component && change.package() == record.name);
            if is_used && loaded.iter().all(|(earlier, _)| earlier.key() != record.key()) {
                let package = record.load().await?;
                loaded.push((record, package));
            }
        }

        let packages: Vec<_> = loaded.iter().map(|(_, package)| package).collect();
        to_preview_steps(changes, &packages)
    }

    fn serve_analyzer(&self, requests: mpsc::Sender<AnalyzerRequest>) -> io::Result<u16> {
        analyzer::serve(Box::new(Forwarder(requests.clone())), async move { requests.closed().await })
    }
}

struct Forwarder(mpsc::Sender<AnalyzerRequest>);

#[async_trait]
impl Policy for Forwarder {
    async fn check(&self, urn: String, inputs: Properties, provider_inputs: Option<Properties>) -> Result<(), String> {
        let resource = AnalyzedResource { urn, inputs, provider_inputs };
        let (reply, result) = oneshot::channel();

        // If sending fails, `reply` is dropped, and the receiver below reports the error.
        let _ = self.0.send(AnalyzerRequest { resource, reply }).await;
        result.await.unwrap_or_else(|_| Err("`denobridge run` has stopped checking resources".to_owned()))
    }
}
