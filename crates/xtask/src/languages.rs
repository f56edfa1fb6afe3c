//! `cargo xtask languages`: generates SDKs with `pulumi package gen-sdk`, compiles or type-checks them, and runs programs
//! that use them.
//!
//! It then runs the tests in `tests/real` that have the marker `languages`. The results must match the table in `sdk-gen/languages.md`.

mod checks;
mod disk_snapshots;
mod environment;
mod files;
mod next_version;
mod packages;
mod programs;
mod table;
mod type_checks;

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;

use crate::project::{Profile, Project, install_binary};
use crate::tools::{self, Tool, ToolPaths};
use crate::{differential, process};
use environment::Environment;
use packages::Package;

/// The name that selects the tests in `tests/real/sdks`.
const REAL_TESTS: &str = "sdks";

/// Command-line options.
#[derive(Args)]
pub(crate) struct Options {
    /// Update the results table and the expected program output.
    #[arg(long)]
    update: bool,
    /// Include large packages such as AWS (about 15 minutes, high memory use). Skips the results table.
    #[arg(long)]
    large: bool,
    /// Run only these packages or programs, or `sdks` for real providers and generated schemas. Skips the results table.
    names: Vec<String>,
}

impl Options {
    fn includes(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|wanted| wanted == name)
    }
}

/// An SDK language.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Language {
    /// TypeScript.
    Nodejs,
    /// Python.
    Python,
    /// Go.
    Go,
    /// Java.
    Java,
    /// YAML, whose SDK is a file that names the package.
    Yaml,
}

impl Language {
    /// All languages, in the column order of the results table.
    pub(crate) const ALL: [Self; 5] = [Self::Nodejs, Self::Python, Self::Go, Self::Java, Self::Yaml];

    /// The name used by `gen-sdk --language` and for the SDK directory.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Nodejs => "nodejs",
            Self::Python => "python",
            Self::Go => "go",
            Self::Java => "java",
            Self::Yaml => "yaml",
        }
    }
}

/// The working environment of a run.
pub(crate) struct Workspace<'run> {
    project: &'run Project,
    tools: ToolPaths,
    environment: Environment,
    /// The working directory. It is inside the npm installation, so that Node resolves those packages.
    dir: PathBuf,
    /// The path of the denobridge plugin.
    plugin: PathBuf,
}

impl Workspace<'_> {
    fn path(&self, relative: &str) -> PathBuf {
        self.dir.join(relative)
    }

    /// A command with the tools, the plugin and the language hosts on PATH, isolated from the user's Pulumi settings.
    fn command(&self, program: &Path) -> Result<Command> {
        let mut command = Command::new(program);
        process::remove_env_vars(&mut command, &["PULUMI_", "DENOBRIDGE_"]);
        command.current_dir(&self.dir).env("PATH", self.tools.path_env(&[&self.path("bin")])?);
        command.env("PULUMI_HOME", self.path("home")).env("PULUMI_CONFIG_PASSPHRASE", "languages");
        command.env("DENOBRIDGE_CACHE", self.path("cache"));

        // Everything is installed, so disable downloads and update checks.
        command.env("PULUMI_SKIP_UPDATE_CHECK", "1").env("PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION", "1");
        command.env("GOWORK", "off");
        Ok(command)
    }
}

/// Generates, compiles and runs the SDKs, then checks the results table.
pub(crate) fn run(project: &Project, options: &Options) -> Result<()> {
    let workspace = prepare_workspace(project)?;
    let packages = packages::generate(&workspace, options)?;

    // The compilers reject an empty selection.
    if packages.is_empty() {
        ensure!(options.includes(REAL_TESTS), "no package is named {}", options.names.join(" or "));
    } else {
        check_packages(&workspace, &packages, options)?;
    }

    if options.includes(REAL_TESTS) {
        process::run(&mut differential::test_command(project, &workspace.tools, "languages")?)?;
    }
    Ok(())
}

fn check_packages(workspace: &Workspace<'_>, packages: &[Package], options: &Options) -> Result<()> {
    let results = checks::check(workspace, packages)?;

    if options.names.is_empty() && !options.large {
        table::check_or_update(workspace.project, &results, options.update)?;
    } else {
        table::print(&results)?;
    }

    programs::run(workspace, packages, options)
}

fn prepare_workspace(project: &Project) -> Result<Workspace<'_>> {
    let required: Vec<Tool> = Tool::for_languages().collect();
    let tools = tools::install(project, &required)?;
    let environment = Environment::new(&tools)?;

    let dir = environment.dir().join("work");
    if dir.exists() {
        std::fs::remove_dir_all(&dir).with_context(|| format!("failed to remove {}", dir.display()))?;
    }

    let bin = dir.join("bin");
    let plugin = install_binary(&project.build_binary(Profile::Dev)?, &bin, "pulumi-resource-denobridge")?;

    let hosts = tools.get(Tool::LanguageHosts)?;
    for language in [Language::Nodejs, Language::Python, Language::Go] {
        install_binary(hosts, &bin, &format!("pulumi-language-{}", language.name()))?;
    }
    install_binary(tools.get(Tool::PulumiJava)?, &bin, "pulumi-language-java")?;

    Ok(Workspace { project, tools, environment, dir, plugin })
}
