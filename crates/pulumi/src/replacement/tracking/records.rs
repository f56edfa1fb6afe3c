//! Stores the dependents that may have been lost, until an update has checked them.
//!
//! A provider cannot write to the state of a resource that an update skips or never reaches. A record is therefore an
//! empty file on this machine: `PULUMI_HOME/denobridge/dependents/STACK/STATE/URN-PROVIDER`. Each part is a hash.

use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use crate::deployment::digest::{Digest, ResourceKey};
use crate::deployment::file_age::{DAY, age};

/// How long a record is stored if no update checks its resource, as after the removal of a stack.
const RETENTION_PERIOD: Duration = DAY.saturating_mul(365);

/// The records of one stack.
pub(crate) struct DependentRecords {
    dir: PathBuf,
}

impl DependentRecords {
    pub(super) fn new(pulumi_home: &Path, stack: Digest) -> Self {
        Self { dir: pulumi_home.join("denobridge").join("dependents").join(stack.to_string()) }
    }

    pub(crate) fn is_empty(&self) -> bool {
        !self.dir.exists()
    }

    pub(crate) fn add(&self, keys: &[ResourceKey]) -> io::Result<()> {
        self.remove_expired();

        for key in keys {
            let dir = self.state_dir(key);
            fs::create_dir_all(&dir)?;
            fs::write(dir.join(format!("{}-{}", key.urn, key.provider)), [])?;
        }
        Ok(())
    }

    pub(crate) fn contains(&self, key: &ResourceKey) -> bool {
        self.find(key).is_some()
    }

    /// Removes a record. Errors are ignored, because a leftover record only makes the next update read the resource.
    pub(crate) fn remove(&self, key: &ResourceKey) {
        let Some(file) = self.find(key) else { return };
        let _ = fs::remove_file(file);
        // This only succeeds for an empty directory.
        let _ = fs::remove_dir(self.state_dir(key));
    }

    /// Finds a record by the rule of [`ResourceKey::matches`], preferring one with the same URN.
    fn find(&self, key: &ResourceKey) -> Option<PathBuf> {
        let dir = self.state_dir(key);
        let names: Vec<String> =
            fs::read_dir(&dir).ok()?.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect();

        let by_urn = names.iter().find(|name| name.starts_with(&key.urn.to_string()));
        let name = by_urn.or_else(|| names.iter().find(|name| name.ends_with(&key.provider.to_string())))?;
        Some(dir.join(name))
    }

    fn state_dir(&self, key: &ResourceKey) -> PathBuf {
        self.dir.join(key.state.to_string())
    }

    /// Removes expired records. Runs at most once a day, because adding a record updates the directory's modification
    /// time.
    fn remove_expired(&self) {
        if age(&self.dir) <= Some(DAY) {
            return;
        }

        let Ok(entries) = fs::read_dir(&self.dir) else { return };
        for entry in entries.flatten() {
            if age(&entry.path()) > Some(RETENTION_PERIOD) {
                let _ = fs::remove_dir_all(entry.path());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(state: &str, urn: &str, provider: &str) -> ResourceKey {
        let [state, urn, provider] = [state, urn, provider].map(|part| Digest::from_parts([part]));
        ResourceKey { state, urn, provider }
    }

    #[test]
    fn follows_aliases_but_not_lookalikes() {
        let home = tempfile::tempdir().unwrap();
        let open = |stack| DependentRecords::new(home.path(), Digest::from_parts([stack]));
        let records = open("dev");
        records.add(&[key("role", "ci", "east")]).unwrap();

        assert!(records.contains(&key("role", "renamed", "east")));
        assert!(records.contains(&key("role", "ci", "renamed")));
        assert!(!records.contains(&key("role", "twin", "west")));
        assert!(!records.contains(&key("other", "ci", "east")));
        assert!(open("prod").is_empty());

        records.remove(&key("role", "twin", "west"));
        assert!(records.contains(&key("role", "ci", "east")));

        records.remove(&key("role", "renamed", "east"));
        assert!(!records.contains(&key("role", "ci", "east")));
    }
}
