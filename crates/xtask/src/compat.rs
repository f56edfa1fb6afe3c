//! `cargo xtask compat`: runs configurations written for the Go provider under Terraform or OpenTofu.

use anyhow::Result;
use clap::Args;

use crate::project::Project;
use crate::test;
use crate::tools::{self, Tool};

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Use OpenTofu instead of Terraform. The first run builds it from source, which takes several minutes.
    #[arg(long)]
    opentofu: bool,
    /// Run only the cases whose name starts with this prefix, such as `01-lifecycle`.
    #[arg(default_value = "", hide_default_value = true)]
    case: String,
}

/// Installs the tools and runs the cases.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let host = if options.opentofu { Tool::OpenTofuFromSource } else { Tool::Terraform };
    let tools = tools::install(project, &[host])?;

    let variable = if options.opentofu { "DENOBRIDGE_COMPAT_OPENTOFU" } else { "DENOBRIDGE_TEST_TERRAFORM" };
    test::run_end_to_end(project, &format!("compat/{}", options.case), (variable, tools.get(host)?))
}
