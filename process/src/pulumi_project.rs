//! Finds Pulumi project files. Not a stable API.

use std::path::{Path, PathBuf};

/// The names of a project file, in the order that they are searched.
pub const FILE_NAMES: [&str; 3] = ["Pulumi.yaml", "Pulumi.yml", "Pulumi.json"];

/// The project file in `dir`.
#[must_use]
pub fn find_in_dir(dir: &Path) -> Option<PathBuf> {
    FILE_NAMES.iter().map(|name| dir.join(name)).find(|file| file.is_file())
}

/// The folder and the file of the nearest project that contains `dir`.
#[must_use]
pub fn find_nearest(dir: &Path) -> Option<(&Path, PathBuf)> {
    dir.ancestors().find_map(|dir| Some((dir, find_in_dir(dir)?)))
}
