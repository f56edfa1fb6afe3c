//! `denobridge run -- terraform apply`: runs a command with one set of integrations shared by all its providers.

use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use denobridge_integrations::enforcement::{self, EXIT_SETUP_FAILED, RunOptions, Shim};

use super::review_output::{Format, Output, OutputError};
use crate::integrations::engine_options;
use crate::plugins::RecordedPackages;

/// The formats that the command's own output would make invalid.
const DOCUMENT_FORMATS: [(&str, &str); 4] =
    [("format", "json"), ("format", "sarif"), ("format", "junit"), ("format", "markdown")];

/// Arguments of `denobridge run`.
#[derive(Debug, Args)]
pub(super) struct RunArgs {
    /// The integration configuration file. Defaults to DENOBRIDGE_INTEGRATIONS or the nearest discovered file.
    #[arg(long, value_name = "FILE")]
    integrations: Option<PathBuf>,
    /// Run the command even if hard integrations cannot check its whole plan first.
    #[arg(long)]
    allow_unchecked: bool,
    /// Never constrain `pulumi up` with an update plan. Other plugins can then delete resources that the preview kept.
    #[arg(long)]
    no_update_plan: bool,
    /// Accept a plan or preview whose unknown values the apply can check. You must then apply it through `denobridge run`.
    #[arg(long)]
    decide_at_apply: bool,
    /// Report the findings and the verdict after the command ends. The command owns stdout, so json, sarif, junit and
    /// markdown require --output.
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// Write the report of --format to this file instead of stdout.
    #[arg(long, value_name = "FILE", requires = "format", required_if_eq_any = DOCUMENT_FORMATS)]
    output: Option<PathBuf>,
    /// The command to run, after `--`: terraform, tofu, pulumi, or a script that calls them.
    #[arg(required = true, last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

pub(super) async fn run(arguments: RunArgs) -> ExitCode {
    let RunArgs { integrations, allow_unchecked, no_update_plan, decide_at_apply, format, output, command } = arguments;
    let options = RunOptions { integrations, allow_unchecked, no_update_plan, decide_at_apply, command };

    let Some(format) = format else {
        return enforcement::run(options, engine_options, &RecordedPackages::default()).await;
    };

    run_with_output(options, format, output.as_deref()).await.unwrap_or_else(|error| {
        eprintln!("error: {error}");
        ExitCode::from(EXIT_SETUP_FAILED)
    })
}

async fn run_with_output(options: RunOptions, format: Format, file: Option<&Path>) -> Result<ExitCode, OutputError> {
    // Open the file first, so that an invalid path deploys nothing and a killed run leaves no earlier verdict.
    let output = Output::open(file)?;

    let packages = RecordedPackages::default();
    let prints_review = file.is_none();
    let (code, review) = enforcement::run_and_review(options, engine_options, &packages, prints_review).await;

    // An annotation must start a line, and the command may not have ended its last one.
    if prints_review {
        let _ = writeln!(std::io::stdout());
    }
    output.write(&review, format)?;
    Ok(code)
}

/// Runs as a shim or a policy pack if `denobridge run` set this process up as one. Returns `None` otherwise.
pub(super) fn run_helper(arguments: &[OsString]) -> Option<ExitCode> {
    let (program, arguments) = arguments.split_first()?;

    if let Some(shim) = Shim::detect(program.as_ref()) {
        let packages = RecordedPackages::default();
        return Some(super::block_on(enforcement::run_shim(shim, arguments, &packages)));
    }

    let first_argument = arguments.first().and_then(|argument| argument.to_str());
    enforcement::run_as_policy_pack(program.as_ref(), first_argument)
}
