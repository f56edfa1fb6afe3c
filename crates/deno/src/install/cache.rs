//! The folder of installed Deno versions, shared between processes through file locks.

use super::InstallError;
use super::platform::executable_name;
use denobridge_http::heartbeat::{self, Heartbeat};
use denobridge_process::files::write_atomically;
use semver::Version;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// The number of versions to retain. Versions in use are never removed.
const MAX_VERSIONS: usize = 3;
/// How long the latest release is cached.
const LATEST_TTL: Duration = Duration::from_secs(24 * 60 * 60);
/// The polling interval for a held lock.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Installed versions of Deno.
#[derive(Debug, Clone)]
pub struct Cache {
    dir: PathBuf,
}

/// An installed version that cannot be evicted until this value is dropped.
#[derive(Debug, Clone)]
pub struct VersionGuard {
    /// The executable.
    pub program: PathBuf,
    /// The installed version.
    pub version: Version,
    /// Holds the shared lock.
    _lock: Option<Arc<File>>,
}

/// The result of [`Cache::claim`].
pub(super) enum ClaimOutcome {
    Installed(VersionGuard),
    /// The caller must install the version while it holds this lock.
    Missing(InstallLock),
}

/// The exclusive lock on a version.
pub(super) struct InstallLock {
    _heartbeat: Heartbeat,
    _file: File,
}

impl Cache {
    /// Opens the cache under [`cache_folder`](super::cache_folder). The first installation creates it.
    pub fn new(dir: &Path) -> Self {
        Self { dir: dir.join("deno") }
    }

    pub(super) fn dir(&self) -> &Path {
        &self.dir
    }

    pub(super) fn version_dir(&self, version: &Version) -> PathBuf {
        self.dir.join(format!("v{version}"))
    }

    fn find_executable(&self, version: &Version) -> Option<PathBuf> {
        let program = self.version_dir(version).join(executable_name());
        program.is_file().then_some(program)
    }

    /// Returns the installed versions, newest first.
    pub fn versions(&self) -> Vec<Version> {
        let Ok(entries) = fs::read_dir(&self.dir) else { return Vec::new() };

        let mut versions: Vec<Version> = entries
            .flatten()
            .filter_map(|entry| {
                let name = entry.file_name();
                let version = name.to_str()?.strip_prefix('v')?;
                Version::parse(version).ok()
            })
            .filter(|version| self.find_executable(version).is_some())
            .collect();

        versions.sort_by(|a, b| b.cmp(a));
        versions
    }

    /// Protects an installed version from eviction. Returns `None` if it is not installed.
    pub fn take(&self, version: &Version) -> Option<VersionGuard> {
        // Avoid creating a lock file for a version that is not installed.
        self.find_executable(version)?;

        // A read-only cache needs no lock.
        let lock = self.open_lock_file(version).ok();
        if let Some(lock) = &lock
            && let Err(TryLockError::WouldBlock) = lock.try_lock_shared()
        {
            // Another process is removing or installing this version.
            return None;
        }

        // The version may have been removed before the lock was acquired.
        let program = self.find_executable(version)?;
        Some(VersionGuard { program, version: version.clone(), _lock: lock.map(Arc::new) })
    }

    fn lock_path(&self, version: &Version) -> PathBuf {
        self.dir.join(format!("v{version}.lock"))
    }

    fn open_lock_file(&self, version: &Version) -> Result<File, InstallError> {
        let path = self.lock_path(version);
        OpenOptions::new().create(true).truncate(false).write(true).open(&path).map_err(InstallError::io(path))
    }

    /// Waits until a version is installed or the caller may install it.
    ///
    /// Waiting only for the exclusive lock would deadlock, because the process that installs the version then holds a
    /// shared lock for as long as it runs.
    pub(super) async fn claim(&self, version: &Version, limit: Duration) -> Result<ClaimOutcome, InstallError> {
        let poll = async {
            loop {
                match self.try_claim(version)? {
                    Some(claim) => return Ok(claim),
                    None => tokio::time::sleep(POLL_INTERVAL).await,
                }
            }
        };

        let lock_path = self.lock_path(version);
        heartbeat::wait(&lock_path, limit, poll).await.unwrap_or(Err(InstallError::TimedOut { limit }))
    }

    /// Tries once to claim a version. Returns `None` if the caller must retry.
    fn try_claim(&self, version: &Version) -> Result<Option<ClaimOutcome>, InstallError> {
        if self.find_executable(version).is_some() {
            return Ok(self.take(version).map(ClaimOutcome::Installed));
        }

        create_private_dir(&self.dir)?;
        let file = self.open_lock_file(version)?;

        match file.try_lock() {
            // The previous lock holder has just installed this version, so retry with a shared lock.
            Ok(()) if self.find_executable(version).is_some() => Ok(None),
            Ok(()) => {
                let heartbeat = Heartbeat::start(self.lock_path(version));
                Ok(Some(ClaimOutcome::Missing(InstallLock { _heartbeat: heartbeat, _file: file })))
            }
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(InstallError::io(&self.dir)(error)),
        }
    }

    /// Removes the oldest unused versions and the leftovers of interrupted installations.
    pub(super) fn prune(&self, installed: &Version) {
        // Keep the version that was just installed and the newest others. A version in use is locked, and is skipped.
        let other_versions = self.versions().into_iter().filter(|version| version != installed);
        for version in other_versions.skip(MAX_VERSIONS - 1) {
            if let Ok(lock) = self.open_lock_file(&version)
                && lock.try_lock().is_ok()
            {
                // The next installation retries a failed removal.
                let _ = fs::remove_dir_all(self.version_dir(&version));
            }
        }

        // Remove only old staging directories, since a recent one may belong to a running installation.
        let Ok(entries) = fs::read_dir(&self.dir) else { return };
        for entry in entries.flatten() {
            if entry.file_name().to_string_lossy().starts_with(STAGING_PREFIX)
                && let Ok(metadata) = entry.metadata()
                && let Ok(modified) = metadata.modified()
                && !is_fresh(modified)
            {
                let _ = fs::remove_dir_all(entry.path());
            }
        }
    }

    /// Creates a staging folder on the same file system, so that the result can be renamed.
    pub(super) fn create_staging_dir(&self) -> Result<tempfile::TempDir, InstallError> {
        tempfile::Builder::new().prefix(STAGING_PREFIX).tempdir_in(&self.dir).map_err(InstallError::io(&self.dir))
    }

    /// Returns the cached latest release, unless the entry has expired.
    pub(super) fn cached_latest(&self) -> Option<Version> {
        let path = self.dir.join(LATEST_FILE);
        let modified = path.metadata().ok()?.modified().ok()?;
        if !is_fresh(modified) {
            return None;
        }

        let contents = fs::read_to_string(&path).ok()?;
        contents.trim().parse().ok()
    }

    /// Caches the latest release. A failure only costs another request later.
    pub(super) fn store_latest(&self, version: &Version) {
        let _ = write_atomically(&self.dir.join(LATEST_FILE), version.to_string().as_bytes());
    }
}

const STAGING_PREFIX: &str = ".unpacking-";
const LATEST_FILE: &str = "latest";

fn is_fresh(time: SystemTime) -> bool {
    // A timestamp in the future means that the system clock was set back, so treat it as stale.
    time.elapsed().is_ok_and(|age| age < LATEST_TTL)
}

/// Creates a folder that only this user can write to.
fn create_private_dir(dir: &Path) -> Result<(), InstallError> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o755);
    builder.create(dir).map_err(InstallError::io(dir))
}
