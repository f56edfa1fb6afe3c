//! Tells an update which replacements its preview showed.
//!
//! In a plain `pulumi up`, one engine process runs the preview and the update, with new plugin processes for each. They
//! share the file `PULUMI_HOME/denobridge/previews/ENGINE`, which has one line of JSON for each entry.
//!
//! Check and Diff do not state whether they belong to a preview. But the engine serves each deployment at its own
//! address, so every process records that address. The first one in the file is the preview's.
//!
//! For `pulumi up --skip-preview`, `denobridge run` previews in another engine process, and names the file.

use std::collections::HashSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use denobridge_hosts::pulumi_preview::{RUN_PREVIEW_ENV_VAR, RUN_STACK_ENV_VAR};
use denobridge_process::inspect;
use serde::{Deserialize, Serialize};

use super::digest::Digest;
use super::file_age::{DAY, age};

/// One process's access to the record. The default value stands for a command without a preview.
#[derive(Default)]
pub(crate) struct PreviewRecord {
    path: Option<PathBuf>,
    run: Option<RunPreview>,
    /// `None` if the file cannot be opened. The update then runs as it does without a preview.
    phase: OnceLock<Option<Phase>>,
}

/// The preview that `denobridge run` starts before an update.
#[derive(Clone)]
pub(super) struct RunPreview {
    path: PathBuf,
    /// The prefix of the previewed URNs. `None` until the preview has finished.
    urn_prefix: Option<String>,
}

impl RunPreview {
    pub(super) fn from_env() -> Option<Self> {
        let path = std::env::var_os(RUN_PREVIEW_ENV_VAR)?.into();
        Some(Self { path, urn_prefix: std::env::var(RUN_STACK_ENV_VAR).ok() })
    }

    /// Returns `None` for the updates of other stacks. A program that starts them passes the variables on.
    fn open(&self, urn: &str) -> Option<Phase> {
        let Some(prefix) = &self.urn_prefix else {
            return File::options().create(true).append(true).open(&self.path).ok().map(Phase::Preview);
        };
        if !urn.starts_with(prefix) {
            return None;
        }

        let text = fs::read_to_string(&self.path).ok()?;
        Some(Phase::Update(parse_entries(&text).collect()))
    }
}

enum Phase {
    Preview(File),
    /// Has the entries of the preview.
    Update(HashSet<Entry>),
}

#[derive(Deserialize, Eq, Hash, PartialEq, Serialize)]
enum Entry {
    /// The hash of a deployment's address.
    Deployment(Digest),
    /// The hash of a subject.
    Shown(Digest),
    /// The hash of the URN of a resource for which Diff reported any change.
    Changed(Digest),
    /// The hash of the stored URN of a dependent that is replaced with its parent. An alias changes the current URN.
    ReplacedWithParent(Digest),
    /// The hash of the URN of a resource that its provider planned to keep.
    Kept(Digest, PreviewedStep),
}

/// The step that a preview showed for a resource that it does not replace.
#[derive(Clone, Copy, Deserialize, Eq, Hash, PartialEq, Serialize)]
pub(crate) enum PreviewedStep {
    Unchanged,
    Update,
}

impl PreviewRecord {
    /// Returns the record of the engine that started this process.
    pub(super) fn of_parent_process(pulumi_home: &Path) -> Self {
        let dir = pulumi_home.join("denobridge").join("previews");
        let path = parent_digest().map(|engine| dir.join(engine.to_string()));

        Self { path, ..Self::default() }
    }

    /// Returns the record of `run`. Only a preview writes it, and only an update reads it.
    pub(super) fn of_run(run: Option<RunPreview>, applies: bool) -> Self {
        Self { run: run.filter(|run| run.urn_prefix.is_some() == applies), ..Self::default() }
    }

    /// Determines, once, whether the deployment at `address` is the preview or the update.
    pub(super) fn join(&self, address: &str, urn: &str) {
        self.phase.get_or_init(|| match &self.run {
            Some(run) => run.open(urn),
            None => Phase::open(self.path.as_ref()?, Digest::from_parts([address])).ok(),
        });
    }

    /// Returns `true` in a preview that an update follows.
    pub(super) fn is_preview(&self) -> bool {
        matches!(self.phase.get(), Some(Some(Phase::Preview(_))))
    }

    /// Returns `true` in an update that follows a preview.
    pub(super) fn is_update(&self) -> bool {
        matches!(self.phase.get(), Some(Some(Phase::Update(_))))
    }

    /// Returns `true` in an update whose preview showed neither a replacement nor a possible loss of the resource.
    ///
    /// `denobridge run` blocks unpreviewed steps itself, and allows those of a resource that `apply()` creates.
    pub(crate) fn omits(&self, urn: &str) -> bool {
        self.run.is_none() && self.is_update() && !self.has_shown(urn)
    }

    /// Returns `true` in an update whose preview has marked `subject`.
    pub(crate) fn has_shown(&self, subject: &str) -> bool {
        self.contains(&Entry::Shown(Digest::from_parts([subject])))
    }

    /// Records that the preview shows `subject`: the URN of a replacement or of a dependent that may be lost, or the
    /// hash of a dependent's drift.
    pub(crate) fn mark_shown(&self, subject: &str) {
        self.add(&Entry::Shown(Digest::from_parts([subject])));
    }

    /// Returns `true` in an update whose preview showed a step for the resource.
    pub(crate) fn has_step(&self, urn: &str) -> bool {
        self.contains(&Entry::Changed(Digest::from_parts([urn])))
    }

    pub(crate) fn mark_step(&self, urn: &str) {
        self.add(&Entry::Changed(Digest::from_parts([urn])));
    }

    /// In an update, returns the step with which the preview kept the resource.
    pub(crate) fn kept_with(&self, urn: &str) -> Option<PreviewedStep> {
        let steps = [PreviewedStep::Update, PreviewedStep::Unchanged];
        steps.into_iter().find(|step| self.contains(&Entry::Kept(Digest::from_parts([urn]), *step)))
    }

    pub(crate) fn mark_kept(&self, urn: &str, step: PreviewedStep) {
        self.add(&Entry::Kept(Digest::from_parts([urn]), step));
    }

    /// Returns `true` in an update whose preview replaced the dependent because of its parent.
    pub(crate) fn replaces_with_parent(&self, stored_urn: Digest) -> bool {
        self.contains(&Entry::ReplacedWithParent(stored_urn))
    }

    pub(crate) fn mark_replaced_with_parent(&self, stored_urn: Digest) {
        self.add(&Entry::ReplacedWithParent(stored_urn));
    }

    fn contains(&self, entry: &Entry) -> bool {
        matches!(self.phase.get(), Some(Some(Phase::Update(entries))) if entries.contains(entry))
    }

    fn add(&self, entry: &Entry) {
        if let Some(Some(Phase::Preview(file))) = self.phase.get() {
            // Without the entry, the update only deletes less.
            let _ = append(file, entry);
        }
    }
}

impl Phase {
    fn open(path: &Path, deployment: Digest) -> io::Result<Self> {
        if let Some(dir) = path.parent().filter(|_| !path.exists()) {
            fs::create_dir_all(dir)?;
            remove_expired(dir)?;
        }

        let file = File::options().create(true).append(true).open(path)?;
        append(&file, &Entry::Deployment(deployment))?;

        let text = fs::read_to_string(path)?;
        let mut first_deployment = None;
        let mut entries = HashSet::new();
        for entry in parse_entries(&text) {
            match entry {
                Entry::Deployment(digest) => _ = first_deployment.get_or_insert(digest),
                entry => _ = entries.insert(entry),
            }
        }

        Ok(if first_deployment == Some(deployment) { Self::Preview(file) } else { Self::Update(entries) })
    }
}

/// Skips invalid lines. Plugins of other versions write other entries, and the last line may be unfinished.
fn parse_entries(text: &str) -> impl Iterator<Item = Entry> {
    text.lines().filter_map(|line| serde_json::from_str(line).ok())
}

fn append(mut file: &File, entry: &Entry) -> io::Result<()> {
    let line = serde_json::to_string(entry)? + "\n";
    file.write_all(line.as_bytes())
}

/// Identifies the parent process, even after its ID is reused.
fn parent_digest() -> Option<Digest> {
    let id = inspect::parent_id()?;
    let start_time = inspect::start_time(id)?;

    // Linux counts start times from the boot, and CI systems restore a cached home folder on freshly booted machines.
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();

    Some(Digest::from_parts([id.to_string(), start_time.to_string(), boot]))
}

/// Removes old records. No plugin outlives its engine, so none can remove its own.
fn remove_expired(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)?.flatten() {
        if age(&entry.path()) > Some(DAY) {
            let _ = fs::remove_file(entry.path());
        }
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn join(home: &Path, address: &str) -> PreviewRecord {
        let record = PreviewRecord::of_parent_process(home);
        record.join(address, "dev::key");
        record
    }

    #[test]
    fn update_sees_only_the_preview() {
        let home = tempfile::tempdir().unwrap();
        join(home.path(), "preview").mark_shown("key");

        let second_instance = join(home.path(), "preview");
        assert!(second_instance.is_preview() && !second_instance.omits("database"));

        join(home.path(), "update").mark_shown("database");

        let update = join(home.path(), "update");
        assert!(update.omits("database") && !update.omits("key"));
    }

    #[test]
    fn empty_preview_shows_nothing() {
        let home = tempfile::tempdir().unwrap();
        join(home.path(), "preview");

        assert!(join(home.path(), "update").omits("database"));
    }

    #[test]
    fn run_shares_its_preview_with_one_stack() {
        let dir = tempfile::tempdir().unwrap();
        let join = |urn_prefix: Option<&str>, applies, urn| {
            let run = RunPreview { path: dir.path().join("record"), urn_prefix: urn_prefix.map(str::to_owned) };
            let record = PreviewRecord::of_run(Some(run), applies);
            record.join("address", urn);
            record
        };

        join(None, false, "dev::key").mark_step("dev::key");
        assert!(join(Some("dev::"), true, "dev::key").has_step("dev::key"));

        // The program can start commands for another stack in either phase.
        for (urn_prefix, applies) in [(None, true), (Some("dev::"), true), (Some("dev::"), false)] {
            let nested = join(urn_prefix, applies, "other::key");
            assert!(!nested.is_preview() && !nested.is_update());
        }
    }

    #[test]
    fn new_record_removes_only_expired_ones() {
        let dir = tempfile::tempdir().unwrap();
        let old = File::create(dir.path().join("old")).unwrap();
        old.set_modified(std::time::SystemTime::now() - DAY * 2).unwrap();
        File::create(dir.path().join("running")).unwrap();

        Phase::open(&dir.path().join("new"), Digest::default()).unwrap();

        assert!(!dir.path().join("old").exists());
        assert!(dir.path().join("running").exists());
    }
}
