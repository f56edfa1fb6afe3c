//! Runs the Bash script of a case in a clean environment, with a timeout.

mod environment;
mod processes;
pub(crate) mod tests;

use std::io::{ErrorKind, Read};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};
use std::{env, fs, iter, thread};

use anyhow::{Context as _, Result, bail};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Limits the wait for a pipe that a surviving process keeps open.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(crate) struct Output {
    pub stdout: String,
    pub stderr: String,
}

/// The timeout of one case.
pub(crate) fn timeout() -> Result<Duration> {
    let Ok(seconds) = env::var("DENOBRIDGE_TEST_TIMEOUT") else { return Ok(DEFAULT_TIMEOUT) };
    seconds.parse().map(Duration::from_secs).context("DENOBRIDGE_TEST_TIMEOUT must be a number of seconds")
}

/// Prepares a script whose home directory and caches are in `sandbox`. The `programs` directories come first on PATH.
pub(crate) fn command(script: &str, sandbox: &Path, programs: &[&Path]) -> Result<Command> {
    let mut command = Command::new("bash");
    command.args(["-c", script]);
    environment::isolate(&mut command, sandbox, programs)?;
    Ok(command)
}

/// Runs a [`command`], then kills its remaining processes. Errors include the script's output.
pub(crate) fn run(command: &mut Command, sandbox: &Path, timeout: Duration) -> Result<Output> {
    let failures = sandbox.join("failed-assertions");
    command.env("SANDBOX", sandbox).env("FAILED_ASSERTIONS", &failures);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().context("could not start bash")?;
    let stdout = read_in_background(child.stdout.take().context("stdout is not piped")?);
    let stderr = read_in_background(child.stderr.take().context("stderr is not piped")?);

    let started = Instant::now();
    while child.try_wait()?.is_none() && started.elapsed() < timeout {
        thread::sleep(POLL_INTERVAL);
    }
    let status = child.try_wait()?;
    let killed = processes::kill_all(sandbox);
    child.kill()?;
    child.wait()?;

    let output = Output { stdout: drain(&stdout), stderr: drain(&stderr) };
    let reason = match status {
        None => format!("timed out after {timeout:?}\n--- killed processes\n{}", killed.join("\n")),
        Some(_) if failures.exists() => format!("failed an assertion: {}", fs::read_to_string(failures)?),
        Some(status) if !status.success() => format!("failed with {status}"),
        Some(_) => return Ok(output),
    };
    bail!("the case {reason}\n--- stdout\n{}\n--- stderr\n{}", output.stdout, output.stderr)
}

fn read_in_background(mut pipe: impl Read + Send + 'static) -> Receiver<Vec<u8>> {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || {
        let mut buffer = [0; 8192];
        loop {
            match pipe.read(&mut buffer) {
                Ok(length @ 1..) if sender.send(buffer[..length].to_vec()).is_ok() => {}
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                _ => break,
            }
        }
    });
    receiver
}

fn drain(chunks: &Receiver<Vec<u8>>) -> String {
    let deadline = Instant::now() + DRAIN_TIMEOUT;
    let next = || chunks.recv_timeout(deadline.checked_duration_since(Instant::now())?).ok();
    String::from_utf8_lossy(&iter::from_fn(next).flatten().collect::<Vec<u8>>()).into_owned()
}
