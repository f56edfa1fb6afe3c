//! Runs Terraform, OpenTofu and Pulumi. State and secrets pass through pipes, never through arguments or files.

use std::io::ErrorKind;
use std::path::Path;
use std::process::Stdio;

use tokio::io::AsyncWriteExt as _;

use crate::{Error, Result};

/// A command of one of the tools.
pub(crate) struct Command {
    process: tokio::process::Command,
    program: &'static str,
    /// The program and its subcommand.
    title: String,
    input: Vec<u8>,
}

/// The output of a command that may have failed.
pub(crate) struct Output {
    pub succeeded: bool,
    pub stdout: String,
    pub stderr: String,
    title: String,
}

impl Command {
    pub fn new(program: &'static str, folder: &Path, subcommand: &str) -> Self {
        let mut process = tokio::process::Command::new(program);
        process.args(subcommand.split(' ')).current_dir(folder);
        process.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Self { process, program, title: format!("{program} {subcommand}"), input: Vec::new() }
    }

    pub fn arguments(mut self, arguments: impl IntoIterator<Item = impl AsRef<std::ffi::OsStr>>) -> Self {
        self.process.args(arguments);
        self
    }

    pub fn variable(mut self, name: &str, value: &str) -> Self {
        self.process.env(name, value);
        self
    }

    pub fn input(self, input: impl Into<Vec<u8>>) -> Self {
        Self { input: input.into(), ..self }
    }

    /// Runs the command, and fails only if it cannot start.
    pub async fn output(self) -> Result<Output> {
        let Self { mut process, program, title, input } = self;
        let failed = |error: std::io::Error| match error.kind() {
            ErrorKind::NotFound => Error::new(format!("failed to run `{title}`: {program} is not on PATH")),
            _ => Error::new(format!("failed to run `{title}`: {error}")),
        };
        let mut child = process.spawn().map_err(failed)?;
        let stdin = child.stdin.take();
        // A command that stops reading reports the reason through its exit status.
        let write = async { stdin?.write_all(&input).await.ok() };
        let output = tokio::join!(write, child.wait_with_output()).1.map_err(failed)?;
        let text = |bytes| String::from_utf8(bytes).unwrap_or_else(|it| String::from_utf8_lossy(it.as_bytes()).into());
        Ok(Output {
            succeeded: output.status.success(),
            stdout: text(output.stdout),
            stderr: text(output.stderr),
            title,
        })
    }

    /// Runs the command, and returns its stdout if it succeeds.
    pub async fn run(self) -> Result<String> {
        let output = self.output().await?;
        if output.succeeded { Ok(output.stdout) } else { Err(output.failure("")) }
    }
}

impl Output {
    /// An error with `diagnostics` and stderr. It omits stdout, which may hold state.
    pub fn failure(&self, diagnostics: &str) -> Error {
        let lines = diagnostics.lines().chain(self.stderr.lines()).filter(|line| !line.trim().is_empty());
        Error::new(format!("`{}` failed:{}", self.title, lines.map(|line| format!("\n  {line}")).collect::<String>()))
    }
}

/// Quotes an argument of a command that the user is to run.
pub(crate) fn shell_word(word: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_./:=".contains(it);
    if word.chars().all(is_plain) { word.to_owned() } else { shlex::try_quote(word).unwrap_or_default().into_owned() }
}
