//! A project's copy of the script library, for tools that denobridge does not start: editors, `deno check`, `deno test`.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use denobridge_deno::imports::library_copy::{
    GITIGNORE, checksum, edited_module, gitignore, is_committed, parse_listing, take_nearest_edit_warning,
};
use denobridge_deno::library::{self, CONFIG_MODULE, VENDOR_DIR};
use denobridge_process::files::{relative, write_if_changed};
use denobridge_script_package::folder::manifest_schema;

use super::build::print_warning;

/// The JSON Schema to which the `$schema` of a new package's manifest refers.
const MANIFEST_SCHEMA: &str = "denobridge.schema.json";

/// A copy of the library, which may not exist yet.
pub(super) struct LibraryCopy {
    pub dir: PathBuf,
    /// The relative paths and contents of an up-to-date copy.
    files: BTreeMap<PathBuf, Vec<u8>>,
}

impl LibraryCopy {
    /// The copy in the folder `parent`. `config_module` declares the type of the package's settings.
    pub(super) fn new(parent: &Path, config_module: Option<String>) -> Self {
        let mut files: BTreeMap<_, _> =
            library::files().into_iter().map(|(path, source)| (path, source.to_vec())).collect();
        files.extend(config_module.map(|module| (CONFIG_MODULE.into(), module.into_bytes())));
        files.insert(MANIFEST_SCHEMA.into(), format!("{:#}\n", manifest_schema()).into_bytes());

        Self { dir: parent.join(VENDOR_DIR), files }
    }

    /// Returns `true` if denobridge may update the copy without being asked to.
    pub(super) fn is_replaceable(&self) -> bool {
        !is_committed(&self.dir) && !self.is_edited()
    }

    pub(super) fn is_edited(&self) -> bool {
        edited_module(&self.dir).is_some()
    }

    /// Returns `true` if the copy has the modules of the embedded library.
    pub(super) fn is_current(&self) -> bool {
        self.differing_files().all(|path| path.ends_with(CONFIG_MODULE) || path.ends_with(MANIFEST_SCHEMA))
    }

    /// Brings an unedited copy up to date, and returns whether that changed it. A committed copy does not become
    /// ignored.
    pub(super) fn write(&self) -> io::Result<bool> {
        if self.differing_files().next().is_none() || self.is_edited() {
            return Ok(false);
        }

        self.remove_obsolete_files();

        // An interrupted update must look neither committed nor edited.
        let is_for_editors = !is_committed(&self.dir);
        if is_for_editors {
            write_if_changed(&self.dir.join(GITIGNORE), gitignore(&BTreeMap::new()).as_bytes())?;
        }

        for (path, source) in &self.files {
            write_if_changed(&self.dir.join(path), source)?;
        }

        if is_for_editors {
            write_if_changed(&self.dir.join(GITIGNORE), gitignore(&self.files).as_bytes())?;
        }
        Ok(true)
    }

    /// Removes the unedited files that another version wrote for editors. A file that remains is only unused.
    fn remove_obsolete_files(&self) {
        let listing = fs::read_to_string(self.dir.join(GITIGNORE)).unwrap_or_default();

        for (expected, name) in parse_listing(&listing) {
            let path = Path::new(name);
            let is_inside = path.components().all(|part| matches!(part, Component::Normal(_)));
            if !is_inside || self.files.contains_key(path) {
                continue;
            }

            let file = self.dir.join(path);
            if fs::read(&file).is_ok_and(|content| checksum(&content) == expected) {
                let _ = fs::remove_file(file);
            }
        }
    }

    fn differing_files(&self) -> impl Iterator<Item = &PathBuf> {
        self.files.iter().filter_map(|(path, source)| {
            let is_equal = fs::read(self.dir.join(path)).is_ok_and(|content| checksum(&content) == checksum(source));
            (!is_equal).then_some(path)
        })
    }
}

/// Warns if the package or script at `path` has a copy with edits, which have no effect.
pub(super) fn warn_about_edits(path: &Path) {
    if let Some(warning) = take_nearest_edit_warning(path) {
        print_warning(warning);
    }
}

/// Formats a path, relative to the working folder if it is inside that folder.
pub(super) fn display(path: &Path) -> String {
    let working_dir = std::env::current_dir().ok().filter(|dir| path.starts_with(dir));
    working_dir.and_then(|dir| relative(path, &dir)).unwrap_or_else(|| path.display().to_string())
}
