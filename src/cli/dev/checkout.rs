//! Finds the root modules, packages and markers in the checkout that contains a project.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use denobridge_script_package::marker;

use crate::cli::hosts::{SystemEnv, file_name};

/// Bounds the search in a folder that holds more than a project.
const MAX_DEPTH: usize = 10;

/// The folders that hold no file of the user's.
const DEPENDENCY_DIRS: [&str; 3] = ["node_modules", "terraform.d", "vendor"];

/// The files that identify a virtual environment and a build folder.
const GENERATED_DIR_TAGS: [&str; 2] = ["pyvenv.cfg", "CACHEDIR.TAG"];

/// The folders in which a package can be used.
pub(in crate::cli) struct Checkout {
    pub root: PathBuf,
    /// The root and the folders in it, except for hidden ones, dependencies and other checkouts.
    pub dirs: BTreeSet<PathBuf>,
    /// The files in those folders.
    pub files: BTreeSet<PathBuf>,
}

impl Checkout {
    /// Finds the checkout of the working folder. Without version control, that is the nearest folder that also contains
    /// `package`.
    pub(in crate::cli) fn find(system: &SystemEnv, package: &Path) -> Self {
        let project = &system.working_dir;

        // A home folder holds unrelated projects, even if it is a repository.
        let shared = [system.var_path("HOME"), system.account_home.clone(), Some(std::env::temp_dir())];
        let shared: Vec<PathBuf> = shared.iter().flatten().filter_map(|dir| dir.canonicalize().ok()).collect();
        let is_shared = |dir: &Path| shared.iter().any(|shared| shared.starts_with(dir));

        let repository = project.ancestors().find(|dir| marker::is_checkout_root(dir));
        let common = project.ancestors().find(|dir| package.starts_with(dir));
        let root = repository.into_iter().chain(common).find(|dir| !is_shared(dir)).unwrap_or(project);

        // The project itself can be in a hidden folder.
        let mut checkout = Self { root: root.to_owned(), dirs: BTreeSet::new(), files: BTreeSet::new() };
        checkout.visit(project, MAX_DEPTH);
        checkout.visit(root, MAX_DEPTH);
        checkout
    }

    /// Returns `true` if `path` is in a checkout that has version control.
    pub(super) fn tracks(&self, path: &Path) -> bool {
        marker::is_checkout_root(&self.root) && path.starts_with(&self.root)
    }

    /// Returns the folders that have a file named `name`.
    pub(super) fn dirs_with<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Path> {
        self.files.iter().filter(move |file| file.ends_with(name)).filter_map(|file| file.parent())
    }

    fn visit(&mut self, dir: &Path, depth: usize) {
        if !self.dirs.insert(dir.to_owned()) {
            return;
        }

        for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
            let path = entry.path();

            if !entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                self.files.insert(path);
            } else if depth > 0 && !is_skipped(&path) && !marker::is_checkout_root(&path) {
                self.visit(&path, depth - 1);
            }
        }
    }
}

/// Returns `true` for a hidden or generated folder.
pub(super) fn is_skipped(dir: &Path) -> bool {
    let name = file_name(dir);

    name.starts_with('.')
        || DEPENDENCY_DIRS.contains(&name)
        || GENERATED_DIR_TAGS.iter().any(|tag| dir.join(tag).exists())
}
