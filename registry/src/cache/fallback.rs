//! Stores records that a read-only provider cache cannot, so that a provider is not hashed at every start.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::Record;
use crate::hashes::Sum;

/// An optional second folder for records. Its records only save hashing; they never define the expected checksums.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fallback(pub(crate) Option<PathBuf>);

impl Fallback {
    /// The record stored in place of `primary`, or an empty record.
    pub(super) fn read(&self, primary: &Path) -> Record {
        self.path(primary).and_then(|path| Record::read(&path)).unwrap_or_default()
    }

    /// Writes a record to `primary`, or to this folder if that fails.
    pub(super) fn write(&self, primary: &Path, record: &Record) {
        if write(primary, record).is_err()
            && let Some(path) = self.path(primary)
            && self.read(primary) != *record
        {
            // If this fails too, the next run hashes the files again.
            let _ = write(&path, record);
        }
    }

    fn path(&self, primary: &Path) -> Option<PathBuf> {
        Some(self.0.as_ref()?.join(record_name(primary)))
    }
}

/// The file name of a record that is keyed by `path`.
pub(super) fn record_name(path: &Path) -> String {
    format!("{}.json", Sum::of(path.as_os_str().as_encoded_bytes()))
}

fn write(path: &Path, record: &Record) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    record.write(path)
}
