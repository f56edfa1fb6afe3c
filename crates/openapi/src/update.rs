//! Writes a generated package, and merges it with the author's edits.
//!
//! `.generated/` keeps each file as it was last generated. That copy is the common ancestor in a three-way merge.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;

use denobridge_process::files::write_if_changed;
use denobridge_process::user_file;
use serde_json::json;

use crate::resets::ResetTypes;
use crate::{Error, Generated, SETTINGS_FILE, SKIPPED_FILE};

pub(crate) const MANIFEST_FILE: &str = "denobridge.json";
pub(crate) const BASE_DIR: &str = ".generated";
/// The suffix of the base copies, which keeps formatters and type checkers from processing them.
const BASE_SUFFIX: &str = ".base";

/// What happened to a file.
#[derive(Debug, PartialEq, Eq)]
pub enum Change {
    /// The file is new.
    Added,
    /// The file has changed by this unified diff.
    Updated(String),
    /// The author's edits conflict with the new content. The file is unchanged, and `FILE.conflict` has both versions.
    Conflict,
    /// The author has deleted the file, so it was not written again.
    Deleted,
    /// The file is no longer generated, and is untouched.
    Orphaned,
}

impl Change {
    fn between(before: &str, after: &str) -> Self {
        Self::Updated(diffy::DiffOptions::new().set_context_len(1).create_patch(before, after).to_string())
    }
}

/// Formats the scripts with `deno fmt`.
pub fn format_scripts(generated: &mut Generated, deno: &Path) -> Result<(), Error> {
    let formatter_error = |error: std::io::Error| Error::Formatter(error.to_string());
    let dir = tempfile::tempdir().map_err(formatter_error)?;

    let mut scripts: Vec<_> = generated.files.iter_mut().filter(|(name, _)| name.ends_with(".ts")).collect();
    for (name, text) in &scripts {
        std::fs::write(dir.path().join(name), text).map_err(formatter_error)?;
    }

    let output = Command::new(deno)
        .args(["fmt", "--quiet", "--no-config", "."])
        .current_dir(&dir)
        .env("DENO_NO_UPDATE_CHECK", "1")
        .output()
        .map_err(formatter_error)?;
    if !output.status.success() {
        return Err(Error::Formatter(String::from_utf8_lossy(&output.stderr).into_owned()));
    }

    for (name, text) in &mut scripts {
        **text = std::fs::read_to_string(dir.path().join(name)).map_err(formatter_error)?;
    }
    Ok(())
}

/// Writes the package to `dir`, and returns the changes by file. It checks every file before it writes the first one.
pub fn update_package(dir: &Path, generated: &Generated) -> Result<Vec<(String, Change)>, Error> {
    let mut update = Update { dir, writes: Vec::new(), changes: Vec::new() };
    if !generated.settings.is_stored_in(dir)? {
        update.writes.push((dir.join(SETTINGS_FILE), format!("{:#}\n", json!(generated.settings))));
    }
    update.writes.push((dir.join(SKIPPED_FILE), generated.skipped.clone()));

    for (name, text) in &generated.files {
        update.merge_file(name, text)?;
    }
    for (resource, types) in generated.resources.iter().zip(&generated.reset_types) {
        update.update_fixes(resource, types)?;
    }
    update.find_orphans(generated);

    for (path, text) in &update.writes {
        write_if_changed(path, text.as_bytes()).map_err(Error::io(path))?;
    }
    Ok(update.changes)
}

struct Update<'p> {
    dir: &'p Path,
    writes: Vec<(PathBuf, String)>,
    changes: Vec<(String, Change)>,
}

impl Update<'_> {
    fn merge_file(&mut self, name: &str, generated: &str) -> Result<(), Error> {
        let path = self.dir.join(name);
        let base_path = base_path(self.dir, name);
        let conflict_path = self.dir.join(format!("{name}.conflict"));
        if conflict_path.exists() {
            return Err(Error::Unresolved(conflict_path));
        }

        let current = read(&path)?;
        let mut base = read(&base_path)?;
        let mut generated = generated;

        // The author's choices become part of both versions, so the merge neither changes them nor conflicts with them.
        let manifest;
        if let Some(base) = base.as_mut().filter(|_| name == MANIFEST_FILE) {
            if let Some(current) = &current {
                *base = with_choices_of(base, current);
            }
            manifest = with_choices_of(generated, base);
            generated = &manifest;
        }

        // Compare the previously generated content with the file as it is now.
        let change = match (base, current) {
            // The author deleted the file, so do not recreate it.
            (Some(_), None) => Some(Change::Deleted),
            (Some(base), _) if base == generated => return Ok(()),
            // The file is already up to date, so only its base copy needs to be written.
            (_, Some(current)) if current == generated => None,
            // Never overwrite a file that was not generated.
            (None, Some(_)) => return Err(Error::Exists(path)),
            (None, None) => {
                self.writes.push((path, generated.to_owned()));
                Some(Change::Added)
            }
            (Some(base), Some(current)) => match diffy::merge(&base, &current, generated) {
                Ok(merged) => {
                    let change = Change::between(&current, &merged);
                    self.writes.push((path, merged));
                    Some(change)
                }
                Err(with_markers) => {
                    self.writes.push((conflict_path, with_markers));
                    Some(Change::Conflict)
                }
            },
        };

        // Write the base copy after the file itself, so that an interrupted run can be repeated.
        self.writes.push((base_path, generated.to_owned()));
        if let Some(change) = change {
            self.changes.push((name.to_owned(), change));
        }
        Ok(())
    }

    /// Labels a resource as unverified if its script is new or has changed, and corrects its outdated resets.
    fn update_fixes(&mut self, resource: &str, types: &ResetTypes) -> Result<(), Error> {
        let script = format!("{resource}.ts");
        let change = self.changes.iter().find(|(name, _)| *name == script).map(|(_, change)| change);

        let name = format!("{resource}.fixes.json");
        let path = self.dir.join(&name);
        let mut fixes = match (read(&path)?, change) {
            (_, Some(Change::Deleted)) | (Some(_), None) => return Ok(()),
            (Some(text), _) => serde_json::from_str(&text).map_err(|error| Error::io(&path)(error.into()))?,
            (None, _) => serde_json::Map::new(),
        };

        // `untested` records a check that passed, which was of the previous script.
        fixes.shift_remove("untested");
        fixes.insert("verified".to_owned(), json!(false));

        let labeled = format!("{:#}\n", json!(fixes));
        let has_invalid_resets = types.replace_invalid(&mut fixes);
        let corrected = format!("{:#}\n", json!(fixes));
        if has_invalid_resets {
            self.changes.push((name, Change::between(&labeled, &corrected)));
        }

        self.writes.push((path, corrected));
        Ok(())
    }

    fn find_orphans(&mut self, generated: &Generated) {
        let Ok(entries) = std::fs::read_dir(self.dir.join(BASE_DIR)) else { return };

        let mut names = Vec::new();
        for entry in entries.flatten() {
            if let Some(file_name) = entry.file_name().to_str()
                && let Some(name) = file_name.strip_suffix(BASE_SUFFIX)
                && !generated.files.contains_key(name)
                && self.dir.join(name).exists()
            {
                names.push(name.to_owned());
            }
        }

        names.sort();
        self.changes.extend(names.into_iter().map(|name| (name, Change::Orphaned)));
    }
}

/// Replaces the `$schema`, `edition` and `process` lines of a manifest with those of `other`, or removes them.
fn with_choices_of(manifest: &str, other: &str) -> String {
    let sets = |line: &str, field: &str| line.starts_with(&format!("  \"{field}\":"));
    let other_line = |field| other.split_inclusive('\n').find(|line| sets(line, field)).unwrap_or_default();

    let fields = ["$schema", "edition", "process"];
    let choose = |line| fields.into_iter().find(|field| sets(line, field)).map_or(line, other_line);
    manifest.split_inclusive('\n').map(choose).collect()
}

/// The path of a file's base copy.
pub(crate) fn base_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(BASE_DIR).join(format!("{name}{BASE_SUFFIX}"))
}

/// Reads a file if it exists, normalizing the line endings that a checkout on Windows may have changed.
pub(crate) fn read(path: &Path) -> Result<Option<String>, Error> {
    match user_file::read_text(path) {
        Ok(text) => Ok(Some(text.replace("\r\n", "\n"))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Error::io(path)(error)),
    }
}

/// Reads a JSON file if it exists, and removes its comments and trailing commas.
pub(crate) fn read_json(path: &Path) -> Result<Option<String>, Error> {
    match user_file::read_json(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(Error::Read { location: path.display().to_string(), reason: error.to_string() }),
    }
}
