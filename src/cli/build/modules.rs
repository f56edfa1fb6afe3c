//! Finds the files to include in a release: scripts, their local imports and their Deno configuration.

use std::collections::{BTreeSet, HashMap};
use std::ffi::OsString;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use denobridge_deno::command::{ConfigurationFile, Location, NO_CONFIG};
use denobridge_deno::imports::Imports;
use denobridge_deno::library;
use denobridge_process::files::without_dots;
use denobridge_release::{Content, Entry};
use reqwest::Url;
use serde::Deserialize;
use thiserror::Error;

use crate::typed::{Release, ScriptPackage};

/// An error while resolving the module graph.
#[derive(Debug, Error)]
pub(super) enum ModulesError {
    /// `deno info` failed.
    #[error("failed to resolve the scripts' imports with `deno info`: {0}")]
    Info(String),
    /// A module is missing.
    #[error("failed to load {module}, imported by {script}: {reason}")]
    Missing {
        /// The script.
        script: String,
        /// The module.
        module: String,
        /// Deno's error message.
        reason: String,
    },
    /// The files share no root folder.
    #[error("{} does not share a parent folder with the other files in the package", path.display())]
    Apart {
        /// A file outside the root.
        path: PathBuf,
    },
}

/// The relevant fields of `deno info --json`.
#[derive(Deserialize)]
struct Info {
    #[serde(default)]
    modules: Vec<Module>,
}

#[derive(Deserialize)]
struct Module {
    /// `external` for the entry point of a package in `node_modules`.
    #[serde(default)]
    kind: String,
    specifier: String,
    #[serde(default)]
    error: Option<String>,
    #[serde(default)]
    dependencies: Vec<Dependency>,
}

/// A code or type-only import.
#[derive(Deserialize)]
struct Dependency {
    code: Option<Resolved>,
    r#type: Option<Resolved>,
}

#[derive(Deserialize)]
struct Resolved {
    #[serde(default)]
    specifier: String,
}

/// The files of a package and their common root folder.
pub(super) struct Files {
    root: PathBuf,
    files: BTreeSet<PathBuf>,
    config_file: Option<PathBuf>,
    /// Replaces the content of `config_file`.
    generated_config: Option<String>,
}

impl Files {
    /// Resolves the files of the package in `folder`.
    pub(super) async fn of(package: &ScriptPackage, folder: &Path, deno: &Path) -> Result<Self, ModulesError> {
        let folder = &without_dots(folder);
        let scripts: Vec<_> =
            package.scripts.iter().map(|script| Location::File(without_dots(Path::new(&script.location)))).collect();
        let imports = Imports::new(&ConfigurationFile::Discovered, Some(folder), &scripts);
        let flags = imports.flags().map_err(|error| ModulesError::Info(error.to_string()))?;
        let scripts: Vec<_> = scripts.iter().filter_map(Location::file).collect();
        let mut files = modules(deno, &flags, folder, &scripts).await?;
        let project = imports.project();
        let configuration = [project.config.clone(), project.import_map_file(), project.lock_file()];
        files.extend(configuration.into_iter().flatten().filter(|path| path.is_file()));
        let mut config_file = project.config.clone();
        let generated_config = imports.standalone_config(folder);
        if generated_config.is_some() {
            files.insert(config_file.insert(folder.join("deno.json")).clone());
        }
        let mut root = folder.to_owned();
        for path in &files {
            while !path.starts_with(&root) {
                if !root.pop() {
                    return Err(ModulesError::Apart { path: path.clone() });
                }
            }
        }
        Ok(Self { root, files, config_file, generated_config })
    }

    /// The package with its locations relative to the release folder.
    pub(super) fn relative(&self, package: &ScriptPackage) -> ScriptPackage {
        let mut package = package.clone();
        package.config_file =
            Some(self.config_file.as_deref().map_or_else(|| NO_CONFIG.to_owned(), |path| self.name(path)));
        for script in &mut package.scripts {
            script.location = self.name(Path::new(&script.location));
        }
        package
    }

    /// The archive entries for the files.
    pub(super) fn entries(&self, package: &str) -> Vec<Entry> {
        let folder = Release::folder_name(package);
        let entry = |path: &PathBuf| Entry {
            name: format!("{folder}/{}", self.name(path)),
            content: match &self.generated_config {
                Some(config) if self.config_file.as_ref() == Some(path) => Content::Bytes(config.clone().into_bytes()),
                _ => Content::File(path.clone()),
            },
            is_program: false,
        };
        self.files.iter().map(entry).collect()
    }

    fn name(&self, path: &Path) -> String {
        let path = without_dots(path);
        let relative = path.strip_prefix(&self.root).unwrap_or(&path);
        let parts: Vec<_> = relative.iter().map(|part| part.to_string_lossy()).collect();
        parts.join("/")
    }
}

/// The scripts and their local imports. Remote modules are fetched at run time instead.
///
/// Runs `deno info` once, on a module that imports every script. One run per script would be dominated by startup time
/// and would analyze shared modules repeatedly. Specifiers resolve with the package folder's configuration, which the
/// release also uses.
async fn modules(
    deno: &Path,
    flags: &[OsString],
    folder: &Path,
    scripts: &[&Path],
) -> Result<BTreeSet<PathBuf>, ModulesError> {
    let failed = |error: &dyn std::fmt::Display| ModulesError::Info(error.to_string());
    let mut all = tempfile::Builder::new().suffix(".ts").tempfile().map_err(|error| failed(&error))?;
    all.write_all(loading(scripts).as_bytes()).map_err(|error| failed(&error))?;
    let mut command = tokio::process::Command::new(deno);
    command.args(["info", "--json", "--quiet"]).args(flags).arg(all.path()).stdin(Stdio::null()).kill_on_drop(true);
    // Deno discovers its configuration from the working directory.
    command.current_dir(folder);
    let output = command.output().await.map_err(|error| failed(&error))?;
    if !output.status.success() {
        return Err(failed(&String::from_utf8_lossy(&output.stderr).trim()));
    }
    let info: Info = serde_json::from_slice(&output.stdout).map_err(|error| failed(&error))?;
    if let Some(Module { specifier, error: Some(reason), .. }) = info.modules.iter().find(|one| one.error.is_some()) {
        let script = scripts.iter().find(|script| info.loads(script, specifier));
        let script = script.map_or_else(|| "a script".to_owned(), |script| script.display().to_string());
        return Err(ModulesError::Missing { script, module: specifier.clone(), reason: reason.clone() });
    }
    let files =
        info.modules.iter().filter(|module| module.kind != "external").filter_map(|module| file(&module.specifier));
    // The release's binary contains the library.
    let library = library::cached_folder();
    let is_library = |file: &Path| library.as_ref().is_ok_and(|library| file.starts_with(library));
    Ok(files.filter(|file| !is_same(file, all.path()) && !is_library(file)).collect())
}

/// The source of a module that only imports `scripts`.
fn loading(scripts: &[&Path]) -> String {
    let addresses = scripts.iter().filter_map(|script| Url::from_file_path(script).ok());
    addresses.fold(String::new(), |mut text, address| {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "import {:?};", address.as_str());
        text
    })
}

fn file(specifier: &str) -> Option<PathBuf> {
    Url::parse(specifier).ok().filter(|url| url.scheme() == "file").and_then(|url| url.to_file_path().ok())
}

/// Whether two paths refer to the same file. Temporary folders on macOS and Windows have several paths.
fn is_same(one: &Path, other: &Path) -> bool {
    one == other || (one.file_name() == other.file_name() && one.canonicalize().ok() == other.canonicalize().ok())
}

impl Info {
    /// Whether `script` imports `module`, directly or transitively.
    fn loads(&self, script: &Path, module: &str) -> bool {
        let modules: HashMap<&str, &Module> = self.modules.iter().map(|one| (one.specifier.as_str(), one)).collect();
        let Ok(script) = Url::from_file_path(script) else { return false };
        let (mut seen, mut left) = (BTreeSet::new(), vec![script.as_str()]);
        while let Some(specifier) = left.pop() {
            if specifier == module {
                return true;
            }
            let known = modules.get(specifier).filter(|_| seen.insert(specifier));
            let dependencies = known.into_iter().flat_map(|known| &known.dependencies);
            let loaded = dependencies.flat_map(|dependency| [&dependency.code, &dependency.r#type]);
            left.extend(loaded.flatten().map(|resolved| resolved.specifier.as_str()));
        }
        false
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use denobridge_test_support as testing;

    /// A folder with files in it, and a Deno whose starts are counted.
    fn bench(files: &[(&str, &str)]) -> (tempfile::TempDir, PathBuf) {
        let place = tempfile::tempdir().unwrap();
        let deno = place.path().join("counted-deno");
        let starts = place.path().join("starts");
        let counted =
            format!("#!/bin/sh\necho \"$*\" >> '{}'\nexec '{}' \"$@\"\n", starts.display(), testing::deno().display());
        denobridge_registry_testing::write_executable(&deno, counted).unwrap();
        for (name, text) in files {
            let path = place.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        (place, deno)
    }

    /// What two scripts of the package `infra` load.
    async fn modules_of(place: &Path, deno: &Path, scripts: [&str; 2]) -> Result<BTreeSet<PathBuf>, ModulesError> {
        let scripts = scripts.map(|script| place.join(script));
        let scripts: Vec<&Path> = scripts.iter().map(PathBuf::as_path).collect();
        modules(deno, &[], &place.join("infra"), &scripts).await
    }

    #[tokio::test]
    async fn deno_is_asked_once_for_all_scripts() {
        let (place, deno) = bench(&[
            ("infra/deno.json", r#"{"imports": {"shared/": "../shared/"}}"#),
            ("infra/one.ts", "import 'shared/both.ts';"),
            ("infra/deep er/two.ts", "import 'shared/both.ts'; import '../own.ts';"),
            ("infra/own.ts", ""),
            ("shared/both.ts", "export * from './more.ts';"),
            ("shared/more.ts", "export {};"),
            ("shared/unused.ts", ""),
        ]);
        let place = place.path().canonicalize().unwrap();
        let files = modules_of(&place, &deno, ["infra/one.ts", "infra/deep er/two.ts"]).await.unwrap();
        let names: Vec<_> = files.iter().map(|file| file.strip_prefix(&place).unwrap().to_str().unwrap()).collect();
        let expected = ["infra/deep er/two.ts", "infra/one.ts", "infra/own.ts", "shared/both.ts", "shared/more.ts"];
        assert_eq!(names, expected);
        assert_eq!(std::fs::read_to_string(place.join("starts")).unwrap().lines().count(), 1);
    }

    #[tokio::test]
    async fn what_is_missing_is_told_with_the_script_that_leads_there() {
        let (place, deno) = bench(&[
            ("infra/good.ts", "import './shared.ts';"),
            ("infra/bad.ts", "import './shared.ts'; import './between.ts';"),
            ("infra/shared.ts", "import './between_not.ts';"),
            ("infra/between_not.ts", ""),
            ("infra/between.ts", "await import('./gone.ts');"),
        ]);
        let place = place.path().canonicalize().unwrap();
        let error = modules_of(&place, &deno, ["infra/good.ts", "infra/bad.ts"]).await.unwrap_err().to_string();
        assert!(error.contains("gone.ts, imported by ") && error.contains("bad.ts: "), "{error}");
    }
}
