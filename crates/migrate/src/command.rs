//! Runs Terraform, OpenTofu and Pulumi. State and secrets pass through pipes, never through arguments or files.

use std::ffi::OsStr;
use std::io::{self, ErrorKind};
use std::path::Path;

use anstream::adapter::strip_str;
use denobridge_hosts::command::capture;
use denobridge_process::program;

use crate::{Error, Result};

/// A Terraform, OpenTofu or Pulumi command.
pub(crate) struct Command {
    process: std::process::Command,
    program: &'static str,
    /// The program and its subcommand.
    title: String,
    input: Vec<u8>,
}

/// The output of a command that may have failed.
pub(crate) struct CommandOutput {
    pub succeeded: bool,
    pub stdout: String,
    pub stderr: String,
    title: String,
}

impl Command {
    pub(crate) fn new(program: &'static str, dir: &Path, subcommand: &str) -> Self {
        let mut process = std::process::Command::new(program::resolve(program));
        process.args(subcommand.split(' ')).current_dir(dir);
        Self { process, program, title: format!("{program} {subcommand}"), input: Vec::new() }
    }

    pub(crate) fn args(mut self, arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Self {
        self.process.args(arguments);
        self
    }

    pub(crate) fn env(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.process.env(name, value);
        self
    }

    pub(crate) fn stdin(self, input: impl Into<Vec<u8>>) -> Self {
        Self { input: input.into(), ..self }
    }

    /// Runs the command, and fails only if it cannot start.
    pub(crate) async fn output(self) -> Result<CommandOutput> {
        let Self { process, program, title, input } = self;
        let (status, stdout, stderr) =
            capture(process, &input).await.map_err(|error: io::Error| match error.kind() {
                ErrorKind::NotFound => Error::new(format!("failed to run `{title}`: {program} is not on PATH")),
                _ => Error::new(format!("failed to run `{title}`: {error}")),
            })?;

        Ok(CommandOutput { succeeded: status.success(), stdout, stderr, title })
    }

    /// Runs the command, and returns its stdout if it succeeds.
    pub(crate) async fn run(self) -> Result<String> {
        let output = self.output().await?;
        if output.succeeded { Ok(output.stdout) } else { Err(output.to_error("")) }
    }
}

impl CommandOutput {
    /// Builds an error from `diagnostics` and stderr. Stdout is omitted because it may contain state.
    pub(crate) fn to_error(&self, diagnostics: &str) -> Error {
        let details: String = diagnostics
            .lines()
            .chain(self.stderr.lines())
            .filter(|line| !line.trim().is_empty())
            .map(|line| format!("\n  {}", strip_str(line)))
            .collect();

        Error::new(format!("`{}` failed:{details}", self.title))
    }
}
