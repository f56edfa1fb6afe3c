//! Facts about an object that the provider processes of an adopting run share, as empty files in the cache.
//!
//! Terraform applies in a new process, and both tools start one for each provider configuration. Errors are ignored,
//! because each process still has its own [`Ledger`](super::Ledger).

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use denobridge_deno::install::cache_folder;
use denobridge_process::files::write_if_changed;
use sha2::{Digest as _, Sha256};

use super::ledger::script_key;
use crate::client::Script;

/// How long a mark applies. The user may remove a replaced object from the state instead of deleting it.
const LIFETIME: Duration = Duration::from_secs(24 * 60 * 60);

/// One fact about one object.
pub(super) struct Mark(Option<PathBuf>);

impl Mark {
    /// A plan in this directory replaces the object. Terraform hides it from a create that precedes its deletion.
    pub(super) fn replaced(script: &Script, id: &str) -> Self {
        let project = std::env::current_dir().unwrap_or_default();
        Self::new(&format!("replaced {project:?} {:?} {id:?}", script_key(script)))
    }

    /// This run has begun to adopt the object.
    pub(super) fn adopted(script: &Script, id: &str) -> Self {
        Self::of_run("adopted", script, id)
    }

    /// This run has begun to delete the object.
    pub(super) fn deleted(script: &Script, id: &str) -> Self {
        Self::of_run("deleted", script, id)
    }

    /// Ignores the script's folder, which differs between the versions of a package.
    fn of_run(fact: &str, script: &Script, id: &str) -> Self {
        let Some(run) = &script.runner.run_id else { return Self(None) };

        let type_name = script.resource_type.as_ref().map(|resource_type| &resource_type.terraform);
        let file = Path::new(&script.spec.script).file_name();
        Self::new(&format!("{fact} {run} {type_name:?} {file:?} {id:?}"))
    }

    fn new(key: &str) -> Self {
        let name = hex::encode(&Sha256::digest(key)[..16]);
        Self(cache_folder().map(|cache| cache.join("adoption").join(name)))
    }

    pub(super) fn set(&self) {
        // A new file has a new time.
        self.clear();

        if let Some(path) = &self.0 {
            let _ = write_if_changed(path, b"");
        }
    }

    pub(super) fn clear(&self) {
        if let Some(path) = &self.0 {
            let _ = fs::remove_file(path);
        }
    }

    pub(super) fn is_set(&self) -> bool {
        let age = self.0.as_ref().and_then(|path| path.metadata().ok()?.modified().ok()?.elapsed().ok());
        age.is_some_and(|age| age < LIFETIME)
    }
}
