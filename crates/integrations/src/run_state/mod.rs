//! State shared by the provider processes of one command.
//!
//! Terraform starts a process per provider configuration and graph walk, and Pulumi one per deployment. They have the same
//! parent, so a directory named after its ID and start time stores the run's halts, apply denials and completed walks.

mod command;
mod command_dir;
mod host;
mod location;
mod previewed_steps;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

pub(crate) use command::{infer_operation, is_test_command};
pub use command_dir::CommandDir;
pub(crate) use command_dir::{COMMAND_ENV_VAR, UNCHECKED};
pub(crate) use command_dir::{has_bypass, is_unchecked, record_bypass};
pub use host::HostProcess;
pub(crate) use location::RunLocation;
pub(crate) use previewed_steps::PreviewedSteps;

/// The environment variable in which `denobridge run` passes the run directory.
pub(crate) const RUN_VARIABLE: &str = "DENOBRIDGE_RUN";

/// An integration's decision that applies to the rest of the run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The integration's name.
    pub integration: Arc<str>,
    /// The reason, which may span several lines.
    pub message: String,
}

const HALT_FILE: &str = "halt.json";
const DENIAL_FILE: &str = "verdict.json";

/// The prefix of marker files that block the apply until an integration responds.
const PENDING_PREFIX: &str = "unanswered-";

/// A pending verdict, which blocks the apply until it is resolved.
#[must_use]
#[derive(Debug)]
pub(crate) struct PendingVerdict(PathBuf);

impl PendingVerdict {
    /// Removes the marker file that blocks the apply. If the integration denied the plan, save that denial first.
    pub(crate) fn answered(self) {
        // If removal fails, the apply stays blocked.
        let _ = fs::remove_file(self.0);
    }
}

/// The folder of one run.
#[derive(Clone, Debug)]
pub struct RunFolder {
    path: PathBuf,
    id: Arc<str>,
    /// The name of this provider's host process. A run can have several hosts, whose walks are counted separately.
    host: Option<Arc<str>>,
    /// This process's verdicts, keyed by file name. They still apply if their files are lost.
    verdicts: Arc<Mutex<BTreeMap<&'static str, Verdict>>>,
}

impl RunFolder {
    /// Opens or creates this process's run directory, and removes those of hosts that have exited.
    ///
    /// # Errors
    /// Returns an error if the directory cannot be created or belongs to another user.
    pub fn of_process(host: &HostProcess) -> io::Result<Self> {
        if let Some(path) = std::env::var_os(RUN_VARIABLE).filter(|path| !path.is_empty()) {
            let path = PathBuf::from(path);
            let id = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
            let run = Self::at(path, &id)?;
            return Ok(Self { host: host.name().map(Into::into), ..run });
        }

        let id = host.run_id();
        let path = Self::runs_dir(host)?.join(&id);
        Self::at(path, &id)
    }

    /// Creates an empty directory for the run that `host` starts.
    ///
    /// # Errors
    /// Returns an error if the directory cannot be created or belongs to another user.
    pub(crate) fn begin(host: &HostProcess) -> io::Result<Self> {
        let id = host.run_id();
        let path = Self::runs_dir(host)?.join(&id);

        // Clear any leftover directory: process IDs are reused, and some platforms do not report start times.
        if path.exists() {
            fs::remove_dir_all(&path)?;
        }

        Self::at(path, &id)
    }

    /// Returns the parent of this user's run directories.
    fn runs_dir(host: &HostProcess) -> io::Result<PathBuf> {
        let dir = std::env::temp_dir().join(format!("denobridge-runs-{}", current_user()));
        ensure_private_dir(&dir)?;
        remove_stale_runs(&dir, host);
        Ok(dir)
    }

    /// Removes the directory at the end of the run, ignoring errors.
    pub fn remove(&self) {
        let _ = fs::remove_dir_all(&self.path);
    }

    /// Opens or creates a run directory at `path`.
    ///
    /// # Errors
    /// Returns an error if the directory cannot be created or belongs to another user.
    pub fn at(path: PathBuf, id: &str) -> io::Result<Self> {
        ensure_private_dir(&path)?;
        Ok(Self { path, id: id.into(), host: None, verdicts: Arc::default() })
    }

    /// Returns the run ID.
    #[must_use]
    pub fn id(&self) -> &Arc<str> {
        &self.id
    }

    /// Returns the path of the run directory.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Blocks all further operations in the run. The first verdict wins.
    ///
    /// # Errors
    /// Returns an error if the verdict cannot be saved.
    pub fn halt(&self, verdict: &Verdict) -> io::Result<()> {
        self.record_verdict(HALT_FILE, verdict)
    }

    /// Returns the verdict that halted the run, if any.
    #[must_use]
    pub fn halted(&self) -> Option<Verdict> {
        self.find_verdict(HALT_FILE)
    }

    /// Blocks the run's apply stage.
    ///
    /// # Errors
    /// Returns an error if the verdict cannot be saved.
    pub(crate) fn deny_apply(&self, verdict: &Verdict) -> io::Result<()> {
        self.record_verdict(DENIAL_FILE, verdict)
    }

    /// Returns the verdict that blocks the apply, if any.
    #[must_use]
    pub fn apply_denied(&self) -> Option<Verdict> {
        if let Some(verdict) = self.find_verdict(DENIAL_FILE) {
            return Some(verdict);
        }

        match self.pending_verdicts() {
            Ok(names) => names.into_iter().find_map(|name| self.read_verdict(&name)),
            Err(error) => Some(unreadable_verdict(&self.path, error)),
        }
    }

    /// Blocks the apply until the returned verdict is answered, even if this process is killed in the meantime.
    ///
    /// Until then, other processes report `without_response` as the reason for the denial.
    ///
    /// # Errors
    /// Returns an error if the verdict cannot be saved.
    pub(crate) fn ask_for_verdict(&self, without_response: &Verdict) -> io::Result<PendingVerdict> {
        static COUNT: AtomicU64 = AtomicU64::new(0);

        let process = HostProcess::this_process().run_id();
        let name = format!("{PENDING_PREFIX}{process}.{}", COUNT.fetch_add(1, Ordering::Relaxed));

        self.save_verdict(&name, without_response)?;
        Ok(PendingVerdict(self.path.join(name)))
    }

    /// Returns `true` if a running process has a pending verdict.
    #[must_use]
    pub(crate) fn awaits_verdict(&self) -> bool {
        let Ok(names) = self.pending_verdicts() else { return false };

        // Each name has the form `unanswered-PROCESS.COUNTER`.
        names
            .iter()
            .filter_map(|name| name.strip_prefix(PENDING_PREFIX)?.rsplit_once('.'))
            .any(|(process, _)| !HostProcess::has_exited(process))
    }

    /// Returns the file names of pending verdicts.
    fn pending_verdicts(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(&self.path)? {
            let name = entry?.file_name().to_string_lossy().into_owned();
            let Some(suffix) = name.strip_prefix(PENDING_PREFIX) else { continue };

            // Skip temporary files, which have a second extension.
            if suffix.matches('.').count() == 1 {
                names.push(name);
            }
        }

        Ok(names)
    }

    /// Returns `true` unless a process of the run has already claimed the warning with this name.
    pub(crate) fn claim_warning(&self, name: &str) -> bool {
        match File::create_new(self.path.join(format!("warned-{name}"))) {
            Ok(_) => true,
            Err(error) => error.kind() != io::ErrorKind::AlreadyExists,
        }
    }

    /// Returns the one-based number of the provider's next plan. `terraform destroy` plans twice, in separate
    /// processes.
    #[must_use]
    pub(crate) fn next_pass(&self, provider: &str) -> u32 {
        // A provider's configurations plan concurrently. The second pass starts once any of them has finished.
        if self.preview_marker_path(provider).exists() { 2 } else { 1 }
    }

    /// Records that the provider finished a plan or preview. The entries of `plans` must not contain newlines.
    pub(crate) fn set_previewed(&self, provider: &str, plans: &BTreeSet<String>) {
        let lines: String = plans.iter().map(|plan| format!("{plan}\n")).collect();
        let path = self.preview_marker_path(provider);

        // Ignore errors, since a missing marker only causes duplicate plan events during the update.
        if let Ok(mut marker) = OpenOptions::new().create(true).append(true).open(path) {
            let _ = marker.write_all(lines.as_bytes());
        }
    }

    /// Returns the entries of the provider's finished plans or previews, or `None` if none has finished.
    #[must_use]
    pub fn previewed(&self, provider: &str) -> Option<BTreeSet<String>> {
        let text = fs::read_to_string(self.preview_marker_path(provider)).ok()?;
        Some(text.lines().map(str::to_owned).collect())
    }

    fn preview_marker_path(&self, provider: &str) -> PathBuf {
        let host = self.host.as_deref().map(|host| format!("{host}-")).unwrap_or_default();
        self.path.join(format!("previewed-{host}{}", sanitize_file_name(provider)))
    }

    /// Writes a generic denial in advance. If the disk later fills up, this process can still publish that denial by
    /// renaming the file.
    ///
    /// # Errors
    /// Returns an error if the directory cannot store a decision.
    pub(crate) fn reserve_denial(&self) -> io::Result<()> {
        let message = format!("A policy's decision could not be saved in {}.", self.path.display());
        let verdict = Verdict { integration: "denobridge".into(), message };
        fs::write(self.reserved_denial_path(), serde_json::to_vec(&verdict)?)
    }

    fn reserved_denial_path(&self) -> PathBuf {
        self.path.join(format!("reserved-{}", std::process::id()))
    }

    fn record_verdict(&self, name: &'static str, verdict: &Verdict) -> io::Result<()> {
        self.verdicts.lock().entry(name).or_insert_with(|| verdict.clone());
        self.save_verdict(name, verdict)
    }

    fn find_verdict(&self, name: &str) -> Option<Verdict> {
        self.read_verdict(name).or_else(|| self.verdicts.lock().get(name).cloned())
    }

    fn save_verdict(&self, name: &str, verdict: &Verdict) -> io::Result<()> {
        if self.publish_verdict(name, verdict).is_ok() {
            return Ok(());
        }

        // Retry once, because a temporary file cleaner may have removed the directory.
        let Err(error) = self.recreate_dir().and_then(|()| self.publish_verdict(name, verdict)) else {
            return Ok(());
        };

        // Fall back to the reserved denial, which needs no free space.
        fs::rename(self.reserved_denial_path(), self.path.join(name)).map_err(|_| error)
    }

    fn recreate_dir(&self) -> io::Result<()> {
        if let Some(parent) = self.path.parent()
            && !parent.exists()
        {
            ensure_private_dir(parent)?;
        }
        ensure_private_dir(&self.path)
    }

    fn publish_verdict(&self, name: &str, verdict: &Verdict) -> io::Result<()> {
        let temp_path = self.path.join(format!("{name}.{}", std::process::id()));
        let mut file = File::create(&temp_path)?;
        file.write_all(&serde_json::to_vec(verdict)?)?;
        drop(file);

        // A hard link publishes the file atomically without replacing an earlier verdict. Fall back to a rename if the
        // link cannot be created.
        let path = self.path.join(name);
        let result = match fs::hard_link(&temp_path, &path) {
            Err(error) if error.kind() != io::ErrorKind::AlreadyExists => fs::rename(&temp_path, &path),
            _ => Ok(()),
        };

        let _ = fs::remove_file(&temp_path);
        result
    }

    fn read_verdict(&self, name: &str) -> Option<Verdict> {
        let path = self.path.join(name);
        match fs::read(&path) {
            Ok(text) => Some(serde_json::from_slice(&text).unwrap_or_else(|error| unreadable_verdict(&path, error))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => Some(unreadable_verdict(&path, error)),
        }
    }
}

/// Returns the denial to use in place of a verdict that cannot be read.
fn unreadable_verdict(path: &Path, reason: impl std::fmt::Display) -> Verdict {
    Verdict { integration: "denobridge".into(), message: format!("failed to read {}: {reason}", path.display()) }
}

/// Converts a provider address to a form that is safe in a file name.
fn sanitize_file_name(provider: &str) -> String {
    provider.chars().map(|character| if character.is_ascii_alphanumeric() { character } else { '-' }).collect()
}

/// Creates a directory with owner-only permissions, or verifies an existing one.
#[cfg(unix)]
fn ensure_private_dir(path: &Path) -> io::Result<()> {
    use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};

    match fs::DirBuilder::new().mode(0o700).create(path) {
        Ok(()) => return Ok(()),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
        Err(error) => return Err(io::Error::new(error.kind(), format!("{}: {error}", path.display()))),
    }

    // Another user may have created the path first.
    let metadata = fs::symlink_metadata(path)?;
    if !metadata.is_dir() || metadata.uid() != rustix::process::geteuid().as_raw() {
        return Err(io::Error::other(format!("{} is not a directory owned by the current user", path.display())));
    }

    fs::set_permissions(path, fs::Permissions::from_mode(0o700))
}

#[cfg(not(unix))]
fn ensure_private_dir(path: &Path) -> io::Result<()> {
    fs::create_dir_all(path)
}

/// Identifies the current user.
#[cfg(unix)]
fn current_user() -> String {
    rustix::process::geteuid().as_raw().to_string()
}

#[cfg(not(unix))]
fn current_user() -> String {
    std::env::var("USERNAME").unwrap_or_default()
}

/// Removes the run directories of hosts that have exited, ignoring errors.
fn remove_stale_runs(runs_dir: &Path, host: &HostProcess) {
    let Ok(entries) = fs::read_dir(runs_dir) else { return };

    for entry in entries.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name != host.run_id() && HostProcess::has_exited(&name) {
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_verdict_wins_across_processes() {
        let dir = tempfile::tempdir().unwrap();
        let run = RunFolder::at(dir.path().join("run"), "run").unwrap();
        assert_eq!((run.halted(), run.apply_denied()), (None, None));
        let verdict = |name: &str| Verdict { integration: name.into(), message: "no\nreally".into() };
        run.halt(&verdict("first")).unwrap();
        run.halt(&verdict("second")).unwrap();
        let other = RunFolder::at(dir.path().join("run"), "run").unwrap();
        assert_eq!((other.halted(), other.apply_denied()), (Some(verdict("first")), None));
        other.deny_apply(&verdict("budget")).unwrap();
        assert_eq!(run.apply_denied(), Some(verdict("budget")));
    }

    #[test]
    fn pending_verdict_blocks_apply() {
        let dir = tempfile::tempdir().unwrap();
        let run = RunFolder::at(dir.path().join("run"), "run").unwrap();
        let verdict = Verdict { integration: "budget".into(), message: "has not answered".into() };
        let (first, second) = (run.ask_for_verdict(&verdict).unwrap(), run.ask_for_verdict(&verdict).unwrap());
        first.answered();
        assert_eq!((run.apply_denied(), run.awaits_verdict()), (Some(verdict.clone()), true));
        second.answered();
        assert_eq!((run.apply_denied(), run.awaits_verdict()), (None, false));
        // A process that has ended answers no more.
        run.save_verdict("unanswered-1-1.0", &verdict).unwrap();
        assert_eq!((run.apply_denied(), run.awaits_verdict()), (Some(verdict), false));
    }

    #[test]
    fn unreadable_verdict_denies_apply() {
        let dir = tempfile::tempdir().unwrap();
        let run = RunFolder::at(dir.path().join("run"), "run").unwrap();
        fs::write(run.path().join("halt.json"), "{").unwrap();
        assert!(run.halted().unwrap().message.contains("failed to read"));
    }

    #[test]
    fn counts_walks_per_provider() {
        let dir = tempfile::tempdir().unwrap();
        let run = RunFolder::at(dir.path().join("run"), "run").unwrap();
        assert_eq!(["a/b", "a/b", "a/c"].map(|provider| run.next_pass(provider)), [1, 1, 1]);
        assert_eq!(run.previewed("a/b"), None);
        let plans = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<BTreeSet<String>>();
        run.set_previewed("a/b", &plans(&[]));
        assert_eq!((run.previewed("a/b"), run.previewed("a/c")), (Some(plans(&[])), None));
        run.set_previewed("a/b", &plans(&["x", "z"]));
        run.set_previewed("a/b", &plans(&["z"]));
        assert_eq!(run.previewed("a/b"), Some(plans(&["x", "z"])));
        assert_eq!(["a/b", "a/c"].map(|provider| run.next_pass(provider)), [2, 1]);
    }

    #[cfg(unix)]
    #[test]
    fn rejects_non_directory_path() {
        let dir = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink(dir.path(), dir.path().join("run")).unwrap();
        assert!(RunFolder::at(dir.path().join("run"), "run").is_err());
    }

    #[test]
    fn denial_survives_failed_write() {
        let dir = tempfile::tempdir().unwrap();
        let open = || RunFolder::at(dir.path().join("run"), "run").unwrap();
        let (run, verdict) = (open(), Verdict { integration: "policy".into(), message: "no".to_owned() });
        run.reserve_denial().unwrap();
        for name in [DENIAL_FILE, HALT_FILE] {
            fs::create_dir(run.path().join(format!("{name}.{}", std::process::id()))).unwrap();
        }
        run.deny_apply(&verdict).unwrap();
        assert!(open().apply_denied().unwrap().message.contains("could not be saved"));
        run.halt(&verdict).unwrap_err();
        assert_eq!(run.halted(), Some(verdict));
    }

    #[test]
    fn removed_dir_blocks_apply() {
        let dir = tempfile::tempdir().unwrap();
        let run = RunFolder::at(dir.path().join("run"), "run").unwrap();
        run.remove();
        assert!(run.apply_denied().unwrap().message.contains("failed to read"));
    }
}
