//! Reads and writes a Terraform or OpenTofu workspace.

pub(crate) mod configuration;
pub(crate) mod evaluation;
pub(crate) mod lifecycle;
pub(crate) mod location;
pub(crate) mod origins;
mod plan;
pub(crate) mod scratch;
pub(crate) mod sensitivity;
pub(crate) mod state;
pub(crate) mod syntax;
pub(crate) mod variables;

use std::path::{Path, PathBuf};

use denobridge_hosts::terraform_backend::{self, Backend};
use denobridge_hosts::tool::Tool;
use denobridge_process::files::write_atomically;
use denobridge_process::shell::Shell;
use serde_json::Value as Json;

use crate::command::Command;
use crate::console::Console;
use crate::hcl_generator::GeneratedCode;
use crate::rollback::Rollback;
use crate::work_dir::private_temp_dir;
use crate::{Error, Options, Result};

/// The tool that manages a Terraform state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flavor {
    /// Terraform.
    Terraform,
    /// OpenTofu.
    OpenTofu,
}

impl Flavor {
    fn tool(self) -> Tool {
        match self {
            Self::Terraform => Tool::Terraform,
            Self::OpenTofu => Tool::OpenTofu,
        }
    }

    pub(crate) fn program(self) -> &'static str {
        self.tool().executable_name()
    }

    /// Returns the hostname of provider addresses that specify none.
    pub(crate) fn default_registry(self) -> &'static str {
        match self {
            Self::Terraform => "registry.terraform.io",
            Self::OpenTofu => "registry.opentofu.org",
        }
    }
}

/// Returns the folder in which `init` installs providers and modules.
fn data_dir(root: &Path) -> PathBuf {
    terraform_backend::data_dir(root, |name| std::env::var_os(name))
}

/// The selected workspace of a root module.
#[derive(Clone, Copy)]
pub(crate) struct Workspace<'a> {
    pub dir: &'a Path,
    pub flavor: Flavor,
    /// Whether a read may take the state's lock.
    pub may_lock: bool,
    pub variable_files: &'a [PathBuf],
}

impl<'a> Workspace<'a> {
    pub(crate) fn new(options: &'a Options) -> Result<Self> {
        for file in &options.overrides.variable_files {
            let hint = "the path of --var-file is relative to the current folder";
            std::fs::metadata(file).map_err(|error| Error::io("read", file)(error).hint(hint))?;
        }

        Ok(Self {
            dir: &options.terraform_folder,
            flavor: options.flavor,
            may_lock: options.write,
            variable_files: &options.overrides.variable_files,
        })
    }

    fn command(&self, subcommand: &str) -> Command {
        Command::new(self.flavor.program(), self.dir, subcommand).args(["-no-color"])
    }

    fn variable_flags(&self) -> impl Iterator<Item = String> {
        self.variable_files.iter().map(|file| format!("-var-file={}", file.display()))
    }

    /// Returns the `-var-file` flags for commands such as `init` and `state pull`. Only OpenTofu accepts variables
    /// there, to configure its backend and state encryption.
    fn early_variable_flags(&self) -> Vec<String> {
        match self.flavor {
            Flavor::Terraform => Vec::new(),
            Flavor::OpenTofu => self.variable_flags().collect(),
        }
    }

    pub(crate) async fn name(&self) -> Result<String> {
        Ok(self.command("workspace show").run().await?.trim().to_owned())
    }

    pub(crate) fn backend(&self) -> Backend {
        Backend::read(&data_dir(self.dir))
    }

    /// Prints the workspace that the tool has selected.
    pub(crate) async fn print(&self, console: &mut Console) -> Result<()> {
        let name = if self.dir.is_dir() { self.name().await? } else { "a new one".to_owned() };
        let backend = match self.backend() {
            Backend::Local { .. } => "local",
            Backend::Cloud => "cloud",
            Backend::Remote => "remote",
        };

        let tool = self.flavor.program();
        console.print_step(&format!("Workspace: {name} ({tool}, {backend} state) in {}", self.dir.display()));
        Ok(())
    }

    /// Returns the number of workspaces, or 0 if the backend cannot list them.
    pub(crate) async fn count(&self) -> usize {
        let list = self.command("workspace list").args(self.early_variable_flags());
        let Ok(names) = list.run().await else { return 0 };
        names.lines().filter(|line| !line.trim().is_empty()).count()
    }

    /// Returns the commands for the user that remove these addresses from the state. Each names the workspace, because
    /// the user may select another one.
    pub(crate) async fn removal_commands(&self, addresses: &[String]) -> Result<Vec<String>> {
        let shell = Shell::current();
        let name = self.name().await?;

        let chdir = format!("-chdir={}", self.dir.display());
        let flags = self.early_variable_flags();
        let prefix = [self.flavor.program(), &chdir, "state", "rm"].into_iter().chain(flags.iter().map(String::as_str));

        let commands = addresses.iter().map(|address| {
            let command = shell.format_command(prefix.clone().chain([address.as_str()]));
            shell.format_with_env("TF_WORKSPACE", &name, &command)
        });
        Ok(commands.collect())
    }

    /// Returns the state as JSON, or an empty string if there is none.
    pub(crate) async fn pull_state(&self) -> Result<String> {
        if !self.dir.is_dir() {
            return Ok(String::new());
        }
        self.command("state pull").args(self.early_variable_flags()).run().await.map_err(|error| match self.flavor {
            Flavor::Terraform if error.message.contains("Unsupported") => {
                error.hint("for OpenTofu, pass --tool opentofu")
            }
            _ => error,
        })
    }

    /// Replaces the state. The tool takes the lock, and rejects the state unless its serial is the highest.
    pub(crate) async fn push_state(&self, state: &str) -> Result<()> {
        self.command("state push").args(self.early_variable_flags()).args(["-"]).stdin(state).run().await?;
        Ok(())
    }

    pub(crate) async fn init(&self) -> Result<()> {
        self.command("init").args(["-input=false"]).args(self.early_variable_flags()).run().await?;
        Ok(())
    }

    /// Formats generated code, and writes it to new files whose names start with `stem`. Returns their paths.
    pub(crate) async fn write_code(
        &self,
        stem: &str,
        code: &GeneratedCode,
        console: &mut Console,
    ) -> Result<Vec<PathBuf>> {
        let mut rollback = Rollback::default();
        let mut paths = Vec::new();

        for (suffix, text) in [("_override.tf", &code.overrides), (".tf", &code.main)] {
            if text.is_empty() {
                continue;
            }

            let formatted = self.command("fmt").args(["-"]).stdin(text.as_str()).run().await?;

            // Number the file until its name is unused.
            let mut path = self.dir.join(format!("{stem}{suffix}"));
            for number in 2.. {
                // OpenTofu ignores a `.tf` file that has a `.tofu` file beside it.
                if path.symlink_metadata().is_err() && !path.with_extension("tofu").exists() {
                    break;
                }
                path = self.dir.join(format!("{stem}_{number}{suffix}"));
            }

            write_atomically(&path, formatted.as_bytes()).map_err(Error::io("write", &path))?;
            console.print_step(&format!("Generated {}", path.display()));
            rollback.track_created(&path);
            paths.push(path);
        }

        rollback.keep_changes = true;
        Ok(paths)
    }

    /// Returns the tool's major and minor version.
    pub(crate) async fn version(&self) -> Result<(u64, u64)> {
        let program = self.flavor.program();
        let stdout =
            Command::new(program, &std::env::temp_dir(), "version -json").env("CHECKPOINT_DISABLE", "1").run().await?;
        let output: Json = serde_json::from_str(&stdout).unwrap_or_default();

        let version = output["terraform_version"].as_str().unwrap_or_default();
        let mut numbers = version.split('.').map(str::parse);
        match (numbers.next(), numbers.next()) {
            (Some(Ok(major)), Some(Ok(minor))) => Ok((major, minor)),
            _ => Err(Error::new(format!("the output of `{program} version` has an unknown format"))),
        }
    }

    /// Returns `true` if this version of the tool accepts `destroy = false` in a resource's `lifecycle`.
    pub(crate) async fn supports_retain(&self) -> Result<bool> {
        let dir = private_temp_dir()?;
        let file = dir.path().join("main.tf");
        let code = "resource terraform_data probe {\nlifecycle { destroy = false }\n}\n";
        std::fs::write(&file, code).map_err(Error::io("write", &file))?;

        let probe = Workspace { dir: dir.path(), ..*self };
        let output = probe.command("validate").env("TF_DATA_DIR", dir.path()).output().await?;
        Ok(output.succeeded)
    }
}
