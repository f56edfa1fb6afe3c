//! Remembers, across updates, which resources may differ from their stored state.
//!
//! A provider cannot write to the state of a resource that an update skips or never reaches. The record is therefore a
//! folder on this machine: `PULUMI_HOME/denobridge/unverified/STACK/CAUSE/RESOURCE`. Each name is a hash.
//!
//! A cause exists as a folder, and each resource that has been verified since is an empty file in it. Verifying one
//! resource does not remove the cause, because resources of different provider instances can have the same type and ID.

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use parking_lot::Mutex;

use super::digest::Digest;

/// How long a cause is stored after its last use.
const RETENTION_PERIOD: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// A reason to read resources before trusting their state.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub(crate) enum StaleReason {
    /// The object with this type and ID may have been removed or modified.
    Object(Digest),
    /// An object with this name or ID was deleted. Applies to the resources that mention it.
    Deleted(String),
    /// The settings or the server of the provider instance with this name changed. Applies to all its resources.
    Provider(String),
}

impl StaleReason {
    fn dir(&self, stack: &Path) -> PathBuf {
        let digest = match self {
            Self::Object(digest) => *digest,
            Self::Deleted(name) => Digest::from_parts(["deleted", name]),
            Self::Provider(name) => Digest::from_parts(["provider", name]),
        };
        stack.join(digest.to_string())
    }
}

/// The record of all stacks. Each method takes a URN, which selects the stack.
#[derive(Default)]
pub(crate) struct UnverifiedResources {
    root: Option<PathBuf>,
    /// The causes that could not be written, with the URNs verified since.
    unsaved: Mutex<HashMap<StaleReason, HashSet<String>>>,
}

impl UnverifiedResources {
    pub(super) fn new(pulumi_home: Option<PathBuf>) -> Self {
        Self { root: pulumi_home.map(|home| home.join("denobridge").join("unverified")), ..Self::default() }
    }

    /// Records a cause, and forgets which resources were verified. After an error, only this process knows the cause.
    pub(crate) fn add(&self, urn: &str, cause: StaleReason) -> io::Result<()> {
        let saved = self.stack_dir(urn).map(|stack| {
            remove_expired(&stack);
            ensure_empty_dir(&cause.dir(&stack))
        });
        if !matches!(saved, Some(Ok(()))) {
            self.unsaved.lock().insert(cause, HashSet::new());
        }
        saved.unwrap_or(Ok(()))
    }

    /// Whether the stack has no recorded causes, which is the usual case.
    pub(crate) fn is_empty(&self, urn: &str) -> bool {
        self.unsaved.lock().is_empty() && !self.stack_dir(urn).is_some_and(|stack| stack.exists())
    }

    /// Whether the cause was recorded and the resource has not been verified since.
    pub(crate) fn is_unverified(&self, urn: &str, cause: &StaleReason) -> bool {
        if let Some(verified) = self.unsaved.lock().get(cause) {
            return !verified.contains(urn);
        }
        let dir = self.stack_dir(urn).map(|stack| cause.dir(&stack));
        dir.is_some_and(|dir| dir.exists() && !resource_file(&dir, urn).exists())
    }

    /// Records that the resource matches its state. A failure to write only causes another read later.
    pub(crate) fn mark_verified(&self, urn: &str, cause: &StaleReason) {
        if let Some(verified) = self.unsaved.lock().get_mut(cause) {
            verified.insert(urn.to_owned());
        } else if let Some(stack) = self.stack_dir(urn) {
            let _ = fs::write(resource_file(&cause.dir(&stack), urn), []);
        }
    }

    /// A URN starts with the names of the stack and the project.
    fn stack_dir(&self, urn: &str) -> Option<PathBuf> {
        Some(self.root.as_ref()?.join(Digest::from_parts(urn.split("::").take(2)).to_string()))
    }
}

fn resource_file(cause: &Path, urn: &str) -> PathBuf {
    cause.join(Digest::from_parts([urn]).to_string())
}

/// Creates or empties a folder. It never disappears in between, so that an interruption cannot lose the cause.
fn ensure_empty_dir(dir: &Path) -> io::Result<()> {
    fs::create_dir_all(dir)?;
    fs::read_dir(dir)?.try_for_each(|file| match fs::remove_file(file?.path()) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    })
}

/// Scans the folder at most once a day, because adding a cause updates its modification time.
fn remove_expired(stack: &Path) {
    let age = |path: &Path| fs::metadata(path).and_then(|file| file.modified()).ok()?.elapsed().ok();
    if age(stack) > Some(RETENTION_PERIOD / 365) {
        let causes = fs::read_dir(stack).into_iter().flatten().flatten().map(|entry| entry.path());
        causes.filter(|cause| age(cause) > Some(RETENTION_PERIOD)).for_each(|cause| drop(fs::remove_dir_all(cause)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIRST_URN: &str = "urn:pulumi:dev::app::a:index:Role::first";
    const SECOND_URN: &str = "urn:pulumi:dev::app::a:index:Role::second";

    fn stale_reason() -> StaleReason {
        StaleReason::Deleted("apps".to_owned())
    }

    #[test]
    fn verifies_resources_separately_across_processes() {
        let home = tempfile::tempdir().unwrap();
        let open = || UnverifiedResources::new(Some(home.path().to_owned()));
        assert!(open().is_empty(FIRST_URN));
        open().add(FIRST_URN, stale_reason()).unwrap();
        open().mark_verified(FIRST_URN, &stale_reason());
        assert!(!open().is_unverified(FIRST_URN, &stale_reason()) && open().is_unverified(SECOND_URN, &stale_reason()));
        assert!(open().is_empty("urn:pulumi:prod::app::a:index:Role::first"));

        open().add(SECOND_URN, stale_reason()).unwrap();
        assert!(open().is_unverified(FIRST_URN, &stale_reason()));
    }

    #[test]
    fn unwritable_home_falls_back_to_memory() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let unverified = UnverifiedResources::new(Some(file.path().to_owned()));
        assert!(unverified.add(FIRST_URN, stale_reason()).is_err());
        assert!(!unverified.is_empty(FIRST_URN) && unverified.is_unverified(FIRST_URN, &stale_reason()));
        unverified.mark_verified(FIRST_URN, &stale_reason());
        assert!(!unverified.is_unverified(FIRST_URN, &stale_reason()));
    }
}
