//! Restores a project's files if a command fails or is interrupted.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use crate::{Error, Result};

/// Folders that package managers fill, which are too large to back up.
const INSTALLED_DIRS: [&str; 2] = ["node_modules", "__pycache__"];

/// Restores the tracked paths when it is dropped, unless [`Self::keep_changes`] is set.
#[derive(Default)]
pub(crate) struct Rollback {
    originals: BTreeMap<PathBuf, Original>,
    pub keep_changes: bool,
}

enum Original {
    Absent,
    File(Vec<u8>, Permissions),
    Directory(BTreeMap<PathBuf, Original>),
    Ignored,
}

impl Rollback {
    /// Backs up a file or folder, which need not exist, before a step changes it.
    pub(crate) fn track(&mut self, path: &Path) -> Result<()> {
        // Track the target of a symlink, since the tools write through links.
        let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        let original = Original::read(&path).map_err(Error::io("back up", &path))?;

        self.originals.entry(path).or_insert(original);
        Ok(())
    }

    /// Records a file that this command has created.
    pub(crate) fn track_created(&mut self, path: &Path) {
        self.originals.insert(path.to_owned(), Original::Absent);
    }
}

impl Drop for Rollback {
    fn drop(&mut self) {
        if self.keep_changes {
            return;
        }

        for (path, original) in &self.originals {
            if let Err(error) = original.restore(path) {
                let _ = writeln!(io::stderr(), "warning: failed to restore {}: {error}", path.display());
            }
        }
    }
}

impl Original {
    fn read(path: &Path) -> io::Result<Self> {
        let metadata = match path.symlink_metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Self::Absent),
            metadata => metadata?,
        };
        if metadata.is_file() {
            return Ok(Self::File(fs::read(path)?, metadata.permissions()));
        }
        if !metadata.is_dir() || INSTALLED_DIRS.iter().any(|name| path.ends_with(name)) {
            return Ok(Self::Ignored);
        }

        let mut children = BTreeMap::new();
        for entry in fs::read_dir(path)? {
            let child = entry?.path();
            children.insert(child.clone(), Self::read(&child)?);
        }
        Ok(Self::Directory(children))
    }

    fn restore(&self, path: &Path) -> io::Result<()> {
        match self {
            Self::Ignored => Ok(()),
            Self::Absent => remove(path),
            Self::File(content, _) if fs::read(path).is_ok_and(|current| current == *content) => Ok(()),
            Self::File(content, permissions) => {
                denobridge_process::files::write_atomically(path, content)?;
                fs::set_permissions(path, permissions.clone())
            }
            Self::Directory(children) => {
                fs::create_dir_all(path)?;
                for entry in fs::read_dir(path)? {
                    let child = entry?.path();
                    if !children.contains_key(&child) {
                        remove(&child)?;
                    }
                }

                children.iter().try_for_each(|(child, original)| original.restore(child))
            }
        }
    }
}

fn remove(path: &Path) -> io::Result<()> {
    match path.symlink_metadata() {
        Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restores_only_tracked_paths() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name: &str| dir.path().join(name);
        fs::create_dir(path("sdk")).unwrap();
        fs::write(path("sdk/old"), "before").unwrap();

        let mut rollback = Rollback::default();
        rollback.track(&path("sdk")).unwrap();
        rollback.track(&path("lock")).unwrap();
        for name in ["sdk/old", "sdk/new", "lock", "untracked"] {
            fs::write(path(name), "after").unwrap();
        }
        drop(rollback);

        assert_eq!(fs::read_to_string(path("sdk/old")).unwrap(), "before");
        assert_eq!(["sdk/new", "lock", "untracked"].map(|name| path(name).exists()), [false, false, true]);
    }
}
