//! `denobridge integrations`: tests integrations without running Terraform or Pulumi.

mod check;
mod display;
mod events;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};

/// Arguments of `denobridge integrations`.
#[derive(Debug, Args)]
pub(super) struct IntegrationsArgs {
    #[command(subcommand)]
    command: IntegrationsCommand,
}

#[derive(Debug, Subcommand)]
enum IntegrationsCommand {
    /// Validate a configuration file and test its integrations with sample or recorded events.
    Check(CheckArgs),
}

/// Arguments of `denobridge integrations check`.
#[derive(Debug, Args)]
struct CheckArgs {
    /// The integration configuration file. Defaults to DENOBRIDGE_INTEGRATIONS or the nearest discovered file.
    file: Option<PathBuf>,
    /// Replay the events from a run report (RUN.jsonl) instead of sending samples.
    #[arg(long, value_name = "FILE")]
    events: Option<PathBuf>,
    /// Test only the named integration. May be provided multiple times.
    #[arg(long, value_name = "NAME")]
    only: Vec<String>,
    /// Validate the configuration without starting any integration.
    #[arg(long, conflicts_with_all = ["events", "only"])]
    no_start: bool,
}

/// Runs the command. Fails if the configuration is invalid or a call gets no valid response. A `fail` status is a valid
/// response.
pub(super) async fn run(arguments: IntegrationsArgs) -> ExitCode {
    let IntegrationsCommand::Check(arguments) = arguments.command;
    match check::run(&arguments).await {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}
