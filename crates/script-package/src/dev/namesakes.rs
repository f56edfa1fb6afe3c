//! Finds packages that share a name. One repository can have several, and a marker must not serve the projects of another.

use std::fs;
use std::path::{Path, PathBuf};

use denobridge_deno::library::{PACKAGE_NAME, VENDOR_DIR};
use denobridge_hosts::plugins::{file_name, sorted_entries};

use super::marker;
use crate::folder::{MANIFEST, Manifest};

/// The depth at which a project can keep its package, as in `providers/infra`. Each start of the provider searches it.
const MAX_DEPTH: usize = 2;

/// Returns `true` if `dir` holds a package with this name.
pub fn is_package_named(dir: &Path, name: &str) -> bool {
    if !dir.join(MANIFEST).exists() {
        return file_name(dir) == name && sorted_entries(dir).iter().any(|file| imports_library(file));
    }

    let declared = Manifest::of_folder(dir).unwrap_or_default().name;
    declared.as_deref().unwrap_or(file_name(dir)) == name
}

/// Returns a package that is nearer to `start` than both the marker in `project` and that marker's `source`.
pub(super) fn find_nearer(start: &Path, project: &Path, source: &Path, name: &str) -> Option<PathBuf> {
    let source = source.canonicalize().ok()?;

    start
        .ancestors()
        .take_while(|dir| *dir != project && !source.starts_with(dir))
        .filter(|dir| !marker::is_terragrunt_copy(dir))
        .find_map(|dir| find_below(dir, name, MAX_DEPTH))
}

fn find_below(dir: &Path, name: &str, depth: usize) -> Option<PathBuf> {
    if is_package_named(dir, name) {
        return Some(dir.to_owned());
    }

    let depth = depth.checked_sub(1)?;
    sorted_entries(dir)
        .iter()
        .filter(|child| !file_name(child).starts_with('.') && !child.ends_with("node_modules"))
        .filter(|child| child.is_dir() && !child.is_symlink() && !marker::is_checkout_root(child))
        .find_map(|child| find_below(child, name, depth))
}

fn imports_library(file: &Path) -> bool {
    file_name(file).ends_with(".ts")
        && fs::read_to_string(file).is_ok_and(|text| text.contains(PACKAGE_NAME) || text.contains(VENDOR_DIR))
}
