//! Serves the `kinds` test provider when this executable is started as `pulumi-resource-kinds`.

use std::process::ExitCode;
use std::sync::Arc;

use anyhow::Result;
use denobridge_core::Provider;
use denobridge_core::provider::Layered;
use denobridge_core::provider::reencode::Reencode;
use denobridge_pulumi_providers::kinds::{self, OperationLog};

/// The plugin name.
pub(crate) const NAME: &str = "kinds";

/// Serves the engine that has started this process.
pub(crate) fn run() -> ExitCode {
    match serve() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error:#}");
            ExitCode::FAILURE
        }
    }
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn serve() -> Result<()> {
    let journal = OperationLog::from_env();
    let mut provider: Arc<dyn Provider> = kinds::build_provider(&journal)?;
    if std::env::var_os("DENOBRIDGE_REENCODE").is_some() {
        provider = Arc::new(Layered(Reencode::new(provider)));
    }
    Ok(denobridge_pulumi::plugin(NAME, "1.2.3").serve(provider).await?)
}
