//! Lets a process wait for the download of another process, however long that takes.
//!
//! The holder of a lock file keeps changing the file's modification time. Its download has its own timeout, so a waiting
//! process needs to time out only if the holder stops running.

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::{Duration, SystemTime};

use tokio::task::JoinHandle;

use crate::progress;

const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(200);

/// Signals that the holder of a lock file is running, until this value is dropped.
#[derive(Debug)]
pub struct Heartbeat(JoinHandle<()>);

impl Heartbeat {
    /// Starts the heartbeat. Requires a Tokio runtime.
    ///
    /// The file is opened repeatedly, which would release a POSIX record lock but does not affect [`fs::File::lock`].
    #[must_use]
    pub fn start(lock: PathBuf) -> Self {
        Self(tokio::spawn(async move {
            loop {
                // Ignore errors: a missed heartbeat only makes waiting processes time out earlier.
                if let Ok(file) = OpenOptions::new().write(true).open(&lock) {
                    let _ = file.set_modified(SystemTime::now());
                }
                tokio::time::sleep(HEARTBEAT_INTERVAL).await;
            }
        }))
    }
}

impl Drop for Heartbeat {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Waits for `acquire`. Returns `None` if the holder of `lock` has had no heartbeat for a whole period of `limit`.
pub async fn wait<T>(lock: &Path, limit: Duration, acquire: impl Future<Output = T>) -> Option<T> {
    let last_beat = || fs::metadata(lock).and_then(|metadata| metadata.modified()).ok();

    let wait = async {
        let mut acquire = pin!(acquire);
        loop {
            let previous_beat = last_beat();
            match tokio::time::timeout(limit, &mut acquire).await {
                Ok(acquired) => return Some(acquired),
                Err(_) if last_beat() == previous_beat => return None,
                // The lock holder is still running, so wait for another period.
                Err(_) => {}
            }
        }
    };

    progress::waiting("Waiting for another process to finish the download", wait).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn heartbeat_extends_wait_timeout() {
        let lock = tempfile::NamedTempFile::new().unwrap();
        let (path, limit) = (lock.path(), 3 * HEARTBEAT_INTERVAL);
        let heartbeat = Heartbeat::start(path.to_owned());
        assert_eq!(wait(path, limit, tokio::time::sleep(limit + HEARTBEAT_INTERVAL)).await, Some(()));
        drop(heartbeat);
        assert_eq!(wait(path, HEARTBEAT_INTERVAL, std::future::pending::<()>()).await, None);
    }
}
