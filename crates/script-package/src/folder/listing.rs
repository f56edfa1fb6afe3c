//! Lists all files of a package folder, including those that are not scripts.

use std::io;
use std::path::Path;

use denobridge_deno::library::VENDOR_DIR;

use super::FolderError;

/// The folders that tools fill, in addition to hidden ones.
const TOOL_DIRS: [&str; 3] = ["node_modules", "terraform.d", VENDOR_DIR];

/// The `/`-separated paths in a folder, relative to the package.
#[derive(Default)]
pub(super) struct Listing {
    /// Everything but folders. Symbolic links are not followed.
    pub files: Vec<String>,
    /// The hidden folders and those of tools, whose content is not listed.
    pub skipped_dirs: Vec<String>,
    /// The folders that could not be read.
    pub errors: Vec<(String, FolderError)>,
}

impl Listing {
    /// Lists the subfolder `base` of the package in `root`, recursively.
    pub(super) fn read(root: &Path, base: &str) -> Self {
        let mut listing = Self::default();

        let mut pending = vec![base.to_owned()];
        while let Some(dir) = pending.pop() {
            if let Err(error) = listing.visit(root, &dir, &mut pending) {
                let error = FolderError::Unreadable { path: root.join(&dir), reason: error.to_string() };
                listing.errors.push((dir, error));
            }
        }

        listing.files.sort();
        listing.skipped_dirs.sort();
        listing
    }

    fn visit(&mut self, root: &Path, dir: &str, pending: &mut Vec<String>) -> io::Result<()> {
        for entry in std::fs::read_dir(root.join(dir))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let path = if dir.is_empty() { name.clone() } else { format!("{dir}/{name}") };

            if !entry.file_type()?.is_dir() {
                self.files.push(path);
            } else if name.starts_with('.') || TOOL_DIRS.contains(&name.as_str()) {
                self.skipped_dirs.push(path);
            } else {
                pending.push(path);
            }
        }
        Ok(())
    }
}

/// Returns the last component of a `/`-separated path.
pub(super) fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}
