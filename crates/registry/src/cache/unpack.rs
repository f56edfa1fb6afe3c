//! Hashes and unpacks untrusted archives, with size limits and path traversal checks.
//!
//! The result is the folder that Terraform would create. A symbolic link becomes a regular file that contains the link's
//! target, so no entry can redirect a later one. The last entry with a given name wins.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, Read, Seek as _, SeekFrom, Write};
use std::path::Path;

use digest_io::IoWrapper;
use sha2::{Digest as _, Sha256};
use zip::read::Config;
use zip::unstable::read::ZipIterable;
use zip::{System, ZipArchive};

use super::entry_path::EntryPath;
use crate::error::InstallError;
use crate::executable;
use crate::hashes::{Checksum, PackageHash};
use crate::limits::MAX_PACKAGE_FILES;

/// Reads a provider's archive.
pub(crate) struct Unpacker<'a> {
    /// The archive's URL or path, for messages.
    pub(crate) location: &'a str,
    pub(crate) provider_type: &'a str,
    /// The limit on the total size of the files.
    pub(crate) max_bytes: u64,
}

/// The checksums of an archive's content.
pub(crate) struct ArchiveHashes {
    pub(super) files: BTreeMap<EntryPath, Checksum>,
    /// The `h1:` hash that Terraform computes without unpacking, and that mirrors publish. It covers every entry under its
    /// literal name, so it differs from the hash of the unpacked files if there are directory entries or `./` prefixes.
    pub(super) hash_of_entries: PackageHash,
}

impl ArchiveHashes {
    /// Returns two `h1:` hashes: that of the unpacked files, and that of the archive's entries.
    pub(crate) fn hashes(&self) -> [PackageHash; 2] {
        let files = self.files.iter().map(|(name, checksum)| (name.as_bytes(), *checksum));
        [PackageHash::from_entries(files), self.hash_of_entries]
    }
}

impl Unpacker<'_> {
    /// Hashes the archive's entries, and writes them to `dir` if one is given.
    pub(crate) fn unpack(&self, archive: &mut File, dir: Option<&Path>) -> Result<ArchiveHashes, InstallError> {
        let mut zip = ZipArchive::new(&mut *archive).map_err(|error| self.invalid_archive(error))?;
        if zip.len() > MAX_PACKAGE_FILES {
            return Err(self.invalid_archive(format!("the archive contains more than {MAX_PACKAGE_FILES} files")));
        }

        if let Some(dir) = dir {
            fs::create_dir(dir).map_err(InstallError::io(dir))?;
        }

        // Track checksums both by normalized path and by literal entry name, since each yields a different `h1:` hash.
        let mut files = BTreeMap::new();
        let mut entries = BTreeMap::new();
        let mut bytes_left = self.max_bytes;
        for index in 0..zip.len() {
            let mut entry = zip.by_index(index).map_err(|error| self.invalid_archive(error))?;

            let raw_name = entry.name_raw().to_vec();
            let is_directory = raw_name.ends_with(b"/") || is_directory(entry.system(), entry.external_attributes());

            // Reject unsafe names. Only a directory entry, such as `./`, may normalize to an empty path.
            let name = EntryPath::from_entry_name(&raw_name, cfg!(windows));
            let Some(name) = name.filter(|name| is_directory || !name.as_bytes().is_empty()) else {
                return Err(self.invalid_archive(format!("invalid file name {:?}", String::from_utf8_lossy(&raw_name))));
            };

            let path = dir.map(|dir| name.to_path(dir));
            let checksum = match &path {
                Some(path) if !is_directory => {
                    let is_provider = executable::is_provider_file(&name.to_string(), self.provider_type);
                    let mode = normalize_mode(entry.unix_mode(), is_provider);
                    self.extract_file(&mut entry, path, mode, &mut bytes_left)?
                }
                _ => self.copy_and_hash(&mut entry, &mut io::sink(), Path::new(self.location), &mut bytes_left)?,
            };

            if !is_directory {
                files.insert(name, checksum);
            } else if let Some(path) = path {
                fs::create_dir_all(&path).map_err(InstallError::io(&path))?;
            }
            entries.insert(raw_name, checksum);
        }

        let hash_of_entries = self.hash_entries(archive, &entries)?;
        Ok(ArchiveHashes { files, hash_of_entries })
    }

    /// Computes the `h1:` hash of the archive's entries.
    ///
    /// Terraform hashes a repeated name once per occurrence. `ZipArchive` hides duplicates, so the names are reread.
    fn hash_entries(
        &self,
        archive: &mut File,
        checksums: &BTreeMap<Vec<u8>, Checksum>,
    ) -> Result<PackageHash, InstallError> {
        let mut dir = ZipIterable::try_new(archive, Config::default()).map_err(|error| self.invalid_archive(error))?;

        let mut entries = Vec::new();
        for entry in dir.files().map_err(|error| self.invalid_archive(error))? {
            let entry = entry.map_err(|error| self.invalid_archive(error))?;
            let (name, checksum) = checksums
                .get_key_value(entry.name_raw())
                .ok_or_else(|| self.invalid_archive("the archive has conflicting lists of files"))?;
            entries.push((name.as_slice(), *checksum));
        }

        Ok(PackageHash::from_entries(entries))
    }

    fn extract_file(
        &self,
        entry: &mut impl Read,
        path: &Path,
        mode: u32,
        bytes_left: &mut u64,
    ) -> Result<Checksum, InstallError> {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent).map_err(InstallError::io(parent))?;
        }

        let io_error = |error| InstallError::io(path)(error);
        let mut file = File::create(path).map_err(io_error)?;
        let checksum = self.copy_and_hash(entry, &mut file, path, bytes_left)?;
        set_mode(&file, mode).map_err(io_error)?;

        // Sync before the rename, so that a crash cannot leave a partial installation.
        file.sync_all().map_err(io_error)?;
        Ok(checksum)
    }

    /// Copies and hashes an entry, and subtracts its size from `bytes_left`. `path` is only used in error messages.
    fn copy_and_hash(
        &self,
        reader: &mut impl Read,
        writer: &mut impl Write,
        path: &Path,
        bytes_left: &mut u64,
    ) -> Result<Checksum, InstallError> {
        let mut hasher = Sha256::new();
        let mut buffer = vec![0; 64 * 1024];

        loop {
            let chunk = match reader.read(&mut buffer) {
                Ok(0) => return Ok(Checksum(hasher.finalize().into())),
                Ok(length) => &buffer[..length],
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Err(self.invalid_archive(error)),
            };

            let length = chunk.len() as u64;
            if length > *bytes_left {
                return Err(InstallError::TooLarge { place: self.location.to_owned(), limit: self.max_bytes });
            }
            *bytes_left -= length;

            hasher.update(chunk);
            writer.write_all(chunk).map_err(|error| InstallError::io(path)(error))?;
        }
    }

    fn invalid_archive(&self, reason: impl Display) -> InstallError {
        InstallError::Archive { place: self.location.to_owned(), reason: reason.to_string() }
    }
}

/// Returns `true` if an entry's attributes mark it as a directory, on the systems that Go's `archive/zip` recognizes.
fn is_directory(system: System, attributes: u32) -> bool {
    const S_IFMT: u32 = 0o170_000;
    const S_IFDIR: u32 = 0o040_000;
    const DOS_DIRECTORY: u32 = 0x10;

    match system {
        // The upper 16 bits hold the Unix file mode.
        System::Unix | System::OsDarwin => (attributes >> 16) & S_IFMT == S_IFDIR,
        System::Dos | System::MVS | System::VFAT => attributes & DOS_DIRECTORY != 0,
        _ => false,
    }
}

/// Returns the mode for an extracted file, which its owner can always read and write. `is_executable` adds the
/// executable bits, which archives created on Windows lack.
fn normalize_mode(archived: Option<u32>, is_executable: bool) -> u32 {
    let mode = archived.unwrap_or(0o644) & 0o755 | 0o600;
    if is_executable { mode | 0o755 } else { mode }
}

#[cfg(unix)]
fn set_mode(file: &File, mode: u32) -> io::Result<()> {
    file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(mode))
}

#[cfg(not(unix))]
fn set_mode(_: &File, _: u32) -> io::Result<()> {
    Ok(())
}

/// Hashes a file from the start.
pub(crate) fn hash_file(file: &mut File) -> io::Result<Checksum> {
    file.seek(SeekFrom::Start(0))?;
    let mut hasher = IoWrapper(Sha256::new());
    io::copy(file, &mut hasher)?;
    Ok(Checksum(hasher.0.finalize().into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn normalizes_file_modes() {
        assert_eq!(normalize_mode(Some(0o100_755), false), 0o755);
        assert_eq!(normalize_mode(Some(0o100_444), false), 0o644);
        assert_eq!(normalize_mode(Some(0o106_777), false), 0o755);
        assert_eq!(normalize_mode(None, false), 0o644);
        assert_eq!(normalize_mode(None, true), 0o755);
    }
}
