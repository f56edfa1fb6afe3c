//! Detects changes to a file without reading it.

use std::fs::Metadata;

use serde::{Deserialize, Serialize};

/// File metadata used to detect changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileStamp {
    size: u64,
    /// The device and inode, where available.
    identity: Option<(u64, u64)>,
    /// The modification time and, where available, the status change time, in seconds and nanoseconds.
    times: Vec<(i64, i64)>,
}

impl FileStamp {
    /// Captures the state of a file.
    #[must_use]
    #[cfg(unix)]
    pub fn of(file: &Metadata) -> Self {
        use std::os::unix::fs::MetadataExt as _;
        let times = vec![(file.mtime(), file.mtime_nsec()), (file.ctime(), file.ctime_nsec())];
        Self { size: file.len(), identity: Some((file.dev(), file.ino())), times }
    }

    /// Captures the state of a file.
    #[must_use]
    #[cfg(windows)]
    pub fn of(file: &Metadata) -> Self {
        use std::os::windows::fs::MetadataExt as _;
        let time = |ticks: u64| (i64::try_from(ticks).unwrap_or(i64::MAX), 0);
        Self { size: file.len(), identity: None, times: vec![time(file.last_write_time()), time(file.creation_time())] }
    }

    /// Captures the state of a file.
    #[must_use]
    #[cfg(not(any(unix, windows)))]
    pub fn of(file: &Metadata) -> Self {
        Self { size: file.len(), identity: None, times: Vec::new() }
    }
}
