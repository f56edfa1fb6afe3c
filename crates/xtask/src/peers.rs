//! `cargo xtask peers`: tests switching to and from the Go bridge, and the AWS provider.

use anyhow::{Context, Result};
use clap::Args;

use crate::project::Project;
use crate::test;
use crate::tools::{self, Tool};

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Run only the cases whose name contains this string.
    #[arg(default_value = "peers/")]
    filter: String,
}

/// Installs the tools, the Go bridge and the AWS provider, and runs the cases.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let tools = tools::install(project, &[Tool::GoBridge, Tool::AwsProviderV2, Tool::AwsProviderV3])?;
    let peers = tools.get(Tool::GoBridge)?.parent().context("the Go bridge has no folder")?;
    test::run_end_to_end(project, &options.filter, ("DENOBRIDGE_TEST_PEERS", peers))
}
