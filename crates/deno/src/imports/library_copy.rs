//! A project's copy of the library, which serves editors and `deno test`.
//!
//! Imports of a copy, or of a missing one, resolve to the embedded library. The exception is a stored package, which its
//! user cannot edit: a release, the unpacked scripts of an SDK, a checkout from Git, or one that an earlier version had
//! embedded. It runs the copy that it has.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use denobridge_core::hinted::Hinted;
use denobridge_process::files::without_dots;
use parking_lot::Mutex;
use reqwest::Url;
use sha2::{Digest as _, Sha256};

use crate::library::{self, CONFIG_MODULE, EXPORTS, VENDOR_DIR};
use crate::release::{ReleaseDir, list_files};

/// The file that keeps a copy for editors out of Git. Its comments list the checksums that detect an edit.
pub const GITIGNORE: &str = ".gitignore";

const GITIGNORE_HEADER: &str = "# This copy serves editors and `deno test`. Scripts run with denobridge's own library.";

/// The real paths of the folders that [`mark_stored`] has received.
static STORED_DIRS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// The start of the checksum of every module that a release has had, one on each line. A copy without [`GITIGNORE`]
/// lists no checksums, so only these distinguish an older copy from an edited one.
const RELEASED_MODULES: &str = include_str!("released_modules.txt");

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

/// Returns `true` if `dir` holds a copy that is part of the project, because it lacks [`GITIGNORE`].
pub fn is_committed(dir: &Path) -> bool {
    !is_ignored(dir) && (dir.join("src").exists() || EXPORTS.iter().any(|export| dir.join(export.file).exists()))
}

/// Makes the packages below `dir` run their own copies in this process.
pub fn mark_stored(dir: &Path) -> io::Result<()> {
    STORED_DIRS.lock().push(dir.canonicalize()?);
    Ok(())
}

/// Returns `true` if `path` is part of a package that its user cannot edit.
pub fn is_stored(path: &Path) -> bool {
    let is_below = |dir: &PathBuf| path.canonicalize().is_ok_and(|path| path.starts_with(dir));
    ReleaseDir::containing(path).is_some() || STORED_DIRS.lock().iter().any(is_below)
}

/// Returns the relative path of a module that the user has edited in the copy in `dir`, or added to a committed one.
pub fn edited_module(dir: &Path) -> Option<PathBuf> {
    let suspects = if is_ignored(dir) { changed_files(dir) } else { module_files(dir) };
    let mut modules = suspects.into_iter().filter(|path| {
        // The config module is generated for each package.
        path.extension().is_some_and(|extension| extension == "ts") && path != Path::new(CONFIG_MODULE)
    });

    let current: BTreeMap<_, _> = library::files().into_iter().collect();
    modules.find(|path| {
        let Ok(content) = fs::read(dir.join(path)) else { return false };
        let actual = checksum(&content);

        let is_released = RELEASED_MODULES.lines().any(|start| actual.starts_with(start));
        !is_released && current.get(path).is_none_or(|source| checksum(source) != actual)
    })
}

/// Returns the files that differ from their checksums in [`GITIGNORE`].
fn changed_files(dir: &Path) -> Vec<PathBuf> {
    let listing = fs::read_to_string(dir.join(GITIGNORE)).unwrap_or_default();
    let is_changed =
        |(expected, name): &(&str, &str)| fs::read(dir.join(name)).is_ok_and(|content| checksum(&content) != *expected);

    parse_listing(&listing).into_iter().filter(is_changed).map(|(_, name)| name.into()).collect()
}

/// Returns the entry points, and the files in `src`.
fn module_files(dir: &Path) -> Vec<PathBuf> {
    let sources = list_files(&dir.join("src")).unwrap_or_default();
    let sources = sources.iter().map(|path| Path::new("src").join(path));

    EXPORTS.iter().map(|export| PathBuf::from(export.file)).chain(sources).collect()
}

/// Returns the copy in the folder or beside the script at `path`, or else the nearest one above it.
pub fn nearest(path: &Path) -> Option<PathBuf> {
    let path = without_dots(&std::path::absolute(path).ok().filter(|path| path.exists())?);
    path.ancestors().map(|dir| dir.join(VENDOR_DIR)).find(|copy| copy.is_dir())
}

/// Returns a warning if the copy in `dir` has edits that scripts do not run with.
pub fn edit_warning(dir: &Path) -> Option<Hinted> {
    if is_stored(dir) {
        return None;
    }

    let message = format!(
        "the edits in {} are ignored, because scripts run with denobridge's built-in library",
        dir.join(edited_module(dir)?).display()
    );
    let hint = format!(
        "move the edits that you need into your own modules, then delete {VENDOR_DIR}, also from version control"
    );
    Some(Hinted::new(message).or_hint(hint))
}

/// Returns `true` for the first caller in this process, which must then report the edits of the copy in `dir`.
pub fn claim_edit_check(dir: &Path) -> bool {
    static CLAIMED: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

    dir.canonicalize().is_ok_and(|real_path| CLAIMED.lock().insert(real_path))
}

/// Like [`edit_warning`], but a process checks and reports each copy only once.
pub fn take_edit_warning(dir: &Path) -> Option<Hinted> {
    if claim_edit_check(dir) { edit_warning(dir) } else { None }
}

/// Like [`take_edit_warning`], for the copy that is [`nearest`] to a package or a script.
pub fn take_nearest_edit_warning(path: &Path) -> Option<Hinted> {
    take_edit_warning(&nearest(path)?)
}

/// Returns the checksum and the relative path of each file in the content of [`GITIGNORE`].
pub fn parse_listing(listing: &str) -> Vec<(&str, &str)> {
    listing.lines().filter_map(|line| line.strip_prefix("# ")?.split_once("  ")).collect()
}

/// Returns the checksum of a module. Ignores carriage returns, which Git can add on checkout.
pub fn checksum(content: &[u8]) -> String {
    hex::encode(Sha256::digest(String::from_utf8_lossy(content).replace('\r', "")))
}

/// Returns `true` if the embedded library replaces the copy in `dir`. A process reads each copy only once.
pub(super) fn is_replaced(dir: &Path) -> bool {
    static DECISIONS: Mutex<BTreeMap<PathBuf, bool>> = Mutex::new(BTreeMap::new());

    let runs = || is_stored(dir) && (is_committed(dir) || !changed_files(dir).is_empty());
    *DECISIONS.lock().entry(dir.to_owned()).or_insert_with(|| !runs())
}

/// Returns `true` if `path` is part of a copy that the embedded library replaces.
pub fn is_in_replaced_copy(path: &Path) -> bool {
    path.ancestors().any(|dir| dir.ends_with(VENDOR_DIR) && is_replaced(dir))
}

/// Splits the URL of a module in a copy into the copy's folder and the module's path.
pub(super) fn split(url: &str) -> Option<(PathBuf, &str)> {
    let (parent, module) = url.rsplit_once(&format!("/{VENDOR_DIR}/"))?;

    if !url.starts_with("file:") {
        return None;
    }
    let dir = Url::parse(&format!("{parent}/{VENDOR_DIR}")).ok()?.to_file_path().ok()?;

    // A module that only another version has must fail to load, or it would run with the rest of the copy.
    let is_source = |path: &str| denobridge_script_sdk::SOURCES.contains(path) || is_replaced(&dir);
    let is_library_module =
        EXPORTS.iter().any(|export| export.file == module) || module.strip_prefix("src/").is_some_and(is_source);

    is_library_module.then_some((dir, module))
}

/// Returns the module of the embedded library that replaces the target of an import, if any.
pub(super) fn embedded_module(target: &str) -> Option<&str> {
    match split(target) {
        Some((dir, module)) => is_replaced(&dir).then_some(module),
        None => library::module_for_specifier(target),
    }
}
