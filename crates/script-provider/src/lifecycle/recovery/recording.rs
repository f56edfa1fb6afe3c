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
}

enum Progress {
    /// Nothing was written. The create may have claimed the record of an interrupted one.
    Pending(Option<Record>),
    Writing(Record),
    Failed(io::Error),
}

impl Recording {
    pub(super) fn new(records: Arc<Records>, key: RecordKey, earlier: Option<Record>) -> Arc<Self> {
        Arc::new(Self { records, key, progress: Mutex::new(Progress::Pending(earlier)) })
    }

    /// Records how the create has ended: with the `id` that the tool receives, or without one. If `is_uncertain`, an
    /// object may exist anyway. Returns a warning if the record could not be written.
    pub(super) async fn finish(&self, id: Option<&str>, is_uncertain: bool) -> Option<Diagnostic> {
        if id.is_some() {
            self.will_write();
        }

        let progress = std::mem::replace(&mut *self.progress.lock(), Progress::Pending(None));
        let result = match (progress, id) {
            (Progress::Pending(_), _) => Ok(()),
            (Progress::Failed(error), _) => Err(error),
            (Progress::Writing(record), Some(id)) => self.answer(record, id).await,
            (Progress::Writing(record), None) => {
                if !is_uncertain {
                    record.remove();
                }
                Ok(())
            }
        };

        let error = result.err().filter(|_| self.records.is_first_warning())?;
        Some(messages::unrecorded_warning(&error))
    }

    /// Returns `true` if the create has claimed the record of an interrupted one, and has not written yet.
    pub(super) fn has_earlier(&self) -> bool {
        matches!(*self.progress.lock(), Progress::Pending(Some(_)))
    }

    /// Keeps later runs from repeating a failed adoption unasked. The next one stops once instead.
    pub(super) fn refuse_adoption(&self) {
        if let Progress::Pending(Some(record)) = &mut *self.progress.lock() {
            // A failure removes the record, which also ends the adoptions.
            record.entry.answered = true;
            let _ = record.save(false);
        }
    }

    async fn answer(&self, mut record: Record, id: &str) -> io::Result<()> {
        // If the mark were lost while a reported ID remains, the next run would adopt the object.
        let is_durable = record.entry.id.is_some();

        record.entry.id = Some(id.to_owned());
        record.entry.answered = self.records.is_tool_running();

        let record = tokio::task::spawn_blocking(move || record.save(is_durable).map(|()| record)).await??;
        self.records.add_answered(record);
        Ok(())
    }
}

impl CreateObserver for Recording {
    fn will_write(&self) {
        let mut progress = self.progress.lock();
        let Progress::Pending(earlier) = &*progress else { return };

        // The existence check has passed, so the interrupted create has left no object.
        if let Some(earlier) = earlier {
            earlier.remove();
        }
        *progress = self.records.begin(&self.key).map_or_else(Progress::Failed, Progress::Writing);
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
