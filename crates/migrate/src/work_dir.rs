//! The folder `.denobridge-migrate` in the destination, which holds backups and generated code.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use crate::{Error, Result};

const NAME: &str = ".denobridge-migrate";

/// A copy of a generated program, which exists until a stack has received its resources.
pub(crate) const DRAFT: &str = "draft";

/// This file exists from the generation of a project until its dependencies are installed.
pub(crate) const UNFINISHED_MARKER: &str = "unfinished";

pub(crate) struct WorkDir {
    path: PathBuf,
}

impl WorkDir {
    /// Creates the folder, and the destination if necessary. Git ignores the folder.
    pub(crate) fn create(destination: &Path) -> Result<Self> {
        let path = destination.join(NAME);
        std::fs::create_dir_all(&path).map_err(Error::io("create", &path))?;
        std::fs::write(path.join(".gitignore"), "*\n").map_err(Error::io("write to", &path))?;
        Ok(Self { path })
    }

    /// Returns `true` if a command generated the destination's project, but stopped before it wrote the state.
    pub(crate) fn has_unfinished_project(destination: &Path) -> bool {
        [UNFINISHED_MARKER, DRAFT].iter().any(|name| destination.join(NAME).join(name).exists())
    }

    /// Returns `true` if an unfinished migration generated this file of the destination, and nobody has edited it.
    pub(crate) fn is_draft(destination: &Path, file: &str) -> bool {
        let Ok(draft) = std::fs::read(destination.join(NAME).join(DRAFT)) else { return false };
        std::fs::read(destination.join(file)).is_ok_and(|current| current == draft)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// Writes a state to a new file that only its owner can read.
    pub(crate) fn write_backup(&self, state: &str) -> Result<PathBuf> {
        let seconds = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();

        let write = || -> std::io::Result<PathBuf> {
            let prefix = format!("backup-{seconds}-");
            let mut file = tempfile::Builder::new().prefix(&prefix).suffix(".json").tempfile_in(&self.path)?;
            file.write_all(state.as_bytes())?;
            file.as_file().sync_all()?;
            let (_, path) = file.keep()?;
            Ok(path)
        };
        write().map_err(Error::io("write a backup to", &self.path))
    }
}

/// Creates a temporary folder that only its owner can open.
pub(crate) fn private_temp_dir() -> Result<tempfile::TempDir> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    builder.prefix("denobridge-migrate-").tempdir().map_err(Error::io("create a folder in", &std::env::temp_dir()))
}

/// Returns the error for a destination that changed during the migration.
pub(crate) fn concurrent_change_error() -> Error {
    Error::new("the destination state changed during the migration, so it was not written")
        .hint("wait for other operations to finish, then run this command again")
}
