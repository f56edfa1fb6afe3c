//! `cargo xtask opentofu`: end-to-end tests of integrations under OpenTofu.

use anyhow::Result;
use clap::Args;

use crate::project::Project;
use crate::test;
use crate::tools::{self, Tool};

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Run only the cases whose name contains this string.
    #[arg(default_value = "opentofu/")]
    filter: String,
}

/// Installs the tools, builds OpenTofu if necessary, and runs the cases.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let tools = tools::install(project, &[Tool::OpenTofuFromSource])?;
    test::run_end_to_end(project, &options.filter, ("DENOBRIDGE_TEST_OPENTOFU", tools.get(Tool::OpenTofuFromSource)?))
}
