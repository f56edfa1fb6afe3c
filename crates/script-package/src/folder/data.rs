//! Selects the data files that ship with a package's scripts.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use denobridge_core::hinted::Hinted;

use super::DataEntry;
use super::listing::{Listing, file_name};
use super::{FolderError, MANIFEST, Manifest, is_single_script, root};

/// The files of version control and file managers, which folders and patterns never select.
const IGNORED_FILES: [&str; 5] = [".DS_Store", ".gitattributes", ".gitignore", ".gitkeep", ".keep"];

/// The extensions of variable files, state, plans and key stores. They also count before a suffix such as `.backup`.
const SECRET_EXTENSIONS: [&str; 8] = ["env", "jks", "key", "p12", "pfx", "tfplan", "tfstate", "tfvars"];

/// Text near the start of a private key, a Terraform state and a Pulumi state.
const SECRET_MARKERS: [&str; 3] = ["PRIVATE KEY", "\"terraform_version\"", "\"secrets_providers\""];

/// The number of bytes to search for [`SECRET_MARKERS`].
const MARKER_RANGE: u64 = 4096;

/// Returns the data files of the package at `path`, as `/`-separated paths in its folder.
///
/// # Errors
/// An entry matches no file, or selects a file that is outside the package or may hold secrets.
pub fn data_files(path: &Path) -> Result<BTreeSet<String>, FolderError> {
    if is_single_script(path) {
        return Ok(BTreeSet::new());
    }

    let root = root(path);
    let root = root.canonicalize().map_err(unreadable(&root))?;
    let (exclusions, entries) = Manifest::of_folder(&root)?.data.into_iter().partition(|entry| entry.is_exclusion);
    let selection = Selection { root: &root, entries, exclusions };

    let mut files = BTreeSet::new();
    for entry in &selection.entries {
        files.extend(selection.expand(entry)?);
    }
    for file in &files {
        selection.verify(file)?;
    }
    Ok(files)
}

struct Selection<'r> {
    /// The real path of the package folder.
    root: &'r Path,
    entries: Vec<DataEntry>,
    exclusions: Vec<DataEntry>,
}

impl Selection<'_> {
    /// Returns the files that `entry` selects.
    fn expand(&self, entry: &DataEntry) -> Result<Vec<String>, FolderError> {
        let base = self.root.join(&entry.base);
        let mut files = Vec::new();

        if base.is_dir() {
            let listing = Listing::read(self.root, &entry.base);
            if let Some((_, error)) = listing.errors.into_iter().find(|(dir, _)| !self.is_excluded(dir)) {
                return Err(error);
            }

            let is_undecided = |dir: &&String| entry.matches(dir) && !self.is_excluded(dir) && !self.is_base(dir);
            if let Some(dir) = listing.skipped_dirs.iter().find(is_undecided) {
                return Err(self.undecided(dir, "is hidden or belongs to a tool"));
            }

            files = listing.files;
            files.retain(|file| !IGNORED_FILES.contains(&file_name(file)));
        } else if base.exists() {
            files.push(entry.base.clone());
        }

        files.retain(|file| entry.matches(file) && !self.is_excluded(file));
        if files.is_empty() {
            return Err(self.error(format!("{:?} does not match any file", entry.text)));
        }
        Ok(files)
    }

    /// Fails unless `file` is a regular file of the package that its author intends to publish.
    fn verify(&self, file: &str) -> Result<(), FolderError> {
        let path = self.root.join(file);
        let target = path.canonicalize().map_err(unreadable(&path))?;

        if !target.starts_with(self.root) {
            let message = format!("{file} leads outside the package through a symbolic link");
            let hint = format!("replace the link with a copy, or add \"!{file}\" to `data`");
            return Err(self.error(Hinted::new(message).or_hint(hint)));
        }
        if !target.is_file() {
            let message = format!("{file} is neither a regular file nor a link to one");
            let hint = format!("replace it with a copy, or add \"!{file}\" to `data`");
            return Err(self.error(Hinted::new(message).or_hint(hint)));
        }
        if self.entries.iter().any(|entry| entry.names(file)) {
            return Ok(());
        }

        let has_marker = has_secret_marker(&target).map_err(unreadable(&path))?;
        if has_marker || has_secret_name(&path) || has_secret_name(&target) {
            return Err(self.undecided(file, "may hold secrets"));
        }
        Ok(())
    }

    fn is_excluded(&self, path: &str) -> bool {
        self.exclusions.iter().any(|exclusion| exclusion.matches(path))
    }

    fn is_base(&self, dir: &str) -> bool {
        self.entries.iter().any(|entry| entry.base == dir)
    }

    /// Asks the author to decide, because either guess could do harm: a published secret, or an incomplete release.
    fn undecided(&self, path: &str, reason: &str) -> FolderError {
        let message = format!("a folder or pattern selects {path}, which {reason}");
        let hint = format!("add \"!{path}\" to `data` to leave it out, or \"{path}\" to publish it");
        self.error(Hinted::new(message).or_hint(hint))
    }

    fn error(&self, problem: impl Into<String>) -> FolderError {
        let problem = problem.into();
        let place = self.root.join(MANIFEST).display().to_string();
        FolderError::Manifest { place, member: Some("data".to_owned()), problem }
    }
}

fn has_secret_name(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    let parts: Vec<_> = name.split('.').collect();

    match parts.as_slice() {
        // A hidden file, or the configuration of a Pulumi stack.
        ["", ..] | ["pulumi", _, .., "yaml" | "yml" | "json"] => true,
        [_, extensions @ ..] => extensions.iter().any(|extension| SECRET_EXTENSIONS.contains(extension)),
        [] => false,
    }
}

fn has_secret_marker(path: &Path) -> io::Result<bool> {
    let mut start = Vec::new();
    File::open(path)?.take(MARKER_RANGE).read_to_end(&mut start)?;

    let text = String::from_utf8_lossy(&start);
    Ok(SECRET_MARKERS.iter().any(|marker| text.contains(marker)))
}

fn unreadable(path: &Path) -> impl FnOnce(io::Error) -> FolderError {
    move |error| FolderError::Unreadable { path: path.to_owned(), reason: error.to_string() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::discovery::tests::temp_dir_with;
    use super::*;

    fn select(dir: &Path, entries: &[&str]) -> Result<String, String> {
        std::fs::write(dir.join(MANIFEST), json!({ "data": entries }).to_string()).unwrap();

        let files = data_files(dir).map_err(|error| error.to_string())?;
        Ok(Vec::from_iter(files).join(" "))
    }

    #[test]
    fn selects_files_folders_and_patterns() {
        let dir = temp_dir_with(&["a.txt", "sql/1.sql", "sql/_old/2.sql", "sql/.gitkeep", "sql2/3.sql", "main.ts"]);

        for (entries, expected) in [
            (&["a.txt", "./sql/"][..], "a.txt sql/1.sql sql/_old/2.sql"),
            (&["sql/*.sql"], "sql/1.sql"),
            (&["**/*.sql", "!sql/_old"], "sql/1.sql sql2/3.sql"),
            (&["sql*", "!**/{1,2}.sql"], "sql2/3.sql"),
        ] {
            assert_eq!(select(dir.path(), entries).unwrap(), expected);
        }
        assert!(data_files(&dir.path().join("main.ts")).unwrap().is_empty());
    }

    #[test]
    fn rejects_invalid_entries() {
        let dir = temp_dir_with(&["sql/1.sql"]);

        for (entry, expected) in [
            ("../sql", "inside the package"),
            ("/sql", "inside the package"),
            (".", "inside the package"),
            ("sql\\1.sql", "`/` as the separator"),
            ("a,b", "comma"),
            ("[sql", "invalid pattern"),
            ("sq1", "does not match any file"),
            ("sql/*.txt", "does not match any file"),
        ] {
            let error = select(dir.path(), &[entry]).unwrap_err();
            assert!(error.contains(expected), "{entry}: {error}");
        }
    }

    #[test]
    fn possible_secrets_need_a_decision() {
        for (name, content) in [
            (".env", ""),
            ("prod.env", ""),
            ("terraform.tfstate.backup", ""),
            ("a.auto.tfvars.json", ""),
            ("Pulumi.dev.yaml", ""),
            ("id_rsa", "-----BEGIN OPENSSH PRIVATE KEY-----"),
            ("backup.json", r#"{"version": 4, "terraform_version": "1.15.0"}"#),
        ] {
            let file = format!("sql/{name}");
            let dir = temp_dir_with(&["sql/1.sql"]);
            std::fs::write(dir.path().join(&file), content).unwrap();

            assert!(select(dir.path(), &["sql"]).unwrap_err().contains("may hold secrets"), "{name}");
            assert_eq!(select(dir.path(), &["sql", &format!("!{file}")]).unwrap(), "sql/1.sql");
            assert!(select(dir.path(), &["sql", &file]).unwrap().contains(&file));
        }
    }

    #[test]
    fn hidden_folders_need_a_decision() {
        let dir = temp_dir_with(&["site/index.html", "site/.well-known/a.txt"]);

        assert!(select(dir.path(), &["site"]).unwrap_err().contains("\"!site/.well-known\""));
        assert_eq!(select(dir.path(), &["site", "!**/.*"]).unwrap(), "site/index.html");
        assert!(select(dir.path(), &["site", "site/.well-known"]).unwrap().contains("a.txt"));
    }

    #[test]
    #[cfg(unix)]
    fn follows_links_only_to_files_of_the_package() {
        for (target, expected) in [
            ("../a.txt", "sql/1.sql sql/link"),
            ("../../outside.txt", "leads outside the package"),
            ("../.env", "may hold secrets"),
            ("..", "neither a regular file"),
        ] {
            let dir = temp_dir_with(&["outside.txt", "demo/a.txt", "demo/.env", "demo/sql/1.sql"]);
            let package = dir.path().join("demo");
            std::os::unix::fs::symlink(target, package.join("sql/link")).unwrap();

            let (Ok(outcome) | Err(outcome)) = select(&package, &["sql"]);
            assert!(outcome.contains(expected), "{target}: {outcome}");
        }
    }
}
