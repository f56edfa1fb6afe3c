//! The operations that the process budget performs on an entry.

use super::ScriptEntry;
use crate::log::LogLevel;
use crate::process::ProcessActivity;
use std::sync::{Arc, Weak};
use std::time::Instant;
use tokio::task::JoinHandle;

/// Exempts a script's processes from the process limit and the idle timeout until it is dropped.
#[must_use]
pub struct PinGuard {
    _count: Arc<()>,
    _shared_count: Option<Weak<()>>,
}

impl ScriptEntry {
    pub(in crate::pool) fn pin(&self, may_share: bool) -> PinGuard {
        let shared_count = may_share.then(|| Arc::downgrade(&self.pool.shared_pins));
        PinGuard { _count: Arc::clone(&self.pins), _shared_count: shared_count }
    }

    /// Returns `true` if a [`PinGuard`] exists for a script that this entry's processes may run.
    pub(super) fn has_open_resource(&self) -> bool {
        if self.group.is_some() {
            Arc::weak_count(&self.pool.shared_pins) > 0
        } else {
            Arc::strong_count(&self.pins) > 1
        }
    }

    /// A shared process is always pinned, because its scripts may keep state in it for each other.
    pub(in crate::pool) fn is_pinned(&self) -> bool {
        self.group.is_some() || self.has_open_resource()
    }

    /// Returns `true` if there are at least as many queued calls as pending process starts. A start becomes unnecessary
    /// when a queued call is cancelled or is served by another process.
    pub(in crate::pool) fn needs_process(&self) -> bool {
        let state = self.state.lock();
        let waiting_calls = state.waiters.iter().filter(|waiter| !waiter.reply.is_closed()).count();
        waiting_calls >= state.starting
    }

    /// Returns the time at which the last call finished, or `None` if the script still has a process.
    pub(in crate::pool) fn dormant_since(&self) -> Option<Instant> {
        let state = self.state.lock();
        if state.slots.is_empty() { state.last_used } else { None }
    }

    /// Stops the process that `activity` tracks, unless the process is busy, calls are queued, or the script is pinned.
    ///
    /// The returned task completes when the process has exited.
    pub(in crate::pool) fn evict(&self, activity: &Arc<ProcessActivity>) -> Option<JoinHandle<()>> {
        let mut state = self.state.lock();
        let index = state.slots.iter().position(|slot| Arc::ptr_eq(&slot.process.activity, activity))?;
        if state.slots[index].calls > 0 || !state.waiters.is_empty() || self.is_pinned() {
            return None;
        }

        // Register the task under the lock, so a concurrent shutdown waits for it.
        let exit = self.stop_process(state.slots.remove(index).process);
        drop(state);

        let message = "process limit reached; stopping an idle process";
        self.pool.options.log.log(LogLevel::Debug, &self.spec.script, message);
        exit
    }
}
