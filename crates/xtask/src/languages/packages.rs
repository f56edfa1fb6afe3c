//! The packages under test, and SDK generation.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use serde_json::Value;

use super::{Language, Options, Workspace, files};
use crate::process;
use crate::project::Profile;

/// The generic package, which the plugin describes itself.
const GENERIC_PACKAGE: &str = "denobridge";

/// Packages that take minutes to generate.
const LARGE_PACKAGES: [&str; 1] = ["aws"];

/// The script package, which is in `tests/fixtures/packages`.
pub(super) const SCRIPT_PACKAGE: &str = "infra";

/// Where a package comes from.
struct PackageSource {
    /// The plugin, or a folder with a schema for each language.
    path: PathBuf,
    /// The parameterization arguments.
    parameters: Vec<String>,
}

/// A package and its SDKs, which are in the folders `sdks/NAME/LANGUAGE`.
pub(super) struct Package {
    pub name: String,
    source: PackageSource,
    /// The number of resources in the schema.
    pub resources: usize,
    pub functions: usize,
    pub types: usize,
    /// The generator errors, by language.
    pub refused: Vec<(Language, String)>,
}

/// Generates the SDKs of all packages.
pub(super) fn generate(workspace: &Workspace<'_>, options: &Options) -> Result<Vec<Package>> {
    write_schemas(workspace)?;
    copy_scripts(workspace)?;

    let mut packages = Vec::new();
    for (name, source) in package_sources(workspace)? {
        let is_left_out = options.names.is_empty() && !options.large && LARGE_PACKAGES.contains(&name.as_str());
        if is_left_out || !options.includes(&name) {
            continue;
        }

        println!("generating {name} …");
        let mut package = Package::new(name, source);
        package.count_components(workspace)?;
        for language in Language::ALL {
            package.generate_sdk(workspace, language)?;
        }
        packages.push(package);
    }
    Ok(packages)
}

/// Writes the schemas of the recorded providers and edge-case packages.
fn write_schemas(workspace: &Workspace<'_>) -> Result<()> {
    let schemas = workspace.project.build("denobridge-test-fixtures", "package-schemas", Profile::Dev)?;
    process::run(Command::new(schemas).arg(workspace.path("schemas")))
}

/// Copies the script package, its import map and the script library to an empty directory.
fn copy_scripts(workspace: &Workspace<'_>) -> Result<()> {
    let project = workspace.project;
    files::copy_dir(&project.path("libraries/typescript"), &workspace.path("libraries/typescript"))?;
    files::copy_dir(&project.path("tests/fixtures/packages"), &workspace.path("examples"))?;

    let import_map = "examples/deno.json";
    std::fs::copy(project.path(import_map), workspace.path(import_map)).context("failed to copy the import map")?;
    Ok(())
}

fn package_sources(workspace: &Workspace<'_>) -> Result<Vec<(String, PackageSource)>> {
    let dir = workspace.path("schemas");
    let generic = PackageSource { path: workspace.plugin.clone(), parameters: Vec::new() };
    let scripts = PackageSource::from_scripts(workspace, &workspace.path("examples").join(SCRIPT_PACKAGE));
    let mut sources = vec![(GENERIC_PACKAGE.to_owned(), generic), (SCRIPT_PACKAGE.to_owned(), scripts)];

    for entry in std::fs::read_dir(&dir).with_context(|| format!("failed to read {}", dir.display()))? {
        let path = entry?.path();
        let name = path.file_name().context("the schema folder has no name")?.to_string_lossy().into_owned();
        sources.push((name, PackageSource { path, parameters: Vec::new() }));
    }

    sources.sort_by(|(left, _), (right, _)| left.cmp(right));
    Ok(sources)
}

impl PackageSource {
    /// A script directory. The path is absolute, so that programs can run anywhere.
    fn from_scripts(workspace: &Workspace<'_>, dir: &Path) -> Self {
        Self { path: workspace.plugin.clone(), parameters: vec![dir.display().to_string()] }
    }

    /// The plugin or the schema that `gen-sdk` reads.
    fn file(&self, language: Language) -> PathBuf {
        if self.path.is_dir() { self.path.join(language.name()).with_extension("json") } else { self.path.clone() }
    }

    /// Returns the trailing command-line arguments: `--` and the parameters, if there are any.
    fn arguments(&self) -> impl Iterator<Item = &str> {
        let separator = if self.parameters.is_empty() { None } else { Some("--") };
        separator.into_iter().chain(self.parameters.iter().map(String::as_str))
    }
}

impl Package {
    fn new(name: String, source: PackageSource) -> Self {
        Self { name, source, resources: 0, functions: 0, types: 0, refused: Vec::new() }
    }

    /// A script package with no SDKs or component counts yet.
    pub(super) fn from_scripts(workspace: &Workspace<'_>, name: &str, dir: &Path) -> Self {
        Self::new(name.to_owned(), PackageSource::from_scripts(workspace, dir))
    }

    /// The SDK directory for a language.
    pub(super) fn sdk_dir(&self, workspace: &Workspace<'_>, language: Language) -> PathBuf {
        workspace.path("sdks").join(&self.name).join(language.name())
    }

    pub(super) fn has_sdk(&self, language: Language) -> bool {
        self.refused.iter().all(|(refused, _)| *refused != language)
    }

    /// Generates the SDK for a language, or records the error.
    pub(super) fn generate_sdk(&mut self, workspace: &Workspace<'_>, language: Language) -> Result<()> {
        let mut generate = workspace.command(workspace.tools.get(crate::tools::Tool::Pulumi)?)?;
        generate.args(["package", "gen-sdk"]).arg(self.source.file(language));
        generate.args(["--language", language.name(), "--local"]);
        generate.arg("--out").arg(workspace.path("sdks").join(&self.name)).args(self.source.arguments());

        let output = process::capture(generate.stderr(std::process::Stdio::piped()))?;
        if !output.status.success() {
            self.refused.push((language, output.format_report()));
        } else if !self.sdk_dir(workspace, language).is_dir() {
            bail!("gen-sdk succeeded but wrote no SDK of {} for {}", self.name, language.name());
        }
        Ok(())
    }

    fn count_components(&mut self, workspace: &Workspace<'_>) -> Result<()> {
        let mut command = workspace.command(workspace.tools.get(crate::tools::Tool::Pulumi)?)?;
        command.args(["package", "get-schema"]).arg(self.source.file(Language::Yaml)).args(self.source.arguments());

        let schema = process::capture(&mut command)?.into_stdout()?;
        let schema: Value =
            serde_json::from_str(&schema).with_context(|| format!("invalid schema for {}", self.name))?;

        let count = |part: &str| schema[part].as_object().map_or(0, serde_json::Map::len);
        self.resources = count("resources");
        self.functions = count("functions");
        self.types = count("types");
        Ok(())
    }
}
