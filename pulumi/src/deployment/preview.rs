//! Tells an update which resources its preview kept: those that it showed as unchanged or updated in place.
//!
//! In a plain `pulumi up`, one engine process runs the preview and the update, with new plugin processes for each. They
//! share the file `PULUMI_HOME/denobridge/previews/ENGINE`, which has one line of JSON for each result.
//!
//! Check and Diff do not state whether they belong to a preview. Every process therefore writes its results, and reads
//! the file only once, before its first write. A process that finds a result for one of its resources runs the update.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use denobridge_process::inspect;

use super::digest::Digest;
use super::records::{DAY, age};

/// One process's access to the record. The default value stands for a command without a preview.
#[derive(Default)]
pub(crate) struct PreviewRecord {
    path: Option<PathBuf>,
    /// `None` if the file cannot be opened. The update then runs as it does without a preview.
    file: OnceLock<Option<RecordFile>>,
}

struct RecordFile {
    writer: File,
    /// Whether each resource was kept, by the hash of its URN.
    earlier: HashMap<Digest, bool>,
}

impl PreviewRecord {
    /// Returns the record of the engine that started this process.
    pub(super) fn of_parent_process(pulumi_home: &Path) -> Self {
        let dir = pulumi_home.join("denobridge").join("previews");
        let path = parent_digest().map(|engine| dir.join(engine.to_string()));

        Self { path, ..Self::default() }
    }

    pub(crate) fn was_kept(&self, urn: &str) -> bool {
        self.file().is_some_and(|file| file.earlier.get(&Digest::from_parts([urn])) == Some(&true))
    }

    pub(crate) fn mark_kept(&self, urn: &str) {
        self.append(urn, true);
    }

    /// Overrides [`Self::mark_kept`]. An option such as `replaceWith` replaces a resource despite its diff.
    pub(crate) fn mark_replaced(&self, urn: &str) {
        self.append(urn, false);
    }

    fn append(&self, urn: &str, is_kept: bool) {
        let Some(file) = self.file() else { return };

        let entry = serde_json::json!([Digest::from_parts([urn]), is_kept]);
        let _ = (&file.writer).write_all(format!("{entry}\n").as_bytes());
    }

    fn file(&self) -> Option<&RecordFile> {
        self.file.get_or_init(|| RecordFile::open(self.path.as_ref()?).ok()).as_ref()
    }
}

impl RecordFile {
    fn open(path: &Path) -> io::Result<Self> {
        if let Some(dir) = path.parent().filter(|_| !path.exists()) {
            fs::create_dir_all(dir)?;
            remove_expired(dir)?;
        }

        let writer = File::options().create(true).append(true).open(path)?;

        // Another process may still be writing the last line.
        let text = fs::read_to_string(path)?;
        let earlier = text.lines().filter_map(|line| serde_json::from_str::<(Digest, bool)>(line).ok()).collect();

        Ok(Self { writer, earlier })
    }
}

/// Identifies the parent process, even after its ID is reused.
fn parent_digest() -> Option<Digest> {
    let id = inspect::parent_id()?;
    let start_time = inspect::start_time(id)?;

    // Linux counts start times from the boot, and CI systems restore a cached home folder on freshly booted machines.
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();

    Some(Digest::from_parts([id.to_string(), start_time.to_string(), boot]))
}

/// Removes old records. No plugin outlives its engine, so none can remove its own.
fn remove_expired(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)?.flatten() {
        if age(&entry.path()) > Some(DAY) {
            let _ = fs::remove_file(entry.path());
        }
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_later_processes_see_results() {
        let home = tempfile::tempdir().unwrap();
        let preview = PreviewRecord::of_parent_process(home.path());
        preview.mark_kept("database");
        preview.mark_kept("key");
        preview.mark_replaced("key");

        assert!(!preview.was_kept("database"));

        let update = PreviewRecord::of_parent_process(home.path());
        update.mark_kept("key");

        assert!(update.was_kept("database"));
        assert!(!update.was_kept("key"));
        assert!(!update.was_kept("new"));
    }

    #[test]
    fn new_record_removes_only_expired_ones() {
        let dir = tempfile::tempdir().unwrap();
        let old = File::create(dir.path().join("old")).unwrap();
        old.set_modified(std::time::SystemTime::now() - DAY * 2).unwrap();
        File::create(dir.path().join("running")).unwrap();

        RecordFile::open(&dir.path().join("new")).unwrap();

        assert!(!dir.path().join("old").exists());
        assert!(dir.path().join("running").exists());
    }
}
