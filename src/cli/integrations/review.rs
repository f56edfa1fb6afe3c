//! `denobridge integrations review`: checks plan files and prints the findings.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use denobridge_integrations::review::{ReviewOptions, Verdict, review};

use super::project_packages::InstalledPackages;
use crate::cli::review_output::{Format, Output};
use crate::integrations::engine_options;

const EXIT_UNDECIDED: u8 = 2;

/// Arguments of `denobridge integrations review`.
#[derive(Debug, Args)]
pub(super) struct ReviewArgs {
    /// Saved plans, the output of `terraform show -json PLAN`, or the output of `pulumi preview --json`. `-` reads JSON from stdin.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// The integration configuration file. Defaults to DENOBRIDGE_INTEGRATIONS or the nearest discovered file.
    #[arg(long, value_name = "FILE")]
    integrations: Option<PathBuf>,
    /// The output format.
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Write the output to this file instead of stdout.
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// The root module or Pulumi project of the plans. Defaults to the directory of each file.
    #[arg(long, value_name = "DIR")]
    root_module: Option<PathBuf>,
    /// A directory of plans that mirrors the working directory, such as Terragrunt's --json-out-dir.
    #[arg(long, value_name = "DIR", conflicts_with = "root_module")]
    plan_dir: Option<PathBuf>,
    /// The Terraform workspace of the plans. Defaults to the one that is selected in the root module.
    #[arg(long, value_name = "NAME")]
    workspace: Option<String>,
    /// The program that reads saved plans. Defaults to terraform, then tofu.
    #[arg(long, value_name = "PROGRAM")]
    tool: Option<PathBuf>,
    /// A Pulumi package that denobridge does not serve, so that it need not be installed. May be provided multiple times.
    #[arg(long, value_name = "NAME")]
    native_package: Vec<String>,
}

pub(super) async fn run(arguments: ReviewArgs) -> ExitCode {
    let ReviewArgs { files, integrations, format, output, root_module, plan_dir, workspace, tool, native_package } =
        arguments;
    let options = ReviewOptions { files, integrations, root_module, plan_dir, workspace, tool };
    let review = review(&options, engine_options, &InstalledPackages { native: native_package }).await;

    if let Err(error) = Output::open(output.as_deref()).and_then(|output| output.write(&review, format)) {
        eprintln!("error: {error}");
        return ExitCode::from(EXIT_UNDECIDED);
    }

    // Formats such as JSON are usually redirected to a file, so also print the reason for a failure to stderr.
    let is_in_log = output.is_none() && matches!(format, Format::Text | Format::Github);
    if review.verdict != Verdict::Allowed && !is_in_log {
        eprint!("{}", review.to_text());
    }

    match review.verdict {
        Verdict::Allowed => ExitCode::SUCCESS,
        Verdict::Denied => ExitCode::FAILURE,
        Verdict::Undecided => ExitCode::from(EXIT_UNDECIDED),
    }
}
