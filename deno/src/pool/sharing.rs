//! Runs the plans and reads of several scripts in one process.
//!
//! The first script to be called is the main module, and its library loads the others on demand. Sharing is only an
//! optimization: another script may have caused a failure, so the pool repeats a failed call in the script's own
//! process. Only methods without side effects are therefore shared.

mod members;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use rustc_hash::FxHashMap;
use serde_json::Value;

pub(super) use self::members::Members;
use super::entry::ScriptEntry;
use super::stamp::ScriptStamp;
use super::{Pool, ScriptSpec};
use crate::call_record::CallRecord;
use crate::error::ScriptErrorKind;
use crate::http::Transport;
use crate::log::{LogLevel, LogSink};
use crate::message::METHOD_NOT_FOUND;
use crate::process::{CallOptions, ScriptProcess};

/// The methods that are safe to repeat.
const SHARED_METHODS: [&str; 7] =
    ["evaluate", "hashContents", "migrateState", "modifyPlan", "read", "schema", "validate"];

/// How often a running call checks that the process still responds.
const PING_INTERVAL: Duration = Duration::from_secs(1);
/// How long one script may block the process.
const PING_TIMEOUT: Duration = Duration::from_secs(5);
/// Another script's delay could use up a shorter timeout.
const MIN_CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Scripts that are in one folder and have equal settings.
struct Group {
    members: Members,
    /// The shared processes, from the first call on.
    entry: OnceLock<Arc<ScriptEntry>>,
    has_failed: AtomicBool,
}

/// A script's place in its group.
pub(super) struct Membership {
    group: Arc<Group>,
    index: usize,
    /// The version of the script that the shared process may have loaded.
    stamp: OnceLock<ScriptStamp>,
    has_left: AtomicBool,
}

impl Pool {
    /// Lets `scripts`, whose library must support it, share processes. Only the first call has an effect.
    #[doc(hidden)]
    pub fn allow_sharing(&self, scripts: impl IntoIterator<Item = ScriptSpec>) {
        let tools = &self.shared.dev_tools;
        if tools.inspector.is_none() && tools.recorder.is_none() {
            self.memberships.get_or_init(|| form_groups(scripts));
        }
    }

    /// Calls a script in its shared process. Returns `None` if the call needs a process of `own`, the script's entry.
    pub(super) async fn try_shared_call(
        &self,
        own: &ScriptEntry,
        method: &str,
        params: &Value,
        options: &CallOptions,
        record: &CallRecord,
    ) -> Option<Result<Value, ScriptErrorKind>> {
        let membership = self.find_membership(own, method, options)?;
        let group = &membership.group;

        let script = &own.spec().script;
        let sink = options.log.as_ref().unwrap_or(&self.shared.options.log);
        let log: Arc<dyn LogSink> = Arc::new(MemberLog { sink: Arc::clone(sink), script: script.clone() });
        let fall_back = |flag: &AtomicBool, reason: &str| {
            flag.store(true, Ordering::Relaxed);
            record.set_stderr_excerpt(None);
            log.log(LogLevel::Debug, script, &format!("leaving the shared process: {reason}"));
            None
        };

        let entry = group.entry.get_or_init(|| Arc::new(own.for_group(group.members.clone())));
        let Ok(lease) = options.cancel.run_until_cancelled(self.acquire_live(entry, Some(&log))).await? else {
            return fall_back(&group.has_failed, "it did not start");
        };

        let process = lease.process();
        let route = format!("{}/{method}", membership.index);
        let limit = self.shared.options.limits.call;
        let outcome = tokio::select! {
            biased;
            outcome = process.call_with_record(&route, params, options, limit, record) => outcome,
            () = wait_until_blocked(process) => {
                process.kill();
                return fall_back(&group.has_failed, "it does not respond");
            }
        };

        match &outcome {
            // A mistaken absence would remove the object from the state.
            Ok(response) if response["exists"] == false => {
                fall_back(&membership.has_left, "an object seems to be gone")
            }
            Ok(_) | Err(ScriptErrorKind::CallTimeout { .. }) => Some(outcome),
            Err(_) if options.cancel.is_cancelled() => Some(outcome),
            Err(ScriptErrorKind::Refused { error, .. }) if error.code == METHOD_NOT_FOUND => Some(outcome),
            Err(ScriptErrorKind::Refused { error, .. }) => fall_back(&membership.has_left, &error.message),
            Err(_) => fall_back(&group.has_failed, "the call failed"),
        }
    }

    /// Returns the script's membership, if this call may use the shared process.
    fn find_membership(&self, own: &ScriptEntry, method: &str, options: &CallOptions) -> Option<&Membership> {
        let limit = options.time_limit.or(self.shared.options.limits.call);
        let is_urgent = limit.is_some_and(|limit| limit < MIN_CALL_TIMEOUT);
        if !SHARED_METHODS.contains(&method) || is_urgent || self.is_aborted(options) {
            return None;
        }

        let membership = self.memberships.get()?.get(own.spec())?;
        if membership.has_left.load(Ordering::Relaxed) || membership.group.has_failed.load(Ordering::Relaxed) {
            return None;
        }

        // After a write, the script's own process costs nothing more, and has the current connections and caches.
        if own.process_count() > 0 {
            return None;
        }

        let stamp = own.current_stamp().ok()?;
        let is_edited = *membership.stamp.get_or_init(|| stamp.clone()) != stamp;
        (!is_edited).then_some(membership)
    }
}

impl Membership {
    /// Returns the entry of the shared processes, for one member of each group.
    pub(super) fn group_entry(&self) -> Option<&Arc<ScriptEntry>> {
        self.group.entry.get().filter(|_| self.index == 0)
    }
}

/// Groups the scripts by their folders and settings. A script that matches no other gets no membership.
fn form_groups(scripts: impl IntoIterator<Item = ScriptSpec>) -> FxHashMap<ScriptSpec, Membership> {
    let mut by_settings: FxHashMap<ScriptSpec, Vec<ScriptSpec>> = FxHashMap::default();
    for script in scripts {
        if let Some(settings) = shared_settings(&script) {
            by_settings.entry(settings).or_default().push(script);
        }
    }

    let mut memberships = FxHashMap::default();
    for scripts in by_settings.into_values().filter(|scripts| scripts.len() > 1) {
        let members = Members::new(scripts.iter().map(|spec| PathBuf::from(&spec.script)));
        let group = Arc::new(Group { members, entry: OnceLock::new(), has_failed: AtomicBool::new(false) });

        for (index, script) in scripts.into_iter().enumerate() {
            let group = Arc::clone(&group);
            let membership = Membership { group, index, stamp: OnceLock::new(), has_left: AtomicBool::new(false) };
            memberships.insert(script, membership);
        }
    }
    memberships
}

/// Returns the spec with the script's folder in place of its path, or `None` if the script cannot share a process.
fn shared_settings(spec: &ScriptSpec) -> Option<ScriptSpec> {
    let path = Path::new(&spec.script);
    if !path.is_absolute() || spec.fresh || spec.transport == Transport::Http {
        return None;
    }

    // The folder determines which Deno configuration applies.
    let mut settings = ScriptSpec { script: path.parent()?.to_str()?.to_owned(), ..spec.clone() };
    settings.permissions.allow.sort();
    settings.permissions.deny.sort();
    Some(settings)
}

/// Completes once the process stops responding.
async fn wait_until_blocked(process: &ScriptProcess) {
    loop {
        tokio::time::sleep(PING_INTERVAL).await;

        if tokio::time::timeout(PING_TIMEOUT, process.ping()).await.is_err() {
            return;
        }
    }
}

/// Attributes the output of a shared process to the script that is being called.
struct MemberLog {
    sink: Arc<dyn LogSink>,
    script: String,
}

impl LogSink for MemberLog {
    fn log(&self, level: LogLevel, _: &str, message: &str) {
        self.sink.log(level, &self.script, message);
    }
}
