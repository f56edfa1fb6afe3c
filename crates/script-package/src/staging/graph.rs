//! The module graph of scripts, as `deno info` reports it.

use std::collections::BTreeSet;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use denobridge_deno::certificates::share_trust;
pub(super) use denobridge_deno::imports::ModuleGraph;
use reqwest::Url;
use tempfile::NamedTempFile;
use tokio::process::Command;

use super::lock::without_peers;
use super::{StagingError, failed_to};

/// Runs the `deno info` command `info` once for all scripts. One run per script would be dominated by startup time.
pub(crate) async fn resolve(mut info: Command, scripts: &[PathBuf]) -> Result<ModuleGraph, StagingError> {
    const TASK: &str = "resolve the scripts' imports with `deno info`";

    let entry_point = EntryPoint::write(scripts)?;
    let json = capture_stdout(info.arg("--json").arg(entry_point.specifier())).await.map_err(failed_to(TASK))?;

    let mut graph: ModuleGraph = serde_json::from_slice(&json).map_err(failed_to(TASK))?;

    // Remove the temporary entry point, which is the graph's only root.
    graph.modules.retain(|module| !graph.roots.contains(&module.specifier));

    // `deno info` reports unresolved modules inside the graph. Name a script that imports the first one.
    for module in &graph.modules {
        if let Some(reason) = module.error.clone() {
            let script = match scripts.iter().find(|script| graph.depends_on(script, &module.specifier)) {
                Some(importer) => importer.display().to_string(),
                None => "a script".to_owned(),
            };
            return Err(StagingError::MissingModule { script, module: module.specifier.clone(), reason });
        }
    }

    Ok(graph)
}

/// Returns the keys of the npm packages that modules import directly.
pub(super) fn npm_roots(graph: &ModuleGraph) -> BTreeSet<&str> {
    let keys: BTreeSet<&str> = graph.modules.iter().filter_map(|module| module.npm_package.as_deref()).collect();
    if !keys.is_empty() {
        return keys;
    }

    // Older versions of Deno list an import only as a redirect to `npm:/NAME@VERSION[/SUBPATH]`.
    let is_imported = |key: &&str| {
        let prefix = format!("npm:/{}", without_peers(key));
        let mut subpaths = graph.redirects.values().filter_map(|target| target.strip_prefix(&prefix));
        subpaths.any(|subpath| subpath.is_empty() || subpath.starts_with('/'))
    };
    graph.npm_packages.keys().map(String::as_str).filter(is_imported).collect()
}

/// Returns a Deno subcommand that runs in `dir`, from which Deno discovers its configuration.
pub fn deno_command(deno: &Path, subcommand: &str, dir: &Path) -> Command {
    let mut command = Command::new(deno);
    command.args([subcommand, "--quiet"]).current_dir(dir).stdin(Stdio::null()).kill_on_drop(true);
    // Deno's errors are shown to users, so disable colours and do not let Deno inherit our `RUST_BACKTRACE`.
    command.envs([("NO_COLOR", "1"), ("DENO_NO_UPDATE_CHECK", "1"), ("RUST_BACKTRACE", "0")]);
    share_trust(command.as_std_mut());
    command
}

/// Runs a command and returns its stdout. The error is its stderr.
pub async fn capture_stdout(command: &mut Command) -> Result<Vec<u8>, String> {
    let output = command.output().await.map_err(|error| error.to_string())?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        Err(String::from_utf8_lossy(&output.stderr).trim().to_owned())
    }
}

/// A temporary module that only imports scripts.
pub struct EntryPoint {
    url: Url,
    _file: NamedTempFile,
}

impl EntryPoint {
    /// Writes a module that imports `scripts`.
    pub fn write(scripts: &[PathBuf]) -> Result<Self, StagingError> {
        Self::importing(scripts.iter().filter_map(|script| Url::from_file_path(script).ok()).map(String::from))
    }

    pub(super) fn importing(specifiers: impl Iterator<Item = String>) -> Result<Self, StagingError> {
        const TASK: &str = "create a temporary file";

        let imports: Vec<String> = specifiers.map(|specifier| format!("import {specifier:?};")).collect();

        let mut file = tempfile::Builder::new().suffix(".ts").tempfile().map_err(failed_to(TASK))?;
        file.write_all(imports.join("\n").as_bytes()).map_err(failed_to(TASK))?;

        let url = Url::from_file_path(file.path()).map_err(|()| failed_to(TASK)("its path is not absolute"))?;
        Ok(Self { url, _file: file })
    }

    /// Returns the module's `file:` URL. Deno would misread a plain path that contains a drive letter, `#` or `%`.
    pub fn specifier(&self) -> &str {
        self.url.as_str()
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use denobridge_test_macros::needs;
    use denobridge_test_support as testing;

    /// A folder with files in it, and a Deno whose starts are counted.
    fn setup_project(files: &[(&str, &str)]) -> (tempfile::TempDir, PathBuf) {
        let temp = tempfile::tempdir().unwrap();
        let deno = temp.path().join("counted-deno");
        let starts = temp.path().join("starts");
        let counted =
            format!("#!/bin/sh\necho \"$*\" >> '{}'\nexec '{}' \"$@\"\n", starts.display(), testing::deno().display());
        denobridge_registry_testing::write_executable(&deno, counted).unwrap();
        for (name, text) in files {
            let path = temp.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        (temp, deno)
    }

    /// What two scripts of the package `infra` load.
    async fn loaded_modules(path: &Path, deno: &Path, scripts: [&str; 2]) -> Result<BTreeSet<PathBuf>, StagingError> {
        let scripts = scripts.map(|script| path.join(script));
        Ok(resolve(deno_command(deno, "info", &path.join("infra")), &scripts).await?.local_files().collect())
    }

    #[needs(deno)]
    #[tokio::test]
    async fn runs_deno_once_for_all_scripts() {
        let (temp, deno) = setup_project(&[
            ("infra/deno.json", r#"{"imports": {"shared/": "../shared/"}}"#),
            ("infra/one.ts", "import 'shared/both.ts';"),
            ("infra/deep er/two.ts", "import 'shared/both.ts'; import '../own.ts';"),
            ("infra/own.ts", ""),
            ("shared/both.ts", "export * from './more.ts';"),
            ("shared/more.ts", "export {};"),
            ("shared/unused.ts", ""),
        ]);
        let path = temp.path().canonicalize().unwrap();
        let files = loaded_modules(&path, &deno, ["infra/one.ts", "infra/deep er/two.ts"]).await.unwrap();
        let names: Vec<_> = files.iter().map(|file| file.strip_prefix(&path).unwrap().to_str().unwrap()).collect();
        let expected = ["infra/deep er/two.ts", "infra/one.ts", "infra/own.ts", "shared/both.ts", "shared/more.ts"];
        assert_eq!(names, expected);
        assert_eq!(std::fs::read_to_string(path.join("starts")).unwrap().lines().count(), 1);
    }

    #[needs(deno)]
    #[tokio::test]
    async fn missing_module_error_names_script() {
        let (temp, deno) = setup_project(&[
            ("infra/good.ts", "import './shared.ts';"),
            ("infra/bad.ts", "import './shared.ts'; import './between.ts';"),
            ("infra/shared.ts", "import './between_not.ts';"),
            ("infra/between_not.ts", ""),
            ("infra/between.ts", "await import('./gone.ts');"),
        ]);
        let path = temp.path().canonicalize().unwrap();
        let error = loaded_modules(&path, &deno, ["infra/good.ts", "infra/bad.ts"]).await.unwrap_err().to_string();
        assert!(error.contains("gone.ts, imported by ") && error.contains("bad.ts: "), "{error}");
    }
}
