//! Routes the Terraform, OpenTofu and Pulumi commands of a script through the run's checks.
//!
//! A folder at the front of PATH links their names to this executable. A command that avoids PATH inherits options that
//! make it fail, so that it cannot change anything unchecked.

use std::ffi::{OsStr, OsString};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_integrations::configuration::VARIABLE;
use denobridge_integrations::run_state::{COMMAND_ENV_VAR, RUN_VARIABLE, RunFolder, UNCHECKED};
use denobridge_process::program;

use super::child::{self, SignalListener, Termination};
use super::pipe::Pipe;
use super::runner::{CommandRunner, RunPolicy, Tool};
use super::{RunError, discovery};

const SHIM_DIR: &str = "denobridge-shims";
const POLICY_FILE: &str = "rules.json";
const USED_MARKER: &str = "used";
const PROGRAMS: [&str; 4] = ["terraform", "tofu", "opentofu", "pulumi"];

/// An invalid flag or value. The tool's error message shows it to the user.
const GUARD_FLAG: &str = "-denobridge-run-cannot-check-this-command--start-it-through-PATH-or-use--allow-unchecked";

/// Variables whose flags are added to a command's own.
const TERRAFORM_ENV_VARS: [&str; 3] = ["TF_CLI_ARGS_apply", "TF_CLI_ARGS_destroy", "TF_CLI_ARGS_test"];

/// Variables that a flag overrides. Either one makes an update fail.
const PULUMI_ENV_VARS: [&str; 2] = ["PULUMI_OPTION_TARGET", "PULUMI_OPTION_REFRESH"];

/// Creates the shims, and adds them to the environment of a script.
pub(super) fn install(script: &mut Command, run: &RunFolder, rules: &RunPolicy) -> io::Result<()> {
    let (dir, executable) = (run.path().join(SHIM_DIR), std::env::current_exe()?);
    std::fs::create_dir(&dir)?;
    std::fs::write(dir.join(POLICY_FILE), serde_json::to_vec(rules)?)?;
    // A script may test which of the programs are installed.
    for name in PROGRAMS.into_iter().filter(|name| find_real_program(name.as_ref()).is_ok()) {
        link(&executable, &dir.join(name).with_extension(std::env::consts::EXE_EXTENSION))?;
    }
    script.env("PATH", std::env::join_paths([dir].into_iter().chain(original_path_dirs())).map_err(io::Error::other)?);
    if rules.enforces && !rules.allows_unchecked {
        script.env(COMMAND_ENV_VAR, UNCHECKED);
        for name in TERRAFORM_ENV_VARS {
            script.env(name, format!("{} {GUARD_FLAG}", original_env_var(name).unwrap_or_default()));
        }
        script.envs(
            PULUMI_ENV_VARS.into_iter().filter(|name| original_env_var(name).is_none()).map(|name| (name, GUARD_FLAG)),
        );
    }
    Ok(())
}

/// Whether the script has started any shim.
pub(super) fn was_used(run: &RunFolder) -> bool {
    run.path().join(SHIM_DIR).join(USED_MARKER).exists()
}

/// Removes what [`install`] added to this process's environment.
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

/// An environment variable as the user set it.
pub(super) fn original_env_var(name: &str) -> Option<String> {
    let value = std::env::var_os(name)?.to_string_lossy().replace(GUARD_FLAG, "");
    (!value.trim().is_empty()).then_some(value)
}

/// A call of a shim.
pub(crate) struct Shim {
    dir: PathBuf,
    name: OsString,
}

impl Shim {
    /// Returns the shim if this process was started as one.
    #[must_use]
    pub(crate) fn detect(program: &Path) -> Option<Self> {
        let name = program::normalized_name(program).filter(|name| PROGRAMS.contains(&name.as_str()))?;
        let mut dirs = program.parent().map(Path::to_owned).into_iter().chain(path_dirs());
        Some(Self { dir: dirs.find(|dir| dir.ends_with(SHIM_DIR))?, name: name.into() })
    }

    pub(super) async fn run(&self, arguments: &[OsString]) -> Result<Termination, RunError> {
        let not_started = |reason| RunError::Program { program: self.name.clone(), reason };
        let program = find_real_program(&self.name).map_err(not_started)?;
        let (run, rules) = self.open().map_err(RunError::Folder)?;
        let mut signals = SignalListener::new().map_err(not_started)?;
        let is_inherited = |name: &str, value: &Path| std::env::var_os(name).is_some_and(|own| own == value);
        let is_excluded = !is_inherited(RUN_VARIABLE, run.path()) || !is_inherited(VARIABLE, &rules.file);
        let Some(tool) = Tool::detect(&program).filter(|_| rules.enforces || !is_excluded) else {
            let mut command = Command::new(&program);
            uninstall(command.args(arguments));
            return child::run(command, None, &mut signals, || {}).await.map_err(not_started);
        };
        let words: Vec<_> = [&self.name].into_iter().chain(arguments).map(|it| it.to_string_lossy().into()).collect();
        let pipe = if discovery::emits_json_events(&words) { Pipe::new().map_err(RunError::Pipe)? } else { None };
        let (program, pipe, interrupt) = (&program, pipe.as_ref(), &|| {});
        CommandRunner { rules: &rules, run: &run, program, arguments, pipe, signals, interrupt }.run_tool(tool).await
    }

    fn open(&self) -> io::Result<(RunFolder, RunPolicy)> {
        let rules = serde_json::from_slice(&std::fs::read(self.dir.join(POLICY_FILE))?)?;
        // Without this file, the run only prints a needless warning.
        let _ = std::fs::write(self.dir.join(USED_MARKER), "");
        let run = self.dir.parent().unwrap_or(&self.dir);
        Ok((RunFolder::at(run.to_owned(), &run.file_name().unwrap_or_default().to_string_lossy())?, rules))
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

#[cfg(unix)]
fn link(executable: &Path, name: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(executable, name)
}

#[cfg(not(unix))]
fn link(executable: &Path, name: &Path) -> io::Result<()> {
    std::fs::hard_link(executable, name).or_else(|_| std::fs::copy(executable, name).map(drop))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tool_names_ignore_case() {
        for (name, tool) in [("Tofu", Tool::Terraform), ("TERRAFORM.EXE", Tool::Terraform), ("Pulumi", Tool::Pulumi)] {
            let program = Path::new(SHIM_DIR).join(name);
            assert!(Shim::detect(&program).is_some(), "{name}");
            assert_eq!(Tool::detect(&program), Some(tool));
        }
    }
}
