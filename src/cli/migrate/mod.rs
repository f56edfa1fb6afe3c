//! `denobridge migrate`: moves resources between Terraform and Pulumi.

mod host;
pub(super) mod import;
mod list_log;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use denobridge_core::hinted::Hinted;
use denobridge_migrate::{Error, Flavor, Options, Overrides};
use denobridge_process::files::without_dots;
use denobridge_process::signals::Signals;

use self::host::MigrationHost;
use super::hosts::{SystemEnv, Tool, tool_parser};
use super::plugin_files::OPENTOFU_REGISTRY;
use super::print_result;

/// Arguments of `denobridge migrate`.
#[derive(Debug, Args)]
pub(super) struct MigrateArgs {
    #[command(subcommand)]
    direction: Direction,
}

#[derive(Debug, Subcommand)]
enum Direction {
    /// Move a Terraform or OpenTofu workspace into a Pulumi stack.
    ///
    /// If the destination has no Pulumi project, this generates one.
    ToPulumi {
        #[command(flatten)]
        common: CommonArgs,
        /// The language of a new project: yaml, python or typescript. The other languages of `pulumi convert` are untested.
        #[arg(long, default_value = "yaml")]
        language: String,
        /// Keep the values of this uncommitted file or folder readable, apart from secrets. May be repeated.
        #[arg(long, value_name = "PATH")]
        readable: Vec<PathBuf>,
    },
    /// Move a Pulumi stack into a Terraform or OpenTofu workspace.
    ///
    /// This generates a block for each resource that the destination does not declare.
    ToTerraform(CommonArgs),
}

#[derive(Debug, Args)]
struct CommonArgs {
    /// The folder of the source: a Terraform root module or a Pulumi project.
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    from: PathBuf,
    /// The folder of the destination. Defaults to the source folder, where relative paths keep their meaning.
    #[arg(long, value_name = "FOLDER")]
    to: Option<PathBuf>,
    /// The Pulumi stack. Defaults to the selected stack, or else to `dev`.
    #[arg(long, short)]
    stack: Option<String>,
    /// Write the destination. Without this option, the command only shows what would move.
    #[arg(long)]
    write: bool,
    /// Move only this part of the source: a Terraform address, or a Pulumi name or URN. May be repeated.
    #[arg(long, value_name = "RESOURCE")]
    target: Vec<String>,
    /// A JSON file that maps Terraform addresses to Pulumi names or URNs.
    #[arg(long, value_name = "FILE")]
    names: Option<PathBuf>,
    /// Write even if some resources cannot move.
    #[arg(long)]
    partial: bool,
    /// Load a package with these arguments of `pulumi package add`, such as 'aws=hashicorp/aws 6.0.0'. May be repeated.
    #[arg(long, value_name = "NAME=ARGUMENTS", value_parser = parse_package_arg)]
    package: Vec<(String, Vec<String>)>,
    /// The tool that manages the Terraform state. Defaults to the one that wrote the lock file, or that is installed.
    #[arg(long, value_parser = tool_parser(&[Tool::Terraform, Tool::OpenTofu]))]
    tool: Option<Tool>,
    /// Pass this file to Terraform with `-var-file`. May be repeated.
    #[arg(long, value_name = "FILE")]
    var_file: Vec<PathBuf>,
    /// Write the state even if the rehearsal fails or shows changes, or the stack's provider settings differ.
    #[arg(long)]
    accept_changes: bool,
    /// Move resources although they lose behavior, such as a provisioner or `replaceOnChanges`.
    #[arg(long)]
    accept_losses: bool,
    /// Run no plan or preview.
    #[arg(long)]
    no_verify: bool,
}

fn parse_package_arg(text: &str) -> Result<(String, Vec<String>), &'static str> {
    let (name, arguments) = text.split_once('=').ok_or("expected NAME=ARGUMENTS")?;
    let arguments = shlex::split(arguments).ok_or("the arguments have an unclosed quote")?;
    if name.is_empty() || arguments.is_empty() {
        return Err("expected NAME=ARGUMENTS");
    }

    Ok((name.to_owned(), arguments))
}

/// Prints what would move, and moves it if `--write` is given.
pub(super) async fn run(MigrateArgs { direction }: MigrateArgs) -> ExitCode {
    run_until_interrupted("migration", async |plugins| migrate(direction, plugins).await).await
}

/// Runs `work`, and stops the providers that it has started.
async fn run_until_interrupted(noun: &str, work: impl AsyncFnOnce(&MigrationHost) -> Result<(), Error>) -> ExitCode {
    let plugins = MigrationHost::default();
    let message = format!("the {noun} was interrupted");
    let interrupted = Error::new(Hinted::new(message).or_hint("run this command again to finish it"));

    let outcome = match Signals::interrupts_and_termination() {
        // Dropping the work stops its commands and removes its temporary files.
        Ok(mut signals) => tokio::select! {
            // Poll `hangup` first, so that it installs its signal handler before the work starts.
            biased;
            () = hangup() => Err(interrupted),
            () = signals.next() => Err(interrupted),
            outcome = work(&plugins) => outcome,
        },
        Err(error) => Err(Error::new(format!("failed to listen for signals: {error}"))),
    };

    plugins.shutdown().await;
    print_result(outcome.map(|()| String::new()).map_err(|error| error.to_string()))
}

/// Completes when the terminal closes. Never completes under `nohup`.
async fn hangup() {
    #[cfg(unix)]
    {
        use tokio::signal::unix::{SignalKind, signal};

        let kind = SignalKind::hangup();
        if !denobridge_integrations::enforcement::is_signal_ignored(kind.as_raw_value())
            && let Ok(mut hangups) = signal(kind)
        {
            hangups.recv().await;
            return;
        }
    }

    #[cfg(windows)]
    if let Ok(mut closes) = tokio::signal::windows::ctrl_close() {
        closes.recv().await;
        return;
    }

    std::future::pending().await
}

async fn migrate(direction: Direction, plugins: &MigrationHost) -> Result<(), Error> {
    let system = SystemEnv::current();

    match direction {
        Direction::ToPulumi { common, language, readable } => {
            let (from, to) = common.resolve_dirs(&system);
            let mut options = common.into_options(&system, from.clone(), to);
            for path in readable {
                options.overrides.readable.push(resolve_readable(&system, &path, &from)?);
            }

            denobridge_migrate::to_pulumi(plugins, &options, &language).await
        }
        Direction::ToTerraform(common) => {
            let (from, to) = common.resolve_dirs(&system);
            let options = common.into_options(&system, to, from);
            denobridge_migrate::to_terraform(plugins, &options).await
        }
    }
}

/// Finds a path of `--readable` in the working directory, or else in the root module, from which the summary names it.
fn resolve_readable(system: &SystemEnv, path: &Path, root: &Path) -> Result<PathBuf, Error> {
    let candidates = [absolute_path(system, path), root.join(path)];

    let found = candidates.into_iter().find(|candidate| candidate.exists());
    found.ok_or_else(|| {
        let message = format!("the path {} of --readable does not exist", path.display());
        Error::new(Hinted::new(message).or_hint("specify it relative to the working directory or the root module"))
    })
}

impl CommonArgs {
    /// Returns the absolute paths of the source and the destination.
    fn resolve_dirs(&self, system: &SystemEnv) -> (PathBuf, PathBuf) {
        let to = self.to.as_ref().unwrap_or(&self.from);
        (absolute_path(system, &self.from), absolute_path(system, to))
    }

    fn into_options(self, system: &SystemEnv, terraform_folder: PathBuf, pulumi_folder: PathBuf) -> Options {
        let mut packages = self.package;
        for argument in packages.iter_mut().flat_map(|(_, arguments)| arguments) {
            if argument.starts_with('.') {
                *argument = absolute_path(system, Path::new(argument)).display().to_string();
            }
        }

        Options {
            flavor: select_flavor(self.tool, system, &terraform_folder),
            terraform_folder,
            pulumi_folder,
            stack: self.stack,
            targets: self.target,
            names: self.names,
            packages: packages.into_iter().collect(),
            write: self.write,
            partial: self.partial,
            overrides: Overrides {
                accept_changes: self.accept_changes,
                accept_losses: self.accept_losses,
                variable_files: self.var_file.iter().map(|file| absolute_path(system, file)).collect(),
                readable: Vec::new(),
            },
            verify: !self.no_verify,
        }
    }
}

fn absolute_path(system: &SystemEnv, path: &Path) -> PathBuf {
    let path = system.working_dir.join(path);

    // Resolve symlinks where possible. Packages are referenced by relative paths, in which `..` after a symlink would
    // lead to the parent of the link's target.
    if cfg!(unix)
        && let Ok(canonical) = path.canonicalize()
    {
        return canonical;
    }

    without_dots(&path)
}

/// Returns `tool` if it is Terraform or OpenTofu, and otherwise detects which of them manages `dir`.
fn select_flavor(tool: Option<Tool>, system: &SystemEnv, dir: &Path) -> Flavor {
    match tool {
        Some(Tool::Terraform) => Flavor::Terraform,
        Some(Tool::OpenTofu) => Flavor::OpenTofu,
        Some(Tool::Pulumi) | None => detect_flavor(system, dir),
    }
}

fn detect_flavor(system: &SystemEnv, dir: &Path) -> Flavor {
    let lock_file = std::fs::read_to_string(dir.join(".terraform.lock.hcl")).unwrap_or_default();
    let prefers_opentofu = lock_file.contains("tofu init") || lock_file.contains(OPENTOFU_REGISTRY);

    let is_installed = |program| system.find_on_path(program).is_some();
    if is_installed("tofu") && (prefers_opentofu || !is_installed("terraform")) {
        Flavor::OpenTofu
    } else {
        Flavor::Terraform
    }
}
