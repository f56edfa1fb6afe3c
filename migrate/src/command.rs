//! Runs Terraform, OpenTofu and Pulumi. State and secrets pass through pipes, never through arguments or files.

use std::ffi::OsStr;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use anstream::adapter::strip_str;
use denobridge_process::children::{SpawnedProcess, Watcher, WatcherProgram, spawn_without_terminal};
use denobridge_process::program;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

use crate::{Error, Result};

/// The time that a cancelled command has to finish a write and release its lock.
const GRACE_PERIOD: Duration = Duration::from_secs(10);

/// A command of one of the tools.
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
        process.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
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
        let failed = |error: io::Error| match error.kind() {
            ErrorKind::NotFound => Error::new(format!("failed to run `{title}`: {program} is not on PATH")),
            _ => Error::new(format!("failed to run `{title}`: {error}")),
        };
        // A library cannot assume that its executable can run as a watcher.
        let spawned = spawn_without_terminal(process, Watcher::new(WatcherProgram::None)).await.map_err(failed)?;
        let (status, stdout, stderr) = RunningCommand(spawned).wait_with_output(&input).await.map_err(failed)?;
        Ok(CommandOutput { succeeded: status.success(), stdout, stderr, title })
    }

    /// Runs the command, and returns its stdout if it succeeds.
    pub(crate) async fn run(self) -> Result<String> {
        let output = self.output().await?;
        if output.succeeded { Ok(output.stdout) } else { Err(output.to_error("")) }
    }
}

/// A command and its descendants, which stop if the migration is cancelled.
struct RunningCommand(SpawnedProcess);

impl RunningCommand {
    async fn wait_with_output(mut self, input: &[u8]) -> io::Result<(ExitStatus, String, String)> {
        async fn read_pipe(pipe: Option<impl AsyncRead + Unpin>) -> io::Result<String> {
            let mut bytes = Vec::new();
            if let Some(mut pipe) = pipe {
                pipe.read_to_end(&mut bytes).await?;
            }
            Ok(String::from_utf8(bytes).unwrap_or_else(|it| String::from_utf8_lossy(it.as_bytes()).into()))
        }
        let child = &mut self.0.child;
        let stdin = child.stdin.take();
        // A command that stops reading reports the reason through its exit status.
        let write = async { stdin?.write_all(input).await.ok() };
        let (_, stdout, stderr) =
            tokio::join!(write, read_pipe(child.stdout.as_mut()), read_pipe(child.stderr.as_mut()));
        Ok((child.wait().await?, stdout?, stderr?))
    }
}

impl Drop for RunningCommand {
    /// Dropping the group afterwards kills the processes that remain.
    fn drop(&mut self) {
        let (SpawnedProcess { child, group, .. }, deadline) = (&mut self.0, Instant::now() + GRACE_PERIOD);
        group.terminate();
        while matches!(child.try_wait(), Ok(None)) && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl CommandOutput {
    /// An error with `diagnostics` and stderr. It omits stdout, which may hold state.
    pub(crate) fn to_error(&self, diagnostics: &str) -> Error {
        let lines = diagnostics.lines().chain(self.stderr.lines()).filter(|line| !line.trim().is_empty());
        Error::new(format!(
            "`{}` failed:{}",
            self.title,
            lines.map(|line| format!("\n  {}", strip_str(line))).collect::<String>()
        ))
    }
}
