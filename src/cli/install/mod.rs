//! `denobridge install`: installs denobridge in a tool's plugin folder.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueEnum};
use denobridge_scripts::scripted::PROVIDER_NAME;
use thiserror::Error;

use super::placement::{OPENTOFU_REGISTRY, Placed, TERRAFORM_REGISTRY, place, provider_path};
use super::tell;
use crate::identity::VERSION;

/// Arguments of `denobridge install`.
#[derive(Debug, Args)]
pub struct Arguments {
    /// The tool to install the plugin for.
    tool: Tool,
    /// Copy the executable instead of linking to it. Always enabled on Windows.
    #[arg(long)]
    copy: bool,
    /// Install under this version, for configurations that pin a version of the Go provider. Terraform and OpenTofu
    /// only.
    #[arg(long, value_name = "VERSION", default_value = VERSION)]
    as_version: String,
    /// Override the tool's plugin folder.
    #[arg(long, value_name = "FOLDER")]
    dir: Option<PathBuf>,
}

/// A tool that loads denobridge as a plugin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Tool {
    /// Install in the user's local provider mirror for Terraform.
    Terraform,
    /// Install in the user's local provider mirror for OpenTofu.
    Opentofu,
    /// Install in Pulumi's plugin folder.
    Pulumi,
}

/// An error from `denobridge install`.
#[derive(Debug, Error)]
pub(super) enum InstallError {
    #[error("failed to determine the plugin folder: {0} is not set\nhint: specify the folder with --dir")]
    NoHome(&'static str),
    #[error("invalid version \"{0}\": expected MAJOR.MINOR.PATCH, such as 0.4.1")]
    Version(String),
    #[error("failed to install {}: {reason}", path.display())]
    Place { path: PathBuf, reason: std::io::Error },
    #[error("failed to locate the denobridge executable: {0}")]
    CurrentExe(std::io::Error),
}

/// The user's base folders, which tests replace.
#[derive(Clone, Debug)]
pub(super) struct Homes {
    pub home: Option<PathBuf>,
    /// `APPDATA` on Windows.
    pub app_data: Option<PathBuf>,
    /// `PULUMI_HOME`.
    pub pulumi: Option<PathBuf>,
}

impl Homes {
    /// Reads the folders from the environment.
    pub fn of_environment() -> Self {
        let folder = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        Self { home: std::env::home_dir(), app_data: folder("APPDATA"), pulumi: folder("PULUMI_HOME") }
    }

    fn home(&self) -> Result<&Path, InstallError> {
        self.home.as_deref().ok_or(InstallError::NoHome(if cfg!(windows) { "USERPROFILE" } else { "HOME" }))
    }
}

impl Tool {
    /// The folder with the tool's plugins.
    ///
    /// Terraform and OpenTofu both look into `~/.terraform.d/plugins` (`%APPDATA%\terraform.d\plugins` on Windows); see
    /// "Implied Local Mirror Directories" in Terraform's documentation of its command line configuration.
    pub fn plugin_folder(self, homes: &Homes) -> Result<PathBuf, InstallError> {
        match self {
            Self::Terraform | Self::Opentofu if cfg!(windows) => {
                let settings = homes.app_data.as_deref().ok_or(InstallError::NoHome("APPDATA"))?;
                Ok(settings.join("terraform.d").join("plugins"))
            }
            Self::Terraform | Self::Opentofu => Ok(homes.home()?.join(".terraform.d").join("plugins")),
            Self::Pulumi => {
                let pulumi = homes.pulumi.clone().map_or_else(|| Ok(homes.home()?.join(".pulumi")), Ok)?;
                Ok(pulumi.join("plugins"))
            }
        }
    }

    /// The executable's path within the plugin folder.
    pub fn file(self, version: &str) -> PathBuf {
        let suffix = std::env::consts::EXE_SUFFIX;
        let registry = match self {
            Self::Terraform => TERRAFORM_REGISTRY,
            Self::Opentofu => OPENTOFU_REGISTRY,
            Self::Pulumi => {
                let folder = PathBuf::from(format!("resource-{PROVIDER_NAME}-v{VERSION}"));
                return folder.join(format!("pulumi-resource-{PROVIDER_NAME}{suffix}"));
            }
        };
        provider_path(&PathBuf::from_iter([registry, "brad-jones", PROVIDER_NAME]), PROVIDER_NAME, version)
    }

    /// The uninstall command. Pulumi treats even an empty plugin folder as installed, so that is removed too.
    fn undo(self, folder: &Path, version: &str) -> String {
        let file = self.file(version);
        let (path, whole) = match (self, file.parent()) {
            (Self::Pulumi, Some(parent)) => (folder.join(parent), true),
            _ => (folder.join(&file), false),
        };
        let command = match (cfg!(windows), whole) {
            (false, false) => "rm",
            (false, true) => "rm -r",
            (true, false) => "del",
            (true, true) => "rmdir /s /q",
        };
        format!("{command} \"{}\"", path.display())
    }

    fn next_step(self, version: &str) -> String {
        match self {
            Self::Terraform | Self::Opentofu => {
                let command = if self == Self::Terraform { "terraform" } else { "tofu" };
                format!(
                    "Add the provider to your configuration, then run `{command} init`:\n\n  terraform {{\n    \
                     required_providers {{\n      denobridge = {{\n        source  \
                     = \"brad-jones/denobridge\"\n        version = \"{version}\"\n      }}\n    }}\n  }}\n\nIf \
                     the configuration used another build before, first delete the provider's entry from the \
                     lock file and its copy in .terraform/providers.\n"
                )
            }
            Self::Pulumi => {
                "To add a package or a Terraform provider, run `pulumi package add denobridge -- PATH_OR_ADDRESS`.\n\
                 To run a generic script in Pulumi YAML, declare a resource of type `denobridge:Script`. In other \
                 languages, run `pulumi package add denobridge` first.\n"
                    .to_owned()
            }
        }
    }
}

/// Installs the plugin and prints the next steps. Exits with 1 on failure.
pub fn run(arguments: &Arguments) -> ExitCode {
    let installed = std::env::current_exe()
        .map_err(InstallError::CurrentExe)
        .and_then(|program| install(arguments, &program, &Homes::of_environment()));
    tell(installed)
}

fn install(arguments: &Arguments, program: &Path, homes: &Homes) -> Result<String, InstallError> {
    let Arguments { tool, copy, as_version, dir } = arguments;
    let version = as_version.strip_prefix('v').unwrap_or(as_version);
    if version.split('.').count() != 3 || !version.split('.').all(|part| part.parse::<u32>().is_ok()) {
        return Err(InstallError::Version(as_version.clone()));
    }
    let folder = dir.clone().map_or_else(|| tool.plugin_folder(homes), Ok)?;
    let file = folder.join(tool.file(version));
    let failed = |reason| InstallError::Place { path: file.clone(), reason };
    let placed = place(program, &file, *copy).map_err(failed)?;
    let (file, program) = (file.display(), program.display());
    let done = match placed {
        Placed::Linked => format!("linked {file}\n    to {program}\n"),
        Placed::Copied => format!("copied {program}\n    to {file}\n"),
        Placed::AlreadyThere => format!("{file} is already installed\n"),
    };
    let undo = tool.undo(&folder, version);
    Ok(format!("{done}To uninstall: {undo}\n\n{}", tool.next_step(version)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn homes(folder: &Path) -> Homes {
        Homes { home: Some(folder.to_owned()), app_data: Some(folder.to_owned()), pulumi: None }
    }

    fn arguments(tool: Tool) -> Arguments {
        Arguments { tool, copy: false, as_version: VERSION.to_owned(), dir: None }
    }

    #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
    #[test]
    fn each_tool_finds_it_where_it_looks() {
        let folder = tempfile::tempdir().unwrap();
        let program = folder.path().join("denobridge");
        std::fs::write(&program, "program").unwrap();
        let said = |tool| {
            let told = install(&arguments(tool), &program, &homes(folder.path())).unwrap();
            told.replace(&*folder.path().to_string_lossy(), "[HOME]").replace(VERSION, "[VERSION]")
        };
        insta::assert_snapshot!("terraform", said(Tool::Terraform));
        insta::assert_snapshot!("pulumi", said(Tool::Pulumi));
        assert!(said(Tool::Opentofu).contains("/registry.opentofu.org/brad-jones/denobridge/"));
        assert!(said(Tool::Pulumi).contains("is already installed"));
        let pulumi = Homes { pulumi: Some("/elsewhere".into()), ..homes(folder.path()) };
        assert_eq!(Tool::Pulumi.plugin_folder(&pulumi).unwrap(), Path::new("/elsewhere/plugins"));
    }

    #[test]
    fn it_can_be_found_as_the_go_providers_version() {
        let folder = tempfile::tempdir().unwrap();
        let program = folder.path().join("denobridge");
        std::fs::write(&program, "program").unwrap();
        let place = |version: &str| {
            let arguments = Arguments { as_version: version.to_owned(), ..arguments(Tool::Terraform) };
            install(&arguments, &program, &homes(folder.path()))
        };
        let told = place("v0.4.1").unwrap();
        assert!(told.contains("terraform-provider-denobridge_v0.4.1"), "{told}");
        assert!(matches!(place("latest"), Err(InstallError::Version(_))));
    }

    #[test]
    fn what_cannot_be_is_said() {
        let nobody = Homes { home: None, app_data: None, pulumi: None };
        let error = install(&arguments(Tool::Pulumi), Path::new("program"), &nobody).unwrap_err();
        assert!(error.to_string().contains("specify the folder with --dir"), "{error}");
    }
}
