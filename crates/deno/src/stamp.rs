//! Detects whether a script has changed since its process started.

use crate::command::ConfigurationFile;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// File metadata of a script and its configuration. Changes to imported modules only apply to new processes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ScriptStamp {
    script: Option<FileStamp>,
    configuration: Option<FileStamp>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct FileStamp {
    modified: Option<SystemTime>,
    length: u64,
    /// Device and inode, to detect a file that is replaced within the timestamp resolution.
    identity: (u64, u64),
}

impl ScriptStamp {
    /// Reads the current stamp. Fails with the script's path if it is missing or a directory.
    pub(crate) fn read(script: Option<&Path>, configuration: &ConfigurationFile) -> Result<Self, PathBuf> {
        let script = match script {
            Some(path) => Some(read_file_stamp(path).ok_or_else(|| path.to_owned())?),
            None => None,
        };
        let configuration = match configuration {
            ConfigurationFile::File(path) => read_file_stamp(path),
            ConfigurationFile::Discovered | ConfigurationFile::Off => None,
        };

        Ok(Self { script, configuration })
    }
}

pub(crate) fn read_file_stamp(path: &Path) -> Option<FileStamp> {
    let metadata = path.metadata().ok()?;
    if metadata.is_dir() {
        return None;
    }

    #[cfg(unix)]
    let identity = {
        use std::os::unix::fs::MetadataExt;
        (metadata.dev(), metadata.ino())
    };
    #[cfg(not(unix))]
    let identity = (0, 0);

    Some(FileStamp { modified: metadata.modified().ok(), length: metadata.len(), identity })
}
