//! Runs several scripts in one process, for a package that asks for it.
//!
//! The scripts are divided into groups once, before the first call. Every call of a script then goes to its group's
//! process. A script that matches no other, or cannot share, has its own process.

mod group;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use rustc_hash::{FxHashMap, FxHashSet};
use tokio::sync::OnceCell;

pub(super) use self::group::Group;
use super::entry::{PoolContext, ProcessLease, ScriptEntry};
use super::{Pool, ScriptSpec};
use crate::error::ScriptErrorKind;
use crate::log::{LogLevel, LogSink};
use crate::process::ScriptCapabilities;
use crate::version::{PRELOAD_MINIMUM, cached_version};

/// The scripts of a pool that may share a process.
pub(super) struct Sharing {
    scripts: FxHashSet<ScriptSpec>,
    members: OnceCell<FxHashMap<ScriptSpec, Member>>,
}

/// A script's place in its group.
pub(super) struct Member {
    /// The entry of the group's process.
    entry: Arc<ScriptEntry>,
    pub(super) index: usize,
}

impl Pool {
    /// Lets `scripts`, whose library must support it, share processes. Only the first call has an effect.
    pub fn allow_sharing(&self, scripts: impl IntoIterator<Item = ScriptSpec>) {
        // The debugger and the permission recorder attribute a process to one script.
        let tools = &self.shared.dev_tools;
        if tools.inspector.is_none() && tools.recorder.is_none() {
            self.sharing.get_or_init(|| Sharing { scripts: scripts.into_iter().collect(), members: OnceCell::new() });
        }
    }

    /// Returns `true` if the calls of a script have gone to a shared process.
    pub fn is_shared(&self, spec: &ScriptSpec) -> bool {
        self.members().is_some_and(|members| members.contains_key(spec))
    }

    pub(super) fn may_share(&self, spec: &ScriptSpec) -> bool {
        self.sharing.get().is_some_and(|sharing| sharing.scripts.contains(spec))
    }

    /// Returns the place of the script that has the entry `own`, or `None` if it has its own process.
    pub(super) async fn find_member(
        &self,
        own: &ScriptEntry,
        caller: Option<&Arc<dyn LogSink>>,
    ) -> Result<Option<&Member>, ScriptErrorKind> {
        let Some(sharing) = self.sharing.get().filter(|sharing| sharing.scripts.contains(own.spec())) else {
            return Ok(None);
        };

        // Boxing keeps the future of an ordinary call small.
        let form = || Box::pin(form_groups(&sharing.scripts, own, caller, &self.shared));
        let members = sharing.members.get_or_try_init(form).await?;
        Ok(members.get(own.spec()))
    }

    /// Returns a log that attributes its lines to the script that has the entry `own`.
    pub(super) fn member_log(&self, own: &ScriptEntry, caller: Option<&Arc<dyn LogSink>>) -> Arc<dyn LogSink> {
        let sink = Arc::clone(caller.unwrap_or(&self.shared.options.log));
        Arc::new(MemberLog { sink, script: own.spec().script.clone() })
    }

    /// Returns the entry of each shared process.
    pub(super) fn group_entries(&self) -> impl Iterator<Item = &Arc<ScriptEntry>> {
        let members = self.members().into_iter().flat_map(FxHashMap::values);
        members.filter(|member| member.index == 0).map(|member| &member.entry)
    }

    fn members(&self) -> Option<&FxHashMap<ScriptSpec, Member>> {
        self.sharing.get()?.members.get()
    }
}

impl Member {
    /// Leases the group's process, once it has loaded and configured the script.
    pub(super) async fn acquire(
        &self,
        pool: &Pool,
        own: &ScriptEntry,
        caller: Option<&Arc<dyn LogSink>>,
    ) -> Result<(ProcessLease, ScriptCapabilities), ScriptErrorKind> {
        let options = &pool.shared.options;
        let log = pool.member_log(own, caller);

        // The script has received no request if the process stops accepting calls before it is loaded.
        loop {
            let lease = self.entry.acquire(Some(&log)).await?.with_caller_log(Some(&log));

            // With an outdated stamp, this call would retire every process that loads the saved script.
            let stamp = own.current_stamp()?;
            let loading = lease.process().load_member(self.index, &stamp, &options.configuration, options.limits.start);

            if let Some(capabilities) = own.unless_configure_threw(loading).await? {
                return Ok((lease, capabilities));
            }
        }
    }
}

async fn form_groups(
    scripts: &FxHashSet<ScriptSpec>,
    caller_entry: &ScriptEntry,
    caller: Option<&Arc<dyn LogSink>>,
    pool: &PoolContext,
) -> Result<FxHashMap<ScriptSpec, Member>, ScriptErrorKind> {
    let mut members = FxHashMap::default();

    // The scripts of a pool have the same Deno.
    let deno = caller_entry.locate_deno(caller.unwrap_or(&pool.options.log)).await?;
    if !cached_version(&deno).await.is_ok_and(|version| version >= PRELOAD_MINIMUM) {
        return Ok(members);
    }

    for (group, specs) in Group::form(scripts) {
        let entry = Arc::new(ScriptEntry::for_group(group, &specs[0], pool.clone())?);

        for (index, spec) in specs.into_iter().enumerate() {
            members.insert(spec, Member { entry: Arc::clone(&entry), index });
        }
    }
    Ok(members)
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

    fn log_process_event(&self, level: LogLevel, _: &str, message: &str) {
        self.sink.log_process_event(level, &self.script, message);
    }

    fn logs_requests(&self) -> bool {
        self.sink.logs_requests()
    }

    fn log_request(&self, _: &str, line: &str) {
        self.sink.log_request(&self.script, line);
    }
}
