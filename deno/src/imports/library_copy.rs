//! Decides whether a script runs with its project's copy of the library, or with the embedded one.
//!
//! An unedited copy that Git ignores serves only editors and `deno test`. A fresh clone lacks it, so imports of that copy,
//! and of a missing one, resolve to the embedded library. Any other copy is vendored, and scripts run with it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use denobridge_process::files::write_if_changed;
use parking_lot::Mutex;
use reqwest::Url;
use sha2::{Digest as _, Sha256};

use crate::install::cache_folder;
use crate::library::{self, ALL_EXPORTS, VENDOR_DIR};

/// The file that keeps a copy for editors out of Git. Its comments list the checksums that detect an edit.
pub const GITIGNORE: &str = ".gitignore";

const GITIGNORE_HEADER: &str = "# This copy serves editors and `deno test`. Scripts run with denobridge's own library.";

/// The coarsest resolution of file times, which is that of FAT.
const TIMESTAMP_RESOLUTION: Duration = Duration::from_secs(2);

/// Returns the content of [`GITIGNORE`] for a copy with these files, which have relative paths.
pub fn gitignore(files: &BTreeMap<PathBuf, Vec<u8>>) -> String {
    let mut text = format!("{GITIGNORE_HEADER}\n*\n\n");
    for (path, content) in files {
        text += &format!("# {}  {}\n", checksum(content), path.to_string_lossy().replace('\\', "/"));
    }
    text
}

/// Returns `true` if the copy in `dir` was written for editors.
pub fn is_ignored(dir: &Path) -> bool {
    fs::read_to_string(dir.join(GITIGNORE)).is_ok_and(|text| text.starts_with(GITIGNORE_HEADER))
}

/// Returns `true` if `dir` holds a copy that scripts run with.
pub fn is_vendored(dir: &Path) -> bool {
    if !is_ignored(dir) {
        return dir.join("src").exists() || ALL_EXPORTS.iter().any(|export| dir.join(export.file).exists());
    }

    let listing = fs::read_to_string(dir.join(GITIGNORE)).unwrap_or_default();
    let entries = parse_listing(&listing);

    let marker = unedited_marker(dir, &entries);
    if marker.as_deref().is_some_and(Path::exists) {
        return false;
    }

    let is_edited =
        |(expected, name): &(&str, &str)| fs::read(dir.join(name)).is_ok_and(|content| checksum(&content) != *expected);
    if entries.iter().any(is_edited) {
        return true;
    }

    // Without the marker, the next process reads the files again.
    if let Some(marker) = marker {
        let _ = write_if_changed(&marker, b"");
    }
    false
}

/// Returns the checksum and the relative path of each file in the content of [`GITIGNORE`].
pub fn parse_listing(listing: &str) -> Vec<(&str, &str)> {
    listing.lines().filter_map(|line| line.strip_prefix("# ")?.split_once("  ")).collect()
}

/// Returns the path of the file that marks this version of a copy as unedited, so that its files need not be read.
///
/// Returns `None` if a file is so new that another edit could leave its metadata unchanged.
fn unedited_marker(dir: &Path, entries: &[(&str, &str)]) -> Option<PathBuf> {
    let mut digest = Sha256::new().chain_update(dir.as_os_str().as_encoded_bytes());

    for (expected, name) in entries {
        let metadata = dir.join(name).metadata().ok()?;
        let changed = change_time(&metadata)?;
        if changed.elapsed().ok()? < TIMESTAMP_RESOLUTION {
            return None;
        }

        digest.update(format!("{expected} {name} {} {changed:?}\n", metadata.len()));
    }

    Some(cache_folder()?.join("unedited-copies").join(hex::encode(&digest.finalize()[..16])))
}

/// Returns when a file last changed. On Unix, a tool that restores the modification time cannot hide the change.
fn change_time(metadata: &fs::Metadata) -> Option<SystemTime> {
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt;

        let since_epoch = Duration::new(metadata.ctime().try_into().ok()?, metadata.ctime_nsec().try_into().ok()?);
        SystemTime::UNIX_EPOCH.checked_add(since_epoch)
    }
    #[cfg(not(unix))]
    metadata.modified().ok()
}

/// Returns the checksum of a module. Ignores carriage returns, which Git can add on checkout.
pub fn checksum(content: &[u8]) -> String {
    hex::encode(Sha256::digest(String::from_utf8_lossy(content).replace('\r', "")))
}

/// Returns `true` if the embedded library replaces the copy in `dir`. A process reads each copy only once.
pub(super) fn is_replaced(dir: &Path) -> bool {
    static DECISIONS: Mutex<BTreeMap<PathBuf, bool>> = Mutex::new(BTreeMap::new());

    *DECISIONS.lock().entry(dir.to_owned()).or_insert_with(|| !is_vendored(dir))
}

/// Returns `true` if `path` is part of a copy that the embedded library replaces.
pub fn is_in_replaced_copy(path: &Path) -> bool {
    path.ancestors().any(|dir| dir.ends_with(VENDOR_DIR) && is_replaced(dir))
}

/// Splits the URL of a module in a copy into the copy's folder and the module's path.
pub(super) fn split(url: &str) -> Option<(PathBuf, &str)> {
    let (parent, module) = url.rsplit_once(&format!("/{VENDOR_DIR}/"))?;

    let is_library_module = ALL_EXPORTS.iter().any(|export| export.file == module)
        || module.strip_prefix("src/").is_some_and(|path| denobridge_script_sdk::SOURCES.contains(path));
    if !url.starts_with("file:") || !is_library_module {
        return None;
    }

    let dir = Url::parse(&format!("{parent}/{VENDOR_DIR}")).ok()?;
    Some((dir.to_file_path().ok()?, module))
}

/// Returns the module of the embedded library that replaces the target of an import, if any.
pub(super) fn embedded_module(target: &str) -> Option<&str> {
    match split(target) {
        Some((dir, module)) => is_replaced(&dir).then_some(module),
        None => library::module_for_specifier(target),
    }
}
