//! `cargo xtask newest`: tests denobridge with the newest Deno, Terraform, OpenTofu and Pulumi.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;

use crate::platforms::smoke_arguments;
use crate::process;
use crate::project::{Profile, Project};
use crate::tools::{self, NEWEST_PROGRAMS, Tool};

/// The tests in `tests/real` that run by default. They check plans, state and servers, and not a host's wording.
const BEHAVIOR_TESTS: [&str; 9] = [
    "migrate/test_round_trip.py::test_random_and_tls_update_and_destroy",
    "policies/test_enforcement.py::test_denied_change_applies_nothing",
    "policies/test_review.py::test_preview_has_the_names_of_a_deployment",
    "regressions/test_failures.py::test_interrupted_create_is_recorded",
    "regressions/test_failures.py::test_retry_finishes_a_failed_update",
    "regressions/test_replacement.py::test_file_survives_a_rename_without_an_alias",
    "regressions/test_replacement.py::test_file_survives_replacement",
    "scripts/test_packages.py::test_create_first_and_awkward_default",
    "scripts/test_packages.py::test_serialized_calls_lose_no_write",
];

/// Arguments of `cargo xtask newest`.
#[derive(Args)]
pub(crate) struct Options {
    /// Test this executable instead of building one.
    #[arg(long, value_name = "PATH")]
    binary: Option<PathBuf>,
    /// Arguments for pytest in tests/real, which replace the default selection.
    #[arg(last = true)]
    pytest: Vec<String>,
}

/// Runs both suites, even if the first fails, and prints a summary.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let executable = match &options.binary {
        Some(path) => path.canonicalize().with_context(|| format!("failed to find {}", path.display()))?,
        None => project.build_binary(Profile::Dev)?,
    };

    let required: Vec<Tool> = Tool::for_real_providers().chain(Tool::for_tests()).collect();
    let pinned = tools::install(project, &required)?;
    let python = pinned.get(Tool::Python)?;

    let newest = tools::install_newest(project)?;
    let versions = describe_versions(&newest)?;
    println!("\n{versions}");

    let mut smoke = Command::new(python);
    smoke.args(smoke_arguments(project, &executable));
    smoke.env("PATH", process::prepend_path(&[&newest])?);

    let mut behavior = Command::new(python);
    behavior.args(["-m", "pytest"]).current_dir(project.path("tests/real"));
    behavior.env("DENOBRIDGE", &executable).env("DENOBRIDGE_TEST_TOOLS_BIN", &newest);
    if options.pytest.is_empty() {
        behavior.args(BEHAVIOR_TESTS);
    } else {
        behavior.args(&options.pytest);
    }

    let mut failed = Vec::new();
    for (name, mut command) in [("smoke suite", smoke), ("behavior tests", behavior)] {
        println!("\n== {name}");
        if let Err(error) = process::run(&mut command) {
            println!("{error:#}");
            failed.push(name);
        }
    }

    ensure!(failed.is_empty(), "{} failed with:\n{versions}", failed.join(" and "));
    println!("\n== everything passed with:\n{versions}");
    Ok(())
}

/// Returns a line for each program, with the version that the program itself reports.
fn describe_versions(dir: &Path) -> Result<String> {
    let mut lines = Vec::new();
    for name in NEWEST_PROGRAMS {
        let mut command = Command::new(dir.join(name));
        command.arg(if name == "deno" { "--version" } else { "version" });
        command.envs([("CHECKPOINT_DISABLE", "1"), ("PULUMI_SKIP_UPDATE_CHECK", "1")]);

        let output = process::capture(&mut command)?.into_stdout()?;
        lines.push(format!("{name:<10} {}", output.lines().next().unwrap_or_default()));
    }
    Ok(lines.join("\n"))
}
