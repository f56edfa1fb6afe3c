//! Reads a Pulumi project file.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use denobridge_hosts::plugins::pulumi_requirements::SUPPORTED_PLUGINS;
use denobridge_hosts::pulumi_project::{self, ProjectFile, package_plugin};
use denobridge_hosts::pulumi_state::Deployment;
use denobridge_process::user_file;
use serde::{Deserialize, Serialize};
use yaml_serde::Value as Yaml;

use crate::{Error, Result};

/// The files in which programs declare their dependencies.
const MANIFESTS: [&str; 6] =
    ["package.json", "requirements.txt", "pyproject.toml", "go.mod", "pom.xml", "build.gradle"];

/// The other files that Pulumi or a package manager may edit when a package is added.
const PACKAGE_MANAGER_FILES: [&str; 9] = [
    "package-lock.json",
    "yarn.lock",
    "pnpm-lock.yaml",
    "pnpm-workspace.yaml",
    "bun.lock",
    "bun.lockb",
    "uv.lock",
    "poetry.lock",
    "go.sum",
];

pub(crate) struct Project {
    pub name: String,
    file: ProjectFile,
    /// The packages that another plugin serves in the stack's state.
    native_packages: BTreeSet<String>,
}

/// An entry of `packages` that denobridge or the Go bridge serves.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct PackageEntry {
    pub source: String,
    pub version: Option<String>,
    pub parameters: Vec<String>,
}

impl Project {
    /// Reads the project in `dir`, if there is one.
    pub(crate) fn read(dir: &Path) -> Result<Option<Self>> {
        let Some(file) = pulumi_project::find_in_dir(dir) else { return Ok(None) };
        let file = ProjectFile::load(&file).map_err(Error::io("read", &file))?;
        let name = file.name().ok_or_else(|| Error::io("read", &file.path)("it has no `name`"))?;

        Ok(Some(Self { name: name.to_owned(), file, native_packages: BTreeSet::new() }))
    }

    /// Returns `true` if the project file declares the resources of a YAML program.
    pub(crate) fn has_inline_program(&self) -> bool {
        let resources = self.file.document["resources"].as_mapping();
        self.runtime() == "yaml" && resources.is_some_and(|resources| !resources.is_empty())
    }

    /// Returns the name of the runtime, such as `nodejs`.
    pub(crate) fn runtime(&self) -> &str {
        self.file.runtime().unwrap_or_default()
    }

    /// Returns `true` if adding a package would install it into the Python on PATH.
    pub(crate) fn uses_global_python(&self, dir: &Path) -> bool {
        let options = &self.file.document["runtime"]["options"];
        if self.runtime() != "python" || !options["virtualenv"].is_null() {
            return false;
        }

        match options["toolchain"].as_str() {
            Some(toolchain) => toolchain == "pip",
            None => !dir.join("uv.lock").exists() && !dir.join("poetry.lock").exists(),
        }
    }

    pub(crate) fn has_package(&self, package: &str) -> bool {
        self.file.has_package(package)
    }

    pub(crate) fn package(&self, name: &str) -> Option<PackageEntry> {
        let entry = &self.file.document["packages"][name];
        let (plugin, version) = package_plugin(entry)?;
        let plugin = plugin.trim_start_matches("pulumi-resource-");
        if !SUPPORTED_PLUGINS.contains(&plugin) {
            return None;
        }

        let parameters = Vec::deserialize(entry.get("parameters")?).ok()?;
        let version = version.map(|version| version.trim_start_matches('v').to_owned());
        Some(PackageEntry { source: plugin.to_owned(), version, parameters })
    }

    /// Returns the packages in the project file, and the native ones in the stack.
    pub(super) fn package_names(&self) -> BTreeSet<&str> {
        self.file.packages().map(|(name, _)| name).chain(self.native_packages.iter().map(String::as_str)).collect()
    }

    /// Records the stack's native providers, which the project file does not normally list.
    pub(super) fn add_native_packages(&mut self, deployment: &Deployment) {
        for entry in &deployment.resources {
            let Some(package) = entry.provided_package() else { continue };
            let Some((plugin, _)) = entry.plugin() else { continue };

            if !SUPPORTED_PLUGINS.contains(&plugin) {
                self.native_packages.insert(package.to_owned());
            }
        }
    }

    /// Fails if adding a package of this name would replace one that denobridge does not serve.
    pub(crate) fn ensure_not_native(&self, name: &str) -> Result<()> {
        if self.package(name).is_some() {
            return Ok(());
        }

        if self.has_package(name) || self.native_packages.contains(name) || self.depends_on_published_sdk(name) {
            return Err(Error::new(format!(
                "the project's package {name} is a native Pulumi provider, which a package of the same name would replace"
            )));
        }
        Ok(())
    }

    fn depends_on_published_sdk(&self, package: &str) -> bool {
        // If the SDK was generated locally, the manifests refer to that copy rather than a published one.
        if self.file.dir().join("sdks").join(package).is_dir() {
            return false;
        }

        self.dependency_files()
            .iter()
            .filter_map(|path| user_file::read_text(path).ok())
            .any(|manifest| names_sdk(&manifest, package))
    }

    /// Returns the manifests and lock files, which need not exist.
    fn dependency_files(&self) -> Vec<PathBuf> {
        let program_dir = self.file.dir().join(self.file.document["main"].as_str().unwrap_or_default());

        let mut paths = Vec::new();
        for dir in BTreeSet::from([self.file.dir(), program_dir.as_path()]) {
            let Ok(entries) = std::fs::read_dir(dir) else { continue };
            for entry in entries.flatten() {
                let path = entry.path();
                if path.extension().is_some_and(|ext| ext == "csproj" || ext == "fsproj") {
                    paths.push(path);
                }
            }

            paths.extend(MANIFESTS.iter().chain(&PACKAGE_MANAGER_FILES).map(|name| dir.join(name)));
        }
        paths
    }

    /// Returns the paths that `pulumi package add` changes.
    pub(crate) fn package_paths(&self, package: &str) -> Vec<PathBuf> {
        let sdks = self.file.dir().join("sdks");

        let mut paths = self.dependency_files();
        paths.push(self.file.path.clone());
        paths.push(if sdks.exists() { sdks.join(package) } else { sdks });
        paths
    }

    /// Returns the configuration file of a stack, which need not exist.
    pub(crate) fn stack_file(&self, short_name: &str) -> PathBuf {
        let document = &self.file.document;
        let config_dir = document["stackConfigDir"].as_str().or(document["config"].as_str());
        let extension = self.file.path.extension().unwrap_or_default().to_string_lossy();

        self.file.dir().join(config_dir.unwrap_or_default()).join(format!("Pulumi.{short_name}.{extension}"))
    }

    /// Returns the content of [`Self::stack_file`], or null.
    pub(super) fn stack_settings(&self, short_name: &str) -> Yaml {
        ProjectFile::read(self.stack_file(short_name)).document
    }
}

/// Returns `true` if a manifest names the package's SDK as npm, PyPI, Go or NuGet do.
fn names_sdk(manifest: &str, package: &str) -> bool {
    let normalize = |text: &str| text.to_lowercase().replace(['_', '.'], "-").replace("@pulumi/", "pulumi-");
    let sdk = normalize(&format!("pulumi-{package}"));

    normalize(manifest)
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| line.split(|c: char| !c.is_alphanumeric() && c != '-'))
        .any(|word| word == sdk)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_published_sdks() {
        for (manifest, expected) in [
            ("pulumi_aws>=6", true),
            (r#""@pulumi/aws": "^6""#, true),
            ("github.com/pulumi/pulumi-aws/sdk/v6 v6.0.0", true),
            (r#"<PackageReference Include="Pulumi.Aws" />"#, true),
            ("pulumi-aws-native", false),
            ("# pulumi-aws", false),
        ] {
            assert_eq!(names_sdk(manifest, "aws"), expected, "{manifest}");
        }
    }
}
