//! The demo provider as a standalone plugin, for process tests and for manual runs with the Pulumi engine.

use std::sync::Arc;

use denobridge_pulumi_providers::demo::DemoProvider;

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() -> Result<(), denobridge_pulumi::ServeError> {
    denobridge_pulumi::plugin("demo", "1.2.3").serve(Arc::new(DemoProvider::default())).await
}
