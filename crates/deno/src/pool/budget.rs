//! Limits the number of processes across scripts and pools.
//!
//! At the limit, a new process replaces an idle one, or waits until one is idle. The limit is soft, because a hard one
//! would serialize slow calls and deadlock calls that wait for each other: each blocked process allows one more.
//! [`policy`] makes these decisions.
//!
//! An entry may call the budget while it holds its own lock, so the budget only calls entries through a snapshot.

mod policy;
#[cfg(test)]
mod tests;

use super::entry::ScriptEntry;
use crate::log::{LogLevel, LogSink};
use crate::process::ProcessActivity;
use denobridge_core::hinted::Hinted;
use parking_lot::{Mutex, MutexGuard};
use policy::{ProcessStatus, StartDecision};
use std::num::NonZeroUsize;
use std::sync::{Arc, LazyLock, OnceLock, Weak};
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;

/// The environment variable that overrides [`DEFAULT_LIMIT`]. Zero disables the limit.
const LIMIT_ENV_VAR: &str = "DENOBRIDGE_MAX_DENO_PROCESSES";
/// The default process limit, which keeps the total memory use of small scripts below 400 MB.
pub(super) const DEFAULT_LIMIT: usize = 20;

/// The interval for polling process statuses at the limit. No event reports that a process is blocked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The longest that the first queued launch waits before exceeding the limit, so that busy scripts cannot starve it.
const MAX_WAIT: Duration = Duration::from_secs(5);
/// How long to wait for an evicted process to exit before starting its replacement.
const EXIT_TIMEOUT: Duration = Duration::from_millis(500);
/// The idle timeout for processes in excess of the limit. The delay lets consecutive slow calls reuse their processes.
const SURPLUS_IDLE_TIMEOUT: Duration = Duration::from_secs(1);

static CPU_COUNT: LazyLock<usize> = LazyLock::new(|| std::thread::available_parallelism().map_or(1, NonZeroUsize::get));

pub(super) struct ProcessBudget {
    limit: Option<NonZeroUsize>,
    processes: Mutex<Vec<TrackedProcess>>,
    /// Serializes process launches in order of arrival.
    queue: tokio::sync::Mutex<()>,
    /// Held by the task that stops processes above the limit.
    eviction_lock: tokio::sync::Mutex<()>,
}

/// A process that counts toward the limit. The references are weak, so a dropped process no longer counts.
#[derive(Clone)]
struct TrackedProcess {
    entry: Weak<ScriptEntry>,
    activity: Weak<ProcessActivity>,
}

/// A tracked process that has not been dropped.
struct LiveProcess {
    entry: Arc<ScriptEntry>,
    activity: Arc<ProcessActivity>,
}

impl LiveProcess {
    fn status(&self, now: Instant) -> ProcessStatus {
        match self.activity.idle_since() {
            Some(since) => ProcessStatus::Idle(since),
            None if self.activity.is_blocked(now) => ProcessStatus::Blocked,
            None => ProcessStatus::Working,
        }
    }
}

impl ProcessBudget {
    /// Creates a budget of `limit` processes. Zero disables the limit.
    pub(super) fn new(limit: usize) -> Arc<Self> {
        Arc::new(Self {
            limit: NonZeroUsize::new(limit),
            processes: Mutex::default(),
            queue: tokio::sync::Mutex::default(),
            eviction_lock: tokio::sync::Mutex::default(),
        })
    }

    /// Returns the process-wide budget. The first call reports an invalid limit to `log`.
    pub(super) fn shared(log: &dyn LogSink) -> Arc<Self> {
        static SHARED: OnceLock<Arc<ProcessBudget>> = OnceLock::new();

        let budget = SHARED.get_or_init(|| {
            let setting = std::env::var_os(LIMIT_ENV_VAR).unwrap_or_default();
            Self::new(parse_limit(&setting.to_string_lossy(), log))
        });
        Arc::clone(budget)
    }

    /// Waits until `entry` may start a process. The process counts toward the limit until the returned activity is
    /// dropped.
    ///
    /// Returns `None` if the entry no longer needs the process.
    pub(super) async fn reserve(self: &Arc<Self>, entry: &Arc<ScriptEntry>) -> Option<Arc<ProcessActivity>> {
        let activity = Arc::new(ProcessActivity::starting());
        let Some(limit) = self.limit.map(NonZeroUsize::get) else { return Some(activity) };

        // Wait until there is spare capacity, an idle process is evicted, or the limit may be exceeded.
        let guard = self.queue.lock().await;
        let deadline = Instant::now() + MAX_WAIT;
        let eviction_task = loop {
            if !entry.needs_process() {
                return None;
            }

            let processes = self.unpinned_processes();
            let now = Instant::now();
            if processes.len() < limit || now >= deadline {
                break None;
            }

            let statuses: Vec<_> = processes.iter().map(|process| process.status(now)).collect();
            match policy::decide_at_limit(limit, &statuses, entry.dormant_since()) {
                StartDecision::Exceed => break None,
                StartDecision::Replace(index) => {
                    // Eviction fails if the process has just received a call. In that case, keep waiting.
                    if let Some(exit) = self.evict(&processes[index]) {
                        break Some(exit);
                    }
                }
                StartDecision::Wait => {}
            }

            drop(processes);
            tokio::time::sleep(POLL_INTERVAL).await;
        };

        // Register the new process before the next queued launch checks the limit.
        let process = TrackedProcess { entry: Arc::downgrade(entry), activity: Arc::downgrade(&activity) };
        self.lock_processes().push(process);
        drop(guard);

        // The limit is soft, so stop any surplus processes in the background once they are idle.
        if self.lock_processes().len() > limit {
            tokio::spawn(Arc::clone(self).evict_excess(limit));
        }

        // Wait briefly for the evicted process to exit, but start its replacement either way.
        if let Some(task) = eviction_task {
            let _ = tokio::time::timeout(EXIT_TIMEOUT, task).await;
        }
        Some(activity)
    }

    /// Returns `true` if the counted processes already occupy every core.
    pub(super) fn is_cpu_saturated(&self, now: Instant) -> bool {
        let activities: Vec<_> =
            self.lock_processes().iter().filter_map(|tracked| tracked.activity.upgrade()).collect();

        let busy_cores = activities.iter().filter(|activity| activity.needs_cpu(now)).take(*CPU_COUNT).count();
        busy_cores == *CPU_COUNT
    }

    fn lock_processes(&self) -> MutexGuard<'_, Vec<TrackedProcess>> {
        let mut processes = self.processes.lock();
        processes.retain(|tracked| tracked.activity.strong_count() > 0);
        processes
    }

    /// Returns a snapshot of the processes that the limit applies to.
    fn unpinned_processes(&self) -> Vec<LiveProcess> {
        let snapshot = self.lock_processes().clone();

        snapshot
            .into_iter()
            .filter_map(|tracked| {
                let entry = tracked.entry.upgrade()?;
                let activity = tracked.activity.upgrade()?;
                Some(LiveProcess { entry, activity })
            })
            .filter(|process| !process.entry.is_pinned())
            .collect()
    }

    /// Stops a process unless it has just received a call. The returned task ends when the process has exited.
    fn evict(&self, process: &LiveProcess) -> Option<JoinHandle<()>> {
        let exit = process.entry.evict(&process.activity)?;
        self.lock_processes().retain(|tracked| tracked.activity.as_ptr() != Arc::as_ptr(&process.activity));
        Some(exit)
    }

    /// Stops idle processes, least recently used first, until the limit holds again.
    async fn evict_excess(self: Arc<Self>, limit: usize) {
        while self.lock_processes().len() > limit {
            // If the lock is held, another task is already evicting processes.
            let Ok(_guard) = self.eviction_lock.try_lock() else { return };

            let started = Instant::now();
            tokio::time::sleep(SURPLUS_IDLE_TIMEOUT).await;

            let mut processes = self.unpinned_processes();
            let surplus = processes.len().saturating_sub(limit);

            // Only evict processes that were idle for the whole timeout.
            processes.retain(|process| process.activity.idle_since().is_some_and(|since| since <= started));
            processes.sort_by_cached_key(|process| process.activity.idle_since());
            for process in processes.iter().take(surplus) {
                self.evict(process);
            }
        }
    }
}

fn parse_limit(setting: &str, log: &dyn LogSink) -> usize {
    if setting.is_empty() {
        return DEFAULT_LIMIT;
    }

    setting.trim().parse().unwrap_or_else(|_| {
        let message = format!(
            "Ignoring {LIMIT_ENV_VAR}={setting:?} because it is not a number of processes; using {DEFAULT_LIMIT}."
        );
        let hint = "Set it to a positive integer, or to 0 for no limit.";
        let warning = Hinted::new(message).or_hint(hint);
        log.log(LogLevel::Warning, "deno", &warning.to_string());
        DEFAULT_LIMIT
    })
}
