//! Private files in the temporary directory, which the plugin processes of one deployment share.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use serde::Serialize;
use serde::de::DeserializeOwned;
use tempfile::NamedTempFile;

use super::digest::Digest;

/// The path for a kind of file. `deployment` is a string that only the processes of one deployment have in common.
pub(super) fn path(kind: &str, deployment: &str) -> PathBuf {
    std::env::temp_dir().join(format!("denobridge-{kind}-{}", Digest::from_parts([deployment])))
}

/// Reads a file. Returns `None` if it is missing or invalid, or belongs to another user.
pub(super) fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    fs::symlink_metadata(path).ok().filter(|file| file.is_file() && is_owned_by_user(file))?;
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

/// Replaces a file atomically. Only the current user can read it.
pub(super) fn write(path: &Path, content: &impl Serialize) -> io::Result<()> {
    let mut file = NamedTempFile::new()?;
    file.write_all(&serde_json::to_vec(content)?)?;
    file.persist(path)?;
    Ok(())
}

#[cfg(unix)]
fn is_owned_by_user(file: &fs::Metadata) -> bool {
    std::os::unix::fs::MetadataExt::uid(file) == rustix::process::geteuid().as_raw()
}

/// On Windows, each user has a separate temporary directory.
#[cfg(not(unix))]
fn is_owned_by_user(_: &fs::Metadata) -> bool {
    true
}
