//! `denobridge install`: installs denobridge in a tool's plugin folder.

pub(super) mod bridge_alias;
pub(super) mod pulumi;
mod terraform;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use denobridge_core::hinted::Hinted;
use denobridge_package_support::identity::VERSION;
use denobridge_process::shell::Shell;
use semver::Version;

use super::hosts::{SystemEnv, Tool, tool_parser};
use super::plugin_files::copy_packaged_deno;
use super::print_result;

/// Arguments of `denobridge install`.
#[derive(Debug, Args)]
pub(super) struct InstallArgs {
    /// The tool to install the plugin for.
    #[arg(value_parser = tool_parser(&Tool::ALL))]
    tool: Tool,
    /// Has no effect: the executable is always copied.
    #[arg(long)]
    copy: bool,
    /// Install under this version, for projects that pin another version.
    #[arg(long, value_name = "VERSION", default_value = VERSION)]
    as_version: String,
    /// Override the tool's plugin folder.
    #[arg(long, value_name = "FOLDER")]
    dir: Option<PathBuf>,
}

/// Installs the plugin and prints the next steps. Exits with 1 on failure.
pub(super) fn run(arguments: &InstallArgs) -> ExitCode {
    let result = install(arguments, &SystemEnv::current());
    print_result(result.map(|report| copy_packaged_deno() + &report))
}

fn install(arguments: &InstallArgs, system: &SystemEnv) -> Result<String, Hinted> {
    let parse = |text: &str| parse_version(text).map_err(|reason| format!("invalid version \"{text}\": {reason}"));
    let requested = parse(&arguments.as_version)?;

    let report = match arguments.tool {
        Tool::Pulumi => pulumi::install(arguments, system, &parse(VERSION)?, requested)?,
        Tool::Terraform | Tool::OpenTofu => terraform::install(arguments, system, &requested)?,
    };
    Ok(report)
}

/// Parses a version with an optional `v` prefix.
pub(super) fn parse_version(text: &str) -> Result<Version, &'static str> {
    text.strip_prefix('v').unwrap_or(text).parse().map_err(|_| "expected MAJOR.MINOR.PATCH, such as 0.4.1")
}

/// The line that reports the installation of `program` at `file`.
fn copy_report(program: &Path, file: &Path, is_changed: bool) -> String {
    if is_changed {
        format!("copied {}\n    to {}\n", program.display(), file.display())
    } else {
        format!("{} is already installed\n", file.display())
    }
}

/// The line that tells the user how to remove `dirs`. The tools treat even an empty folder as an installed plugin.
fn uninstall_hint<'a>(dirs: impl Iterator<Item = &'a Path>) -> String {
    format!("To uninstall: {}\n", Shell::current().remove_dirs_command(dirs))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::hosts::pulumi::{Plugin, installed_versions};
    use crate::cli::hosts::system_with_home;
    use denobridge_package_support::identity::RELEASES;

    fn install_args(tool: Tool) -> InstallArgs {
        InstallArgs { tool, copy: false, as_version: VERSION.to_owned(), dir: None }
    }

    #[test]
    fn releases_include_current_version() {
        assert!(RELEASES.contains(&VERSION), "add {VERSION} to RELEASES, so that later versions serve its stacks");
    }

    #[test]
    fn serves_only_earlier_pulumi_plugin_versions() {
        let dir = tempfile::tempdir().unwrap();
        let (system, plugins) = (system_with_home(dir.path()), dir.path().join(".pulumi/plugins"));
        std::fs::create_dir_all(plugins.join("resource-denobridge-v70.0.0")).unwrap();
        let project = "packages: { a: denobridge@80.0.0, b: denobridge@100.0.0 }";
        std::fs::write(dir.path().join("Pulumi.yaml"), project).unwrap();
        let current = Version::new(90, 0, 0);
        let report = pulumi::install(&install_args(Tool::Pulumi), &system, &current, current.clone()).unwrap();
        let installed: Vec<_> = installed_versions(&plugins, "denobridge").iter().map(ToString::to_string).collect();
        assert_eq!(installed, [RELEASES, &["70.0.0", "80.0.0", "90.0.0"]].concat());
        assert!(report.contains("v70.0.0") && report.contains("requires denobridge 100.0.0"), "{report}");
    }

    #[test]
    fn alias_never_hides_the_go_bridge() {
        for go_version in [None, Some("0.0.1"), Some(VERSION)] {
            let dir = tempfile::tempdir().unwrap();
            let system = system_with_home(dir.path());
            let plugins = dir.path().join(".pulumi/plugins");
            let version = go_version.unwrap_or(VERSION).parse().unwrap();
            let plugin = Plugin { plugins: &plugins, name: bridge_alias::NAME, version: &version };
            if go_version.is_some() {
                std::fs::create_dir_all(plugin.dir()).unwrap();
                std::fs::write(plugin.executable(), "Go bridge").unwrap();
            }

            install(&install_args(Tool::Pulumi), &system).unwrap();

            let expected = if go_version.is_some() { "Go bridge" } else { "this build" };
            assert_eq!(std::fs::read_to_string(plugin.executable()).unwrap(), expected);
            assert_eq!(installed_versions(&plugins, bridge_alias::NAME).len(), 1);
        }
    }

    #[test]
    fn reports_hidden_mirror() {
        let dir = tempfile::tempdir().unwrap();
        let mut system = system_with_home(dir.path());
        system.variables.insert("TF_CLI_CONFIG_FILE".to_owned(), "cli.tfrc".into());
        let mirror = crate::cli::hosts::terraform::user_mirror_dir(&system).unwrap();
        for (method, warns) in
            [("direct {}".to_owned(), true), (format!("filesystem_mirror {{ path = {mirror:?} }}"), false)]
        {
            std::fs::write(dir.path().join("cli.tfrc"), format!("provider_installation {{\n{method}\n}}")).unwrap();
            assert_eq!(install(&install_args(Tool::OpenTofu), &system).unwrap().contains("warning:"), warns);
        }
    }

    #[test]
    fn fails_without_home_dir() {
        let dir = tempfile::tempdir().unwrap();
        let system = SystemEnv { variables: [].into(), account_home: None, ..system_with_home(dir.path()) };
        let error = install(&install_args(Tool::Pulumi), &system).unwrap_err();
        assert!(error.to_string().ends_with("hint: set PULUMI_HOME"), "{error}");
    }
}
