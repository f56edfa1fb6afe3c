//! Tracks whether a process is idle, needs the CPU or waits for something else.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// A call counts as blocked if its process is asleep after this time.
const SLOW_CALL_THRESHOLD: Duration = Duration::from_millis(250);
/// A starting process counts as blocked if it is asleep after this time. Deno sleeps briefly on its cache locks during
/// startup.
const SLOW_START_THRESHOLD: Duration = Duration::from_secs(1);
/// A call counts as blocked after this time even if it uses the CPU, because it may be polling for another call.
const OVERDUE_CALL_THRESHOLD: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProcessPhase {
    Starting,
    /// Handling at least one call, which may be `shutdown`.
    Busy,
    Idle,
}

/// The current activity of one process. It exists from before the process is spawned until the process is dropped.
pub(crate) struct ProcessActivity {
    /// The process ID, or zero until the process is spawned.
    pid: AtomicU32,
    phase: Mutex<(ProcessPhase, Instant)>,
}

impl ProcessActivity {
    pub(crate) fn starting() -> Self {
        Self { pid: AtomicU32::new(0), phase: Mutex::new((ProcessPhase::Starting, Instant::now())) }
    }

    pub(crate) fn set_pid(&self, pid: u32) {
        self.pid.store(pid, Ordering::Relaxed);
        self.set_phase(ProcessPhase::Starting, Instant::now());
    }

    pub(crate) fn set_phase(&self, phase: ProcessPhase, now: Instant) {
        *self.phase.lock() = (phase, now);
    }

    fn phase(&self) -> (ProcessPhase, Instant) {
        *self.phase.lock()
    }

    pub(crate) fn idle_since(&self) -> Option<Instant> {
        let (phase, since) = self.phase();
        (phase == ProcessPhase::Idle).then_some(since)
    }

    /// Returns `true` if the process is running or waiting for a core, as opposed to being idle or blocked.
    pub(crate) fn needs_cpu(&self, now: Instant) -> bool {
        let (phase, since) = self.phase();
        let pid = self.pid.load(Ordering::Relaxed);

        match phase {
            ProcessPhase::Idle => false,
            // A call that runs this long may be polling for another call, in which case more CPU time would not help.
            ProcessPhase::Busy if now.duration_since(since) >= OVERDUE_CALL_THRESHOLD => false,
            // A PID of zero means that the process is about to be spawned.
            ProcessPhase::Busy | ProcessPhase::Starting => pid == 0 || is_runnable(pid),
        }
    }

    /// Returns `true` if the process waits for something that may take indefinitely, such as an API or another call.
    pub(crate) fn is_blocked(&self, now: Instant) -> bool {
        let (phase, since) = self.phase();
        let threshold = match phase {
            ProcessPhase::Starting => SLOW_START_THRESHOLD,
            ProcessPhase::Busy => SLOW_CALL_THRESHOLD,
            ProcessPhase::Idle => return false,
        };

        now >= since + threshold && !self.needs_cpu(now)
    }
}

/// Returns `true` if a thread of the process is running or waiting for a core. Always `false` without Linux's `/proc`.
fn is_runnable(pid: u32) -> bool {
    let Ok(threads) = std::fs::read_dir(format!("/proc/{pid}/task")) else { return false };

    threads.flatten().any(|thread| {
        let Ok(stat) = std::fs::read_to_string(thread.path().join("stat")) else { return false };

        // The state follows the thread's name, which may contain parentheses. `R` means runnable, and `D` is a short
        // wait, such as a page fault.
        stat.rsplit_once(") ").is_some_and(|(_, fields)| fields.starts_with(['R', 'D']))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn busy_activity(pid: u32, now: Instant) -> ProcessActivity {
        let activity = ProcessActivity::starting();
        activity.set_pid(pid);
        activity.set_phase(ProcessPhase::Busy, now);
        activity
    }

    #[test]
    fn slow_sleeping_call_is_blocked() {
        let now = Instant::now();
        let activity = busy_activity(u32::MAX, now);
        assert!(!activity.is_blocked(now));
        assert!(activity.is_blocked(now + SLOW_CALL_THRESHOLD));
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn running_call_is_blocked_when_overdue() {
        let now = Instant::now();
        let activity = busy_activity(std::process::id(), now);
        assert!(!activity.is_blocked(now + SLOW_CALL_THRESHOLD));
        assert!(activity.is_blocked(now + OVERDUE_CALL_THRESHOLD));
        activity.set_phase(ProcessPhase::Starting, now);
        assert!(!activity.is_blocked(now + OVERDUE_CALL_THRESHOLD));
    }
}
