//! Keeps Deno from creating or changing the lock file of a project.

use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};

use denobridge_process::files::write_if_changed;
use sha2::{Digest as _, Sha256};

use super::Project;
use crate::install::cache_folder;

static IS_PRESERVED: AtomicBool = AtomicBool::new(false);

/// Makes every script that this process starts from now on leave its project's lock file unchanged.
pub fn preserve_lock_files() {
    IS_PRESERVED.store(true, Ordering::Relaxed);
}

/// Returns the flag that gives Deno a copy of the lock file, or none if the project has none.
pub(super) fn flag(project: &Project) -> Option<OsString> {
    if !IS_PRESERVED.load(Ordering::Relaxed) || project.folder.is_none() {
        return None;
    }
    let Some(file) = project.existing_lock_file() else { return Some("--no-lock".into()) };

    // The path identifies the content, so that cached dependency grants stay valid.
    let content = std::fs::read(file).ok()?;
    let name = format!("{}.lock", hex::encode(Sha256::digest(&content)));
    let copy = cache_folder()?.join("dependencies").join(name);
    write_if_changed(&copy, &content).ok()?;

    let mut flag = OsString::from("--lock=");
    flag.push(copy);
    Some(flag)
}
