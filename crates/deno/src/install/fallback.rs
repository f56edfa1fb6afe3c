//! Replaces the cache for a user whose home folder is read-only.

use std::env;
use std::path::{Path, PathBuf};

use super::{CACHE_VARIABLE, cache_folder};

/// Returns a private folder in the temporary directory if `cache` is the default cache and is not writable.
///
/// The folder outlives the process, because each Terraform command starts a provider several times.
pub(crate) fn fallback_cache(cache: &Path) -> Option<PathBuf> {
    let is_explicit = env::var_os(CACHE_VARIABLE).is_some_and(|value| !value.is_empty());
    if is_explicit || cache_folder()? != cache || is_writable(cache) {
        return None;
    }

    private_dir(&std::path::absolute(env::temp_dir()).ok()?)
}

/// Returns `true` if files can be created in `dir`, which may not exist yet.
pub(crate) fn is_writable(dir: &Path) -> bool {
    dir.ancestors().find(|dir| dir.exists()).is_some_and(|existing| tempfile::tempfile_in(existing).is_ok())
}

/// Creates the user's folder in `parent`. Rejects a folder in which another user could have put an executable.
#[cfg(unix)]
fn private_dir(parent: &Path) -> Option<PathBuf> {
    use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};

    const OWNER_ONLY: u32 = 0o700;

    let user = rustix::process::geteuid().as_raw();
    let dir = parent.join(format!("denobridge-cache-{user}"));
    std::fs::DirBuilder::new().recursive(true).mode(OWNER_ONLY).create(&dir).ok()?;

    let metadata = dir.symlink_metadata().ok()?;
    let is_private = metadata.is_dir() && metadata.uid() == user && metadata.mode() & 0o777 == OWNER_ONLY;
    is_private.then_some(dir)
}

/// Returns `None`, because the folder's owner cannot be verified here.
#[cfg(not(unix))]
fn private_dir(_: &Path) -> Option<PathBuf> {
    None
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use super::*;

    #[test]
    fn reuses_only_a_private_folder() {
        let parent = tempfile::tempdir().unwrap();
        let dir = private_dir(parent.path()).unwrap();
        assert_eq!(private_dir(parent.path()).as_ref(), Some(&dir));

        fs::set_permissions(&dir, fs::Permissions::from_mode(0o777)).unwrap();
        assert_eq!(private_dir(parent.path()), None);

        fs::remove_dir(&dir).unwrap();
        symlink(parent.path(), &dir).unwrap();
        assert_eq!(private_dir(parent.path()), None);
    }
}
