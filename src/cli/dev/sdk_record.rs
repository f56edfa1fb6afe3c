//! Records each SDK that `pulumi package add` has installed, so that an unchanged one is not generated again.
//!
//! A record is a checksum of the SDK's inputs and of the files that Pulumi wrote. A missing record only costs time.

use std::fs;
use std::path::{Path, PathBuf};

use denobridge_deno::install::cache_folder;
use denobridge_package_support::identity::VERSION;
use denobridge_process::files::write_if_changed;
use denobridge_registry::Checksum;
use denobridge_script_package::ScriptPackage;
use denobridge_script_package::folder::MANIFEST;
use serde_json::json;

use super::checkout::is_skipped;
use super::pulumi_entry::Entry;
use crate::cli::hosts::pulumi_project::Project;
use crate::cli::hosts::{file_name, sorted_entries};

/// The files in which a program declares its SDKs, by the end of their names.
const DEPENDENCY_FILES: [&str; 6] =
    ["package.json", "requirements.txt", "pyproject.toml", "go.mod", ".csproj", ".fsproj"];

/// The folders in an SDK that running the program can change.
const CACHE_DIRS: [&str; 3] = ["__pycache__", "obj", "Debug"];

/// The record of one SDK in a project.
pub(super) struct SdkRecord<'a> {
    project: &'a Project,
    name: &'a str,
    inputs: String,
    path: PathBuf,
}

impl<'a> SdkRecord<'a> {
    /// Returns `None` if the SDK must always be generated. `root` is the package's folder.
    pub(super) fn new(project: &'a Project, entry: &Entry, package: &'a ScriptPackage, root: &Path) -> Option<Self> {
        // Embedded scripts change the SDK without a change to their schemas.
        let dir = project.file.dir();
        let is_plugin = sorted_entries(dir).iter().any(|file| file_name(file).starts_with("PulumiPlugin."));
        if is_plugin || entry.arguments.iter().any(|argument| argument.starts_with("--embed-scripts")) {
            return None;
        }

        let inputs = json!({
            "denobridge": VERSION,
            "plugin": entry.version.as_ref().map_or(VERSION.to_owned(), ToString::to_string),
            "arguments": entry.arguments,
            "runtime": yaml_serde::to_string(&project.file.document["runtime"]).ok(),
            "manifest": fs::read(root.join(MANIFEST)).ok(),
            "package": package,
        });

        let key = Checksum::of(dir.join(&package.name).as_os_str().as_encoded_bytes());
        let path = cache_folder()?.join("dev-sdks").join(key.to_string());
        Some(Self { project, name: &package.name, inputs: inputs.to_string(), path })
    }

    /// Returns `true` if the SDK is installed, and nothing has changed since [`save`](Self::save).
    pub(super) fn is_current(&self) -> bool {
        let Ok(recorded) = fs::read_to_string(&self.path) else { return false };
        self.checksum() == Some(recorded)
    }

    pub(super) fn save(&self) {
        if let Some(checksum) = self.checksum() {
            let _ = write_if_changed(&self.path, checksum.as_bytes());
        }
    }

    /// Returns `None` if the SDK or its installation is missing.
    fn checksum(&self) -> Option<String> {
        let dir = self.project.file.dir();
        let sdk = dir.join("sdks").join(self.name);

        let mut paths = match self.project.file.runtime()? {
            "nodejs" | "bun" => vec![node_installation(dir, &sdk)?],
            "python" => python_installation(self.project, &sdk)?,
            _ => Vec::new(),
        };
        paths.push(sdk.canonicalize().ok()?);

        let mut lines = vec![self.inputs.clone()];
        paths.iter().for_each(|path| list_checksums(path, &mut lines));

        // Adding another dependency must not invalidate the record.
        for file in sorted_entries(dir) {
            if DEPENDENCY_FILES.iter().any(|suffix| file_name(&file).ends_with(suffix)) {
                let text = fs::read_to_string(&file).unwrap_or_default().replace('\\', "/");
                lines.push(text.contains(&format!("sdks/{}", self.name)).to_string());
            }
        }

        Some(Checksum::of(lines.join("\n").as_bytes()).to_string())
    }
}

fn list_checksums(path: &Path, lines: &mut Vec<String>) {
    if let Ok(content) = fs::read(path) {
        lines.push(format!("{} {}", path.display(), Checksum::of(&content)));
        return;
    }

    for child in sorted_entries(path) {
        if !is_skipped(&child) && !child.is_symlink() && !CACHE_DIRS.contains(&file_name(&child)) {
            list_checksums(&child, lines);
        }
    }
}

/// Returns the folder from which a Node.js program in `dir` loads the SDK.
fn node_installation(dir: &Path, sdk: &Path) -> Option<PathBuf> {
    let text = fs::read(sdk.join("package.json")).ok()?;
    let manifest: serde_json::Value = serde_json::from_slice(&text).ok()?;
    let name = manifest["name"].as_str()?;

    dir.ancestors().map(|dir| dir.join("node_modules").join(name)).find(|installed| installed.is_dir())
}

/// Returns the SDK's files in the project's virtual environment: its module, or the records of an editable installation.
fn python_installation(project: &Project, sdk: &Path) -> Option<Vec<PathBuf>> {
    let module = sorted_entries(sdk).into_iter().find(|dir| dir.join("pulumi-plugin.json").exists())?;

    let configured = project.file.document["runtime"]["options"]["virtualenv"].as_str();
    let environment = project.file.dir().join(configured.unwrap_or(".venv"));

    // Windows has no folder for the version of Python.
    let libraries = sorted_entries(&environment.join("lib")).into_iter().chain([environment.join("Lib")]);
    let installed: Vec<PathBuf> = libraries
        .flat_map(|library| sorted_entries(&library.join("site-packages")))
        .filter(|entry| file_name(entry).split('-').next() == Some(file_name(&module)))
        .collect();

    (!installed.is_empty()).then_some(installed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::hosts::system_with_home;

    #[test]
    fn detects_changed_and_missing_installations() {
        for (runtime, declaration, installed, dependencies) in [
            ("nodejs", "package.json", "node_modules/@acme/infra/index.js", "package.json"),
            (
                "{ name: python, options: { virtualenv: venv } }",
                "pulumi_infra/pulumi-plugin.json",
                "venv/lib/python3.13/site-packages/pulumi_infra/note.py",
                "requirements.txt",
            ),
            ("go", "infra/pulumi-plugin.json", "sdks/infra/infra/note.go", "go.mod"),
        ] {
            let temp = tempfile::tempdir().unwrap();
            let dir = temp.path();
            let write = |file: &str, text: &str| write_if_changed(&dir.join(file), text.as_bytes()).unwrap();
            write("Pulumi.yaml", &format!("name: app\nruntime: {runtime}"));
            write(&format!("sdks/infra/{declaration}"), r#"{ "name": "@acme/infra" }"#);
            write(installed, "first");
            write(dependencies, "sdks/infra");

            let project = Project::find(&system_with_home(dir)).unwrap().unwrap();
            let record =
                SdkRecord { project: &project, name: "infra", inputs: String::new(), path: dir.join("record") };
            assert!(!record.is_current());

            record.save();
            write("sdks/infra/__pycache__/note.pyc", "");
            write(dependencies, "sdks/infra\nsdks/other");
            assert!(record.is_current(), "{runtime}");

            for file in [installed, dependencies] {
                write(file, "second");
                assert!(!record.is_current(), "{file}");
                record.save();
            }

            fs::remove_dir_all(dir.join(installed).parent().unwrap()).unwrap();
            assert!(!record.is_current(), "{runtime}");
        }
    }
}
