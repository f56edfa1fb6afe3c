//! Keeps the record of a running create up to date.

use std::io;
use std::sync::Arc;

use denobridge_core::Diagnostic;
use denobridge_deno::object_id::CreateObserver;
use parking_lot::Mutex;

use super::messages;
use crate::client::ownership::records::{Record, RecordKey, Records};

/// The record of one create, from before its first write until its result.
pub(in crate::lifecycle) struct Recording {
    records: Arc<Records>,
    key: RecordKey,
    progress: Mutex<Progress>,
    /// The record of the interrupted create that this one continues.
    earlier: Option<Record>,
    /// The records for which a run has stopped.
    told: Vec<Record>,
}

enum Progress {
    /// Nothing was written.
    Pending,
    Writing(Record),
    Failed(io::Error),
}

/// The way in which a create has ended.
pub(super) enum Ending<'e> {
    /// The tool receives this ID.
    Answered(&'e str),
    /// The call has this ID, but was cancelled. After a second interrupt, the tool discards the result.
    Cancelled(&'e str),
    /// An object may exist, but has no ID.
    Uncertain,
    /// No object exists.
    Failed,
}

impl Recording {
    pub(super) fn new(records: Arc<Records>, key: RecordKey, earlier: Option<Record>, told: Vec<Record>) -> Arc<Self> {
        Arc::new(Self { records, key, progress: Mutex::new(Progress::Pending), earlier, told })
    }

    /// Records how the create has ended. Returns a warning if the record could not be written.
    pub(super) async fn finish(&self, ending: Ending<'_>) -> Option<Diagnostic> {
        // This create's record takes the place of the others.
        if matches!(ending, Ending::Answered(_) | Ending::Cancelled(_)) {
            self.will_write();
            self.earlier.iter().chain(&self.told).for_each(Record::remove);
        }

        let progress = std::mem::replace(&mut *self.progress.lock(), Progress::Pending);
        let result = match (progress, ending) {
            (Progress::Failed(error), _) => Err(error),
            (Progress::Pending, _) | (_, Ending::Uncertain) => Ok(()),
            (Progress::Writing(record), Ending::Answered(id)) => {
                self.answer(record, id).await.map(|record| self.records.add_answered(record))
            }
            (Progress::Writing(record), Ending::Cancelled(id)) => self.answer(record, id).await.map(drop),
            (Progress::Writing(record), Ending::Failed) => {
                record.remove();
                Ok(())
            }
        };

        let error = result.err().filter(|_| self.records.is_first_warning())?;
        Some(messages::unrecorded_warning(&error))
    }

    /// Returns `true` if the create has claimed the record of an interrupted one.
    pub(super) fn has_earlier(&self) -> bool {
        self.earlier.is_some()
    }

    /// Keeps later runs from repeating a failed adoption unasked. The next one stops once instead.
    pub(super) fn refuse_adoption(&self) {
        if let Some(mut record) = self.earlier.clone() {
            // A failure removes the record, which also ends the adoptions.
            record.entry.answered = true;
            let _ = record.save(false);
        }
    }

    async fn answer(&self, mut record: Record, id: &str) -> io::Result<Record> {
        // If the mark were lost while a reported ID remains, the next run would adopt the object.
        let is_durable = record.entry.id.is_some();

        record.entry.id = Some(id.to_owned());
        record.entry.answered = self.records.is_tool_running();

        tokio::task::spawn_blocking(move || record.save(is_durable).map(|()| record)).await?
    }
}

impl CreateObserver for Recording {
    fn will_write(&self) {
        let mut progress = self.progress.lock();
        if matches!(*progress, Progress::Pending) {
            *progress = self.records.begin(&self.key).map_or_else(Progress::Failed, Progress::Writing);
        }
    }

    fn has_id(&self, id: &str) {
        self.will_write();

        let mut progress = self.progress.lock();
        let Progress::Writing(record) = &mut *progress else { return };

        record.entry.id = Some(id.to_owned());
        if let Err(error) = record.save(false) {
            *progress = Progress::Failed(error);
        }
    }
}
