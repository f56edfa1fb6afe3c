//! Decides what a create does about the records of interrupted creates with the same props.

use std::sync::Arc;
use std::time::{Duration, Instant};

use denobridge_core::cty::Value;
use denobridge_core::{Diagnostic, Diagnostics};
use denobridge_deno::lifecycle::{Finds, Lifecycle};
use denobridge_framework::Context;
use denobridge_hosts::tool::Tool;

use super::messages::Doubt;
use super::recording::Recording;
use super::search::{Found, Match, inspect, search};
use super::{Comparison, ensure_adoptable, messages};
use crate::client::Script;
use crate::client::ownership::Owner;
use crate::client::ownership::records::{Record, RecordKey, digest};
use crate::lifecycle::object::props_json;

/// The entry of `DENOBRIDGE_ADOPT` that stands for the objects of all recorded creates.
pub(super) const INTERRUPTED: &str = "interrupted";

/// How long to wait for the provider of a killed tool, which ends by itself after about six seconds.
const ORPHAN_TIMEOUT: Duration = Duration::from_secs(10);
const ORPHAN_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A create whose props are known.
pub(super) struct Subject<'s, C> {
    pub context: &'s Context,
    pub script: &'s Script,
    pub lifecycle: Lifecycle,
    pub config: &'s Value,
    pub planned: &'s Value,
    pub compare: &'s C,
}

/// The way in which a create continues.
#[derive(Default)]
pub(super) struct Resumption {
    /// The object of an interrupted create, if this one adopts it.
    pub found: Option<Box<Match>>,
    /// `None` if the create is not recorded.
    pub recording: Option<Arc<Recording>>,
}

/// The meaning of a record for a create.
enum Verdict {
    /// The state has the object.
    Obsolete,
    /// An object may exist, but cannot be adopted.
    Doubtful(Doubt),
    Adoptable(Box<Match>),
}

impl<C: Fn(Value) -> F, F: Future<Output = Result<Comparison, Diagnostics>>> Subject<'_, C> {
    /// Returns `None` if no record could be of use.
    fn key(&self) -> Option<RecordKey> {
        let ownership = &self.script.runner.ownership;
        let scope = ownership.scope(self.context.call(), self.script).filter(|_| self.lifecycle.reads)?;

        let [configured, sent] = [self.config, self.planned].map(|object| {
            let mut props = props_json(object);
            props.sort_all_objects();
            digest(&[&props.to_string()])
        });
        Some(RecordKey { scope, configured, sent })
    }

    fn is_requested(&self) -> bool {
        self.script.runner.adopted_types.split(',').any(|entry| entry.trim() == INTERRUPTED)
    }

    async fn search(&self) -> Result<Found, Diagnostics> {
        search(self.context, self.script, self.config, self.planned, self.compare, &mut Diagnostics::new()).await
    }

    /// Returns a warning for each object that the create may adopt.
    pub(super) async fn announce(&self) -> Diagnostics {
        let records = self.key().map(|key| self.script.runner.ownership.records.interrupted(&key));

        let mut warnings = Diagnostics::new();
        for record in records.unwrap_or_default() {
            if (self.is_requested() || !record.entry.answered)
                && let Ok(Verdict::Adoptable(found)) = self.examine(&record).await
            {
                warnings.push(messages::resumption_warning(&found.id, &found.comparison));
            }
        }
        warnings
    }

    /// Uses up the matching records, until one has an effect.
    ///
    /// # Errors
    /// Fails once for a record whose object the create could duplicate.
    pub(super) async fn resume(&self) -> Result<Resumption, Diagnostics> {
        let Some(key) = self.key() else { return Ok(Resumption::default()) };
        let ownership = &self.script.runner.ownership;
        let records = &ownership.records;
        let proceed = |found, earlier, told| {
            Ok(Resumption { found, recording: Some(Recording::new(Arc::clone(records), key.clone(), earlier, told)) })
        };

        // A script without `delete` never owns an object.
        if self.lifecycle.deletes {
            self.wait_for_orphan(&key).await?;
        }

        let mut told = Vec::new();
        for record in records.interrupted(&key) {
            let has_same_props = record.has_props_of(&key);
            let Some(record) = records.claim(&key, record) else { continue };

            match self.examine(&record).await? {
                Verdict::Adoptable(found) => return proceed(Some(found), Some(record), Vec::new()),
                Verdict::Obsolete => record.remove(),
                _ if !self.lifecycle.deletes || self.would_refuse(&record, has_same_props).await => {
                    return proceed(None, Some(record), told);
                }
                // The user has asked for this object, so a new one is not what they expect.
                Verdict::Doubtful(Doubt::Missing) if self.is_requested() => {
                    return Err(self.stop_once(record, Doubt::Missing));
                }
                Verdict::Doubtful(doubt) if !record.entry.told => return Err(self.stop_once(record, doubt)),
                Verdict::Doubtful(_) => told.push(record),
            }
        }
        proceed(None, None, told)
    }

    /// Waits while the provider of a killed tool has an equal create, whose record it may still change.
    async fn wait_for_orphan(&self, key: &RecordKey) -> Result<(), Diagnostic> {
        let deadline = Instant::now() + ORPHAN_TIMEOUT;

        while let Some(process) = self.script.runner.ownership.records.find_orphan(key) {
            if Instant::now() >= deadline || self.context.call().cancellation().is_cancelled() {
                return Err(messages::orphan_error(process));
            }
            tokio::time::sleep(ORPHAN_POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Returns the errors that stop this run for a record, and lets the next run proceed.
    fn stop_once(&self, record: Record, doubt: Doubt) -> Diagnostics {
        let ownership = &self.script.runner.ownership;
        let errors = messages::interrupted_errors(self.script, record.entry.id.as_deref(), doubt);

        // The user may not see the errors of an interrupted run.
        if self.context.call().cancellation().is_cancelled() {
            return errors;
        }

        // Pulumi may kill a plugin instead of ending it. Terraform prints no error before its end.
        if ownership.tool() == Tool::Pulumi {
            record.mark_told();
        } else {
            ownership.records.add_stopped(record);
        }
        errors
    }

    /// Returns `true` if the script's own test for an existing object covers that of the record.
    async fn would_refuse(&self, record: &Record, has_same_props: bool) -> bool {
        if self.lifecycle.finds == Finds::Never {
            return false;
        }
        let Some(id) = &record.entry.id else { return has_same_props };

        match self.search().await {
            Ok(Found::Match(found)) => found.id == *id,
            Ok(Found::Nothing | Found::Different(_)) => false,
            Err(_) => has_same_props,
        }
    }

    /// # Errors
    /// Fails if the user has asked for an adoption that is not possible.
    async fn examine(&self, record: &Record) -> Result<Verdict, Diagnostics> {
        let Self { context, script, lifecycle, config, planned, compare } = *self;
        let is_requested = self.is_requested();

        let found = match &record.entry.id {
            Some(id) => inspect(context, script, id.clone(), planned, compare).await,
            None if is_requested && lifecycle.finds != Finds::Never => self.search().await,
            None => return Ok(Verdict::Doubtful(Doubt::Unproven)),
        };
        let id = match (&found, &record.entry.id) {
            (_, Some(id)) => id,
            (Ok(Found::Match(found)), None) => &found.id,
            (_, None) => return Ok(Verdict::Doubtful(Doubt::Unproven)),
        };

        match script.runner.ownership.current_owner(context.call(), script, id).await {
            Ok(Owner::Nobody) => {}
            Ok(_) => return Ok(Verdict::Obsolete),
            Err(reason) if is_requested => return Err(messages::unreadable_state_error(script, id, reason).into()),
            Err(_) => return Ok(Verdict::Doubtful(Doubt::Unproven)),
        }

        let doubt = match found {
            // A new object may not be visible yet, or may belong to another account.
            Ok(Found::Nothing) => Doubt::Missing,
            Ok(Found::Match(found)) if is_requested => {
                ensure_adoptable(&found, config, lifecycle)?;
                return Ok(Verdict::Adoptable(found));
            }
            Ok(Found::Different(id)) if is_requested => {
                return Err(messages::refusal(&id, "it differs in a prop that forces replacement").into());
            }
            Err(errors) if is_requested => return Err(errors),
            Err(errors) => Doubt::Unreadable(errors),
            Ok(Found::Match(found)) if found.comparison.loses_outputs => Doubt::Incomplete,
            Ok(Found::Match(found))
                if lifecycle.updates && !record.entry.answered && found.comparison.changed.is_empty() =>
            {
                return Ok(Verdict::Adoptable(found));
            }
            Ok(Found::Match(_) | Found::Different(_)) => Doubt::Unproven,
        };
        Ok(Verdict::Doubtful(doubt))
    }
}
