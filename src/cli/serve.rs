//! `denobridge serve`: runs the provider in debug mode.

use std::process::ExitCode;

use clap::Args;

use crate::plugins;

/// Arguments of `denobridge serve`.
#[derive(Debug, Args)]
pub(super) struct ServeArgs {
    /// Print a TF_REATTACH_PROVIDERS value and serve Terraform commands that use it, until interrupted.
    #[arg(long, required = true)]
    debug: bool,
    /// The provider's full source address. Defaults to registry.terraform.io/brad-jones/denobridge for the generic provider.
    #[arg(long, value_name = "ADDRESS")]
    address: Option<String>,
}

/// Serves until interrupted.
pub(super) async fn run(ServeArgs { debug: _, address }: ServeArgs) -> ExitCode {
    let result = plugins::serve_terraform_debug(address).await;
    super::print_result(result.map(|()| String::new()).map_err(|error| error.to_string()))
}
