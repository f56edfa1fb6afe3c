//! `denobridge completions`: prints a shell completion script.

use std::process::ExitCode;

use clap::{Args, Command};
use clap_complete::Shell;

/// Arguments of `denobridge completions`.
#[derive(Debug, Args)]
pub(super) struct CompletionsArgs {
    /// The shell to complete commands in.
    shell: Shell,
}

/// Prints the script that completes `command`.
pub(super) fn run(arguments: &CompletionsArgs, mut command: Command) -> ExitCode {
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut command, "denobridge", &mut script);
    super::print_result(String::from_utf8(script).map_err(|error| error.to_string()))
}
