//! Finds descendants on Linux by the [`MARK`] variable that they inherit.

use super::MARK;
use crate::inspect::Stat;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::os::unix::ffi::OsStrExt;
use std::time::Duration;

/// The maximum number of scans. A process may spawn another while it is being killed.
const MAX_SCANS: usize = 5;

/// The maximum number of attempts to read the environment of a process that is in `exec`.
const MAX_READS: usize = 200;
const READ_INTERVAL: Duration = Duration::from_millis(5);

/// The size of the first read. An `exec` between two reads would truncate the environment.
const READ_SIZE: usize = 1024 * 1024;

/// Kills every process whose `MARK` environment variable is set to `value`.
pub(super) fn kill_marked(value: &OsStr) {
    let marker = [MARK.as_bytes(), b"=", value.as_bytes()].concat();
    for _ in 0..MAX_SCANS {
        let marked: Vec<Pid> = process_ids().filter(|process| is_marked(*process, &marker)).collect();
        if marked.is_empty() {
            return;
        }

        for process in marked {
            // The process may have just exited.
            let _ = kill_process(process, Signal::KILL);
        }
    }
}

fn process_ids() -> impl Iterator<Item = Pid> {
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    entries.filter_map(|entry| {
        let id = entry.file_name().to_str()?.parse().ok()?;
        Pid::from_raw(id)
    })
}

fn is_marked(process: Pid, marker: &[u8]) -> bool {
    for _ in 0..MAX_READS {
        // The process has exited, or it belongs to another user.
        let Ok(environment) = read_environment(process) else { return false };

        if !environment.is_empty() {
            return environment.split(|byte| *byte == 0).any(|entry| entry == marker);
        }

        if may_have_environment(process) != Some(true) {
            return false;
        }

        std::thread::sleep(READ_INTERVAL);
    }

    false
}

fn read_environment(process: Pid) -> io::Result<Vec<u8>> {
    let file = File::open(format!("/proc/{}/environ", process.as_raw_nonzero()))?;
    let mut reader = BufReader::with_capacity(READ_SIZE, file);

    let mut environment = Vec::new();
    if !reader.fill_buf()?.is_empty() {
        reader.read_to_end(&mut environment)?;
    }

    Ok(environment)
}

/// Returns whether an empty read needs a retry, because the kernel reports no environment during `exec`.
///
/// The field numbers are those of `proc_pid_stat(5)`. Returns `None` if the fields are unavailable.
fn may_have_environment(process: Pid) -> Option<bool> {
    let stat = Stat::read(process.as_raw_nonzero().get().unsigned_abs())?;

    let memory_size = stat.field(23)?;
    let code_start = stat.field(26)?;
    let environment_start = stat.field(50)?;
    let environment_end = stat.field(51)?;

    // Kernel threads and zombies have no code either, but they also have no memory.
    let is_loading = code_start == 0 && memory_size != 0;

    Some(is_loading || environment_start != environment_end)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::{Child, Command, Stdio};

    /// Starts a shell script, whose `$0` is its own text, and waits until it runs.
    fn start(script: &str, environment: &[(&str, &str)]) -> Child {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", &format!("echo; {script}"), script]);
        command.env_clear().envs(environment.iter().copied());

        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();

        child
    }

    #[test]
    fn finds_mark_during_exec() {
        let mut child = start(r#"exec /bin/sh -c "$0" "$0""#, &[(MARK, "exec")]);
        let process = Pid::from_child(&child);
        let marker = format!("{MARK}=exec");

        let mut misses = 0;
        for _ in 0..100 {
            std::thread::sleep(Duration::from_millis(1));
            misses += usize::from(!is_marked(process, marker.as_bytes()));
        }

        child.kill().unwrap();
        child.wait().unwrap();
        assert_eq!(misses, 0);
    }

    #[test]
    fn cleared_environment_needs_no_retry() {
        let mut child = start("read -r line", &[]);
        let process = Pid::from_child(&child);

        let marked = is_marked(process, b"NAME=value");
        let needs_retry = may_have_environment(process);

        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!marked);
        assert_eq!(needs_retry, Some(false));
    }
}
