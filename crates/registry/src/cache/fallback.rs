//! Stores install records elsewhere if the provider cache is read-only, to avoid rehashing providers at every start.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::InstallRecord;
use crate::hashes::Checksum;

/// An optional directory for records that cannot be written to the provider cache.
///
/// These records are only used to avoid rehashing unchanged files. They never define the expected checksums.
#[derive(Clone, Debug, Default)]
pub(crate) struct FallbackStore(pub(crate) Option<PathBuf>);

impl FallbackStore {
    /// Reads the fallback copy of the record at `primary`. Returns an empty record if there is no copy.
    pub(super) fn read(&self, primary: &Path) -> InstallRecord {
        self.path(primary).and_then(|path| InstallRecord::read(&path)).unwrap_or_default()
    }

    /// Writes a record to `primary`, or to this folder if that fails.
    pub(super) fn write(&self, primary: &Path, record: &InstallRecord) {
        if write(primary, record).is_err()
            && let Some(path) = self.path(primary)
            && self.read(primary) != *record
        {
            // If this fails too, the next run hashes the files again.
            let _ = write(&path, record);
        }
    }

    fn path(&self, primary: &Path) -> Option<PathBuf> {
        Some(self.0.as_ref()?.join(record_file_name(primary)))
    }
}

/// Returns the file name of a record that is keyed by `path`.
pub(super) fn record_file_name(path: &Path) -> String {
    format!("{}.json", Checksum::of(path.as_os_str().as_encoded_bytes()))
}

fn write(path: &Path, record: &InstallRecord) -> io::Result<()> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    record.write(path)
}
