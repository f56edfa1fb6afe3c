//! Runs a host's command without a terminal, and captures its output.

use std::io;
use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use denobridge_process::children::{SpawnedProcess, Watcher, WatcherProgram, spawn_without_terminal};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

/// The time that a cancelled command has to finish a write and release its lock.
const GRACE_PERIOD: Duration = Duration::from_secs(10);

/// Runs `command` with `input` on stdin and returns its exit status, stdout and stderr. Dropping the future stops it.
pub async fn capture(mut command: Command, input: &[u8]) -> io::Result<(ExitStatus, String, String)> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());

    // Skip the watcher process: this code may be linked into an executable that cannot act as one.
    let spawned = spawn_without_terminal(command, Watcher::new(WatcherProgram::None)).await?;
    RunningCommand(spawned).wait_with_output(input).await
}

/// A command and its descendants, which stop when this value is dropped.
struct RunningCommand(SpawnedProcess);

impl RunningCommand {
    async fn wait_with_output(mut self, input: &[u8]) -> io::Result<(ExitStatus, String, String)> {
        async fn read_pipe(pipe: Option<impl AsyncRead + Unpin>) -> io::Result<String> {
            let mut bytes = Vec::new();
            if let Some(mut pipe) = pipe {
                pipe.read_to_end(&mut bytes).await?;
            }
            Ok(String::from_utf8(bytes).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into()))
        }

        let child = &mut self.0.child;
        let stdin = child.stdin.take();

        // Ignore write errors. A command that stops reading reports the reason through its exit status.
        let write = async { stdin?.write_all(input).await.ok() };
        let (_, stdout, stderr) =
            tokio::join!(write, read_pipe(child.stdout.as_mut()), read_pipe(child.stderr.as_mut()));

        let status = child.wait().await?;
        Ok((status, stdout?, stderr?))
    }
}

impl Drop for RunningCommand {
    /// Terminates the command and waits up to the grace period. Dropping `group` then kills any remaining processes.
    fn drop(&mut self) {
        let SpawnedProcess { child, group, .. } = &mut self.0;
        let deadline = Instant::now() + GRACE_PERIOD;

        group.terminate();
        while matches!(child.try_wait(), Ok(None)) && Instant::now() < deadline {
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}
