//! `cargo xtask demo`: runs the lifecycle of `examples/file/file.ts`, which manages a file. It uses `denobridge try`, which
//! needs only Deno, then Terraform and Pulumi if they are installed. Each step is verified on disk.

mod embedded;
mod lifecycle;
mod pulumi;
mod terraform;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;

use crate::project::{Profile, Project};
use crate::tools::{self, Tool, ToolPaths};
use lifecycle::Host;

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Install Terraform and Pulumi first, which needs Go. The first run takes ten minutes.
    #[arg(long)]
    all: bool,
    /// Show the full output of each command.
    #[arg(long)]
    verbose: bool,
    /// Keep the working directory.
    #[arg(long)]
    keep: bool,
}

struct HostContext<'stage> {
    tools: &'stage ToolPaths,
    /// The denobridge executable.
    binary: PathBuf,
    /// The script under management.
    script: PathBuf,
    /// The host's working directory.
    dir: PathBuf,
    verbose: bool,
}

pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let tools = install_tools(project, options)?;
    let binary = project.build_binary(Profile::Dev)?;
    let script = project.path("examples/file/file.ts");
    ensure!(script.is_file(), "the demo's script is missing: {}", script.display());

    let temp =
        tempfile::Builder::new().prefix("denobridge-demo-").tempdir().context("failed to create a temporary folder")?;
    // Hosts compare paths as strings, and /tmp may be a symlink.
    let root = temp.path().canonicalize()?;
    println!("\nthe script: {}\nworking in: {}", script.display(), root.display());

    let stage = |name: &str| -> Result<HostContext<'_>> {
        let dir = root.join(name);
        std::fs::create_dir(&dir).with_context(|| format!("failed to create {}", dir.display()))?;
        Ok(HostContext { tools: &tools, binary: binary.clone(), script: script.clone(), dir, verbose: options.verbose })
    };

    let result = run_all_hosts(&stage, &tools);
    if options.keep {
        println!("\nkept: {}", temp.keep().display());
    }
    result
}

fn install_tools(project: &Project, options: &Options) -> Result<ToolPaths> {
    let all = [Tool::Terraform, Tool::Deno, Tool::PulumiYaml, Tool::Pulumi];
    let found = tools::find(project, &all)?;

    // Unlike the tests, the demo accepts the user's own programs.
    let mut missing = if options.all { all.to_vec() } else { vec![Tool::Deno] };
    missing.retain(|&tool| found.find(tool).is_none());

    tools::install(project, &missing)?;
    tools::find(project, &all)
}

fn run_all_hosts<'stage>(stage: &dyn Fn(&str) -> Result<HostContext<'stage>>, tools: &ToolPaths) -> Result<()> {
    run_host("the embedded host", || Ok(embedded::EmbeddedHost::prepare(stage("embedded")?)))?;

    match tools.find(Tool::Terraform) {
        Some(program) => run_host("terraform", || terraform::TerraformHost::prepare(stage("terraform")?, program))?,
        None => println!("\nterraform 1.11 or newer is not installed: `cargo xtask test` installs it"),
    }

    match (tools.find(Tool::Pulumi), tools.find(Tool::PulumiYaml)) {
        (Some(program), Some(_)) => run_host("pulumi", || pulumi::PulumiHost::prepare(stage("pulumi")?, program))?,
        _ => println!("\npulumi with its YAML host is not installed: `cargo xtask demo --all` builds it with Go"),
    }

    println!("\nall steps passed");
    Ok(())
}

fn run_host<H: Host>(name: &str, prepare: impl FnOnce() -> Result<H>) -> Result<()> {
    println!("\n== {name}");
    prepare()
        .and_then(|mut host| lifecycle::run_lifecycle(&mut host))
        .with_context(|| format!("the demo failed under {name}"))
}

impl HostContext<'_> {
    /// Returns the path of a file in this host's working directory.
    fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    fn write(&self, name: &str, text: &str) -> Result<()> {
        let path = self.path(name);
        std::fs::write(&path, text).with_context(|| format!("failed to write {}", path.display()))
    }

    /// Prints a host's output in verbose mode.
    fn print_verbose(&self, output: &str) {
        if self.verbose {
            for line in output.lines() {
                println!("      │ {line}");
            }
        }
    }

    fn dir(&self) -> &Path {
        &self.dir
    }
}
