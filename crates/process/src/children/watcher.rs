//! The watcher process, which kills all descendants when denobridge exits for any reason.
//!
//! A parent-death signal works only on Linux and reaches only direct children. denobridge therefore runs a second copy
//! of itself and sends it process group IDs through a pipe. When denobridge exits, even by SIGKILL, the pipe closes and
//! the watcher kills the groups. The watcher has its own session and ignores termination signals, so it survives a
//! group kill, a closed terminal or a kill by name.
//!
//! A descendant that starts a new session leaves its group. On Linux, the watcher still finds it by the inherited
//! [`MARK`] variable, unless its environment was cleared. On other platforms it survives.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::time::SystemTime;

/// The first argument that selects watcher mode.
pub(super) const WATCHER_ARG: &str = "__watch";

/// The environment variable that identifies descendants of denobridge.
pub(crate) const MARK: &str = "DENOBRIDGE_PROCESS";

/// Returns the value of [`MARK`]: the PID and a timestamp, because PIDs are reused.
pub(super) fn marker_value() -> &'static OsString {
    static VALUE: OnceLock<OsString> = OnceLock::new();
    VALUE.get_or_init(|| {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        format!("{}-{}", std::process::id(), now.as_nanos()).into()
    })
}

/// The executable to run as the watcher.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum WatcherProgram {
    /// The current executable, whose `main` calls [`run_if_asked`].
    #[default]
    ThisProgram,
    /// Another executable that calls [`run_if_asked`], for test binaries.
    Program(PathBuf),
    /// No watcher. Descendants may survive if denobridge is killed.
    None,
}

/// Runs the watcher and exits, if this process was started in watcher mode. Call it first in `main`.
pub fn run_if_asked() {
    if std::env::args_os().nth(1).is_some_and(|argument| argument == WATCHER_ARG) {
        #[cfg(unix)]
        unix::watch(&mut std::io::stdin().lock());

        #[cfg(target_os = "linux")]
        if let Some(value) = std::env::args_os().nth(2) {
            super::marked::kill_marked(&value);
        }

        std::process::exit(0);
    }
}

#[cfg(unix)]
pub use unix::Watcher;

#[cfg(unix)]
mod unix {
    use super::{WATCHER_ARG, WatcherProgram};
    use rustix::process::{Pid, Signal, kill_process_group};
    use std::collections::BTreeSet;
    use std::io::{self, BufRead, Write};
    use std::os::unix::process::CommandExt;
    use std::process::{Child, Command, Stdio};
    use std::sync::{Arc, OnceLock};

    use parking_lot::Mutex;

    /// Tracks process groups and kills them at EOF.
    pub(super) fn watch(lines: &mut impl BufRead) {
        for signal in [signal_hook::consts::SIGTERM, signal_hook::consts::SIGINT, signal_hook::consts::SIGHUP] {
            // The flag is never read. Registering it only prevents termination.
            let _ = signal_hook::flag::register(signal, Arc::default());
        }

        let mut groups = BTreeSet::new();
        let mut line = String::new();
        while lines.read_line(&mut line).is_ok_and(|count| count > 0) {
            // Ignore a partial line, because a truncated ID would refer to an unrelated group.
            if let Some(entry) = line.strip_suffix('\n') {
                apply_entry(entry, &mut groups);
            }
            line.clear();
        }

        for group in groups.into_iter().filter_map(Pid::from_raw) {
            // The group may have just exited.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }

    /// Applies one line from the pipe: `+ID` registers a process group, and `-ID` unregisters it.
    fn apply_entry(entry: &str, groups: &mut BTreeSet<i32>) {
        let Some((sign, digits)) = entry.split_at_checked(1) else { return };
        let Ok(group) = digits.parse::<i32>() else { return };

        // IDs of 1 and below would signal init or every process.
        if group <= 1 {
            return;
        }

        match sign {
            "+" => {
                groups.insert(group);
            }
            "-" => {
                groups.remove(&group);
            }
            _ => {}
        }
    }

    /// A handle to the watcher process, which starts before the first child process.
    pub struct Watcher {
        program: WatcherProgram,
        state: Mutex<WatcherState>,
    }

    #[derive(Default)]
    struct WatcherState {
        watcher: Option<Child>,
        groups: BTreeSet<i32>,
    }

    impl Watcher {
        /// Creates a separate watcher.
        pub fn new(program: WatcherProgram) -> Arc<Self> {
            Arc::new(Self { program, state: Mutex::default() })
        }

        /// Returns the process-wide watcher, which runs the current executable.
        pub fn shared() -> Arc<Self> {
            static SHARED: OnceLock<Arc<Watcher>> = OnceLock::new();
            SHARED.get_or_init(|| Self::new(WatcherProgram::ThisProgram)).clone()
        }

        /// Starts the watcher unless it is running, and blocks while it starts.
        pub(in crate::children) fn ensure_running(&self) -> io::Result<()> {
            // The watcher ignores an empty line.
            self.send_entry(&mut self.state.lock(), "\n")
        }

        /// Registers a group to kill on exit.
        pub fn add(&self, group: Pid) -> io::Result<()> {
            let group = group.as_raw_nonzero().get();
            let mut state = self.state.lock();
            state.groups.insert(group);
            self.send_entry(&mut state, &format!("+{group}\n"))
        }

        /// Unregisters a group, whose ID may then be reused.
        pub fn remove(&self, group: Pid) {
            let group = group.as_raw_nonzero().get();
            let mut state = self.state.lock();
            if state.groups.remove(&group) && state.watcher.is_some() {
                // A failure means that the watcher has exited, so its list no longer matters.
                let _ = self.send_entry(&mut state, &format!("-{group}\n"));
            }
        }

        fn send_entry(&self, state: &mut WatcherState, entry: &str) -> io::Result<()> {
            if self.program == WatcherProgram::None {
                return Ok(());
            }

            if let Some(watcher) = &mut state.watcher
                && let Some(pipe) = &mut watcher.stdin
                && pipe.write_all(entry.as_bytes()).is_ok()
            {
                return Ok(());
            }

            // The watcher is not running. Start one and send the full list.
            if let Some(mut previous) = state.watcher.take() {
                let _ = previous.kill();
                let _ = previous.wait();
            }

            let mut watcher = self.start()?;
            let list: String = state.groups.iter().map(|group| format!("+{group}\n")).collect();
            if let Some(pipe) = watcher.stdin.as_mut() {
                pipe.write_all(list.as_bytes())?;
            }

            state.watcher = Some(watcher);
            Ok(())
        }

        // SAFETY: A `pre_exec` closure may only make async-signal-safe calls, and `setsid` is async-signal-safe.
        #[allow(unsafe_code)]
        fn start(&self) -> io::Result<Child> {
            let program = match &self.program {
                WatcherProgram::Program(path) => path.clone(),
                // An upgrade may have replaced or removed the file at the original path.
                _ if cfg!(target_os = "linux") => "/proc/self/exe".into(),
                _ => std::env::current_exe()?,
            };

            let mut command = Command::new(program);
            command
                .arg0("denobridge")
                .arg(WATCHER_ARG)
                .arg(super::marker_value())
                .env_clear()
                .current_dir("/")
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null());

            // In its own session, the watcher survives a group kill or a closed terminal.
            unsafe {
                command.pre_exec(|| {
                    rustix::process::setsid()?;
                    Ok(())
                });
            }
            command.spawn()
        }
    }

    impl Drop for Watcher {
        fn drop(&mut self) {
            let state = self.state.get_mut();
            if let Some(mut watcher) = state.watcher.take() {
                // Closing the pipe makes the watcher kill the remaining groups and exit.
                drop(watcher.stdin.take());
                let _ = watcher.wait();
            }
        }
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        #[test]
        fn parses_group_entries() {
            let mut groups = BTreeSet::new();
            for entry in ["+20", "+30", "-20", "+0", "+-1", "+1", "", "x", "30", "é5"] {
                apply_entry(entry, &mut groups);
            }
            assert_eq!(groups.into_iter().collect::<Vec<_>>(), [30]);
        }

        #[test]
        fn kills_groups_at_eof() {
            let mut child = Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
            watch(&mut format!("+{}\n", child.id()).as_bytes());
            assert!(!child.wait().unwrap().success());
        }

        #[test]
        fn ignores_removed_groups_and_partial_lines() {
            let mut child = Command::new("sleep").arg("60").process_group(0).spawn().unwrap();
            let id = child.id();
            watch(&mut format!("+{id}\n-{id}\n+{id}").as_bytes());
            assert!(child.try_wait().unwrap().is_none());
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }
}

/// A no-op watcher. On Windows, a job object already kills its processes when its last handle is closed.
#[cfg(not(unix))]
pub struct Watcher;

#[cfg(not(unix))]
impl Watcher {
    /// Returns a no-op watcher.
    pub fn new(_: WatcherProgram) -> std::sync::Arc<Self> {
        std::sync::Arc::new(Self)
    }

    /// Returns a no-op watcher.
    pub fn shared() -> std::sync::Arc<Self> {
        Self::new(WatcherProgram::None)
    }
}
