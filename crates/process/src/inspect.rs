//! Looks up other processes. Linux reads `/proc` directly, which is faster. Other platforms use the `sysinfo` crate.

#[cfg(target_os = "linux")]
pub(crate) use linux::Stat;
#[cfg(target_os = "linux")]
pub use linux::{arguments, executable, start_time, working_dir};
#[cfg(target_os = "macos")]
pub use macos::arguments;
#[cfg(not(any(target_os = "linux", target_os = "macos")))]
pub use portable::arguments;
#[cfg(not(target_os = "linux"))]
pub use portable::{executable, start_time, working_dir};

#[cfg(any(test, target_os = "macos"))]
mod macos;

/// Returns the ID of this process's parent.
pub fn parent_id() -> Option<u32> {
    #[cfg(unix)]
    return Some(std::os::unix::process::parent_id());
    #[cfg(not(unix))]
    return portable::parent_id();
}

#[cfg(target_os = "linux")]
mod linux {
    /// The contents of `/proc/PID/stat`.
    pub(crate) struct Stat(String);

    impl Stat {
        pub(crate) fn read(id: u32) -> Option<Self> {
            std::fs::read_to_string(format!("/proc/{id}/stat")).ok().map(Self)
        }

        /// Returns a numeric field that follows the process name, by its number in `proc_pid_stat(5)`.
        pub(crate) fn field(&self, number: usize) -> Option<u64> {
            const FIRST_AFTER_NAME: usize = 3;

            // The process name is in parentheses and may contain any character, so split at the last parenthesis.
            let (_, fields) = self.0.rsplit_once(") ")?;
            fields.split(' ').nth(number - FIRST_AFTER_NAME)?.parse().ok()
        }
    }

    /// Returns a number that distinguishes a running process from earlier ones with the same ID.
    pub fn start_time(id: u32) -> Option<u64> {
        const START_TIME_FIELD: usize = 22;

        Stat::read(id)?.field(START_TIME_FIELD)
    }

    /// Returns the command line of a running process, including the program. Empty if it is unavailable.
    pub fn arguments(id: u32) -> Vec<String> {
        let line = std::fs::read(format!("/proc/{id}/cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&line).split_terminator('\0').map(str::to_owned).collect()
    }

    /// Returns the path of the program that a process runs.
    pub fn executable(id: u32) -> Option<std::path::PathBuf> {
        std::fs::read_link(format!("/proc/{id}/exe")).ok()
    }

    /// Returns the current working directory of a process.
    pub fn working_dir(id: u32) -> Option<std::path::PathBuf> {
        std::fs::read_link(format!("/proc/{id}/cwd")).ok()
    }
}

#[cfg(any(test, not(target_os = "linux")))]
#[cfg_attr(target_os = "linux", expect(unreachable_pub))]
mod portable {
    use sysinfo::{Pid, Process, ProcessRefreshKind, ProcessesToUpdate, System, UpdateKind};

    /// Returns a number that distinguishes a running process from earlier ones with the same ID.
    pub fn start_time(id: u32) -> Option<u64> {
        query_process(id, ProcessRefreshKind::nothing(), Process::start_time)
    }

    /// Returns the command line of a running process, including the program. Empty if it is unavailable.
    #[cfg(any(test, not(target_os = "macos")))]
    pub fn arguments(id: u32) -> Vec<String> {
        let words = |process: &Process| process.cmd().iter().map(|word| word.to_string_lossy().into_owned()).collect();
        query_process(id, ProcessRefreshKind::nothing().with_cmd(UpdateKind::Always), words).unwrap_or_default()
    }

    /// Returns the path of the program that a process runs.
    #[cfg_attr(target_os = "linux", allow(dead_code))]
    pub fn executable(id: u32) -> Option<std::path::PathBuf> {
        query_process(id, ProcessRefreshKind::nothing().with_exe(UpdateKind::Always), |process| {
            process.exe().map(Into::into)
        })?
    }

    /// Returns the current working directory of a process.
    #[cfg_attr(target_os = "linux", allow(dead_code))]
    pub fn working_dir(id: u32) -> Option<std::path::PathBuf> {
        query_process(id, ProcessRefreshKind::nothing().with_cwd(UpdateKind::Always), |process| {
            process.cwd().map(Into::into)
        })?
    }

    #[cfg(any(test, not(unix)))]
    pub(super) fn parent_id() -> Option<u32> {
        query_process(std::process::id(), ProcessRefreshKind::nothing(), Process::parent)?.map(Pid::as_u32)
    }

    fn query_process<T>(id: u32, details: ProcessRefreshKind, select: impl FnOnce(&Process) -> T) -> Option<T> {
        let (mut system, id) = (System::new().ok()?, Pid::from_u32(id));
        system.refresh_processes_specifics(ProcessesToUpdate::Some(&[id]), true, details.without_tasks());
        system.process(id).map(select)
    }
}

#[cfg(all(test, unix))]
mod tests {
    use std::io::Read as _;
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn backends_describe_process_until_exit() {
        let line = ["sh", "-c", "echo; read line", "two words"];
        let mut child =
            Command::new(line[0]).args(&line[1..]).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        let id = child.id();
        assert_eq!(arguments(id), line);
        assert_eq!(portable::arguments(id), line);
        for start_time in [start_time, portable::start_time] {
            assert!(start_time(id).is_some_and(|time| time > 0));
            assert_eq!(start_time(id), start_time(id));
        }
        drop(child.stdin.take());
        child.wait().unwrap();
        assert_eq!((start_time(id), portable::start_time(id)), (None, None));
        assert!(arguments(id).is_empty() && portable::arguments(id).is_empty());
    }

    #[test]
    fn backends_agree_on_parent() {
        assert_eq!(portable::parent_id(), parent_id());
    }
}
