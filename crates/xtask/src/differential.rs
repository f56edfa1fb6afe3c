//! `cargo xtask differential`: runs the real-provider tests in `tests/real`. See `tests/real/differential/README.md`.

use std::process::Command;

use anyhow::Result;
use clap::Args;

use crate::process;
use crate::project::{Profile, Project};
use crate::test::LISTED_TEST_COUNT;
use crate::tools::{self, Tool, ToolPaths};

/// Command-line options.
#[derive(Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Options {
    /// Seeds and flags for the Python runner; `--help` lists them.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// Installs the tools and runs the selected sequences.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let required: Vec<Tool> = Tool::for_tests().chain(Tool::for_real_providers()).chain([Tool::GoBridge]).collect();
    let tools = tools::install(project, &required)?;
    process::run(python_command(project, &tools, "differential")?.args(&options.arguments))
}

/// The command that runs the tests in `tests/real` that match a pytest marker expression.
pub(crate) fn test_command(project: &Project, tools: &ToolPaths, markers: &str) -> Result<Command> {
    let mut pytest = python_command(project, tools, "pytest")?;
    pytest.args(["-m", markers, &format!("--durations={LISTED_TEST_COUNT}")]);
    Ok(pytest)
}

fn python_command(project: &Project, tools: &ToolPaths, module: &str) -> Result<Command> {
    let mut command = Command::new(tools.get(Tool::Python)?);
    project.share_build(&mut command);
    command.args(["-m", module]).current_dir(project.path("tests/real"));
    // Without its cache, every suite would compile pytest and boto3 again.
    command.env_remove("PYTHONDONTWRITEBYTECODE");
    command.env("DENOBRIDGE", project.build_binary(Profile::Dev)?);
    Ok(command)
}
