//! The private files in which creates are recorded, so that the next run learns of an interrupted one.
//!
//! A record is named `SCOPE.CONFIGURED.SENT.PROCESS.NUMBER`. Each line is a whole [`Entry`], and the last valid one counts. A
//! process holds a lock on `PROCESS.lock` while it runs. That file has its ID and its tool's.
//! No file holds a prop or an output.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, SystemTime};

use denobridge_deno::install::cache_folder;
use denobridge_process::inspect;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::replacements::Replacements;

/// How long a file counts. After that, someone else may well own the object.
const MAX_AGE: Duration = Duration::from_secs(24 * 60 * 60);

/// Identifies the creates that are equal.
#[derive(Clone)]
pub(crate) struct RecordKey {
    /// The hash of the project, the type and the settings.
    pub scope: String,
    /// The hash of the configured props.
    pub configured: String,
    /// The hash of the props with their generated values, which a retry may not repeat.
    pub sent: String,
}

/// Returns a short hash of several texts.
pub(crate) fn digest(parts: &[&str]) -> String {
    hex::encode(&Sha256::digest(serde_json::json!(parts).to_string())[..12])
}

/// The content of a record.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Entry {
    /// The start of the create, in seconds since 1970.
    time: u64,
    pub id: Option<String>,
    /// Whether the tool has received the ID. It may have stored it, and the user may have moved it since.
    pub answered: bool,
    /// Whether a run has stopped because of this record.
    pub told: bool,
}

/// The record of one create.
#[derive(Clone)]
pub(crate) struct Record {
    path: PathBuf,
    pub entry: Entry,
}

impl Record {
    /// Returns `None` if the file is gone or has expired. Without a valid line, the create has no ID.
    fn load(path: PathBuf) -> Option<Self> {
        let text = fs::read(&path).ok()?;
        let last = text.rsplit(|byte| *byte == b'\n').find_map(|line| serde_json::from_slice::<Entry>(line).ok());
        let entry = last.unwrap_or_else(|| Entry { time: now(), ..Entry::default() });

        (now().saturating_sub(entry.time) < MAX_AGE.as_secs()).then_some(Self { path, entry })
    }

    /// Appends the entry. After a failure, the record is removed, because its earlier content could cause an adoption.
    pub(crate) fn save(&self, is_durable: bool) -> io::Result<()> {
        let write = || {
            let mut file = File::options().append(true).create(true).open(&self.path)?;
            file.write_all(format!("\n{}", serde_json::json!(self.entry)).as_bytes())?;
            if is_durable { file.sync_data() } else { Ok(()) }
        };
        write().inspect_err(|_| self.remove())
    }

    pub(crate) fn remove(&self) {
        // A file that remains expires.
        let _ = fs::remove_file(&self.path);
    }

    /// Returns `true` if the create has sent the same props as the one with `key`.
    pub(crate) fn has_props_of(&self, key: &RecordKey) -> bool {
        self.part(2) == key.sent
    }

    /// Marks the record, so that the next run proceeds.
    pub(crate) fn mark_told(mut self) {
        // A failure removes the record, which has the same effect.
        self.entry.told = true;
        let _ = self.save(false);
    }

    /// Returns a part of the file's name.
    fn part(&self, index: usize) -> &str {
        let name = self.path.file_name().and_then(|name| name.to_str());
        name.and_then(|name| name.split('.').nth(index)).unwrap_or_default()
    }
}

fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

/// The records as one process sees them.
pub(crate) struct Records {
    dir: Option<PathBuf>,
    /// The name of this process in the files.
    process: String,
    /// The ID of the tool's process.
    tool: Option<u32>,
    lock: Mutex<Option<File>>,
    count: AtomicU64,
    /// The records of other processes that were there at first use.
    earlier: OnceLock<Mutex<Vec<Record>>>,
    answered: Mutex<Vec<Record>>,
    /// The records whose errors the tool has yet to print.
    stopped: Mutex<Vec<Record>>,
    has_warned: AtomicBool,
    pub(crate) replacements: Replacements,
}

impl Default for Records {
    fn default() -> Self {
        Self::in_folder(cache_folder().map(|cache| cache.join("creates")))
    }
}

impl Records {
    fn in_folder(dir: Option<PathBuf>) -> Self {
        Self {
            replacements: Replacements::new(dir.clone()),
            dir,
            process: hex::encode(rand::random::<[u8; 8]>()),
            tool: inspect::parent_id(),
            lock: Mutex::default(),
            count: AtomicU64::new(0),
            earlier: OnceLock::new(),
            answered: Mutex::default(),
            stopped: Mutex::default(),
            has_warned: AtomicBool::new(false),
        }
    }

    /// Records the start of a create.
    pub(crate) fn begin(&self, key: &RecordKey) -> io::Result<Record> {
        let record = Record { path: self.new_path(key)?, entry: Entry { time: now(), ..Entry::default() } };
        record.save(false).map(|()| record)
    }

    /// Remembers that the tool has received a record's ID, and stores it unless it is killed.
    pub(crate) fn add_answered(&self, record: Record) {
        self.answered.lock().push(record);
    }

    /// Remembers that a create has stopped because of a record. The stop only counts if the tool is not killed.
    pub(crate) fn add_stopped(&self, record: Record) {
        self.stopped.lock().push(record);
    }

    /// Returns `false` once the tool has been killed. It then cannot store a result.
    pub(crate) fn is_tool_running(&self) -> bool {
        inspect::parent_id() == self.tool && self.tool.and_then(inspect::start_time).is_some()
    }

    /// Returns `true` if other processes have left records. Otherwise, no key needs to be computed.
    pub(crate) fn has_earlier(&self) -> bool {
        !self.earlier().lock().is_empty()
    }

    /// Returns `true` if any record may have an ID.
    pub(crate) fn has_ids(&self) -> bool {
        self.has_earlier() || !self.answered.lock().is_empty()
    }

    /// Returns the records that ended processes have left for a key. Those with an unanswered ID come first.
    pub(crate) fn interrupted(&self, key: &RecordKey) -> Vec<Record> {
        let mut records = self.matching(key);
        records.retain(|record| self.has_ended(record));

        // The process may have written more since the first look.
        let mut records: Vec<_> = records.into_iter().filter_map(|record| Record::load(record.path)).collect();
        records.sort_by_key(|record| (record.entry.id.is_none(), record.entry.answered));
        records
    }

    /// Returns the ID of a process that still has a record for `key`, although its tool has been killed.
    pub(crate) fn find_orphan(&self, key: &RecordKey) -> Option<u32> {
        self.matching(key).iter().filter(|record| !self.has_ended(record)).find_map(|record| {
            let owners = fs::read_to_string(lock_path(self.dir.as_ref()?, record.part(3))).ok()?;
            let (process, tool) = owners.split_once(' ')?;

            // Another provider configuration of this run has the same tool.
            let is_orphan = inspect::start_time(tool.parse().ok()?).is_none();
            process.parse().ok().filter(|_| is_orphan)
        })
    }

    fn matching(&self, key: &RecordKey) -> Vec<Record> {
        let is_match = |record: &&Record| (record.part(0), record.part(1)) == (&key.scope, &key.configured);
        self.earlier().lock().iter().filter(is_match).cloned().collect()
    }

    /// Takes a record over for one create. Returns `None` if another create was first.
    pub(crate) fn claim(&self, key: &RecordKey, record: Record) -> Option<Record> {
        let path = self.new_path(key).ok()?;
        fs::rename(&record.path, &path).ok().map(|()| Record { path, ..record })
    }

    /// Removes the records of an object that the tool has shown to know.
    pub(crate) fn forget(&self, scope: &str, id: &str) {
        for records in [self.earlier(), &self.answered] {
            let is_known = |record: &mut Record| record.entry.id.as_deref() == Some(id) && record.part(0) == scope;
            records.lock().extract_if(.., is_known).for_each(|record| record.remove());
        }
    }

    /// Settles the records, if the tool is ending this process in order.
    pub(crate) fn finish(&self) {
        if self.is_tool_running() {
            self.answered.lock().drain(..).for_each(|record| record.remove());
            self.stopped.lock().drain(..).for_each(Record::mark_told);
        }
        self.replacements.finish();
    }

    /// Lets other processes use the remaining records. No create may run afterwards.
    pub(crate) fn release(&self) {
        if let Some(dir) = self.dir.as_ref().filter(|_| self.lock.lock().is_some()) {
            // A file that remains expires.
            let _ = fs::remove_file(lock_path(dir, &self.process));
        }
    }

    /// Returns `true` once.
    pub(crate) fn is_first_warning(&self) -> bool {
        !self.has_warned.swap(true, Ordering::Relaxed)
    }

    /// Returns the path for a new record of this process, which holds its lock from then on.
    fn new_path(&self, key: &RecordKey) -> io::Result<PathBuf> {
        // The first look must not include this process's own records.
        self.earlier();

        let dir = create_folder(self.dir.as_deref())?;
        let mut lock = self.lock.lock();
        if lock.is_none() {
            let mut file = File::options().append(true).read(true).create(true).open(lock_path(dir, &self.process))?;
            if let Some(tool) = self.tool {
                write!(file, "{} {tool}", std::process::id())?;
            }
            file.lock_shared()?;
            *lock = Some(file);
        }

        let number = self.count.fetch_add(1, Ordering::Relaxed);
        Ok(dir.join(format!("{}.{}.{}.{}.{number}", key.scope, key.configured, key.sent, self.process)))
    }

    fn has_ended(&self, record: &Record) -> bool {
        // Another create of this process may be testing the same lock.
        static TEST: Mutex<()> = Mutex::new(());
        let _turn = TEST.lock();

        let Some(dir) = &self.dir else { return false };
        // On NFS, an exclusive lock needs a writable file. A failed test does not prove that the process has ended.
        match File::options().append(true).open(lock_path(dir, record.part(3))) {
            Ok(file) => file.try_lock().is_ok(),
            Err(error) => error.kind() == io::ErrorKind::NotFound,
        }
    }

    /// Lists the folder at first use, and removes the files that have expired.
    fn earlier(&self) -> &Mutex<Vec<Record>> {
        self.earlier.get_or_init(|| {
            let mut records = Vec::new();

            for file in self.dir.iter().flat_map(fs::read_dir).flatten().flatten() {
                let age = file.metadata().and_then(|metadata| metadata.modified()).map(|time| time.elapsed());
                if matches!(age, Ok(Ok(age)) if age >= MAX_AGE) {
                    // Another process may have been first.
                    let _ = fs::remove_file(file.path());
                } else if file.file_name().to_string_lossy().split('.').count() == 5 {
                    records.extend(Record::load(file.path()));
                }
            }
            Mutex::new(records)
        })
    }
}

fn lock_path(dir: &Path, process: &str) -> PathBuf {
    dir.join(format!("{process}.lock"))
}

/// Creates the folder of the records, which only its user can read.
pub(super) fn create_folder(dir: Option<&Path>) -> io::Result<&Path> {
    let dir = dir.ok_or_else(|| io::Error::other("the user has no cache folder"))?;

    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(dir).map(|()| dir)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(props: &str) -> RecordKey {
        RecordKey { scope: "scope".to_owned(), configured: props.to_owned(), sent: "sent".to_owned() }
    }

    #[test]
    fn record_counts_once_after_its_process_has_ended() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Records::in_folder(Some(dir.path().to_owned()));

        let first = open();
        let mut record = first.begin(&key("a")).unwrap();
        let second = open();
        assert!(second.has_earlier() && second.interrupted(&key("a")).is_empty());

        record.entry.id = Some("7".to_owned());
        record.save(false).unwrap();
        first.release();

        assert!(second.interrupted(&key("b")).is_empty());
        let found = second.interrupted(&key("a")).pop().unwrap();
        assert_eq!(found.entry.id.as_deref(), Some("7"));
        assert!(second.claim(&key("a"), found.clone()).is_some() && second.claim(&key("a"), found).is_none());
    }

    #[test]
    fn only_a_process_without_its_tool_is_an_orphan() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Records::in_folder(Some(dir.path().to_owned()));

        let orphan = Records { tool: Some(u32::MAX), ..open() };
        orphan.begin(&key("a")).unwrap();
        assert_eq!([key("a"), key("b")].map(|key| open().find_orphan(&key)), [Some(std::process::id()), None]);

        // A record that another alias has claimed no longer belongs to the killed tool.
        orphan.release();
        let alias = open();
        alias.claim(&key("a"), alias.interrupted(&key("a")).remove(0)).unwrap();
        assert_eq!(open().find_orphan(&key("a")), None);
    }

    #[test]
    fn reads_the_stored_format() {
        let dir = tempfile::tempdir().unwrap();
        let entry = |time: u64| format!("\n{{\"time\":{time},\"id\":\"7\",\"answered\":true,\"told\":false}}");

        fs::write(dir.path().join("scope.torn.sent.gone.0"), entry(now()) + "\n{\"time\":").unwrap();
        fs::write(dir.path().join("scope.empty.sent.gone.1"), "").unwrap();
        fs::write(dir.path().join("scope.old.sent.gone.2"), entry(now() - MAX_AGE.as_secs())).unwrap();

        let records = Records::in_folder(Some(dir.path().to_owned()));
        let ids = |props| Vec::from_iter(records.interrupted(&key(props)).into_iter().map(|record| record.entry.id));
        assert_eq!([ids("torn"), ids("empty"), ids("old")], [vec![Some("7".to_owned())], vec![None], vec![]]);

        records.forget("other scope", "7");
        assert_eq!(ids("torn").len(), 1);
        records.forget("scope", "7");
        assert_eq!(ids("torn").len(), 0);
    }
}
