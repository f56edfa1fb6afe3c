//! Finds Pulumi project files. Not a stable API.

use std::path::{Path, PathBuf};

/// The names of a project file, in the order that they are searched.
pub const FILE_NAMES: [&str; 3] = ["Pulumi.yaml", "Pulumi.yml", "Pulumi.json"];

/// The project file in `folder`.
#[must_use]
pub fn find_in_dir(folder: &Path) -> Option<PathBuf> {
    FILE_NAMES.iter().map(|name| folder.join(name)).find(|file| file.is_file())
}

/// The folder and the file of the nearest project that contains `folder`.
#[must_use]
pub fn find_nearest(folder: &Path) -> Option<(&Path, PathBuf)> {
    folder.ancestors().find_map(|folder| Some((folder, find_in_dir(folder)?)))
}
