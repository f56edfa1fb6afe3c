//! Locks that make script calls run one at a time, across all provider processes of a user.

use std::collections::HashMap;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock, Weak};
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::install::{cache_folder, default_cache_folder};

/// How often to check whether another process has released a lock. A blocking wait could not be cancelled.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// An in-process mutex for each lock name, so that calls in this process acquire a lock in order of arrival.
static QUEUES: LazyLock<Mutex<HashMap<String, Weak<Mutex<()>>>>> = LazyLock::new(Mutex::default);

/// A lock that is held until it is dropped or the process exits.
pub(crate) struct CallLock {
    _files: Vec<LockFile>,
    _guard: OwnedMutexGuard<()>,
}

impl CallLock {
    /// Waits until no other call holds `key`.
    pub(crate) async fn acquire(key: &str) -> io::Result<Self> {
        let name = lock_name(key);
        let guard = get_or_create_queue(&name).await.lock_owned().await;

        loop {
            if let Some(files) = LockFile::try_in_caches(&name)? {
                return Ok(Self { _files: files, _guard: guard });
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until no other call holds any of `keys`. Holds none of them while it waits.
    pub(crate) async fn acquire_all(keys: &[String]) -> io::Result<Vec<Self>> {
        let mut awaited = 0;

        'attempt: while let Some(key) = keys.get(awaited) {
            let mut locks = vec![Self::acquire(key).await?];

            for (index, other) in keys.iter().enumerate().filter(|(_, other)| *other != key) {
                let Some(lock) = Self::try_acquire(other).await? else {
                    awaited = index;
                    continue 'attempt;
                };
                locks.push(lock);
            }
            return Ok(locks);
        }
        Ok(Vec::new())
    }

    async fn try_acquire(key: &str) -> io::Result<Option<Self>> {
        let name = lock_name(key);
        let Ok(guard) = get_or_create_queue(&name).await.try_lock_owned() else { return Ok(None) };

        Ok(LockFile::try_in_caches(&name)?.map(|files| Self { _files: files, _guard: guard }))
    }
}

fn lock_name(key: &str) -> String {
    format!("denobridge-lock-{}", hex::encode(Sha256::digest(key)))
}

async fn get_or_create_queue(name: &str) -> Arc<Mutex<()>> {
    let mut queues = QUEUES.lock().await;
    queues.retain(|_, queue| queue.strong_count() > 0);

    if let Some(queue) = queues.get(name).and_then(Weak::upgrade) {
        return queue;
    }

    let queue = Arc::default();
    queues.insert(name.to_owned(), Arc::downgrade(&queue));
    queue
}

struct LockFile {
    path: PathBuf,
    _file: File,
}

impl LockFile {
    /// Locks the file `name` in the default cache, which all of the user's projects share, and then in the configured
    /// one, which containers may share. Returns `None` if another process holds either.
    fn try_in_caches(name: &str) -> io::Result<Option<Vec<Self>>> {
        let mut caches = vec![default_cache_folder(), cache_folder()];
        caches.dedup();
        Self::try_in_all(&caches, name)
    }

    /// Fails only if no file can be locked.
    fn try_in_all(caches: &[Option<PathBuf>], name: &str) -> io::Result<Option<Vec<Self>>> {
        let mut files = Vec::new();
        let mut failure = None;

        for cache in caches {
            let in_cache = cache.as_ref().map(|cache| Self::try_add(&mut files, &cache.join("locks"), name));

            // Fall back to the temporary directory, because the cache may be read-only.
            let result = match in_cache {
                Some(Ok(is_held)) => Ok(is_held),
                _ => Self::try_add(&mut files, &std::env::temp_dir(), name),
            };
            match result {
                Ok(true) => {}
                Ok(false) => return Ok(None),
                Err(error) => failure = Some(error),
            }
        }

        failure.filter(|_| files.is_empty()).map_or(Ok(Some(files)), Err)
    }

    /// Adds the lock on `name` in `dir` to `files`. Returns `false` if another process holds it.
    fn try_add(files: &mut Vec<Self>, dir: &Path, name: &str) -> io::Result<bool> {
        let path = dir.join(name);

        // A link or a mount can give one folder two paths.
        if files.iter().any(|held| same_file::is_same_file(&held.path, &path).unwrap_or(false)) {
            return Ok(true);
        }

        let file = Self::try_at(path.clone()).or_else(|_| fs::create_dir_all(dir).and_then(|()| Self::try_at(path)))?;
        Ok(file.map(|file| files.push(file)).is_some())
    }

    fn try_at(path: PathBuf) -> io::Result<Option<Self>> {
        loop {
            let file = File::options().append(true).read(true).create(true).open(&path)?;
            match file.try_lock() {
                Ok(()) if is_same_file(&file, &path)? => return Ok(Some(Self { path, _file: file })),
                // The previous holder removed the file after it was opened.
                Ok(()) => {}
                Err(TryLockError::WouldBlock) => return Ok(None),
                Err(TryLockError::Error(error)) => return Err(error),
            }
        }
    }
}

impl Drop for LockFile {
    fn drop(&mut self) {
        if cfg!(unix) {
            // Ignore errors, since a leftover lock file is empty and can be reused.
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Returns `true` if `path` still names `file`. The previous holder removes the file before it releases the lock.
#[cfg(unix)]
fn is_same_file(file: &File, path: &Path) -> io::Result<bool> {
    use std::os::unix::fs::MetadataExt as _;

    let file_metadata = file.metadata()?;
    let Ok(path_metadata) = fs::metadata(path) else { return Ok(false) };

    Ok(file_metadata.dev() == path_metadata.dev() && file_metadata.ino() == path_metadata.ino())
}

#[cfg(not(unix))]
fn is_same_file(_: &File, path: &Path) -> io::Result<bool> {
    path.try_exists()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_lock_excludes_other_handles() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("lock");

        let first = LockFile::try_at(path.clone()).unwrap();
        assert!(first.is_some() && LockFile::try_at(path.clone()).unwrap().is_none());

        drop(first);
        assert!(LockFile::try_at(path.clone()).unwrap().is_some());
        assert_eq!(path.exists(), cfg!(not(unix)));
    }

    #[test]
    fn projects_with_own_caches_share_locks() {
        let dir = tempfile::tempdir().unwrap();
        let lock = |caches: [&str; 2]| LockFile::try_in_all(&caches.map(|it| Some(dir.path().join(it))), "a").unwrap();

        let held = lock(["default", "ann"]).unwrap();
        assert!(lock(["default", "bob"]).is_none());
        assert!(lock(["container", "ann"]).is_none());
        assert!(lock(["container", "bob"]).is_some());

        drop(held);
        assert_eq!(lock(["default", "ann/../default"]).map(|files| files.len()), Some(1));
    }

    #[tokio::test]
    async fn waiting_call_holds_no_key() {
        let keys = ["first", "second"].map(|name| format!("test {} {name}", std::process::id()));
        let second = CallLock::acquire(&keys[1]).await.unwrap();

        let mut all = std::pin::pin!(CallLock::acquire_all(&keys));
        assert!(tokio::time::timeout(POLL_INTERVAL, &mut all).await.is_err());
        assert!(CallLock::try_acquire(&keys[0]).await.unwrap().is_some());

        drop(second);
        let locks = all.await.unwrap();
        assert!(locks.len() == 2 && CallLock::try_acquire(&keys[0]).await.unwrap().is_none());
    }
}
