//! Lists and evicts the files in one subfolder of the cache, which other processes may change at any time.

use std::cmp::Reverse;
use std::fs::{self, DirEntry};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use denobridge_registry::Checksum;

/// A subfolder of the cache.
pub(super) struct CacheDir(pub PathBuf);

/// A file that denobridge wrote.
pub(super) struct CachedFile {
    path: PathBuf,
    /// The digest at the start of the file name.
    pub digest: Checksum,
    pub size: u64,
    modified: SystemTime,
}

impl CacheDir {
    pub(super) fn path(&self) -> &Path {
        &self.0
    }

    /// Lists entries and unfinished writes. Other files are ignored, because the user may choose any cache folder.
    pub(super) fn files(&self) -> io::Result<Vec<CachedFile>> {
        match fs::read_dir(&self.0) {
            Ok(entries) => Ok(entries.flatten().filter_map(|entry| CachedFile::from_entry(&entry)).collect()),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            Err(error) => Err(error),
        }
    }

    /// Removes the least recently modified files until the rest fit in `max_bytes`.
    pub(super) fn shrink_to(&self, max_bytes: u64) -> io::Result<()> {
        let mut files = self.files()?;
        files.sort_by_key(|file| Reverse(file.modified));

        let mut total = 0_u64;
        for file in files {
            total = total.saturating_add(file.size);
            if total > max_bytes {
                file.remove()?;
            }
        }
        Ok(())
    }
}

impl CachedFile {
    fn from_entry(entry: &DirEntry) -> Option<Self> {
        let path = entry.path();
        if !matches!(path.extension()?.to_str()?, "schema" | "json" | "tmp") {
            return None;
        }

        let stem = path.file_stem()?.to_str()?;
        let digest = Checksum::parse(stem.split('-').next()?)?;

        let metadata = entry.metadata().ok().filter(fs::Metadata::is_file)?;
        Some(Self { path, digest, size: metadata.len(), modified: metadata.modified().ok()? })
    }

    /// Removes the file. Processes that have it open can still read it.
    pub(super) fn remove(&self) -> io::Result<()> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }
}
