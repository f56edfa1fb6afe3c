//! A log of events that the plugin processes of one deployment share.
//!
//! The log is a file of JSON lines in a private temporary directory. Each process appends its own events and reads only
//! the new ones. It also holds a shared lock, so that the first process can discard the log of a killed deployment and
//! the last one can remove the directory. A preview and its update are separate deployments.

use std::fs::{self, DirBuilder, File};
use std::io::{self, BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};

use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};

use super::shared_state::{Event, SharedState};
use crate::deployment::digest::Digest;

/// One process's access to the log. Without a file, events only reach this process.
#[derive(Default)]
pub(crate) struct Journal(Mutex<Inner>);

#[derive(Default)]
struct Inner {
    has_joined: bool,
    file: Option<JournalFile>,
    error: Option<String>,
    state: SharedState,
}

impl Journal {
    /// Opens the log once. `deployment` returns a string that only the processes of one deployment have in common.
    pub(super) fn join(&self, deployment: impl FnOnce() -> String) {
        let mut inner = self.0.lock();
        if inner.has_joined {
            return;
        }

        inner.has_joined = true;
        let name = format!("denobridge-deployment-{}", Digest::from_parts([deployment()]));
        match JournalFile::open(std::env::temp_dir().join(name)) {
            Ok(file) => inner.file = Some(file),
            Err(error) => inner.error = Some(error.to_string()),
        }
    }

    /// Applies any new events and returns the shared state.
    pub(crate) fn state(&self) -> MappedMutexGuard<'_, SharedState> {
        MutexGuard::map(self.0.lock(), |inner| {
            inner.read_new_events();
            &mut inner.state
        })
    }

    pub(crate) fn append(&self, event: Event) {
        let mut inner = self.0.lock();

        if let Some(file) = &mut inner.file {
            // The event is applied when it is read back from the file.
            let Err(error) = file.append(&event) else { return };
            inner.read_new_events();
            inner.fail(&error);
        }

        inner.state.apply(event);
    }

    /// Returns `true` if other processes receive the events.
    pub(super) fn is_shared(&self) -> bool {
        self.0.lock().file.is_some()
    }

    /// Returns the error from opening, reading or writing the log file, if any.
    pub(crate) fn error(&self) -> Option<String> {
        self.0.lock().error.clone()
    }

    /// Closes the file. The state remains for the requests that are still running after a cancellation.
    pub(super) fn leave(&self) {
        let mut inner = self.0.lock();
        inner.read_new_events();
        inner.file = None;
    }
}

impl Inner {
    fn read_new_events(&mut self) {
        while let Some(file) = &mut self.file {
            match file.next_event() {
                Ok(Some(event)) => self.state.apply(event),
                Ok(None) => break,
                Err(error) => self.fail(&error),
            }
        }
    }

    fn fail(&mut self, error: &io::Error) {
        self.file = None;
        self.error = Some(error.to_string());
    }
}

struct JournalFile {
    dir: PathBuf,
    /// A separate file, because a shared lock prevents writes on Windows.
    lock: File,
    writer: File,
    reader: BufReader<File>,
    /// The start of a line that another process is still writing.
    line: Vec<u8>,
}

impl JournalFile {
    fn open(dir: PathBuf) -> io::Result<Self> {
        create_private_dir(&dir)?;
        let path = dir.join("events");

        // Only the first process can take the exclusive lock. That process discards the log of a killed deployment.
        let lock = File::options().create(true).read(true).append(true).open(dir.join("lock"))?;
        if lock.try_lock().is_ok() {
            File::create(&path)?;
            lock.unlock()?;
        }
        lock.lock_shared()?;

        let writer = File::options().create(true).append(true).open(&path)?;
        let reader = BufReader::new(File::open(&path)?);
        Ok(Self { dir, lock, writer, reader, line: Vec::new() })
    }

    fn append(&mut self, event: &Event) -> io::Result<()> {
        let mut line = serde_json::to_vec(event)?;
        line.push(b'\n');
        self.writer.write_all(&line)
    }

    fn next_event(&mut self) -> io::Result<Option<Event>> {
        self.reader.read_until(b'\n', &mut self.line)?;
        if !self.line.ends_with(b"\n") {
            return Ok(None);
        }

        let line = std::mem::take(&mut self.line);
        Ok(Some(serde_json::from_slice(&line)?))
    }
}

impl Drop for JournalFile {
    fn drop(&mut self) {
        // The exclusive lock is only available once every other process has released its shared lock.
        let is_last = self.lock.unlock().is_ok() && self.lock.try_lock().is_ok();
        if is_last {
            let _ = fs::remove_dir_all(&self.dir);
        }
    }
}

#[cfg(unix)]
fn create_private_dir(dir: &Path) -> io::Result<()> {
    use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};

    DirBuilder::new().recursive(true).mode(0o700).create(dir)?;

    let metadata = fs::symlink_metadata(dir)?;
    if metadata.is_dir() && metadata.uid() == rustix::process::geteuid().as_raw() {
        Ok(())
    } else {
        Err(io::Error::other(format!("{} is not a directory of the current user", dir.display())))
    }
}

/// Creates the directory with default permissions. On Windows, each user has a separate temporary directory.
#[cfg(not(unix))]
fn create_private_dir(dir: &Path) -> io::Result<()> {
    DirBuilder::new().recursive(true).create(dir)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replacement::tracking::reach::Reach;

    #[test]
    fn events_outlive_their_writer() {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("journal");
        let mut first = JournalFile::open(dir.clone()).unwrap();
        first.append(&Event::ProbesEnded).unwrap();
        let second = JournalFile::open(dir.clone()).unwrap();
        drop(first);

        let mut third = JournalFile::open(dir.clone()).unwrap();
        assert!(matches!(third.next_event().unwrap(), Some(Event::ProbesEnded)));
        assert!(third.next_event().unwrap().is_none());

        drop((second, third));
        assert!(!dir.exists());
    }

    #[test]
    fn discards_events_of_killed_deployment() {
        let temp = tempfile::tempdir().unwrap();
        fs::write(temp.path().join("events"), "\"ProbesEnded\"\n").unwrap();

        let mut journal = JournalFile::open(temp.path().to_owned()).unwrap();
        assert!(journal.next_event().unwrap().is_none());
    }

    #[test]
    fn reads_dependent_of_version_0_9() {
        let zeros = [0; 16];
        let key = serde_json::json!({ "state": zeros, "urn": zeros, "provider": zeros });
        let line = serde_json::json!({ "DependentKept": {
            "name": "user", "token": "db:index:User", "key": key, "record": null, "was_recorded": false,
            "is_skipped": false, "properties": [], "endangered": "urn", "reach": { "Containing": [[4, zeros]] },
        } });

        let Event::DependentKept(dependent) = serde_json::from_value(line).unwrap() else { panic!("another event") };

        assert_eq!(dependent.token.as_deref(), Some("db:index:User"));
        assert!(matches!(dependent.reach, Reach::Containing(names) if names.len() == 1));
    }

    #[test]
    fn waits_for_end_of_line() {
        let temp = tempfile::tempdir().unwrap();
        let mut journal = JournalFile::open(temp.path().to_owned()).unwrap();

        journal.writer.write_all(b"\"Probes").unwrap();
        assert!(journal.next_event().unwrap().is_none());

        journal.writer.write_all(b"Ended\"\n").unwrap();
        assert!(journal.next_event().unwrap().is_some());
    }
}
