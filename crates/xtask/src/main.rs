//! Development tasks, run as `cargo xtask TASK`. This file parses the command line; each task has its own module.

mod browser;
mod compat;
mod cross;
mod demo;
mod dependencies;
mod differential;
mod dist;
mod docs;
mod generate;
mod installation;
mod languages;
mod links;
mod newest;
mod opentofu;
mod package;
mod peers;
mod platforms;
mod release;
mod released;
mod rustdoc;
mod suite;
mod test;
mod toolchain;

use std::process::ExitCode;

use anyhow::Result;
use clap::{Parser, Subcommand};
use xtask::{files, process, project, terraform, tools};

use crate::project::Project;
use crate::tools::Tool;

#[derive(Parser)]
#[command(name = "cargo xtask", bin_name = "cargo xtask", about = "Development tasks for denobridge")]
struct Cli {
    #[command(subcommand)]
    task: Task,
}

#[derive(Subcommand)]
enum Task {
    /// Install the test tools into .tools/, skipping those that are up to date.
    Tools {
        /// Has no effect: the Go bridge is always installed.
        #[arg(long, hide = true)]
        peers: bool,
        /// Install only the tool that provides this path below .tools/, such as `bin/terraform`.
        #[arg(long)]
        path: Option<String>,
    },
    /// Run an example script with `denobridge try`, then with Terraform and Pulumi if installed.
    Demo(demo::Options),
    /// Run the unit tests, the TypeScript tests and the main end-to-end tests. This installs Deno and Terraform.
    Test(test::Options),
    /// Rewrite generated files: reference pages, schemas and snapshots, or the expected output of end-to-end cases.
    Generate(generate::Options),
    /// Check compatibility with earlier releases, or add a release.
    Released(released::Options),
    /// Compare denobridge with Terraform and the Go bridge on generated sequences of edits and failures, with real providers.
    Differential(differential::Options),
    /// Test denobridge with configurations written for the Go provider.
    Compat(compat::Options),
    /// Test integrations under OpenTofu. The first run builds it from source, which takes several minutes.
    #[command(name = "opentofu")]
    OpenTofu(opentofu::Options),
    /// Test switching to and from the Go bridge, and the AWS provider. The first run installs both, which takes several
    /// minutes.
    Peers(peers::Options),
    /// Test the HTML report of integrations in Chromium, which must be installed.
    Browser,
    /// Generate, compile and run SDKs in every language. This is slow and not included in `test`.
    Languages(languages::Options),
    /// Build the manual as a searchable site, and check its links.
    Docs(docs::Options),
    /// Build the release archives, checksums and signature for each registry.
    Dist(dist::Options),
    /// Run one step of the release workflow.
    #[command(subcommand)]
    Release(release::Step),
    /// Run the release workflow's steps against local servers, and install from them. This publishes nothing.
    Rehearse(release::rehearsal::Options),
    /// Package the public crates, and build each one from its package.
    Package(package::Options),
    /// Run the README's example with the executables from `cargo install` and `dist`. This needs two release builds.
    Installation(installation::Options),
    /// Type-check the code for Windows and macOS. The first run installs a Rust toolchain.
    Cross,
    /// Run the smoke suite natively, under Wine and under qemu. The first run installs the emulators and cross-builds.
    Platforms(platforms::Options),
    /// Test with the newest Deno, Terraform, OpenTofu and Pulumi. Each new Pulumi release takes minutes to build.
    Newest(newest::Options),
    /// Run benchmarks against the Go implementations.
    #[command(disable_help_flag = true)]
    Bench {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<String>,
    },
}

fn main() -> ExitCode {
    // Print the chain of causes without a backtrace.
    match run_task(Cli::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let causes: Vec<String> = error.chain().map(ToString::to_string).collect();
            eprintln!("\nerror: {}", causes.join("\n  caused by: "));
            ExitCode::FAILURE
        }
    }
}

fn run_task(arguments: Cli) -> Result<()> {
    let project = Project::locate();
    match arguments.task {
        Task::Tools { path: Some(path), .. } => {
            tools::install(&project, &[tools::owner_of(&project, &path)?]).map(drop)
        }
        Task::Tools { path: None, .. } => {
            tools::install(&project, &Tool::for_all_suites().collect::<Vec<_>>()).map(drop)
        }
        Task::Demo(options) => demo::run(&project, &options),
        Task::Test(options) => test::run(&project, &options),
        Task::Generate(options) => generate::run(&project, &options),
        Task::Released(options) => released::run(&project, &options),
        Task::Differential(options) => differential::run(&project, &options),
        Task::Compat(options) => compat::run(&project, &options),
        Task::OpenTofu(options) => opentofu::run(&project, &options),
        Task::Peers(options) => peers::run(&project, &options),
        Task::Browser => browser::run(&project),
        Task::Languages(options) => languages::run(&project, &options),
        Task::Docs(options) => docs::run(&project, &options),
        Task::Dist(options) => dist::run(&project, &options),
        Task::Release(step) => release::run(&project, &step),
        Task::Rehearse(options) => release::rehearsal::run(&project, &options),
        Task::Package(options) => package::run(&project, &options),
        Task::Installation(options) => installation::run(&project, &options),
        Task::Cross => cross::run(&project),
        Task::Platforms(options) => platforms::run(&project, &options),
        Task::Newest(options) => newest::run(&project, &options),
        Task::Bench { arguments } => process::run(
            project.cargo().args(["run", "--quiet", "--package", "denobridge-bench", "--"]).args(arguments),
        ),
    }
}
