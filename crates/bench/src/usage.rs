//! Measures a command together with all the processes that it starts.

use std::process::Command;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use denobridge_bench_procfs::Process;
use serde_json::{Value, json};
use xtask::process;

pub(crate) use sys::adopt_orphans;

/// The cost and the output of a command.
pub(crate) struct CommandUsage {
    /// The user and system time of all processes.
    pub cpu: Duration,
    pub elapsed: Duration,
    pub stdout: String,
}

impl CommandUsage {
    pub(crate) fn to_json(&self) -> Value {
        json!({ "cpu_s": self.cpu.as_secs_f64(), "elapsed_s": self.elapsed.as_secs_f64() })
    }

    /// Verifies that the command printed `expected`.
    pub(crate) fn ensure_stdout_contains(&self, expected: &str) -> Result<()> {
        ensure!(self.stdout.contains(expected), "expected {expected:?} in the output:\n{}", self.stdout);
        Ok(())
    }
}

/// Runs a command and passes its running processes to `observe` at every `interval`.
///
/// # Errors
/// The command failed.
pub(crate) fn measure(
    command: &mut Command,
    interval: Duration,
    observe: impl FnMut(Vec<Process>) + Send,
) -> Result<CommandUsage> {
    let (usage, outcome) = measure_with_status(command, interval, observe)?;
    outcome?;
    Ok(usage)
}

/// Like [`measure`], but returns the command's failure together with its cost.
pub(crate) fn measure_with_status(
    command: &mut Command,
    interval: Duration,
    mut observe: impl FnMut(Vec<Process>) + Send,
) -> Result<(CommandUsage, Result<()>)> {
    // Otherwise init would reap the children of a killed plugin, and their CPU time would be lost.
    adopt_orphans()?;
    let unrelated = &Process::current().children();

    let cpu_before = sys::children_cpu_time()?;
    let started = Instant::now();
    let (result, elapsed) = std::thread::scope(|scope| {
        // Dropping the sender stops the sampling thread.
        let (_running, finished) = mpsc::channel::<()>();
        scope.spawn(move || {
            while finished.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                observe(children_except(unrelated).flat_map(Process::self_and_descendants).collect());
            }
        });

        (process::capture(command), started.elapsed())
    });

    kill_orphans(unrelated)?;
    let cpu = sys::children_cpu_time()? - cpu_before;

    let output = result?;
    let usage = CommandUsage { cpu, elapsed, stdout: output.stdout.clone() };
    let outcome = output.into_stdout().map(drop);
    Ok((usage, outcome))
}

/// Returns the total PSS of the processes that are still running. A sum of RSS would count shared pages repeatedly.
pub(crate) fn total_pss_mib(processes: &[Process]) -> f64 {
    processes.iter().copied().flat_map(Process::pss_mib).sum()
}

/// Kills and reaps the children of this process, except `unrelated`. The Go bridge often leaves its provider running.
pub(crate) fn kill_orphans(unrelated: &[Process]) -> Result<()> {
    while let Some(orphan) = children_except(unrelated).next() {
        sys::kill_and_reap(orphan)?;
    }
    Ok(())
}

fn children_except(unrelated: &[Process]) -> impl Iterator<Item = Process> {
    Process::current().children().into_iter().filter(move |child| !unrelated.contains(child))
}

#[cfg(target_os = "linux")]
mod sys {
    use nix::sys::resource::{UsageWho, getrusage};
    use nix::sys::signal::{SIGKILL, kill};
    use nix::sys::time::TimeValLike as _;
    use nix::sys::wait::waitpid;
    use nix::unistd::Pid;

    use super::*;

    pub(crate) fn adopt_orphans() -> Result<()> {
        Ok(nix::sys::prctl::set_child_subreaper(true)?)
    }

    pub(super) fn kill_and_reap(child: Process) -> Result<()> {
        let child = Pid::from_raw(child.0.try_into()?);
        kill(child, SIGKILL)?;
        waitpid(child, None)?;
        Ok(())
    }

    pub(super) fn children_cpu_time() -> Result<Duration> {
        let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
        let total = usage.user_time() + usage.system_time();
        Ok(Duration::from_micros(total.num_microseconds().try_into()?))
    }
}

/// Lets the workspace compile on other systems, where `main` refuses to run.
#[cfg(not(target_os = "linux"))]
mod sys {
    use super::*;

    pub fn adopt_orphans() -> Result<()> {
        anyhow::bail!("adopting orphans requires Linux")
    }

    pub fn kill_and_reap(_: Process) -> Result<()> {
        anyhow::bail!("reaping orphans requires Linux")
    }

    pub fn children_cpu_time() -> Result<Duration> {
        anyhow::bail!("reading CPU time requires Linux")
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::Stdio;

    use super::*;

    #[test]
    fn usage_includes_orphans_but_not_earlier_children() {
        let mut server = Command::new("cat").stdin(Stdio::piped()).spawn().unwrap();
        let dir = tempfile::tempdir().unwrap();
        // The shell exits immediately. One orphan spins until the observer has seen it use `work`, and the other lingers.
        let mut command = Command::new("sh");
        command.args(["-c", "until [ -e seen ]; do :; done & sleep 60 >&- 2>&- &"]).current_dir(&dir);
        let (work, mut observed) = (Duration::from_millis(50), Vec::new());
        let usage = measure(&mut command, Duration::from_millis(5), |processes| {
            if processes.iter().any(|process| process.cpu_time().is_ok_and(|cpu| cpu > work)) {
                std::fs::write(dir.path().join("seen"), "").unwrap();
            }
            observed.extend(processes);
        });
        assert!(server.wait().unwrap().success());
        assert_eq!(Process::current().children(), []);
        assert!(usage.unwrap().cpu >= work);
        assert!(!observed.contains(&Process(server.id())));
    }
}
