//! Tells an apply which objects Terraform plans to replace, because a create receives nothing about its predecessor.
//!
//! Each mark is an empty file beside the records. Without a mark, a create only lacks one check, so errors are ignored.

use std::collections::HashSet;
use std::fs::{self, File};
use std::path::PathBuf;

use parking_lot::Mutex;

use super::records::{create_folder, digest};

/// The marks as one process sees them.
pub(crate) struct Replacements {
    dir: Option<PathBuf>,
    /// The scope and the ID of each object that was read, but not planned.
    unplanned: Mutex<HashSet<(String, String)>>,
    /// The scopes that have a planned create without a known predecessor.
    creating: Mutex<HashSet<String>>,
}

impl Replacements {
    pub(crate) fn new(dir: Option<PathBuf>) -> Self {
        Self { dir, unplanned: Mutex::default(), creating: Mutex::default() }
    }

    /// Notes that a refresh has found an object.
    pub(crate) fn add_read(&self, scope: String, id: &str) {
        self.unplanned.lock().insert((scope, id.to_owned()));
    }

    /// Notes that a plan has received an object.
    pub(crate) fn add_planned(&self, scope: String, id: &str) {
        self.unplanned.lock().remove(&(scope, id.to_owned()));
    }

    /// Notes that a plan creates an object, which may replace the one with the ID `replaced`.
    pub(crate) fn add_create(&self, scope: String, replaced: Option<&str>) {
        match replaced {
            Some(id) => self.mark(&scope, id),
            None => drop(self.creating.lock().insert(scope)),
        }
    }

    /// Marks the tainted objects. Terraform reads such an object, and then plans a create as if it did not exist.
    pub(crate) fn finish(&self) {
        let creating = self.creating.lock();
        for (scope, id) in self.unplanned.lock().drain().filter(|(scope, _)| creating.contains(scope)) {
            self.mark(&scope, &id);
        }
    }

    /// Removes the mark of an object that is gone. A state that is saved later can still list it.
    pub(crate) fn remove(&self, scope: &str, id: &str) {
        let _ = self.path(scope, id).map(fs::remove_file);
    }

    pub(crate) fn contains(&self, scope: &str, id: &str) -> bool {
        self.path(scope, id).is_some_and(|path| path.exists())
    }

    fn mark(&self, scope: &str, id: &str) {
        if create_folder(self.dir.as_deref()).is_ok() {
            let _ = self.path(scope, id).map(File::create);
        }
    }

    fn path(&self, scope: &str, id: &str) -> Option<PathBuf> {
        Some(self.dir.as_ref()?.join(format!("{}.replaced", digest(&[scope, id]))))
    }
}
