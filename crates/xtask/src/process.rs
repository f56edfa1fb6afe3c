//! Runs commands. Errors include the command line and its output.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

use anyhow::{Context, Result, bail};

/// The result of a finished command.
pub struct CommandOutput {
    command_line: String,
    /// The exit status.
    pub status: ExitStatus,
    /// The captured standard output.
    pub stdout: String,
    /// The captured standard error. Empty if the stream was inherited.
    pub stderr: String,
}

impl CommandOutput {
    /// The standard output of a program that succeeded.
    ///
    /// # Errors
    /// The command failed. The error includes the command line and its output.
    pub fn into_stdout(self) -> Result<String> {
        if self.status.success() {
            return Ok(self.stdout);
        }
        bail!("{}", self.format_report())
    }

    /// Formats the command line, exit status and output.
    pub fn format_report(&self) -> String {
        let outputs: Vec<&str> =
            [self.stdout.trim(), self.stderr.trim()].into_iter().filter(|t| !t.is_empty()).collect();
        format!("`{}` failed with {}\n{}", self.command_line, self.status, outputs.join("\n"))
    }
}

/// Runs a command, which inherits stdout and stderr by default, and checks its exit status.
pub fn run(command: &mut Command) -> Result<()> {
    let command_line = command_line(command);
    let status = command.status().with_context(|| format!("failed to run `{command_line}`"))?;
    if !status.success() {
        bail!("`{command_line}` failed with {status}");
    }
    Ok(())
}

/// Runs a command without input and captures its output. Standard error is captured unless the command redirects it.
pub fn capture(command: &mut Command) -> Result<CommandOutput> {
    let command_line = command_line(command);
    let child = command.stdin(Stdio::null()).stdout(Stdio::piped());
    let output = child.output().with_context(|| format!("failed to run `{command_line}`"))?;
    Ok(CommandOutput {
        command_line,
        status: output.status,
        stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
    })
}

/// Formats a command for display, with shell quoting.
pub fn command_line(command: &Command) -> String {
    let program = shell_quote(&command.get_program().to_string_lossy());
    let arguments: Vec<String> = command.get_args().map(|word| shell_quote(&word.to_string_lossy())).collect();
    format!("{program} {}", arguments.join(" "))
}

/// Quotes an argument for display.
pub fn shell_quote(word: &str) -> String {
    let plain = !word.is_empty() && !word.contains(|c: char| c.is_whitespace() || "'\"{}$".contains(c));
    if plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// Finds an executable on PATH.
pub fn find_on_path(name: &str) -> Option<PathBuf> {
    which::which(name).ok()
}

/// A PATH with `dirs` before those of this process.
pub fn prepend_path(dirs: &[&Path]) -> Result<OsString> {
    let inherited = std::env::var_os("PATH").unwrap_or_default();
    let all = dirs.iter().map(|dir| dir.to_path_buf()).chain(std::env::split_paths(&inherited));
    std::env::join_paths(all).context("a directory name contains the path list separator")
}

/// Removes the environment variables that start with one of `prefixes`, so that user settings have no effect.
pub fn remove_env_vars(command: &mut Command, prefixes: &[&str]) {
    for (name, _) in std::env::vars_os() {
        if prefixes.iter().any(|prefix| starts_with(&name, prefix)) {
            command.env_remove(&name);
        }
    }
}

/// Removes the variables that `cargo run` set for xtask. The build script of `ring` depends on them, so a nested Cargo
/// command that inherits them rebuilds most of the workspace.
pub fn remove_cargo_env_vars(command: &mut Command) {
    remove_env_vars(command, &["CARGO_PKG_", "CARGO_MANIFEST_"]);
}

fn starts_with(name: &OsStr, prefix: &str) -> bool {
    name.as_encoded_bytes().starts_with(prefix.as_bytes())
}
