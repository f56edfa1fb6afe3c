//! The `.tools/` directory: installed programs, a stamp with the fingerprint of each, and a lock.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use tempfile::TempDir;

use crate::project::Project;

/// The name, destination and build inputs of a tool.
pub(super) struct InstallSpec {
    /// The unique name of the stamp.
    pub name: String,
    /// The installed path, relative to `.tools/`.
    pub path: PathBuf,
    /// The version to display.
    pub version: String,
    /// Changes whenever the tool must be rebuilt.
    pub fingerprint: String,
}

/// The path of an executable in `dir`, with the platform's suffix.
pub(super) fn executable_path(dir: &str, name: &str) -> PathBuf {
    Path::new(dir).join(format!("{name}{}", std::env::consts::EXE_SUFFIX))
}

/// The folder of installed tools.
pub(super) struct ToolStore {
    root: PathBuf,
}

impl ToolStore {
    /// Opens the folder, creating it when absent.
    pub(super) fn open(project: &Project) -> Result<Self> {
        let mut root = project.path(".tools");

        // Worktrees may share the folder through a link. Its path is part of each environment's fingerprint.
        if root.is_symlink() {
            root = root.canonicalize().with_context(|| format!("failed to resolve {}", root.display()))?;
        }

        let store = Self { root };
        for dir in [store.bin_dir(), store.stamps_dir(), store.staging_dir()] {
            std::fs::create_dir_all(&dir).with_context(|| format!("failed to create {}", dir.display()))?;
        }
        Ok(store)
    }

    /// Returns the directory of the tools that belong on PATH.
    pub(super) fn bin_dir(&self) -> PathBuf {
        self.root.join("bin")
    }

    fn stamps_dir(&self) -> PathBuf {
        self.root.join("stamps")
    }

    /// The staging directory. It is on the same file system, so that renames are atomic.
    fn staging_dir(&self) -> PathBuf {
        self.root.join("aside")
    }

    /// Acquires the installation lock. It is released when the file is closed or the process exits.
    pub(super) fn lock(&self) -> Result<File> {
        let path = self.root.join("lock");
        let file = File::options()
            .create(true)
            .truncate(false)
            .write(true)
            .open(&path)
            .with_context(|| format!("failed to open {}", path.display()))?;

        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) => println!("waiting for another run that installs tools …"),
            Err(TryLockError::Error(error)) => bail!("failed to lock {}: {error}", path.display()),
        }

        file.lock().with_context(|| format!("failed to lock {}", path.display()))?;
        Ok(file)
    }

    /// Returns the path of the installed program if its fingerprint matches `spec`.
    pub(super) fn cached(&self, spec: &InstallSpec) -> Option<PathBuf> {
        let program = self.destination(spec);
        let stamp = std::fs::read_to_string(self.stamp_path(spec)).ok()?;
        (stamp == spec.fingerprint && program.exists()).then_some(program)
    }

    /// A temporary staging directory.
    pub(super) fn temp_dir(&self) -> Result<TempDir> {
        tempfile::tempdir_in(self.staging_dir())
            .with_context(|| format!("failed to create a folder in {}", self.staging_dir().display()))
    }

    /// Moves a finished program to its destination.
    pub(super) fn commit(&self, spec: &InstallSpec, finished: &Path) -> Result<PathBuf> {
        self.install_with_stamp(spec, || {
            let program = self.destination(spec);
            make_executable(finished)?;
            std::fs::create_dir_all(program.parent().unwrap_or(&self.root))?;
            Ok(std::fs::rename(finished, program)?)
        })
    }

    /// Returns the install spec of an environment in `dir`. Environments contain absolute paths, so moving the project
    /// invalidates them.
    pub(super) fn environment_spec(&self, dir: &str, path: PathBuf, pins: &str) -> InstallSpec {
        let fingerprint = format!("{}\n{pins}", self.root.display());
        InstallSpec { name: format!("{dir}-environment"), path, version: String::new(), fingerprint }
    }

    /// Deletes `dir` and calls `create` with its absolute path.
    pub(super) fn create_environment(
        &self,
        spec: &InstallSpec,
        dir: &str,
        create: impl FnOnce(&Path) -> Result<()>,
    ) -> Result<PathBuf> {
        self.install_with_stamp(spec, || {
            let prefix = self.root.join(dir);
            if prefix.exists() {
                std::fs::remove_dir_all(&prefix)?;
            }
            create(&prefix)
        })
    }

    /// Clears the stamp first and writes it last, so an interrupted installation never counts as complete.
    fn install_with_stamp(&self, spec: &InstallSpec, install: impl FnOnce() -> Result<()>) -> Result<PathBuf> {
        let destination = self.destination(spec);
        let stamp = self.stamp_path(spec);
        let write =
            |text: &str| std::fs::write(&stamp, text).with_context(|| format!("failed to write {}", stamp.display()));

        write("")?;
        install().with_context(|| format!("failed to create {}", destination.display()))?;
        write(&spec.fingerprint)?;
        Ok(destination)
    }

    /// The absolute path of the installed tool.
    pub(super) fn destination(&self, spec: &InstallSpec) -> PathBuf {
        self.root.join(&spec.path)
    }

    fn stamp_path(&self, spec: &InstallSpec) -> PathBuf {
        self.stamps_dir().join(&spec.name)
    }
}

#[cfg(unix)]
fn make_executable(file: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o755))
}

#[cfg(not(unix))]
fn make_executable(_file: &Path) -> std::io::Result<()> {
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test_spec(fingerprint: &str) -> InstallSpec {
        InstallSpec {
            name: "tool".to_owned(),
            path: executable_path("bin", "tool"),
            version: "1".to_owned(),
            fingerprint: fingerprint.to_owned(),
        }
    }

    #[test]
    fn caches_program_until_spec_changes() {
        let dir = tempfile::tempdir().unwrap();
        let store = ToolStore::open(&Project::with_root(dir.path())).unwrap();
        assert!(store.cached(&test_spec("a")).is_none());
        for fingerprint in ["a", "b"] {
            let work = store.temp_dir().unwrap();
            std::fs::write(work.path().join("tool"), fingerprint).unwrap();
            store.commit(&test_spec(fingerprint), &work.path().join("tool")).unwrap();
            let kept = store.cached(&test_spec(fingerprint)).unwrap();
            assert_eq!(std::fs::read_to_string(kept).unwrap(), fingerprint);
        }
        assert!(store.cached(&test_spec("a")).is_none());
        std::fs::remove_file(store.destination(&test_spec("b"))).unwrap();
        assert!(store.cached(&test_spec("b")).is_none(), "a stamp alone is not enough");
    }

    #[test]
    fn failed_installation_invalidates_environment() {
        let dir = tempfile::tempdir().unwrap();
        let store = ToolStore::open(&Project::with_root(dir.path())).unwrap();
        let spec = store.environment_spec("env", "env".into(), "pins");
        let create = |prefix: &Path| Ok(std::fs::create_dir(prefix)?);
        let installed = store.create_environment(&spec, "env", create).unwrap();
        assert_eq!(store.cached(&spec), Some(installed));

        let failed = store.create_environment(&spec, "env", |prefix| create(prefix).and_then(|()| bail!("offline")));
        assert_eq!(failed.unwrap_err().root_cause().to_string(), "offline");
        assert_eq!(store.cached(&spec), None);
    }
}
