//! `cargo xtask released`: checks compatibility with earlier releases. See `tests/released/README.md`.

use std::process::Command;

use anyhow::{Context, Result};
use clap::Args;

use crate::process;
use crate::project::{Profile, Project};
use crate::test::LISTED_TEST_COUNT;
use crate::tools::{self, Tool, ToolPaths};

/// Selects checks, or adds a release.
#[derive(Args)]
pub(crate) struct Options {
    /// Store the manual and the data of this release, which must be checked out.
    #[arg(long, value_name = "TAG", conflicts_with = "pytest")]
    add: Option<String>,
    /// Arguments for pytest, such as `-k manual`.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pytest: Vec<String>,
}

/// Installs the tools, then runs the selected checks or adds a release.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let tools = tools::install(project, &Tool::for_tests().chain([Tool::Python]).collect::<Vec<_>>())?;

    let mut python = python_command(project, &tools)?;
    match &options.add {
        Some(tag) => python.args(["generate.py", tag]),
        None => python.args(["-m", "pytest"]).args(&options.pytest),
    };
    process::run(&mut python)
}

/// The command that runs every check against every release.
pub(crate) fn test_command(project: &Project, tools: &ToolPaths) -> Result<Command> {
    let mut pytest = python_command(project, tools)?;
    pytest.args(["-m", "pytest", &format!("--durations={LISTED_TEST_COUNT}")]);
    Ok(pytest)
}

fn python_command(project: &Project, tools: &ToolPaths) -> Result<Command> {
    let interpreter = tools.get(Tool::Python)?;
    // Python helpers must find this interpreter first, because a version manager's `python3` shim starts slowly.
    let interpreter_folder = interpreter.parent().context("the Python interpreter has no directory")?;

    let rust_provider = project.build("denobridge-parity-provider", "terraform-provider-parity", Profile::Dev)?;

    let mut python = Command::new(interpreter);
    project.share_build(python.current_dir(project.path("tests/released")));
    python.env("PYTHONPATH", project.path("tests/sandbox"));
    python.env("DENOBRIDGE_TEST_BINARY", project.build_binary(Profile::Dev)?);
    python.env("DENOBRIDGE_TEST_RUST_PROVIDER", rust_provider);
    python.env("PATH", process::prepend_path(&[tools.bin_dir(), interpreter_folder])?);
    Ok(python)
}
