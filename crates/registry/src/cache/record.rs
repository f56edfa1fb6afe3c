//! The checksum of each installed file, with the file's metadata at the time of hashing.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write as _};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::entry_path::EntryPath;
use super::unpack::{ArchiveHashes, hash_file};
use crate::error::InstallError;
use crate::hashes::{Checksum, PackageHash};
use crate::stamp::FileStamp;

/// The format version. Records of other versions are ignored.
const FORMAT_VERSION: u32 = 1;

/// The checksums and metadata of an installed provider's files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct InstallRecord {
    form: u32,
    /// The hash of the source archive, if any.
    pub(crate) archive: Option<PackageHash>,
    /// The known hashes for all platforms.
    pub(crate) hashes: Vec<PackageHash>,
    /// Whether `hashes` came from a registry's checksum list.
    #[serde(default)]
    pub(crate) covers_all_platforms: bool,
    /// The `h1:` hash of the source archive's entries, if any.
    #[serde(default)]
    hash_of_entries: Option<PackageHash>,
    files: BTreeMap<EntryPath, FileRecord>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct FileRecord {
    sum: Checksum,
    stamp: FileStamp,
}

/// How files compare to their record.
pub(super) enum Freshness {
    Unchanged,
    /// Only metadata changed. Contains the updated record.
    MetadataChanged(InstallRecord),
    Changed(String),
}

impl InstallRecord {
    /// Creates a record from known checksums.
    pub(super) fn from_contents(contents: ArchiveHashes, dir: &Path) -> Result<Self, InstallError> {
        let mut files = BTreeMap::new();
        for (name, sum) in contents.files {
            let path = name.to_path(dir);
            let metadata = path.symlink_metadata().map_err(InstallError::io(path))?;
            files.insert(name, FileRecord { sum, stamp: FileStamp::of(&metadata) });
        }

        Ok(Self { form: FORMAT_VERSION, files, hash_of_entries: Some(contents.hash_of_entries), ..Self::default() })
    }

    /// Reads the record at `path`. Returns `None` if it is missing, invalid or in another format version.
    pub(super) fn read(path: &Path) -> Option<Self> {
        let json = fs::read(path).ok()?;
        let record: Self = serde_json::from_slice(&json).ok()?;
        (record.form == FORMAT_VERSION).then_some(record)
    }

    /// Writes the record atomically.
    pub(super) fn write(&self, path: &Path) -> io::Result<()> {
        let dir = path.parent().unwrap_or(Path::new("."));
        let mut builder = tempfile::Builder::new();
        builder.prefix(".record-");

        // Other users of a shared cache must be able to read the record.
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o644));

        let mut file = builder.tempfile_in(dir)?;
        serde_json::to_writer(&mut file, self)?;
        file.flush()?;
        file.as_file().sync_all()?;

        file.persist(path)?;
        Ok(())
    }

    /// Returns the `h1:` hash of the files.
    pub(crate) fn content_hash(&self) -> PackageHash {
        PackageHash::from_entries(self.files.iter().map(|(name, file)| (name.as_bytes(), file.sum)))
    }

    /// Returns the archive and content hashes of this installation, excluding those of other platforms.
    pub(crate) fn package_hashes(&self) -> Vec<PackageHash> {
        self.archive.into_iter().chain([self.content_hash()]).collect()
    }

    /// Returns every hash that identifies this installation.
    pub(crate) fn accepted_hashes(&self) -> Vec<PackageHash> {
        let mut hashes = self.package_hashes();
        if let Some(hash) = self.hash_of_entries {
            hashes.push(hash);
        }
        hashes.dedup();
        hashes
    }

    /// Compares a folder with the record, reading only files whose metadata changed.
    pub(super) fn compare(&self, dir: &Path, fallback: &Self) -> Result<Freshness, InstallError> {
        let (current, has_changed) = self.refresh(dir, fallback)?;
        if !has_changed {
            return Ok(Freshness::Unchanged);
        }

        for (name, expected) in &self.files {
            let Some(actual) = current.files.get(name) else {
                return Ok(Freshness::Changed(format!("{name} is missing")));
            };
            if actual.sum != expected.sum {
                let change = format!("{name} has SHA-256 {}, expected {}", actual.sum, expected.sum);
                return Ok(Freshness::Changed(change));
            }
        }

        match current.files.keys().find(|name| !self.files.contains_key(*name)) {
            Some(name) => Ok(Freshness::Changed(format!("{name} was added"))),
            None => Ok(Freshness::MetadataChanged(current)),
        }
    }

    /// Returns the folder's current record and whether it changed. A file is hashed only if neither this
    /// record nor `fallback` has its current metadata.
    pub(super) fn refresh(&self, dir: &Path, fallback: &Self) -> Result<(Self, bool), InstallError> {
        let mut names = Vec::new();
        list_files(dir, &EntryPath::default(), &mut names)?;

        let mut current = Self { form: FORMAT_VERSION, files: BTreeMap::new(), ..self.clone() };
        for name in names {
            let path = name.to_path(dir);
            // Follow symbolic links, as execution does.
            let metadata = path.metadata().map_err(InstallError::io(&path))?;
            let stamp = FileStamp::of(&metadata);

            // Reuse a recorded checksum if the file's metadata has not changed since it was hashed.
            let cached = [self, fallback]
                .into_iter()
                .filter_map(|record| record.files.get(&name))
                .find(|file| file.stamp == stamp);
            let sum = match cached {
                Some(cached) => cached.sum,
                None => {
                    let mut file = fs::File::open(&path).map_err(InstallError::io(&path))?;
                    hash_file(&mut file).map_err(InstallError::io(&path))?
                }
            };
            current.files.insert(name, FileRecord { sum, stamp });
        }

        let has_changed = current.files != self.files;
        Ok((current, has_changed))
    }
}

/// Recursively appends the paths of the files in `dir` to `names`.
fn list_files(dir: &Path, prefix: &EntryPath, names: &mut Vec<EntryPath>) -> Result<(), InstallError> {
    let io_error = |error| InstallError::io(dir)(error);

    for entry in fs::read_dir(dir).map_err(io_error)? {
        let entry = entry.map_err(io_error)?;
        let name = prefix.join(&entry.file_name());
        if entry.file_type().map_err(io_error)?.is_dir() {
            list_files(&entry.path(), &name, names)?;
        } else {
            names.push(name);
        }
    }

    Ok(())
}
