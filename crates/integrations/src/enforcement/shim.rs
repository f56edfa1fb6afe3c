//! Routes the Terraform, OpenTofu and Pulumi commands of a script through the run's checks.
//!
//! A directory at the front of `PATH` holds links to this executable, named after each tool. A tool that is started
//! without `PATH` inherits an invalid flag and fails, so it cannot change anything unchecked.

use std::ffi::{OsStr, OsString};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_process::files::link_executable;
use denobridge_process::program;
use serde::{Deserialize, Serialize};

use super::child::{self, SignalListener, Termination};
use super::pipe::Pipe;
use super::runner::{CommandRunner, RunPolicy, detect_tool};
use super::{CiWrapper, PulumiSupport, RunError, ci_wrapper, discovery};
use crate::configuration::VARIABLE;
use crate::run_state::{COMMAND_ENV_VAR, HostProcess, RUN_VARIABLE, RunFolder, UNCHECKED};

const SHIM_DIR: &str = "denobridge-shims";
const SETTINGS_FILE: &str = "settings.json";
const USED_MARKER: &str = "used";
const PROGRAMS: [&str; 4] = ["terraform", "tofu", "opentofu", "pulumi"];

/// A deliberately invalid flag that makes an unchecked command fail. The tool's error message shows it to the user.
const GUARD_FLAG: &str = "-denobridge-run-cannot-check-this-command--start-it-through-PATH-or-use--allow-unchecked";

/// The environment variables from which Terraform reads additional flags.
const TERRAFORM_ENV_VARS: [&str; 4] =
    ["TF_CLI_ARGS_plan", "TF_CLI_ARGS_apply", "TF_CLI_ARGS_destroy", "TF_CLI_ARGS_test"];

/// The environment variables that make a Pulumi update fail if either is invalid. Command-line flags override them.
const PULUMI_ENV_VARS: [&str; 2] = ["PULUMI_OPTION_TARGET", "PULUMI_OPTION_REFRESH"];

/// The settings that a shim reads from its directory to join the run.
#[derive(Serialize, Deserialize)]
struct ShimSettings {
    run: PathBuf,
    policy: RunPolicy,
    wrapper: Option<CiWrapper>,
}

impl ShimSettings {
    /// Creates the folder of the shims in `parent`, with a link for each of `names`.
    fn create_shims<'a>(&self, parent: &Path, names: impl IntoIterator<Item = &'a OsStr>) -> io::Result<PathBuf> {
        let dir = parent.join(SHIM_DIR);
        std::fs::create_dir_all(&dir)?;
        std::fs::write(dir.join(SETTINGS_FILE), serde_json::to_vec(self)?)?;

        let executable = std::env::current_exe()?;
        for name in names {
            link_executable(&executable, &dir.join(name).with_extension(std::env::consts::EXE_EXTENSION))?;
        }
        Ok(dir)
    }
}

/// Creates the shims, and adds them to the environment of a script. Returns their folder.
pub(super) fn install(script: &mut Command, run: &RunFolder, policy: &RunPolicy) -> io::Result<PathBuf> {
    let settings = ShimSettings { run: run.path().to_owned(), policy: policy.clone(), wrapper: None };

    // Only shim the installed programs, since a script may test which of them exist.
    let installed = PROGRAMS.into_iter().map(OsStr::new).filter(|name| find_real_program(name).is_ok());
    let dir = settings.create_shims(run.path(), installed)?;

    let path_dirs = std::iter::once(dir.clone()).chain(original_path_dirs());
    let path = std::env::join_paths(path_dirs).map_err(io::Error::other)?;
    script.env("PATH", path);
    add_guards(script, policy);
    Ok(dir)
}

/// Makes a CI wrapper start a shim. Returns the shim's folder.
pub(super) fn install_behind(
    wrapper: CiWrapper,
    command: &mut Command,
    run: &RunFolder,
    policy: &RunPolicy,
) -> io::Result<PathBuf> {
    let settings = ShimSettings { run: run.path().to_owned(), policy: policy.clone(), wrapper: Some(wrapper.clone()) };
    let parent = run.path().join(format!("wrapper-{}", HostProcess::this_process().run_id()));
    let dir = settings.create_shims(&parent, wrapper.executable.file_name())?;

    command.env(wrapper.variable, &dir);
    add_guards(command, policy);
    Ok(dir)
}

/// Makes a tool fail if it is started without a shim.
fn add_guards(command: &mut Command, policy: &RunPolicy) {
    if !policy.enforces || policy.allows_unchecked {
        return;
    }

    command.env(COMMAND_ENV_VAR, UNCHECKED);
    for name in TERRAFORM_ENV_VARS {
        let user_flags = original_env_var(name).unwrap_or_default();
        command.env(name, format!("{user_flags} {GUARD_FLAG}"));
    }
    for name in PULUMI_ENV_VARS {
        if original_env_var(name).is_none() {
            command.env(name, GUARD_FLAG);
        }
    }
}

/// Returns `true` if any shim in the folder has been started.
pub(super) fn was_used(shims: &Path) -> bool {
    shims.join(USED_MARKER).exists()
}

/// Removes the shims and guards that [`install`] added from the environment that `command` inherits.
pub(super) fn uninstall(command: &mut Command) {
    if path_dirs().iter().any(|dir| dir.ends_with(SHIM_DIR))
        && let Ok(path) = std::env::join_paths(original_path_dirs())
    {
        command.env("PATH", path);
    }

    command.env_remove(COMMAND_ENV_VAR);
    for name in TERRAFORM_ENV_VARS.into_iter().chain(PULUMI_ENV_VARS) {
        match original_env_var(name) {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
}

/// Returns an environment variable without the guard flag, or `None` if the user did not set it.
pub(super) fn original_env_var(name: &str) -> Option<String> {
    let raw_value = std::env::var_os(name)?;
    let value = raw_value.to_string_lossy().replace(&format!(" {GUARD_FLAG}"), "").replace(GUARD_FLAG, "");

    if value.trim().is_empty() { None } else { Some(value) }
}

/// An invocation of this executable under the name of a tool, such as `terraform`.
pub struct Shim {
    dir: PathBuf,
    name: OsString,
}

impl Shim {
    /// Returns the shim if this process was started as one.
    #[must_use]
    pub fn detect(program: &Path) -> Option<Self> {
        let name = program::normalized_name(program)?;
        let is_wrapped_tool = ci_wrapper::CONVENTIONS.iter().any(|(_, executable)| *executable == name);
        if !PROGRAMS.contains(&name.as_str()) && !is_wrapped_tool {
            return None;
        }

        let program_dir = program.parent().map(Path::to_owned);
        let dir = program_dir.into_iter().chain(path_dirs()).find(|dir| dir.ends_with(SHIM_DIR))?;
        Some(Self { dir, name: name.into() })
    }

    pub(super) async fn run(
        &self,
        arguments: &[OsString],
        pulumi: &dyn PulumiSupport,
    ) -> Result<Termination, RunError> {
        let spawn_error = |reason| RunError::Program { program: self.name.clone(), reason };

        let (run, ShimSettings { policy, wrapper, .. }) = self.open().map_err(RunError::Folder)?;
        let program = match &wrapper {
            Some(wrapper) => wrapper.executable.clone(),
            None => find_real_program(&self.name).map_err(spawn_error)?,
        };
        let mut signals = SignalListener::new().map_err(spawn_error)?;

        // Without a hard integration, a script can exclude a command by changing the run's variables.
        let is_inherited = |name: &str, expected: &Path| std::env::var_os(name).is_some_and(|value| value == expected);
        let is_excluded = !is_inherited(RUN_VARIABLE, run.path()) || !is_inherited(VARIABLE, &policy.file);
        let tool = if policy.enforces || !is_excluded { detect_tool(&program) } else { None };

        // Run an excluded or unrecognized program unchecked, with the shims removed from its environment.
        let Some(tool) = tool else {
            let mut command = Command::new(&program);
            command.args(arguments);
            uninstall(&mut command);
            return child::run(command, None, &mut signals, || {}).await.map_err(spawn_error);
        };

        let words: Vec<_> =
            std::iter::once(&self.name).chain(arguments).map(|word| word.to_string_lossy().into()).collect();
        let pipe = if discovery::emits_json_events(&words) { Pipe::new().map_err(RunError::Pipe)? } else { None };

        let runner = CommandRunner {
            policy: &policy,
            pulumi,
            run: &run,
            program: &program,
            arguments,
            wrapper: wrapper.as_ref(),
            pipe: pipe.as_ref(),
            signals,
            interrupt: &|| {},
        };
        runner.run_tool(tool).await
    }

    /// Reads the shim's settings, records that a shim was used, and opens the run directory.
    fn open(&self) -> io::Result<(RunFolder, ShimSettings)> {
        let contents = std::fs::read(self.dir.join(SETTINGS_FILE))?;
        let settings: ShimSettings = serde_json::from_slice(&contents)?;
        std::fs::write(self.dir.join(USED_MARKER), "")?;

        let id = settings.run.file_name().unwrap_or_default().to_string_lossy();
        let run = RunFolder::at(settings.run.clone(), &id)?;
        Ok((run, settings))
    }
}

fn path_dirs() -> Vec<PathBuf> {
    std::env::var_os("PATH").map(|path| std::env::split_paths(&path).collect()).unwrap_or_default()
}

fn original_path_dirs() -> impl Iterator<Item = PathBuf> {
    path_dirs().into_iter().filter(|dir| !dir.ends_with(SHIM_DIR))
}

/// Like [`program::resolve`], but never returns a shim.
pub(super) fn resolve_program(name: &Path) -> PathBuf {
    if cfg!(windows)
        && let Ok(program) = find_real_program(name.as_os_str())
    {
        return program;
    }
    name.to_owned()
}

fn find_real_program(name: &OsStr) -> io::Result<PathBuf> {
    let path = std::env::join_paths(original_path_dirs()).map_err(io::Error::other)?;
    which::which_in(name, Some(path), std::env::current_dir()?).map_err(|_| io::ErrorKind::NotFound.into())
}

#[cfg(test)]
mod tests {
    use denobridge_hosts::tool::Tool;

    use super::*;

    #[test]
    fn tool_names_ignore_case() {
        for (name, tool) in [("Tofu", Tool::OpenTofu), ("TERRAFORM.EXE", Tool::Terraform), ("Pulumi", Tool::Pulumi)] {
            let program = Path::new(SHIM_DIR).join(name);
            assert!(Shim::detect(&program).is_some(), "{name}");
            assert_eq!(detect_tool(&program), Some(tool));
        }
    }
}
