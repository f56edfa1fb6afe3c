//! The processes of one script, and the calls that wait for one.

mod eviction;
mod launch;
#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests;

use super::budget::ProcessBudget;
use super::scaling::{LoadSnapshot, ScalingStats};
use super::sharing::Group;
use super::{PoolOptions, ScriptSpec};
use crate::command::{ConfigurationFile, Location};
use crate::error::ScriptErrorKind;
use crate::http::Transport;
use crate::lifecycle::Lifecycle;
use crate::lock::CallLock;
use crate::log::{LogLevel, LogSink};
use crate::process::{ProcessPhase, ScriptCapabilities, ScriptProcess, threw_in_configure};
use crate::release::PreparedRelease;
use crate::stamp::ScriptStamp;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::io;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use tokio::sync::{OnceCell, Semaphore, oneshot};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

pub use eviction::PinGuard;

/// The delay before retrying after an additional process fails to start.
const START_RETRY_DELAY: Duration = Duration::from_secs(10);

/// How long a script's file metadata is cached. Reading the metadata takes about a tenth of the time of a fast call.
/// Tests disable the cache, because they edit scripts between consecutive calls.
const STAMP_TTL: Duration = if cfg!(test) { Duration::ZERO } else { Duration::from_millis(2) };

/// State shared by all scripts in a pool.
#[derive(Clone)]
pub(super) struct PoolContext {
    pub(super) options: PoolOptions,
    pub(super) budget: Arc<ProcessBudget>,
    pub(super) dev_tools: crate::dev_tools::DevTools,
    /// Cancelled when the pool shuts down or is dropped.
    pub(super) closed: CancellationToken,
    /// Has a weak reference for each live [`PinGuard`] of a script that may share a process.
    pub(super) shared_pins: Arc<()>,
    /// Tasks that start or stop processes.
    pub(super) tasks: TaskTracker,
}

pub(super) struct ScriptEntry {
    spec: ScriptSpec,
    location: Location,
    configuration: ConfigurationFile,
    working_dir: PathBuf,
    /// The scripts that the process serves, if it is shared.
    group: Option<Group>,
    /// The settings for a script that is part of a release, initialized when the script first starts.
    release: OnceCell<PreparedRelease>,
    pool: PoolContext,
    /// Limits concurrency when each call needs a new process.
    fresh: Semaphore,
    /// The version of the script that turned out to be written for `deno serve`.
    served: Mutex<Option<ScriptStamp>>,
    /// The lifecycle that a version of the script declared.
    lifecycle: Mutex<Option<(ScriptStamp, Lifecycle)>>,
    /// The error that `configure` threw in a version of the script.
    configure_error: Mutex<Option<(ScriptStamp, ScriptErrorKind)>>,
    /// The cached stamp and the time it was read.
    seen: Mutex<Option<(Instant, ScriptStamp)>>,
    /// Whether the latest process requested one call at a time.
    exclusive: AtomicBool,
    /// A reference count of the live [`PinGuard`]s, each of which holds a clone.
    pins: Arc<()>,
    state: Mutex<EntryState>,
}

struct EntryState {
    slots: Vec<ProcessSlot>,
    /// The number of pending starts, including those that wait for the budget.
    starting: usize,
    waiters: VecDeque<Waiter>,
    scaling: ScalingStats,
    backoff_until: Option<Instant>,
    /// The time at which the last call finished.
    last_used: Option<Instant>,
    next_slot: u64,
    /// Whether the idle cleanup task is running.
    has_reaper: bool,
}

struct ProcessSlot {
    id: u64,
    process: Arc<ScriptProcess>,
    stamp: ScriptStamp,
    calls: usize,
    last_used: Instant,
}

impl EntryState {
    /// Returns the most recently used free process. It is the warmest, and choosing it lets the others expire.
    fn find_free_slot<'s>(slots: &'s mut [ProcessSlot], current: Option<&ScriptStamp>) -> Option<&'s mut ProcessSlot> {
        slots
            .iter_mut()
            .filter(|slot| slot.is_current(current))
            .filter(|slot| slot.calls == 0 || slot.process.capabilities.concurrent)
            .max_by_key(|slot| slot.last_used)
    }
}

impl ProcessSlot {
    /// Returns `true` if the process runs the current script and accepts calls.
    fn is_current(&self, current: Option<&ScriptStamp>) -> bool {
        self.process.is_usable() && current.is_none_or(|current| *current == self.stamp)
    }
}

struct Waiter {
    since: Instant,
    log: Option<Arc<dyn LogSink>>,
    reply: oneshot::Sender<Result<ProcessLease, ScriptErrorKind>>,
}

/// A process that is reserved for one call. Dropping the lease returns the process to the pool.
pub(super) struct ProcessLease {
    process: Arc<ScriptProcess>,
    origin: LeaseOrigin,
    /// The ID of the call, set once the caller's log is attached.
    call: Option<u64>,
}

enum LeaseOrigin {
    Slot { entry: Arc<ScriptEntry>, id: u64 },
    Fresh { entry: Arc<ScriptEntry> },
}

impl ProcessLease {
    /// Routes the process's output to `caller`.
    pub(super) fn with_caller_log(mut self, caller: Option<&Arc<dyn LogSink>>) -> Self {
        self.call = Some(self.process.attach_caller(caller));
        self
    }

    pub(super) fn process(&self) -> &ScriptProcess {
        &self.process
    }
}

impl Drop for ProcessLease {
    fn drop(&mut self) {
        if let Some(call) = self.call {
            self.process.release_caller(call);
        }

        match &self.origin {
            LeaseOrigin::Slot { entry, id } => entry.release(*id),
            LeaseOrigin::Fresh { entry } => {
                entry.stop_process(Arc::clone(&self.process));
                entry.fresh.add_permits(1);
            }
        }
    }
}

impl ScriptEntry {
    pub(super) fn new(spec: &ScriptSpec, pool: PoolContext) -> Result<Self, ScriptErrorKind> {
        let path_error = |error: io::Error| ScriptErrorKind::UnusablePath { reason: error.to_string() };

        let working_dir = match &spec.working_directory {
            Some(path) => std::path::absolute(path).map_err(path_error)?,
            None => std::env::current_dir().map_err(path_error)?,
        };
        let location = Location::parse(&spec.script, &working_dir).map_err(path_error)?;
        let configuration = ConfigurationFile::parse(spec.config_file.as_deref(), &working_dir).map_err(path_error)?;

        Ok(Self {
            group: None,
            location,
            configuration,
            working_dir,
            release: OnceCell::new(),
            fresh: Semaphore::new(pool.options.limits.processes.max(1)),
            served: Mutex::default(),
            lifecycle: Mutex::default(),
            configure_error: Mutex::default(),
            seen: Mutex::default(),
            exclusive: AtomicBool::new(false),
            pins: Arc::default(),
            state: Mutex::new(EntryState {
                slots: Vec::new(),
                starting: 0,
                waiters: VecDeque::new(),
                scaling: ScalingStats::new(Instant::now()),
                backoff_until: None,
                last_used: None,
                next_slot: 0,
                has_reaper: false,
            }),
            spec: spec.clone(),
            pool,
        })
    }

    /// Creates the entry of a shared process, which has the settings of `member`.
    pub(super) fn for_group(group: Group, member: &ScriptSpec, pool: PoolContext) -> Result<Self, ScriptErrorKind> {
        let script = group.main_module().display().to_string();
        let entry = Self::new(&ScriptSpec { script, transport: Transport::JsonRpc, ..member.clone() }, pool)?;

        Ok(Self { group: Some(group), ..entry })
    }

    pub(super) fn spec(&self) -> &ScriptSpec {
        &self.spec
    }

    /// Returns the script's current stamp, briefly cached.
    pub(super) fn current_stamp(&self) -> Result<ScriptStamp, ScriptErrorKind> {
        let now = Instant::now();
        let mut cached = self.seen.lock();
        if let Some((read_at, stamp)) = &*cached
            && now.duration_since(*read_at) < STAMP_TTL
        {
            return Ok(stamp.clone());
        }

        // A shared process checks each of its scripts instead.
        let script = self.location.file().filter(|_| self.group.is_none());
        let stamp = match ScriptStamp::read(script, &self.configuration) {
            Ok(stamp) => stamp,
            Err(path) if path.is_dir() => return Err(ScriptErrorKind::Folder { path }),
            Err(path) => return Err(ScriptErrorKind::Missing { path }),
        };
        *cached = Some((now, stamp.clone()));
        Ok(stamp)
    }

    #[cfg(test)]
    pub(super) fn process_count(&self) -> usize {
        let state = self.state.lock();
        state.slots.len() + state.starting
    }

    #[cfg(test)]
    pub(super) fn usable_process_count(&self) -> usize {
        self.state.lock().slots.iter().filter(|slot| slot.process.is_usable()).count()
    }

    pub(super) fn set_exclusive(&self, exclusive: bool) {
        self.exclusive.store(exclusive, Ordering::Relaxed);
    }

    /// Acquires the script's cross-process lock, if the script is known to be exclusive.
    pub(super) async fn lock_if_exclusive(&self) -> Result<Option<CallLock>, ScriptErrorKind> {
        if !self.exclusive.load(Ordering::Relaxed) {
            return Ok(None);
        }

        let key = format!("script {:?}", self.location);
        let lock = CallLock::acquire(&key).await.map_err(|error| ScriptErrorKind::UnusablePath {
            reason: format!("failed to create a lock file: {error}"),
        })?;
        Ok(Some(lock))
    }

    /// Returns the lifecycle of the script's current version. Only the first request for a version awaits `start`.
    pub(super) async fn lifecycle(
        &self,
        start: impl Future<Output = Result<ScriptCapabilities, ScriptErrorKind>>,
    ) -> Result<Lifecycle, ScriptErrorKind> {
        let current = self.current_stamp()?;
        if let Some((stamp, lifecycle)) = &*self.lifecycle.lock()
            && *stamp == current
        {
            return Ok(*lifecycle);
        }

        let lifecycle = start.await?.lifecycle;
        *self.lifecycle.lock() = Some((current, lifecycle));
        Ok(lifecycle)
    }

    pub(super) fn declared_lifecycle(&self) -> Option<Lifecycle> {
        self.lifecycle.lock().as_ref().map(|(_, lifecycle)| *lifecycle)
    }

    /// Awaits `start`, unless `configure` has thrown in this version of the script. Repeating a failed login can lock an
    /// account.
    pub(super) async fn unless_configure_threw<T>(
        &self,
        start: impl Future<Output = Result<T, ScriptErrorKind>>,
    ) -> Result<T, ScriptErrorKind> {
        let current = self.current_stamp()?;
        if let Some((stamp, error)) = &*self.configure_error.lock()
            && *stamp == current
        {
            return Err(error.clone());
        }

        let result = start.await;
        if let Err(error) = &result
            && threw_in_configure(error)
        {
            *self.configure_error.lock() = Some((current, error.clone()));
        }
        result
    }

    /// Waits for a free process, starting another if that is faster.
    pub(super) async fn acquire(
        self: &Arc<Self>,
        caller: Option<&Arc<dyn LogSink>>,
    ) -> Result<ProcessLease, ScriptErrorKind> {
        // The stamp identifies the script's current version. Reading it also reports a missing script early.
        let current = self.current_stamp()?;

        // With `fresh`, every call starts its own process and bypasses the queue.
        if self.spec.fresh {
            return self.acquire_fresh(caller).await;
        }
        if let Some(lease) = self.try_acquire(&current) {
            return Ok(lease);
        }

        // No process is available, so queue the call until `dispatch` sends it a lease.
        let (reply, mut lease) = oneshot::channel();
        self.state.lock().waiters.push_back(Waiter { since: Instant::now(), log: caller.cloned(), reply });
        self.dispatch(Some(&current));

        // Dispatch again periodically, because the pool may decide to start another process as the wait grows.
        loop {
            let retry_delay = self.state.lock().scaling.startup_time() / 2;
            tokio::select! {
                biased;
                lease = &mut lease => return lease.unwrap_or(Err(ScriptErrorKind::ShutDown)),
                () = tokio::time::sleep(retry_delay) => {}
            }
            self.dispatch(self.current_stamp().ok().as_ref());
        }
    }

    /// Leases a free process, unless calls are queued.
    fn try_acquire(self: &Arc<Self>, current: &ScriptStamp) -> Option<ProcessLease> {
        let mut state = self.state.lock();
        if !state.waiters.is_empty() {
            return None;
        }

        // Outdated idle processes must be stopped first, which `dispatch` does.
        if state.slots.iter().any(|slot| slot.calls == 0 && !slot.is_current(Some(current))) {
            return None;
        }

        let slot = EntryState::find_free_slot(&mut state.slots, Some(current))?;
        Some(self.lease(slot))
    }

    fn lease(self: &Arc<Self>, slot: &mut ProcessSlot) -> ProcessLease {
        if slot.calls == 0 {
            slot.process.activity.set_phase(ProcessPhase::Busy, Instant::now());
        }
        slot.calls += 1;

        let origin = LeaseOrigin::Slot { entry: Arc::clone(self), id: slot.id };
        ProcessLease { process: Arc::clone(&slot.process), origin, call: None }
    }

    async fn acquire_fresh(
        self: &Arc<Self>,
        caller: Option<&Arc<dyn LogSink>>,
    ) -> Result<ProcessLease, ScriptErrorKind> {
        // The semaphore is never closed.
        let permit = self.fresh.acquire().await.map_err(|_| ScriptErrorKind::ShutDown)?;

        // `reserve` only returns `None` for a start from the entry's queue, which these calls bypass.
        let activity = self.pool.budget.reserve(self).await.ok_or(ScriptErrorKind::ShutDown)?;

        // Starting a process is a large and deeply nested future, which every call would otherwise contain.
        let launch: Pin<Box<dyn Future<Output = _> + Send>> =
            Box::pin(self.unless_configure_threw(self.launch(caller, &activity)));
        let process = launch.await?;
        activity.set_phase(ProcessPhase::Busy, Instant::now());

        // Dropping the lease returns the permit.
        permit.forget();
        Ok(ProcessLease {
            process: Arc::new(process),
            origin: LeaseOrigin::Fresh { entry: Arc::clone(self) },
            call: None,
        })
    }

    fn release(self: &Arc<Self>, id: u64) {
        let now = Instant::now();
        let needs_dispatch = {
            let cached = self.seen.lock();
            let stamp = cached.as_ref().map(|(_, stamp)| stamp);

            let mut state = self.state.lock();
            let has_waiters = !state.waiters.is_empty();
            state.scaling.record_completion(has_waiters, now);
            state.last_used = Some(now);

            let mut is_outdated = false;
            if let Some(slot) = state.slots.iter_mut().find(|slot| slot.id == id) {
                slot.calls -= 1;
                slot.last_used = now;
                if slot.calls == 0 {
                    slot.process.activity.set_phase(ProcessPhase::Idle, now);
                }
                is_outdated = !slot.is_current(stamp);
            }
            is_outdated || has_waiters
        };

        // Hand the process to a queued call, or stop it if it is outdated. `dispatch` takes the state lock again.
        if needs_dispatch {
            self.dispatch(self.current_stamp().ok().as_ref());
        }
    }

    /// Assigns free processes to queued calls, stops unusable processes and starts new ones.
    ///
    /// `current` is `None` if the script was deleted, which does not invalidate its processes.
    fn dispatch(self: &Arc<Self>, current: Option<&ScriptStamp>) {
        let now = Instant::now();
        let mut outdated = Vec::new();
        let mut grants = Vec::new();

        {
            let mut state = self.state.lock();
            let state = &mut *state;

            // Remove idle processes that no longer accept calls or that run an old version of the script.
            let is_current = |slot: &ProcessSlot| slot.is_current(current);
            outdated.extend(state.slots.extract_if(.., |slot| slot.calls == 0 && !is_current(slot)));

            // Drop cancelled calls, and assign free processes to the rest in order of arrival.
            state.waiters.retain(|waiter| !waiter.reply.is_closed());
            while !state.waiters.is_empty() {
                let Some(slot) = EntryState::find_free_slot(&mut state.slots, current) else { break };
                let Some(waiter) = state.waiters.pop_front() else { break };
                grants.push((waiter.reply, self.lease(slot)));
            }

            for _ in 0..self.processes_to_start(state, is_current, now) {
                // Attribute each start to a different queued call, oldest first.
                let waiter = state.waiters.get(state.starting).or(state.waiters.front());
                let log = waiter.and_then(|waiter| waiter.log.clone());
                state.starting += 1;
                self.pool.tasks.spawn(Arc::clone(self).start_process(log));
            }
        }

        // Send outside the lock: if a call was cancelled, its lease is dropped here, which takes the lock again.
        for (reply, lease) in grants {
            let _ = reply.send(Ok(lease));
        }
        for slot in outdated {
            self.stop_process(slot.process);
        }
    }

    fn processes_to_start(&self, state: &EntryState, is_current: impl Fn(&ProcessSlot) -> bool, now: Instant) -> usize {
        let processes = state.slots.iter().filter(|slot| is_current(slot)).count();
        let is_backing_off = processes > 0 && state.backoff_until.is_some_and(|until| now < until);
        if self.pool.closed.is_cancelled() || is_backing_off {
            return 0;
        }

        // Outdated processes count towards the limit until their calls finish.
        let outdated = state.slots.len() - processes;
        let load = LoadSnapshot {
            waiting: state.waiters.len(),
            longest_wait: state.waiters.front().map_or(Duration::ZERO, |first| now.duration_since(first.since)),
            processes,
            starting: state.starting,
            max_processes: self.pool.options.limits.processes.max(1).saturating_sub(outdated),
        };
        let wanted = state.scaling.processes_to_start(load, now);
        if wanted == 0 || processes == 0 {
            return wanted;
        }

        // Another process cannot help calls that only wait for a core.
        let all_need_cpu = state.slots.iter().all(|slot| slot.process.activity.needs_cpu(now));
        if all_need_cpu && self.pool.budget.is_cpu_saturated(now) {
            return 0;
        }
        wanted
    }

    async fn start_process(self: Arc<Self>, starter: Option<Arc<dyn LogSink>>) {
        let launch = async {
            let Some(activity) = self.pool.budget.reserve(&self).await else { return Ok(None) };

            // Read the stamp first, so a change during startup marks the process as outdated.
            let stamp = self.current_stamp()?;
            let process = self.unless_configure_threw(self.launch(starter.as_ref(), &activity)).await?;
            Ok(Some((stamp, process)))
        };
        let result = tokio::select! {
            biased;
            () = self.pool.closed.cancelled() => Err(ScriptErrorKind::ShutDown),
            result = launch => result,
        };

        let now = Instant::now();
        let mut failed_calls = Vec::new();
        {
            let mut state = self.state.lock();
            let state = &mut *state;
            state.starting -= 1;

            match result {
                // The queued calls no longer need this process.
                Ok(None) => {}
                Ok(Some((stamp, process))) => {
                    process.activity.set_phase(ProcessPhase::Idle, now);
                    state.scaling.record_startup(process.start_time, now);

                    state.next_slot += 1;
                    let id = state.next_slot;
                    state.slots.push(ProcessSlot { id, process: Arc::new(process), stamp, calls: 0, last_used: now });

                    // One task per script stops idle processes. It exits when none remain, so restart it if needed.
                    if !state.has_reaper {
                        state.has_reaper = true;
                        tokio::spawn(reap_idle_processes(Arc::downgrade(&self), self.pool.clone()));
                    }
                }
                // Continue with the existing processes.
                Err(kind) if state.slots.iter().any(|slot| slot.process.is_usable()) => {
                    state.backoff_until = Some(now + START_RETRY_DELAY);
                    let message = format!("failed to start an additional process: {kind:?}");
                    let log = starter.as_ref().unwrap_or(&self.pool.options.log);
                    log.log(LogLevel::Warning, &self.spec.script, &message);
                }
                // Startup would fail in the same way for every queued call.
                Err(kind) => failed_calls.extend(state.waiters.drain(..).map(|waiter| (waiter.reply, kind.clone()))),
            }
        }

        for (reply, kind) in failed_calls {
            let _ = reply.send(Err(kind));
        }

        // The pool may have shut down during startup, in which case the new process must stop too.
        if self.pool.closed.is_cancelled() {
            self.stop_all();
        } else {
            self.dispatch(self.current_stamp().ok().as_ref());
        }
    }

    /// Stops a process in the background. Pool shutdown waits for it.
    fn stop_process(&self, process: Arc<ScriptProcess>) -> Option<JoinHandle<()>> {
        process.activity.set_phase(ProcessPhase::Busy, Instant::now());
        let grace = self.pool.options.limits.stop;

        // Without a runtime, dropping the process kills it.
        let runtime = tokio::runtime::Handle::try_current().ok()?;
        Some(self.pool.tasks.spawn_on(async move { process.stop(grace).await }, &runtime))
    }

    pub(super) fn stop_all(&self) {
        let mut state = self.state.lock();
        let slots = std::mem::take(&mut state.slots);
        let waiters = std::mem::take(&mut state.waiters);
        drop(state);

        for waiter in waiters {
            let _ = waiter.reply.send(Err(ScriptErrorKind::ShutDown));
        }
        for slot in slots {
            self.stop_process(slot.process);
        }
    }

    /// Stops expired idle processes. Returns the delay until the next check, or `None` if no processes remain.
    fn stop_idle(&self) -> Option<Duration> {
        let idle_timeout = self.pool.options.limits.idle;
        if self.has_open_resource() {
            return Some(idle_timeout);
        }

        let now = Instant::now();

        let mut state = self.state.lock();
        let expired: Vec<ProcessSlot> = state
            .slots
            .extract_if(.., |slot| slot.calls == 0 && now.duration_since(slot.last_used) >= idle_timeout)
            .collect();

        let next_expiry =
            state.slots.iter().filter(|slot| slot.calls == 0).map(|slot| slot.last_used + idle_timeout).min();
        let has_processes = !state.slots.is_empty();

        // The reaper exits when no processes remain. Record that under the lock, so the next start spawns a new one.
        state.has_reaper = has_processes;
        drop(state);

        for slot in expired {
            self.stop_process(slot.process);
        }

        if !has_processes {
            return None;
        }

        // If every process is busy, none can expire sooner than a full timeout from now.
        Some(next_expiry.map_or(idle_timeout, |expiry| expiry.saturating_duration_since(now)))
    }
}

/// Stops idle processes until none remain.
async fn reap_idle_processes(entry: Weak<ScriptEntry>, pool: PoolContext) {
    let mut pause = pool.options.limits.idle;
    loop {
        tokio::select! {
            () = pool.closed.cancelled() => return,
            () = tokio::time::sleep(pause) => {}
        }

        // Upgrade only briefly, so the pool can be dropped between checks.
        match entry.upgrade().and_then(|entry| entry.stop_idle()) {
            Some(next) => pause = next,
            None => return,
        }
    }
}
