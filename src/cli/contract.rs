//! `denobridge contract`: prints the machine-readable specification of a script protocol.

use std::process::ExitCode;

use clap::Args;
use denobridge_script_provider::contracts::Contract;

/// Arguments of `denobridge contract`.
#[derive(Debug, Args)]
pub(super) struct ContractArgs {
    /// The kind of script.
    contract: Contract,
}

/// Prints the document.
pub(super) fn run(arguments: &ContractArgs) -> ExitCode {
    print!("{}", arguments.contract.text());
    ExitCode::SUCCESS
}
