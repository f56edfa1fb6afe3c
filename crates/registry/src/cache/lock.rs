//! Serializes installations between denobridge processes and the Go bridge.
//!
//! The Go bridge uses a POSIX record lock. That lock belongs to the process and is released when any handle of the file
//! closes, so it cannot separate two tasks. denobridge therefore takes its own lock first.

use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::path::Path;
use std::time::Duration;

use denobridge_http::heartbeat::{self, Heartbeat};

use crate::error::InstallError;

/// The polling interval for a held lock.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The exclusive lock on a cache entry. It is released on drop or when the process exits.
#[derive(Debug)]
pub(crate) struct InstallLock {
    _heartbeat: Heartbeat,
    _go_lock: File,
    _lock: File,
}

impl InstallLock {
    pub(super) async fn acquire(path: &Path, go_path: &Path, limit: Duration) -> Result<Self, InstallError> {
        let acquire_both = async {
            let lock = wait_for_lock(path, |file| match file.try_lock() {
                Ok(()) => Ok(true),
                Err(TryLockError::WouldBlock) => Ok(false),
                Err(TryLockError::Error(error)) => Err(error),
            })
            .await?;
            let go_lock = wait_for_lock(go_path, try_go_lock).await?;
            Ok(Self { _heartbeat: Heartbeat::start(path.to_owned()), _go_lock: go_lock, _lock: lock })
        };

        match heartbeat::wait(path, limit, acquire_both).await {
            Some(result) => result,
            None => Err(InstallError::Locked { path: path.to_owned(), limit }),
        }
    }
}

async fn wait_for_lock(path: &Path, try_lock: impl Fn(&File) -> io::Result<bool>) -> Result<File, InstallError> {
    let file = OpenOptions::new()
        .create(true)
        .truncate(false)
        .read(true)
        .write(true)
        .open(path)
        .map_err(InstallError::io(path))?;

    while !try_lock(&file).map_err(InstallError::io(path))? {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(file)
}

/// Tries to acquire a POSIX record lock, the kind of lock that OpenTofu uses. Returns `false` if it is held.
#[cfg(unix)]
fn try_go_lock(file: &File) -> io::Result<bool> {
    use rustix::fs::{FlockOperation, fcntl_lock};

    match fcntl_lock(file, FlockOperation::NonBlockingLockExclusive) {
        Ok(()) => Ok(true),
        Err(rustix::io::Errno::AGAIN | rustix::io::Errno::ACCESS) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

#[cfg(not(unix))]
fn try_go_lock(file: &File) -> io::Result<bool> {
    match file.try_lock() {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}
