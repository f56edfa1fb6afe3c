//! Installs the programs that the tests, the demo and the benchmarks run into the git-ignored `.tools/`.
//!
//! Versions are pinned in `catalog.rs` and under `tests/tools/`. Each tool's stamp is written last, so the next run repeats an
//! interrupted installation.

mod catalog;
mod conda;
mod deno;
mod emulation;
mod go;
mod java;
mod languages;
mod newest;
mod python;
mod store;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};

use crate::process;
use crate::project::Project;
pub use catalog::Tool;
use catalog::ToolSource;
pub use conda::install_conda_packages;
pub use go::go_flags;
pub use newest::{NEWEST_PROGRAMS, install_newest};
pub use python::system_interpreter;
use store::{InstallSpec, ToolStore};

/// The paths of the requested tools.
pub struct ToolPaths {
    bin: PathBuf,
    paths: BTreeMap<Tool, PathBuf>,
    installation_times: Vec<(Tool, Duration)>,
}

impl ToolPaths {
    /// The executable of a tool.
    ///
    /// # Errors
    /// The tool was not requested or is not installed.
    pub fn get(&self, tool: Tool) -> Result<&Path> {
        self.find(tool).ok_or_else(|| anyhow!("{} is not installed: run `cargo xtask tools`", tool.name()))
    }

    /// The executable of a tool that may be absent.
    pub fn find(&self, tool: Tool) -> Option<&Path> {
        self.paths.get(&tool).map(PathBuf::as_path)
    }

    /// The tools that were missing, and how long each took to install.
    pub fn installation_times(&self) -> &[(Tool, Duration)] {
        &self.installation_times
    }

    /// The folder of installed tools. Put it first on PATH: `pulumi` finds its language hosts there.
    pub fn bin_dir(&self) -> &Path {
        &self.bin
    }

    /// The PATH that finds `dirs` first, then the installed tools, then everything else.
    pub fn path_env(&self, dirs: &[&Path]) -> Result<OsString> {
        let mut dirs = dirs.to_vec();
        dirs.push(self.bin_dir());
        if let Some(deno_dir) = self.find(Tool::Deno).and_then(Path::parent) {
            dirs.push(deno_dir);
        }
        process::prepend_path(&dirs)
    }
}

/// How a tool was obtained.
enum ToolOrigin {
    Cached,
    Installed { source: &'static str, elapsed: Duration },
}

struct ResolvedTool {
    path: PathBuf,
    version: String,
    origin: ToolOrigin,
}

/// Installs the pinned versions of the missing tools and prints the status of each.
///
/// Programs on PATH are ignored, because expected output and benchmark results depend on exact versions.
pub fn install(project: &Project, required: &[Tool]) -> Result<ToolPaths> {
    let store = ToolStore::open(project)?;
    let _lock = store.lock()?;

    // Go's compiler uses the CPU while the other tools are downloaded.
    let is_compiled = |tool: &Tool| matches!(tool.source(), Ok(ToolSource::Go));
    let (compiled, downloaded): (Vec<Tool>, Vec<Tool>) = required.iter().copied().partition(is_compiled);
    let resolve_all = |tools: &[Tool]| -> Result<Vec<_>> {
        tools.iter().map(|&tool| Ok((tool, resolve(project, &store, tool)?))).collect()
    };

    let resolved = thread::scope(|scope| {
        let compilation = scope.spawn(|| resolve_all(&compiled));
        let mut resolved = resolve_all(&downloaded)?;
        resolved.extend(compilation.join().unwrap_or_else(|panic| resume_unwind(panic))?);

        anyhow::Ok(resolved)
    })?;

    let mut tools = ToolPaths { bin: store.bin_dir(), paths: BTreeMap::new(), installation_times: Vec::new() };
    for (tool, ResolvedTool { path, origin, .. }) in resolved {
        tools.paths.insert(tool, path);
        if let ToolOrigin::Installed { elapsed, .. } = origin {
            tools.installation_times.push((tool, elapsed));
        }
    }

    Ok(tools)
}

/// Installs a tool unless it is up to date, and prints its status.
fn resolve(project: &Project, store: &ToolStore, tool: Tool) -> Result<ResolvedTool> {
    let resolved = match locate(project, store, tool)? {
        Some(located) => located,
        None => install_tool(project, store, tool).with_context(|| format!("failed to install {}", tool.name()))?,
    };

    print_status(tool, &resolved);
    Ok(resolved)
}

/// Finds tools without installing them. Falls back to unpinned programs on PATH, so tests must use [`install`].
pub fn find(project: &Project, required: &[Tool]) -> Result<ToolPaths> {
    let store = ToolStore::open(project)?;

    let mut paths = BTreeMap::new();
    for &tool in required {
        let path = locate(project, &store, tool)?.map(|located| located.path).or_else(|| match tool {
            Tool::Deno => deno::find_system_deno(),
            Tool::Terraform => terraform_on_path(),
            Tool::Pulumi => pulumi_on_path(),
            Tool::PulumiYaml => yaml_host_on_path(),
            _ => None,
        });
        if let Some(path) = path {
            paths.insert(tool, path);
        }
    }
    Ok(ToolPaths { bin: store.bin_dir(), paths, installation_times: Vec::new() })
}

/// Returns the tool that provides a path below `.tools/`, such as `bin/deno` or `conda/bin/vault`.
pub fn owner_of(project: &Project, relative: &str) -> Result<Tool> {
    let store = ToolStore::open(project)?;

    for tool in Tool::for_languages() {
        if Path::new(relative).starts_with(install_spec(project, &store, tool)?.path) {
            return Ok(tool);
        }
    }

    Err(anyhow!("no tool provides .tools/{relative}"))
}

fn print_status(tool: Tool, resolved: &ResolvedTool) {
    let status = match &resolved.origin {
        ToolOrigin::Cached => "already there".to_owned(),
        ToolOrigin::Installed { source, elapsed } => format!("{source} in {:.0} s", elapsed.as_secs_f64()),
    };
    println!("{:<36} {:<10} {status}: {}", tool.name(), resolved.version, resolved.path.display());
}

/// Finds an earlier installation of the pinned version.
fn locate(project: &Project, store: &ToolStore, tool: Tool) -> Result<Option<ResolvedTool>> {
    let spec = install_spec(project, store, tool)?;
    let Some(path) = store.cached(&spec) else { return Ok(None) };
    Ok(Some(ResolvedTool { path, version: spec.version, origin: ToolOrigin::Cached }))
}

fn install_spec(project: &Project, store: &ToolStore, tool: Tool) -> Result<InstallSpec> {
    match tool.source()? {
        ToolSource::Deno => Ok(deno::install_spec()),
        ToolSource::OldestDeno => Ok(deno::oldest_install_spec()),
        ToolSource::DenoFor(platform) => Ok(deno::foreign_install_spec(platform)),
        ToolSource::Emulators => emulation::emulators_spec(project, store),
        ToolSource::WindowsOpenTofu => emulation::windows_tofu_spec(project),
        ToolSource::Go => go::install_spec(project, tool),
        ToolSource::CondaProgram(program) => Ok(program.install_spec(tool)),
        ToolSource::CondaEnvironment(environment) => Ok(environment.install_spec(store)),
        ToolSource::Python(environment) => environment.install_spec(project, store),
        ToolSource::LanguagePackages => languages::install_spec(project, store),
        ToolSource::JavaLibraries => java::install_spec(project, store),
    }
}

fn install_tool(project: &Project, store: &ToolStore, tool: Tool) -> Result<ResolvedTool> {
    let started = Instant::now();
    let spec = install_spec(project, store, tool)?;

    let (source, path) = match tool.source()? {
        ToolSource::Deno => deno::download(store, &spec)?,
        ToolSource::OldestDeno => ("downloaded from npm", deno::download_oldest(store, &spec)?),
        ToolSource::DenoFor(platform) => ("downloaded from PyPI", deno::download_foreign(store, &spec, platform)?),
        ToolSource::Emulators => ("unpacked from Debian", emulation::install_emulators(project, store, &spec)?),
        ToolSource::WindowsOpenTofu => ("built", emulation::build_windows_tofu(project, store, &spec)?),
        ToolSource::Go => ("built", go::build(project, store, tool, &spec)?),
        ToolSource::CondaProgram(program) => ("installed from conda-forge", program.install(project, store, &spec)?),
        ToolSource::CondaEnvironment(environment) => {
            ("installed from conda-forge", environment.install(project, store, &spec)?)
        }
        ToolSource::Python(environment) => ("installed from PyPI", environment.install(project, store)?),
        ToolSource::LanguagePackages => ("installed from npm and PyPI", languages::install(project, store, &spec)?),
        ToolSource::JavaLibraries => ("installed from Maven Central", java::install(project, store, &spec)?),
    };

    Ok(ResolvedTool {
        path,
        version: spec.version,
        origin: ToolOrigin::Installed { source, elapsed: started.elapsed() },
    })
}

fn terraform_on_path() -> Option<PathBuf> {
    let path = process::find_on_path("terraform")?;
    let mut command = Command::new(&path);
    // Without these, `version` checks for updates and warns about user settings.
    command.args(["version", "-json"]).env("CHECKPOINT_DISABLE", "1").env_remove("TF_CLI_CONFIG_FILE");

    let response = process::capture(&mut command).ok()?.into_stdout().ok()?;
    let response: serde_json::Value = serde_json::from_str(&response).ok()?;
    let version = response["terraform_version"].as_str()?.to_owned();

    // Write-only attributes came with 1.11.
    is_version_at_least(&version, (1, 11)).then_some(path)
}

fn pulumi_on_path() -> Option<PathBuf> {
    let path = process::find_on_path("pulumi")?;
    let mut command = Command::new(&path);
    command.arg("version").env("PULUMI_SKIP_UPDATE_CHECK", "1");

    let version = process::capture(&mut command).ok()?.into_stdout().ok()?.trim().to_owned();
    is_version_at_least(&version, (3, 200)).then_some(path)
}

fn yaml_host_on_path() -> Option<PathBuf> {
    // The language host has no version flag. It ships with the CLI, so check the CLI's version.
    pulumi_on_path()?;
    process::find_on_path("pulumi-language-yaml")
}

/// Whether a version such as `v3.274.1` or `1.11.4` is at least the given major and minor.
fn is_version_at_least(version: &str, (major, minor): (u64, u64)) -> bool {
    let mut numbers =
        version.trim_start_matches('v').split(|c: char| !c.is_ascii_digit()).map(|part| part.parse().ok());
    let found_major = numbers.next().flatten().unwrap_or(0);
    let found_minor = numbers.next().flatten().unwrap_or(0);
    (found_major, found_minor) >= (major, minor)
}

#[cfg(test)]
mod tests {
    use denobridge_test_support::Need;

    use super::*;

    #[test]
    fn finds_the_owner_of_a_path() {
        let project = Project::locate();

        assert_eq!(owner_of(&project, "bin/deno-oldest").unwrap(), Tool::OldestDeno);
        assert_eq!(owner_of(&project, "conda/bin/vault").unwrap(), Tool::CondaEnvironment);
        assert!(owner_of(&project, "bin/other").is_err());

        for path in Need::ALL.iter().flat_map(|need| need.tools) {
            assert!(owner_of(&project, path).is_ok(), "{path}");
        }
    }

    #[test]
    fn versions_compare_as_numbers() {
        assert!(is_version_at_least("v3.274.1", (3, 200)));
        assert!(is_version_at_least("1.11.4", (1, 11)));
        assert!(is_version_at_least("2.0.0-rc.1", (2, 0)));
        assert!(!is_version_at_least("v3.99.0", (3, 200)));
        assert!(!is_version_at_least("1.9.9", (1, 11)));
        assert!(!is_version_at_least("unknown", (1, 0)));
    }
}
